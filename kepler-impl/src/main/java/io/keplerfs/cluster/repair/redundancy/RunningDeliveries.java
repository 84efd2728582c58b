package io.keplerfs.cluster.repair.redundancy;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.redundancy.UniqueData.Kind;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Waits a moment for the hints and fast writes that this node has when it is asked for its {@link UniqueData}. Under constant writes it
 * always has some, so the redundancy check could otherwise never pass. Writes that begin after the question do not count. Thread-safe.
 */
record RunningDeliveries(RepairContext node, UniqueData unique) {
    private static final Set<Kind> PASSING = Set.of(Kind.PENDING_WRITES, Kind.HINTS);

    /** A member has half a second to answer the check. */
    private static final Duration LONGEST_WAIT = Duration.ofMillis(300);

    private static final Duration PAUSE = Duration.ofMillis(20);

    /** More tasks or keys are a backlog, which is not worth the reading. */
    private static final int MOST_AWAITED = 500;

    /** So many keys with fast writes are a backlog too, if the first has waited for longer than {@link #HELD_UP}. */
    private static final int MANY_KEYS = 128;

    private static final Duration HELD_UP = Duration.ofSeconds(2);

    /** The delivery of a fast write can leave hints, so those are awaited in a second pass. */
    private static final int PASSES = 2;

    private record FastWrite(RegisterKey key, VersionId id) {
        boolean isPending(Store.Snapshot tables) {
            return tables.pendingWrites(key).stream().anyMatch(row -> row.id().equals(id));
        }
    }

    private record Owed(List<QueueRow> tasks, List<FastWrite> writes) {
        boolean isDelivered(Store.Snapshot tables) {
            return tasks.stream().noneMatch(task -> tables.task(task).isPresent())
                    && writes.stream().noneMatch(write -> write.isPending(tables));
        }
    }

    /** As {@link UniqueData#held}, but empty if all of it is delivered within the wait. */
    CompletableFuture<List<Kind>> held() {
        long deadlineNanos = node.loop().nanoTime() + LONGEST_WAIT.toNanos();
        return held(PASSES, deadlineNanos);
    }

    private CompletableFuture<List<Kind>> held(int passes, long deadlineNanos) {
        return unique.held().thenCompose(held -> {
            if (held.isEmpty() || !PASSING.containsAll(held)) {
                return completedFuture(held);
            } else if (passes == 0) {
                return completedFuture(List.of());
            }
            return node.store()
                    .read(this::owed)
                    .thenCompose(owed ->
                            owed.map(all -> awaitDelivery(all, deadlineNanos)).orElseGet(() -> completedFuture(false)))
                    .thenCompose(delivered -> delivered ? held(passes - 1, deadlineNanos) : completedFuture(held));
        });
    }

    /** Empty if it cannot be delivered soon. */
    private Optional<Owed> owed(Store.Snapshot tables) {
        if (areFastWritesHeldUp(tables)) {
            return Optional.empty();
        }
        return node.queue().owed(tables, MOST_AWAITED).flatMap(tasks -> {
            List<RegisterKey> keys = tables.pendingKeysAfter(null, MOST_AWAITED);
            if (keys.size() == MOST_AWAITED
                    || !tasks.stream().map(QueueRow::target).allMatch(node.rpc()::reachable)) {
                return Optional.empty();
            }
            return Optional.of(new Owed(
                    tasks,
                    keys.stream()
                            .flatMap(key -> tables.pendingWrites(key).stream())
                            .map(row -> new FastWrite(row.key(), row.id()))
                            .toList()));
        });
    }

    private boolean areFastWritesHeldUp(Store.Snapshot tables) {
        List<RegisterKey> keys = tables.pendingKeysAfter(null, MANY_KEYS);
        return keys.size() == MANY_KEYS
                && tables.pendingWrites(keys.get(0)).stream()
                        .anyMatch(row -> node.loop().time().millis()
                                        - HybridClock.upperBoundMillis(
                                                row.ballot().time())
                                > HELD_UP.toMillis());
    }

    private CompletableFuture<Boolean> awaitDelivery(Owed owed, long deadlineNanos) {
        return node.loop()
                .elapsed(PAUSE)
                .thenCompose(paused -> node.store().read(owed::isDelivered))
                .thenCompose(delivered -> delivered || node.loop().nanoTime() - deadlineNanos >= 0
                        ? completedFuture(delivered)
                        : awaitDelivery(owed, deadlineNanos));
    }
}
