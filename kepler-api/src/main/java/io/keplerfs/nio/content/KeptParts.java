package io.keplerfs.nio.content;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.PartInfo;
import io.keplerfs.work.PartBuffer;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Cuts the unchanged ranges of an encrypted version into the parts of the next one. A node shares the chunks of a range that begins where a
 * part began, and ends within it. It encrypts any other range anew, so that is cut into pieces that the next change can share.
 *
 * @param ends the end of each part that is worth a call of its own, by its start
 * @param pieceBytes the size of the other pieces
 */
record KeptParts(boolean isEncrypted, NavigableMap<Long, Long> ends, long pieceBytes) {
    /** Cuts nothing. */
    static final KeptParts NONE = new KeptParts(false, Collections.emptyNavigableMap(), Long.MAX_VALUE / 2);

    /** It is faster to encrypt shorter parts anew, together with their neighbours. */
    private static final long LEAST_SHARED_BYTES = 1 << 20;

    /** These two keep an upload below {@link PartUpload#MAX_PARTS}, with a piece between any two shared parts. */
    private static final int MOST_SHARED = 4000;

    private static final int MOST_PIECES = 1000;

    /** A caller with few permissions cannot see the data key, but it can see that the parts have salts. */
    static KeptParts of(Bucket bucket, FileInfo version) throws KeplerException {
        List<PartInfo> parts = bucket.versions()
                .snapshot(version.key(), version.version(), GetOptions.defaults())
                .parts();
        if (!version.isEncrypted()
                && parts.stream().noneMatch(part -> part.tag().matches("\\S* \\S+ \\S*"))) {
            return NONE;
        }
        NavigableMap<Long, Long> ends = new TreeMap<>();
        long start = 0;
        for (PartInfo part : parts) {
            if (part.sizeBytes() >= LEAST_SHARED_BYTES && ends.size() < MOST_SHARED) {
                ends.put(start, start + part.sizeBytes());
            }
            start += part.sizeBytes();
        }
        return new KeptParts(
                true,
                ends,
                PartBuffer.MEMORY_BYTES * (1 + version.sizeBytes() / PartBuffer.MEMORY_BYTES / MOST_PIECES));
    }

    /** Where a part of the next version ends at the latest, if it begins at this offset. */
    long endOfPartFrom(long offset) {
        Long end = ends.get(offset);
        return end != null
                ? end
                : Math.min(offset + pieceBytes, Objects.requireNonNullElse(ends.higherKey(offset), Long.MAX_VALUE));
    }
}
