package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.HOUR;
import static io.keplerfs.files.VirtualCluster.content;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.LostHistory;
import io.keplerfs.PutOptions;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Turns versioning on while a node writes under the old settings. Runs whole nodes under virtual time. */
@Tag("long")
class VersioningStartTest {

    private static final byte[] SMALL = {1, 2, 3};

    private final VirtualCluster cluster = new VirtualCluster(3);
    private final VersionedBucket bucket = new VersionedBucket(cluster);
    private final VersionId first = cluster.put(3, "a", content(1)).version();

    @Test
    void aNodeThatWasCutOffReplacesNothing() {
        cluster.isolate(3);
        bucket.set(Versioning.ON);
        VersionId second = cluster.put(1, "b", SMALL).version();
        cluster.network.heal();

        VersionId third = cluster.put(3, "b", SMALL).version();
        VersionId fourth = cluster.put(3, "a", SMALL).version();

        assertThat(bucket.ids("")).containsExactly(fourth, first, third, second);
    }

    @Test
    void aPutThatWaitedForItsOwnersMeanwhileReplacesNothing() {
        NodeId cutOff = cluster.node(3).id();
        cluster.network.courier((from, to, kind) -> from.equals(cutOff) != to.equals(cutOff) ? Courier.LOST : 0);
        CompletableFuture<Boolean> waiting = bucket.at(3).deleteAsync("a", DeleteOptions.defaults());
        bucket.set(Versioning.ON);
        cluster.network.courier((from, to, kind) -> 0);

        cluster.await(waiting);

        assertThat(bucket.ids("a")).hasSize(2).endsWith(first);
    }

    @ParameterizedTest
    @CsvSource({"ON, true, true", "ON, false, true", "ON, true, false", "ON, false, false", "SUSPENDED, true, true"})
    void theRecordedStartFollowsEveryDeleteThatLeftNoMarker(Versioning versioning, boolean hadFile, boolean finishes) {
        cluster.await(cluster.node(3).cluster.createBucketAsync("raced"));
        Bucket unaware = cluster.node(3).cluster.bucket("raced");
        if (hadFile) {
            cluster.await(unaware.putAsync("early", SMALL, PutOptions.defaults()));
        }
        NodeId deaf = cluster.node(3).id();
        cluster.network.courier(
                (from, to, kind) -> to.equals(deaf) && kind == MessageKind.BUCKET_CHANGED ? Courier.LOST : 0);
        CompletableFuture<BucketInfo> change =
                cluster.node(1).cluster.changeBucketAsync("raced", settings -> settings.withVersioning(versioning));
        cluster.pass(Duration.ofSeconds(2));
        Instant written = cluster.await(unaware.putAsync("brief", SMALL, PutOptions.defaults()))
                .modifiedAt();
        cluster.pass(Duration.ofSeconds(1));
        cluster.await(unaware.deleteAsync("brief", DeleteOptions.defaults()));
        if (!finishes) {
            cluster.isolate(1);
        }
        BucketInfo answer = cluster.await(change);

        assertThat(cluster.await(unaware.versions().findAsync("brief", Optional.empty())))
                .isEmpty();
        BucketInfo raced = cluster.await(cluster.node(2).cluster.bucketInfoAsync("raced"));
        assertThat(answer).isEqualTo(raced);
        Instant earliest = finishes ? written.plusSeconds(1) : LostHistory.UNCONFIRMED_START;
        Instant latest = finishes ? written.plusSeconds(20) : LostHistory.UNCONFIRMED_START;
        assertThat(LostHistory.of(raced.settings()).versionedSince())
                .hasValueSatisfying(since -> assertThat(since).isBetween(earliest, latest));
    }

    @Test
    void aLongUploadReplacesNothing() {
        cluster.node(3).readDelay = Duration.ofSeconds(5);
        CompletableFuture<FileInfo> upload = cluster.putLater(3, "a", content(2));
        cluster.pass(Duration.ofSeconds(6));
        bucket.set(Versioning.ON);

        VersionId last = cluster.await(upload).version();

        assertThat(bucket.ids("a")).containsExactly(last, first);
    }

    @Test
    void anEarlierPutWithAHigherBallotReplacesNoLaterVersion() {
        VirtualCluster.Node ahead = cluster.node(3);
        ahead.process.time().advanceTo(ahead.process.time().millis() + 900);
        cluster.network.courier((from, to, kind) -> from.equals(ahead.id()) && kind == MessageKind.ACCEPT ? 500 : 0);
        CompletableFuture<FileInfo> slow = bucket.at(3).putAsync("b", SMALL, PutOptions.defaults());
        cluster.pass(Duration.ofMillis(10));
        bucket.set(Versioning.ON);
        VersionId versioned = cluster.put(1, "b", SMALL).version();

        cluster.await(slow);

        assertThat(bucket.ids("b")).contains(versioned);
    }

    @Test
    void aFastWriteOfANodeThatWasCutOffBecomesOneMoreVersion() {
        cluster.isolate(3);
        bucket.set(Versioning.ON);
        PutOptions fast = PutOptions.defaults().withDurability(Durability.FAST);
        VersionId late =
                cluster.await(cluster.putLater(3, "a", content(2), fast)).version();
        cluster.network.heal();
        cluster.pass(HOUR.multipliedBy(3));

        assertThat(bucket.ids("a")).containsExactly(late, first);
        assertThat(bucket.get("a", first)).isEqualTo(content(1));
        assertThat(bucket.get("a", late)).isEqualTo(content(2));
        assertThat(cluster.failureOf(cluster.putLater(3, "a", SMALL, fast)))
                .isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void aFastWriteFollowsItsPredecessorThatWasOnItsWayWhenVersioningBegan() {
        PutOptions fast = PutOptions.defaults().withDurability(Durability.FAST);
        Set<MessageKind> ofCommit = Set.of(MessageKind.PREPARE, MessageKind.ACCEPT);
        cluster.network.courier(
                (from, to, kind) -> from.equals(cluster.node(3).id()) && ofCommit.contains(kind) ? Courier.LOST : 0);
        cluster.await(cluster.putLater(3, "b", SMALL, fast));
        cluster.pass(Duration.ofMillis(100));
        VersionId later =
                cluster.await(cluster.putLater(3, "b", new byte[1], fast)).version();
        bucket.set(Versioning.ON);
        cluster.pass(Duration.ofSeconds(3));
        cluster.network.courier((from, to, kind) -> 0);
        cluster.pass(Duration.ofMinutes(5));

        assertThat(bucket.ids("b")).startsWith(later);
    }
}
