package io.keplerfs.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** A program makes the id of each line when it queues the line, and sends it after the node has forgotten earlier writes. */
class QueuedAppendsTest {
    @Test
    void aStoredIdIsAcceptedAfterARestart() throws Exception {
        try (KeplerTestCluster nodes = KeplerTestCluster.start(1, options -> options.httpPort(0))) {
            Bucket before = nodes.cluster().createBucket("logs");
            long queuedMillis = before.put("log", new byte[0]).modifiedAt().toEpochMilli() - 60_000;
            for (int line = 0; line < 70; line++) {
                append(before, queuedMillis, line);
            }
            nodes.stop(0);
            nodes.startNode(0);

            append(nodes.cluster().bucket("logs"), queuedMillis, 70);
            try (KeplerCluster remote =
                    KeplerCluster.connect(nodes.node(0).httpUri().orElseThrow().toString())) {
                // The client knows the time of the cluster only at its second call.
                append(remote.bucket("logs"), queuedMillis, 71);
                append(remote.bucket("logs"), queuedMillis, 72);
                assertThat(remote.bucket("logs").get("log")).hasSize(73);
            }
        }
    }

    private static void append(Bucket bucket, long queuedMillis, int line) throws IOException {
        bucket.append("log", new byte[1], PutOptions.defaults().withVersion(VersionId.notBefore(queuedMillis, line)));
    }
}
