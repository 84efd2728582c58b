package io.keplerfs.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.DeleteOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A bucket that is deleted and created again has none of the former ledgers. */
class RecreatedBucketTest {
    private static final String KEY = "report";

    private final VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);
    private VersionId put;
    private VersionId delete;

    @BeforeEach
    void recreate() {
        put = VersionId.notBefore(cluster.millis(), 1);
        cluster.await(
                cluster.putLater(1, KEY, new byte[1], PutOptions.defaults().withVersion(put)));
        delete = VersionId.notBefore(cluster.millis(), 2);
        cluster.await(cluster.node(1)
                .bucket()
                .deleteAsync(KEY, DeleteOptions.defaults().withVersion(delete)));
        cluster.pass(Duration.ofMillis(10));
        cluster.await(cluster.node(1).cluster.deleteBucketAsync(VirtualCluster.BUCKET));
        cluster.await(cluster.node(1).cluster.createBucketAsync(VirtualCluster.BUCKET));
    }

    @Test
    void aRequestOfTheFormerBucketDoesNotRunAgain() {
        cluster.put(1, KEY, "later".getBytes(UTF_8));
        cluster.pass(Duration.ofSeconds(2));

        assertThat(cluster.failureOf(cluster.putLater(
                        2, KEY, new byte[1], PutOptions.defaults().retryOf(put))))
                .isInstanceOf(IndeterminateException.class);
        assertThat(cluster.failureOf(cluster.node(3)
                        .bucket()
                        .deleteAsync(KEY, DeleteOptions.defaults().retryOf(delete))))
                .isInstanceOf(IndeterminateException.class);
        assertThat(cluster.get(3, KEY)).asString(UTF_8).isEqualTo("later");
    }

    @Test
    void theRetryOfALaterRequestRuns() {
        cluster.pass(Duration.ofMillis(10));
        VersionId later = VersionId.notBefore(cluster.millis(), 3);
        cluster.pass(Duration.ofSeconds(2));

        cluster.await(
                cluster.putLater(2, KEY, new byte[2], PutOptions.defaults().retryOf(later)));

        assertThat(cluster.get(3, KEY)).hasSize(2);
    }
}
