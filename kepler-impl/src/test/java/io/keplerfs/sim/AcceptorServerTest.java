package io.keplerfs.sim;

import static io.keplerfs.sim.SimCluster.bytes;
import static io.keplerfs.sim.SimCluster.id;
import static io.keplerfs.sim.SimCluster.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.AcceptorServer;
import io.keplerfs.cluster.register.OwnershipStageGate;
import io.keplerfs.cluster.register.ReplacedValueListener;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.sim.SimNetwork.Weather;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class AcceptorServerTest {
    private static final int PROMISED = 1;
    private static final int STALE = 4;
    private static final int BEHIND = 5;
    private static final int UNFIT = 6;

    private final SimLoop loop = new SimLoop(1);
    private final SimNetwork network = new SimNetwork(loop, Weather.FINE);
    private final SimProcess owner = new SimProcess(loop, 0);
    private final SimStore store = new SimStore(loop, id(1), 1_000_000, Set.of(), row -> {});
    private final Rpc ownerRpc = network.attach(id(1), owner);
    private final Rpc caller = network.attach(id(2), new SimProcess(loop, 0));
    private final List<String> ahead = new ArrayList<>();

    AcceptorServerTest() {
        OwnershipStageGate gate = new OwnershipStageGate() {
            @Override
            public long stage(Store.Snapshot transaction) {
                return transaction
                        .setting("stage")
                        .map(value -> (long) value[0])
                        .orElse(0L);
            }

            @Override
            public void peerIsAhead(NodeId peer, long stage) {
                ahead.add(peer + " " + stage);
            }
        };
        new AcceptorServer(
                        ownerRpc,
                        store,
                        gate,
                        ReplacedValueListener.IGNORED,
                        (anyKey, anyValue) -> false,
                        Optional.empty())
                .start();
        enter(6);
    }

    private CompletableFuture<Boolean> enter(int stage) {
        return store.write(transaction -> {
            transaction.putSetting("stage", new byte[] {(byte) stage});
            return true;
        });
    }

    private WireReader answer(byte[] request) {
        Message message = Message.of(java.nio.ByteBuffer.wrap(request));
        CompletableFuture<Message> answer = caller.call(id(1), Lane.CONTROL, message, Duration.ofSeconds(5));
        loop.runUntil(answer::isDone, Duration.ofSeconds(10));
        return new WireReader(answer.join().head());
    }

    private byte[] prepare(long stage, String bucket, long millis) {
        return prepare(stage, new RegisterKey(bucket, 0, "k"), millis);
    }

    private byte[] prepare(long stage, RegisterKey key, long millis) {
        return new WireWriter()
                .u8(MessageKind.PREPARE.code())
                .int64(stage)
                .register(key)
                .ballot(new Ballot(millis << 16, id(2)))
                .version(version(1))
                .toBytes();
    }

    @Test
    void aRequestOfAnotherStageIsNotActedOn() {
        WireReader old = answer(prepare(5, "photos", owner.wallMillis()));
        assertThat(old.u8()).isEqualTo(STALE);
        assertThat(old.int64()).isEqualTo(6);
        assertThat(ahead).isEmpty();

        WireReader early = answer(prepare(7, "photos", owner.wallMillis()));
        assertThat(early.u8()).isEqualTo(BEHIND);
        assertThat(early.int64()).isEqualTo(6);
        assertThat(ahead).containsExactly(id(2) + " 7");

        assertThat(store.onDisk(new RegisterKey("photos", 0, "k")).promised()).isEqualTo(Ballot.ZERO);
        assertThat(answer(prepare(6, "photos", owner.wallMillis())).u8()).isEqualTo(PROMISED);
    }

    @Test
    void aRegisterThatDecidesViewsKnowsNoStage() {
        RegisterKey next = new RegisterKey("$view", 0, "4");
        assertThat(answer(prepare(0, next, owner.wallMillis())).u8()).isEqualTo(PROMISED);
    }

    /** It may look for another cluster next, and can join none with a vote in its store. */
    @Test
    void aNodeThatKnowsNoViewDoesNotVoteAndAsksForTheView() {
        enter(0);
        assertThat(answer(prepare(8, new RegisterKey("$view", 0, "5"), owner.wallMillis()))
                        .u8())
                .isEqualTo(BEHIND);
        assertThat(ahead).containsExactly(id(2) + " 8");
    }

    /** It may have left the cluster that asks, and has then forgotten its votes there. */
    @Test
    void aNodeDoesNotVoteOnAViewBeforeItsOwn() {
        RegisterKey decided = new RegisterKey("$view", 0, "3");
        assertThat(answer(prepare(0, decided, owner.wallMillis())).u8()).isEqualTo(STALE);
    }

    @Test
    void anAcceptBehindTheEntryOfANewStageIsRefusedEvenBeforeTheEntryIsDurable() {
        loop.runUntil(() -> false, Duration.ofMillis(10));
        byte[] accept = new WireWriter()
                .u8(MessageKind.ACCEPT.code())
                .int64(6)
                .register(new RegisterKey("photos", 0, "k"))
                .ballot(new Ballot(owner.wallMillis() << 16, id(2)))
                .bytes(bytes(""))
                .ballot(Ballot.ZERO)
                .toBytes();
        Message message = Message.of(java.nio.ByteBuffer.wrap(accept));
        CompletableFuture<Boolean> entered = enter(7);
        CompletableFuture<Message> answer = ownerRpc.call(id(1), Lane.CONTROL, message, Duration.ofSeconds(5));
        assertThat(entered).isNotDone();
        loop.runUntil(answer::isDone, Duration.ofSeconds(10));

        assertThat(new WireReader(answer.join().head()).u8()).isEqualTo(STALE);
    }

    @Test
    void aBallotOfANodeWhoseClockIsYearsAheadIsPromised() {
        long years = Duration.ofDays(3_650).toMillis();

        assertThat(answer(prepare(6, "photos", owner.wallMillis() + years)).u8())
                .isEqualTo(PROMISED);
    }

    @Test
    void aMalformedRequestIsAnsweredNotSwallowed() {
        WireReader answer = answer(new byte[] {(byte) MessageKind.ACCEPT.code(), 1, 2, 3});

        assertThat(answer.u8()).isEqualTo(UNFIT);
        assertThat(answer.text()).contains("malformed ACCEPT");
    }
}
