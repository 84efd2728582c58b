package io.keplerfs.backend.disk.directory;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.failure;
import static io.keplerfs.backend.disk.DiskFixture.fileOf;
import static io.keplerfs.backend.disk.DiskFixture.idOf;
import static io.keplerfs.backend.disk.DiskFixture.randomBytes;
import static io.keplerfs.backend.disk.DiskFixture.stored;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.disk.DiskFixture;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.RecentReads;
import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests chunks in pooled buffers, which avoid the page cache where the file system allows it. */
class DirectIoTest {
    @TempDir
    private Path root;

    private static ByteBuffer pooled(byte[] bytes) {
        return BufferPool.SHARED.take(bytes.length).bytes().put(0, bytes);
    }

    @ParameterizedTest
    @ValueSource(ints = {DirectIo.MIN_BYTES - 1, DirectIo.MIN_BYTES, DirectIo.MIN_BYTES + 1, 2_500_000})
    void everyRangeComesBackAndNothingBesideItIsTouched(int size) throws IOException {
        byte[] bytes = randomBytes(size, 1);
        ChunkId id = idOf(bytes);
        try (DiskStore store = DiskStore.open(DiskFixture.options(root))) {
            done(store.writeHashedChunk(id, pooled(bytes)));
            assertThat(Files.readAllBytes(fileOf(root, id))).isEqualTo(bytes);
            for (int offset : new int[] {0, 1, 65_536, 140_000, size - 1}) {
                for (int length : new int[] {size - offset, size - offset - 1, (size - offset) / 2}) {
                    for (boolean verify : new boolean[] {false, true}) {
                        try (LentBuffer lent = BufferPool.SHARED.take(length + 1)) {
                            ByteBuffer into = lent.bytes().put(length, (byte) 7).slice(0, length);
                            assertThat(done(store.readChunk(id, offset, into, verify)))
                                    .isEqualTo(ByteBuffer.wrap(bytes, offset, length));
                            assertThat(lent.bytes().get(length)).isEqualTo((byte) 7);
                        }
                    }
                }
            }
        }
    }

    /** The buffer has the right bytes from an earlier use, which must not hide the damage. */
    @ParameterizedTest
    @ValueSource(ints = {0, 500_000, 999_999})
    void aChangedBitIsNoticed(int at) throws IOException {
        byte[] bytes = randomBytes(1_000_000, 1);
        ByteBuffer used = pooled(bytes);
        try (DiskStore store = DiskStore.open(DiskFixture.options(root))) {
            ChunkId id = stored(store, bytes);
            bytes[at] ^= 1;
            Files.write(fileOf(root, id), bytes);

            assertThat(failure(store.readChunk(id, 0, used, false))).hasMessageContaining("CRC-32C");
        }
    }

    @Test
    void aFileSystemThatRefusesDirectIoGetsEveryByte() throws IOException {
        byte[] bytes = randomBytes(300_000, 1);
        Path file = root.resolve("chunk");
        Path moved = root.resolve("moved");
        try (Disk.Output out = new FileDisk(false).create(file)) {
            Files.move(file, moved); // so that opening it for direct I/O fails
            out.writeUncached(pooled(bytes));
        }

        assertThat(Files.readAllBytes(moved)).isEqualTo(bytes);
        assertThat(DirectIo.read(file, 0, pooled(bytes))).isZero();
    }

    @Test
    void onlyTheFourthReadOfTheSameBytesUsesThePageCache() {
        RecentReads reads = new RecentReads();
        ChunkId id = idOf(new byte[1]);

        assertThat(Stream.of(0, 0, 0, 1 << 20, 0, 0).map(offset -> reads.noteAndIsPopular(id, offset)))
                .containsExactly(false, false, false, false, true, true);
    }
}
