package io.keplerfs.sim.backups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus.State;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The test takes the place of a node that holds the lease and confirms nothing. */
class UnconfirmedStopTest {
    private static final String BUCKET = World.BUCKET;
    private static final String STATE = SystemBucket.state("offsite", BUCKET);

    private final ClustersApart apart = new ClustersApart(0, List.of(1));
    private final KeplerCluster cluster = apart.nodes.get(0).cluster();
    private final Mirrors mirrors = ClusterAdmin.of(cluster).mirrors();
    private final Bucket system = apart.await(SystemBucket.createAsync(cluster));

    UnconfirmedStopTest() {
        renew();
        apart.await(mirrors.addAsync(BUCKET, "offsite", MirrorOptions.defaults()));
    }

    private void renew() {
        Map<String, String> lease =
                Map.of("lease-token", "7", "lease-ttl-millis", "10000", "lease-owner", "old", "lease-holder", "id");
        apart.await(system.putAsync(
                SystemBucket.lease("offsite"),
                new byte[0],
                PutOptions.defaults().withMetadata(lease)));
    }

    private void storeState(String moreFields) {
        long created = apart.await(cluster.bucketInfoAsync(BUCKET)).createdAt().toEpochMilli();
        String state = "{\"format\":1,\"kind\":\"mirror\",\"created\":" + created + ",\"start\":1,\"compared\":0,"
                + "\"failedKeys\":0,\"retried\":0,\"resumes\":0,\"changes\":0,\"bytes\":0,\"node\":\"old\","
                + "\"problem\":\"\",\"stopped\":false" + moreFields + "}";
        apart.await(system.putAsync(STATE, state.getBytes(UTF_8)));
    }

    private <T> T whileItRenews(CompletableFuture<T> call) {
        while (!call.isDone()) {
            renew();
        }
        return call.join();
    }

    @Test
    void aPauseFailsAndStaysUntilTheLeaseHasRunOut() {
        storeState("");

        assertThatThrownBy(() -> whileItRenews(mirrors.pauseAsync(BUCKET, "offsite")))
                .hasCauseInstanceOf(IndeterminateException.class)
                .hasMessageContaining("the pause is stored, but node old may still send");

        CompletableFuture<State> again = mirrors.pauseAsync(BUCKET, "offsite").thenApply(status -> status.state());
        apart.pass(Duration.ofSeconds(10));
        assertThat(again).isNotDone();
        assertThat(apart.await(again)).isEqualTo(State.PAUSED);
    }

    @Test
    void eachRepetitionOfARemovalWaitsUntilTheFollowerHasDeletedItsState() {
        storeState("");
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> whileItRenews(mirrors.removeAsync(BUCKET, "offsite")))
                    .hasMessageContaining("the removal is stored");
        }

        CompletableFuture<Boolean> removal = mirrors.removeAsync(BUCKET, "offsite");
        apart.pass(Duration.ofSeconds(1));
        apart.await(system.deleteAsync(STATE));

        assertThat(whileItRenews(removal)).isTrue();
    }

    @Test
    void theStateOfAnEarlierHolderHoldsUpNoRemoval() {
        storeState(",\"token\":6");

        assertThat(whileItRenews(mirrors.removeAsync(BUCKET, "offsite"))).isTrue();
    }
}
