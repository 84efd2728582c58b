package io.keplerfs.files.content;

import io.keplerfs.PutOptions;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Begins and ends the uploads that this node coordinates. Nothing about a running upload is on this node's disk. After a crash,
 * the owners of its chunks find its references a day later and ask the register. Thread-safe.
 */
public final class RunningUploads {
    private final NodeContext node;
    private final HybridClock clock;
    private final Set<VersionId> running = ConcurrentHashMap.newKeySet();

    public RunningUploads(NodeContext node, HybridClock clock) {
        this.node = node;
        this.clock = clock;
    }

    /** Begins an upload for this register. The caller must {@linkplain UploadCommit#end end} it. */
    public CompletableFuture<UploadCommit> begin(RegisterKey register, PutOptions options) {
        return nextId().thenApply(id -> begin(id, register, options));
    }

    /** As {@link #begin}, for an upload that later versions of the file may {@linkplain #extend extend}. */
    public CompletableFuture<UploadCommit> beginShared(RegisterKey register, PutOptions options) {
        return nextId().thenApply(id -> begin(UploadIdGenerator.asShared(id), register, options));
    }

    private UploadCommit begin(VersionId id, RegisterKey register, PutOptions options) {
        running.add(id);
        Upload upload = new Upload(node, new Pin(id, register.bucket(), register.key()), options);
        return new UploadCommit(node, this, register, upload, false);
    }

    /** Adds chunks to the upload of the current version. The commit must have the condition that this version still has that upload. */
    public UploadCommit extend(RegisterKey register, Pin pin, PutOptions options) {
        return new UploadCommit(node, this, register, new Upload(node, pin, options), true);
    }

    public CompletableFuture<VersionId> nextId() {
        return UploadIdGenerator.next(node.loop(), clock);
    }

    /** The ballots that prove that the upload can never be committed any more. */
    public BallotWindow sealBallots(VersionId upload) {
        return UploadIdGenerator.sealBallots(upload, node.limits().longestUpload(), node.nowMillis());
    }

    void end(Upload upload) {
        running.remove(upload.pin().upload());
    }

    public Set<VersionId> ids() {
        return Collections.unmodifiableSet(running);
    }
}
