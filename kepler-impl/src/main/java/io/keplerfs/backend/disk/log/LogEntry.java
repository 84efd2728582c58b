package io.keplerfs.backend.disk.log;

import io.keplerfs.base.wire.Crc;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * One entry of the {@link CommitLog}. A frame with a checksum lets readers recognise damaged and half-written entries. The
 * checksum depends on the entry's position, so that an entry inside a stored file is not taken for a real one.
 *
 * <pre>
 * u32 length of the body | u32 CRC-32C of the body xor both halves of the position | body
 *
 * body: u8 1 accepted       register, ballot, value: the rest
 *          3 fast           register, uuid id, ballot, value: the rest
 *          5 obsolete       long position
 *          5 zero sectors   long count, negated. No value has such a position, so readers that lack this entry ignore it
 *          6 statement      uint number, text SQL, list of (u8 0 uint | u8 1 long | u8 2 text | u8 3 bytes)
 *          7 digest change  uint cell, long high, long low
 *          8 digest flush
 *          9 commit         long previous end, uint schema, uint segments
 *         10 content        register, content: the rest
 *         11 split          register, ballot, bytes before, long position and uint length of a content, bytes after
 *
 * only in the {@code OldJournal}:
 *          0 group          long sequence
 *          2 removed        register
 *          4 delivered      register, uuid id
 * </pre>
 *
 * <p>A segment has no header. A start replays the kinds 6 to 8, and a rebuild reads the kinds 1 to 5, 10 and 11. The last two need format
 * level 7. A statement without a text has the text that its number had last. The cell of a digest change is 64 times the id in
 * {@code digests}, plus the cell's number.
 */
public sealed interface LogEntry {
    /** Bytes of the length and the checksum. */
    int FRAME_BYTES = 8;

    int GROUP = 0;
    int ACCEPTED = 1;
    int REMOVED = 2;
    int FAST = 3;
    int DELIVERED = 4;
    int OBSOLETE = 5;
    int STATEMENT = 6;
    int DIGEST_CHANGE = 7;
    int DIGEST_FLUSH = 8;
    int COMMIT = 9;
    int CONTENT = 10;
    int SPLIT = 11;

    /** An entry that stays in the log for as long as a row needs it. */
    sealed interface Kept extends LogEntry {
        RegisterKey key();
    }

    /** An entry with a whole value, to which a row points. */
    sealed interface Value extends Kept {
        Ballot ballot();

        byte[] value();
    }

    /** The length and the CRC-32C that the bytes of a {@link Value} had when they were written. */
    record ValueSum(int bytes, long crc) {
        public static ValueSum of(byte[] bytes) {
            return new ValueSum(bytes.length, Integer.toUnsignedLong(checksum(ByteBuffer.wrap(bytes), 0)));
        }

        public ValueSum followedBy(ValueSum next) {
            return new ValueSum(bytes + next.bytes, Crc.CRC32C.combine(crc, next.crc, next.bytes));
        }
    }

    /** The value of a register. */
    record Accepted(RegisterKey key, Ballot ballot, byte[] value) implements Value {}

    /** The large part of a {@link Split}. Later values of the register share it for as long as they have the same bytes there. */
    record Content(RegisterKey key, ByteBuffer bytes) implements Kept {}

    /** The value of a register, with a gap for a {@link Content} that is earlier in the log. So new notes take only such an entry. */
    record Split(RegisterKey key, Ballot ballot, byte[] before, LogSpan content, byte[] after) implements Kept {
        public Split withContent(LogSpan other) {
            return new Split(key, ballot, before, other, after);
        }

        /** The content with the bytes left out. */
        public Content emptyContent() {
            return new Content(key, ByteBuffer.allocate(0));
        }

        /** Returns the whole value. Empty if this body is no content of the register. */
        public Optional<Accepted> joinedWith(ByteBuffer body) {
            ByteBuffer head = emptyContent().head();
            int bytes = body.remaining() - head.remaining();
            if (bytes < 0 || !body.slice(body.position(), head.remaining()).equals(head)) {
                return Optional.empty();
            }
            ByteBuffer value = ByteBuffer.allocate(before.length + bytes + after.length)
                    .put(before)
                    .put(body.slice(body.limit() - bytes, bytes))
                    .put(after);
            return Optional.of(new Accepted(key, ballot, value.array()));
        }
    }

