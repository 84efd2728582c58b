package io.keplerfs.files.context;

import io.keplerfs.files.admission.Demand;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Holds the calls of the application and of the gateways for the sake of a backup. It refuses all of them until a restore has ended. With
 * temporary disks, each write then ends only when the backup has it. The work of the node itself passes by. Thread-safe.
 */
@NullMarked
public final class CallGate {
    private volatile Optional<String> obstacle;
    private volatile Optional<Backup> backup = Optional.empty();

    /** @param obstacle why the gate is closed at first. Empty if it is open */
    public CallGate(Optional<String> obstacle) {
        this.obstacle = obstacle;
    }

    /** Call it before the first write. The backup needs the files of the node, which are built after the gate. */
    public void saveWritesTo(Backup lasting) {
        backup = Optional.of(lasting);
    }

    /** Whether only the backup keeps the files of this bucket beyond the end of all instances. */
    public boolean reliesOnBackup(String bucket) {
        return backup.filter(lasting -> lasting.mayBeNeeded() && lasting.covers(bucket))
                .isPresent();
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

    <T> AsyncCalls.Stages<T> read(AsyncCalls.Stages<T> work) {
        return call -> {
            Optional<String> reason = obstacle;
            return reason.isEmpty() || isExempt(call) ? work.start(call) : refuse(call, reason.get());
        };
    }

    <T> AsyncCalls.Stages<T> write(AsyncCalls.Stages<T> work) {
        return read(call -> backup.filter(Backup::mayBeNeeded).isEmpty()
                        || call.demand.saves() == Demand.Saves.NOTHING
                        || call.demand.isLocal()
                ? work.start(call)
                : call.savedBy(backup.get()).run(work));
    }

    /** Such a call shows or changes no file. */
    private static boolean isExempt(CallContext call) {
        return call.demand.kind() == Demand.Kind.EXEMPT;
    }

    private static <T> CompletableFuture<T> refuse(CallContext call, String reason) {
        return CompletableFuture.failedFuture(call.demand.refusal(reason));
    }
}
