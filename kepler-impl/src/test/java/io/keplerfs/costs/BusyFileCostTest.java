package io.keplerfs.costs;

import static io.keplerfs.cluster.rpc.MessageKind.ACCEPT;
import static io.keplerfs.cluster.rpc.MessageKind.PREPARE;
import static io.keplerfs.cluster.rpc.MessageKind.QUERY;
import static io.keplerfs.cluster.rpc.MessageKind.RECALL;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.VirtualCluster;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the requests to three owners when each write brings its own id, as those of a remote client do. */
@Tag("long")
class BusyFileCostTest {
    private static final String KEY = "log";
    private static final int CALLS = 256;

    /** For background work, and for the few rounds in which the writes of a busy file move to another owner. */
    private static final int SETTLING = CALLS / 2;

    private final VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);
    private final Bucket bucket = cluster.node(1).bucket();
    private FileInfo newest = cluster.put(1, KEY, new byte[0]);
    private int ids;
    private int ownPromises;

    private PutOptions withId() {
        return PutOptions.defaults().withVersion(VersionId.notBefore(cluster.millis(), ++ids));
    }

    private static InputStream oneByte() {
        return new ByteArrayInputStream(new byte[1]);
    }

    private CompletableFuture<FileInfo> append(PutOptions options) {
        return ((AsyncAppends) bucket).appendAsync(KEY, oneByte(), options, AsyncAppends.Guard.OPEN);
    }

    /** Counts the second of two runs. */
    private Multiset<MessageKind> requests(int callers, Supplier<CompletableFuture<?>> call) {
        // For a second after an unconditional put, the value cannot prove that an id is new.
        cluster.pass(Duration.ofMillis(1100));
        run(callers, call);
        Multiset<MessageKind> requests = EnumMultiset.create(MessageKind.class);
        cluster.network.courier((from, to, kind) -> {
            requests.add(kind);
            if (kind == PREPARE && from.equals(to)) {
                ownPromises++;
            }
            return 0;
        });
        run(callers, call);
        return requests;
    }

    /** Each caller makes its next call when the one before has ended. */
    private void run(int callers, Supplier<CompletableFuture<?>> call) {
        cluster.await(CompletableFuture.allOf(Stream.generate(() -> inARow(CALLS / callers, call))
                .limit(callers)
                .toArray(CompletableFuture<?>[]::new)));
    }

    private static CompletableFuture<?> inARow(int calls, Supplier<CompletableFuture<?>> call) {
        return calls == 0 ? completedFuture(null) : call.get().thenCompose(done -> inARow(calls - 1, call));
    }

    /** Checks that the calls took one accept round each at most, and that hardly any took a prepare round. */
    private static void assertCosts(Multiset<MessageKind> requests, int readsPerCall) {
        assertThat(requests.count(RECALL)).as("%s", requests).isZero();
        assertThat(requests.count(ACCEPT)).as("%s", requests).isBetween(3, 3 * CALLS + SETTLING);
        assertThat(requests.count(PREPARE)).as("%s", requests).isLessThanOrEqualTo(SETTLING);
        assertThat(requests.count(QUERY)).as("%s", requests).isLessThanOrEqualTo(3 * readsPerCall * CALLS + SETTLING);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 32, 128})
    void anAppendCostsOneReadAndOneAcceptHoweverManyWait(int callers) {
        assertCosts(requests(callers, () -> append(withId())), 1);
    }

    /**
     * A proxy may repeat a put, and an owner that has missed it would accept it over later writes. So the node promises the ballot to
     * itself first, once for each put. That request does not leave the node.
     */
    @Test
    void aPutCostsOneOwnPromiseAndOneAccept() {
        Multiset<MessageKind> requests = requests(1, () -> bucket.putAsync(KEY, oneByte(), withId()));

        requests.remove(PREPARE, Math.min(ownPromises, CALLS));
        assertCosts(requests, 0);
    }

    @Test
    void putsThatWaitShareTheirPromises() {
        assertCosts(requests(32, () -> bucket.putAsync(KEY, oneByte(), withId())), 0);
    }

    /** An owner reads its own ballot before it sends a delta. */
    @ParameterizedTest
    @ValueSource(ints = {1, 32})
    void aPutThatKeepsVersionsCostsOneAccept(int callers) {
        cluster.await(
                cluster.node(1).cluster.changeBucketAsync(bucket.name(), old -> old.withVersioning(Versioning.ON)));

        assertCosts(requests(callers, () -> bucket.putAsync(KEY, oneByte(), withId())), 1);
    }

    @Test
    void aPutOnOneVersionCostsOneAccept() {
        assertCosts(
                requests(
                        1,
                        () -> bucket.putAsync(KEY, oneByte(), withId().withIfMatch(newest.etag()))
                                .thenAccept(written -> newest = written)),
                0);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 32})
    void aPutOnAnyVersionCostsOneAcceptHoweverManyWait(int callers) {
        assertCosts(requests(callers, () -> bucket.putAsync(KEY, oneByte(), withId().withIfPresent())), 0);
    }

    @Test
    void aGetCostsOneRead() {
        Multiset<MessageKind> requests = requests(1, () -> bucket.snapshotAsync(KEY, GetOptions.defaults()));

        assertThat(requests.count(QUERY)).isBetween(2 * CALLS, 3 * CALLS);
        assertThat(requests.elementSet()).doesNotContain(PREPARE, ACCEPT, RECALL);
    }
}
