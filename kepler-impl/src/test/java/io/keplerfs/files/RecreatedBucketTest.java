package io.keplerfs.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.IndeterminateException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A bucket that is deleted and created again has none of the former ledgers. */
class RecreatedBucketTest {
    private static final String KEY = "report";

    private final VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);
    private VersionId put;
    private VersionId delete;

    private void recreate() {
        recreate(() -> {});
    }

    private void recreate(Runnable afterWrites) {
        put = VersionId.notBefore(cluster.millis(), 1);
        cluster.await(
                cluster.putLater(1, KEY, new byte[1], PutOptions.defaults().withVersion(put)));
        delete = VersionId.notBefore(cluster.millis(), 2);
        cluster.await(cluster.node(1)
                .bucket()
                .deleteAsync(KEY, DeleteOptions.defaults().withVersion(delete)));
        cluster.pass(Duration.ofMillis(10));
        afterWrites.run();
        cluster.await(cluster.node(1).cluster.deleteBucketAsync(VirtualCluster.BUCKET));
        cluster.await(cluster.node(1).cluster.createBucketAsync(VirtualCluster.BUCKET));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void aRequestOfTheFormerBucketDoesNotRunAgain(int secondsLater) {
        recreate();
        cluster.put(1, KEY, "later".getBytes(UTF_8));
        cluster.pass(Duration.ofSeconds(secondsLater));

        assertThat(cluster.failureOf(cluster.putLater(
                        2, KEY, new byte[1], PutOptions.defaults().retryOf(put))))
                .isInstanceOf(IndeterminateException.class);
        assertThat(cluster.failureOf(cluster.node(3)
                        .bucket()
                        .deleteAsync(KEY, DeleteOptions.defaults().retryOf(delete))))
                .isInstanceOf(IndeterminateException.class);
        assertThat(cluster.get(3, KEY)).asString(UTF_8).isEqualTo("later");
    }

    private PutOptions fastRetry() {
        return PutOptions.defaults().withDurability(Durability.FAST).retryOf(put);
    }

    @Test
    void aFastWriteOfTheFormerBucketDoesNotRunAgain() {
        recreate();
        cluster.pass(Duration.ofSeconds(2));

        assertThat(cluster.failureOf(cluster.putLater(2, KEY, new byte[1], fastRetry())))
                .isInstanceOf(IndeterminateException.class);
    }

    @Test
    void itBecomesAConflictThroughANodeThatHasMissedTheNewBucket() {
        recreate(() -> cluster.isolate(3));
        cluster.pass(Duration.ofSeconds(2));
        cluster.await(cluster.putLater(3, KEY, new byte[1], fastRetry()));

        cluster.network.heal();
        cluster.pass(Duration.ofMinutes(1));

        assertThat(cluster.failureOf(cluster.node(1).bucket().getAsync(KEY))).isInstanceOf(NotFoundException.class);
        assertThat(cluster.await(cluster.node(1).bucket().conflicts().listPageAsync(ListOptions.prefix(KEY)))
                        .conflicts())
                .hasSize(1);
    }

    @Test
    void theFirstRequestOfAClientWhoseClockLagsRuns() {
        recreate();
        VersionId lagging = VersionId.notBefore(cluster.millis() - 80, 3);

        cluster.await(
                cluster.putLater(2, KEY, new byte[2], PutOptions.defaults().retryOf(lagging)));

        assertThat(cluster.get(3, KEY)).hasSize(2);
    }

    @Test
    void theRetryOfALaterRequestRuns() {
        recreate();
        cluster.pass(Duration.ofMillis(10));
        VersionId later = VersionId.notBefore(cluster.millis(), 3);
        cluster.pass(Duration.ofSeconds(2));

        cluster.await(
                cluster.putLater(2, KEY, new byte[2], PutOptions.defaults().retryOf(later)));

        assertThat(cluster.get(3, KEY)).hasSize(2);
    }
}
