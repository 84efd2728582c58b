package io.keplerfs.files.fast;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.replication.UploadRetention;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.content.UploadIdGenerator;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.time.Duration;

/**
 * Keeps the references that pending writes need on this node. When the time of an upload is over, other nodes may take it for
 * dead and have its references released everywhere. But a fast write was acknowledged by this node alone. So its references
 * stay here until it is delivered, overwritten here or given another upload, however slow this node's clock is. Thread-safe.
 */
public final class FastWriteReferences implements UploadRetention {
    private final Loop loop;
    private final Views views;
    private final Duration conflictRetention;
    private final PendingWriteIndex pending;

    FastWriteReferences(Loop loop, Views views, Duration conflictRetention, PendingWriteIndex pending) {
        this.loop = loop;
        this.views = views;
        this.conflictRetention = conflictRetention;
        this.pending = pending;
    }

    @Override
    public boolean keeps(Store.Snapshot tables, VersionId upload) {
        return formerClusterMayNeed(upload) || pending.mayHaveUpload(tables, upload);
    }

    /**
     * Whether a file of a former cluster may need the upload. This node may have the chunks, while another node hands over the
     * file. So it keeps all uploads of that time for as long as conflicts.
     */
    private boolean formerClusterMayNeed(VersionId upload) {
        long began = UploadIdGenerator.beganMillis(upload, loop.time().millis());
        return views.former().mayNeed(began, conflictRetention);
    }
}
