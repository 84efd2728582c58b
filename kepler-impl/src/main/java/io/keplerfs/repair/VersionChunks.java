package io.keplerfs.repair;

import io.keplerfs.replication.ChunkRef;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterRow;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/** Lists the chunks that a version of a file needs. Thread-safe. Implemented by the package that reads manifests. */
public interface VersionChunks {
    /**
     * One version that is stored in chunks.
     *
     * @param pin the reference that protects each of its chunks
     * @param writtenMillis the time of the cluster at which its register accepted it
     * @param parts number of parts in which its chunks are listed, at least one
     * @param part reads the chunks of one part, from 0. Fails if they are listed in a chunk that cannot be read now
     * @param isCurrent asks a majority whether the register still holds this version. Fails if that is not known now
     */
    record Version(
            Pin pin,
            long writtenMillis,
            long sizeBytes,
            int parts,
            IntFunction<CompletableFuture<List<ChunkRef>>> part,
            Supplier<CompletableFuture<Boolean>> isCurrent) {}

    /** The version in this row. Empty if it is not stored in chunks. */
    Optional<Version> of(RegisterRow row);
}
