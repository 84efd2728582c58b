package io.keplerfs.cluster.register.value;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Describes a value by the ranges that it shares with an earlier one, its <i>base</i>.
 *
 * <pre>
 * delta   uint size of the value | long CRC-32C of the value | steps, until the value is complete
 * step    bytes that are new | uint length of a range of the base | uint bytes from its begin to the end of the base
 * </pre>
 *
 * <p>Ranges count from the end. So a delta that was made against a payload also fits the stored value, which has a head before it.
 */
public final class Delta {
    /** The search finds a shared range by the eight bytes at each multiple of this in the base. Shorter ranges are not worth a step. */
    private static final int BLOCK_BYTES = 64;

    /** The largest payload, and more than the largest head. */
    private static final int MAX_VALUE_BYTES = RegisterValue.MAX_PAYLOAD_BYTES + (17 << 10);

    private Delta() {}

    /** Empty if the delta would save less than a quarter of the value. Takes linear time. */
    public static Optional<byte[]> between(byte[] base, byte[] value) {
        if (Math.min(base.length, value.length) < 2 * BLOCK_BYTES) {
            return Optional.empty();
        }
        Blocks blocks = new Blocks(base);
        ByteBuffer words = ByteBuffer.wrap(value);
        WireWriter out = new WireWriter().uint(value.length).int64(crc(value));
        int done = 0;
        int at = 0;
        while (at <= value.length - BLOCK_BYTES) {
            int from = blocks.find(words.getLong(at));
            int length = from < 0 ? 0 : sharedBytes(base, from, value, at);
            if (length < BLOCK_BYTES) {
                at++;
                continue;
            }
            while (at > done && from > 0 && base[from - 1] == value[at - 1]) {
                at--;
                from--;
                length++;
            }
            out.bytes(words.slice(done, at - done)).uint(length).uint(base.length - from);
            at += length;
            done = at;
        }
        out.bytes(words.slice(done, value.length - done)).uint(0).uint(0);
        return out.size() <= value.length / 4 * 3 ? Optional.of(out.toBytes()) : Optional.empty();
    }

    /** Returns the value. Empty if the delta is malformed or was made against other bytes. */
    public static Optional<byte[]> apply(byte[] delta, byte[] base) {
        try {
            WireReader in = new WireReader(delta);
            int size = in.uint();
            long crc = in.int64();
            if (size > Math.min(MAX_VALUE_BYTES, mostBytes(delta, base))) {
                return Optional.empty();
            }
            ByteBuffer value = ByteBuffer.allocate(size);
            while (in.remaining() > 0) {
                ByteBuffer added = in.view();
                int length = in.uint();
                int fromEnd = in.uint();
                if (length > fromEnd || fromEnd > base.length || length > value.remaining() - added.remaining()) {
                    return Optional.empty();
                }
                value.put(added).put(base, base.length - fromEnd, length);
            }
            return Optional.of(value.array()).filter(whole -> crc(whole) == crc);
        } catch (MalformedMessageException malformed) {
            return Optional.empty();
        }
    }

    /** A step takes three bytes at least, and repeats the whole base at most. */
    private static long mostBytes(byte[] delta, byte[] base) {
        return delta.length + (long) delta.length / 3 * base.length;
    }

    private static int sharedBytes(byte[] base, int from, byte[] value, int at) {
        int differs = Arrays.mismatch(base, from, base.length, value, at, value.length);
        return differs < 0 ? base.length - from : differs;
    }

    private static long crc(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return crc.getValue();
    }

    /** A hash table of the blocks of a base. Of two blocks in one slot it keeps the first, whose range goes furthest. */
    private static final class Blocks {
        private final ByteBuffer base;
        /** The offset of a block plus one, or 0. */
        private final int[] slots;

        Blocks(byte[] bytes) {
            this.base = ByteBuffer.wrap(bytes);
            this.slots = new int[4 * Integer.highestOneBit(bytes.length / BLOCK_BYTES)];
            for (int block = bytes.length / BLOCK_BYTES - 1; block >= 0; block--) {
                slots[slotOf(base.getLong(block * BLOCK_BYTES))] = block * BLOCK_BYTES + 1;
            }
        }

        /** The offset of a block that begins with this word, or -1. */
        int find(long word) {
            int offset = slots[slotOf(word)] - 1;
            return offset >= 0 && base.getLong(offset) == word ? offset : -1;
        }

        private int slotOf(long word) {
            return (int) ((word * 0x9e3779b97f4a7c15L) >>> 40) & (slots.length - 1);
        }
    }
}
