package io.keplerfs.backend.disk.log;

import static io.keplerfs.backend.disk.log.LogEntry.FRAME_BYTES;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Tells whether the bytes behind the last whole group of the {@link CommitLog} are a torn write or a damaged group. Used once.
 *
 * <p>A crash or a power cut only leaves bytes out: the write stops early, or some of its sectors still have the zeros that they had
 * before. Such a group was never acknowledged. A group with any other fault was written whole, and may have been acknowledged.
 *
 * <p>A stored file can have sectors of zeros too. Its group then counts them in {@link LogEntry.ZeroSectors}, so that they cannot
 * excuse damage.
 */
public final class LogTail {
    /** The smallest unit that a disk writes whole. Larger sectors and pages are multiples of it. */
    private static final int SECTOR_BYTES = 512;

    /** No segment has room for a longer entry. */
    private static final int MAX_ENTRY_BYTES = 1 << 30;

    private static final ByteBuffer ZEROS = ByteBuffer.allocate(SECTOR_BYTES);

    /** The position of the first byte. All other numbers are indexes of {@link #bytes}. */
    private final long start;

    private final ByteBuffer bytes;

    /** Behind the last byte that is not zero. */
    private final int written;

    /** Behind the entries that follow the start without a gap. */
    private int gap;

    /** The first entry behind the gap, or 0. */
    private int behindGap;

    private boolean hasEverySector;

    private LogTail(long start, ByteBuffer bytes, int written) {
        this.start = start;
        this.bytes = bytes;
        this.written = written;
    }

    /** Whether a crash can have left what the segment has from this position on. That includes nothing, and padding. */
    public static boolean isTorn(Path segment, long position) throws IOException {
        long offset = LogSpan.offset(position);
        int written = Math.toIntExact(LogFile.unpaddedBytes(segment) - offset);
        if (written <= 0) {
            return true;
        }
        LogTail tail;
        try (FileChannel channel = FileChannel.open(segment)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(channel.size() - offset, written + 1L));
            tail = new LogTail(position, LogFile.fill(bytes, channel, offset), written);
        }
        LogFile.read(segment, offset, tail::visit);
        return tail.isTorn();
    }

    /** The entry that these bytes of a group need before their commit, if they have sectors of zeros. */
    static Optional<LogEntry> countOf(ByteBuffer group, long position) {
        int count = zeroSectors(group, position, 0, group.limit());
        return count == 0 ? Optional.empty() : Optional.of(new LogEntry.ZeroSectors(count));
    }

    /** Counts the sectors that overlap a range, and in which the buffer has only zeros. */
    private static int zeroSectors(ByteBuffer group, long position, int from, int to) {
        int count = 0;
        for (int sector = from - (int) ((position + from) % SECTOR_BYTES); sector < to; sector += SECTOR_BYTES) {
            int first = Math.max(0, sector);
            int length = Math.min(group.limit(), sector + SECTOR_BYTES) - first;
            if (group.get(first) == 0 && group.slice(first, length).equals(ZEROS.slice(0, length))) {
                count++;
            }
        }
        return count;
    }

    private void visit(LogEntry entry, LogSpan span) {
        int at = (int) (span.position() - start);
        if (at == gap) {
            gap += span.bytes();
            return;
        }
        behindGap = behindGap == 0 ? at : behindGap;
        if (entry instanceof LogEntry.ZeroSectors own) {
            hasEverySector |= zeroSectors(bytes.slice(0, at), start, 0, at) <= own.count();
        }
    }

    private boolean isTorn() {
        if (behindGap > 0) {
            return !hasEverySector && zeroSectors(bytes, start, gap, Math.min(behindGap, written)) > 0;
        }
        // A stray bit in the padding has hit no group.
        boolean hasNoEntry = written <= gap + FRAME_BYTES || bytes.getLong(gap) == 0;
        return hasNoEntry || zeroSectors(bytes.slice(0, written), start, gap, written) > 0 || stopsInLastEntry();
    }

    /** Whether the entry at the gap lacks its end, and does not just seem to because of damage. */
    private boolean stopsInLastEntry() {
        int length = bytes.getInt(gap);
        ByteBuffer body = bytes.slice(gap + FRAME_BYTES, written - gap - FRAME_BYTES);
        int kind = body.get(0);
        boolean isFrame = length <= MAX_ENTRY_BYTES && kind >= LogEntry.ACCEPTED && kind <= LogEntry.SPLIT;
        boolean hasWrongLength = bytes.getInt(gap + Integer.BYTES) == LogEntry.checksum(body, start + gap);
        // One flipped bit can turn the last byte of a commit into what looks like padding.
        boolean hasZeroedLastByte = kind == LogEntry.COMMIT
                && length == body.limit() + 1
                && written < bytes.limit()
                && (start + written) % SECTOR_BYTES != 0;
        return isFrame && length > body.limit() && !hasWrongLength && !hasZeroedLastByte;
    }
}
