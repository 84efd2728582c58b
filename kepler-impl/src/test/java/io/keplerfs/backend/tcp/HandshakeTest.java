package io.keplerfs.backend.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Peer;
import io.keplerfs.values.NodeId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
class HandshakeTest {
    private static final NodeId CALLER = new NodeId(new UUID(1, 1));
    private static final NodeId CALLED = new NodeId(new UUID(2, 2));
    private static final String SECRET = "correct horse battery";

    private final SecureRandom random = new SecureRandom();
    private final ByteArrayOutputStream saidByCaller = new ByteArrayOutputStream();
    private SocketChannel caller;
    private SocketChannel called;

    @BeforeEach
    void connect() throws IOException {
        try (ServerSocketChannel server = ServerSocketChannel.open()) {
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            caller = SocketChannel.open(server.getLocalAddress());
            called = server.accept();
        }
    }

    @AfterEach
    void disconnect() throws IOException {
        caller.close();
        called.close();
    }

    /** Runs both sides at once and returns the verified caller or the failures of both. */
    private Outcome greet(Handshake callerSide, NodeId meant, CalledSide calledSide) {
        CompletableFuture<Handshake.Caller> verified = CompletableFuture.supplyAsync(() -> {
            try {
                Handshake.Caller found = calledSide.receive(called);
                side(CALLED, "").welcome(found);
                return found;
            } catch (IOException failure) {
                throw new CompletionException(failure);
            }
        });
        Throwable callerFailure = null;
        try {
            callerSide.call(recorded(caller), () -> {}, new Peer(meant, "there", 1), Lane.BULK);
        } catch (IOException | MalformedMessageException failure) {
            callerFailure = failure;
        }
        Throwable calledFailure = verified.handle((found, failure) -> failure == null ? null : failure.getCause())
                .join();
        return new Outcome(calledFailure == null ? verified.join() : null, callerFailure, calledFailure);
    }

    private interface CalledSide {
        Handshake.Caller receive(ByteChannel channel) throws IOException;
    }

    private record Outcome(
            Handshake.@Nullable Caller verified,
            @Nullable Throwable callerFailure,
            @Nullable Throwable calledFailure) {}

    private static CalledSide called(Handshake side) {
        return channel -> RawPeer.receive(side, channel);
    }

    private Handshake side(NodeId id, String secret) {
        return new Handshake(id, () -> Keyring.of(secret), () -> RawPeer.IDENTITY, random);
    }

    @Test
    void twoNodesWithTheSameSecretKnowEachOther() {
        Outcome outcome = greet(side(CALLER, SECRET), CALLED, called(side(CALLED, SECRET)));

        assertThat(outcome.callerFailure()).isNull();
        assertThat(outcome.verified().id()).isEqualTo(CALLER);
        assertThat(outcome.verified().lane()).isEqualTo(Lane.BULK);
    }

    @Test
    void twoNodesWithoutASecretKnowEachOther() {
        Outcome outcome = greet(side(CALLER, ""), CALLED, called(side(CALLED, "")));

        assertThat(outcome.callerFailure()).isNull();
        assertThat(outcome.verified().id()).isEqualTo(CALLER);
    }

    @Test
    void anotherSecretIsRefusedAndBothSidesSayWhy() {
        Outcome outcome = greet(side(CALLER, "another secret"), CALLED, called(side(CALLED, SECRET)));

        assertThat(outcome.callerFailure())
                .isInstanceOf(GreetingRefusedException.class)
                .hasMessageContaining("CLUSTER_SECRET");
        assertThat(outcome.calledFailure())
                .isInstanceOf(GreetingRefusedException.class)
                .hasMessageContaining("CLUSTER_SECRET");
    }

