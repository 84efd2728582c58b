package io.keplerfs.files;

import io.keplerfs.replication.ChunkRef;
import io.keplerfs.values.VersionId;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;

/**
 * A page of a {@link History}: older versions in a chunk that never changes. An upload of its own pins it.
 *
 * @param lowest the lowest id among its versions. Most ids begin with their time, so a search reads one page
 * @param highest the highest id
 * @param hasUnversioned whether it has the version that {@link VersionId#NONE} names
 */
record HistoryPage(VersionId upload, ChunkRef chunk, VersionId lowest, VersionId highest, boolean hasUnversioned)
        implements History.Item {

    static HistoryPage of(VersionId upload, ChunkRef chunk, List<StoredVersion> versions) {
        List<VersionId> ids = versions.stream().map(StoredVersion::id).toList();
        boolean hasUnversioned = !versions.stream().allMatch(StoredVersion::versioned);
        return new HistoryPage(upload, chunk, Collections.min(ids), Collections.max(ids), hasUnversioned);
    }

    /** False if the page certainly lacks the version of this {@linkplain StoredVersion#isNamed name}. */
    boolean mayHave(VersionId name) {
        return name.equals(VersionId.NONE)
                ? hasUnversioned
                : lowest.compareTo(name) <= 0 && name.compareTo(highest) <= 0;
    }

    /** The page as a file of one chunk. So it is stored, audited and collected like any file. */
    @Override
    public Manifest manifest() {
        Manifest.Content content = new Manifest.Joined(List.of(new Segment(1, "", List.of(chunk))));
        return Manifest.bare(upload, chunk.sizeBytes(), OptionalLong.empty(), new WriteTime(0, 0, false), content);
    }

    @Override
    public VersionId id() {
        return upload;
    }
}
