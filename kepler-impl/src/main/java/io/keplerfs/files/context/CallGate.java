package io.keplerfs.files.context;

import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.files.admission.Demand;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * Refuses the calls of the application and of the gateways for the sake of a backup: all of them until a restore has ended, and writes while
 * the last owners stop. The work of the node itself passes by. Thread-safe.
 */
@NullMarked
public final class CallGate {
    private final Loop loop;
    private final AtomicInteger runningWrites = new AtomicInteger();
    private final AtomicLong admittedWrites = new AtomicLong();
    private volatile Optional<String> obstacle;
    private volatile OptionalLong refusesWritesUntilNanos = OptionalLong.empty();

    /** @param obstacle why the gate is closed at first. Empty if it is open */
    public CallGate(Loop loop, Optional<String> obstacle) {
        this.loop = loop;
        this.obstacle = obstacle;
    }

    /** Why all calls are refused. Empty once the gate is open. */
    public Optional<String> obstacle() {
        return obstacle;
    }

    /** Replaces the reason, unless the gate is open. Only one thread at a time calls it, {@link #open} or {@link #close}. */
    public void explain(String reason) {
        obstacle = obstacle.map(former -> reason);
    }

    public void open() {
        obstacle = Optional.empty();
    }

    public void close(String reason) {
        obstacle = Optional.of(reason);
    }

    /** Refuses new writes for this time. Returns how many were ever admitted, or nothing while one of them runs. */
    public OptionalLong refuseWritesFor(Duration time) {
        refusesWritesUntilNanos = OptionalLong.of(loop.nanoTime() + time.toNanos());
        return runningWrites.get() > 0 ? OptionalLong.empty() : OptionalLong.of(admittedWrites.get());
    }

    <T> AsyncCalls.Stages<T> read(AsyncCalls.Stages<T> work) {
        return call -> {
            Optional<String> reason = obstacle;
            return reason.isEmpty() || isExempt(call) ? work.start(call) : refuse(call, reason.get());
        };
    }

    /** A write is counted before it looks at the gate. So {@link #refuseWritesFor} either sees it or refuses it. */
    <T> AsyncCalls.Stages<T> write(AsyncCalls.Stages<T> work) {
        return call -> {
            if (isExempt(call)) {
                return work.start(call);
            }
            runningWrites.incrementAndGet();
            Optional<String> reason = obstacle.or(this::reasonToRefuseWrites);
            if (reason.isPresent()) {
                runningWrites.decrementAndGet();
                return refuse(call, reason.get());
            }
            admittedWrites.incrementAndGet();
            try {
                return Futures.start(() -> work.start(call))
                        .whenComplete((result, failure) -> runningWrites.decrementAndGet());
            } catch (RuntimeException | Error bug) {
                runningWrites.decrementAndGet();
                throw bug;
            }
        };
    }

    private Optional<String> reasonToRefuseWrites() {
        OptionalLong until = refusesWritesUntilNanos;
        return until.isPresent() && loop.nanoTime() - until.getAsLong() < 0
                ? Optional.of("the last owners are stopping, and the backup would not get this write")
                : Optional.empty();
    }

    /** Such a call shows or changes no file. */
    private static boolean isExempt(CallContext call) {
        return call.demand.kind() == Demand.Kind.EXEMPT;
    }

    private static <T> CompletableFuture<T> refuse(CallContext call, String reason) {
        return CompletableFuture.failedFuture(call.demand.refusal(reason));
    }
}
