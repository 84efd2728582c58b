package io.keplerfs.node;

import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.CallListener;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.files.context.CallWatcher;
import io.keplerfs.node.jfr.FlightEvents;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Times the calls of buckets for call listeners and for the flight recorder. Without either it reads no clock. Thread-safe. */
final class CallTimes implements CallWatcher {
    private static final Map<Class<?>, String> OUTCOMES = Map.of(
            NotFoundException.class, "not_found",
            PreconditionFailedException.class, "precondition_failed",
            InvalidRequestException.class, "invalid_request",
            UnavailableException.class, "unavailable",
            IndeterminateException.class, "indeterminate",
            CorruptFileException.class, "corrupt_file");

    private static final Logger log = LoggerFactory.getLogger(CallTimes.class);

    final List<CallListener> listeners = new CopyOnWriteArrayList<>();
    private final FlightEvents flight;

    CallTimes(FlightEvents flight) {
        this.flight = flight;
    }

    @Override
    public @Nullable BiConsumer<@Nullable Object, @Nullable Throwable> begin(String call, String bucket, String key) {
        var event = flight.beginCall(call, bucket, key);
        if (event == null && listeners.isEmpty()) {
            return null;
        }
        long beganNanos = System.nanoTime();
        return (result, thrown) -> {
            long nanos = System.nanoTime() - beganNanos;
            Throwable failure = CompletionFailures.unwrap(thrown);
            String outcome = failure == null ? "ok" : OUTCOMES.getOrDefault(failure.getClass(), "error");
            if (event != null) {
                event.accept(outcome, fileOf(result));
            }
            listeners.forEach(listener -> tell(listener, call, outcome, nanos));
        };
    }

    @Override
    public boolean hasListeners() {
        return !listeners.isEmpty();
    }

    private static @Nullable FileInfo fileOf(@Nullable Object result) {
        if (result instanceof FileSnapshot snapshot) {
            return snapshot.info();
        }
        return result instanceof FileInfo file ? file : null;
    }

    /** A listener that throws must not turn a put that has happened into a failure. */
    private void tell(CallListener listener, String call, String outcome, long nanos) {
        try {
            listener.onCall(call, outcome, nanos);
        } catch (RuntimeException | Error bug) {
            if (listeners.remove(listener)) {
                log.warn("a call listener of node {} has failed, and hears of no further calls", flight.node(), bug);
            }
        }
    }
}
