package io.keplerfs.files;

import io.keplerfs.PutOptions;
import io.keplerfs.register.HybridClock;
import io.keplerfs.spi.Pin;
import io.keplerfs.values.VersionId;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Begins and ends the uploads that this node coordinates. Nothing about a running upload is on this node's disk. After a crash,
 * the owners of its chunks find its references a day later and ask the register. Thread-safe.
 */
final class RunningUploads {
    private final NodeContext node;
    private final HybridClock clock;
    private final Set<VersionId> running = ConcurrentHashMap.newKeySet();

    RunningUploads(NodeContext node, HybridClock clock) {
        this.node = node;
        this.clock = clock;
    }

    CompletableFuture<Upload> begin(String bucket, String key, PutOptions options) {
        return nextId().thenApply(id -> {
            running.add(id);
            return new Upload(node, new Pin(id, bucket, key), options);
        });
    }

    CompletableFuture<VersionId> nextId() {
        return UploadIdGenerator.next(node.loop(), clock);
    }

    void end(Upload upload) {
        running.remove(upload.pin().upload());
    }

    Set<VersionId> ids() {
        return Collections.unmodifiableSet(running);
    }
}
