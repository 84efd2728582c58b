package io.keplerfs.nio;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.PartInfo;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.spi.Store;
import io.keplerfs.work.PartBuffer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the calls and the bytes of a file system, on a node with chunks of the usual size. */
class CostTest {
    private static final int CHUNK_BYTES = 4 << 20;
    private static final int BLOCK_BYTES = 64 << 10;

    private static KeplerNode node;
    private static Store store;
    private static int buckets;

    private final List<String> calls = new ArrayList<>();
    private long sentBytes;
    private Bucket bucket;
    private Path root;

    @BeforeAll
    static void start() throws IOException {
        InMemoryNetwork network = InMemoryNetwork.create();
        store = network.newStore();
        node = KeplerNode.start(TestFiles.options("a", network)
                .chunkSizeBytes(CHUNK_BYTES)
                .store(() -> store)
                .build());
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void countCalls() throws IOException {
        bucket = node.cluster().createBucket("bucket-" + ++buckets);
        Intercepted counter = (name, arguments, call) -> {
            calls.add(name);
            if (name.contains("put") || name.equals("append")) {
                byte[] content = arguments[1] instanceof InputStream in ? in.readAllBytes() : (byte[]) arguments[1];
                arguments[1] = arguments[1] instanceof InputStream ? new ByteArrayInputStream(content) : content;
                sentBytes += content.length;
            }
            return call.run();
        };
        root = new BucketFileSystem("", counter.wrap(bucket), new VirtualEnvironment(1, new AtomicLong())).getPath("/");
    }

    private List<String> callsOf(TestFiles.Action action) throws IOException {
        calls.clear();
        sentBytes = 0;
        action.run();
        return List.copyOf(calls);
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 0, 500_000_000, 5L * CHUNK_BYTES - 10})
    @Tag("long")
    void anAppendOrAPatchOfAGigabyteMovesAtMostTwoChunks(long offset) throws IOException {
        Piece chunk = Piece.of(bucket.put("chunk", TestFiles.random(CHUNK_BYTES)));
        List<Piece> pieces = new ArrayList<>(Collections.nCopies(256, chunk));
        pieces.add(chunk.withRange(0, CHUNK_BYTES - 100_000));
        long size = bucket.join("large", pieces, PutOptions.defaults()).sizeBytes();
        long storedBefore = store.usage().chunkBytes();
        byte[] kilobyte = TestFiles.random(1024);

        try (FileChannel channel = FileChannel.open(root.resolve("large"), offset < 0 ? APPEND : WRITE)) {
            channel.write(ByteBuffer.wrap(kilobyte), Math.max(0, offset));
        }

        assertThat(sentBytes).isBetween(1024L, 2L * BLOCK_BYTES);
        assertThat(store.usage().chunkBytes() - storedBefore).isLessThanOrEqualTo(2L * CHUNK_BYTES);
        assertThat(calls).hasSizeLessThanOrEqualTo(8);
        FileSnapshot changed = bucket.snapshot("large", GetOptions.defaults());
        assertThat(changed.info().sizeBytes()).isEqualTo(offset < 0 ? size + 1024 : size);
        assertThat(changed.stream(offset < 0 ? size : offset, 1024)).hasBinaryContent(kilobyte);
    }

    /** {@code -Dappends=10000} makes the same file out of lines of 1 KB. */
    @Test
    @Tag("long")
    void theLastAppendCostsAsMuchAsTheHundredth() throws IOException {
        int appends = Integer.getInteger("appends", 400);
        byte[] content = TestFiles.random(10_000_000);
        int lineBytes = content.length / appends;
        List<String> hundredth = List.of();
        long allSentBytes = 0;
        int mostChunks = 0;
        for (int number = 1; number <= appends; number++) {
            byte[] line = Arrays.copyOfRange(content, (number - 1) * lineBytes, number * lineBytes);
            List<String> made = callsOf(() -> Files.write(root.resolve("log"), line, CREATE, APPEND));
            hundredth = number == 100 ? made : hundredth;
            allSentBytes += sentBytes;
            mostChunks = Math.max(
                    mostChunks,
                    node.cluster().admin().chunks(bucket.name(), "log", 0, 1000).size());
        }

        assertThat(calls).isEqualTo(hundredth).containsExactly("find", "append");
        assertThat(allSentBytes).isEqualTo(content.length);
        assertThat(mostChunks).isBetween(3, 3 + 201);
        assertThat(Arrays.mismatch(bucket.get("log"), content)).isEqualTo(-1);
    }

