package io.keplerfs.backend.tcp;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.spi.Lane;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Encodes and decodes the four messages that open a connection, inside TLS if the cluster has a secret.
 * All numbers are big-endian, all lengths fixed.
 *
 * <pre>
 * hello      caller → called, 72 bytes
 *   0   4  "KPLR"
 *   4   1  version of everything on this connection, 3
 *   5   1  lane: 0 control, 1 bulk
 *   6   2  zero
 *   8  16  id of the caller
 *  24  16  id of the node it means to call
 *  40  32  nonce of the caller
 * challenge  called → caller, 56 bytes
 *   0   4  "KPLR"
 *   4   1  version, 3
 *   5   1  verdict, see {@link Verdict}. Unless it is 0 the connection ends here
 *   6   2  zero
 *   8  16  id of the node called
 *  24  32  nonce of the node called
 * proof      caller → called, 32 bytes
 *   0  32  HMAC of the caller
 * welcome    called → caller, 40 bytes
 *   0   4  "KPLR"
 *   4   1  version, 3
 *   5   1  verdict. Unless it is 0 the connection ends here
 *   6   2  zero
 *   8  32  HMAC of the node called, zeros if the verdict is not 0
 * </pre>
 *
 * An HMAC is HMAC-SHA256 with the cluster secret as key, over "keplerfs-transfer-2", the role (1 caller, 2 called), the lane,
 * both nonces, both ids and the SHA-256 of both certificates, always the caller's first. Without a secret it is 32 zeros. The
 * caller proves first, so that a stranger learns nothing about the secret. A hello of any version has these lengths, so that any
 * version can refuse it. A node that refuses the first TLS record of a caller answers with a challenge in the clear.
 */
final class Greeting {
    static final int MAGIC = 0x4b504c52;
    static final int VERSION = 3;
    private static final byte CONTROL_CODE = 0;
    private static final byte BULK_CODE = 1;
    static final int NONCE_BYTES = 32;
    static final int HMAC_BYTES = 32;
    /** From the magic to the zero byte. Enough to refuse a caller of another protocol. */
    static final int HELLO_START_BYTES = 8;

    static final int HELLO_BYTES = 72;
    static final int CHALLENGE_BYTES = 56;
    static final int WELCOME_BYTES = 40;

    private Greeting() {}

    /** The decision of the called node. The caller logs the text. */
    enum Verdict {
        WELCOME(0, "welcome"),
        OTHER_VERSION(
                1,
                "it speaks another version of the transfer protocol than " + VERSION
                        + ": update all nodes to the same release"),
        OTHER_NODE(2, "another node answers there"),
        TLS_NEEDED(3, "it needs TLS, because it has a cluster secret and this node has none: set CLUSTER_SECRET"),
        SECRET_UNKNOWN(4, "it has no cluster secret and this node has one: set CLUSTER_SECRET there"),
        SECRET_DIFFERS(5, "its cluster secret is another one: set the same CLUSTER_SECRET on every node"),
        BUSY(6, "it has too many connections"),
        PROOF_DIFFERS(
                7,
                "the proof of the secret does not fit this connection: remove any proxy that ends TLS between the nodes");

        private final int code;
        private final String wording;

        Verdict(int code, String wording) {
            this.code = code;
            this.wording = wording;
        }

        String wording() {
            return wording;
        }

        private static Verdict of(int code) {
            for (Verdict verdict : values()) {
                if (verdict.code == code) {
                    return verdict;
                }
            }
            throw new MalformedMessageException("verdict " + code + " is not known");
        }
    }

    record Hello(Lane lane, NodeId caller, NodeId called, byte[] nonce) {
        ByteBuffer encode() {
            ByteBuffer bytes = ByteBuffer.allocate(HELLO_BYTES)
                    .putInt(MAGIC)
                    .put((byte) VERSION)
                    .put(laneCode(lane))
                    .putShort((short) 0);
            putNode(bytes, caller);
            putNode(bytes, called);
            return bytes.put(nonce).flip();
        }

        static Hello decode(ByteBuffer bytes) {
            start(bytes);
            int lane = bytes.get();
            int zero = bytes.getShort();
            if (lane < CONTROL_CODE || lane > BULK_CODE || zero != 0) {
                throw new MalformedMessageException("hello says lane " + lane + ", " + zero);
            }
            return new Hello(
                    lane == BULK_CODE ? Lane.BULK : Lane.CONTROL, node(bytes), node(bytes), array(bytes, NONCE_BYTES));
        }
    }

    record Challenge(int version, Verdict verdict, NodeId called, byte[] nonce) {
        ByteBuffer encode() {
            ByteBuffer bytes = answer(CHALLENGE_BYTES, version, verdict);
            putNode(bytes, called);
            return bytes.put(nonce).flip();
        }

        static Challenge decode(ByteBuffer bytes) {
            int version = start(bytes);
            return new Challenge(version, readVerdict(bytes), node(bytes), array(bytes, NONCE_BYTES));
        }
    }

    record Welcome(Verdict verdict, byte[] hmac) {
        ByteBuffer encode() {
            return answer(WELCOME_BYTES, VERSION, verdict).put(hmac).flip();
        }

        static Welcome decode(ByteBuffer bytes) {
            start(bytes);
            return new Welcome(readVerdict(bytes), array(bytes, HMAC_BYTES));
        }
    }

    static byte laneCode(Lane lane) {
        return lane == Lane.CONTROL ? CONTROL_CODE : BULK_CODE;
    }

    /** Parses magic and version. Refuses the bytes of another protocol and quotes them. */
    static int start(ByteBuffer bytes) {
        int magic = bytes.getInt();
        if (magic != MAGIC) {
            throw new MalformedMessageException("it does not speak the transfer protocol: its first bytes are "
                    + String.format("%08x", magic) + (magic == 0x47455420 ? " (an HTTP GET)" : ""));
        }
        return bytes.get() & 0xff;
    }

    private static ByteBuffer answer(int length, int version, Verdict verdict) {
        return ByteBuffer.allocate(length)
                .putInt(MAGIC)
                .put((byte) version)
                .put((byte) verdict.code)
                .putShort((short) 0);
    }

    private static Verdict readVerdict(ByteBuffer bytes) {
        Verdict verdict = Verdict.of(bytes.get());
        if (bytes.getShort() != 0) {
            throw new MalformedMessageException("greeting has bytes that are not zero");
        }
        return verdict;
    }

    private static void putNode(ByteBuffer bytes, NodeId node) {
        bytes.putLong(node.uuid().getMostSignificantBits()).putLong(node.uuid().getLeastSignificantBits());
    }

    private static NodeId node(ByteBuffer bytes) {
        return new NodeId(new UUID(bytes.getLong(), bytes.getLong()));
    }

    private static byte[] array(ByteBuffer bytes, int length) {
        byte[] array = new byte[length];
        bytes.get(array);
        return array;
    }
}
