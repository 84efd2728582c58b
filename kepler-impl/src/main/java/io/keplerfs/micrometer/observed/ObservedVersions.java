package io.keplerfs.micrometer.observed;

import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.VersionPage;
import io.keplerfs.Versions;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Observes the calls of {@link Versions}. */
final class ObservedVersions extends ObservedHandle<Versions> implements Versions {
    ObservedVersions(Versions delegate, Observer observer) {
        super(delegate, observer, ObservedVersions::new);
    }

    @Override
    public VersionPage listPage(ListOptions options, Optional<VersionId> afterVersion) throws KeplerException {
        return observer.call("versions.listPage", () -> delegate.listPage(options, afterVersion));
    }

    @Override
    public CompletableFuture<VersionPage> listPageAsync(ListOptions options, Optional<VersionId> afterVersion) {
        return observer.async("versions.listPage", () -> delegate.listPageAsync(options, afterVersion));
    }

    @Override
    public Optional<FileVersion> find(String key, Optional<VersionId> version) throws KeplerException {
        return observer.at(key).call("versions.find", () -> delegate.find(key, version));
    }

    @Override
    public CompletableFuture<Optional<FileVersion>> findAsync(String key, Optional<VersionId> version) {
        return observer.at(key).async("versions.find", () -> delegate.findAsync(key, version));
    }

    @Override
    public FileSnapshot snapshot(String key, VersionId version, GetOptions options) throws KeplerException {
        return observer.at(key)
                .call("versions.snapshot", () -> delegate.snapshot(key, version, options), ObservedFileSnapshot::of);
    }

    @Override
    public CompletableFuture<FileSnapshot> snapshotAsync(String key, VersionId version, GetOptions options) {
        return observer.at(key)
                .async(
                        "versions.snapshot",
                        () -> delegate.snapshotAsync(key, version, options),
                        ObservedFileSnapshot::of);
    }

    @Override
    public Optional<FileVersion> delete(String key, VersionId version, DeleteOptions options) throws KeplerException {
        return observer.at(key).call("versions.delete", () -> delegate.delete(key, version, options));
    }

    @Override
    public CompletableFuture<Optional<FileVersion>> deleteAsync(String key, VersionId version, DeleteOptions options) {
        return observer.at(key).async("versions.delete", () -> delegate.deleteAsync(key, version, options));
    }

    @Override
    public FileInfo replaceNotes(FileInfo seen, Notes notes, boolean overrideHold) throws KeplerException {
        return observer.at(seen.key())
                .call("versions.replaceNotes", () -> delegate.replaceNotes(seen, notes, overrideHold));
    }

    @Override
    public CompletableFuture<FileInfo> replaceNotesAsync(FileInfo seen, Notes notes, boolean overrideHold) {
        return observer.at(seen.key())
                .async("versions.replaceNotes", () -> delegate.replaceNotesAsync(seen, notes, overrideHold));
    }
}