    /** The caller does not wait for an async call before it makes the next one. {@code PathRoundTripsTest} counts what the nodes add. */
    @Test
    void aSmallFileIsOnePutAndItsAtomicMoveThreeWrites() throws IOException {
        assertThat(callsOf(() -> Files.writeString(root.resolve("a.tmp"), "a")))
                .containsExactly("findAsync", "listPageAsync", "put");
        assertThat(callsOf(() -> Files.move(root.resolve("a.tmp"), root.resolve("a"), ATOMIC_MOVE)))
                .containsExactly(
                        "findAsync", "listPageAsync", "find", "Versions.replaceNotes", "find", "join", "delete");
        assertThat(callsOf(() -> Files.move(root.resolve("a"), root.resolve("b"))))
                .containsExactly(
                        "findAsync",
                        "listPageAsync",
                        "find",
                        "find",
                        "find",
                        "Versions.replaceNotes",
                        "find",
                        "join",
                        "delete");
        assertThat(callsOf(() -> Files.writeString(root.resolve("c"), "c", CREATE_NEW)))
                .containsExactly("findAsync", "listPageAsync", "put", "find", "find", "put", "delete");
        assertThat(callsOf(() -> Files.createFile(root.resolve("d"))))
                .containsExactly("findAsync", "listPageAsync", "put", "put", "delete");
        assertThat(callsOf(() -> Files.createTempFile(root, "e", "")))
                .containsExactly("findAsync", "listPageAsync", "put");
        assertThat(callsOf(() -> Files.readString(root.resolve("b")))).containsExactly("snapshot");
    }

    @Test
    void aDirectoryWithAMarkerIsNotListed() throws IOException {
        Path directory = Files.createDirectory(root.resolve("d"));

        assertThat(callsOf(() -> Files.writeString(directory.resolve("a"), "a")))
                .containsExactly("findAsync", "listPageAsync", "findAsync", "put");
        assertThat(callsOf(() -> Files.isDirectory(directory))).containsExactly("findAsync", "find");
        assertThat(callsOf(() -> Files.createDirectories(directory))).allMatch(name -> name.startsWith("find"));
        Instances.timeOf(root).wallClockAhead = Duration.ofSeconds(2);
        assertThat(callsOf(() -> Files.delete(directory.resolve("a")))).containsExactly("findAsync", "find", "delete");
    }

    @Test
    void aDirectoryWithoutAMarkerIsListedOnce() throws IOException {
        bucket.put("d/old", new byte[1]);
        Files.writeString(root.resolve("d/a"), "a");

        assertThat(callsOf(() -> Files.writeString(root.resolve("d/b"), "b")))
                .containsExactly("findAsync", "listPageAsync", "findAsync", "put");
    }

    @Test
    void aProgramThatReplacesFilesListsNothingForThem() throws IOException {
        Path file = Files.createDirectory(root.resolve("d")).resolve("a");
        TestFiles.Action publish =
                () -> Files.move(Files.writeString(file.resolveSibling("a.tmp"), "a"), file, ATOMIC_MOVE);
        publish.run();
        publish.run();
        assertThat(callsOf(publish)).containsOnlyOnce("listPageAsync").doesNotContain("listPage");

        Files.writeString(file, "b");
        assertThat(callsOf(() -> Files.writeString(file, "c"))).containsExactly("findAsync", "put");
    }

    @Test
    @Tag("long")
    void aLargeStreamIsOneUploadOfItsBytes() throws IOException {
        int size = 2 * PartBuffer.MEMORY_BYTES + 1;

        assertThat(callsOf(() -> Files.write(root.resolve("large"), new byte[size])))
                .containsExactly(
                        "findAsync",
                        "listPageAsync",
                        "beginParts",
                        "PartUpload.put",
                        "PartUpload.put",
                        "PartUpload.put",
                        "PartUpload.complete");
        assertThat(sentBytes).isEqualTo(size);
    }

