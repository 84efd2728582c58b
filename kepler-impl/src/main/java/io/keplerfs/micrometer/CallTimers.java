package io.keplerfs.micrometer;

import io.keplerfs.admin.CallListener;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Keeps the timers {@code kepler.calls} of one node in one registry. Each appears with its first call. Thread-safe. */
final class CallTimers implements CallListener {
    private record Kind(String call, String outcome) {}

    private final MeterRegistry registry;
    private final Tags tags;
    private final Map<Kind, Timer> timers = new ConcurrentHashMap<>();

    CallTimers(MeterRegistry registry, Tags tags) {
        this.registry = registry;
        this.tags = tags;
    }

    @Override
    public void onCall(String call, String outcome, long durationNanos) {
        timers.computeIfAbsent(new Kind(call, outcome), this::register).record(durationNanos, TimeUnit.NANOSECONDS);
    }

    private Timer register(Kind kind) {
        return Timer.builder("kepler.calls")
                .description("calls of buckets, from the application and over HTTP")
                .tags(tags.and("call", kind.call, "outcome", kind.outcome))
                .register(registry);
    }

    void remove() {
        timers.values().forEach(registry::remove);
    }
}
