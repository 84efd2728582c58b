package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.ChangesContract.Listener;
import io.keplerfs.UnavailableException;
import io.keplerfs.junit.KeplerTest;
import io.keplerfs.junit.KeplerTestCluster;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A subscription outlives an outage, but not its node. */
@KeplerTest
@Tag("long")
class ChangeFeedOutageTest {
    @Test
    void aFeedWaitsForTheClusterAndEndsWithItsNode(KeplerTestCluster cluster) throws Exception {
        Bucket writer = cluster.node(0).cluster().createBucket("outage");
        Bucket reader = cluster.node(2).cluster().bucket("outage");
        cluster.isolate(2);
        Listener feed = Listener.of(reader, Optional.empty(), Long.MAX_VALUE);
        writer.put("meanwhile", new byte[1]);
        await().until(ChangeFeedOutageTest::feedPauses);

        cluster.heal();
        assertThat(feed.next().key()).isEqualTo("meanwhile");

        cluster.stop(2);
        assertThat(feed.error())
                .isInstanceOfSatisfying(
                        UnavailableException.class,
                        end -> assertThat(end.isClosed()).isTrue());
    }

    private static boolean feedPauses() {
        return Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().equals("kepler-changes-outage")
                        && thread.getState() == Thread.State.TIMED_WAITING);
    }
}
