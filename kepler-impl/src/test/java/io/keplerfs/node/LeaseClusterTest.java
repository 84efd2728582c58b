package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.lock.file.LeaseFile;
import io.keplerfs.lock.file.LeaseRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests leases of embedded and remote holders that compete for the same lock. */
@Tag("long")
class LeaseClusterTest {
    private static final LeaseOptions ONCE =
            LeaseOptions.of("test", Duration.ofSeconds(10)).withPatience(Duration.ZERO);
    private static final LeaseOptions PATIENT = ONCE.withPatience(Duration.ofMinutes(1));

    private KeplerNode node;
    private KeplerCluster remote;
    private Bucket here;
    private Bucket there;

    @BeforeEach
    void startOneNodeWithAGateway() throws Exception {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build());
        remote = KeplerCluster.connect("http://127.0.0.1:" + node.address().httpPort());
        here = node.cluster().createBucket("locks");
        there = remote.bucket("locks");
    }

    @AfterEach
    void close() {
        remote.close();
        node.close();
    }

    @Test
    void tokensKeepRisingInABucketThatWasCreatedAnew() throws Exception {
        Lease old = Lease.acquire(here, "lock", ONCE);
        old.release();
        long releasedMillis = here.find("lock").orElseThrow().modifiedAt().toEpochMilli();
        here.delete("lock");
        node.cluster().deleteBucket("locks");
        await().until(() -> System.currentTimeMillis() > releasedMillis);
        node.cluster().createBucket("locks");

        assertThat(Lease.acquire(there, "lock", ONCE).token()).isGreaterThan(old.token());
    }

    /** A merge or a forced view can leave the lock file of one past beside a protected file of another. */
    @Test
    void aLockFileWithLowTokensOvertakesTheTokensThatWereIssuedElsewhere() throws Exception {
        Lease elsewhere = Lease.acquire(here, "other lock", ONCE);
        LeaseRecord low = new LeaseRecord(3, ONCE.ttl(), "earlier", Optional.empty());
        here.put("lock", new byte[0], LeaseFile.of(here, "lock", ONCE.ttl()).options(low));

        assertThat(Lease.acquire(there, "lock", ONCE).token()).isGreaterThanOrEqualTo(elsewhere.token());
    }

    @Test
    void embeddedAndRemoteHoldersFollowEachOtherWithRisingTokens() throws Exception {
        Lease first = Lease.acquire(here, "lock", ONCE);
        assertThatThrownBy(() -> Lease.acquire(there, "lock", ONCE)).isInstanceOf(PreconditionFailedException.class);
        first.renew();
        assertThat(first.release()).isTrue();

        Lease second = Lease.acquire(there, "lock", ONCE);
        assertThat(second.token()).isGreaterThan(first.token());
        second.renew();
        second.release();
        here.delete("lock");

        long last = second.token();
        for (int holder = 0; holder < 2; holder++) {
            try (Lease next = Lease.acquire(there, "lock", ONCE)) {
                assertThat(next.token()).isGreaterThan(last);
                last = next.token();
            }
        }
    }

    @Test
    void onlyOneOfManyHoldersHasTheLeaseAndEachHasItsOwnToken() throws Exception {
        List<CompletableFuture<Long>> rivals = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            Bucket bucket = i % 2 == 0 ? here : there;
            rivals.add(CompletableFuture.supplyAsync(() -> {
                try (Lease lease = Lease.acquire(bucket, "contended", PATIENT)) {
                    bucket.put("file", new byte[0], PutOptions.defaults().withFencingToken(lease.token()));
                    return lease.token();
                } catch (Exception failure) {
                    throw new AssertionError(failure);
                }
            }));
        }

        assertThat(rivals).map(CompletableFuture::join).doesNotHaveDuplicates();
    }
}
