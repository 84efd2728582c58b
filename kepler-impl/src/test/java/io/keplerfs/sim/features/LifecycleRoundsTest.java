package io.keplerfs.sim.features;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.files.expiry.RuleSource;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.SimExpiry;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Lets nodes look for a round of the lifecycle rules of S3 at exact times. Simulated nodes begin no round by themselves. */
class LifecycleRoundsTest {
    private static final Duration DAY = Duration.ofSeconds(24);
    private static final Duration HOUR = DAY.dividedBy(24);
    private static final RuleSource S3 = new RuleSource.OfS3(DAY);

    private final ClustersApart apart = new ClustersApart(0, List.of(3));
    private final WholeNode first = apart.nodes.get(0);
    private final WholeNode second = apart.nodes.get(1);
    private final SimThreads threads = new SimThreads();

    @AfterEach
    void close() {
        threads.close();
    }

    @Test
    void oneNodeTakesARoundAndAnyOtherTakesTheNext() {
        apart.put(first, "a", "1");
        apart.put(first, "b", "2");
        expireAfterThreeDays("a");
        long beganNanos = apart.loop.nowNanos() + DAY.multipliedBy(5).toNanos();

        roundAt(first, beganNanos);
        assertThat(apart.read(first, "a")).isEqualTo(ClustersApart.MISSING);
        expireAfterThreeDays("b");
        roundAt(second, beganNanos + HOUR.multipliedBy(9).dividedBy(2).toNanos());
        assertThat(apart.read(first, "b")).isEqualTo("2");
        roundAt(second, beganNanos + HOUR.multipliedBy(13).dividedBy(2).toNanos());
        assertThat(apart.read(first, "b")).isEqualTo(ClustersApart.MISSING);
    }

    private void expireAfterThreeDays(String prefix) {
        String rules = "<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Prefix>" + prefix
                + "</Prefix><Expiration><Days>3</Days></Expiration></Rule></LifecycleConfiguration>";
        apart.await(threads.start(
                first.life(),
                () -> threads.blocking(first.cluster())
                        .changeBucket(World.BUCKET, settings -> settings.withNote(S3.rulesNote(), rules))));
    }

    private void roundAt(WholeNode node, long nanos) {
        assertThat(nanos).isGreaterThanOrEqualTo(apart.loop.nowNanos());
        apart.pass(Duration.ofNanos(nanos - apart.loop.nowNanos()));
        apart.await(SimExpiry.round(threads, node, World.BUCKET, S3));
    }
}
