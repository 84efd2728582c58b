package io.keplerfs.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.history.FileHistory;
import io.keplerfs.sim.Patch;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that gets stay linearizable where the simulator cannot look: callers, connections, stores and loops are real threads. In each
 * episode, callers on all nodes share a new key, while links are cut and nodes are paused.
 */
@Tag("long")
class GetRacesTest {
    /** The search for an order takes far longer with more callers. */
    private static final int CALLERS = 6;

    private static final int CALLS = 30;

    @TempDir
    Path home;

    @Test
    @Tag("gate")
    void getsAreLinearizableUnderPausesAndPartitions() throws Exception {
        try (Episodes episodes = new Episodes(home, false)) {
            assertThat(episodes.run(5)).isEmpty();
            assertThat(episodes.runUntilGetsWereQuick()).isEmpty();
        }
    }

    /** With five nodes, callers also read keys that their node does not own. */
    @Test
    void getsAreLinearizableOverTlsWhileNodesJoin() throws Exception {
        try (Episodes episodes = new Episodes(home, true)) {
            for (int size = 3; size < 5; size++) {
                assertThat(episodes.run(10)).isEmpty();
                episodes.cluster.add();
            }
            assertThat(episodes.run(10)).isEmpty();
            assertThat(episodes.cluster.node(4).awaitRedundant(5, TroubledTcpCluster.PATIENCE))
                    .isTrue();
            assertThat(episodes.run(10)).isEmpty();
            assertThat(episodes.runUntilGetsWereQuick()).isEmpty();
        }
    }

    @Test
    void aGetThatComparesNoBallotsIsFound() {
        String folder = home.toString();
        assertThat(Patch.named("QUICK_READ_OF_ANY_BALLOT").plant().call(() -> firstViolation(folder)))
                .startsWith("no order of these calls");
    }

    private static String firstViolation(String folder) {
        try (Episodes episodes = new Episodes(Path.of(folder), false)) {
            return episodes.run(200).orElse("none");
        } catch (IOException | InterruptedException | ExecutionException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private static final class Episodes implements AutoCloseable {
        private final TroubledTcpCluster cluster;
        private final ExecutorService callers = Executors.newCachedThreadPool();
        private final Random faults = new Random(1);
        private final AtomicInteger versions = new AtomicInteger();

        /** Gets that have ended without a round. Only those of a missing file tell that, by the stack of their failure. */
        private final AtomicInteger quickGets = new AtomicInteger();

        private int keys;

        Episodes(Path home, boolean tls) throws IOException, InterruptedException {
            cluster = new TroubledTcpCluster(home, tls);
            cluster.startThree();
        }

        /** Returns the first history that no order explains. */
        Optional<String> run(int episodes) throws InterruptedException, ExecutionException {
            Optional<String> violation = Optional.empty();
            for (int i = 0; i < episodes && violation.isEmpty(); i++) {
                violation = episode("key-" + keys++);
            }
            return violation;
        }

        /** On a busy machine, many answers come too late for the quick way. */
        Optional<String> runUntilGetsWereQuick() throws InterruptedException, ExecutionException {
            Optional<String> violation = Optional.empty();
            for (int i = 0; quickGets.get() < 50 && violation.isEmpty(); i++) {
                assertThat(i).as("episodes with %s quick gets", quickGets).isLessThan(200);
                violation = run(1);
            }
            return violation;
        }

        private Optional<String> episode(String key) throws InterruptedException, ExecutionException {
            FileHistory<String> history = new FileHistory<>(Optional.empty(), System::nanoTime);
            List<Future<?>> running = new ArrayList<>();
            for (int i = 0; i < CALLERS; i++) {
                Bucket bucket = cluster.bucket((keys + i) % cluster.size());
                Random random = new Random(faults.nextLong());
                running.add(callers.submit(() -> {
                    for (int call = 0; call < CALLS; call++) {
                        call(bucket, key, history, random.nextInt(20));
                    }
                    return true;
                }));
            }
            while (!running.stream().allMatch(Future::isDone)) {
                disturb();
                // Faults are both shorter and longer than the silence after which a round takes over.
                Thread.sleep(faults.nextInt(5, 50));
                cluster.heal();
            }
            for (Future<?> caller : running) {
                caller.get();
            }
            return history.violation();
        }

        private void disturb() {
            int victim = faults.nextInt(cluster.size());
            int kind = faults.nextInt(5);
            if (kind == 0) {
                cluster.pause(victim);
            }
            for (int other = 0; other < cluster.size(); other++) {
                if (kind == 1 || kind == 2 || (kind == 3 && faults.nextBoolean())) {
                    cluster.cut(other, victim);
                }
                if (kind == 2) {
                    cluster.cut(victim, other);
                }
            }
        }

        private void call(Bucket bucket, String key, FileHistory<String> history, int choice) throws IOException {
            String version = "v" + versions.incrementAndGet();
            FileHistory<String>.Call call =
                    choice < 2 ? history.put(version) : choice < 3 ? history.delete() : history.read();
            try {
                if (choice < 2) {
                    bucket.put(key, version.getBytes(UTF_8));
                    call.done();
                } else if (choice < 3) {
                    // A delete that finds no file is a read.
                    boolean existed = bucket.delete(key);
                    if (existed) {
                        call.done();
                    } else {
                        call.saw(Optional.empty());
                    }
                } else {
                    call.saw(get(bucket, key, choice < 7));
                }
            } catch (IndeterminateException | UnavailableException failed) {
                call.unknown();
            }
        }

        private Optional<String> get(Bucket bucket, String key, boolean async) throws IOException {
            try (InputStream in = async
                    ? Waiting.forResult(bucket.snapshotAsync(key, GetOptions.defaults())).stream()
                    : bucket.open(key)) {
                return Optional.of(new String(in.readAllBytes(), UTF_8));
            } catch (NotFoundException missing) {
                quickGets.addAndGet(endedOnItsCaller(missing) ? 1 : 0);
                return Optional.empty();
            }
        }

        @Override
        public void close() {
            callers.shutdownNow();
            cluster.close();
        }
    }

    /** Whether a blocking get has found its file missing in a task that it was given, which only a read without a round does. */
    static boolean endedOnItsCaller(NotFoundException missing) {
        Throwable original = missing.getCause();
        return original != null
                && Stream.of(original.getStackTrace())
                        .anyMatch(frame -> frame.getMethodName().equals("waitForRead"));
    }
}
