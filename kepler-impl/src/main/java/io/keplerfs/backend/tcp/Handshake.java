package io.keplerfs.backend.tcp;

import io.keplerfs.backend.tcp.Greeting.Challenge;
import io.keplerfs.backend.tcp.Greeting.Hello;
import io.keplerfs.backend.tcp.Greeting.Verdict;
import io.keplerfs.backend.tcp.Greeting.Welcome;
import io.keplerfs.base.net.TlsIdentity;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Peer;
import io.keplerfs.values.NodeId;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.SSLException;

/**
 * Runs both sides of the {@link Greeting}, which proves the node ids and the shared secret. The nonces of both sides make each
 * proof valid for one connection only. The role in it prevents that a proof is sent back to its author. The caller proves with
 * its primary secret, the called node answers with the same one.
 *
 * <p>With a secret the greeting runs inside TLS, and each proof covers both certificates. A relay that ends TLS has to show
 * certificates of its own, so the two nodes compute different proofs.
 *
 * <p>Without a secret the ids are not proven. They reveal another node behind an address, but do not protect.
 *
 * <p>TLS is version 1.3 with AES-GCM. Both nodes show a certificate, and no session is resumed. A node without
 * {@code NODE_TLS_CERT} makes one at each start and accepts any.
 *
 * <p>A caller has 2 s for its hello or first TLS record, and at most 512 connections may be in that state. At most 64
 * may be in the rest of the greeting, which must end within 2 s, or 4 s with TLS. If there are more, the oldest is
 * closed.
 */
final class Handshake {
    private static final String ALGORITHM = "HmacSHA256";
    private static final byte[] PURPOSE = "keplerfs-transfer-2".getBytes(StandardCharsets.US_ASCII);

    /** Several times the first TLS record of a node, even with post-quantum keys. */
    private static final int MAX_OPENING_BYTES = 8 << 10;

    private enum Role {
        CALLER(1),
        CALLED(2);

        private final byte code;

        Role(int code) {
            this.code = (byte) code;
        }
    }

    private final NodeId self;
    private final Supplier<Keyring> keys;
    private final SecureRandom random;
    private final Supplier<TlsIdentity> identity;
    private final Tickets tickets = new Tickets();

    /**
     * @param keys read once per greeting
     */
    Handshake(NodeId self, Supplier<Keyring> keys, Supplier<TlsIdentity> identity, SecureRandom random) {
        this.identity = identity;
        this.self = self;
        this.keys = keys;
        this.random = random;
    }

    /** A channel for frames, and the secret that was proven on it. That is empty in a cluster without a secret. */
    record Greeted(ByteChannel channel, String secret) {
        @Override
        public String toString() {
            return channel.toString();
        }
    }

    /** A caller that has proven its identity. The called node still has to accept or refuse it. */
    record Caller(NodeId id, Lane lane, Greeted greeted, byte[] hmacOfCalled) {}

    /** Connects the socket of a caller. */
    interface Connect {
        void run() throws IOException;
    }

    /**
     * Greets as the caller. Returns when the intended peer has accepted the connection.
     *
     * @param connect runs when the first bytes are ready, so that this node is in the lobby of the peer for a moment only
     * @throws GreetingRefusedException if one of the two nodes refuses the other
     * @throws OtherNodeException if the intended peer is no longer there
     * @throws MalformedMessageException if another program answers there
     */
    Greeted call(ByteChannel socket, Connect connect, Peer peer, Lane lane) throws IOException {
        String secret = keys.get().primary().orElse("");
        Hello hello = new Hello(lane, self, peer.id(), nonce());
        if (secret.isEmpty()) {
            connect.run();
            return greet(socket, secret, hello);
        }
        TlsChannel tls = TlsChannel.ofCaller(socket, identity.get(), peer, Tickets.issue(secret, random));
        connect.run();
        tls.flush();
        try {
            tls.handshake(firstAnswer(socket, peer));
            return greet(tls, secret, hello);
        } catch (SSLException failed) {
            throw tlsFailed(failed);
        }
    }

