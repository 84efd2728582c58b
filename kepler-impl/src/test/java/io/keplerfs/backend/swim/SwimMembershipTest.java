package io.keplerfs.backend.swim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.base.net.Lobby;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.Network;
import io.keplerfs.values.NodeAddress;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the membership on real sockets of this machine. */
@Timeout(value = 3, threadMode = Timeout.ThreadMode.SEPARATE_THREAD, unit = java.util.concurrent.TimeUnit.MINUTES)
@Tag("long")
class SwimMembershipTest {
    private static final Optional<UUID> ONE = Optional.of(new UUID(1, 1));
    private static final Optional<UUID> OTHER = Optional.of(new UUID(2, 2));

    private final AtomicLong skippedNanos = new AtomicLong();
    private final List<LoopbackNode> nodes = new ArrayList<>();

    @AfterEach
    void allThreadsEnd() {
        for (LoopbackNode node : nodes) {
            node.close();
            eventually(() -> node.threads.stream().noneMatch(Thread::isAlive));
        }
    }

    // ---- one cluster

    @Test
    void anIdleMemberWhoseSeedsAreAddressesKeepsThreeThreads() throws Exception {
        LoopbackNode one = node(1, 1, ONE);
        one.start("", List.of(one.seed()), Network.LAN);
        eventually(() -> one.threads.size() > 3);

        eventually(() -> one.threads.stream().filter(Thread::isAlive).count() == 3);
    }

    @Test
    void fiveNodesAgreeOnADeathALeaveAndAReturn() throws Exception {
        List<LoopbackNode> five = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            five.add(node(i, 1, ONE));
        }
        List<String> seeds = five.stream().map(LoopbackNode::seed).toList();
        List<LoopbackNode> order = new ArrayList<>(five);
        Collections.shuffle(order, new Random(3));
        order.forEach(node -> node.start("a secret of five", seeds));
        eventually(() -> five.stream().allMatch(node -> sees(node, five, MemberState.ALIVE)));

        LoopbackNode killed = five.get(1);
        killed.close();
        List<LoopbackNode> four = List.of(five.get(0), five.get(2), five.get(3), five.get(4));
        eventually(() -> four.stream().allMatch(node -> node.believes(killed, MemberState.DEAD)));

        LoopbackNode leaver = five.get(2);
        leaver.membership.leave(Duration.ofSeconds(20));
        leaver.close();
        List<LoopbackNode> three = List.of(five.get(0), five.get(3), five.get(4));
        eventually(() -> three.stream().allMatch(node -> node.believes(leaver, MemberState.LEFT)));

