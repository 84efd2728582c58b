package io.keplerfs.cli.demo;

import io.keplerfs.Bucket;
import io.keplerfs.GetOptions;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.content.ContentSource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** Runs the phases of the demo. */
final class Demo {
    private static final String BUCKET = "demo";
    private static final Duration START_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofMinutes(2);

    private final DemoCluster cluster;
    private final Output output;
    private final VerifyingCopier copier;
    private final List<PhaseResult> phases = new ArrayList<>();

    Demo(DemoCluster cluster, Output output) {
        this.cluster = cluster;
        this.output = output;
        this.copier = new VerifyingCopier(output);
    }

    /**
     * Runs all phases. A phase reports problems with files. An IOException means that the cluster failed.
     */
    List<PhaseResult> run(List<ContentSource> files, List<ContentSource> outageFiles)
            throws IOException, InterruptedException {
        heading("1. Start three nodes");
        start();
        heading("2. Write through one node, and read through another");
        storeAndReadElsewhere(files);
        heading("3. Kill node-c");
        loseNodeC(files, outageFiles);
        heading("4. Restart node-c");
        takeNodeCBack(files, outageFiles);
        return phases;
    }

    private void heading(String step) {
        output.line("");
        output.line(step);
    }

    private void start() throws IOException, InterruptedException {
        output.line("node-a and node-b run in this process, node-c in process " + cluster.startC()
                + ", which will be killed");
        cluster.awaitSettled(START_TIMEOUT);
        output.line("the three nodes form a cluster and keep three replicas of each file: "
                + String.join("  ", cluster.urls()));
        cluster.a().createBucket(BUCKET);
    }

    private void storeAndReadElsewhere(List<ContentSource> files) throws InterruptedException {
        add(copier.store("store through node-a", bucketA(), files, () -> {}));
        add(copier.compare("read through node-c", bucketC(), files, GetOptions.defaults()));
    }

    private void loseNodeC(List<ContentSource> files, List<ContentSource> outageFiles) throws InterruptedException {
        AtomicInteger untilTheKill = new AtomicInteger(outageFiles.size() / 4);
        add(copier.store("store through node-b, node-c dies", bucketB(), outageFiles, () -> {
            if (untilTheKill.decrementAndGet() == 0) {
                killC();
            }
        }));
        add(copier.compare("read old files without node-c", bucketB(), files, GetOptions.defaults()));
        add(copier.compare("read new files without node-c", bucketA(), outageFiles, GetOptions.defaults()));
    }

    private void killC() {
        try {
            cluster.killC();
            output.line("killed node-c (SIGKILL) while files are written. Writing continues");
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void takeNodeCBack(List<ContentSource> files, List<ContentSource> outageFiles)
            throws IOException, InterruptedException {
        long started = System.nanoTime();
        output.line("restarted node-c as process " + cluster.startC() + " on the same data directory");
        cluster.awaitSettled(CATCH_UP_TIMEOUT);
        new TimedWait(output, CATCH_UP_TIMEOUT)
                .until("node-c to have as many chunks as the others", this::missingChunks);
        output.line("node-c caught up " + Amounts.seconds(System.nanoTime() - started) + " after its start, and has "
                + cluster.chunks().get("node-c") + " chunks like the others");
        add(copier.compare("read missed files from node-c alone", bucketC(), outageFiles, GetOptions.local()));
        add(copier.compare("read old files through node-c again", bucketC(), files, GetOptions.defaults()));
    }

    private String missingChunks() throws IOException {
        Map<String, Long> chunks = cluster.chunks();
        long most = chunks.values().stream().mapToLong(Long::longValue).max().orElse(0);
        return chunks.getOrDefault("node-c", -1L) >= most ? "" : "chunks on disk: " + chunks;
    }

    private void add(PhaseResult phase) {
        phases.add(phase);
        output.line(phase.name() + ": " + phase.files() + " files, " + Amounts.bytes(phase.bytes()) + ", "
                + Amounts.rate(phase.bytes(), phase.nanos()) + ", " + phase.verdict());
    }

    private Bucket bucketA() {
        return cluster.a().bucket(BUCKET);
    }

    private Bucket bucketB() {
        return cluster.b().bucket(BUCKET);
    }

    private Bucket bucketC() {
        return cluster.c().bucket(BUCKET);
    }
}