    /** Returns the first byte of the peer's answer to TLS. Throws if the peer refuses in the clear. */
    private static ByteBuffer firstAnswer(ByteChannel socket, Peer peer) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(Greeting.CHALLENGE_BYTES);
        try {
            fill(socket, bytes.limit(1));
        } catch (EOFException | SocketException ended) {
            throw new IOException(
                    "it hangs up before TLS. It may have failed or be stopping. If its release is older, update all nodes to the same one",
                    ended);
        }
        if (bytes.get(0) != 'K') {
            return bytes.flip();
        }
        fill(socket, bytes.limit(Greeting.CHALLENGE_BYTES));
        requireWelcome(Challenge.decode(bytes.flip()), peer.id());
        throw new MalformedMessageException("it offers to go on without TLS, which no node does");
    }

    private static void requireWelcome(Challenge challenge, NodeId meant) throws IOException {
        if (challenge.version() != Greeting.VERSION) {
            throw refused(Verdict.OTHER_VERSION);
        }
        if (!challenge.called().equals(meant)) {
            throw new OtherNodeException(challenge.called());
        }
        if (challenge.verdict() != Verdict.WELCOME) {
            throw refused(challenge.verdict());
        }
    }

    private static Greeted greet(ByteChannel channel, String secret, Hello hello) throws IOException {
        byte[] certificates = certificateHashes(channel);
        send(channel, hello.encode());
        Challenge challenge = Challenge.decode(read(channel, Greeting.CHALLENGE_BYTES));
        requireWelcome(challenge, hello.called());
        send(channel, ByteBuffer.wrap(hmac(secret, Role.CALLER, hello, challenge, certificates)));
        Welcome welcome = Welcome.decode(read(channel, Greeting.WELCOME_BYTES));
        if (welcome.verdict() != Verdict.WELCOME) {
            throw refused(welcome.verdict());
        }
        if (!MessageDigest.isEqual(welcome.hmac(), hmac(secret, Role.CALLED, hello, challenge, certificates))) {
            throw refused(Verdict.PROOF_DIFFERS);
        }
        return new Greeted(channel, secret);
    }

    /** Returns the length of a caller's opening: a TLS record, a hello, or enough of another protocol to name it. */
    static int openingBytes(ByteBuffer received) {
        if (received.remaining() >= Greeting.HELLO_START_BYTES) {
            if (isTls(received)) {
                return Math.min(TlsChannel.recordBytes(received), MAX_OPENING_BYTES);
            } else if (received.getInt(0) == Greeting.MAGIC) {
                return Greeting.HELLO_BYTES;
            }
        }
        return Greeting.HELLO_START_BYTES;
    }

    private static boolean isTls(ByteBuffer opening) {
        return opening.get(0) == TlsChannel.HANDSHAKE_RECORD;
    }

    /**
     * Returns if the caller is worth a thread. Cheap, never waits, and confined to one thread.
     *
     * @throws GreetingRefusedException if the caller was refused and told so
     * @throws MalformedMessageException if the caller speaks another protocol; it gets no answer
     */
    void screen(ByteChannel socket, ByteBuffer opening) throws IOException {
        Keyring ring = keys.get();
        if (!isTls(opening)) {
            int version = Greeting.start(opening.duplicate());
            if (!ring.isEmpty()) {
                throw turnAway(
                        socket,
                        Verdict.TLS_NEEDED,
                        version == Greeting.VERSION
                                ? "it has no cluster secret and this node has one: set CLUSTER_SECRET there"
                                : otherVersion(version));
            }
            return;
        }
        MatchResult ticket = Tickets.find(opening)
                .orElseThrow(() -> new MalformedMessageException("it speaks TLS, but not the transfer protocol"));
        if (ring.isEmpty()) {
            throw turnAway(
                    socket,
                    Verdict.SECRET_UNKNOWN,
                    "it has a cluster secret and this node has none: set CLUSTER_SECRET");
        } else if (!tickets.redeem(ticket, ring)) {
            throw turnAway(socket, Verdict.SECRET_DIFFERS, Verdict.SECRET_DIFFERS.wording());
        }
    }

    /**
     * Greets a screened caller, up to its proof. {@link #welcome} or {@link #refuse} must follow. Throws like {@link #screen}.
     */
    Caller receive(ByteChannel socket, ByteBuffer opening) throws IOException {
        Keyring ring = keys.get();
        if (ring.isEmpty()) {
            return verify(socket, opening, List.of(""));
        }
        try {
            TlsChannel tls = TlsChannel.ofCalled(socket, identity.get());
            tls.handshake(opening);
            return verify(tls, read(tls, Greeting.HELLO_BYTES), ring.secrets());
        } catch (SSLException failed) {
            throw tlsFailed(failed);
        }
    }

    private Caller verify(ByteChannel channel, ByteBuffer helloBytes, List<String> secrets) throws IOException {
        int version = Greeting.start(helloBytes.duplicate());
        if (version != Greeting.VERSION) {
            throw turnAway(channel, Verdict.OTHER_VERSION, otherVersion(version));
        }
        Hello hello = Hello.decode(helloBytes);
        if (!hello.called().equals(self)) {
            throw turnAway(
                    channel,
                    Verdict.OTHER_NODE,
                    "node " + hello.caller() + ": it meant to call node " + hello.called());
        }
        byte[] certificates = certificateHashes(channel);
        Challenge challenge = challenge(channel, Verdict.WELCOME);
        byte[] proof = read(channel, Greeting.HMAC_BYTES).array();
        for (String secret : secrets) {
            if (MessageDigest.isEqual(proof, hmac(secret, Role.CALLER, hello, challenge, certificates))) {
                return new Caller(
                        hello.caller(),
                        hello.lane(),
                        new Greeted(channel, secret),
                        hmac(secret, Role.CALLED, hello, challenge, certificates));
            }
        }
        refuse(channel, Verdict.PROOF_DIFFERS);
        throw new GreetingRefusedException("node " + hello.caller() + ": " + Verdict.PROOF_DIFFERS.wording(), true);
    }

    void welcome(Caller caller) throws IOException {
        send(caller.greeted().channel(), new Welcome(Verdict.WELCOME, caller.hmacOfCalled()).encode());
    }

    void refuse(ByteChannel channel, Verdict verdict) throws IOException {
        send(channel, new Welcome(verdict, new byte[Greeting.HMAC_BYTES]).encode());
    }

    private Challenge challenge(ByteChannel channel, Verdict verdict) throws IOException {
        Challenge challenge = new Challenge(Greeting.VERSION, verdict, self, nonce());
        send(channel, challenge.encode());
        return challenge;
    }

    /** Sends the verdict, which is worded for the caller. The reason is worded for this node. */
    private GreetingRefusedException turnAway(ByteChannel channel, Verdict verdict, String reason) throws IOException {
        challenge(channel, verdict);
        return new GreetingRefusedException(reason, verdict != Verdict.OTHER_NODE);
    }

    private static GreetingRefusedException refused(Verdict verdict) {
        return new GreetingRefusedException(
                verdict.wording(), verdict != Verdict.BUSY && verdict != Verdict.OTHER_NODE);
    }

    private static GreetingRefusedException tlsFailed(SSLException cause) {
        GreetingRefusedException refused = new GreetingRefusedException(
                "TLS failed (" + Sockets.reason(cause)
                        + "). If nodes have certificates of their own, check NODE_TLS_CERT and NODE_TLS_CA on both",
                true);
        refused.initCause(cause);
        return refused;
    }

    private static String otherVersion(int version) {
        return "it speaks version " + version + " of the transfer protocol, this node " + Greeting.VERSION
                + ": update all nodes to the same release";
    }

    private static byte[] certificateHashes(ByteChannel channel) throws SSLException {
        return channel instanceof TlsChannel tls ? tls.certificateHashes() : new byte[0];
    }

    private byte[] nonce() {
        byte[] nonce = new byte[Greeting.NONCE_BYTES];
        random.nextBytes(nonce);
        return nonce;
    }

    private static byte[] hmac(String secret, Role role, Hello hello, Challenge challenge, byte[] certificates) {
        if (secret.isEmpty()) {
            return new byte[Greeting.HMAC_BYTES];
        }
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(secret.getBytes(StandardCharsets.UTF_8), ALGORITHM));
            mac.update(PURPOSE);
            mac.update(role.code);
            mac.update(Greeting.laneCode(hello.lane()));
            mac.update(hello.nonce());
            mac.update(challenge.nonce());
            mac.update(bytes(hello.caller()));
            mac.update(bytes(challenge.called()));
            mac.update(certificates);
            return mac.doFinal();
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("every Java platform has " + ALGORITHM, missing);
        }
    }

    private static ByteBuffer bytes(NodeId node) {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(node.uuid().getMostSignificantBits())
                .putLong(node.uuid().getLeastSignificantBits())
                .flip();
    }

    private static void send(ByteChannel channel, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            channel.write(bytes);
        }
    }

    private static ByteBuffer read(ByteChannel channel, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        fill(channel, bytes);
        return bytes.flip();
    }

    private static void fill(ByteChannel channel, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            if (channel.read(bytes) < 0) {
                throw new EOFException("connection ended during the greeting");
            }
        }
    }
}
