package io.keplerfs.files.lookup;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings;
import io.keplerfs.Consistency;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.access.KnownBuckets;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.LoneNode;
import io.keplerfs.files.VirtualCluster;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** What a node knows of buckets without asking other nodes. */
class BucketCatalogTest {
    private static final BucketRecord RECORD = new BucketRecord(12, 16, BucketSettings.DEFAULTS);

    private final Store store = new MemoryStore(new NodeId(new UUID(0, 1)), Runnable::run, () -> 1);

    private static RegisterValue value(boolean absent) {
        byte[] payload = absent ? new byte[0] : RECORD.toBytes();
        return new RegisterValue(new VersionId(new UUID(3, 4)), 5, List.of(), 0, absent, payload);
    }

    private BucketCatalog restarted() {
        return LoneNode.services(new SimLoop(1), store).buckets;
    }

    @Test
    void aKnownBucketIsStillKnownAfterARestart() {
        restarted().remember("files", value(false), 0);

        assertThat(restarted().requireLocal("files", Duration.ZERO)).isCompletedWithValue(RECORD);
    }

    /** The second node has missed the new bucket, and the third one does not answer. */
    @Test
    void aBucketThatAMajorityKnowsIsFoundWhileAnOwnerIsSilent() {
        VirtualCluster cluster = new VirtualCluster(3);
        NodeId second = cluster.node(2).id();
        NodeId third = cluster.node(3).id();
        Courier missed = (from, to, kind) ->
                to.equals(second) && !from.equals(to) && kind == MessageKind.ACCEPT ? Courier.LOST : 0;
        cluster.network.courier(missed);
        cluster.await(cluster.node(1).cluster.createBucketAsync("late"));
        cluster.network.courier((from, to, kind) ->
                to.equals(third) && !from.equals(to) ? Courier.LOST : missed.delayMillis(from, to, kind));

        FileInfo stored = cluster.await(cluster.node(2)
                .cluster
                .bucket("late")
                .putAsync("k", new byte[1], PutOptions.defaults().withDurability(Durability.FAST)));

        assertThat(stored.bucket()).isEqualTo("late");
    }

    @Test
    void aNodeThatIsCutOffJudgesRequestsByTheOldPolicyForOnlyAMinute() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.await(cluster.node(1).cluster.createBucketAsync("site"));
        KnownBuckets first = cluster.node(1).cluster;
        Supplier<CompletableFuture<BucketSettings>> settings =
                () -> first.settingsOf("site", Consistency.QUORUM, Duration.ofSeconds(5));
        cluster.await(settings.get());
        cluster.network.courier((from, to, kind) -> from.equals(to) ? 0 : Courier.LOST);

        cluster.pass(Duration.ofSeconds(30));
        cluster.await(settings.get());
        cluster.pass(Duration.ofSeconds(31));
        Throwable outdated = cluster.await(settings.get().handle((found, failure) -> failure));
        assertThat(outdated).hasCauseInstanceOf(UnavailableException.class);
        cluster.await(first.settingsOf("site", Consistency.LOCAL, Duration.ofSeconds(5)));

        cluster.network.courier((from, to, kind) -> 0);
        cluster.pass(Duration.ofSeconds(30));
        cluster.await(settings.get());
    }

    @Test
    void aDeletedBucketIsForgotten() {
        BucketCatalog catalog = restarted();
        catalog.remember("files", value(false), 0);
        catalog.remember("files", value(true), 0);

        assertThat(store.read(tables -> tables.setting("bucket/files")).join())
                .hasValueSatisfying(bytes -> assertThat(bytes).isEmpty());
    }

    @Test
    void evictedNotesAreReadAgainAndNeverCountAsAbsent() {
        VirtualCluster cluster = new VirtualCluster(3);
        KeplerCluster first = cluster.node(1).cluster;
        BucketSettings large = BucketSettings.DEFAULTS.withNote("policy", "a".repeat(250_000));
        for (int i = 0; i < 70; i++) {
            cluster.await(first.createBucketAsync("large" + i, large));
        }
        cluster.network.courier((from, to, kind) -> from.equals(to) ? 0 : Courier.LOST);

        assertThat(cluster.await(first.bucketInfoAsync("large69")).settings()).isEqualTo(large);
        Throwable evicted = cluster.await(
                first.bucketInfoAsync("large0").handle((found, failure) -> CompletionFailures.unwrap(failure)));
        assertThat(evicted).isInstanceOf(UnavailableException.class);
        cluster.await(first.bucket("large0")
                .putAsync("k", new byte[1], PutOptions.defaults().withDurability(Durability.FAST)));

        cluster.network.courier((from, to, kind) -> 0);
        assertThat(cluster.await(first.bucketInfoAsync("large0")).settings()).isEqualTo(large);
    }
}
