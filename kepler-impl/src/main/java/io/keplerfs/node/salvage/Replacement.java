package io.keplerfs.node.salvage;

import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.files.lookup.SalvagedVersion;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.BiPredicate;

/** Decides whether a rebuild may write a version that the cluster lacks on top of the cluster's current version. */
@FunctionalInterface
interface Replacement {
    Replacement NEVER = (bucket, current, isLost, salvaged) -> false;

    int BLOCK_BYTES = 64 * 1024;

    /** @param isLost whether the cluster has lost versions of the file to damage */
    boolean isAllowed(Bucket bucket, FileInfo current, boolean isLost, SalvagedVersion salvaged) throws IOException;

    /**
     * Allows it for a file without versions if that loses nothing: the current version stands in for a lost one, or is an earlier state of the salvaged one.
     * The notes must agree, because a change of them leaves the version as it is, so nothing tells which set is newer.
     *
     * @param wasBuiltOn whether the register of a salvaged version names this write among its ancestors
     */
    static Replacement ifLossless(BiPredicate<FileInfo, VersionId> wasBuiltOn) {
        return (bucket, current, isLost, salvaged) -> {
            FileInfo file = salvaged.info();
            try {
                return !current.versioned()
                        && !file.versioned()
                        && !salvaged.isMarker()
                        && (isLost
                                || (UserFiles.haveSameLastingNotes(current.notes(), file.notes())
                                        && (wasBuiltOn.test(file, current.version())
                                                || isBeginningOf(bucket, current, salvaged))));
            } catch (NotFoundException replacedMeanwhile) {
                return false;
            }
        };
    }

    /** Whether the newest version is a later one that begins with the salvaged one, as a log does that has only grown. False without proof. */
    static boolean isNeedless(Bucket bucket, FileVersion newest, SalvagedVersion salvaged) throws IOException {
        FileInfo current = newest.file();
        FileInfo file = salvaged.info();
        if (newest.marker()
                || salvaged.isMarker()
                || file.versioned()
                || !file.notes().hold().equals(Hold.NONE)
                || current.sizeBytes() < file.sizeBytes()
                || !isOlder(file, current)
                || !areDescribedAlike(current, file)) {
            return false;
        }
        try (InputStream whole = open(bucket, current);
                InputStream beginning = salvaged.open()) {
            return beginsWith(whole, beginning);
        } catch (NotFoundException | CorruptFileException | ForbiddenException | InvalidRequestException unproven) {
            return false;
        }
    }

    /** Equal stored bytes mean equal content only under the same key. */
    private static boolean areDescribedAlike(FileInfo one, FileInfo other) {
        return UserFiles.haveSameLastingNotes(one.notes(), other.notes())
                && one.contentType().equals(other.contentType())
                && one.metadata().equals(other.metadata())
                && Objects.equals(
                        one.notes().pairs().get(S3Notes.ENCRYPTION),
                        other.notes().pairs().get(S3Notes.ENCRYPTION));
    }

    /** A log forgets its ancestors after a few appends. */
    private static boolean isBeginningOf(Bucket bucket, FileInfo current, SalvagedVersion salvaged) throws IOException {
        FileInfo file = salvaged.info();
        if (current.sizeBytes() >= file.sizeBytes() || !isOlder(current, file)) {
            return false;
        }
        try (InputStream beginning = open(bucket, current);
                InputStream whole = salvaged.open()) {
            return beginsWith(whole, beginning);
        }
    }

    private static boolean isOlder(FileInfo one, FileInfo other) {
        return one.version().notBeforeMillis().orElse(Long.MAX_VALUE)
                < other.version().notBeforeMillis().orElse(0);
    }

    private static boolean beginsWith(InputStream whole, InputStream beginning) throws IOException {
        byte[] block;
        do {
            block = beginning.readNBytes(BLOCK_BYTES);
            if (!Arrays.equals(block, whole.readNBytes(block.length))) {
                return false;
            }
        } while (block.length > 0);
        return true;
    }

    private static InputStream open(Bucket bucket, FileInfo file) throws IOException {
        return bucket
                .versions()
                .snapshot(file.key(), file.version(), GetOptions.defaults().withStoredBytes())
                .stream();
    }
}
