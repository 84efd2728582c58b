package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.CompressibleBytes.text;
import static io.keplerfs.backend.disk.DiskFixture.NOON;
import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.failure;
import static io.keplerfs.backend.disk.DiskFixture.fileOf;
import static io.keplerfs.backend.disk.DiskFixture.idOf;
import static io.keplerfs.backend.disk.DiskFixture.randomBytes;
import static io.keplerfs.backend.disk.DiskFixture.readAll;
import static io.keplerfs.backend.disk.DiskFixture.stored;
import static io.keplerfs.backend.disk.tables.PieceChecksums.PIECE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.disk.tables.ChunkTable;
import io.keplerfs.backend.disk.tables.PieceChecksums;
import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a compressed chunk behaves like a plain one in every path of the store, and that its space is counted. */
class ChunkCompressionTest {
    private static final byte[] TEXT = text(5 * PIECE_BYTES + 123, 1);
    private static final ChunkId ID = idOf(TEXT);

    @TempDir
    private Path home;

    private Path root;
    private RecordingDisk disk;
    private DiskStore store;

    @BeforeEach
    void open() throws IOException {
        root = home.resolve("data");
        disk = new RecordingDisk(root);
        store = DiskStore.open(DiskFixture.options(root), disk);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private Path compressed(byte[] bytes) {
        ChunkId id = stored(store, bytes);
        assertThat(done(store.compress(id))).isEqualTo(bytes.length);
        return fileOf(root, id);
    }

    private List<ChunkId> pending() {
        return done(store.chunksToCompress(NOON, 100));
    }

    private void assertReadable(byte[] bytes) {
        assertThat(done(readAll(store, idOf(bytes), bytes.length, true))).isEqualTo(ByteBuffer.wrap(bytes));
    }

    private void assertCounted(int examined, int compressed, long savedBytes) {
        assertThat(store.compression())
                .contains(new Store.Compression(
                        examined,
                        (long) examined * TEXT.length,
                        compressed,
                        (long) compressed * TEXT.length,
                        savedBytes));
        assertThat(store.usage().savedBytes()).isEqualTo(savedBytes);
    }

    private static void change(Path file, UnaryOperator<byte[]> how) throws IOException {
        Files.write(file, how.apply(Files.readAllBytes(file)));
    }

    @ParameterizedTest
    @ValueSource(ints = {9_000, PIECE_BYTES, PIECE_BYTES + 1, (3 << 20) + 77})
    void everyRangeReturnsThePlainBytes(int size) throws IOException {
        byte[] bytes = text(size, size);
        // A piece that does not shrink is stored as it is.
        int noise = size > 1 << 20 ? 2 * PIECE_BYTES : 0;
        System.arraycopy(randomBytes(noise, 1), 0, bytes, size / 3, noise);

        assertThat(Files.size(compressed(bytes))).isLessThan(size / 3);

        assertReadable(bytes);
        ChunkId id = idOf(bytes);
        Random random = new Random(size);
        for (int i = 0; i < 30; i++) {
            int from = i == 0 ? 0 : random.nextInt(size);
            int length = i < 5 ? size - from : random.nextInt(size - from + 1);
            try (LentBuffer into = BufferPool.SHARED.take(length)) {
                assertThat(done(store.readChunk(id, from, into.bytes(), false)))
                        .isEqualTo(ByteBuffer.wrap(bytes, from, length));
            }
        }
    }

    @Test
    void aRangeNeedsOnlyItsOwnBlock() throws IOException {
        Path file = compressed(TEXT);
        byte[] bytes = Files.readAllBytes(file);
        CompressedChunk header = CompressedChunk.readHeader(ID, ByteBuffer.wrap(bytes), bytes.length);
        Arrays.fill(bytes, header.offsetOf(0), header.offsetOf(2), (byte) 0);
        Arrays.fill(bytes, header.offsetOf(3), bytes.length, (byte) 0);
        Files.write(file, bytes);

        assertThat(done(store.readChunk(ID, 2 * PIECE_BYTES + 5, ByteBuffer.allocate(100), false)))
                .isEqualTo(ByteBuffer.wrap(TEXT, 2 * PIECE_BYTES + 5, 100));
    }

    @Test
    void aReadOfEitherFormOpensTheFileOnce() {
        stored(store, TEXT);
        AtomicInteger opened = new AtomicInteger();
        disk.failReadsOf(file -> opened.incrementAndGet() < 0);
        assertReadable(TEXT);
        stored(store, TEXT);
        assertThat(opened.get()).as("a read and a second put of a plain chunk").isOne();

        done(store.compress(ID));
        opened.set(0);
        assertReadable(TEXT);
        assertThat(opened.get()).isOne();
    }

    @Test
    void randomBytesAreSampledOnceAndStayAsTheyAre() throws IOException {
        byte[] noise = randomBytes(TEXT.length, 1);
        ChunkId id = stored(store, noise);
        assertThat(pending()).containsExactly(id);
        assertThat(done(store.chunksToCompress(NOON - 1, 100))).isEmpty();
        AtomicInteger opened = new AtomicInteger();
        disk.failReadsOf(file -> opened.incrementAndGet() < 0);

        assertThat(done(store.compress(id))).isEqualTo(noise.length);
        assertThat(done(store.compress(id))).isZero();

        assertThat(opened.get()).isOne();
        assertThat(fileOf(root, id)).hasBinaryContent(noise);
        close();
        open();
        assertThat(pending()).isEmpty();
        assertCounted(1, 0, 0);
    }

    @Test
    void tinyChunksAndTheFileOfACompressedChunkAreContentLikeAnyOther() throws IOException {
        byte[] lookalike = Files.readAllBytes(compressed(TEXT));
        for (byte[] bytes : List.of(new byte[0], new byte[4096], lookalike)) {
            assertThat(compressed(bytes)).hasBinaryContent(bytes);
            assertReadable(bytes);
        }
        assertThat(pending()).isEmpty();
    }

    @Test
    void zerosShrinkAsFarAsDeflateCan() throws IOException {
        byte[] zeros = new byte[1 << 20];

        assertThat(Files.size(compressed(zeros))).isLessThan(2_000);
        assertReadable(zeros);
    }

    @Test
    void theSavedSpaceFollowsAChunkThroughTheTrashAndARestart() throws IOException {
        long onDisk = Files.size(compressed(TEXT));
        long saved = TEXT.length - onDisk;
        assertCounted(1, 1, saved);
        assertThat(store.usage().chunkBytes()).isEqualTo(TEXT.length);
        assertThat(store.usage().usedBytes()).isEqualTo(onDisk);
        assertThat(done(store.read(Store.Snapshot::space))).isEqualTo(new Store.Space(0, onDisk));

        done(store.collect(List.of(ID)));
        assertCounted(0, 0, 0);
        assertThat(done(store.read(Store.Snapshot::space))).isEqualTo(new Store.Space(onDisk, 0));

        assertThat(done(store.restore(ID))).isTrue();
        assertCounted(1, 1, saved);
        close();
        open();
        store.metadata().change(ChunkTable::recountChunks);
        assertCounted(1, 1, saved);
        assertReadable(TEXT);

        done(store.collect(List.of(ID)));
        stored(store, TEXT);
        assertCounted(0, 0, 0);
        assertThat(pending()).containsExactly(ID);
    }

    @Test
    void everyKindOfDamageIsFoundNeverServedAndHealedByANewCopy() throws IOException {
        int length = (int) Files.size(compressed(TEXT));
        int header = CompressedChunk.headerBytes(TEXT.length);
        List<UnaryOperator<byte[]>> damages = new ArrayList<>();
        for (int at : new int[] {0, 32, 34, 40, header - 1, header, length / 2, length - 3}) {
            damages.add(bytes -> {
                bytes[at] ^= 4;
                return bytes;
            });
        }
        for (int cut : new int[] {0, 31, 35, header - 1, header, length - 1, length + 1, TEXT.length}) {
            damages.add(bytes -> Arrays.copyOf(bytes, cut));
        }
        for (UnaryOperator<byte[]> damage : damages) {
            change(fileOf(root, ID), damage);

            assertThat(failure(readAll(store, ID, TEXT.length, false))).isInstanceOf(MissingChunkException.class);

            assertThat(root.resolve("quarantine").resolve(ID.toString())).exists();
            assertCounted(0, 0, 0);
            compressed(TEXT);
            assertReadable(TEXT);
        }
    }

    @Test
    void theScrubDecompresses() throws IOException {
        change(compressed(TEXT), bytes -> {
            bytes[bytes.length / 2] ^= 1;
            return bytes;
        });

        assertThat(failure(readAll(store, ID, 0, true))).isInstanceOf(MissingChunkException.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPutOfTheSameContentReplacesACutFileAndKeepsAWholeOne(boolean compress) throws IOException {
        Path file = compress ? compressed(TEXT) : fileOf(root, stored(store, TEXT));
        byte[] whole = Files.readAllBytes(file);
        stored(store, TEXT);
        assertThat(done(store.isWhole(ID))).isTrue();
        assertThat(file).hasBinaryContent(whole);

        change(file, bytes -> Arrays.copyOf(bytes, bytes.length - 1));
        stored(store, TEXT);

        assertThat(file).hasBinaryContent(TEXT);
        assertCounted(0, 0, 0);
        assertThat(pending()).containsExactly(ID);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUploadDoesNotRelyOnACutFile(boolean compress) throws IOException {
        Path file = compress ? compressed(TEXT) : fileOf(root, stored(store, TEXT));
        change(file, bytes -> Arrays.copyOf(bytes, bytes.length - 1));

        assertThat(done(store.isWhole(ID))).isFalse();
    }

    @Test
    void bytesWithRightChecksumsAndAWrongHashAreNotCompressed() throws IOException {
        byte[] other = text(TEXT.length, 2);
        Files.write(fileOf(root, stored(store, TEXT)), other);
        PieceChecksums sums = PieceChecksums.of(ByteBuffer.wrap(other));
        store.metadata().change(tables -> tables.putLive(ID, other.length, sums, NOON));

        assertThat(done(store.compress(ID))).isEqualTo(other.length);

        assertThat(fileOf(root, ID)).hasBinaryContent(other);
        assertThat(done(store.compress(ID))).as("examined only once").isZero();
    }

    @Test
    void aMissingOrCutFileIsQuarantinedInsteadOfTriedAgain() throws IOException {
        ChunkId cut = stored(store, randomBytes(TEXT.length, 1));
        change(fileOf(root, cut), bytes -> Arrays.copyOf(bytes, 10));
        stored(store, new byte[1]);
        Files.delete(fileOf(root, stored(store, TEXT)));

        assertThat(done(store.compress(cut)) + done(store.compress(ID))).isZero();
        assertThat(pending()).containsExactly(idOf(new byte[1]));
    }

    @Test
    void aChunkThatIsCollectedMeanwhileGetsNoNewFile() {
        stored(store, TEXT);
        AtomicInteger questions = new AtomicInteger();
        disk.setFreeBytes(() -> {
            // Each look at the room asks twice, and the second look comes just before the replacement.
            if (Thread.currentThread().getName().contains("worker") && questions.incrementAndGet() == 3) {
                done(store.collect(List.of(ID)));
            }
            return Long.MAX_VALUE;
        });

        done(store.compress(ID));

        assertThat(root.resolve("trash").resolve(ID.toString())).hasBinaryContent(TEXT);
        assertThat(fileOf(root, ID)).doesNotExist();
    }

    @Test
    void aDiskThatRefusesCopiesIsStillCompressedButAFullOneIsLeftAlone() throws IOException {
        stored(store, TEXT);
        disk.setTotalBytes(1L << 40);
        long reserve = store.usage().reserveBytes();

        disk.setFreeBytes(reserve / 2 + 100);
        assertThat(failure(store.compress(ID))).isInstanceOf(DiskFullException.class);
        assertThat(fileOf(root, ID)).hasBinaryContent(TEXT);

        disk.setFreeBytes(reserve);
        done(store.compress(ID));
        assertThat(Files.size(fileOf(root, ID))).isLessThan(TEXT.length / 3);
    }

    /** The reader has opened the plain file, and direct I/O then opens the compressed one under the same name. */
    @Test
    void aReaderThatRacesTheReplacementGetsTheRightBytesAndQuarantinesNothing() {
        byte[] bytes = text(4 << 20, 3);
        ChunkId id = stored(store, bytes);
        AtomicBoolean first = new AtomicBoolean(true);
        disk.afterEachOpen(() -> {
            if (first.getAndSet(false)) {
                done(store.compress(id));
            }
        });

        try (LentBuffer into = BufferPool.SHARED.take(bytes.length)) {
            assertThat(done(store.readChunk(id, 0, into.bytes(), false))).isEqualTo(ByteBuffer.wrap(bytes));
        }
        assertThat(store.compression().orElseThrow().compressedChunks()).isOne();
    }

    @Test
    void aRebuildFindsCompressedChunksAlsoInTheTrash() throws IOException {
        long saved = TEXT.length - Files.size(compressed(TEXT));
        byte[] trashed = text(TEXT.length, 2);
        compressed(trashed);
        done(store.collect(List.of(idOf(trashed))));
        byte[] cut = text(TEXT.length, 3);
        change(compressed(cut), bytes -> Arrays.copyOf(bytes, 1_000));
        close();

        try (OfflineDirectory offline = OfflineDirectory.open(root, NOON)) {
            assertThat(offline.chunk(ID, TEXT.length)).contains(ByteBuffer.wrap(TEXT));
            assertThat(offline.chunk(idOf(trashed), TEXT.length)).contains(ByteBuffer.wrap(trashed));
            assertThat(offline.chunk(idOf(cut), TEXT.length)).isEmpty();
        }
        new DirectoryReset(Thread::new, UUID::randomUUID, () -> NOON, disk).reset(root, slices -> {});

        assertThat(root.resolve("node.json")).content().containsPattern("\"format\": ?6");
        open();
        assertReadable(TEXT);
        assertCounted(1, 1, saved);
        assertThat(root.resolve("quarantine").resolve(idOf(cut).toString())).exists();
    }

    @Test
    void aChunkStorageGetsPlainBytes() throws IOException {
        Path other = home.resolve("other");
        try (DiskStore external = DiskStore.openWith(DiskFixture.options(other), new MapStorage())) {
            stored(external, TEXT);

            assertThat(external.compression()).isEmpty();
            assertThat(done(external.chunksToCompress(NOON, 1))).isEmpty();
            assertThat(done(external.compress(ID))).isZero();
        }
    }

    /** The file has two Deflate blocks, and between them one that is stored as it is. It must never change. */
    @Test
    void theRecordedFileOfLevelThreeIsRead() throws IOException {
        byte[] plain = text(2 * PIECE_BYTES + 1_000, 47);
        System.arraycopy(randomBytes(PIECE_BYTES, 47), 0, plain, PIECE_BYTES, PIECE_BYTES);
        Path file = fileOf(root, stored(store, plain));
        try (InputStream recorded = getClass().getResourceAsStream("/data-directories/compressed-chunk.bin")) {
            Files.write(file, Objects.requireNonNull(recorded).readAllBytes());
        }

        assertThat(Files.size(file)).isLessThan(plain.length * 2 / 3);
        assertReadable(plain);
    }
}
