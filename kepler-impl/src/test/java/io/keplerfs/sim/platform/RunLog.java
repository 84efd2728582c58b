package io.keplerfs.sim.platform;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.keplerfs.cluster.autopilot.UnreadyLog;
import io.keplerfs.sim.whole.World;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.helpers.MessageFormatter;

/** Takes the warnings, errors and reasons to be unready that the nodes of one run log, and adds them to its story. {@code -Dsim.log=true} adds the level INFO. */
final class RunLog extends TurboFilter implements AutoCloseable {

    private static final Level LOWEST = Boolean.getBoolean("sim.log") ? Level.INFO : Level.WARN;

    private final LoggerContext logging = (LoggerContext) LoggerFactory.getILoggerFactory();
    private final Thread thread = Thread.currentThread();
    private final World world;
    private final Consumer<String> warned;

    private RunLog(World world, Consumer<String> warned) {
        this.world = world;
        this.warned = warned;
    }

    /** @param warned gets each warning and error of this thread, with its level as the first word */
    static RunLog open(World world, Consumer<String> warned) {
        RunLog log = new RunLog(world, warned);
        log.start();
        log.logging.addTurboFilter(log);
        return log;
    }

    @Override
    public FilterReply decide(
            Marker marker, Logger logger, Level level, @Nullable String format, Object[] values, Throwable cause) {
        if (!Thread.currentThread().equals(thread) && !world.threads.ownsCaller()) {
            return FilterReply.NEUTRAL;
        } else if (!level.isGreaterOrEqual(logger.getName().equals(UnreadyLog.class.getName()) ? Level.INFO : LOWEST)) {
            return FilterReply.DENY;
        } else if (format == null) {
            // The caller only asks whether the level is on.
            return FilterReply.ACCEPT;
        }
        String line = level + " " + MessageFormatter.arrayFormat(format, values).getMessage();
        world.story.add("%.3f s      %s".formatted(world.loop.nowNanos() / 1e9, line));
        if (level.isGreaterOrEqual(Level.WARN)) {
            warned.accept(line);
        }
        return FilterReply.DENY;
    }

    @Override
    public void close() {
        logging.getTurboFilterList().remove(this);
    }
}
