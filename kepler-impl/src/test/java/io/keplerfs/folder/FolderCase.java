package io.keplerfs.folder;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** One node for a class, and a new bucket and directory for each test. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class FolderCase {
    static final FolderOptions DELETE = FolderOptions.defaults().withDelete();

    private final AtomicInteger buckets = new AtomicInteger();
    final List<FileResult> results = new ArrayList<>();
    final FolderOptions heard = FolderOptions.defaults().withResults(results::add);
    KeplerNode node;
    KeplerCluster cluster;
    Bucket bucket;
    Folder folder;
    Path work;

    /** Runs before a call of a bucket, and may throw in its place. */
    interface Interference {
        void before(String key) throws Exception;
    }

    boolean isRemote() {
        return false;
    }

    @BeforeAll
    void start(@TempDir Path data) throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .dataDirectory(data)
                .httpPort(isRemote() ? 0 : KeplerOptions.NO_HTTP)
                .build());
        cluster =
                isRemote() ? KeplerCluster.connect(node.httpUri().orElseThrow().toString()) : node.cluster();
    }

    @AfterAll
    void close() {
        cluster.close();
        node.close();
    }

    @BeforeEach
    void makeBucket(@TempDir Path directory) throws IOException {
        work = directory;
        bucket = newBucket();
        folder = Folder.of(bucket, "top");
        results.clear();
    }

    Bucket newBucket() throws IOException {
        return cluster.createBucket("folders-" + buckets.incrementAndGet());
    }

    /** Puts files whose content is their key. */
    void store(String... keys) throws IOException {
        for (String key : keys) {
            bucket.put(key, key.getBytes(UTF_8));
        }
    }

    /** Writes files whose content is their name. */
    static Path write(Path root, String... names) throws IOException {
        Files.createDirectories(root);
        for (String name : names) {
            Files.createDirectories(root.resolve(name).getParent());
            Files.writeString(root.resolve(name), name);
        }
        return root;
    }

    List<String> keys() {
        return bucket.stream("").map(FileInfo::key).toList();
    }

    static Map<String, String> contents(Folder folder) throws IOException {
        Map<String, String> contents = new TreeMap<>();
        for (FileInfo file : folder.bucket().list(folder.prefix())) {
            contents.put(folder.nameOf(file), new String(folder.bucket().get(file.key()), UTF_8));
        }
        return contents;
    }

    static Map<String, String> contents(Path root) throws IOException {
        Map<String, String> contents = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path file : paths.filter(path -> Files.isRegularFile(path, NOFOLLOW_LINKS))
                    .toList()) {
                List<String> parts = new ArrayList<>();
                for (Path part = file; !part.equals(root); part = part.getParent()) {
                    parts.add(0, LocalNames.decode(part).orElse("?"));
                }
                contents.put(String.join("/", parts), Files.readString(file));
            }
        }
        return contents;
    }

    List<String> namesOf(FileResult.Action action) {
        return results.stream()
                .filter(result -> result.action() == action)
                .map(FileResult::name)
                .sorted()
                .toList();
    }

    static FolderException incomplete(Executable call) {
        return assertThrows(FolderException.class, call);
    }

    static List<String> failedNames(Executable call) {
        return incomplete(call).report().failures().stream()
                .map(FileResult::name)
                .sorted()
                .toList();
    }

    /** The folder of this test, through a bucket in which something happens before each call of one method. */
    Folder disturbed(String method, Interference interference) {
        Object proxy = Proxy.newProxyInstance(
                Bucket.class.getClassLoader(), new Class<?>[] {Bucket.class}, (self, called, arguments) -> {
                    if (called.getName().startsWith("deleteBatch")) {
                        return InvocationHandler.invokeDefault(self, called, arguments);
                    } else if (called.getName().equals("deleteAsync") && method.equals("delete")) {
                        try {
                            interference.before(String.valueOf(arguments[0]));
                        } catch (KeplerException failure) {
                            return CompletableFuture.failedFuture(failure);
                        }
                    } else if (called.getName().equals(method)) {
                        interference.before(String.valueOf(arguments[0]));
                    }
                    try {
                        return called.invoke(bucket, arguments);
                    } catch (InvocationTargetException thrown) {
                        throw thrown.getCause();
                    }
                });
        return Folder.of((Bucket) proxy, folder.prefix());
    }
}
