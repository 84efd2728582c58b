package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.replication.HashedChunk;
import io.keplerfs.files.content.StreamChunker;
import io.keplerfs.files.content.Upload;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.TestCalls;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.sim.Figure;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Puts, reads and deletes sparse files through the production code. A terabyte has 262,144 chunks of 4 MiB. The bytes are
 * never hashed, stored or copied. The test numbers the chunks, and the store claims to have them.
 */
@Tag("busy")
class HugeFileTest {
    private static final int CHUNK = 4 << 20;
    static final int TERABYTE = 262_144;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int LOOKS = 25;
    private static final int LOOK_BYTES = 100;

    private final Random random = new Random(1);

    /** Work per file, in calls and changed references. */
    private record Work(long writing, long deleting, int manifestBytes) {}

    /** Leaves the target unchanged. */
    private static final class Sparse extends InputStream {
        private long left;

        Sparse(long bytes) {
            left = bytes;
        }

        @Override
        public int read() {
            return left-- > 0 ? 0 : -1;
        }

        @Override
        public int read(byte[] target, int offset, int length) {
            int bytes = (int) Math.min(length, left);
            left -= bytes;
            return bytes == 0 && length > 0 ? -1 : bytes;
        }
    }

    @Tag("long")
    @Test
    void aLargeFileIsWrittenReadAtAnyOffsetAndDeletedWithWorkLinearInItsChunks() {
        assertWorkIsLinear(TERABYTE / 32);
    }

    void assertWorkIsLinear(int chunks) {
        long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        Work quarter = liveOf(chunks / 4);
        Work whole = liveOf(chunks);
        print("quarter", quarter);
        print("whole", whole);
        long nanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before;
        Figure.print("files.huge.both.cpu.millis", nanos / 1_000_000);

        assertThat((double) whole.writing() / quarter.writing())
                .as("work to write")
                .isLessThan(4.2);
        assertThat((double) whole.deleting() / quarter.deleting())
                .as("work to delete")
                .isLessThan(4.2);
        assertThat(whole.manifestBytes())
                .as("what an overwrite or a listing handles")
                .isLessThan(2_000);
    }

    private static void print(String name, Work work) {
        Figure.print("files.huge." + name + ".write.work", work.writing());
        Figure.print("files.huge." + name + ".delete.work", work.deleting());
        Figure.print("files.huge." + name + ".manifest.bytes", work.manifestBytes());
    }

    private Work liveOf(int chunks) {
        SyntheticChunks store = new SyntheticChunks();
        VirtualCluster cluster = new VirtualCluster(1, "NONE", store::over);
        NodeContext node = withLargeChunks(cluster.node(1).parts);

        long before = store.work;
        int manifestBytes = write(cluster, node, (long) chunks * CHUNK);
        final long writing = store.work - before;
        int indexChunks = (chunks + StreamChunker.IDS_PER_INDEX - 1) / StreamChunker.IDS_PER_INDEX;
        assertThat(store.referenced()).hasSize(chunks + indexChunks);
        assertThat(store.bytesWritten).as("index chunks alone").isEqualTo((long) chunks * ChunkId.BYTES);

        readAtRandom(cluster, store, chunks);

        before = store.work;
        cluster.delete(1, "huge");
        cluster.until(() -> !store.dropped.isEmpty());
        assertThat(store.referenced()).isEmpty();
        return new Work(writing, store.work - before, manifestBytes);
    }

    /** The chunks of this cluster's own uploads are small. */
    private static NodeContext withLargeChunks(NodeContext node) {
        NodeContext.Limits small = node.limits();
        NodeContext.Limits large = new NodeContext.Limits(
                small.smallBytes(),
                small.mediumBytes(),
                small.largeBytes(),
                OptionalInt.empty(),
                TestCalls.budget(CHUNK, 8),
                small.longestUpload(),
                small.conflictRetention(),
                small.tombstoneRetention(),
                small.cursorLife());
        return new NodeContext(
                node.loop(),
                node.rpc(),
                node.store(),
                node.views(),
                node.registers(),
                node.chunkWriter(),
                node.chunkHandoff(),
                node.queue(),
                node.workers(),
                large,
                node.wrappingKeys());
    }

    /** Returns the size of the manifest. */
    private static int write(VirtualCluster cluster, NodeContext node, long bytes) {
        AtomicLong numbers = new AtomicLong();
        VersionId version = new VersionId(new UUID(1, 1));
        Upload upload = new Upload(node, new Pin(version, VirtualCluster.BUCKET, "huge"), PutOptions.defaults());
        UploadSource source =
                TestCalls.source(new Sparse(bytes), node.loop(), node.workers().blocking());
        StreamChunker chunker = new StreamChunker(
                node,
                upload,
                source,
                buffer -> buffer.remaining() == CHUNK
                        ? HashedChunk.withoutCrc(SyntheticChunks.id(numbers.getAndIncrement()))
                        : HashedChunk.of(buffer));
        Manifest manifest = cluster.await(chunker.store());
        assertThat(upload.owners()).hasSize(1);
        RegisterKey key = BucketRecord.UNRECORDED
                .withShards(BucketRecord.SPREAD_SHARDS)
                .registerOf(VirtualCluster.BUCKET, "huge");
        ChangeResult outcome = cluster.await(node.registers()
                .change(key, version, false, ChangeFunction.overwriteWith(manifest.toBytes()), false, TIMEOUT));
        assertThat(outcome).isInstanceOf(ChangeResult.Done.class);
        return manifest.toBytes().length;
    }

    /** Every read fetches one index chunk and a part of one data chunk, whatever the offset. */
    private void readAtRandom(VirtualCluster cluster, SyntheticChunks store, int chunks) {
        List<Long> places = new ArrayList<>(List.of(0L, (long) chunks - 1));
        random.longs(LOOKS, 0, chunks).forEach(places::add);
        for (long place : places) {
            int from = random.nextInt(CHUNK - LOOK_BYTES);
            FileSnapshot snapshot =
                    cluster.await(cluster.node(1).bucket().snapshotAsync("huge", GetOptions.defaults()));
            assertThat(snapshot.info().sizeBytes()).isEqualTo((long) chunks * CHUNK);
            long readsBefore = store.reads;
            long bytesBefore = store.bytesRead;
            byte[] read = cluster.await(snapshot.readAsync(place * CHUNK + from, LOOK_BYTES));

            ByteBuffer expected = ByteBuffer.allocate(LOOK_BYTES);
            for (int i = 0; i < LOOK_BYTES; i++) {
                expected.put(SyntheticChunks.at(place, from + i));
            }
            assertThat(read).as("chunk %d", place).isEqualTo(expected.array());
            assertThat(store.reads - readsBefore).isEqualTo(2);
            assertThat(store.bytesRead - bytesBefore)
                    .isEqualTo((long) Math.min(chunks, StreamChunker.IDS_PER_INDEX) * ChunkId.BYTES + LOOK_BYTES);
        }
    }
}
