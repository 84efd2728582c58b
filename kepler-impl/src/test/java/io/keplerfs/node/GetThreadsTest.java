package io.keplerfs.node;

import static io.keplerfs.node.TroubledTcpCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.admin.CallListener;
import io.keplerfs.admin.NodeAdmin;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Tests on which threads the steps of a get run, if its first queries do not pass the loop. */
@Tag("long")
@Tag("gate")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class GetThreadsTest {
    private static final byte[] CONTENT = {1, 2, 3};

    private final Set<String> threads = ConcurrentHashMap.newKeySet();
    private TroubledTcpCluster cluster;
    private Bucket bucket;

    @BeforeAll
    void start(@TempDir Path home) throws Exception {
        cluster = new TroubledTcpCluster(home, false);
        cluster.startThree();
        bucket = cluster.bucket(0);
        bucket.put("file", CONTENT);
    }

    @AfterEach
    void heal() {
        cluster.beforeQuery = () -> {};
        cluster.heal();
        threads.clear();
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    /** Repeats a get until this thread has sent so many queries itself. It runs the action before each of them. */
    private void untilQueries(int count, Runnable before, Callable<?> get) {
        Thread caller = Thread.currentThread();
        AtomicInteger own = new AtomicInteger();
        cluster.beforeQuery = () -> {
            if (Thread.currentThread() == caller) {
                own.incrementAndGet();
                before.run();
            }
        };
        await().pollInSameThread().pollInterval(Duration.ZERO).atMost(PATIENCE).until(() -> {
            get.call();
            return own.get() >= count;
        });
    }

    /** Notes the thread, unless it is the caller's. A future that is done runs a new callback there. */
    private Runnable noteOtherThread() {
        Thread caller = Thread.currentThread();
        return () -> {
            if (Thread.currentThread() != caller) {
                threads.add(Thread.currentThread().getName());
            }
        };
    }

    @Test
    void aBlockingGetOrHeadEndsOnItsCaller() {
        await().pollInterval(Duration.ZERO)
                .atMost(PATIENCE)
                .until(() -> GetRacesTest.endedOnItsCaller(
                                catchThrowableOfType(NotFoundException.class, () -> bucket.get("missing")))
                        && GetRacesTest.endedOnItsCaller(catchThrowableOfType(
                                NotFoundException.class, () -> bucket.head("missing", GetOptions.defaults()))));
    }

    @Test
    void aCallbackRunsOnAThreadForCallbacksAndMayBlockInAnotherGet() {
        Runnable note = noteOtherThread();
        untilQueries(
                200,
                () -> {},
                () -> bucket.snapshotAsync("file", GetOptions.defaults())
                        .thenRun(() -> {
                            note.run();
                            try {
                                assertThat(bucket.get("file")).isEqualTo(CONTENT);
                            } catch (KeplerException failed) {
                                throw new CompletionException(failed);
                            }
                        })
                        .join());

        assertThat(threads).isNotEmpty().allMatch(name -> name.startsWith("kepler-n0-callback"));
    }

    /** The gateways make such calls, and go on to check, decompress and decrypt. */
    @Test
    void aGetWithoutTheCallbackExecutorEndsOnTheLoop() {
        Runnable note = noteOtherThread();
        untilQueries(
                200,
                () -> {},
                () -> Waiting.withoutCallbackExecutor(bucket)
                        .snapshotAsync("file", GetOptions.defaults())
                        .thenRun(note)
                        .join());

        assertThat(threads).isNotEmpty().allMatch(name -> name.startsWith("kepler-n0-loop"));
    }

    @Test
    void aCallListenerHearsOfABlockingGetOnTheLoop() {
        Runnable note = noteOtherThread();
        AtomicInteger onLoop = new AtomicInteger();
        CallListener listener = (call, outcome, nanos) -> {
            note.run();
            onLoop.addAndGet(Thread.currentThread().getName().startsWith("kepler-n0-loop") ? 1 : 0);
        };
        NodeAdmin admin = NodeAdmin.of(cluster.node(0));
        admin.addCallListener(listener);
        try {
            untilQueries(200, () -> {}, () -> {
                NotFoundException missing = catchThrowableOfType(NotFoundException.class, () -> bucket.get("missing"));
                return assertThat(GetRacesTest.endedOnItsCaller(missing)).isFalse();
            });
        } finally {
            admin.removeCallListener(listener);
        }

        assertThat(onLoop).hasPositiveValue();
        assertThat(threads).allMatch(name -> name.startsWith("kepler-n0-loop"));
    }

    @Test
    void anInterruptEndsTheGetAndBreaksNoConnection() throws Exception {
        AtomicInteger interrupted = new AtomicInteger();
        untilQueries(20, () -> Thread.currentThread().interrupt(), () -> {
            Throwable thrown = catchThrowable(() -> bucket.get("file"));
            boolean keepsFlag = Thread.interrupted();
            if (thrown != null) {
                assertThat(thrown).isInstanceOf(UnavailableException.class).hasMessageContaining("interrupted");
                assertThat(keepsFlag).isTrue();
                interrupted.incrementAndGet();
            }
            return true;
        });
        cluster.beforeQuery = () -> {};

        assertThat(interrupted).hasPositiveValue();
        assertThat(bucket.get("file")).isEqualTo(CONTENT);
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void aGetEndsWhenItsNodeClosesWhileThePartnerIsSilent() {
        CompletableFuture<Void> sent = new CompletableFuture<>();
        CompletableFuture<Void> closed = sent.thenRunAsync(cluster.node(0)::close);
        Runnable silence = () -> {
            cluster.pause(1);
            cluster.pause(2);
            sent.complete(null);
        };

        untilQueries(1, silence, () -> {
            Throwable thrown = catchThrowable(() -> bucket.get("file"));
            return sent.isDone() ? assertThat(thrown).isInstanceOf(UnavailableException.class) : true;
        });

        assertThat(closed).succeedsWithin(PATIENCE);
    }
}
