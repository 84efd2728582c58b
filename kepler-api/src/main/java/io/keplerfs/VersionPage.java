package io.keplerfs;

import io.keplerfs.text.Description;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;

/**
 * One page of a listing of versions.
 *
 * @param versions in byte order of their keys, and of each key the newest first
 * @param commonPrefixes in byte order. Empty without a {@link ListOptions#delimiter()}
 * @param next the {@link ListOptions#after()} of the following page. Empty on the last page
 * @param nextVersion where the following page begins among the versions of that key. It is a cursor, and need not be the id of a
 *     version. Empty if the page ends with a common prefix or is the last one
 */
public record VersionPage(
        List<FileVersion> versions,
        List<String> commonPrefixes,
        Optional<String> next,
        Optional<VersionId> nextVersion) {
    public VersionPage {
        versions = List.copyOf(versions);
        commonPrefixes = List.copyOf(commonPrefixes);
    }

    @Override
    public String toString() {
        return new Description("VersionPage")
                .with("versions", versions)
                .with("commonPrefixes", commonPrefixes)
                .with("next", next)
                .toString();
    }
}
