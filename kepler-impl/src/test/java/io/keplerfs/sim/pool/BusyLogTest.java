package io.keplerfs.sim.pool;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A slow caller changes a log through one node, while another node appends to it without rest. */
@Tag("long")
class BusyLogTest {
    private final ClustersApart cluster = new ClustersApart(1, List.of(3));
    private final World world = cluster.world;
    private boolean isAppending = true;
    private int lines;

    @AfterEach
    void endThreads() {
        world.threads.close();
    }

    private Connection connect(int node, int distanceMillis) {
        return new Connection(
                world, cluster.nodes.get(node), () -> cluster.nodes, () -> true, Duration.ofMillis(distanceMillis));
    }

    private void createBucket(BucketSettings.Versioning versioning) {
        cluster.awaitOne(cluster.nodes);
        cluster.await(cluster.nodes
                .get(0)
                .cluster()
                .createBucketAsync("logs", new BucketSettings(versioning, false, Map.of())));
    }

    @ParameterizedTest
    @CsvSource({"false, OFF", "true, OFF", "false, ON", "true, ON"})
    void eachChangeEndsWithinItsTimeout(boolean isWrapped, BucketSettings.Versioning versioning) {
        createBucket(versioning);
        world.network().courier((from, to, kind) -> 15);
        Bucket near = connect(0, 0).cluster.bucket("logs");
        CompletableFuture<Boolean> appender = world.threads.start(world.outside(), () -> {
            for (; isAppending; lines++) {
                near.append(Tenant.FOLDER + "log", new ByteArrayInputStream(new byte[1]), PutOptions.defaults());
            }
            return true;
        });
        Connection slow = connect(1, 200);
        Bucket far = slow.cluster.bucket("logs");
        Path log = isWrapped
                ? slow.fileSystem(Tenant.of(far)).getPath("/log")
                : slow.fileSystem(far).getPath("/" + Tenant.FOLDER + "log");
        Path rotated = log.resolveSibling("log.1");

        requireEnd("move", () -> Files.move(log, rotated));
        requireEnd("attribute", () -> Files.setLastModifiedTime(log, FileTime.fromMillis(7)));
        requireEnd("notes", () -> Tenant.of(far).annotate("log", Optional.empty(), notes -> notes.with("a", "b")));
        requireEnd("move onto it", () -> Files.move(rotated, log, ATOMIC_MOVE));
        requireEnd("first delete", () -> Files.deleteIfExists(log));
        requireEnd("second delete", () -> Files.deleteIfExists(log));

        isAppending = false;
        cluster.await(appender);
    }

    @ParameterizedTest
    @CsvSource({"false, 3, OFF", "true, 3, ON", "false, 12, ON", "true, 12, OFF"})
    void aSlowFunctionGetsItsTurnBesideImpatientAppends(
            boolean isTwice, int seconds, BucketSettings.Versioning versioning) {
        createBucket(versioning);
        Bucket near = connect(0, 0).cluster.bucket("logs");
        PutOptions impatient = PutOptions.defaults().withTimeout(Duration.ofSeconds(2));
        CompletableFuture<Boolean> appender = world.threads.start(world.outside(), () -> {
            for (; isAppending; lines++) {
                near.append("log", new ByteArrayInputStream(new byte[1]), impatient);
                world.threads.sleep(Duration.ofMillis(200));
            }
            return true;
        });
        assertThat(world.becomesTrue(() -> lines > 0, Duration.ofSeconds(5))).isTrue();
        List<String> names = isTwice ? List.of("a", "b") : List.of("a");

        List<CompletableFuture<FileInfo>> calls = names.stream()
                .map(name -> world.threads.start(
                        world.outside(),
                        () -> connect(1, 0).cluster.bucket("logs").annotate("log", Optional.empty(), notes -> {
                            world.threads.sleep(Duration.ofSeconds(seconds));
                            return notes.with(name, "yes");
                        })))
                .toList();

        assertThat(world.becomesTrue(
                        () -> calls.stream().allMatch(CompletableFuture::isDone), Duration.ofSeconds(12L * seconds)))
                .isTrue();
        isAppending = false;
        cluster.await(appender);
        assertThat(cluster.await(world.threads.start(
                        world.outside(),
                        () -> near.find("log").orElseThrow().notes().pairs())))
                .containsOnlyKeys(names);
    }

    private void requireEnd(String name, SimThreads.Work<Object> change) {
        int before = lines;
        assertThat(world.becomesTrue(() -> lines > before + 3, Duration.ofSeconds(1)))
                .as("appends go on before: " + name)
                .isTrue();
        CompletableFuture<Object> call = world.threads.start(world.outside(), change);
        assertThat(world.becomesTrue(call::isDone, PutOptions.DEFAULT_TIMEOUT))
                .as(name)
                .isTrue();
        assertThat(call.join()).as(name).isNotEqualTo(false);
    }

    @Test
    void aLogThatAWrapperHasRotatedStaysWhenItsDeleteMarkerIsRemoved() {
        createBucket(BucketSettings.Versioning.ON);
        Connection connection = connect(0, 0);
        Bucket tenant = Tenant.of(connection.cluster.bucket("logs"));
        Path log = connection.fileSystem(tenant).getPath("/log");

        String restored = cluster.await(world.threads.start(world.outside(), () -> {
            Files.move(Files.writeString(log, "line"), log.resolveSibling("log.1"));
            VersionId marker = tenant.versions()
                    .find("log", Optional.empty())
                    .orElseThrow()
                    .file()
                    .version();
            tenant.versions().delete("log", marker, DeleteOptions.defaults());
            return Files.readString(log);
        }));

        assertThat(restored).isEqualTo("line");
    }
}
