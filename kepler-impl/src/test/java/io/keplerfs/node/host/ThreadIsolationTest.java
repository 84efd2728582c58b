package io.keplerfs.node.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.MDC;

/** No state of one caller reaches another through the threads of a node or a client. */
@Tag("long")
@SuppressWarnings("ThreadPriorityCheck")
class ThreadIsolationTest {
    private final ClassLoader foreignLoader = new ClassLoader(null) {};
    private final Thread.UncaughtExceptionHandler foreignHandler = new ThreadGroup("handler");
    private final ThreadGroup foreignGroup = new ThreadGroup("caller");

    /** Where a new thread has inherited {@link #user}. This includes the threads of Netty, OkHttp and the JDK. */
    private final List<Throwable> inheritances = new CopyOnWriteArrayList<>();

    private final InheritableThreadLocal<String> user = new InheritableThreadLocal<>() {
        @Override
        protected String childValue(String value) {
            inheritances.add(new Throwable("a thread inherits from " + value));
            return value;
        }
    };

    @Test
    void noThreadInheritsFromTheCallerThatCausesItsStart(@TempDir Path directory) throws Exception {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        KeplerOptions options =
                KeplerOptions.local("a", directory).httpPort(0).fsync(false).build();
        try (KeplerNode node = asCaller(() -> KeplerNode.start(options));
                KeplerCluster remote = asCaller(
                        () -> KeplerCluster.connect(node.httpUri().orElseThrow().toString()))) {
            asCaller(() -> {
                Thread.currentThread().setContextClassLoader(foreignLoader);
                for (KeplerCluster cluster : List.of(node.cluster(), remote)) {
                    cluster.onEvent(event -> {});
                    Bucket bucket = cluster.createBucket(cluster == remote ? "remote" : "embedded");
                    bucket.put("array", new byte[200_000]);
                    bucket.putAsync("stream", new ByteArrayInputStream(new byte[200_000]), PutOptions.defaults())
                            .get();
                    bucket.getAsync("stream").get();
                }
                return true;
            });

            assertThat(inheritances).isEmpty();
            assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread -> !before.contains(thread))
                    .isNotEmpty()
                    .allSatisfy(thread -> {
                        assertThat(thread.getThreadGroup()).isNotSameAs(foreignGroup);
                        assertThat(thread.getPriority()).isNotEqualTo(Thread.MIN_PRIORITY);
                        assertThat(thread.getContextClassLoader()).isNotSameAs(foreignLoader);
                    });
        }
    }

    @Test
    void callbacksHaveTheClassLoaderOfTheThreadThatStartedTheNode() throws Exception {
        ClassLoader application = new ClassLoader(getClass().getClassLoader()) {};
        try (KeplerNode node = asCaller(() -> {
            Thread.currentThread().setContextClassLoader(application);
            return startInMemory();
        })) {
            Bucket bucket = node.cluster().createBucket("files");
            CompletableFuture<ClassLoader> seen = new CompletableFuture<>();

            run("callback", bucket, () -> seen.complete(Thread.currentThread().getContextClassLoader()));

            assertThat(seen).isCompletedWithValue(application);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "embedded, callback",
        "embedded, stream",
        "embedded, progress",
        "remote, callback",
        "remote, stream",
        "remote, progress"
    })
    void whatApplicationCodeLeavesOnAPooledThreadIsGoneForTheNextCall(String way, String place) throws Exception {
        try (KeplerNode node = startInMemory();
                KeplerCluster remote =
                        KeplerCluster.connect(node.httpUri().orElseThrow().toString())) {
            Bucket bucket = (way.equals("remote") ? remote : node.cluster()).createBucket("files");
            Set<Thread> used = ConcurrentHashMap.newKeySet();
            CompletableFuture<List<Object>> found = new CompletableFuture<>();

            // The pool chooses the thread, so the calls continue until one gets a thread that was used before.
            await().pollInterval(Duration.ofMillis(1))
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> {
                        run(place, bucket, () -> {
                            if (!used.add(Thread.currentThread())) {
                                found.complete(state());
                            }
                            leaveState();
                        });
                        return found.isDone();
                    });

            assertThat(found.get())
                    .doesNotContain(foreignLoader, foreignHandler, Thread.MIN_PRIORITY, "renamed")
                    .contains(Map.of());
        }
    }

    private static List<Object> state() {
        Thread thread = Thread.currentThread();
        return List.of(
                thread.getContextClassLoader(),
                thread.getUncaughtExceptionHandler(),
                thread.getPriority(),
                thread.getName(),
                Optional.ofNullable(MDC.getCopyOfContextMap()).orElse(Map.of()));
    }

    private void leaveState() {
        Thread thread = Thread.currentThread();
        thread.setContextClassLoader(foreignLoader);
        thread.setUncaughtExceptionHandler(foreignHandler);
        thread.setPriority(Thread.MIN_PRIORITY);
        thread.setName("renamed");
        MDC.put("user", "alice");
    }

    /** Makes a put that runs the code once, on a thread of the library. */
    private static void run(String place, Bucket bucket, Runnable code) throws Exception {
        AtomicBoolean first = new AtomicBoolean(true);
        Runnable once = () -> {
            if (first.getAndSet(false)) {
                code.run();
            }
        };
        PutOptions options = PutOptions.defaults();
        if (place.equals("progress")) {
            bucket.putAsync("a", new byte[1], options.withProgress((done, total) -> once.run()))
                    .get();
        } else if (place.equals("stream")) {
            bucket.putAsync("a", emptyAfter(once), options).get();
        } else {
            // The put cannot end before its callback is there, and nobody waits in a way that could run the callback.
            CompletableFuture<Boolean> attached = new CompletableFuture<>();
            CompletableFuture<Boolean> ran = new CompletableFuture<>();
            bucket.putAsync("a", emptyAfter(attached::join), options).thenRun(() -> {
                once.run();
                ran.complete(true);
            });
            attached.complete(true);
            ran.get();
        }
    }

    private static InputStream emptyAfter(Runnable code) {
        return new InputStream() {
            @Override
            public int read() {
                code.run();
                return -1;
            }

            @Override
            public int read(byte[] bytes, int offset, int length) {
                return read();
            }
        };
    }

    private static KeplerNode startInMemory() throws IOException {
        return KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build());
    }

    private <T> T asCaller(Callable<T> call) throws Exception {
        FutureTask<T> task = new FutureTask<>(() -> {
            user.set("alice");
            return call.call();
        });
        Thread caller = new Thread(foreignGroup, task);
        caller.setPriority(Thread.MIN_PRIORITY);
        caller.start();
        caller.join();
        return task.get();
    }
}