    @Test
    void eachSideNeedsOnlyToKnowThePrimaryOfTheOther() {
        Handshake changed = new Handshake(
                CALLER, () -> new Keyring(List.of("the next secret", SECRET)), () -> RawPeer.IDENTITY, random);
        Handshake notYet = new Handshake(
                CALLED, () -> new Keyring(List.of(SECRET, "the next secret")), () -> RawPeer.IDENTITY, random);

        Outcome outcome = greet(changed, CALLED, called(notYet));

        assertThat(outcome.callerFailure()).isNull();
        assertThat(outcome.calledFailure()).isNull();
        assertThat(outcome.verified().hmacOfCalled()).isNotEqualTo(new byte[Greeting.HMAC_BYTES]);
    }

    @Test
    void aSecretOnOneSideOnlyIsRefusedAndBothSidesNameIt() {
        Outcome outcome = greet(side(CALLER, ""), CALLED, called(side(CALLED, SECRET)));

        assertThat(outcome.callerFailure()).hasMessageContaining("it has a cluster secret and this node has none");
        assertThat(outcome.calledFailure()).hasMessageContaining("it has no cluster secret and this node has one");
    }

    @Test
    void aSecretOnTheOtherSideOnlyIsRefusedToo() {
        Outcome outcome = greet(side(CALLER, SECRET), CALLED, called(side(CALLED, "")));

        assertThat(outcome.callerFailure()).hasMessageContaining("it has no cluster secret and this node has one");
        assertThat(outcome.calledFailure()).hasMessageContaining("it has a cluster secret and this node has none");
    }

    @Test
    void anotherNodeThanTheOneMeantIsRefusedByItsName() {
        NodeId meant = new NodeId(new UUID(3, 3));

        Outcome outcome = greet(side(CALLER, SECRET), meant, called(side(CALLED, SECRET)));

        assertThat(outcome.callerFailure())
                .isInstanceOf(OtherNodeException.class)
                .hasMessageContaining(CALLED.toString());
        assertThat(outcome.calledFailure()).hasMessageContaining(meant.toString());
    }

    @Test
    void aCalledNodeThatOnlyClaimsToKnowTheSecretIsRefused() {
        CalledSide pretender = socket -> {
            TlsChannel channel = TlsChannel.ofCalled(socket, RawPeer.IDENTITY);
            channel.handshake(RawPeer.opening(socket));
            channel.read(ByteBuffer.allocate(Greeting.HELLO_BYTES));
            channel.write(new Greeting.Challenge(
                            Greeting.VERSION, Greeting.Verdict.WELCOME, CALLED, new byte[Greeting.NONCE_BYTES])
                    .encode());
            ByteBuffer proof = ByteBuffer.allocate(Greeting.HMAC_BYTES);
            channel.read(proof);
            // The best that a stranger can do is to return the caller's own proof.
            return new Handshake.Caller(CALLER, Lane.BULK, new Handshake.Greeted(channel, ""), proof.array());
        };

        Outcome outcome = greet(side(CALLER, SECRET), CALLED, pretender);

        assertThat(outcome.callerFailure())
                .isInstanceOf(GreetingRefusedException.class)
                .hasMessageContaining("secret");
    }

    @Test
    void aRecordedGreetingIsRefused() throws Exception {
        assertThat(greet(side(CALLER, SECRET), CALLED, called(side(CALLED, SECRET)))
                        .callerFailure())
                .isNull();

        ByteChannel replay = scripted(saidByCaller.toByteArray());
        assertThatThrownBy(() -> called(side(CALLED, SECRET)).receive(replay))
                .isInstanceOf(GreetingRefusedException.class)
                .hasMessageContaining("TLS failed");
    }

    @Test
    void aCallerOfAnotherVersionIsToldTheVersionOfThisNode() throws Exception {
        byte[] hello = new Greeting.Hello(Lane.CONTROL, CALLER, CALLED, new byte[Greeting.NONCE_BYTES])
                .encode()
                .array();
        hello[4] = 9;
        hello[5] = 77;
        called.write(ByteBuffer.wrap(hello));

        assertThatThrownBy(() -> called(side(CALLED, "")).receive(caller)).hasMessageContaining("version 9");

        ByteBuffer challenge = ByteBuffer.allocate(Greeting.CHALLENGE_BYTES);
        called.read(challenge);
        assertThat(Greeting.Challenge.decode(challenge.flip()).verdict()).isEqualTo(Greeting.Verdict.OTHER_VERSION);
    }

