package io.keplerfs.sim.backups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.base.Enums;
import com.google.common.base.Throwables;
import com.google.common.collect.Lists;
import io.keplerfs.backup.s3.LoopbackS3Server;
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
import java.util.function.LongFunction;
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

    private enum Story {
        ONE_TOOL,
        SEQUENCE,
        BUSY,
        COST,
        SECOND_ATTEMPTS;

        /** Each seed tells the story of one tool, and this one. */
        static Story besides(long seed) {
            return seed % 10 == 5 ? COST : seed % 2 == 0 ? SEQUENCE : BUSY;
        }
    }

    @Test
    @Tag("promise")
    @Tag("seeds")
    void allFourToolsObeyTheTenLaws(@TempDir Path home) {
        runSeeds("kepler", 30, home, seed -> Stream.of(Story.ONE_TOOL, Story.besides(seed)));
    }

    @Test
    @Tag("seeds")
    void aCommandThatSucceedsHasPrintedEachDifference(@TempDir Path home) {
        runSeeds("kepler", 40, home, seed -> Stream.of(Story.SECOND_ATTEMPTS));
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
        runSeeds("minio", 8, home, seed -> Stream.of(Story.ONE_TOOL, Story.besides(seed), Story.SECOND_ATTEMPTS));
    }

    private static void runSeeds(String server, int seeds, Path home, LongFunction<Stream<Story>> stories) {
        Map<String, Long> counts = new TreeMap<>();
        List<String> failures = with(
                server,
                home,
                s3 -> Seeds.range(Seeds.count(seeds))
                        .mapToObj(seed -> stories.apply(seed)
                                .flatMap(story ->
                                        run(story, seed, s3, server.equals("minio") ? List.of("S3") : List.of(), counts)
                                                .stream())
                                .map(violation -> "-Dseed=" + seed + " " + violation))
                        .flatMap(violations -> violations.limit(3))
                        .toList());
        System.out.println("backup laws: " + counts);
        assertThat(String.join("\n", failures)).isEmpty();
    }

    /** @param draw the name of a story, or the choices that the story of one tool must have */
    @ParameterizedTest
    @CsvSource({
        "RESTORE_DROPS_THE_SALTS, 1, MIRROR_RESTORE CHANGES_IN_PLACE ALWAYS STAY NONE",
        "CREATED_BUCKET_KEEPS_NO_SETTINGS, 1, MIRROR_RESTORE JUST_CREATED",
        "DRILL_TRUSTS_EQUAL_FILES, 2, MIRROR_RESTORE REPEATED_DRILL BYTE_OF_CONTENT",
        "RESTORE_HIDES_UNREAD_COPIES, 2, MIRROR_RESTORE STAY",
        "VERIFY_SKIPS_BUSY_FILES, 2, BUSY",
        "DRY_RUN_WRITES, 2, SEQUENCE",
        "VERIFY_READS_NO_BYTES, 2, MIRROR_RESTORE BYTE_OF_CONTENT",
        "REPLACED_COPY_STAYS_PUBLIC, 3, KEPLER_WITHOUT_KEYS",
        "RESTORE_REOPENS_FILES, 3, RESTORE",
        "BUCKET_KEEPS_AN_UNPROTECTED_KEY, 4, REBUILD UNPROTECTED_DATA_KEYS ENCRYPTS NEVER STAY",
        "TARGET_KEEPS_AN_UNPROTECTED_KEY, 4, UNPROTECTED_DATA_KEYS KEPLER_WITH_OTHER_KEYS NEVER",
        "RESTORE_SETS_NO_RETENTION, 4, HAS_DEFAULT_RETENTION",
        "IMPORT_FORGETS_ITS_MARK, 5, IMPORT",
        "REFUSALS_STOP_THE_RESTORE, 6, MIRROR_RESTORE REFUSED_FOLDER",
        "REBUILT_FILE_COUNTS_AS_NEW, 7, SEQUENCE",
        "REBUILD_NOTES_NO_DATE, 7, SEQUENCE",
        "RESTORED_FILE_COUNTS_AS_NEW, 7, SEQUENCE",
        "RESTORED_VERSION_COUNTS_AS_NEW, 7, SEQUENCE",
        "CLUSTER_TIME_IS_TAKEN_FOR_RIGHT, 7, SEQUENCE",
        "REBUILD_KEEPS_AN_OLDER_RESTORE, 7, SEQUENCE",
        "ADOPT_IGNORES_NEWER_COPIES, 7, SEQUENCE",
        "KEY_SELECTS_A_PREFIX, 7, SEQUENCE",
        "BUSY_COPY_IS_READ_BY_NAME, 8, BUSY",
        "SHORT_LIVED_FILE_IS_MISSED, 8, BUSY",
        "UNREADABLE_FILE_STAYS, 8, BUSY",
        "OVERWRITE_LOSES_TO_APPENDS, 8, BUSY",
        "MIRROR_SENDS_WHOLE_LOGS, 9, COST",
        "LOCKS_ARE_RESTORED, 10, MIRROR_RESTORE KEYS_OF_A_FILE_SYSTEM",
        "DRAFTS_ARE_RESTORED, 10, REBUILD KEYS_OF_A_FILE_SYSTEM",
        "CLAIMS_ARE_RESTORED, 10, RESTORE KEYS_OF_A_FILE_SYSTEM MISSING STAY"
    })
    @Tag("recorded")
    void eachDrawFindsAPlantedBug(String bug, int law, String draw, @TempDir Path home) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        String directory = home.toString();
        Patch.named(bug)
                .plant()
                .inPlace()
                .run(() -> with("kepler", Path.of(directory), s3 -> {
                    seeds.hunt(
                            SEEDS_TO_FIND_A_BUG,
                            seed -> run(
                                            Enums.getIfPresent(Story.class, draw)
                                                    .or(Story.ONE_TOOL),
                                            seed,
                                            s3,
                                            List.of(draw.split(" ")),
                                            new TreeMap<>())
                                    .stream()
                                    .filter(violation -> violation.startsWith("law " + law + ":"))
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
    private static List<String> run(
            Story kind, long seed, LoopbackS3Server s3, List<String> choices, Map<String, Long> counts) {
        World world = new World(seed);

        String bucket = "laws-" + BUCKETS.incrementAndGet();
        SeedRuns.quietly(() -> {
            try (world.threads) {
                CompletableFuture<List<String>> story = world.threads.start(
                        world.outside(),
                        () -> kind == Story.ONE_TOOL
                                ? tellOfOneTool(world, bucket, s3, choices)
                                : tell(kind, world, bucket, s3, choices));
                world.loop.runUntil(story::isDone, Duration.ofHours(1));
                assertThat(story).as("the story of seed %d", seed).isDone();
                story.exceptionally(
                                failure -> List.of(kind + " has failed: " + Throwables.getStackTraceAsString(failure)))
                        .join()
                        .forEach(world::violation);
            }
        });
        world.counts.forEach((what, count) -> counts.merge(what, count, Long::sum));
        return List.copyOf(world.violations);
    }

    private static List<String> tellOfOneTool(World world, String bucket, LoopbackS3Server s3, List<String> choices)
            throws IOException {
        BackupDraw draw = BackupDraw.of(
                world.random, any -> Lists.transform(any.choices(), Enum::name).containsAll(choices));
        return BackupLaws.violations(
                        draw, new BackupStory(world, draw, bucket, Optional.of(s3), Optional.empty()).tell())
                .stream()
                .map(violation -> violation + "\n    in " + draw)
                .toList();
    }

    private static List<String> tell(Story kind, World world, String bucket, LoopbackS3Server s3, List<String> choices)
            throws IOException {
        boolean hasS3 = choices.contains("S3") || world.random.nextInt(kind == Story.SECOND_ATTEMPTS ? 16 : 4) == 0;
        try (MirroredBucket scene =
                new MirroredBucket(world, bucket, Optional.of(s3).filter(any -> hasS3))) {
            switch (kind) {
                case SEQUENCE -> new ToolSequence(scene).tell();
                case SECOND_ATTEMPTS -> new SecondAttempts(scene).tell();
                case BUSY -> new BusyBackup(scene).tell();
                default -> new LogCost(scene).tell();
            }
            return scene.violations;
        }
    }
}
