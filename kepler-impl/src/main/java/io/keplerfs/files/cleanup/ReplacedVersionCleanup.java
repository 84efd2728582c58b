package io.keplerfs.files.cleanup;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.Sets;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.cluster.register.ReplacedValueListener;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.replication.ReferenceClient;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.replication.UploadState;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.content.ChunkOwners;
import io.keplerfs.files.content.ReleaseTask;
import io.keplerfs.files.content.UploadIdGenerator;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.fast.ConflictStore;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.files.lookup.HistoryReader;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases the references of replaced versions. Every owner of a register queues a task in the same transaction in which it
 * replaces one version by another. So no crash of a coordinator can leave the chunks of the old version behind.
 *
 * <p>An owner that has replaced a version does not know whether the new one was chosen, nor whether the old one ever was. An old
 * version that was not chosen may still be, after any time. So the task first asks the owners of its chunks whether it was committed, and then
 * reads the register. If it was committed, and the register now holds another version, it can never come back, and all its references
 * are released. The same is true if the current version was built on it. In any other case {@code OldReferenceCheck} decides.
 */
public record ReplacedVersionCleanup(Rpc rpc, Views views, ReplicationQueue queue) implements ReplacedValueListener {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** The owners run the same task one after the other. Usually the first has done the work when the others look. */
    private static final Duration RANK_DELAY = Duration.ofSeconds(5);

    private static final Logger log = LoggerFactory.getLogger(ReplacedVersionCleanup.class);

    @Override
    public void replaced(Store.Transaction tables, RegisterKey key, RegisterValue before, RegisterValue after) {
        try {
            for (ChunkedVersion old : ChunkedVersion.missingIn(key, before, after)) {
                task(old, after)
                        .ifPresent(task -> tables.enqueue(task.delayedBy(
                                ReleaseTask.CONFIRMATION_TIME.plus(RANK_DELAY.multipliedBy(rank(key))))));
            }
        } catch (MalformedMessageException unreadable) {
            // The accept must not fail because of this. A version that cannot be read keeps its chunks.
            log.warn("a replaced version of {} cannot be read, its chunks stay: {}", key, unreadable.getMessage());
        }
    }

    private Optional<QueueRow> task(ChunkedVersion old, RegisterValue after) {
        if (!old.isLoser()) {
            return Optional.of(ReleaseTask.replaced(queue, old.file(), old.id(), old.manifest()));
        }
        boolean dropped = after.absent() && !after.isNone();
        return dropped
                ? Optional.of(ReleaseTask.ended(queue, old.file(), old.id(), old.manifest(), after.writtenMillis()))
                : Optional.empty();
    }

    private int rank(RegisterKey key) {
        List<List<NodeId>> sets = views.ownersOf(key).sets();
        return sets.isEmpty() ? 0 : Math.max(0, sets.get(sets.size() - 1).indexOf(rpc.self()));
    }

    /** Runs the tasks. */
    public record Runner(NodeContext node, BucketCatalog buckets, HistoryReader history, ConflictStore conflicts) {
        public void start() {
            node.queue().handle(ReleaseTask.REPLACED, row -> run(ReleaseTask.of(row), this::afterReplacement));
            node.queue().handle(ReleaseTask.ENDED, row -> run(ReleaseTask.of(row), this::afterLastAttempt));
            node.queue().markOptional(ReleaseTask.REPLACED, ReleaseTask.ENDED);
        }

        /** @param step gets the task and the owners of its chunks */
        private CompletableFuture<Void> run(
                ReleaseTask task, BiFunction<ReleaseTask, Set<NodeId>, CompletableFuture<Void>> step) {
            return node.nowMillis() < task.notBeforeMillis()
                    ? failedFuture(new UnavailableException("upload " + task.upload() + " may still be delivered"))
                    : node.views()
                            .awaitOwnership(TIMEOUT)
                            .thenCompose(now -> step.apply(task, ChunkOwners.of(task.partitions(), now)));
        }

        private CompletableFuture<Void> afterReplacement(ReleaseTask task, Set<NodeId> owners) {
            // In this order: an upload that is committed after the register was read is its current version.
            ReferenceClient references = node.chunkHandoff().references();
            return references.states(task.upload(), owners).thenCompose(states -> {
                if (states.values().stream().allMatch(UploadState.RELEASED::equals)) {
                    return completedFuture(null);
                }
                boolean decided = !states.values().stream().allMatch(UploadState.UNKNOWN::equals);
                return node.registerReader()
                        .read(task.file())
                        .thenCompose(found -> decided || found.value().descendsFrom(task.version())
                                ? conclude(task, found.value(), owners)
                                : completedFuture(null));
            });
        }

        /** Asks the register with a full round, after which no old message can commit the upload any more. */
        private CompletableFuture<Void> afterLastAttempt(ReleaseTask task, Set<NodeId> owners) {
            RegisterKey file = task.file();
            // The node that took a fast write has its references, whether it owns the chunks or not.
            Set<NodeId> holders = Sets.union(owners, Set.of(node.rpc().self()));
            return buckets.registerEvenIfDeleted(file.bucket(), file.key(), TIMEOUT)
                    .thenCompose(register -> node.registerReader().resolve(register, task.upload(), BallotWindow.ANY))
                    .thenCompose(resolved -> conclude(task, resolved.current(), holders));
        }

        private CompletableFuture<Void> conclude(ReleaseTask task, RegisterValue current, Set<NodeId> holders) {
            return history.needs(task.file(), current, task.upload())
                    .thenCompose(needed -> needed
                            ? node.chunkHandoff().references().confirm(task.upload(), holders)
                            : release(task, holders));
        }

        private CompletableFuture<Void> release(ReleaseTask task, Set<NodeId> holders) {
            // This must be asked last. A version is kept as a conflict before it is replaced. So a version that is not
            // kept now was not kept when the register was read.
            // The conflict of a shared upload may be another version than the one that this owner has replaced.
            return (UploadIdGenerator.isShared(task.upload())
                            ? conflicts.keepsUpload(task.file(), task.upload())
                            : conflicts.keepsUpload(task.file(), task.version(), task.upload()))
                    .thenCompose(kept ->
                            kept ? completedFuture(null) : node.chunkHandoff().release(task.upload(), holders));
        }
    }
}