    @Test
    void theGreetingOfAnEarlierReleaseIsToldThatTlsIsNeeded() throws Exception {
        caller.write(ByteBuffer.allocate(Greeting.HELLO_BYTES)
                .putInt(0, Greeting.MAGIC)
                .put(4, (byte) 1)
                .put(6, (byte) 1));

        assertThatThrownBy(() -> called(side(CALLED, SECRET)).receive(called)).hasMessageContaining("update all nodes");

        ByteBuffer challenge = ByteBuffer.allocate(Greeting.CHALLENGE_BYTES);
        caller.read(challenge);
        assertThat(Greeting.Challenge.decode(challenge.flip()).verdict()).isEqualTo(Greeting.Verdict.TLS_NEEDED);
    }

    @Test
    void aCallerWithASecretNeverGoesOnWithoutTls() {
        ByteBuffer offer = new Greeting.Challenge(
                        Greeting.VERSION, Greeting.Verdict.WELCOME, CALLED, new byte[Greeting.NONCE_BYTES])
                .encode();

        assertThatThrownBy(() -> side(CALLER, SECRET)
                        .call(scripted(offer.array()), () -> {}, new Peer(CALLED, "there", 1), Lane.BULK))
                .hasMessageContaining("without TLS");
    }

    @Test
    void strangersAreRecognisedByTheirFirstBytes() {
        byte[] http = "GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

        assertThatThrownBy(() -> called(side(CALLED, "")).receive(scripted(http)))
                .isInstanceOf(MalformedMessageException.class)
                .hasMessageContaining("an HTTP GET");
    }

    @Test
    @ExtendWith(SeedReplay.class)
    void randomGreetingsAreRefused() {
        long seed = Seeds.one(20260730L);
        Random mutations = new Random(seed);
        byte[] hello = new Greeting.Hello(Lane.CONTROL, CALLER, CALLED, new byte[Greeting.NONCE_BYTES])
                .encode()
                .array();
        for (int round = 0; round < 20_000; round++) {
            byte[] bytes = new byte[mutations.nextInt(Greeting.HELLO_BYTES + Greeting.HMAC_BYTES + 1)];
            mutations.nextBytes(bytes);
            System.arraycopy(hello, 0, bytes, 0, Math.min(bytes.length, mutations.nextInt(hello.length + 1)));
            assertThatThrownBy(() -> called(side(CALLED, SECRET)).receive(scripted(bytes)))
                    .as("seed %s, round %s", seed, round)
                    .isInstanceOfAny(
                            GreetingRefusedException.class, MalformedMessageException.class, EOFException.class);
        }
    }

    /** A channel on which the other side always sends these bytes. */
    private static ByteChannel scripted(byte[] said) {
        ReadableByteChannel source = Channels.newChannel(new ByteArrayInputStream(said));
        return new Spy(source, new ByteArrayOutputStream(), null);
    }

    private ByteChannel recorded(SocketChannel channel) {
        return new Spy(channel, saidByCaller, channel);
    }

    private record Spy(
            ReadableByteChannel source,
            ByteArrayOutputStream said,
            @Nullable SocketChannel sink) implements ByteChannel {
        @Override
        public int read(ByteBuffer into) throws IOException {
            return source.read(into);
        }

        @Override
        public int write(ByteBuffer bytes) throws IOException {
            byte[] copy = new byte[bytes.remaining()];
            bytes.duplicate().get(copy);
            said.writeBytes(copy);
            if (sink != null) {
                return sink.write(bytes);
            }
            bytes.position(bytes.limit());
            return copy.length;
        }

        @Override
        public boolean isOpen() {
            return source.isOpen();
        }

        @Override
        public void close() throws IOException {
            source.close();
        }
    }
}
