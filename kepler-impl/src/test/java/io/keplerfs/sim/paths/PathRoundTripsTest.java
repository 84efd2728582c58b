package io.keplerfs.sim.paths;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.ListOptions;
import io.keplerfs.nio.Intercepted;
import io.keplerfs.nio.VirtualEnvironment;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Counts the round trips between three nodes that follow each other in everyday calls on a path. */
class PathRoundTripsTest {
    /** Far longer than the simulated disks take, and shorter than a node waits before it asks another one. */
    private static final long ROUND_TRIP_MILLIS = 150;

    private final ClustersApart cluster = new ClustersApart(1, List.of(3));
    private final World world = cluster.world;
    private final Map<String, Long> trips = new LinkedHashMap<>();

    @AfterEach
    void endThreads() {
        world.threads.close();
    }

    @Test
    void theLookupsOfACallShareOneRoundTrip() {
        cluster.awaitOne(cluster.nodes);
        cluster.put(cluster.nodes.get(0), "a/b/old", "old");
        cluster.pass(Duration.ofMinutes(1));
        // If both other owners answered at once, a write could end before the caller's node has it, and the next read
        // would take longer.
        world.network()
                .courier((from, to, kind) ->
                        ROUND_TRIP_MILLIS + (to.equals(cluster.nodes.get(2).id()) ? 10 : 0));

        cluster.await(world.threads.start(world.outside(), this::makeCalls));

        assertThat(trips)
                .containsExactlyInAnyOrderEntriesOf(Map.of(
                        "write", 2L,
                        "read", 1L,
                        "createTempFile", 3L,
                        "move", 4L,
                        "delete", 2L,
                        "delete of a new file", 3L,
                        "createDirectory", 1L,
                        "isDirectory", 1L,
                        "list", 1L));
    }

    private boolean makeCalls() throws Exception {
        Path directory = root().resolve("a/b");
        Files.createDirectories(directory);
        Path file = directory.resolve("new");
        count("write", () -> Files.write(file, new byte[1]));
        count("read", () -> Files.readAllBytes(file));
        count("createTempFile", () -> Files.createTempFile(directory, "t", null));
        count("move", () -> Files.move(file, directory.resolve("moved"), ATOMIC_MOVE));
        Files.write(file, new byte[1]);
        count("delete of a new file", () -> Files.deleteIfExists(file));
        count("delete", () -> Files.deleteIfExists(directory.resolve("old")));
        // What createDirectories calls besides these two depends on the JDK.
        count("createDirectory", () -> exists(directory));
        count("isDirectory", () -> Files.isDirectory(directory));
        count("list", () -> {
            try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
                return entries.iterator().hasNext();
            }
        });
        return true;
    }

    private static boolean exists(Path directory) throws IOException {
        try {
            Files.createDirectory(directory);
            return false;
        } catch (FileAlreadyExistsException expected) {
            return true;
        }
    }

    private void count(String name, Callable<?> call) throws Exception {
        long beganNanos = world.loop.nowNanos();
        assertThat(call.call()).as(name).isNotEqualTo(false);
        trips.put(name, Duration.ofNanos(world.loop.nowNanos() - beganNanos).toMillis() / ROUND_TRIP_MILLIS);
    }

    /** Its blocking calls wait in virtual time, and its async calls only when their answer is needed. */
    private Path root() {
        WholeNode node = cluster.nodes.get(0);
        Bucket async = ClustersApart.files(node);
        Intercepted parallel = (name, arguments, call) -> switch (name) {
            case "findAsync" -> awaited(async.findAsync((String) arguments[0]));
            case "listPageAsync" -> awaited(async.listPageAsync((ListOptions) arguments[0]));
            default -> call.run();
        };
        VirtualEnvironment time = new VirtualEnvironment(1, new AtomicLong()) {
            @Override
            public Instant now() {
                return Instant.ofEpochMilli(node.life().wallMillis());
            }
        };
        return time.fileSystem(parallel.wrapInner(
                        world.threads.blocking(node.cluster()).bucket(World.BUCKET)))
                .getPath("/");
    }

    private <T> CompletableFuture<T> awaited(CompletableFuture<T> sent) {
        return new CompletableFuture<>() {
            @Override
            public T get() throws InterruptedException, ExecutionException {
                return world.threads.ended(sent).get();
            }
        };
    }
}
