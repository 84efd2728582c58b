package io.keplerfs.files;

import io.keplerfs.ListOptions;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.base.expiry.LifecycleTime;
import io.keplerfs.base.expiry.TimedVersions;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.expiry.WriteTimes;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.files.write.PartUploadRecord;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Reads the times for expiry through this node. Thread-safe. */
record EmbeddedWriteTimes(FileServices services, AsyncCalls calls) implements WriteTimes {
    @Override
    public CompletableFuture<LifecycleTime> now() {
        return calls.read(() -> services.date
                .refresh()
                .thenApply(agreed -> new LifecycleTime(
                        Instant.ofEpochMilli(services.date.millis()),
                        services.loop.time().millis())));
    }

    @Override
    public CompletableFuture<TimedVersions> versions(
            String bucket, ListOptions options, Optional<VersionId> afterVersion) {
        return new EmbeddedVersions(bucket, services, calls).listTimed(options, afterVersion);
    }

    @Override
    public CompletableFuture<Optional<WriteTime>> begun(String bucket, PartUploadInfo upload) {
        return calls.read(() -> services.buckets
                .spaceOf(bucket, PutOptions.DEFAULT_TIMEOUT)
                .thenCompose(space -> services.partUploads.read(
                        new PartUploadName(space, upload.key(), upload.id()), PutOptions.DEFAULT_TIMEOUT))
                .thenApply(found -> found.map(PartUploadRecord::begun)));
    }
}
