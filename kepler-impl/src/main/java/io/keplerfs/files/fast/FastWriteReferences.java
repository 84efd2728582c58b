package io.keplerfs.files.fast;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.replication.UploadRetention;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.content.UploadIdGenerator;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the references that pending writes need on this node. When the time of an upload is over, other nodes may take it for
 * dead and have its references released everywhere. But a fast write was acknowledged by this node alone. So its references
 * stay here until it is delivered, overwritten here or given another upload, however slow this node's clock is. Thread-safe.
 */
public final class FastWriteReferences implements UploadRetention {
    /** Uploads of all pending writes, and perhaps of some delivered ones. {@link #keeps} is quick for all others. */
    private final Set<VersionId> candidates = ConcurrentHashMap.newKeySet();

    private final Loop loop;
    private final Views views;
    private final Duration conflictRetention;
    private volatile boolean loaded;

    FastWriteReferences(Loop loop, Views views, Duration conflictRetention) {
        this.loop = loop;
        this.views = views;
        this.conflictRetention = conflictRetention;
    }

    /** Called in the transaction that stores the pending write. */
    void add(RegisterValue value) {
        of(value).ifPresent(candidates::add);
    }

    /** Called in the transaction that has added the pending writes of earlier runs. */
    void loaded() {
        loaded = true;
    }

    /** Called when the pending write is durably removed. */
    void remove(PendingWriteRow pending) {
        of(RegisterValue.decode(pending.value())).ifPresent(candidates::remove);
    }

    @Override
    public boolean keeps(Store.Snapshot tables, VersionId upload) {
        if (formerClusterMayNeed(upload)) {
            return true;
        }
        if (loaded && !candidates.contains(upload)) {
            return false;
        }
        boolean isPending = uploadsIn(tables).contains(upload);
        if (!isPending) {
            candidates.remove(upload);
        }
        return isPending;
    }

    /**
     * Whether a file of a former cluster may need the upload. This node may have the chunks, while another node hands over the
     * file. So it keeps all uploads of that time for as long as conflicts.
     */
    public boolean formerClusterMayNeed(VersionId upload) {
        long began = UploadIdGenerator.beganMillis(upload, loop.time().millis());
        return views.former().mayNeed(began, conflictRetention);
    }

    /** The upload that holds the content of a pending write, if it has chunks. */
    private static Optional<VersionId> of(RegisterValue value) {
        return Manifest.ifChunked(value).map(Manifest::upload);
    }

    /** The uploads of all pending writes. */
    public static List<VersionId> uploadsIn(Store.Snapshot tables) {
        return tables.pendingWrites((String) null).stream()
                .flatMap(pending -> of(RegisterValue.decode(pending.value())).stream())
                .toList();
    }
}
