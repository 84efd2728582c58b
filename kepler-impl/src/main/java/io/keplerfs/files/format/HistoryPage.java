package io.keplerfs.files.format;

import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.values.VersionId;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * A page of a {@link History}: older versions in a chunk that never changes. An upload of its own pins it.
 *
 * @param ids covers the ids of its versions. Most ids begin with their time, so a search reads one page
 * @param uploads covers the uploads of its versions in chunks, whose ids begin with their time too
 * @param hasUnversioned whether it has the version that {@link VersionId#NONE} names
 * @param ordinal with {@code lowestOrdinal}, it covers the {@link Ordinals} of its versions
 */
public record HistoryPage(
        VersionId upload,
        ChunkRef chunk,
        IdRange ids,
        IdRange uploads,
        boolean hasUnversioned,
        long ordinal,
        long lowestOrdinal)
        implements History.Item {
    public HistoryPage(VersionId upload, ChunkRef chunk, IdRange ids, IdRange uploads, boolean hasUnversioned) {
        this(upload, chunk, ids, uploads, hasUnversioned, Ordinals.NONE, Ordinals.NONE);
    }

    /** The ids from the lowest to the highest, both included. */
    public record IdRange(VersionId lowest, VersionId highest) {

        static IdRange of(Stream<VersionId> some) {
            List<VersionId> ids = some.toList();
            return ids.isEmpty()
                    ? new IdRange(VersionId.NONE, VersionId.NONE)
                    : new IdRange(Collections.min(ids), Collections.max(ids));
        }

        public boolean covers(VersionId id) {
            return lowest.compareTo(id) <= 0 && id.compareTo(highest) <= 0;
        }
    }

    public static HistoryPage of(VersionId upload, ChunkRef chunk, List<StoredVersion> versions) {
        return new HistoryPage(
                upload,
                chunk,
                IdRange.of(versions.stream().map(StoredVersion::id)),
                IdRange.of(versions.stream()
                        .map(StoredVersion::manifest)
                        .filter(Manifest::hasChunks)
                        .map(Manifest::upload)),
                !versions.stream().allMatch(StoredVersion::versioned),
                versions.stream().mapToLong(StoredVersion::ordinal).max().orElse(Ordinals.NONE),
                versions.stream().mapToLong(StoredVersion::ordinal).min().orElse(Ordinals.NONE));
    }

    HistoryPage withOrdinals(long highest, long lowest) {
        return new HistoryPage(upload, chunk, ids, uploads, hasUnversioned, highest, lowest);
    }

    /** False if the page certainly lacks the version of this {@linkplain StoredVersion#isNamed name}. */
    public boolean mayHave(VersionId name) {
        return name.equals(VersionId.NONE) ? hasUnversioned : ids.covers(name);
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
