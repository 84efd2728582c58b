package io.keplerfs.backend.swim;

import io.keplerfs.backend.swim.DropLog.Reason;
import io.keplerfs.spi.Keyring;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import org.jspecify.annotations.Nullable;

/**
 * Wraps each message in an envelope, encrypted and authenticated if the cluster has a secret, and unwraps each sealed envelope
 * once. Thread-safe.
 *
 * <pre>
 * 0  u8 'K'
 * 1  u8 2, version of the format
 * 2  u32 key id: 0 = not sealed, otherwise the fingerprint of the secret that sealed it
 * 6  uuid cluster the sender is in, 0 = none
 * 22 the message, if it is not sealed. If it is:
 * 22 16 bytes, the run of the sender: drawn when it started
 * 38 u64 counter: 1 for the first envelope of the run, one more for each that follows
 * 46 the message in pieces of 16 KiB, each in AES-256-GCM with its 16-byte tag. Bytes 0 to 45 are authenticated with each
 * </pre>
 *
 * <p>Each run of a node seals with a key of its own, derived from the secret and the run. The nonce of a piece is
 * {@code u16 pieces before it, u16 pieces after it, u64 counter}, so a piece opens only in its place. No nonce repeats for a key,
 * no matter how many nodes send and how often they restart, even from a copied data directory.
 * {@link ReplayGuard} accepts each sealed envelope once.
 *
 * <p>A datagram is one envelope of at most 1,400 bytes. A node with secrets takes only sealed envelopes, and others
 * only unsealed ones. A node drops and counts these without an answer: a broken seal, an envelope that it has opened
 * before, another cluster, too many bytes, an unknown type, or a value out of its bounds.
 */
final class Seal {
    static final byte MAGIC = 'K';
    static final byte VERSION = 2;

    /** Bytes that a sealed envelope adds to a message of one piece. */
    static final int OVERHEAD_BYTES = 62;

    /** Bytes that an envelope adds to the message if it is not sealed. */
    static final int OPEN_OVERHEAD_BYTES = 22;

    /** A node holds no more of a message before it knows that a member sent it. */
    static final int PIECE_BYTES = 16 << 10;

    /** An envelope up to the end of a whole first piece. */
    static final int START_BYTES = OVERHEAD_BYTES + PIECE_BYTES;

    private static final int KEY_ID_AT = 2;
    private static final int CLUSTER_AT = 6;
    private static final int RUN_AT = OPEN_OVERHEAD_BYTES;
    private static final int COUNTER_AT = RUN_AT + 2 * Long.BYTES;
    private static final int SEALED_AT = COUNTER_AT + Long.BYTES;
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BYTES = 16;
    private static final int NOT_SEALED = 0;
    private static final UUID NO_CLUSTER = new UUID(0, 0);

    private final UUID run;
    private final AtomicLong sealed = new AtomicLong();
    private final ReplayGuard runs;
    private volatile Keys keys;

    /** The present keys. {@code own} seals envelopes, and is null if the cluster has no secret. */
    private record Keys(
            List<SealKeyDerivation> all, @Nullable SecretKey own) {
        @Nullable
        SealKeyDerivation find(int id) {
            return all.stream().filter(key -> key.id() == id).findFirst().orElse(null);
        }
    }

    record Unwrapped(Optional<UUID> cluster, byte[] message) {}

    /**
     * @param keys if empty, envelopes are not sealed, and sealed ones are refused
     * @param random an unpredictable source that is unique to this run, because two runs with the same numbers would break the
     * cipher
     */
    Seal(Keyring keys, RandomGenerator random) {
        this(keys, random, ReplayGuard.MAX_RUNS);
    }

    Seal(Keyring keys, RandomGenerator random, int mostRuns) {
        run = new UUID(random.nextLong(), random.nextLong());
        runs = new ReplayGuard(mostRuns);
        this.keys = derive(keys);
    }

    void use(Keyring newKeys) {
        keys = derive(newKeys);
    }

    private Keys derive(Keyring ring) {
        List<SealKeyDerivation> all =
                ring.secrets().stream().map(SealKeyDerivation::of).toList();
        return new Keys(all, all.isEmpty() ? null : all.get(0).forRun(run));
    }