    /** A fast write that waits for its delivery. */
    record Fast(RegisterKey key, VersionId id, Ballot ballot, byte[] value) implements Value {
        public PendingWriteRow row() {
            return new PendingWriteRow(key, id, ballot, value);
        }
    }

    /** Tells a rebuild that the value at this position was replaced, moved or removed. */
    record Obsolete(long position) implements LogEntry {}

    /** The group had so many sectors of zeros before this entry when it was written. See {@link LogTail}. */
    record ZeroSectors(long count) implements LogEntry {}

    /**
     * A statement that has changed rows.
     *
     * @param text empty for the text that this number had last
     * @param values numbers, strings and byte arrays
     */
    record Statement(int number, String text, List<Object> values) implements LogEntry {
        /** See {@link LogEntry#blank}. */
        public boolean isBlank() {
            return text.startsWith("#");
        }
    }

    /** An addition to one sum of the {@link io.keplerfs.backend.disk.tables.DigestTable}. */
    record DigestChange(int cell, Digest difference) implements LogEntry {}

    /** The additions so far were written to their table. */
    record DigestFlush() implements LogEntry {}

    /**
     * Ends a group of transactions. A group without it has not happened.
     *
     * @param previousEnd position behind the group before, which was durable before this one was written
     * @param schema version of the tables that the statements are for
     * @param segments number of segments in use, so that a rebuild notices a lost one
     */
    record Commit(long previousEnd, int schema, int segments) implements LogEntry {}

    record OldGroup(long sequence) implements LogEntry {}

    /** @param id of a delivered fast write, null for a removed register */
    record OldRemoval(RegisterKey key, @Nullable VersionId id) implements LogEntry {}

    /** The bytes of a {@link Value} or a {@link Content}, which follow the {@link #head}. */
    default ByteBuffer rest() {
        if (this instanceof Content it) {
            return it.bytes().duplicate();
        }
        return this instanceof Value it ? ByteBuffer.wrap(it.value()) : ByteBuffer.allocate(0);
    }

    /** The body without its {@link #rest}. */
    default ByteBuffer head() {
        WireWriter out = new WireWriter();
        if (this instanceof Accepted it) {
            out.u8(ACCEPTED).register(it.key()).ballot(it.ballot());
        } else if (this instanceof Fast it) {
            out.u8(FAST).register(it.key()).version(it.id()).ballot(it.ballot());
        } else if (this instanceof Content it) {
            out.u8(CONTENT).register(it.key());
        } else if (this instanceof Split it) {
            out.u8(SPLIT).register(it.key()).ballot(it.ballot()).bytes(it.before());
            out.int64(it.content().position()).uint(it.content().bytes()).bytes(it.after());
        } else if (this instanceof Obsolete it) {
            out.u8(OBSOLETE).int64(it.position());
        } else if (this instanceof ZeroSectors it) {
            out.u8(OBSOLETE).int64(-it.count());
        } else if (this instanceof Statement it) {
            out.u8(STATEMENT).uint(it.number()).text(it.text()).list(it.values(), LogEntry::writeColumn);
        } else if (this instanceof DigestChange it) {
            Digest sum = it.difference();
            out.u8(DIGEST_CHANGE).uint(it.cell()).int64(sum.high()).int64(sum.low());
        } else if (this instanceof DigestFlush) {
            out.u8(DIGEST_FLUSH);
        } else if (this instanceof Commit it) {
            out.u8(COMMIT).int64(it.previousEnd()).uint(it.schema()).uint(it.segments());
        } else {
            throw new IllegalStateException(this + " is only read");
        }
        return out.toBuffer();
    }

    /**
     * Returns the frame that overwrites a needless entry. It is a statement without values whose text is a row of {@code #}. So
     * every release reads past it, and none can replay it.
     */
    static byte[] blank(LogSpan span) {
        int textBytes = span.bytes() - FRAME_BYTES - 3;
        String text = "#".repeat(textBytes - new WireWriter().uint(textBytes).toBytes().length);
        ByteBuffer body = new Statement(0, text, List.of()).head();
        if (FRAME_BYTES + body.remaining() < span.bytes()) {
            // The length of the text takes a byte less than expected, so the number takes one more.
            body = new Statement(0x80, text, List.of()).head();
        }
        if (text.isEmpty() || FRAME_BYTES + body.remaining() != span.bytes()) {
            throw new IllegalArgumentException("no blank has " + span.bytes() + " bytes");
        }
        return ByteBuffer.allocate(span.bytes())
                .putInt(body.remaining())
                .putInt(checksum(body, span.position()))
                .put(body)
                .array();
    }

