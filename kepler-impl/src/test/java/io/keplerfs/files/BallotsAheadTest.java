package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.Change;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.expiry.TimedVersions;
import io.keplerfs.base.ids.InvocationIds;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** After a crash, ballots are up to a minute ahead of the cluster's time. No result and no date may show that. */
@NullMarked
class BallotsAheadTest {
    private static final String KEY = "file";
    private static final byte[] FAST_CONTENT = {7};
    private static final PutOptions FAST = PutOptions.defaults().withDurability(Durability.FAST);

    /** A node reserves more time the longer it has run. */
    private static VirtualCluster afterCrash(VirtualCluster cluster) {
        cluster.pass(Duration.ofSeconds(100));
        cluster.nodes.forEach(VirtualCluster.Node::restart);
        cluster.pass(Duration.ofSeconds(5));
        cluster.put(1, "probe", new byte[1]);
        RegisterKey probe = cluster.await(cluster.node(1).cluster.registerOf(VirtualCluster.BUCKET, "probe"));
        cluster.pass(Duration.ofMillis(100));
        long ballotTime =
                cluster.look(1, tables -> tables.register(probe).accepted().time());
        assertThat(ballotTime).isGreaterThan(HybridClock.stamp(cluster.millis() + 30_000));
        return cluster;
    }

    private static Bucket files(VirtualCluster cluster) {
        return cluster.node(1).bucket();
    }

    private static Change lastChange(VirtualCluster cluster) {
        cluster.pass(Duration.ofSeconds(1));
        return cluster.await(files(cluster).changePageAsync(Optional.empty())).changes().stream()
                .filter(change -> change.key().equals(KEY))
                .findFirst()
                .orElseThrow();
    }

    private static Instant now(VirtualCluster cluster) {
        return Instant.ofEpochMilli(cluster.millis());
    }

    private static void assertFastWriteIsCurrentWithoutConflict(VirtualCluster cluster) {
        cluster.pass(Duration.ofSeconds(60));
        assertThat(cluster.get(2, KEY)).isEqualTo(FAST_CONTENT);
        assertThat(cluster.await(files(cluster).conflicts().listPageAsync(ListOptions.prefix(KEY)))
                        .conflicts())
                .isEmpty();
    }

    /** A node counts only six hours of its downtime. The feed would take its first puts for old ones, once their notes have changed. */
    @Test
    void theQuestionOfAStartingNodeTellsItTheTimeOfTheCluster() {
        VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);
        long laterMillis = cluster.millis() + Duration.ofHours(1).toMillis();
        cluster.node(1).parts.loop().time().advanceTo(laterMillis);

        cluster.await(cluster.node(2).views.newsAt(cluster.node(1).id(), Duration.ofSeconds(1)));