    byte[] wrap(Optional<UUID> cluster, byte[] message) {
        Keys now = keys;
        UUID id = cluster.orElse(NO_CLUSTER);
        boolean seals = now.own != null;
        int pieces = pieces(message.length, PIECE_BYTES);
        ByteBuffer envelope = ByteBuffer.allocate(
                        (seals ? SEALED_AT + pieces * TAG_BYTES : OPEN_OVERHEAD_BYTES) + message.length)
                .put(MAGIC)
                .put(VERSION)
                .putInt(seals ? now.all.get(0).id() : NOT_SEALED)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits());
        if (now.own == null) {
            return envelope.put(message).array();
        }
        envelope.putLong(run.getMostSignificantBits())
                .putLong(run.getLeastSignificantBits())
                .putLong(sealed.incrementAndGet());
        byte[] bytes = envelope.array();
        try {
            for (int piece = 0; piece < pieces; piece++) {
                int from = piece * PIECE_BYTES;
                cipher(Cipher.ENCRYPT_MODE, now.own, bytes, piece, pieces)
                        .doFinal(
                                message,
                                from,
                                Math.min(PIECE_BYTES, message.length - from),
                                bytes,
                                SEALED_AT + from + piece * TAG_BYTES);
            }
        } catch (GeneralSecurityException notThisJvm) {
            throw new IllegalStateException("this JVM cannot seal with AES-GCM", notThisJvm);
        }
        return bytes;
    }

    /**
     * Throws {@link DroppedPacketException} if these bytes are not an envelope, are not sealed with a known secret, or were
     * opened before.
     */
    Unwrapped unwrap(byte[] bytes) throws DroppedPacketException {
        ByteArrayInputStream in = new ByteArrayInputStream(bytes);
        try {
            return open(in.readNBytes(Math.min(bytes.length, START_BYTES)), bytes.length)
                    .readRest(in);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    /** An envelope whose first piece was good. */
    interface Opened {
        /** Reads and checks one piece after another. */
        Unwrapped readRest(InputStream in) throws IOException, DroppedPacketException;
    }

    /**
     * Checks the first piece of an envelope, and throws like {@link #unwrap}.
     *
     * @param bytes the first {@link #START_BYTES} bytes, or all of a shorter envelope
     * @param length of the whole envelope
     */
    Opened open(byte[] bytes, int length) throws DroppedPacketException {
        if (bytes.length < OPEN_OVERHEAD_BYTES || bytes[0] != MAGIC || bytes[1] != VERSION) {
            throw new DroppedPacketException(
                    Reason.MALFORMED, bytes.length + " bytes that are not gossip of version " + VERSION);
        }
        Keys now = keys;
        ByteBuffer envelope = ByteBuffer.wrap(bytes);
        int keyId = envelope.getInt(KEY_ID_AT);
        UUID id = new UUID(envelope.getLong(CLUSTER_AT), envelope.getLong(CLUSTER_AT + Long.BYTES));
        Optional<UUID> cluster = id.equals(NO_CLUSTER) ? Optional.empty() : Optional.of(id);
        if (keyId != NOT_SEALED || now.own != null) {
            return unseal(bytes, length, cluster, knownKey(now, keyId));
        }
        return in -> {
            byte[] message = Arrays.copyOfRange(bytes, OPEN_OVERHEAD_BYTES, length);
            for (int done = bytes.length; done < length; done += PIECE_BYTES) {
                new DataInputStream(in)
                        .readFully(message, done - OPEN_OVERHEAD_BYTES, Math.min(PIECE_BYTES, length - done));
            }
            return new Unwrapped(cluster, message);
        };
    }

    private static SealKeyDerivation knownKey(Keys keys, int keyId) throws DroppedPacketException {
        SealKeyDerivation key = keyId == NOT_SEALED ? null : keys.find(keyId);
        if (key == null) {
            throw new DroppedPacketException(
                    Reason.BROKEN_SEAL,
                    (keyId == NOT_SEALED
                                    ? "it is not sealed"
                                    : "it was sealed with key " + SealKeyDerivation.text(keyId))
                            + " and this node has "
                            + (keys.all.isEmpty()
                                    ? "no secret"
                                    : keys.all.stream()
                                            .map(known -> SealKeyDerivation.text(known.id()))
                                            .toList()));
        }
        return key;
    }

    private Opened unseal(byte[] bytes, int length, Optional<UUID> cluster, SealKeyDerivation key)
            throws DroppedPacketException {
        int pieces = pieces(length - SEALED_AT, PIECE_BYTES + TAG_BYTES);
        int messageBytes = length - SEALED_AT - pieces * TAG_BYTES;
        if (messageBytes < (pieces - 1) * PIECE_BYTES) {
            throw new DroppedPacketException(Reason.BROKEN_SEAL, "no sealed envelope has " + length + " bytes");
        }
        ByteBuffer envelope = ByteBuffer.wrap(bytes);
        UUID sender = new UUID(envelope.getLong(RUN_AT), envelope.getLong(RUN_AT + Long.BYTES));
        SecretKey cached = runs.key(sender, key.id());
        SecretKey runKey = cached == null ? key.forRun(sender) : cached;
        byte[] first = decrypt(Arrays.copyOfRange(bytes, SEALED_AT, bytes.length), runKey, bytes, 0, pieces);
        // Only after the seal was verified, because a forged envelope must not use up the counter of a true one.
        long counter = envelope.getLong(COUNTER_AT);
        if (!runs.first(sender, counter, key.id(), runKey)) {
            throw new DroppedPacketException(
                    Reason.REPLAYED, "envelope " + counter + " of run " + sender + " was opened before, or is too old");
        }
        return in -> {
            ByteBuffer message = ByteBuffer.allocate(messageBytes).put(first);
            for (int piece = 1; piece < pieces; piece++) {
                byte[] next = new byte[Math.min(PIECE_BYTES, message.remaining()) + TAG_BYTES];
                new DataInputStream(in).readFully(next);
                message.put(decrypt(next, runKey, bytes, piece, pieces));
            }
            return new Unwrapped(cluster, message.array());
        };
    }

    private static int pieces(int bytes, int bytesPerPiece) {
        return Math.max(1, (bytes + bytesPerPiece - 1) / bytesPerPiece);
    }

    private static byte[] decrypt(byte[] bytes, SecretKey key, byte[] envelope, int piece, int pieces)
            throws DroppedPacketException {
        try {
            return cipher(Cipher.DECRYPT_MODE, key, envelope, piece, pieces).doFinal(bytes);
        } catch (GeneralSecurityException forged) {
            throw new DroppedPacketException(Reason.BROKEN_SEAL, "it was damaged or forged");
        }
    }

    private static Cipher cipher(int mode, SecretKey key, byte[] envelope, int piece, int pieces)
            throws GeneralSecurityException {
        byte[] nonce = ByteBuffer.allocate(NONCE_BYTES)
                .putShort((short) piece)
                .putShort((short) (pieces - 1 - piece))
                .array();
        System.arraycopy(envelope, COUNTER_AT, nonce, NONCE_BYTES - Long.BYTES, Long.BYTES);
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
        cipher.updateAAD(envelope, 0, SEALED_AT);
        return cipher;
    }
}
