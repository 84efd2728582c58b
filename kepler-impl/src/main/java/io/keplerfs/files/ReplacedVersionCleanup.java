package io.keplerfs.files;

import io.keplerfs.register.ReadResult;
import io.keplerfs.register.RegisterValue;
import io.keplerfs.register.ReplacedValueListener;
import io.keplerfs.replication.ReplicationQueue;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import io.keplerfs.view.Views;
import io.keplerfs.wire.MalformedMessageException;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases the references of replaced versions. Every owner of a register queues a task in the same transaction in which it
 * replaces one version by another. So no crash of a coordinator can leave the chunks of the old version behind.
 *
 * <pre>
 * queue task "replaced"  id: register | uuid upload | uuid version     target: this node
 * </pre>
 *
 * <p>An owner that has replaced a version does not know whether the new one was chosen, nor whether the old one ever was. An old
 * version that was not chosen may still be, after any time. So the task asks first whether the old upload was committed, and then
 * reads the register. If it was committed, and the register now holds another version, it can never come back, and all its references
 * are released. The same is true if the current version was built on it. In any other case {@code OldReferenceCheck} decides.
 */
public final class ReplacedVersionCleanup implements ReplacedValueListener {
    private static final String REPLACED = "replaced";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** The owners run the same task one after the other. Usually the first has done the work when the others look. */
    private static final Duration RANK_DELAY = Duration.ofSeconds(20);

    private static final Logger log = LoggerFactory.getLogger(ReplacedVersionCleanup.class);

    private final Rpc rpc;
    private final Views views;
    private final ReplicationQueue queue;

    public ReplacedVersionCleanup(Rpc rpc, Views views, ReplicationQueue queue) {
        this.rpc = rpc;
        this.views = views;
        this.queue = queue;
    }

    /** Starts to run the tasks. */
    void start(NodeContext node, ConflictStore conflicts) {
        queue.handle(REPLACED, task -> new Cleanup(node, conflicts, task).run());
        queue.markOptional(REPLACED);
    }

    @Override
    public void replaced(Store.Transaction tables, RegisterKey key, RegisterValue before, RegisterValue after) {
        if (before.absent() || !BucketRecord.holdsManifest(key)) {
            return;
        }
        Manifest old;
        boolean same;
        try {
            old = Manifest.of(before);
            same = Manifest.isOf(after, old.upload());
        } catch (MalformedMessageException unreadable) {
            // The accept must not fail because of this. A version that cannot be read keeps its chunks.
            log.warn("a replaced version of {} cannot be read, its chunks stay: {}", key, unreadable.getMessage());
            return;
        }
        if (!old.hasChunks() || same) {
            return;
        }
        byte[] id = new WireWriter()
                .register(key)
                .version(old.upload())
                .version(before.id())
                .toBytes();
        QueueRow task = queue.task(REPLACED, id, rpc.self(), 0, "version replaced");
        tables.enqueue(task.delayedBy(RANK_DELAY.multipliedBy(rank(key))));
    }

    private int rank(RegisterKey key) {
        List<List<NodeId>> sets = views.ownersOf(key).sets();
        return sets.isEmpty() ? 0 : Math.max(0, sets.get(sets.size() - 1).indexOf(rpc.self()));
    }

    /** Runs one task. */
    private static final class Cleanup {
        private final NodeContext node;
        private final ConflictStore conflicts;
        private final RegisterKey key;
        private final VersionId upload;
        private final VersionId version;

        Cleanup(NodeContext node, ConflictStore conflicts, QueueRow task) {
            this.node = node;
            this.conflicts = conflicts;
            WireReader id = new WireReader(task.id());
            this.key = id.register();
            this.upload = id.version();
            this.version = id.version();
        }

        /** Releases the references of the upload if it was replaced for good. */
        CompletableFuture<Void> run() {
            return node.ownership(TIMEOUT).thenCompose(ownership -> {
                Set<NodeId> members = ownership.allMembers();
                // In this order: an upload that is committed after the register was read is its current version.
                return node.chunkHandoff()
                        .isConfirmed(upload, members)
                        .thenCompose(committed -> node.registers()
                                .read(key, TIMEOUT)
                                .thenCompose(this::otherVersion)
                                .thenCompose(other -> other.filter(value -> committed || value.descendsFrom(version))
                                        .map(replaced -> node.chunkHandoff().release(upload, members))
                                        .orElseGet(() -> CompletableFuture.completedFuture(null))));
            });
        }

        /** Completes with the current version if the upload is not needed. */
        private CompletableFuture<Optional<RegisterValue>> otherVersion(ReadResult result) {
            if (!(result instanceof ReadResult.Value found)) {
                return CompletableFuture.failedFuture(
                        new IllegalStateException("the owners of " + key + " do not answer"));
            }
            RegisterValue current = found.value();
            if (Manifest.isOf(current, upload)) {
                return CompletableFuture.completedFuture(Optional.empty());
            }
            // This must be asked last. A version is kept as a conflict before it is replaced. So a version that is not
            // kept now was not kept when the register was read.
            return conflicts.keepsUpload(key, upload).thenApply(kept -> kept ? Optional.empty() : Optional.of(current));
        }
    }
}
