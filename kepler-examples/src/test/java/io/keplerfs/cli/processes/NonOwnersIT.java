package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.RateLimiter;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts twenty daemons without data beside three owners, and kills each with SIGKILL in the middle of its calls.
 *
 * <p>{@code -Dkepler.it.nonowners=60} starts more of them.
 */
@Tag("long")
class NonOwnersIT {
    private static final int NON_OWNERS = Integer.getInteger("kepler.it.nonowners", 20);
    /** Two cores cannot run many more JVMs at once and answer in time. */
    private static final int AT_ONCE = Integer.getInteger("kepler.it.nonowners.together", 4);

    private static final String BUCKET = "files";

    private final Http http = new Http();
    /** Leaves processor time to the daemons that start. */
    private final RateLimiter pace = RateLimiter.create(30);

    private final AtomicInteger seeds = new AtomicInteger();
    private final Queue<Integer> acknowledged = new ConcurrentLinkedQueue<>();
    private final Set<Daemon> doomed = ConcurrentHashMap.newKeySet();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> loads = new ArrayList<>();
    private final List<Daemon> started = new ArrayList<>();

    @AfterEach
    void stop() {
        threads.shutdownNow();
        started.forEach(Daemon::close);
    }

    @Test
    void noCallThroughALivingNodeFailsAndNoChunkMoves(@TempDir Path home) throws Exception {
        try (Daemons owners = Daemons.start(home);
                KeplerCluster cluster = owners.a().connect()) {
            cluster.createBucket(BUCKET);
            long epoch = cluster.status().epoch();
            loadUntilDoomed(owners.a());

            for (int i = 0; i < NON_OWNERS; i++) {
                started.add(
                        owners.outsider("web-" + i).with("OWNS_DATA", "false").start());
                awaitReady(started.get(i));
                loadUntilDoomed(started.get(i));
                assertThat(cluster.members())
                        .filteredOn(member -> member.chunks() > 0)
                        .allMatch(Member::owner);
                if (i + 1 >= AT_ONCE) {
                    kill(started.get(i + 1 - AT_ONCE));
                }
            }
            for (Daemon daemon : started.subList(NON_OWNERS + 1 - AT_ONCE, NON_OWNERS)) {
                kill(daemon);
            }
            doomed.add(owners.a());

            for (Future<?> load : loads) {
                load.get();
            }
            for (int seed : acknowledged) {
                http.assertSeeded(owners.b(), BUCKET, "file-" + seed, seed, sizeOf(seed));
            }
            assertThat(cluster.status().epoch())
                    .as("chunks move only with the view")
                    .isEqualTo(epoch);
            await().atMost(Daemons.PATIENCE).until(() -> cluster.members().size() == 3);
            System.out.println("acknowledged puts: " + acknowledged.size());
        }
    }

    private static void awaitReady(Daemon daemon) {
        await().atMost(Daemons.PATIENCE)
                .failFast(daemon::requireRunning)
                .until(() -> daemon.log().lines().anyMatch(line -> line.endsWith("ready")));
    }

    private void kill(Daemon daemon) throws InterruptedException {
        doomed.add(daemon);
        daemon.kill();
    }

    private static int sizeOf(int seed) {
        return seed % 4 == 0 ? 200_000 : 1_000;
    }

    /** Returns after the first calls. */
    private void loadUntilDoomed(Daemon daemon) throws Exception {
        putAndGet(daemon);
        loads.add(threads.submit(() -> {
            try {
                while (!doomed.contains(daemon)) {
                    pace.acquire();
                    putAndGet(daemon);
                }
            } catch (IOException broken) {
                assertThat(doomed).as("%s", broken).contains(daemon);
            }
            return true;
        }));
    }

    private void putAndGet(Daemon daemon) throws Exception {
        int seed = seeds.incrementAndGet();
        boolean fast = seed % 3 == 0 && daemon.settings().containsKey("OWNS_DATA");
        http.putSeeded(daemon, BUCKET, "file-" + seed + (fast ? "?durability=fast" : ""), seed, sizeOf(seed));
        acknowledged.add(seed);
        http.assertSeeded(daemon, BUCKET, "file-" + seed, seed, sizeOf(seed));
    }
}
