/** The command line, which uses the API only. The implementation is found at run time. */
module io.keplerfs.cli {
    requires ch.qos.logback.classic;
    requires ch.qos.logback.core;
    requires com.google.gson;
    requires info.picocli;
    requires io.keplerfs;
    requires java.management;
    requires jdk.management;
    requires me.tongfei.progressbar;
    requires org.slf4j;
    requires static org.jspecify;

    uses io.keplerfs.KeplerProvider;

    provides ch.qos.logback.classic.spi.Configurator with
            io.keplerfs.cli.LogSetup;

    opens io.keplerfs.cli to
            info.picocli;
    opens io.keplerfs.cli.bench to
            info.picocli;
    opens io.keplerfs.cli.commands to
            info.picocli;
    opens io.keplerfs.cli.console to
            info.picocli;
    opens io.keplerfs.cli.daemon to
            info.picocli;
    opens io.keplerfs.cli.demo to
            info.picocli;
}
