package io.keplerfs.sim.backups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.base.Throwables;
import io.keplerfs.follow.s3.LoopbackS3Server;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.plans.Fault;
import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Order;
import io.keplerfs.sim.plans.Plan;
import io.keplerfs.sim.plans.SeedRuns;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.recorded.RecordedSeeds;
import io.keplerfs.sim.whole.World;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs seeds of {@link BackupLaws}. {@code -Dseeds=300} runs more, and {@code -Dseed=7} replays one. */
@Tag("long")
@Isolated
class BackupLawsTest {
    private static final long SEEDS_TO_FIND_A_BUG = 200;

    /** The stories of a test share one S3 server. */
    private static final AtomicInteger BUCKETS = new AtomicInteger(1000);

    @Test
    @Tag("promise")
    @Tag("seeds")
    void allFourToolsObeyTheSixLaws(@TempDir Path home) {
        runSeeds("kepler", 30, home);
    }

    /** A drawn plan has the laws in every second seed. This one always has them, and no fault that destroys a file. */
    @Test
    @Tag("seeds")
    void noToolReportsSuccessWronglyBesideFaults() {
        Map<String, Long> counts = new TreeMap<>();
        Seeds.each(
                Seeds.count(3),
                seed -> Simulation.check(withFaults(seed)).world.counts.forEach((what, count) -> {
                    if (what.startsWith("backup")) {
                        counts.merge(what, count, Long::sum);
                    }
                }));
        System.out.println("backup laws: " + counts);
    }

    private static Plan withFaults(long seed) {
        return Plan.quiet(seed)
                .with(Feature.BACKUPS, Order.JOIN, Order.DRAIN)
                .with(
                        Fault.CRASH,
                        Fault.POWER_CUT,
                        Fault.DEATH_AT_ACK,
                        Fault.PARTITION,
                        Fault.LATE_REQUESTS,
                        Fault.FULL_DISK);
    }

    /** Each seed has MinIO as the target of its mirror, or as the source of its import. */
    @Test
    void theLawsHoldWithARealMinio(@TempDir Path home) {
        assumeTrue(
                "true".equals(System.getenv("CI"))
                        || Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                                .anyMatch(folder -> Files.isExecutable(Path.of(folder, "minio"))),
                "needs minio on the path. '.ci/install minio' puts it into target/minio/bin");
        runSeeds("minio", 8, home);
    }

    private static void runSeeds(String server, int seeds, Path home) {
        Map<String, Long> counts = new TreeMap<>();
        List<String> failures = with(
                server,
                home,
                s3 -> Seeds.range(Seeds.count(seeds))
                        .mapToObj(seed -> run(seed, s3, server.equals("minio"), counts).stream()
                                .map(violation -> "-Dseed=" + seed + " " + violation))
                        .flatMap(violations -> violations.limit(3))
                        .toList());
        System.out.println("backup laws: " + counts);
        assertThat(String.join("\n", failures)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "CREATED_BUCKET_KEEPS_NO_SETTINGS, 1",
        "VERIFY_READS_NO_BYTES, 2",
        "RESTORE_REOPENS_FILES, 3",
        "RESTORE_SETS_NO_RETENTION, 4",
        "IMPORT_FORGETS_ITS_MARK, 5",
        "REFUSALS_STOP_THE_RESTORE, 6"
    })
    @Tag("recorded")
    void eachLawFindsAPlantedBug(String bug, int law, @TempDir Path home) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        String directory = home.toString();
        Patch.named(bug)
                .plant()
                .inPlace()
                .run(() -> with("kepler", Path.of(directory), s3 -> {
                    seeds.hunt(
                            SEEDS_TO_FIND_A_BUG,
                            seed -> run(seed, s3, false, new TreeMap<>()).stream()
                                    .filter(violation -> violation.startsWith("law " + law))
                                    .toList());
                    return true;
                }));
    }

    private static <T> T with(String server, Path home, Function<LoopbackS3Server, T> test) {
        try (LoopbackS3Server s3 = LoopbackS3Server.start(server, home)) {
            return test.apply(s3);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Tells one story without faults, and returns the violations. */
    private static List<String> run(long seed, LoopbackS3Server s3, boolean needsS3, Map<String, Long> counts) {
        World world = new World(seed);
        BackupDraw draw = BackupDraw.of(world.random, any -> !needsS3 || any.target() == BackupDraw.TargetKind.S3);
        String bucket = "laws-" + BUCKETS.incrementAndGet();
        SeedRuns.quietly(() -> {
            try (world.threads) {
                CompletableFuture<List<String>> story = world.threads.start(
                        world.outside(),
                        () -> BackupLaws.violations(
                                draw, new BackupStory(world, draw, bucket, Optional.of(s3), Optional.empty()).tell()));
                world.loop.runUntil(story::isDone, Duration.ofHours(1));
                assertThat(story).as("the story of seed %d", seed).isDone();
                story.exceptionally(failure ->
                                List.of("the story has failed: " + Throwables.getStackTraceAsString(failure)))
                        .join()
                        .forEach(world::violation);
            }
        });
        world.counts.forEach((what, count) -> counts.merge(what, count, Long::sum));
        return world.violations.stream()
                .map(violation -> violation + "\n    in " + draw)
                .toList();
    }
}
