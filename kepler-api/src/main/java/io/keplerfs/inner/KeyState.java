package io.keplerfs.inner;

import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * All that a bucket has under one key at one moment.
 *
 * @param versions with the delete markers, the newest first
 * @param token the highest fencing token of the key, which outlives its file
 * @param keepsVersions whether the bucket has ever had versioning on
 * @param wasWritten whether the key has a version, or a delete that the owners still remember
 */
public record KeyState(List<FileVersion> versions, OptionalLong token, boolean keepsVersions, boolean wasWritten) {
    public KeyState {
        versions = List.copyOf(versions);
    }

    /** The version that readers get. Empty if the file does not exist. */
    public Optional<FileInfo> current() {
        return versions.stream().findFirst().filter(newest -> !newest.marker()).map(FileVersion::file);
    }

    public Optional<FileVersion> find(VersionId id) {
        return versions.stream()
                .filter(version -> version.file().version().equals(id))
                .findFirst();
    }
}
