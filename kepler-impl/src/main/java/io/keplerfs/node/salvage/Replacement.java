package io.keplerfs.node.salvage;

import com.google.common.collect.Maps;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.files.lookup.SalvagedVersion;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Map;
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
                                || (lastingNotes(current).equals(lastingNotes(file))
                                        && (wasBuiltOn.test(file, current.version())
                                                || isBeginningOf(bucket, current, salvaged))));
            } catch (NotFoundException replacedMeanwhile) {
                return false;
            }
        };
    }

    /** The notes that an append keeps. A change of them leaves the version as it is, so nothing tells which of two sets is newer. */
    private static Map<String, String> lastingNotes(FileInfo file) {
        return Maps.filterKeys(
                UserFiles.withoutOwnNotes(file.notes()).pairs(),
                name -> AttributeNotes.outlivesChange(name) && !S3Notes.OF_STORED_BYTES.contains(name));
    }

    /** A log forgets its ancestors after a few appends. */
    private static boolean isBeginningOf(Bucket bucket, FileInfo current, SalvagedVersion salvaged) throws IOException {
        FileInfo file = salvaged.info();
        if (current.sizeBytes() >= file.sizeBytes()
                || current.version().notBeforeMillis().orElse(Long.MAX_VALUE)
                        >= file.version().notBeforeMillis().orElse(0)) {
            return false;
        }
        try (InputStream beginning = open(bucket, current);
                InputStream whole = salvaged.open()) {
            byte[] block;
            do {
                block = beginning.readNBytes(BLOCK_BYTES);
                if (!Arrays.equals(block, whole.readNBytes(block.length))) {
                    return false;
                }
            } while (block.length > 0);
            return true;
        }
    }

    private static InputStream open(Bucket bucket, FileInfo file) throws IOException {
        return bucket
                .versions()
                .snapshot(file.key(), file.version(), GetOptions.defaults().withStoredBytes())
                .stream();
    }
}
