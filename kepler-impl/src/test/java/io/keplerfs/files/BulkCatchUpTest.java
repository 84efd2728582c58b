package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The third node returns, and gets the files that it has missed from the hints of the first. No comparison runs. */
@Tag("long")
class BulkCatchUpTest {
    private VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);
    private final Multiset<MessageKind> requests = EnumMultiset.create(MessageKind.class);
    private List<String> keys = List.of();

    private static RegisterKey register(String key) {
        return BucketRecord.UNRECORDED.withShards(BucketRecord.SPREAD_SHARDS).registerOf(VirtualCluster.BUCKET, key);
    }

    private RegisterRow row(int node, String key) {
        return cluster.look(node, tables -> tables.register(register(key)));
    }

    private NodeId third() {
        return cluster.node(3).id();
    }

    private void put(int node, String key, int size) {
        cluster.await(cluster.node(node).bucket().putAsync(key, new byte[size]));
    }

    private void miss(int files, int size) {
        cluster.node(1).inlineBytes = size;
        cluster.node(1).restart();
        cluster.pass(Duration.ofSeconds(1));
        cluster.isolate(3);
        keys = IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "file-" + i)
                .filter(key ->
                        cluster.node(1).views.ownersOf(register(key)).owners().contains(third()))
                .limit(files)
                .toList();
        // Random bytes are not compressed.
        byte[] content = new byte[size];
        new Random(1).nextBytes(content);
        keys.forEach(key -> cluster.await(cluster.node(1).bucket().putAsync(key, content)));
    }

    private void comeBack(Courier courier) {
        cluster.network.courier((from, to, kind) -> {
            requests.add(kind, from.equals(to) ? 0 : 1);
            return courier.delayMillis(from, to, kind);
        });
        cluster.network.heal();
    }

    private void assertCaughtUp() {
        for (int seconds = 0; seconds < 120 && cluster.look(1, Store.Snapshot::queued) > 0; seconds++) {
            cluster.pass(Duration.ofSeconds(1));
        }
        assertThat(cluster.look(1, Store.Snapshot::queued)).isZero();
        for (String key : keys) {
            RegisterRow own = row(3, key);
            assertThat(own.accepted().isZero()).as(key).isFalse();
            for (int node = 1; node <= cluster.nodes.size(); node++) {
                RegisterRow other = row(node, key);
                assertThat(own.accepted()).as(key).isGreaterThanOrEqualTo(other.accepted());
                if (own.accepted().equals(other.accepted())) {
                    assertThat(own.value()).isEqualTo(other.value());
                }
            }
        }
    }

    @Test
    void threeThousandFilesTakeOneRequestForFifty() {
        miss(3_000, 4096);
        comeBack((from, to, kind) -> 0);

        assertCaughtUp();
        assertThat(requests).doesNotContain(MessageKind.ACCEPT, MessageKind.QUERY, MessageKind.LIST);
        assertThat(requests.count(MessageKind.BULK_QUERY) + requests.count(MessageKind.BULK_ACCEPT))
                .isBetween(24, 60);
    }

    @Test
    void aNodeThatOwnsFewOfTheFilesFetchesThemInBulkToo() {
        cluster = new VirtualCluster(12, FormatLevel.NEWEST);
        miss(500, 1000);
        comeBack((from, to, kind) -> 0);

        assertCaughtUp();
        assertThat(requests).doesNotContain(MessageKind.ACCEPT, MessageKind.QUERY, MessageKind.LIST);
        assertThat(requests.count(MessageKind.BULK_QUERY) + requests.count(MessageKind.BULK_ACCEPT))
                .isLessThan(50);
    }

    @Test
    void filesThatNoMessageHoldsTogetherGoInPortions() {
        miss(100, 60_000);
        comeBack((from, to, kind) -> 0);

        assertCaughtUp();
        assertThat(requests).doesNotContain(MessageKind.ACCEPT);
        assertThat(requests.count(MessageKind.BULK_ACCEPT)).isEqualTo(13);
    }

    @Test
    void singleDeliveriesOfLargeInlineFilesHoldNoMoreBytesThanThoseOfMediumOnes() {
        miss(70, 250_000);
        List<Long> sentNanos = new ArrayList<>();
        comeBack((from, to, kind) -> {
            if (kind == MessageKind.ACCEPT) {
                sentNanos.add(cluster.loop.nowNanos());
                return 1000;
            }
            return kind == MessageKind.BULK_QUERY ? Courier.LOST : 0;
        });

        assertCaughtUp();
        assertThat(sentNanos).hasSizeGreaterThanOrEqualTo(70);
        for (int i = 16; i < sentNanos.size(); i++) {
            assertThat(sentNanos.get(i) - sentNanos.get(i - 16)).isGreaterThan(900_000_000);
        }
    }

    @Test
    void aDeleteArrivesInPlaceOfItsFile() {
        miss(5, 5);
        cluster.delete(1, keys.get(0));
        comeBack((from, to, kind) -> 0);

        assertCaughtUp();
        assertThat(RegisterValue.decode(row(3, keys.get(0)).value()).absent()).isTrue();
        assertThat(requests).doesNotContain(MessageKind.ACCEPT);
    }

    @Test
    void aHintStaysUntilAMajorityHasToldItsBallots() {
        cluster = new VirtualCluster(6, FormatLevel.NEWEST);
        miss(20, 5);
        comeBack((from, to, kind) -> kind == MessageKind.BULK_QUERY && !to.equals(third()) ? Courier.LOST : 0);

        assertCaughtUp();
    }

    @Test
    void aValueThatIsReplacedMeanwhileNeverArrivesUnderTheOldBallot() {
        miss(5, 5);
        String key = keys.get(0);
        RegisterRow old = row(1, key);
        comeBack((from, to, kind) -> {
            if (kind == MessageKind.ACCEPT && to.equals(third())) {
                return Courier.LOST;
            }
            return kind == MessageKind.BULK_QUERY && to.equals(third()) ? 1_000 : 0;
        });
        cluster.until(() -> requests.contains(MessageKind.BULK_QUERY));
        cluster.pass(Duration.ofMillis(100));
        put(2, key, 6);
        cluster.pass(Duration.ofMillis(1_200));

        assertThat(row(3, keys.get(1)).accepted().isZero()).isFalse();
        assertThat(row(3, key).accepted()).isNotEqualTo(old.accepted());
        comeBack((from, to, kind) -> 0);
        assertCaughtUp();
    }

    @Test
    void aRegisterWithAHigherPromiseGetsARoundOfItsOwnAndHoldsUpNoOther() {
        miss(5, 5);
        String key = keys.get(0);
        Ballot promised = new Ballot(row(1, key).accepted().time() + 1, third());
        cluster.await(cluster.node(3).store().write(tables -> {
            tables.putRegister(new RegisterRow(register(key), promised, Ballot.ZERO, new byte[0], new byte[0], false));
            return true;
        }));
        comeBack((from, to, kind) -> 0);

        assertCaughtUp();
        assertThat(row(3, key).accepted()).isGreaterThan(promised);
        assertThat(requests.count(MessageKind.BULK_ACCEPT)).isOne();
    }

    @Test
    void filesArriveOneByOneIfEveryBulkMessageIsTooSlow() {
        miss(200, 5);
        comeBack((from, to, kind) -> kind == MessageKind.BULK_ACCEPT ? Courier.LOST : 0);

        assertCaughtUp();
        assertThat(requests.count(MessageKind.BULK_ACCEPT)).isEqualTo(4);
    }

    @Test
    void aBulkMessageThatFailsOnceIsSentAgain() {
        miss(200, 5);
        comeBack((from, to, kind) -> kind == MessageKind.BULK_ACCEPT && requests.count(kind) == 1 ? Courier.LOST : 0);

        assertCaughtUp();
        assertThat(requests).doesNotContain(MessageKind.ACCEPT, MessageKind.QUERY);
    }

    @Test
    void anOwnerRefusesAcceptsOfAnotherStage() {
        miss(1, 5);
        RegisterRow row = row(1, keys.get(0));
        long earlier = cluster.node(3).views.ownersOf(row.key()).stage() - 1;
        var request = MessageKind.BULK_ACCEPT
                .request()
                .int64(earlier)
                .list(
                        List.of(row),
                        (out, one) ->
                                out.register(one.key()).ballot(one.accepted()).bytes(one.value()));

        cluster.await(cluster.node(3).rpc.ask(third(), request, Duration.ofSeconds(1), WireReader::u8));

        assertThat(row(3, keys.get(0)).accepted().isZero()).isTrue();
    }
}
