package io.keplerfs.files.lookup;

import io.keplerfs.Consistency;
import io.keplerfs.UnavailableException;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.ReadResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.context.LocalDisk;
import io.keplerfs.files.context.ManifestCatchUp;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.RegisterReader;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;

/** Reads the current version of a register. Thread-safe. */
public record CurrentVersionReader(
        Views views,
        Registers registers,
        LocalDisk disk,
        ManifestCatchUp manifestCatchUp,
        SeenVersions seen,
        HistoryReader history,
        PendingDelivery pending) {
    /** Lets the pending fast writes of a register go before a linearizable read, so that its caller builds on them. */
    public interface PendingDelivery {
        /** Completes with what is left of the timeout. Never fails. */
        CompletableFuture<Duration> deliverFirst(RegisterKey key, Duration timeout);
    }

    private static final Duration GUESS_TIMEOUT = Duration.ofMillis(500);

    /** A node without data would find every file missing, so it asks the owners. */
    boolean isLocal(Consistency consistency) {
        return consistency == Consistency.LOCAL
                && views.ownsData()
                && !views.candidacy().isCandidate();
    }

    /** Completes on any thread, also on the caller's. */
    public CompletableFuture<RegisterValue> read(RegisterKey key, Consistency consistency, Duration timeout) {
        return isLocal(consistency) ? local(key) : newest(key, timeout, registers::readOnAnyThread);
    }

    /** @param waiter see {@link Registers#readOnAnyThread(RegisterKey, Duration, Executor)} */
    public CompletableFuture<RegisterValue> read(
            RegisterKey key, Consistency consistency, Duration timeout, Executor waiter) {
        return isLocal(consistency)
                ? local(key)
                : newest(key, timeout, (same, left) -> registers.readOnAnyThread(same, left, waiter));
    }

    /** As {@link #read}, but the value may lack all behind its summary. {@link StoredVersion#listed} reads it. */
    public CompletableFuture<RegisterValue> summary(RegisterKey key, Consistency consistency, Duration timeout) {
        return isLocal(consistency)
                ? disk.readSummary(key, tables -> localValue(tables, key))
                : newest(key, timeout, registers::readSummary);
    }

    public CompletableFuture<RegisterValue> summary(
            RegisterKey key, Consistency consistency, Duration timeout, Executor waiter) {
        return isLocal(consistency)
                ? summary(key, consistency, timeout)
                : newest(key, timeout, (same, left) -> registers.readSummary(same, left, waiter));
    }

    /**
     * The highest fencing token of a register that has this value. At format level 6, an unconditional put leaves the token out of its value, and the owners
     * remember it beside that. They would tell it only with a promise, which disturbs writers. So only a node that is no owner asks for one.
     */
    public CompletableFuture<OptionalLong> token(RegisterKey key, RegisterValue value, NodeId self, Duration timeout) {
        OptionalLong own = Manifest.tokenOf(value);
        if (value.hasLedger() || value.overwrittenAt() == 0) {
            return CompletableFuture.completedFuture(own);
        } else if (!views.ownersOf(key).owners().contains(self)) {
            ChangeFunction onlyLook = current -> new ChangeFunction.Refuse("it only asks for the token");
            return registers
                    .newVersion()
                    .thenCompose(
                            id -> registers.change(key, id, /* isRetry= */ false, onlyLook, /* all= */ false, timeout))
                    .thenCompose(result -> result instanceof ChangeResult.Refused looked
                            ? CompletableFuture.completedFuture(Manifest.tokenOf(
                                    value.fenced(looked.current().fence())))
                            : CompletableFuture.failedFuture(new UnavailableException("the owners of "
                                    + ManifestCommitter.name(key) + " have not told its fencing token")));
        }
        return disk.read(tables ->
                        RegisterValue.withHistory(tables.register(key)).fence())
                .handle((fence, damaged) -> fence != null && fence > own.orElse(0) ? OptionalLong.of(fence) : own);
    }

    /** A quick guess whether the register has no value. An owner asks only itself. False if there is no answer. */
    public CompletableFuture<Boolean> seemsAbsent(RegisterKey key, NodeId self) {
        Consistency nearest = views.ownersOf(key).owners().contains(self) ? Consistency.LOCAL : Consistency.QUORUM;
        return summary(key, nearest, GUESS_TIMEOUT).handle((value, unknown) -> value != null && value.absent());
    }

    /** The newest version that a quorum knows. Linearizable. Fails with {@link UnavailableException}. */
    public CompletableFuture<RegisterValue> newest(RegisterKey key, Duration timeout) {
        return newest(key, timeout, registers::read);
    }

    private CompletableFuture<RegisterValue> newest(
            RegisterKey key, Duration timeout, BiFunction<RegisterKey, Duration, CompletableFuture<ReadResult>> read) {
        return views.awaitOwnership(timeout)
                .thenCompose(ready -> pending.deliverFirst(key, timeout))
                .thenCompose(left -> read.apply(key, left))
                .thenCompose(found -> {
                    if (found.value().absent() && views.former().isHandingOver()) {
                        return CompletableFuture.failedFuture(RegisterReader.arriving());
                    }
                    manifestCatchUp.hint(key, found.behind(), "read repair");
                    seen.note(key, found.value());
                    return CompletableFuture.completedFuture(found.value());
                });
    }

    /**
     * Fails with {@link UnavailableException} if a version was replaced or deleted. Its chunks are deleted a while later, and a
     * node that has missed the change may still show it.
     */
    public CompletableFuture<?> requireKept(RegisterKey key, VersionId version, Duration timeout) {
        return disk.read(tables -> pendingWrite(tables, key, version).isPresent())
                .thenCompose(isPending -> isPending ? local(key) : newest(key, timeout))
                .thenCompose(current -> find(key, current, Optional.of(version)))
                .thenCompose(kept -> kept.isPresent()
                        ? CompletableFuture.completedFuture(kept)
                        : CompletableFuture.failedFuture(new UnavailableException("version " + version + " of "
                                + ManifestCommitter.name(key)
                                + " was replaced or deleted, and its content is gone. Open the file again with"
                                + " consistency quorum")));
    }

    /**
     * Finds a version with content in the value of a file's register.
     *
     * @param name empty for the current version
     */
    public CompletableFuture<Optional<StoredVersion>> find(
            RegisterKey key, RegisterValue value, Optional<VersionId> name) {
        return name.map(id -> history.find(key, History.of(value), id)
                        .thenApply(found -> found.filter(version -> !version.isMarker())))
                .orElseGet(() -> CompletableFuture.completedFuture(StoredVersion.current(value)))
                .thenApply(found -> found.map(StoredVersion::detached));
    }

    /** The newest version that this node has, as an owner or as a pending write. */
    public CompletableFuture<RegisterValue> local(RegisterKey key) {
        return disk.readRegister(key, tables -> localValue(tables, key));
    }

    public static Optional<PendingWriteRow> pendingWrite(Store.Snapshot tables, RegisterKey key, VersionId version) {
        return tables.pendingWrites(key).stream()
                .filter(row -> row.id().equals(version))
                .findFirst();
    }

    public static RegisterValue localValue(Store.Snapshot tables, RegisterKey key) {
        RegisterValue newest = RegisterValue.decode(tables.register(key).value());
        for (PendingWriteRow pending : tables.pendingWrites(key)) {
            RegisterValue written = RegisterValue.decode(pending.value());
            if (Manifest.follows(written, newest)) {
                newest = written;
            }
        }
        return newest;
    }
}
