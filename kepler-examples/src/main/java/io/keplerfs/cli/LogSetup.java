package io.keplerfs.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.pattern.Abbreviator;
import ch.qos.logback.classic.pattern.TargetLengthBasedClassNameAbbreviator;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.LayoutBase;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.spi.ContextAwareBase;
import io.keplerfs.cli.console.Visible;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.function.Function;

/**
 * Sends the log to standard error: the life of a node at INFO, other libraries only when something is wrong. Logback finds
 * this class as a service. It is code because parsing XML would delay every start. A configuration file of Logback overrides it.
 */
public final class LogSetup extends ContextAwareBase implements Configurator {
    /** System property with the log level of the library. */
    static final String LEVEL = "kepler.log.level";
    /** System property with the level of the audit log. */
    static final String AUDIT_LEVEL = "kepler.audit.level";

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSXXX").withZone(ZoneId.systemDefault());

    private static final Abbreviator LOGGER_NAME = new TargetLengthBasedClassNameAbbreviator(20);

    @Override
    public ExecutionStatus configure(LoggerContext loggers) {
        if (System.getProperty("logback.configurationFile") != null
                || ClassLoader.getSystemResource("logback.xml") != null
                || ClassLoader.getSystemResource("logback-test.xml") != null) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        Logger root = loggers.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.WARN);
        root.addAppender(standardError(loggers, LogSetup::head));
        loggers.getLogger("io.keplerfs").setLevel(Level.toLevel(System.getProperty(LEVEL), Level.INFO));
        // One JSON object in each line. No other line begins with a brace.
        Logger audit = loggers.getLogger("audit");
        audit.setLevel(Level.toLevel(System.getProperty(AUDIT_LEVEL), Level.INFO));
        audit.setAdditive(false);
        audit.addAppender(standardError(loggers, event -> ""));
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    /** Logback's PatternLayout would load all of its converters at each start. */
    static String head(ILoggingEvent event) {
        String level = event.getLevel().toString();
        return TIME.format(event.getInstant()) + " " + level + " ".repeat("ERROR".length() - level.length()) + " ["
                + event.getThreadName() + "] " + LOGGER_NAME.abbreviate(event.getLoggerName()) + " - ";
    }

    /** Names of files can hold control characters, which could change a terminal or forge a line. */
    private static final class VisibleLayout extends LayoutBase<ILoggingEvent> {
        private final Function<ILoggingEvent, String> head;

        VisibleLayout(Function<ILoggingEvent, String> head) {
            this.head = head;
        }

        @Override
        public String doLayout(ILoggingEvent event) {
            IThrowableProxy failure = event.getThrowableProxy();
            return Visible.name(head.apply(event) + event.getFormattedMessage())
                    + System.lineSeparator()
                    + (failure == null ? "" : Visible.stackTrace(ThrowableProxyUtil.asString(failure)));
        }
    }

    private static ConsoleAppender<ILoggingEvent> standardError(
            LoggerContext loggers, Function<ILoggingEvent, String> head) {
        VisibleLayout layout = new VisibleLayout(head);
        layout.setContext(loggers);
        layout.start();
        LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
        encoder.setContext(loggers);
        encoder.setLayout(layout);
        encoder.setCharset(StandardCharsets.UTF_8);
        encoder.start();
        ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
        appender.setContext(loggers);
        appender.setTarget("System.err");
        appender.setEncoder(encoder);
        appender.start();
        return appender;
    }
}
