package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.failure;
import static io.keplerfs.backend.disk.DiskFixture.fileOf;
import static io.keplerfs.backend.disk.DiskFixture.idOf;
import static io.keplerfs.backend.disk.DiskFixture.randomBytes;
import static io.keplerfs.backend.disk.DiskFixture.row;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which new chunks use the page cache, and that they are as safe as the others. */
@Tag("long")
class RecentWritesTest {
    private static final int MIB = 1 << 20;

    @TempDir
    private Path root;

    /** The files of /proc that count the I/O of each worker of the store. */
    private final List<Path> counters = new CopyOnWriteArrayList<>();

    private DiskStore open() throws IOException {
        PageCache.assumeDirectIo(root);
        assumeTrue(Files.exists(Path.of("/proc/thread-self/io")));
        ThreadFactory threads = work -> new Thread(() -> {
            try {
                if (Thread.currentThread().getName().contains("store-worker")) {
                    counters.add(Path.of("/proc/thread-self/io").toRealPath());
                }
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
            work.run();
        });
        return DiskStore.open(new DiskOptions(root, "a", true, threads, 1, UUID::randomUUID, () -> DiskFixture.NOON));
    }

    private long bytesFromDisk() throws IOException {
        return Files.readAllLines(counters.get(0)).stream()
                .filter(line -> line.startsWith("read_bytes: "))
                .mapToLong(line -> Long.parseLong(line.substring("read_bytes: ".length())))
                .sum();
    }

    private static ChunkId write(DiskStore store, byte[] bytes) {
        ChunkId id = idOf(bytes);
        try (LentBuffer lent = BufferPool.SHARED.take(bytes.length)) {
            done(store.writeHashedChunk(id, lent.bytes().put(0, bytes)));
        }
        return id;
    }

    private static void read(DiskStore store, ChunkId id, int length, boolean verifyHash) {
        try (LentBuffer lent = BufferPool.SHARED.take(length)) {
            done(store.readChunk(id, 0, lent.bytes(), verifyHash));
        }
    }

    private static void earnCredit(DiskStore store) {
        read(store, write(store, randomBytes(MIB, 0)), MIB, false);
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000_000, MIB + 200_000})
    void aClientReadsTheCacheAndTheScrubReadsTheDisk(int size) throws IOException {
        try (DiskStore store = open()) {
            earnCredit(store);
            ChunkId id = write(store, randomBytes(size, 1));
            assertThat(PageCache.bytesOf(fileOf(root, id))).isEqualTo(size);

            long beforeGet = bytesFromDisk();
            read(store, id, size, false);
            long beforeScrub = bytesFromDisk();
            read(store, id, 0, true);

            assertThat(beforeScrub - beforeGet).isLessThan(size);
            assertThat(bytesFromDisk() - beforeScrub).isGreaterThanOrEqualTo(size);
        }
    }

    @Test
    void compressionEarnsNoCredit() throws IOException {
        try (DiskStore store = open()) {
            assertThat(done(store.compress(write(store, new byte[MIB])))).isEqualTo(MIB);

            assertThat(PageCache.bytesOf(fileOf(root, write(store, randomBytes(MIB, 1)))))
                    .isZero();
        }
    }

    /** After a failed fsync, Linux may keep clean pages that the disk lacks. */
    @Test
    void aCachedChunkWhoseSyncFailedIsWrittenAgain() throws IOException {
        RecordingDisk disk = new RecordingDisk(root);
        byte[] bytes = randomBytes(MIB, 1);
        ChunkId id = idOf(bytes);
        try (DiskStore store = DiskStore.open(DiskFixture.options(root), disk)) {
            earnCredit(store);
            disk.fail("force tmp/" + id);
            assertThat(failure(store.writeChunk(id, ByteBuffer.wrap(bytes)))).isInstanceOf(IOException.class);
            assertThat(row(store, id)).isEmpty();
            assertThat(fileOf(root, id)).doesNotExist();
            assertThat(root.resolve("tmp/" + id)).doesNotExist();

            disk.fail(null);
            disk.events().clear();
            write(store, bytes);
            assertThat(disk.events())
                    .containsSubsequence("create tmp/" + id, "write tmp/" + id, "force tmp/" + id, "commit");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 1000})
    void unreadWritesStopWhenTheCreditOfFirstReadsIsSpent(int readChunks) {
        RecentWrites writes = new RecentWrites();
        for (int i = 1; i <= readChunks; i++) {
            ChunkId id = idOf(randomBytes(8, -i));
            writes.noteWrite(id, MIB);
            writes.noteRead(id);
            writes.noteRead(id);
        }

        assertThat(writes.noteWrite(idOf(new byte[1]), 4 * MIB)).isFalse();
        assertThat(IntStream.range(0, 1000)
                        .filter(i -> writes.noteWrite(idOf(randomBytes(8, i)), MIB))
                        .count())
                .isEqualTo(Math.min(4 * readChunks, 128));
    }
}
