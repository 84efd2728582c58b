package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.spi.Store;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests up to which size a file is stored within its manifest. */
@Tag("long")
class MediumFilesTest {
    private static final int SMALL = 16 * 1024;
    private static final int MEDIUM = 64 * 1024;
    private static final int LARGE = 256 * 1024;
    private static final PutOptions PLAIN = PutOptions.defaults();
    private static final PutOptions FAST = PLAIN.withDurability(Durability.FAST);

    private final Random random = new Random(1);
    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final Store store = network.newStore();
    private KeplerNode node;
    private Bucket plain;
    private Bucket versioned;

    private void start(UnaryOperator<KeplerOptions.Builder> settings) throws IOException {
        node = KeplerNode.start(
                settings.apply(KeplerOptions.inMemory("a", network).store(() -> store))
                        .build());
        plain = node.cluster().createBucket("plain");
        node.cluster().createBucket("versioned", BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
        versioned = node.cluster().bucket("versioned");
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private interface Put {
        void run(String key, byte[] content) throws IOException;
    }

    /** Puts new content in each way, reads it back, and returns how many chunks each put has made. */
    private List<Long> chunksOf(Bucket bucket, int sizeBytes, PutOptions options) throws IOException {
        List<Long> made = new ArrayList<>();
        for (Put put : List.<Put>of(
                (key, content) -> bucket.put(key, content, options),
                (key, content) -> bucket.putAsync(key, content, options).join(),
                (key, content) -> bucket.put(key, new ByteArrayInputStream(content), options),
                (key, content) -> bucket.putAsync(key, new ByteArrayInputStream(content), options)
                        .join())) {
            byte[] content = new byte[sizeBytes];
            random.nextBytes(content);
            String key = "file-" + random.nextLong();
            long before = store.usage().chunks();
            put.run(key, content);
            made.add(store.usage().chunks() - before);
            assertThat(bucket.open(key, GetOptions.local()).readAllBytes()).isEqualTo(content);
        }
        return made;
    }

    private void assertLimit(int limit, Bucket bucket, PutOptions options) throws IOException {
        assertThat(chunksOf(bucket, limit, options)).containsOnly(0L);
        assertThat(chunksOf(bucket, limit + 1, options)).containsOnly(1L);
    }

    @Test
    void anOrdinaryPutOf64KibMakesNoChunk() throws IOException {
        start(options -> options.httpPort(0));

        try (KeplerCluster remote =
                KeplerCluster.connect(node.httpUri().orElseThrow().toString())) {
            for (Bucket bucket : List.of(plain, remote.bucket("plain"))) {
                assertThat(chunksOf(bucket, SMALL + 1, PLAIN)).containsOnly(0L);
                assertLimit(MEDIUM, bucket, PLAIN);
            }
        }
    }

    private static KeplerOptions.Builder onDisk(Path directory) {
        return KeplerOptions.local("a", directory).fsync(false);
    }

    @Test
    void theBuiltInStoreTakesPutsOf128KibInline(@TempDir Path directory) throws IOException {
        node = KeplerNode.start(onDisk(directory).build());
        Bucket bucket = node.cluster().createBucket("plain");
        byte[] content = new byte[2 * MEDIUM + 1];

        bucket.put("array", Arrays.copyOf(content, 2 * MEDIUM));
        bucket.put("stream", new ByteArrayInputStream(content, 0, 2 * MEDIUM));
        bucket.put("chunk", content);

        assertThat(List.of("array", "stream", "chunk"))
                .map(key -> ClusterAdmin.of(node.cluster())
                        .chunks("plain", key, 0, 9)
                        .size())
                .containsExactly(0, 0, 1);
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void aDiskOfItsOwnForTheChunksKeepsTheDefaultOf64Kib(@TempDir Path directory) throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        Files.createSymbolicLink(data.resolve("chunks"), Files.createDirectory(directory.resolve("large disk")));

        assertThat(chunksOfPutAbove64Kib(onDisk(data))).isOne();
        node.close();
        assertThat(chunksOfPutAbove64Kib(onDisk(data).inlineLimitBytes(LARGE))).isZero();
    }

    private int chunksOfPutAbove64Kib(KeplerOptions.Builder options) throws IOException {
        node = KeplerNode.start(options.build());
        node.cluster().createBucket("plain").put("file", new byte[MEDIUM + 1]);
        return ClusterAdmin.of(node.cluster()).chunks("plain", "file", 0, 9).size();
    }

    @Test
    void compressionAndPluginsKeepTheDefaultOf64Kib(@TempDir Path directory) throws IOException {
        start(options -> options);
        ChunkStorage unused = Reflection.newProxy(ChunkStorage.class, (storage, method, arguments) -> null);

        assertThat(List.of(
                        onDisk(directory).compress(true),
                        onDisk(directory).chunkStorage(unused),
                        onDisk(directory).store(() -> store)))
                .allSatisfy(options -> {
                    assertThat(options.build().inlineLimitBytes()).isEqualTo(MEDIUM);
                    assertThat(options.inlineLimitBytes(LARGE).build().inlineLimitBytes())
                            .isEqualTo(LARGE);
                });
    }

    @Test
    void onlyAnOrdinaryPutGoesBeyond64Kib() throws IOException {
        start(options -> options.inlineLimitBytes(LARGE).httpPort(0));

        try (KeplerCluster remote =
                KeplerCluster.connect(node.httpUri().orElseThrow().toString())) {
            assertLimit(LARGE, remote.bucket("plain"), PLAIN);
        }
        assertLimit(LARGE, plain, PLAIN);
        assertLimit(MEDIUM, plain, FAST);
        assertLimit(MEDIUM, versioned, PLAIN);
        byte[] large = putRandom("large", LARGE);
        assertThat(chunksOfJoin(plain, large, Piece.of("plain", "large"))).isZero();
        assertThat(chunksOfJoin(versioned, large, Piece.of("plain", "large"))).isOne();
        assertThat(chunksOfJoin(
                        plain, Arrays.copyOf(large, MEDIUM + 1), piece("large", 0, MEDIUM), piece("large", MEDIUM, 1)))
                .isOne();
        long before = store.usage().chunks();
        plain.append("log", Arrays.copyOfRange(large, 1, MEDIUM + 2));
        assertThat(store.usage().chunks()).isEqualTo(before + 1);
    }

    @Test
    void fastWritesKeepTheirValuesSmall() throws IOException {
        start(options -> options);

        assertLimit(SMALL, plain, FAST);
    }

    @Test
    void onlyTheFirstVersionOfAKeyIsInlineUpTo64Kib() throws IOException {
        start(options -> options);
        assertLimit(MEDIUM, versioned, PLAIN);
        long before = store.usage().chunks();
        byte[] content = new byte[SMALL + 1];
        random.nextBytes(content);

        FileInfo first = versioned.put("key", content);
        assertThat(store.usage().chunks()).isEqualTo(before);
        versioned.put("key", new ByteArrayInputStream(new byte[SMALL + 1]));
        assertThat(store.usage().chunks()).isEqualTo(before + 1);

        assertThat(versioned.versions().snapshot("key", first.version(), GetOptions.defaults()).stream(
                                0, content.length)
                        .readAllBytes())
                .isEqualTo(content);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, MEDIUM})
    void aLimitThatIsSetCountsForEveryPut(int limit) throws IOException {
        start(options -> options.inlineLimitBytes(limit));

        assertLimit(limit, plain, PLAIN);
        assertLimit(limit, plain, FAST);
        assertLimit(limit, versioned, PLAIN);
    }

    @Test
    void aJoinPacksManyMediumFilesIntoFewChunks() throws IOException {
        start(options -> options);
        byte[] whole = new byte[20 * MEDIUM];
        random.nextBytes(whole);
        List<Piece> pieces = new ArrayList<>();
        for (int at = 0; at < whole.length; at += MEDIUM) {
            pieces.add(Piece.of(plain.put("piece-" + at, Arrays.copyOfRange(whole, at, at + MEDIUM))));
        }

        plain.join("whole", pieces, PLAIN);

        assertThat(store.usage().chunks()).isEqualTo(3);
        assertThat(plain.get("whole")).isEqualTo(whole);
    }

    private byte[] putRandom(String key, int sizeBytes) throws IOException {
        byte[] content = new byte[sizeBytes];
        random.nextBytes(content);
        plain.put(key, content);
        return content;
    }

    /** Joins the pieces, reads the file back, and returns how many chunks the join has made. */
    private long chunksOfJoin(Bucket target, byte[] expected, Piece... pieces) throws IOException {
        long before = store.usage().chunks();
        FileInfo joined = target.join("joined-" + random.nextLong(), List.of(pieces), PLAIN);
        assertThat(joined.sizeBytes()).isEqualTo(expected.length);
        assertThat(target.get(joined.key())).isEqualTo(expected);
        return store.usage().chunks() - before;
    }

    private static Piece piece(String key, int offset, int length) {
        return Piece.of("plain", key).withRange(offset, length);
    }

    @Test
    void aJoinMakesNoChunkUpToTheLimitOfItsBucket() throws IOException {
        start(options -> options);
        byte[] inline = putRandom("inline", MEDIUM);
        byte[] large = putRandom("large", 3 * MEDIUM);

        for (Bucket target : List.of(plain, versioned)) {
            int limit = target.name().equals("plain") ? MEDIUM : SMALL;
            assertThat(chunksOfJoin(target, inline, Piece.of("plain", "inline")))
                    .isZero();
            assertThat(chunksOfJoin(target, large, Piece.of("plain", "large"))).isZero();
            for (int over = 0; over <= 1; over++) {
                int size = limit + over;
                assertThat(chunksOfJoin(target, Arrays.copyOfRange(large, 7, 7 + size), piece("large", 7, size)))
                        .isEqualTo(over);
                byte[] both = Bytes.concat(Arrays.copyOfRange(large, 1, 11), Arrays.copyOf(inline, size - 10));
                assertThat(chunksOfJoin(target, both, piece("large", 1, 10), piece("inline", 0, size - 10)))
                        .isEqualTo(over);
            }
        }
    }

    @Test
    void inlinePiecesKeepTheirPlacesBetweenSharedChunks() throws IOException {
        start(options -> options);
        byte[] a = putRandom("a", 10);
        byte[] b = putRandom("b", MEDIUM);
        byte[] large = putRandom("large", MEDIUM + 1);
        Piece[] pieces = Stream.of("a", "large", "b", "a", "large", "b")
                .map(key -> Piece.of("plain", key))
                .toArray(Piece[]::new);

        assertThat(chunksOfJoin(plain, Bytes.concat(a, large, b, a, large, b), pieces))
                .isEqualTo(3);
    }

    @Test
    void smallChunksLowerTheDefault() throws IOException {
        start(options -> options.chunkSizeBytes(2 * MEDIUM));

        assertLimit(MEDIUM / 2, plain, PLAIN);
    }
}
