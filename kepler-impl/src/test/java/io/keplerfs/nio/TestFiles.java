package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.spi.Store;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.values.ChunkId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.SequenceInputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Runs a node in memory for a test class, and gives each test a new bucket and its file system. */
final class TestFiles implements BeforeAllCallback, BeforeEachCallback, AfterAllCallback {
    static final int CHUNK_BYTES = 128 << 10;

    /** The chunks that the node has read from its store, in this test. */
    final List<ChunkId> chunkReads = new CopyOnWriteArrayList<>();

    /** The methods of the bucket that the file system has called, in this test. */
    final List<String> calls = new CopyOnWriteArrayList<>();

    private final Map<String, Action> beforeCall = new ConcurrentHashMap<>();
    private int buckets;

    KeplerNode node;
    Bucket bucket;
    FileSystem system;

    interface Action {
        void run() throws IOException;
    }

    interface Observer {
        void before(String method, Object[] arguments) throws IOException;
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        InMemoryNetwork network = InMemoryNetwork.create();
        Store store = observed(Store.class, network.newStore(), (method, arguments) -> {
            if (method.equals("readChunk")) {
                chunkReads.add((ChunkId) arguments[0]);
            }
        });
        node = KeplerNode.start(options("node_a", network).store(() -> store).build());
    }

    @Override
    public void beforeEach(ExtensionContext context) throws IOException {
        chunkReads.clear();
        calls.clear();
        beforeCall.clear();
        bucket = newBucket();
        system = KeplerFileSystems.of(observed(Bucket.class, bucket, (method, arguments) -> {
            calls.add(method);
            Objects.requireNonNullElse(beforeCall.remove(method), () -> {}).run();
        }));
    }

    @Override
    public void afterAll(ExtensionContext context) {
        node.close();
    }

    /** Those of a node with small chunks and an encryption key. */
    static KeplerOptions.Builder options(String label, InMemoryNetwork network) {
        return KeplerOptions.inMemory(label, network)
                .chunkSizeBytes(CHUNK_BYTES)
                .encryptionKeys(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES"))));
    }

    /** Creates a bucket that is plain, versioned, encrypted, or both, for the numbers 0 to 3 and so on. */
    static Bucket create(KeplerCluster cluster, String name, long number) throws IOException {
        BucketSettings settings = number % 2 == 0
                ? BucketSettings.DEFAULTS
                : BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON);
        cluster.createBucket(name, number % 4 < 2 ? settings : settings.withEncryption());
        return cluster.bucket(name);
    }

    Bucket newBucket() throws IOException {
        return node.cluster().createBucket("bucket-" + ++buckets);
    }

    Path path(String text) {
        return system.getPath(text);
    }

    /** Writes files past the file system. Each has its key as content. */
    void put(String... keys) throws IOException {
        for (String key : keys) {
            bucket.put(key, key.getBytes(UTF_8));
        }
    }

    String get(String key) throws IOException {
        return new String(bucket.get(key), UTF_8);
    }

    List<String> keys() {
        return keysOf(bucket);
    }

    /** With the leases, which only a listing of their directory shows. */
    static List<String> keysOf(Bucket bucket) {
        return Stream.concat(bucket.stream(ReservedKeys.DIRECTORY), bucket.stream(""))
                .map(FileInfo::key)
                .distinct()
                .toList();
    }

    /** Runs an action once, when the file system is about to call this method of the bucket. */
    void before(String method, Action action) {
        beforeCall.put(method, action);
    }

    void fail(String method) {
        before(method, () -> {
            throw new UnavailableException("the test refuses " + method);
        });
    }

    /** The entries of a directory, sorted. */
    static List<String> names(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> entry.getFileName().toString()).sorted().toList();
        }
    }

    static byte[] random(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }

    static InputStream failingAfter(String start) {
        InputStream broken = new PipedInputStream(); // its reads fail, because it is not connected
        return new SequenceInputStream(new ByteArrayInputStream(start.getBytes(UTF_8)), broken);
    }

    static <T> T observed(Class<T> type, T real, Observer observer) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, given) -> {
                    observer.before(method.getName(), given);
                    try {
                        return method.invoke(real, given);
                    } catch (InvocationTargetException failure) {
                        throw failure.getCause();
                    }
                }));
    }
}
