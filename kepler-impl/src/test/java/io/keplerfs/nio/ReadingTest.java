package io.keplerfs.nio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.PartInfo;
import io.keplerfs.UnavailableException;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a reader sees, and what it costs. */
class ReadingTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    private static final int CHUNK = TestFiles.CHUNK_BYTES;
    private static final byte[] CONTENT = TestFiles.random(32 * CHUNK + 7);

    private final List<Long> requestedBytes = new ArrayList<>();
    private boolean nextStreamFails;

    private static SeekableByteChannel open() throws IOException {
        FILES.bucket.put("big", CONTENT);
        FILES.chunkReads.clear();
        return Files.newByteChannel(FILES.path("big"));
    }

    private SeekableByteChannel openObserved() throws IOException {
        FILES.bucket.put("big", CONTENT);
        FileSnapshot file = FILES.bucket.snapshot("big", GetOptions.defaults());
        FileSnapshot observed = new FileSnapshot() {
            @Override
            public FileInfo info() {
                return file.info();
            }

            @Override
            public InputStream stream(long offset, long length) {
                requestedBytes.add(length);
                boolean fails = nextStreamFails;
                nextStreamFails = false;
                return fails ? TestFiles.failingAfter("wrong") : file.stream(offset, length);
            }

            @Override
            public CompletableFuture<List<PartInfo>> partsAsync() {
                throw new UnsupportedOperationException();
            }

            @Override
            public CompletableFuture<byte[]> readAsync(long offset, int length) {
                throw new UnsupportedOperationException();
            }
        };
        Intercepted snapshots = (name, arguments, call) -> name.equals("snapshot") ? observed : call.run();
        return Files.newByteChannel(
                KeplerFileSystems.of(snapshots.wrap(FILES.bucket)).getPath("big"));
    }

    private static void assertReads(SeekableByteChannel channel, int offset, int length) throws IOException {
        ByteBuffer target = ByteBuffer.allocate(length);
        channel.position(offset).read(target);
        assertThat(target.flip())
                .isEqualTo(ByteBuffer.wrap(CONTENT, offset, Math.min(length, CONTENT.length - offset)));
    }

    private static ChunkId chunk(int index) {
        return ChunkId.of(ByteBuffer.wrap(CONTENT, index * CHUNK, CHUNK));
    }

    @Test
    void aVersionThatIsGoneBeforeItCouldBeOpenedFailsTheReadAsAFileSystemDoes() throws IOException {
        FILES.bucket.put("gone", new byte[1]);
        Intercepted unavailable = (name, arguments, call) -> {
            if (name.equals("snapshot")) {
                throw new UnavailableException("no owner answers");
            }
            return call.run();
        };
        Path path = KeplerFileSystems.of(unavailable.wrap(FILES.bucket)).getPath("gone");
        try (SeekableByteChannel channel =
                Files.newByteChannel(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            FILES.bucket.delete("gone");

            assertThatThrownBy(() -> channel.read(ByteBuffer.allocate(1)))
                    .isExactlyInstanceOf(FileSystemException.class);
        }
    }

    @Test
    void aSeekAndAReadFetchOnlyTheChunksThatTheyTouch() throws IOException {
        try (SeekableByteChannel channel = open()) {
            assertReads(channel, 20 * CHUNK + 100, 1000);
            assertReads(channel, 20 * CHUNK + 50, 10);
            assertReads(channel, 5 * CHUNK - 10, 20);
        }
        assertThat(FILES.chunkReads).containsExactlyInAnyOrder(chunk(20), chunk(4), chunk(5));
    }

    @Test
    void aStreamSkipsWithoutFetching() throws IOException {
        open().close();
        try (InputStream in = Files.newInputStream(FILES.path("big"))) {
            in.skipNBytes(9 * CHUNK);
            assertThat((byte) in.read()).isEqualTo(CONTENT[9 * CHUNK]);
        }
        assertThat(FILES.chunkReads).containsExactly(chunk(9));
    }

    @Test
    void smallReadsOfAWholeFileNeedFewRequests() throws IOException {
        try (SeekableByteChannel channel = openObserved()) {
            for (int offset = 0; offset < CONTENT.length; offset += 500) {
                assertReads(channel, offset, 500);
            }
        }
        assertThat(requestedBytes).hasSizeLessThanOrEqualTo(8);
        assertThat(requestedBytes.stream().mapToLong(bytes -> bytes).sum()).isEqualTo(CONTENT.length);
    }

    @Test
    void aReadCanBeRepeatedAfterAFailure() throws IOException {
        try (SeekableByteChannel channel = openObserved()) {
            assertReads(channel, 0, 10);
            nextStreamFails = true;
            assertThatThrownBy(() -> assertReads(channel, CHUNK, 10)).isInstanceOf(IOException.class);

            assertReads(channel, CHUNK, 10);
        }
    }

    @Test
    void readsAtRandomPlacesReturnTheVersionThatWasOpened() throws IOException {
        Random random = new Random(1);
        try (SeekableByteChannel channel = open()) {
            FILES.put("big");
            for (int i = 0; i < 200; i++) {
                long offset =
                        random.nextBoolean() ? channel.position() % CONTENT.length : random.nextInt(CONTENT.length);
                assertReads(channel, (int) offset, 1 + random.nextInt(1 << random.nextInt(19)));
            }
        }
    }

    @Test
    void theZipFileSystemWritesAnArchiveAndReadsOneEntryWithoutTheOthers() throws IOException {
        Path archive = FILES.path("/a.zip");
        try (FileSystem zip = FileSystems.newFileSystem(archive, Map.of("create", true, "noCompression", true))) {
            Files.writeString(zip.getPath("first"), "hello");
            Files.write(zip.getPath("big"), CONTENT);
        }
        FILES.chunkReads.clear();

        try (FileSystem zip = FileSystems.newFileSystem(archive)) {
            assertThat(Files.readString(zip.getPath("first"))).isEqualTo("hello");
            assertThat(FILES.chunkReads).hasSizeBetween(1, 3);
            assertThat(Arrays.mismatch(Files.readAllBytes(zip.getPath("big")), CONTENT))
                    .isEqualTo(-1);
        }
        assertThat(FILES.keys()).containsExactly("a.zip");
    }

    @Test
    void aFileChannelCanBeMapped() throws IOException {
        open().close();
        try (FileChannel channel = FileChannel.open(FILES.path("big"))) {
            ByteBuffer mapped = channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size());
            assertThat(mapped).isEqualTo(ByteBuffer.wrap(CONTENT));
        }
    }

    @Test
    void closingTheFileSystemClosesItsReadersButNotTheNode() throws IOException {
        SeekableByteChannel channel = open();
        FileChannel copy = FileChannel.open(FILES.path("big"));

        FILES.system.close();

        assertThat(channel.isOpen() || copy.isOpen()).isFalse();
        assertThatThrownBy(() -> Files.size(FILES.path("big"))).isInstanceOf(ClosedFileSystemException.class);
        assertThat(FILES.keys()).containsExactly("big");
    }
}
