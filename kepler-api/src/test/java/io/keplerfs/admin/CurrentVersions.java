package io.keplerfs.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.VersionPage;
import io.keplerfs.Versions;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The versions of a {@link FakeBucket}, which keeps only the current ones. The remote client reads each range by its version. */
record CurrentVersions(FakeBucket bucket) implements Versions {
    @Override
    public CompletableFuture<FileSnapshot> snapshotAsync(String key, VersionId version, GetOptions options) {
        return bucket.snapshotAsync(key, options)
                .thenCompose(file -> file.info().version().equals(version)
                        ? completedFuture(file)
                        : failedFuture(new NotFoundException("there is no version " + version + " of " + key)));
    }

    @Override
    public CompletableFuture<VersionPage> listPageAsync(ListOptions options, Optional<VersionId> afterVersion) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Optional<FileVersion>> findAsync(String key, Optional<VersionId> version) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Optional<FileVersion>> deleteAsync(String key, VersionId version, DeleteOptions options) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<FileInfo> replaceNotesAsync(FileInfo seen, Notes notes, boolean overrideHold) {
        throw new UnsupportedOperationException();
    }
}
