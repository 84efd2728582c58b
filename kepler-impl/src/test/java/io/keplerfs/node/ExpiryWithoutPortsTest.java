package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node without any port starts its rounds by itself. */
@Tag("long")
class ExpiryWithoutPortsTest {
    /** A marker without a version behind it goes in the first round, so the test need not wait for an age. */
    @Test
    void theFirstRoundComesByItself() throws IOException {
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(KeplerOptions.NO_HTTP)
                .build())) {
            node.cluster().createBucket("box", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
            Bucket bucket = node.cluster().bucket("box");
            FileInfo file = bucket.put("a", new byte[1]);
            bucket.delete("a");
            bucket.versions().delete("a", file.version(), DeleteOptions.defaults());
            assertThat(bucket.versions().list("")).hasSize(1);

            node.cluster()
                    .changeBucket(
                            "box", settings -> settings.withExpiry(ExpiryRule.oldVersions("", Duration.ofDays(1))));

            await().atMost(Duration.ofMinutes(2))
                    .until(() -> !bucket.versions().list("").iterator().hasNext());
        }
    }
}