    @Test
    @Tag("long")
    void theFullPartsOfAChannelAreNotHashedForTheirTags() throws IOException {
        Path file = KeplerFileSystems.of(bucket).getPath("/large");

        try (FileChannel channel = FileChannel.open(file, CREATE, WRITE)) {
            channel.write(ByteBuffer.allocate(2 * PartBuffer.MEMORY_BYTES + 1));
        }

        assertThat(bucket.snapshot("large", GetOptions.defaults()).parts())
                .map(PartInfo::tag)
                .startsWith("part-1", "part-2");
    }

    @Test
    void aWalkAsksAboutNoFile() throws IOException {
        for (int number = 0; number < 300; number++) {
            bucket.put("top/" + number % 3 + "/" + number, new byte[2]);
        }

        try (Stream<Path> files = Files.walk(root.resolve("top")).filter(Files::isRegularFile)) {
            assertThat(files.mapToLong(CostTest::sizeOf).sum()).isEqualTo(600);
        }

        assertThat(calls).hasSizeLessThanOrEqualTo(4 * 4);
        assertThat(callsOf(() -> Files.walkFileTree(root.resolve("top"), new SimpleFileVisitor<>() {})))
                .hasSize(2 + 2 + 1 + 1);
    }

    @Test
    void aWalkOfAKnownDirectoryIsOneRoundTrip() throws IOException {
        Path top = Files.createDirectory(root.resolve("top"));
        Files.setLastModifiedTime(top, FileTime.fromMillis(7000));
        bucket.put("top/a", new byte[1]);

        assertThat(callsOf(() -> {
                    try (Stream<Path> found = Files.find(
                            top,
                            9,
                            (path, attributes) -> attributes.lastModifiedTime().toMillis() == 7000)) {
                        assertThat(found).containsExactly(top);
                    }
                }))
                .containsExactly("findAsync", "listPage");
    }

    @Test
    void aWalkReadsNoEntriesBelowItsGreatestDepth() throws IOException {
        for (String key : List.of("a/1", "b/1", "c/1")) {
            bucket.put(key, new byte[1]);
        }

        assertThat(walk(root, 1)).hasSize(4).allMatch(path -> BucketPath.of(path).firstPage == null);
    }

    @Test
    void aPageThatAWalkHasNotUsedServesNoLaterCall() throws IOException {
        Path top = Files.createDirectory(root.resolve("top"));
        walk(top, 0);
        bucket.put("top/a", new byte[1]);
        try (Stream<Path> files = Files.list(top)) {
            assertThat(files).hasSize(1);
        }

        walk(top, 0);
        bucket.put("top/b", new byte[1]);
        assertThat(walk(top, 1)).hasSize(3);
    }

    @Test
    void aWalkNoticesThatAKnownDirectoryIsAFileOrGone() throws IOException {
        Path top = Files.createDirectory(root.resolve("top"));
        bucket.put("top/a", new byte[1]);
        bucket.put("top", new byte[1]);
        assertThat(walk(top, 1)).containsExactly(top);

        for (String key : List.of("top", "top/", "top/a")) {
            bucket.delete(key);
        }
        assertThatThrownBy(() -> walk(top, 0)).isInstanceOf(NoSuchFileException.class);
    }

    private static List<Path> walk(Path top, int depth) throws IOException {
        try (Stream<Path> paths = Files.walk(top, depth)) {
            return paths.toList();
        }
    }

    @Test
    void onlyTheCurrentEntryOfAWalkHasTheAttributesOfItsPage() throws IOException {
        bucket.put("a", new byte[1]);
        List<Path> kept;
        try (Stream<Path> files = Files.walk(root).skip(1)) {
            kept = files.toList();
        }
        bucket.put("a", new byte[2]);
        assertThat(kept).map(CostTest::sizeOf).containsExactly(2L);

        try (Stream<Path> files = Files.list(root)) {
            bucket.put("a", new byte[3]);
            assertThat(files.map(CostTest::sizeOf)).containsExactly(3L);
        }
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                assertThat(Files.size(Files.write(file, new byte[4]))).isEqualTo(4);
                return FileVisitResult.CONTINUE;
            }
        });
    }

    private static long sizeOf(Path file) {
        try {
            return Files.size(file);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
