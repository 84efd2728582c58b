package io.keplerfs.backend.disk.log;

import io.keplerfs.backend.disk.directory.Directories;
import io.keplerfs.base.wire.MalformedMessageException;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Reads a segment of the {@link CommitLog}, or a file of the {@code OldJournal}, also behind damage. Not thread-safe. */
public final class LogFile implements Closeable {
    /** Precede the entries in a file of the old journal. */
    static final int JOURNAL_HEADER_BYTES = 41;

    private static final String SUFFIX = ".seg";
    private static final int DIGITS = 16;
    private static final int WINDOW_BYTES = 256 * 1024;

    /** Largest entry that the search behind damage finds: twice what a value of 1 MiB needs. */
    private static final int MAX_SOUGHT_BYTES = 2 << 20;

    /** A search that has hashed so much in one file looks only for short entries, such as commits. */
    private static final long MAX_HASHED_BYTES = 1L << 30;

    private static final int SHORT_BYTES = 32;

    private static final ByteBuffer ZEROS = ByteBuffer.allocate(16 * 1024);

    private final FileChannel channel;
    private final long size;

    /** Position of the first byte. 0 in the old journal. */
    private final long start;

    private ByteBuffer window = ByteBuffer.allocate(0);
    private long windowAt;
    private long hashed;
    /** Negative until it is needed. */
    private long unpadded = -1;

    /** Receives the entries in their order. Damage is a gap between two spans. */
    @FunctionalInterface
    public interface Visitor {
        void entry(LogEntry entry, LogSpan span) throws IOException;
    }

    private LogFile(Path path) throws IOException {
        this(path, Long.MAX_VALUE);
    }

    private LogFile(Path path, long mostBytes) throws IOException {
        this.size = Math.min(mostBytes, Files.size(path));
        this.start = path.toString().endsWith(SUFFIX) ? LogSpan.startOf(number(path)) : 0;
        this.channel = FileChannel.open(path, StandardOpenOption.READ);
    }

    public static Path segment(Path directory, long number) {
        return directory.resolve(HexFormat.of().toHexDigits(number) + SUFFIX);
    }

    public static long number(Path file) {
        return HexFormat.fromHexDigitsToLong(String.valueOf(file.getFileName()), 0, DIGITS);
    }

    /** Oldest first. */
    public static List<Path> segments(Path directory) throws IOException {
        return list(directory, Pattern.quote(SUFFIX));
    }