    private static void writeColumn(WireWriter out, Object value) {
        if (value instanceof Integer small && small >= 0) {
            out.u8(0).uint(small);
        } else if (value instanceof Number number) {
            out.u8(1).int64(number.longValue());
        } else if (value instanceof String text) {
            out.u8(2).text(text);
        } else {
            out.u8(3).bytes((byte[]) value);
        }
    }

    /** @throws MalformedMessageException for an entry that only a newer release knows */
    static LogEntry of(ByteBuffer body) {
        WireReader in = new WireReader(body);
        int kind = in.u8();
        LogEntry entry = switch (kind) {
            case ACCEPTED -> new Accepted(in.register(), in.ballot(), in.raw(in.remaining()));
            case FAST -> new Fast(in.register(), in.version(), in.ballot(), in.raw(in.remaining()));
            case CONTENT -> new Content(in.register(), ByteBuffer.wrap(in.raw(in.remaining())));
            case SPLIT ->
                new Split(in.register(), in.ballot(), in.bytes(), new LogSpan(in.int64(), in.uint()), in.bytes());
            case OBSOLETE -> {
                long number = in.int64();
                yield number < 0 ? new ZeroSectors(-number) : new Obsolete(number);
            }
            case STATEMENT -> new Statement(in.uint(), in.text(), in.list(LogEntry::readColumn));
            case DIGEST_CHANGE -> new DigestChange(in.uint(), new Digest(in.int64(), in.int64()));
            case DIGEST_FLUSH -> new DigestFlush();
            case COMMIT -> new Commit(in.int64(), in.uint(), in.uint());
            case GROUP -> new OldGroup(in.int64());
            case REMOVED -> new OldRemoval(in.register(), null);
            case DELIVERED -> new OldRemoval(in.register(), in.version());
            default -> throw new MalformedMessageException("log entry of kind " + kind);
        };
        in.end();
        return entry;
    }

    private static Object readColumn(WireReader in) {
        return switch (in.u8()) {
            case 0 -> in.uint();
            case 1 -> in.int64();
            case 2 -> in.text();
            case 3 -> in.bytes();
            default -> throw new MalformedMessageException("column of an unknown type");
        };
    }

    static int checksum(ByteBuffer body, long position) {
        CRC32C crc = new CRC32C();
        crc.update(body.duplicate());
        return (int) crc.getValue() ^ Long.hashCode(position);
    }

    /**
     * Takes the head of an entry out of the checksum of its frame. The sum is wrong if the entry has another head.
     *
     * @param frame the first {@link #FRAME_BYTES} of the entry
     * @return empty if the entry has another length
     */
    static Optional<ValueSum> sumOf(ByteBuffer frame, LogSpan span, ByteBuffer head) {
        int valueBytes = span.bytes() - FRAME_BYTES - head.remaining();
        if (frame.getInt(0) != span.bytes() - FRAME_BYTES || valueBytes < 0) {
            return Optional.empty();
        }
        long ofHead = Integer.toUnsignedLong(checksum(head, 0));
        long ofBody = Integer.toUnsignedLong(frame.getInt(Integer.BYTES) ^ Long.hashCode(span.position()));
        // Combining is its own inverse.
        return Optional.of(new ValueSum(valueBytes, Crc.CRC32C.combine(ofHead, ofBody, valueBytes)));
    }

    /** The body of the frame that fills the buffer. Empty if it does not match its checksum. */
    static Optional<ByteBuffer> bodyOf(ByteBuffer frame, long position) {
        ByteBuffer body = frame.slice(FRAME_BYTES, frame.limit() - FRAME_BYTES);
        boolean whole = frame.getInt(0) == body.limit() && frame.getInt(Integer.BYTES) == checksum(body, position);
        return whole ? Optional.of(body) : Optional.empty();
    }
}
