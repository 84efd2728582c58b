package io.keplerfs.backend.disk.log;

import static io.keplerfs.fuzz.Parsers.require;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import com.google.common.primitives.Bytes;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/** Reads the input as a segment and as a file of the old journal. Writes its entries again, and damages one byte of that. */
public final class LogFuzz {
    private static final Path DIRECTORY =
            Jimfs.newFileSystem(Configuration.unix()).getPath("/");
    private static final Path JOURNAL = DIRECTORY.resolve("0000000000000001.log");
    private static final long SEGMENT = 7;

    private record Read(LogSpan span, ByteBuffer body) {}

    private LogFuzz() {}

    public static void check(byte[] input) {
        try {
            read(JOURNAL, Bytes.concat(new byte[LogFile.JOURNAL_HEADER_BYTES], withSoundChecksums(input, 0)));
            readSegment(input);
            List<LogEntry> entries = readSegment(withSoundChecksums(input, LogSpan.startOf(SEGMENT)));
            checkDamage(entries.stream().filter(LogFuzz::isWritten).toList(), Arrays.hashCode(input) >>> 2);
        } catch (IOException unexpected) {
            throw new UncheckedIOException(unexpected);
        }
    }

    /** A fuzzer would rarely guess a checksum. */
    private static byte[] withSoundChecksums(byte[] input, long start) {
        ByteBuffer file = ByteBuffer.wrap(input.clone());
        for (int at = 0; at + LogEntry.FRAME_BYTES < input.length; ) {
            int length = file.getInt(at);
            if (length <= 0 || length > input.length - at - LogEntry.FRAME_BYTES) {
                break;
            }
            ByteBuffer body = file.slice(at + LogEntry.FRAME_BYTES, length);
            file.putInt(at + Integer.BYTES, LogEntry.checksum(body, start == 0 ? 0 : start + at));
            at += LogEntry.FRAME_BYTES + length;
        }
        return file.array();
    }

    private static List<LogEntry> readSegment(byte[] bytes) throws IOException {
        Path file = LogFile.segment(DIRECTORY, SEGMENT);
        Map<LogSpan, LogEntry> entries = read(file, bytes);
        for (Map.Entry<LogSpan, LogEntry> each : entries.entrySet()) {
            if (each.getValue() instanceof LogEntry.Value value) {
                require(
                        bodyOf(LogFile.valueAt(file, each.getKey().position())).equals(bodyOf(value)),
                        "a value is at its position");
            }
        }
        require(!LogFile.endsWithCommit(file) || bytes.length > LogEntry.FRAME_BYTES, "a commit needs a frame");
        int unpadded = bytes.length;
        while (unpadded > 0 && bytes[unpadded - 1] == 0) {
            unpadded--;
        }
        require(LogFile.unpaddedBytes(file) == unpadded, "padding is the zeros at the end");
        return List.copyOf(entries.values());
    }

    /** The entries before the first one that only a newer release knows. */
    private static Map<LogSpan, LogEntry> read(Path file, byte[] bytes) throws IOException {
        Files.write(file, bytes);
        Map<LogSpan, LogEntry> entries = new LinkedHashMap<>();
        long[] end = {file.equals(JOURNAL) ? LogFile.JOURNAL_HEADER_BYTES : 0};
        int[] gaps = {0};
        try {
            int damaged = LogFile.read(file, 0, (entry, span) -> {
                long offset = LogSpan.offset(span.position());
                require(offset >= end[0] && offset + span.bytes() <= bytes.length, "entries follow each other");
                gaps[0] += offset > end[0] ? 1 : 0;
                end[0] = offset + span.bytes();
                entries.put(span, entry);
            });
            require(damaged == gaps[0] + (end[0] < bytes.length ? 1 : 0), "each gap counts as damage");
        } catch (IOException refused) {
            require(
                    refused.getCause() instanceof MalformedMessageException,
                    "only an unknown entry is refused: " + refused);
        }
        return entries;
    }

    /** @param choice picks the segment and the byte, so that no input can hide an entry in a value */
    private static void checkDamage(List<LogEntry> entries, int choice) throws IOException {
        if (entries.isEmpty()) {
            return;
        }
        LogBatch batch = new LogBatch();
        batch.begin(LogSpan.startOf(SEGMENT + 1 + choice));
        List<Read> written = entries.stream()
                .map(entry -> new Read(batch.add(entry), bodyOf(entry)))
                .toList();
        byte[] bytes = bytesOf(batch);
        Path file = LogFile.segment(DIRECTORY, SEGMENT + 1 + choice);
        try {
            require(readBodies(file, bytes).equals(written), "the log keeps its entries");
            require(
                    LogFile.endsWithCommit(file) == (entries.get(entries.size() - 1) instanceof LogEntry.Commit),
                    "a segment knows whether it ends with a commit");
            int hit = choice % bytes.length;
            bytes[hit] ^= (byte) (1 + choice % 255);
            List<Read> spared = written.stream()
                    .filter(one -> hit < LogSpan.offset(one.span.position()) || hit >= LogSpan.offset(one.span.end()))
                    .toList();
            require(readBodies(file, bytes).equals(spared), "one damaged byte costs its entry, and no other");
        } finally {
            Files.delete(file);
        }
    }

    private static List<Read> readBodies(Path file, byte[] bytes) throws IOException {
        return read(file, bytes).entrySet().stream()
                .map(each -> new Read(each.getKey(), bodyOf(each.getValue())))
                .toList();
    }

    private static boolean isWritten(LogEntry entry) {
        return !(entry instanceof LogEntry.OldGroup || entry instanceof LogEntry.OldRemoval);
    }

    private static ByteBuffer bodyOf(LogEntry entry) {
        ByteBuffer head = entry.head();
        ByteBuffer value = entry.rest();
        return ByteBuffer.allocate(head.remaining() + value.remaining())
                .put(head)
                .put(value)
                .flip();
    }

    private static byte[] bytesOf(LogBatch batch) {
        byte[] bytes = new byte[batch.size()];
        batch.bytes().get(bytes);
        return bytes;
    }

    public static List<byte[]> seeds() {
        RegisterKey key = new RegisterKey("photos", 3, "a/é");
        Ballot ballot = new Ballot(1L << 40, new NodeId(new UUID(1, 2)));
        LogEntry commit = new LogEntry.Commit(LogSpan.startOf(SEGMENT), 5, 1);
        return Stream.<List<LogEntry>>of(
                        List.of(commit),
                        List.of(
                                new LogEntry.Accepted(key, ballot, new byte[] {1, 2, 0}),
                                new LogEntry.Obsolete(9),
                                commit),
                        List.of(
                                new LogEntry.Content(key, ByteBuffer.allocate(30)),
                                new LogEntry.Split(
                                        key,
                                        ballot,
                                        new byte[2],
                                        new LogSpan(LogSpan.startOf(SEGMENT), 52),
                                        new byte[1])),
                        List.of(new LogEntry.Fast(key, new VersionId(new UUID(3, 4)), ballot, new byte[40])),
                        List.of(
                                new LogEntry.Statement(
                                        0, "DELETE FROM t WHERE a = ?", List.of(1, -1L, "b", new byte[2])),
                                new LogEntry.DigestChange(4, new Digest(5, 6)),
                                new LogEntry.DigestFlush(),
                                commit))
                .map(entries -> {
                    LogBatch batch = new LogBatch();
                    batch.begin(LogSpan.startOf(SEGMENT));
                    entries.forEach(batch::add);
                    return bytesOf(batch);
                })
                .toList();
    }
}
