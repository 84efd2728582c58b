package io.keplerfs.files.expiry;

import io.keplerfs.ListOptions;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.base.expiry.LifecycleTime;
import io.keplerfs.base.expiry.TimedVersions;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Tells how old versions and uploads are. The public API has only their dates, which come from the clock of one node. */
public interface WriteTimes {
    CompletableFuture<LifecycleTime> now();

    /** As {@link io.keplerfs.Versions#listPageAsync}. */
    CompletableFuture<TimedVersions> versions(String bucket, ListOptions options, Optional<VersionId> afterVersion);

    /** Completes with when the upload began. Empty if it is gone. */
    CompletableFuture<Optional<WriteTime>> begun(String bucket, PartUploadInfo upload);
}
