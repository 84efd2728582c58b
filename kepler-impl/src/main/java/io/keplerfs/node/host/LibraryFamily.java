package io.keplerfs.node.host;

import com.google.common.base.Throwables;
import java.util.List;
import java.util.Optional;

/**
 * A library of several jars, which a build tool can resolve to versions that do not fit together.
 *
 * <p>Version numbers cannot decide that: many mixes work, and a merged jar has no numbers. So the start runs a trial of what KeplerFS
 * needs, and only a {@link LinkageError} refuses a mix. This class does not log, because logging may be what is broken.
 */
public enum LibraryFamily {
    NETTY(
            "Netty",
            "Give all modules of io.netty one version: import io.netty:netty-bom in dependencyManagement, or as a platform in Gradle",
            "io.netty.util.AsciiString io.netty.buffer.ByteBuf io.netty.channel.Channel io.netty.resolver.NameResolver"
                    + " io.netty.handler.codec.ByteToMessageDecoder io.netty.handler.codec.http.HttpRequest"
                    + " io.netty.handler.ssl.SslHandler"),
    OKHTTP(
            "OkHttp, Okio and Kotlin",
            "Use at least the versions of com.squareup.okio:okio-jvm and org.jetbrains.kotlin:kotlin-stdlib that okhttp-jvm asks for,"
                    + " and exclude older jars named okhttp or okio",
            "okhttp3.OkHttpClient okio.Buffer kotlin.Unit"),
    MICROMETER(
            "Micrometer",
            "Give all modules of io.micrometer one version: import io.micrometer:micrometer-bom",
            "io.micrometer.core.instrument.MeterRegistry io.micrometer.observation.Observation io.micrometer.common.KeyValue"),
    SLF4J(
            "SLF4J and its provider",
            "Use org.slf4j:slf4j-api 1.7.36 or later with one provider that is made for it, and give the provider's jars one version",
            "org.slf4j.Logger org.slf4j.impl.StaticLoggerBinder org.slf4j.simple.SimpleLogger ch.qos.logback.classic.Logger"
                    + " ch.qos.logback.core.Appender org.apache.logging.slf4j.Log4jLogger org.apache.logging.log4j.Logger"
                    + " org.apache.logging.log4j.core.Logger");

    private final String title;
    private final String advice;

    /** One class of each jar, separated by spaces. */
    private final String classes;

    LibraryFamily(String title, String advice, String classes) {
        this.title = title;
        this.advice = advice;
        this.classes = classes;
    }

    /** Uses a library as KeplerFS does, without a socket or a file. */
    public interface Trial {
        void run() throws Exception;
    }

    /**
     * Runs the trial on this thread.
     *
     * @param user what needs the library, such as "the S3 endpoint"
     * @throws LibraryMismatchException if the jars do not fit together
     */
    public void check(String user, Trial trial) {
        try {
            trial.run();
        } catch (Exception | LinkageError failure) {
            // Any other failure may be one of the trial itself, with a later release of the library. It refuses
            // nothing.
            throwIfMismatch(user, failure);
        }
    }

    /** Throws a {@link LibraryMismatchException} if a LinkageError has caused the failure. */
    public void throwIfMismatch(String user, Throwable failure) {
        Optional<Throwable> deepest = Throwables.getCausalChain(failure).stream()
                .filter(LinkageError.class::isInstance)
                .reduce((outer, inner) -> inner)
                .filter(error -> !lacksClassOfJdk(error));
        if (deepest.isPresent()) {
            throw new LibraryMismatchException(
                    user + " cannot start, because the jars of " + title + " do not fit together: "
                            + String.join(", ", jars()) + " (" + deepest.get() + ")",
                    advice,
                    failure);
        }
    }

    /** A runtime from jlink may lack a module, which no other version of a jar would mend. */
    private static boolean lacksClassOfJdk(Throwable error) {
        return error instanceof NoClassDefFoundError
                && String.valueOf(error.getMessage()).matches("(java|javax|jdk|sun|com/sun)/.*");
    }

    /** Lists the jars that the application has, with the advice for a mix. Empty if it has none. */
    Optional<String> inventory() {
        List<String> jars = jars();
        return jars.isEmpty()
                ? Optional.empty()
                : Optional.of("The application has " + String.join(", ", jars) + ". " + advice);
    }

    private List<String> jars() {
        return JarNames.withClasses(List.of(classes.split(" ")));
    }
}