        LoopbackNode again = node(1, 2, ONE).start("a secret of five", seeds);
        List<LoopbackNode> four2 = List.of(five.get(0), five.get(3), five.get(4), again);
        eventually(() -> four2.stream().allMatch(node -> sees(node, four2, MemberState.ALIVE)));
    }

    @Test
    void twoClustersThatFindEachOtherMeetButDoNotMix() throws Exception {
        LoopbackNode one = node(1, 1, ONE).start("", List.of());
        LoopbackNode other = node(2, 1, OTHER).start("", List.of(one.seed()));

        eventually(() -> one.met.contains(other.self.id()) && other.met.contains(one.self.id()));

        assertThat(one.membership.members()).containsExactly(one.self);
        assertThat(other.membership.members()).containsExactly(other.self);
    }

    @Test
    void aNodeThatChangesItsClusterJoinsTheNewOneAndLeavesTheOld() throws Exception {
        LoopbackNode one = node(1, 1, ONE).start("", List.of());
        LoopbackNode mate = node(2, 1, ONE).start("", List.of(one.seed()));
        LoopbackNode other = node(3, 1, OTHER).start("", List.of(one.seed()));
        eventually(() -> one.believes(mate, MemberState.ALIVE));

        one.cluster = OTHER;
        one.membership.cardChanged();

        eventually(() -> one.believes(other, MemberState.ALIVE) && other.believes(one, MemberState.ALIVE));
        assertThat(one.membership.members()).extracting(MemberInfo::id).doesNotContain(mate.self.id());
        eventually(() -> mate.believes(one, MemberState.DEAD));
        assertThat(one.membership.counters().foreign.sum()).isPositive();
    }

    /** Such a node may have lost its disk, and with it the cluster and the other addresses. */
    @Test
    void aNodeGreetsAClusterThatCallsAnEarlierNodeAtItsAddress() throws Exception {
        LoopbackNode one = node(1, 1, ONE).start("the right secret", List.of());
        LoopbackNode replacement = node(2, 1, Optional.empty()).start("the right secret", List.of());
        Seal seal = new Seal(Keyring.of("the right secret"), new Random(9));
        GossipMessage call = new GossipMessage.Ping(one.self, 1, NumberedMembers.id(3), List.of());

        // UDP may lose packets.
        try (DatagramSocket socket = new DatagramSocket()) {
            eventually(() -> {
                byte[] bytes = seal.wrap(ONE, GossipCodec.encode(call));
                socket.send(
                        new DatagramPacket(bytes, bytes.length, InetAddress.getLoopbackAddress(), replacement.port()));
                return replacement.met.contains(one.self.id());
            });
        }
    }

    @Test
    void anotherSecretIsCountedAndNeverMixes() throws Exception {
        LoopbackNode one = node(1, 1, ONE).start("the right secret", List.of());
        LoopbackNode other = node(2, 1, ONE).start("a wrong secret", List.of(one.seed()));

        eventually(() -> one.membership.counters().brokenSeals.sum() > 1
                && other.membership.counters().exchangesFailed.sum() > 1);

        assertThat(one.membership.members()).containsExactly(one.self);
        assertThat(other.membership.members()).containsExactly(other.self);
        assertThat(other.met).isEmpty();
    }

    @Test
    void aSecretIsChangedOnThreeNodesWithoutARefusal() throws Exception {
        List<LoopbackNode> three = List.of(node(1, 1, ONE), node(2, 1, ONE), node(3, 1, ONE));
        List<String> seeds = three.stream().map(LoopbackNode::seed).toList();
        three.forEach(node -> node.start("the first secret", seeds));
        eventually(() -> three.stream().allMatch(node -> sees(node, three, MemberState.ALIVE)));

        for (Keyring step : List.of(
                new Keyring(List.of("the first secret", "the next secret")),
                new Keyring(List.of("the next secret", "the first secret")),
                Keyring.of("the next secret"))) {
            for (LoopbackNode node : three) {
                node.membership.use(step);
                long before = packetsReceived(three);
                eventually(() -> packetsReceived(three) > before + 30);
            }
        }

        for (LoopbackNode node : three) {
            TrafficCounters seen = node.membership.counters();
            assertThat(seen.brokenSeals.sum() + seen.replayed.sum() + seen.malformed.sum())
                    .as("%s", node.membership.report())
                    .isZero();
            assertThat(sees(node, three, MemberState.DEAD)).isFalse();
        }
    }

    private static long packetsReceived(List<LoopbackNode> nodes) {
        return nodes.stream()
                .mapToLong(node -> node.membership.counters().packetsReceived.sum())
                .sum();
    }

    @Test
    void aPacketThatIsSentAgainIsCountedAndDropped() throws Exception {
        LoopbackNode one = node(1, 1, ONE).start("the right secret", List.of());
        Seal seal = new Seal(Keyring.of("the right secret"), new Random(9));
        byte[] packet =
                seal.wrap(ONE, GossipCodec.encode(new GossipMessage.Gossip(NumberedMembers.member(9), List.of())));
        byte[] huge = new byte[GossipCodec.MAX_PACKET_BYTES + 1];

        // UDP may lose packets, so they are sent until they are counted.
        try (DatagramSocket stranger = new DatagramSocket()) {
            eventually(() -> {
                for (byte[] bytes : List.of(packet, huge)) {
                    stranger.send(
                            new DatagramPacket(bytes, bytes.length, InetAddress.getLoopbackAddress(), one.port()));
                }
                return one.membership.counters().replayed.sum() >= 2
                        && one.membership.counters().oversized.sum() >= 1;
            });
        }
        assertThat(one.membership.counters().brokenSeals.sum()).isZero();
    }

    @Test
    void aMessageThatIsNotAllowedOnAConnectionIsCountedAndEndsIt() throws Exception {
        LoopbackNode one = node(1, 1, ONE).start("", List.of());
        byte[] news = new Seal(Keyring.NONE, new Random(9))
                .wrap(ONE, GossipCodec.encode(new GossipMessage.Gossip(NumberedMembers.member(9), List.of())));

        for (int announced : new int[] {news.length, Integer.MAX_VALUE, -1}) {
            try (Socket stranger = connect(one)) {
                stranger.getOutputStream()
                        .write(ByteBuffer.allocate(4 + news.length)
                                .putInt(announced)
                                .put(news)
                                .array());
                assertThat(endOf(stranger)).isTrue();
            }
        }

        assertThat(one.membership.counters().malformed.sum()).isEqualTo(2);
        assertThat(one.membership.counters().oversized.sum()).isEqualTo(1);
        assertThat(one.membership.members()).containsExactly(one.self);
    }

    @Test
    void namesAreLookedUpForPacketsAndForConnections() throws Exception {
        LoopbackNode one = node(1, 1, ONE);
        MemberInfo named = new MemberInfo(
                one.self.id(), "named", "", 1, new NodeAddress("localhost", 0, one.port(), 0), 1, MemberState.ALIVE);
        one.self(named).start("", List.of("localhost:" + one.port()));
        LoopbackNode two = node(2, 1, ONE).start("", List.of("localhost:" + one.port()));

        eventually(() -> two.believes(one, MemberState.ALIVE) && one.believes(two, MemberState.ALIVE));
        long sent = two.membership.counters().packetsSent.sum();
        // On a busy machine a member may be suspect for a moment.
        eventually(
                () -> two.membership.counters().packetsSent.sum() > sent + 10 && two.believes(one, MemberState.ALIVE));
    }

    // ---- strangers at the port

    @Test
    void garbageAtEitherPortIsCountedAndHarmless() throws Exception {
        LoopbackNode one = node(1, 1, ONE).start("", List.of());
        Random random = new Random(5);
        try (DatagramSocket stranger = new DatagramSocket()) {
            // The operating system may drop packets, so they are sent until enough are counted.
            eventually(() -> {
                for (int i = 0; i < 500; i++) {
                    byte[] bytes = garbage(random, 2000);
                    stranger.send(
                            new DatagramPacket(bytes, bytes.length, InetAddress.getLoopbackAddress(), one.port()));
                }
                return one.membership.counters().malformed.sum() > 100;
            });
        }
        long counted = one.membership.counters().malformed.sum();
        for (int i = 0; i < 100; i++) {
            try (Socket stranger = connect(one)) {
                byte[] bytes = garbage(random, 300);
                stranger.getOutputStream()
                        .write(ByteBuffer.allocate(4 + bytes.length)
                                .putInt(i % 3 == 0 ? random.nextInt() : bytes.length)
                                .put(bytes)
                                .array());
            } catch (IOException closedOnUs) {
                // The node may close the connection before all bytes are written.
            }
        }

        eventually(() -> one.membership.counters().malformed.sum() > counted);
        LoopbackNode two = node(2, 1, ONE).start("", List.of(one.seed()));
        eventually(() -> two.believes(one, MemberState.ALIVE) && one.believes(two, MemberState.ALIVE));
    }

    /** Half of the arrays begin like an envelope, to pass the first check. */
    private static byte[] garbage(Random random, int most) {
        byte[] bytes = new byte[1 + random.nextInt(most)];
        random.nextBytes(bytes);
        if (random.nextBoolean() && bytes.length > 5) {
            bytes[0] = Seal.MAGIC;
            bytes[1] = Seal.VERSION;
            Arrays.fill(bytes, 2, 6, (byte) 0);
        }
        return bytes;
    }

    @Test
    void silentConnectionsAreFewKeepNoNodeOutAndEndAtTheirDeadline() throws Exception {
        LoopbackNode one = node(1, 1, ONE).start("", List.of());
        List<Socket> silent = new ArrayList<>();
        try {
            for (int i = 0; i < Lobby.CAPACITY + 24; i++) {
                silent.add(connect(one));
            }
            eventually(() -> one.membership.counters().overloaded.sum() >= 24);
            assertThat(one.threads.stream().filter(Thread::isAlive)).hasSizeLessThanOrEqualTo(3 + 8);
            LoopbackNode two = node(2, 1, ONE).start("", List.of(one.seed()));
            eventually(() -> two.believes(one, MemberState.ALIVE));

            skippedNanos.addAndGet(Duration.ofSeconds(11).toNanos());

            for (Socket socket : silent) {
                assertThat(endOf(socket)).isTrue();
            }
            assertThat(one.membership.counters().overdue.sum()).isPositive();
        } finally {
            for (Socket socket : silent) {
                socket.close();
            }
        }
    }

    @Test
    void aLongMessageIsRefusedAtItsFirstPieceIfThatIsForgedOrRepeated() throws Exception {
        LoopbackNode one = node(1, 1, ONE).start("the right secret", List.of());
        byte[] sealed = new Seal(Keyring.of("the right secret"), new Random(9)).wrap(ONE, new byte[100_000]);
        byte[] forged = sealed.clone();
        forged[100] ^= 1;

        assertThat(answerLength(one, forged, Seal.START_BYTES)).isZero();
        assertThat(one.membership.counters().brokenSeals.sum()).isOne();
        // The seal is good, so the node reads to the end and finds that zeros are no message.
        assertThat(answerLength(one, sealed, sealed.length)).isZero();
        assertThat(one.membership.counters().malformed.sum()).isOne();
        assertThat(answerLength(one, sealed, Seal.START_BYTES)).isZero();
        assertThat(one.membership.counters().replayed.sum()).isOne();
    }

    private static int answerLength(LoopbackNode node, byte[] envelope, int sentBytes) throws IOException {
        try (Socket socket = connect(node)) {
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(4 + sentBytes)
                            .putInt(envelope.length)
                            .put(envelope, 0, sentBytes)
                            .array());
            return new DataInputStream(socket.getInputStream()).readInt();
        }
    }

    private static Socket connect(LoopbackNode node) throws IOException {
        Socket socket = new Socket();
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), node.port()), 5000);
        return socket;
    }

    private static boolean endOf(Socket socket) throws IOException {
        try {
            return socket.getInputStream().read() == -1;
        } catch (java.net.SocketException reset) {
            return true;
        }
    }

    // ---- edges of its life

    @Test
    void aPortInUseIsReportedWithTheSettingToChange() throws Exception {
        LoopbackNode one = node(1, 1, ONE);
        SwimMembership second = new SwimMembership(System::nanoTime, new SecureRandom(), Optional.empty());

        assertThatThrownBy(() -> second.bind("127.0.0.1", one.port()))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("127.0.0.1:" + one.port())
                .hasMessageContaining("GOSSIP_PORT");
        assertThatThrownBy(() -> second.bind("no-such-host.invalid", 0))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("no-such-host.invalid");
    }

    @Test
    void anIllegalMemberIsRefusedAtTheStart() throws Exception {
        LoopbackNode one = node(1, 1, ONE);
        MemberInfo heavy = new MemberInfo(one.self.id(), "heavy", "", 500, one.self.address(), 1, MemberState.ALIVE);

        assertThatThrownBy(() -> one.self(heavy).start("", List.of()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("500");
    }

    @Test
    void aHostThatThrowsDoesNotStopTheMembership() throws Exception {
        LoopbackNode one = node(1, 1, ONE);
        one.onChange = () -> {
            throw new IllegalStateException("a bug in the host, planted by this test");
        };
        one.start("", List.of());
        LoopbackNode two = node(2, 1, ONE).start("", List.of(one.seed()));

        eventually(() -> two.believes(one, MemberState.ALIVE) && one.believes(two, MemberState.ALIVE));
    }

    @Test
    void theHostMayCloseItFromACallback() throws Exception {
        LoopbackNode one = node(1, 1, ONE);
        one.onChange = one.membership::close;

        one.start("", List.of());

        eventually(() -> one.threads.stream().noneMatch(Thread::isAlive));
    }

    @Test
    void leavingAClosedMembershipReturnsAtOnce() throws Exception {
        LoopbackNode one = node(1, 1, ONE).start("", List.of());
        one.close();
        eventually(() -> one.threads.stream().noneMatch(Thread::isAlive));
        long waitsBefore = waitsOfThisThread();

        one.membership.leave(Duration.ofSeconds(10));

        assertThat(waitsOfThisThread()).as("waits of the caller").isEqualTo(waitsBefore);
    }

    /** Counts each sleep and each wait, however short. A busy machine adds none. */
    private static long waitsOfThisThread() {
        return ManagementFactory.getThreadMXBean()
                .getThreadInfo(Thread.currentThread().getId())
                .getWaitedCount();
    }

    // ---- helpers of this story

    private LoopbackNode node(int number, long incarnation, Optional<UUID> cluster) throws IOException {
        LoopbackNode node =
                new LoopbackNode(number, incarnation, cluster, () -> System.nanoTime() + skippedNanos.get());
        nodes.add(node);
        return node;
    }

    private static boolean sees(LoopbackNode node, List<LoopbackNode> others, MemberState state) {
        return others.stream().allMatch(other -> node.believes(other, state));
    }

    private static void eventually(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(60)).until(condition);
    }
}