        assertThat(cluster.node(2).clusterMillis()).isGreaterThanOrEqualTo(laterMillis);
    }

    @Test
    void theFeedTellsWhenAVersionOrADeleteHasHappened() {
        VirtualCluster cluster = afterCrash(new VirtualCluster(3, FormatLevel.NEWEST));
        Instant began = now(cluster);
        FileInfo file = cluster.put(1, KEY, new byte[1]);
        Change put = lastChange(cluster);
        assertThat(put.newestSince().orElseThrow()).isBetween(began, now(cluster));
        assertThat(put.edited()).isFalse();

        for (String value : new String[] {"first", "second"}) {
            Instant before = now(cluster);
            file = cluster.await(files(cluster).versions().replaceNotesAsync(file, Notes.NONE.with("n", value), false));
            Change edit = lastChange(cluster);
            assertThat(edit.newestSince()).isEqualTo(put.newestSince());
            assertThat(edit.isEditOfVersionBefore(before)).isTrue();
        }

        began = now(cluster);
        cluster.delete(1, KEY);
        assertThat(lastChange(cluster).newestSince().orElseThrow()).isBetween(began, now(cluster));
    }

    @Test
    void aFastWriteAgesFromItsArrival() {
        VirtualCluster cluster = afterCrash(new VirtualCluster(3));
        long began = cluster.millis();
        cluster.await(cluster.putLater(1, KEY, FAST_CONTENT, FAST));
        cluster.pass(Duration.ofSeconds(3));

        TimedVersions timed = cluster.await(
                ((EmbeddedVersions) files(cluster).versions()).listTimed(ListOptions.prefix(KEY), Optional.empty()));

        assertThat(timed.writtenMillis().values())
                .singleElement()
                .satisfies(millis -> assertThat(millis).isBetween(began, cluster.millis()));
    }

    @Test
    void theRetryOfAFastWriteKnowsTheVersionBeforeIt() {
        VirtualCluster cluster = afterCrash(new VirtualCluster(3));
        cluster.put(1, KEY, new byte[1]);
        cluster.pass(Duration.ofSeconds(1));
        VersionId id = VersionId.notBefore(cluster.millis(), 1);
        cluster.pass(Duration.ofSeconds(3));

        // A write that is delivered at once is never a conflict.
        cluster.isolate(1);
        cluster.await(cluster.putLater(1, KEY, FAST_CONTENT, FAST.retryOf(id)));
        cluster.pass(Duration.ofSeconds(3));
        cluster.network.heal();

        assertFastWriteIsCurrentWithoutConflict(cluster);
    }

    @Test
    void aFastWriteFromBeforeVersioningJoinsTheHistory() {
        VirtualCluster cluster = afterCrash(new VirtualCluster(3));
        cluster.isolate(1);
        cluster.put(2, KEY, new byte[1]);
        cluster.pass(Duration.ofSeconds(1));
        cluster.await(cluster.putLater(1, KEY, FAST_CONTENT, FAST));
        cluster.await(cluster.node(2)
                .cluster
                .changeBucketAsync(VirtualCluster.BUCKET, settings -> settings.withVersioning(Versioning.ON)));

        cluster.network.heal();

        assertFastWriteIsCurrentWithoutConflict(cluster);
    }

    /** As a first value with that ballot, it would hide the later put. */
    @Test
    void anAbandonedPutDoesNotReplaceALaterOne() {
        VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);
        cluster.pass(Duration.ofSeconds(100));
        cluster.node(1).restart();
        cluster.pass(Duration.ofSeconds(5));
        cluster.network.courier((from, to, kind) ->
                kind == MessageKind.ACCEPT && from.equals(cluster.node(1).id()) ? 1000 : 0);
        long givesUpMillis = cluster.millis() + 200;
        Patience caller = () -> cluster.millis() > givesUpMillis;
        var unused = caller.bind(cluster.node(1).cluster)
                .bucket(VirtualCluster.BUCKET)
                .putAsync(KEY, new byte[] {1}, PutOptions.defaults());
        cluster.pass(Duration.ofMillis(300));

        cluster.put(2, KEY, new byte[] {2});
        cluster.pass(Duration.ofSeconds(5));

        assertThat(cluster.get(1, KEY)).containsExactly(2);
    }

    /** The horizon of a value from format level 6 is at its ballot. */
    @Test
    void anS3ClientDeletesABucketWhoseHorizonIsAhead() {
        VirtualCluster cluster = afterCrash(new VirtualCluster(3, FormatLevel.SIX));
        cluster.await(cluster.node(1).cluster.createBucketAsync("empty"));
        cluster.raiseLevel();
        ClientRequest request = ClientRequest.ofAttempt(InvocationIds.at(cluster.millis(), 1), false);

        cluster.await(Patience.ENDLESS
                .withRequest(Optional.of(request))
                .bind(cluster.node(1).cluster)
                .deleteBucketAsync("empty"));

        assertThat(cluster.failureOf(cluster.node(1).cluster.bucketInfoAsync("empty")))
                .isInstanceOf(NotFoundException.class);
    }
}
