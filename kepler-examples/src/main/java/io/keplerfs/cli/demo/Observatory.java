package io.keplerfs.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.cli.content.SeededStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Plays an observatory that keeps its files in the cluster, so that the browser page has something to show.
 *
 * <p>It writes the same few frames again and again. Equal chunks are stored once, so the disks do not fill up.
 */
public final class Observatory implements AutoCloseable {
    private static final String BUCKET = "sky-survey";
    private static final String TONIGHT = "2026/12/";
    private static final int FRAMES = 6;
    private static final int FRAME_BYTES = 1_200_000;
    private static final int STEPS_PER_WRITE = 4;

    private static final String NIGHT_LOG = """
            19:40  Dome open. Clear, -4 C, no wind.
            20:05  Darks and flats done.
            20:30  M31, two frames. Seeing 1.8".
            22:10  M42, three frames. Seeing 1.4".
            23:55  Stack of M42 looks good.
            """;

    private final List<KeplerCluster> nodes;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Random random = new Random(1);
    private final AtomicLong steps = new AtomicLong();
    private final AtomicLong failures = new AtomicLong();

    /** Stores the files. The nodes take turns in the traffic. */
    public Observatory(List<KeplerCluster> nodes) throws IOException {
        this.nodes = List.copyOf(nodes);
        KeplerCluster cluster = nodes.get(0);
        storeSurvey(cluster.createBucket(BUCKET));
        Bucket backups = cluster.createBucket("nightly-backups");
        for (String day : List.of("mon", "tue", "wed")) {
            storeNoise(backups, "week-51/" + day + ".tar.zst", 2_000_000);
        }
        storeText(
                cluster.createBucket("papers"),
                "drafts/equal-areas.txt",
                "A planet sweeps equal areas in equal times.\n");
        cluster.createBucket("scratch");
    }

    private static void storeSurvey(Bucket survey) throws IOException {
        storeText(survey, "README.txt", "Made-up files of the demo. There is a picture in " + TONIGHT + ".\n");
        storeText(survey, TONIGHT + "night-log.txt", NIGHT_LOG);
        storeText(survey, TONIGHT + "weather.csv", "time,celsius,humidity\n20:00,-4,61\n22:00,-6,64\n");
        survey.put(
                TONIGHT + "m42-orion-stack.png",
                SkyPicture.png(42),
                PutOptions.defaults().withContentType("image/png"));
        storeNoise(survey, TONIGHT + "m42-orion-stack.fits", 34_000_000);
        for (String name : List.of(
                "darks/dark-001",
                "flats/flat-001",
                "m31-andromeda-021",
                "m31-andromeda-022",
                "m42-orion-013",
                "m42-orion-014",
                "m42-orion-015")) {
            storeNoise(survey, TONIGHT + name + ".fits", 2_400_000);
        }
        for (int frame = 0; frame < FRAMES; frame++) {
            storeNoise(survey, frameKey(frame), FRAME_BYTES);
        }
    }

    private static void storeText(Bucket bucket, String key, String text) throws IOException {
        bucket.put(key, text.getBytes(UTF_8), PutOptions.defaults().withContentType("text/plain"));
    }

    private static void storeNoise(Bucket bucket, String key, int sizeBytes) throws IOException {
        bucket.put(key, new SeededStream(key.hashCode(), sizeBytes));
    }

    private static String frameKey(int frame) {
        return "guide-camera/frame-" + frame + ".fits";
    }

    /** Reads and writes in the background until it is closed, with this pause after each step. */
    public void startTraffic(Duration pause) {
        var unused = timer.scheduleWithFixedDelay(this::step, 0, pause.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void step() {
        long step = steps.incrementAndGet();
        Bucket survey = nodes.get((int) (step % nodes.size())).bucket(BUCKET);
        try {
            if (step % STEPS_PER_WRITE == 0) {
                storeNoise(survey, frameKey(random.nextInt(FRAMES)), FRAME_BYTES);
            }
            // Readers come in slow waves.
            for (int reads = (int) (2 + Math.sin(step / 70.0) + random.nextDouble()); reads > 0; reads--) {
                survey.get(frameKey(random.nextInt(FRAMES)));
            }
        } catch (IOException expected) {
            failures.incrementAndGet(); // visitors are invited to kill a node, and may delete the files
        }
    }

    /** How much traffic there was. */
    public String summary() {
        return steps + " steps, " + failures + " failed";
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
