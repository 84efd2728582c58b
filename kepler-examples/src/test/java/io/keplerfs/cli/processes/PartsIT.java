package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.cli.content.SeededStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends a large file to three processes, and kills the node or the sender on the way. */
@Tag("long")
class PartsIT {
    private static final String BUCKET = "large";
    private static final long BYTES = 200_000_000;

    @TempDir
    private Path home;

    private final Http http = new Http();
    private Daemons daemons;
    private Path file;

    @BeforeEach
    void start() throws Exception {
        daemons = Daemons.forLargeFiles(home);
        http.createBucket(daemons.a(), BUCKET);
        file = home.resolve("disk.img");
        Files.copy(new SeededStream(1, BYTES), file);
    }

    @AfterEach
    void stop() {
        daemons.close();
    }

    /** Starts {@code kepler put}, and returns when the cluster has a quarter of the file. */
    private Process putAQuarter(Bucket bucket) throws IOException {
        Process put = Daemon.launch(
                List.of(
                        "put",
                        file.toString(),
                        BUCKET,
                        "--url",
                        daemons.a().url() + "," + daemons.b().url()),
                Map.of(),
                home.resolve("put.log"));
        Awaitility.await()
                .atMost(Daemons.PATIENCE)
                .failFast(() -> !put.isAlive())
                .until(() -> storedParts(bucket) >= 3);
        return put;
    }

    private static int storedParts(Bucket bucket) throws KeplerException {
        int parts = 0;
        for (PartUploadInfo upload : bucket.partUploads().list("")) {
            parts += bucket.partUploads().get(upload.key(), upload.id()).parts().size();
        }
        return parts;
    }

    @Test
    void aPutGoesOnThroughAnotherNode() throws Exception {
        try (KeplerCluster cluster = daemons.c().connect()) {
            Process put = putAQuarter(cluster.bucket(BUCKET));

            daemons.a().kill();

            assertThat(put.waitFor())
                    .as(Files.readString(home.resolve("put.log")))
                    .isZero();
            http.assertSeeded(daemons.c(), BUCKET, "disk.img", 1, BYTES);
        }
    }

    @Test
    void aPutIsResumedAfterSenderAndAllNodesWereKilled() throws Exception {
        try (KeplerCluster cluster = daemons.c().connect()) {
            putAQuarter(cluster.bucket(BUCKET)).destroyForcibly().waitFor();
        }
        for (Daemon node : daemons.all()) {
            node.kill();
        }
        daemons.startAll();
        assertThat(kepler("uploads", BUCKET)).contains("disk.img", "of 200");

        kepler("put", "--resume", file.toString(), BUCKET);
        kepler("mv", BUCKET + "/disk.img", BUCKET + "/old/");

        assertThat(kepler("uploads", BUCKET)).doesNotContain("disk.img");
        http.assertSeeded(daemons.b(), BUCKET, "old/disk.img", 1, BYTES);
    }

    private String kepler(String... arguments) throws Exception {
        Daemon.Outcome outcome = Daemon.run(
                Map.of("KEPLER_URL", daemons.c().url()), Files.createTempFile(home, "command", ".log"), arguments);
        assertThat(outcome.exitCode()).as(outcome.output()).isZero();
        return outcome.output();
    }
}
