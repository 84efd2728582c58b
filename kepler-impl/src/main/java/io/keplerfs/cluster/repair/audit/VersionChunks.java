package io.keplerfs.cluster.repair.audit;

import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/** Lists the chunks that a version of a file needs. Thread-safe. Implemented by the package that reads manifests. */
public interface VersionChunks {
    /** What a version is to its file. */
    enum Role {
        CURRENT,
        OLDER,
        /** A page of older versions. */
        PAGE,
        /** The loser of a conflict. */
        LOSER,
        /** A part of a multipart upload, which is no file yet. */
        PART
    }

    /**
     * One version that is stored in chunks.
     *
     * @param pin the reference that protects each of its chunks
     * @param writtenMillis the time of the cluster at which its register accepted it
     * @param parts number of parts in which its chunks are listed, at least one
     * @param part reads the chunks of one part, from 0. Fails if they are listed in a chunk that cannot be read now
     * @param isCurrent asks a majority whether the register still holds this version. Fails if that is not known now
     * @param within reads the versions in chunks that a page holds, and is empty for any other version. Fails like a part
     */
    record Version(
            VersionId id,
            Role role,
            Pin pin,
            long writtenMillis,
            long sizeBytes,
            int parts,
            IntFunction<CompletableFuture<List<ChunkRef>>> part,
            Supplier<CompletableFuture<Boolean>> isCurrent,
            Supplier<CompletableFuture<List<Version>>> within) {}

    /** The versions in this row that are stored in chunks. A page of older versions counts as one. */
    List<Version> of(RegisterRow row);

    /** Hashes the small files within these rows, and logs each damaged one. Completes with their number, on any thread. */
    CompletableFuture<Integer> countDamagedInline(List<RegisterRow> rows);
}