    /** The files that have a number and this suffix as their name, oldest first. */
    public static List<Path> list(Path directory, String suffixPattern) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        Predicate<String> isName =
                Pattern.compile("[0-9a-f]{" + DIGITS + "}" + suffixPattern).asMatchPredicate();
        return Directories.list(directory).stream()
                .filter(path -> isName.test(String.valueOf(path.getFileName())))
                .sorted()
                .toList();
    }

    /**
     * Reads every undamaged entry from an offset on.
     *
     * @return number of damaged places. Half an entry or padding at the end, which a crash leaves, is one
     */
    public static int read(Path path, long offset, Visitor visitor) throws IOException {
        try (LogFile file = new LogFile(path)) {
            return file.readFrom(file.start == 0 ? Math.max(offset, JOURNAL_HEADER_BYTES) : offset, visitor);
        } catch (MalformedMessageException unknown) {
            throw ofNewerRelease(path, unknown);
        }
    }

    /** As {@link #read}, for the first bytes of a segment. The writer may append to it meanwhile. */
    public static int readFirst(Path segment, long bytes, Visitor visitor) throws IOException {
        try (LogFile file = new LogFile(segment, bytes)) {
            return file.readFrom(0, visitor);
        } catch (MalformedMessageException unknown) {
            throw ofNewerRelease(segment, unknown);
        }
    }

    /** Whether the segment can be read, and ends with the commit of a group. */
    public static boolean endsWithCommit(Path segment) {
        try (LogFile file = new LogFile(segment)) {
            List<Long> commitEnds = new ArrayList<>();
            file.readFrom(Math.max(0, file.size - LogEntry.FRAME_BYTES - SHORT_BYTES), (entry, span) -> {
                if (entry instanceof LogEntry.Commit) {
                    commitEnds.add(LogSpan.offset(span.end()));
                }
            });
            return commitEnds.contains(file.size);
        } catch (IOException | MalformedMessageException unreadable) {
            return false;
        }
    }

    /** The length of a segment without the zeros at its end. The last byte of a commit is never zero. */
    public static long unpaddedBytes(Path segment) throws IOException {
        try (LogFile file = new LogFile(segment)) {
            return file.unpadded();
        }
    }

    private long unpadded() throws IOException {
        if (unpadded < 0) {
            unpadded = size;
            while (unpadded > 0) {
                int count = (int) Math.min(ZEROS.capacity(), unpadded);
                ByteBuffer block = bytes(unpadded - count, count);
                if (!block.equals(ZEROS.slice(0, count))) {
                    for (int last = count - 1; block.get(last) == 0; last--) {
                        unpadded--;
                    }
                    break;
                }
                unpadded -= count;
            }
        }
        return unpadded;
    }

    /** The value that a visitor got with this position. */
    public static LogEntry.Value valueAt(Path path, long position) throws IOException {
        try (LogFile file = new LogFile(path)) {
            Optional<ByteBuffer> body = file.bodyAt(position - file.start);
            LogEntry entry = body.map(LogEntry::of).orElse(null);
            if (entry instanceof LogEntry.Value value) {
                return value;
            } else if (entry instanceof LogEntry.Split split) {
                return joined(split, path);
            }
            throw new IOException(path + " is damaged at byte " + (position - file.start));
        } catch (MalformedMessageException unknown) {
            throw ofNewerRelease(path, unknown);
        }
    }

    /** Returns the whole value of an entry in this segment. Its content may be in another one. */
    public static LogEntry.Accepted joined(LogEntry.Split split, Path segment) throws IOException {
        long position = split.content().position();
        Path path = segment.resolveSibling(segment(Path.of(""), LogSpan.segment(position)));
        try (LogFile file = new LogFile(path)) {
            return file.bodyAt(LogSpan.offset(position))
                    .flatMap(split::joinedWith)
                    .orElseThrow(() -> new IOException(path + " is damaged at byte " + LogSpan.offset(position)));
        }
    }

    private static IOException ofNewerRelease(Path path, MalformedMessageException unknown) {
        return new IOException(path + " has a " + unknown.getMessage() + ": use a newer release", unknown);
    }

    private int readFrom(long offset, Visitor visitor) throws IOException {
        int damaged = 0;
        long at = offset;
        while (at < size) {
            Optional<ByteBuffer> body = bodyAt(at);
            if (body.isPresent()) {
                int bytes = LogEntry.FRAME_BYTES + body.get().remaining();
                visitor.entry(LogEntry.of(body.get()), new LogSpan(start + at, bytes));
                at += bytes;
            } else {
                damaged++;
                at = nextAfter(at);
            }
        }
        return damaged;
    }

    private Optional<ByteBuffer> bodyAt(long at) throws IOException {
        int length = lengthAt(at);
        return length == 0
                ? Optional.empty()
                : LogEntry.bodyOf(bytes(at, LogEntry.FRAME_BYTES + length), start == 0 ? 0 : start + at);
    }

    /** The length that is written at this offset. 0 if it is impossible. */
    private int lengthAt(long at) throws IOException {
        long left = size - at - LogEntry.FRAME_BYTES;
        int length = left > 0 ? bytes(at, Integer.BYTES).getInt() : 0;
        return length > 0 && length <= left && (start > 0 || length <= MAX_SOUGHT_BYTES) ? length : 0;
    }

    /** The offset of the next undamaged entry behind a damaged one, or the end of the file. */
    private long nextAfter(long at) throws IOException {
        long behind = at + LogEntry.FRAME_BYTES + lengthAt(at);
        if (start == 0 && bodyAt(behind).isPresent()) {
            // Old checksums ignore the position, so a search could find an entry inside a stored file.
            return behind;
        }
        for (long next = at + 1; next < unpadded(); next++) {
            int claimed = lengthAt(next);
            if (claimed > 0 && claimed <= (hashed < MAX_HASHED_BYTES ? MAX_SOUGHT_BYTES : SHORT_BYTES)) {
                hashed += claimed;
                if (bodyAt(next).isPresent()) {
                    return next;
                }
            }
        }
        return size;
    }

    /** Valid until the next call. The window grows with each read, so that a single look-up reads little. */
    private ByteBuffer bytes(long at, int count) throws IOException {
        if (at < windowAt || at + count > windowAt + window.limit()) {
            int wanted = (int) Math.min(Math.max(count, Math.min(WINDOW_BYTES, 4L * window.capacity())), size - at);
            window = wanted > window.capacity()
                    ? ByteBuffer.allocate(wanted)
                    : window.clear().limit(wanted);
            windowAt = at;
            fill(window, channel, at);
        }
        return window.slice((int) (at - windowAt), count);
    }

    static ByteBuffer fill(ByteBuffer empty, FileChannel channel, long offset) throws IOException {
        while (empty.hasRemaining()) {
            if (channel.read(empty, offset + empty.position()) < 0) {
                throw new EOFException("a file of the log ends before byte " + (offset + empty.limit()));
            }
        }
        return empty.flip();
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
