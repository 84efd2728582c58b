package io.keplerfs.cluster.register.value;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.RegisterValue.PastWrite;
import java.util.List;

/**
 * What an owner knows about a register beside its value. At format level 6, that includes the writes which it has accepted, and their
 * ancestors. A value with a {@link Ledger} replaces that list.
 *
 * <pre>
 * format      u8, 1
 * flags       u8, bit 0 = inherited, bit 1 = fenced, bit 2 = hides, which needs format level 7
 * forgotten   long
 * fence       long, only if fenced
 * hidden      long, only if it hides
 * marks       list of (uuid id, long time), latest first
 * </pre>
 *
 * <p>No bytes stand for {@link #EMPTY}. Only {@code level6.AcceptedWrites} adds to the list.
 *
 * @param writes latest first
 * @param forgottenUpTo a write of this time or before may have been forgotten, 0 if none was
 * @param inherited whether this owner has the accepted value below a promise that was made without it, by a merge. It then
 *     knows the value but does not vote for it
 * @param fence highest fencing token of any value that this owner accepted, 0 if none. It stays when an unconditional
 *     write, which does not look at the value it replaces, comes later. Every majority that prepares learns the token
 *     of every write that a majority accepted. The token may belong to a write that failed. A value with a ledger has its own token
 * @param hiddenUpToMillis the latest time in the ledgers that this row has given up for a value which has not seen them, or else 0
 */
public record WriteHistory(
        List<PastWrite> writes, long forgottenUpTo, boolean inherited, long fence, long hiddenUpToMillis) {
    public static final WriteHistory EMPTY = new WriteHistory(List.of(), 0, false, 0);

    private static final int FORMAT = 1;
    private static final int INHERITED = 1;
    private static final int FENCED = 2;
    private static final int HIDES = 4;
    private static final byte[] NO_BYTES = new byte[0];

    public WriteHistory {
        writes = List.copyOf(writes);
    }

    public WriteHistory(List<PastWrite> writes, long forgottenUpTo, boolean inherited, long fence) {
        this(writes, forgottenUpTo, inherited, fence, 0);
    }

    /** The history of a row whose value has a ledger, and has seen all earlier values. */
    public static WriteHistory of(RegisterValue value, boolean inherited) {
        return new WriteHistory(List.of(), 0, inherited, value.fence());
    }

    /** Returns this history after the row has given up a ledger with times up to this one. */
    public WriteHistory hiding(long upToMillis) {
        return new WriteHistory(writes, forgottenUpTo, inherited, fence, Math.max(hiddenUpToMillis, upToMillis));
    }

    /** The latest time of all requests that this owner knows of beside its value, in milliseconds since 1970. */
    public long latestMillis() {
        return writes.stream()
                .mapToLong(write -> HybridClock.upperBoundMillis(write.latestTime()))
                .reduce(hiddenUpToMillis, Math::max);
    }

    /** The history of an owner that has lost it. Any write with a ballot up to this time may have been accepted. */
    public static WriteHistory lost(long ballotTime) {
        return new WriteHistory(List.of(), ballotTime + PastWrite.MOST_AHEAD, false, 0);
    }

    public byte[] encode() {
        if (equals(EMPTY)) {
            return NO_BYTES;
        }
        WireWriter out = new WireWriter()
                .u8(FORMAT)
                .u8((inherited ? INHERITED : 0) | (fence > 0 ? FENCED : 0) | (hiddenUpToMillis > 0 ? HIDES : 0))
                .int64(forgottenUpTo);
        if (fence > 0) {
            out.int64(fence);
        }
        if (hiddenUpToMillis > 0) {
            out.int64(hiddenUpToMillis);
        }
        return out.list(writes, (rest, write) -> write.write(rest)).toBytes();
    }

    public static WriteHistory decode(byte[] bytes) {
        if (bytes.length == 0) {
            return EMPTY;
        }
        WireReader in = new WireReader(bytes);
        int format = in.u8();
        int flags = in.u8();
        if (format != FORMAT || flags > (INHERITED | FENCED | HIDES)) {
            throw new MalformedMessageException("register memory of format " + format + ", flags " + flags
                    + ". This version reads only format " + FORMAT);
        }
        long forgotten = in.int64();
        long fence = (flags & FENCED) != 0 ? in.int64() : 0;
        if (fence < 0) {
            throw new MalformedMessageException("register memory with the fence " + fence);
        }
        long hidden = (flags & HIDES) != 0 ? in.int64() : 0;
        List<PastWrite> writes = in.list(PastWrite::read);
        in.end();
        return new WriteHistory(writes, forgotten, (flags & INHERITED) != 0, fence, hidden);
    }
}
