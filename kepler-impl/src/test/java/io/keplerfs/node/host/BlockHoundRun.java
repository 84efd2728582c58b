package io.keplerfs.node.host;

import static io.keplerfs.node.host.ApiCalls.await;

import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import reactor.blockhound.BlockHound;
import reactor.blockhound.BlockingMethod;

/** Calls every async method on a thread that must not block, without a warm-up. Prints what is wrong, and then exits with 1. */
final class BlockHoundRun {
    private static final String CALLER = "event-loop";
    private static final String SECRET = "kq3vx7m2hw5rj6tz4bn2yd7fc5gs3lpa";
    private static final String CHANNEL = "sun.nio.ch.FileChannelImpl";

    /** Only one thread at a time uses it. */
    private static final Set<String> findings = new TreeSet<>();

    private BlockHoundRun() {}

    public static void main(String[] arguments) throws Exception {
        install();
        Path directory = Path.of(arguments[0]);
        Path keys = Files.writeString(
                directory.resolve("keys"),
                "default " + Base64.getEncoder().encodeToString(SECRET.getBytes(StandardCharsets.US_ASCII)));
        onCaller(new FutureTask<>(() -> Files.readString(keys)));
        if (findings.isEmpty()) {
            throw new AssertionError("BlockHound has not noticed the read of a file");
        }
        findings.clear();
        KeplerOptions options = KeplerOptions.local("a", directory.resolve("data"))
                .httpPort(0)
                .fsync(false)
                .clusterSecret(SECRET)
                .encryptionKeyFile(keys)
                .build();
        try (KeplerNode node = KeplerNode.start(options);
                KeplerCluster remote =
                        KeplerCluster.connect(node.httpUri().orElseThrow().toString(), Credentials.root(SECRET))) {
            var unused = node.awaitReady(Duration.ofMinutes(1));
            onCaller(new FutureTask<>(() -> callAll("embedded", node.cluster())));
            onCaller(new FutureTask<>(() -> callAll("remote", remote)));
        }
        findings.forEach(System.out::println);
        System.exit(findings.isEmpty() ? 0 : 1);
    }

    /** By default, BlockHound knows neither file channels nor SQLite. It allows the loading of classes. */
    private static void install() {
        BlockHound.builder()
                .nonBlockingThreadPredicate(others -> thread -> thread.getName().equals(CALLER))
                .markAsBlocking(CHANNEL, "read", "(Ljava/nio/ByteBuffer;)I")
                .markAsBlocking(CHANNEL, "read", "(Ljava/nio/ByteBuffer;J)I")
                .markAsBlocking(CHANNEL, "write", "(Ljava/nio/ByteBuffer;)I")
                .markAsBlocking(CHANNEL, "write", "(Ljava/nio/ByteBuffer;J)I")
                .markAsBlocking(
                        "org.sqlite.core.DB", "execute", "(Lorg/sqlite/core/CoreStatement;[Ljava/lang/Object;)Z")
                .allowBlockingCallsInside(ApiCalls.class.getName(), "await")
                .blockingMethodCallback(BlockHoundRun::note)
                .install();
    }

    private static void note(BlockingMethod blocking) {
        List<String> stack = Stream.of(new Throwable().getStackTrace())
                .map(StackTraceElement::toString)
                .toList();
        if (!isLockOfExecutor(stack)) {
            findings.add(stack.stream()
                    .filter(frame -> frame.contains("io.keplerfs.") && !frame.contains("BlockHoundRun"))
                    .limit(4)
                    .collect(Collectors.joining("\n  ", blocking + " in\n  ", "")));
        }
    }

    /** An executor of the JDK holds its locks for a few instructions. A caller parks if it happens to meet that moment. */
    private static boolean isLockOfExecutor(List<String> stack) {
        List<String> inJdk = stack.stream()
                .dropWhile(frame -> !frame.contains("LockSupport.park"))
                .takeWhile(frame -> frame.startsWith("java.base"))
                .toList();
        return inJdk.stream().anyMatch(frame -> frame.contains("ReentrantLock.lock("))
                && inJdk.stream().anyMatch(frame -> frame.contains("ThreadPoolExecutor."));
    }

    private static void onCaller(FutureTask<?> task) throws Exception {
        new Thread(task, CALLER).start();
        task.get();
    }

    private static boolean callAll(String way, KeplerCluster cluster) throws Exception {
        Set<Method> called = new HashSet<>();
        BucketSettings encrypted = BucketSettings.DEFAULTS
                .withVersioning(BucketSettings.Versioning.ON)
                .withEncryption();
        for (var kind : List.of(Map.entry("-plain", BucketSettings.DEFAULTS), Map.entry("-encrypted", encrypted))) {
            // Two inline files, and one with a chunk.
            for (int fileBytes : List.of(100, 70_000, 140_000)) {
                String bucket = way + kind.getKey() + fileBytes;
                await(cluster.createBucketAsync(bucket, kind.getValue()));
                ApiCalls calls = new ApiCalls(cluster, bucket, fileBytes);
                for (Method method : ApiCalls.asyncMethods()) {
                    boolean dependsOnBucket =
                            !method.getDeclaringClass().getName().contains(".admin.");
                    if (dependsOnBucket || called.add(method)) {
                        call(bucket, calls.prepare(method));
                    }
                }
            }
        }
        return true;
    }

    private static void call(String bucket, ApiCalls.Prepared call) throws Exception {
        try {
            await(call.start());
        } catch (ExecutionException failed) {
            if (ApiCalls.succeeds(call.method()) || !(failed.getCause() instanceof KeplerException)) {
                findings.add(call.method() + " fails in " + bucket + ": " + failed.getCause());
            }
        }
    }
}
