package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.BUCKET;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A put tells whether its version stays as it was stored, although the versioning of its bucket changes before it answers. */
class VersionedAnswerTest {
    private static final byte[] CONTENT = {1};

    private final VirtualCluster cluster = new VirtualCluster(3, VirtualCluster.NO_PERIODIC_JOBS);
    private final VersionedBucket bucket = new VersionedBucket(cluster);

    VersionedAnswerTest() {
        bucket.set(Versioning.ON);
    }

    @ParameterizedTest
    @CsvSource({"SUSPENDED,ON,1", "ON,SUSPENDED,1", "ON,SUSPENDED,10"})
    void aPutInDoubtTellsWhatItsAttemptHasStored(Versioning before, Versioning after, int laterPuts) {
        bucket.set(before);
        cluster.pass(Duration.ofMillis(100));
        // Node 2 accepts, and its answer is lost.
        cluster.network.courier((from, to, kind) -> {
            if (kind != MessageKind.ACCEPT || !from.equals(cluster.node(1).id()) || from.equals(to)) {
                return 0;
            }
            return to.equals(cluster.node(2).id()) ? 20 : Courier.LOST;
        });
        CompletableFuture<FileInfo> put = bucket.at(1).putAsync("a", CONTENT, PutOptions.defaults());
        cluster.pass(Duration.ofMillis(10));
        cluster.network.courier((from, to, kind) -> 0);
        cluster.network.cut(cluster.node(2).id(), cluster.node(1).id());
        cluster.pass(Duration.ofMillis(50));
        cluster.network.heal();
        for (int later = 0; later < laterPuts; later++) {
            cluster.await(bucket.at(2).putAsync("a", CONTENT, VersionedBucket.HEAVY));
        }
        cluster.node(1).cluster.changeBucketAsync(BUCKET, settings -> settings.withVersioning(after));
        cluster.pass(Duration.ofMillis(200));
        assertThat(put).isNotDone();

        FileInfo answer = cluster.await(put);

        assertThat(answer.versioned()).isEqualTo(before == Versioning.ON);
        assertThat(bucket.ids("a").contains(answer.version())).isEqualTo(answer.versioned());
    }

    @ParameterizedTest
    @CsvSource({"SUSPENDED,ON,0", "SUSPENDED,ON,1", "ON,SUSPENDED,0", "ON,SUSPENDED,1"})
    void aRepeatedPutTellsWhatItsFirstAttemptHasStored(Versioning before, Versioning after, int laterPuts) {
        bucket.set(before);
        VersionId first = bucket.put("a", CONTENT, PutOptions.defaults()).version();
        bucket.set(after);
        bucket.putHeavy("a", 0, laterPuts);

        assertThat(repeat(first).versioned()).isEqualTo(before == Versioning.ON);
    }

    @Test
    void aRepeatedPutFindsThatItsVersionIsInAPage() {
        VersionId first = bucket.put("a", CONTENT, PutOptions.defaults()).version();
        bucket.putHeavy("a", 0, 10);
        bucket.set(Versioning.SUSPENDED);
        assertThat(bucket.history("a").find(first)).isEmpty();

        assertThat(repeat(first).versioned()).isTrue();
    }

    @Test
    void aRepeatedPutDoesNotPromiseAVersionThatWasReplaced() {
        bucket.set(Versioning.SUSPENDED);
        VersionId first = bucket.put("a", CONTENT, PutOptions.defaults()).version();
        bucket.putHeavy("a", 0, 1);
        bucket.set(Versioning.ON);

        assertThat(repeat(first).versioned()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"0", "1"})
    void aRepeatedPutDoesNotPromiseAVersionThatASlowerPutHasReplaced(int laterPuts) {
        bucket.set(Versioning.SUSPENDED);
        VersionId slower = bucket.put("other", CONTENT, PutOptions.defaults()).version();
        cluster.pass(Duration.ofMillis(100));
        VersionId first = bucket.put("a", CONTENT, PutOptions.defaults()).version();
        // Both ids have one slot, so a call in the same millisecond could be a copy.
        cluster.pass(Duration.ofMillis(2));
        bucket.put("a", CONTENT, PutOptions.defaults().withVersion(slower));
        bucket.set(Versioning.ON);
        bucket.putHeavy("a", 0, laterPuts);
        assertThat(bucket.ids("a")).doesNotContain(first);

        assertThat(repeat(first).versioned()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"SUSPENDED,ON,1", "SUSPENDED,ON,10", "ON,SUSPENDED,1", "ON,SUSPENDED,10", "ON,ON,10"})
    void withoutALedgerTheVersionsTellWhatTheFirstAttemptHasStored(Versioning before, Versioning after, int laterPuts) {
        VirtualCluster old = new VirtualCluster(3, FormatLevel.SIX);
        VersionedBucket files = new VersionedBucket(old);
        files.set(Versioning.ON);
        files.set(before);
        VersionId first = files.put("a", CONTENT, PutOptions.defaults()).version();
        files.putHeavy("a", 0, laterPuts);
        files.set(after);

        FileInfo answer = old.await(
                files.at(2).putAsync("a", CONTENT, PutOptions.defaults().retryOf(first)));

        assertThat(answer.versioned()).isEqualTo(before == Versioning.ON);
        assertThat(files.ids("a").contains(first)).isEqualTo(answer.versioned());
    }

    private FileInfo repeat(VersionId first) {
        return cluster.await(
                bucket.at(2).putAsync("a", CONTENT, PutOptions.defaults().retryOf(first)));
    }
}
