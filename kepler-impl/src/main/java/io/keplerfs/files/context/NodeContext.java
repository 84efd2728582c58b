package io.keplerfs.files.context;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.cluster.replication.ChunkWriter;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.admission.ChunkBufferPool;
import io.keplerfs.files.admission.NodeBudget;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.Executor;

/**
 * The parts of a node that file operations use. Only a class that coordinates most of them takes the whole context.
 *
 * @param loop thread of the protocol state
 * @param rpc calls to other nodes
 * @param store disk of this node
 * @param views current ownership
 * @param registers one register per key
 * @param chunkWriter sends new chunks to their owners
 * @param chunkHandoff brings chunks to owners that lack them
 * @param queue durable tasks for this node and others
 * @param workers threads for work that takes long
 * @param limits sizes and retention times
 */
public record NodeContext(
        Loop loop,
        Rpc rpc,
        Store store,
        Views views,
        Registers registers,
        ChunkWriter chunkWriter,
        ChunkHandoff chunkHandoff,
        ReplicationQueue queue,
        Workers workers,
        Limits limits,
        WrappingKeys wrappingKeys) {

    /**
     * Threads for work that takes long.
     *
     * @param hashing as many threads as processors, for tasks that compute and never wait
     * @param blocking threads for the streams of callers. Their tasks may wait for hashing, never the other way round
     * @param spooling a thread for the temporary files of slow uploads
     */
    public record Workers(Executor hashing, Executor blocking, Executor spooling) {}

    /**
     * Sizes and retention times.
     *
     * @param smallBytes largest file that is always stored within its manifest
     * @param mediumBytes largest file that an append, a join or the first version of a key stores within its manifest
     * @param largeBytes largest file that an ordinary put stores within its manifest
     * @param compressFromBytes smallest such file that is compressed. Empty if none is
     * @param budget the limits on calls and their memory
     * @param longestUpload time after which an upload can no longer be committed. It must be the same on every node
     * @param conflictRetention time for which the losing version of a conflict is kept
     * @param tombstoneRetention shortest time for which a tombstone is kept
     * @param cursorLife time for which the cursor of a change feed can be used
     */
    public record Limits(
            int smallBytes,
            int mediumBytes,
            int largeBytes,
            OptionalInt compressFromBytes,
            NodeBudget budget,
            Duration longestUpload,
            Duration conflictRetention,
            Duration tombstoneRetention,
            Duration cursorLife) {}

    /** The time of the cluster. */
    public long nowMillis() {
        return loop.time().millis();
    }

    public ChunkBufferPool uploadBuffers() {
        return limits.budget().uploadBuffers;
    }

    public LocalDisk disk() {
        return new LocalDisk(loop, rpc, store);
    }

    public RegisterReader registerReader() {
        return new RegisterReader(views, registers);
    }

    public ChunkReader chunkReader() {
        return new ChunkReader(loop, views, chunkHandoff.fetcher(), limits.budget());
    }
}
