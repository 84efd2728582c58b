package io.keplerfs.micrometer;

import io.keplerfs.values.Measure;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one meter in a registry for each measure of a node. Thread-safe.
 *
 * <p>The first reader after a second takes a new snapshot. Other readers do not wait for it, and get the values before. So a registry
 * that reads a meter while it holds a lock cannot deadlock with the reader that registers a new one.
 */
final class MeasureMeters {
    private static final long FRESH_NANOS = Duration.ofSeconds(1).toNanos();
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");
    private static final Logger log = LoggerFactory.getLogger(MeasureMeters.class);

    private record Series(String name, String labels) {}

    private final MeterRegistry registry;
    private final Tags tags;
    private final Supplier<List<Measure>> source;

    /** Guards the next three fields. It is no reentrant lock, because a registry may read a meter while it registers one. */
    private final Semaphore turn = new Semaphore(1);

    private final Map<Series, Meter> meters = new HashMap<>();
    private boolean removed;
    private boolean failing;

    private volatile long staleAtNanos;
    private volatile Map<Series, Measure> snapshot = Map.of();

    MeasureMeters(MeterRegistry registry, Tags tags, Supplier<List<Measure>> source) {
        this.registry = registry;
        this.tags = tags;
        this.source = source;
        this.staleAtNanos = nanoTime();
    }

    /** Takes a snapshot, unless the last one is fresh or another thread is at it. Never throws. */
    void refresh() {
        if (!isStale() || !turn.tryAcquire()) {
            return;
        }
        try {
            if (isStale() && !removed) {
                follow(source.get());
                failing = false;
            }
        } catch (RuntimeException failure) {
            if (!failing) {
                log.warn("the meters with {} keep their last values, because they cannot be renewed", tags, failure);
            }
            failing = true;
        } finally {
            staleAtNanos = nanoTime() + FRESH_NANOS;
            turn.release();
        }
    }

    private boolean isStale() {
        return nanoTime() - staleAtNanos >= 0;
    }

    private long nanoTime() {
        return registry.config().clock().monotonicTime();
    }

    /** Members come and go, and each has series of its own. Removing those keeps the registry from growing for ever. */
    private void follow(List<Measure> measures) {
        Map<Series, Measure> now = new LinkedHashMap<>();
        measures.forEach(measure -> now.put(new Series(measure.name(), measure.labels()), measure));
        snapshot = now;
        for (Series series : List.copyOf(meters.keySet())) {
            if (!now.containsKey(series)) {
                registry.remove(meters.remove(series));
            }
        }
        now.forEach((series, measure) -> meters.computeIfAbsent(series, added -> register(added, measure)));
    }

    private Meter register(Series series, Measure measure) {
        String name = measure.name().replaceFirst("_total$", "").replace('_', '.');
        Tags all = tags.and(LABEL.matcher(measure.labels())
                .results()
                .map(label -> Tag.of(label.group(1), label.group(2)))
                .toList());
        // A registry holds the object of a meter weakly, but its function strongly. These functions keep this object
        // alive.
        return measure.kind() == Measure.Kind.COUNTER
                ? FunctionCounter.builder(name, this, self -> read(series, 0))
                        .description(measure.help())
                        .tags(all)
                        .register(registry)
                : Gauge.builder(name, this, self -> read(series, Double.NaN))
                        .description(measure.help())
                        .tags(all)
                        .register(registry);
    }

    private double read(Series series, double ifEnded) {
        refresh();
        Measure measure = snapshot.get(series);
        return measure == null ? ifEnded : measure.value();
    }

    void remove() {
        turn.acquireUninterruptibly();
        try {
            removed = true;
            follow(List.of());
        } finally {
            turn.release();
        }
    }
}
