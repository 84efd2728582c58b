package io.keplerfs.nio.content;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.PendingFile;
import io.keplerfs.PutOptions;
import io.keplerfs.nio.memory.ChannelMemory;
import io.keplerfs.nio.memory.LocalBlocks;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.nio.protocol.Repeats;
import io.keplerfs.work.PartBuffer;
import io.keplerfs.work.RangeStream;
import io.keplerfs.work.TailBlocks;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;
import org.jspecify.annotations.Nullable;

/**
 * The content of an open file: a stored version, and the blocks that have changed since. Not thread-safe.
 *
 * <p>A draft that begins empty and is written in order sends each part when it is full, so it needs no disk. Nobody can read the parts of
 * an upload. So if its writer may come back to them, they go to a hidden file, which is completed when that happens. From then on that
 * file is the stored version.
 */
public final class Draft implements Closeable {
    private static final int BLOCK_BYTES = LocalBlocks.BLOCK_BYTES;

    /** Up to this size, one put is faster than an upload that keeps ranges. */
    private static final int MOST_REWRITTEN_BYTES = 4 * BLOCK_BYTES;

    /** Each range costs two calls. The shortest of any further ones are sent. */
    private static final int MOST_KEPT_RANGES = 200;

    /** The zeros of a hole are sent and stored like any other bytes, so one byte far away could fill the disks of the cluster. */
    static final long MOST_HOLE_BYTES = 8L << 30;

    /** Where the parts of a draft go before it is stored. */
    public enum Parts {
        /** Nowhere. */
        HELD,
        /** To a hidden file. */
        HIDDEN,
        /** To the key of the file, one at a time, so that the draft holds only one part. The writer cannot seek. */
        DIRECT
    }

    private final Bucket bucket;
    private final Repeats repeats;
    private final ChannelMemory memory;
    private final LocalBlocks blocks;
    private long sizeBytes;

    private @Nullable FileInfo base;
    private @Nullable VersionReader baseReader;

    /** How much of the stored version counts. The rest was truncated. */
    private long baseBytes;

    private Parts parts = Parts.HELD;
    private String key = "";
    private PutOptions description = PutOptions.defaults();
    private @Nullable PendingFile upload;
    private @Nullable FileInfo hidden;

    /** The bytes before this offset are only in the upload. */
    private long sentBytes;

    /** Stands for those bytes in a comparison, because nobody can read them. */
    private final Checksum sentChecksum = new CRC32C();

    /** Whether a store has sent the last part of the upload. */
    private boolean isUploadWhole;

    private final SkippedRanges holes = new SkippedRanges();

    /** The blocks before the end that were never written, and lie beyond the stored version. */
    private long holeBlocks;

    private boolean isClosed;
    private boolean isUnencrypted;

    private record Range(long from, long to) {}

    private Draft(Bucket bucket, Repeats repeats) {
        this.bucket = bucket;
        this.repeats = repeats;
        this.memory = repeats.environment().memory();
        this.blocks = new LocalBlocks(memory, PartBuffer.MEMORY_BYTES);
    }

    /** @param description content type and metadata, which an upload needs at its beginning */
    public static Draft empty(Bucket bucket, Repeats repeats, Parts parts, String key, PutOptions description) {
        Draft draft = new Draft(bucket, repeats);
        draft.parts = parts;
        draft.key = key;
        draft.description = description;
        return draft;
    }

    /** Begins with a version, which it opens when it first needs its bytes. */
    public static Draft of(Bucket bucket, Repeats repeats, FileInfo version) {
        Draft draft = new Draft(bucket, repeats);
        draft.sizeBytes = version.sizeBytes();
        draft.rebase(version);
        return draft;
    }

    /** Begins with a version that is open. The draft closes it. */
    public static Draft of(Bucket bucket, Repeats repeats, VersionReader version) {
        Draft draft = of(bucket, repeats, version.info());
        draft.baseReader = version;
        draft.isUnencrypted = !version.mayBeEncrypted();
        return draft;
    }

    /** Whether it began with a version that is known to be stored without encryption. */
    public boolean isUnencrypted() {
        return isUnencrypted;
    }

    private void rebase(FileInfo version) {
        base = version;
        baseBytes = version.sizeBytes();
        parts = baseBytes == 0 && mayHide(version) ? Parts.HIDDEN : Parts.HELD;
    }

    /** A hidden file would not have the encryption that an S3 client has chosen for this version. */
    private static boolean mayHide(FileInfo version) {
        return !FileNotes.isOfS3(version.notes());
    }

    public long sizeBytes() {
        return sizeBytes;
    }

    /** Whether the byte at this offset has gone to the key of the file, so that it cannot change. */
    private boolean isBeyondReach(long offset) {
        return offset < sentBytes && parts != Parts.HIDDEN;
    }

    /** Whether it fits into one part, so that none of it was sent. */
    public boolean isSmall() {
        return sizeBytes <= PartBuffer.MEMORY_BYTES && sentBytes == 0;
    }

    /** Whether the writer has skipped bytes, and has not filled them since. */
    public boolean hasHoles() {
        return !holes.isEmpty();
    }

    /** Whether a version has other bytes than zeros where the writer has left a hole. */
    public boolean hasHoleOver(FileInfo version) throws IOException {
        if (!hasHoles()) {
            return false;
        }
        try (Draft other = of(bucket, repeats, version)) {
            for (Map.Entry<Long, Long> hole : holes.ranges().entrySet()) {
                long end = Math.min(hole.getValue(), other.sizeBytes);
                for (long at = hole.getKey(); at < end; at += BLOCK_BYTES) {
                    ByteBuffer covered = other.blockAt(at, end);
                    if (!covered.equals(ByteBuffer.allocate(covered.remaining()))) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    /** Whether a version is longer, and begins with this content. */
    public boolean isBeginningOf(FileInfo version) throws IOException {
        return version.sizeBytes() > sizeBytes && equalsUpTo(sizeBytes, version);
    }

    /** @param end not before the end of the bytes that were sent */
    private boolean equalsUpTo(long end, FileInfo version) throws IOException {
        try (Draft other = of(bucket, repeats, version)) {
            for (long at = sentBytes; at < end; at += BLOCK_BYTES) {
                if (!blockAt(at, end).equals(other.blockAt(at, end))) {
                    return false;
                }
            }
            Checksum ofOther = new CRC32C();
            other.addTo(ofOther, 0, sentBytes);
            return ofOther.getValue() == sentChecksum.getValue();
        } catch (ForbiddenException unreadable) {
            // A file that this caller may not read is not its retry.
            return false;
        }
    }

    /** Whether a version is shorter, and this content may begin with it. Bytes that were sent can be compared only all together. */
    public boolean mayBeginWith(FileInfo version) throws IOException {
        long end = version.sizeBytes();
        return end < sizeBytes && (end < sentBytes || equalsUpTo(end, version));
    }

    /** Writes this content, which must be {@linkplain #isSmall small}, over the start of another draft. */
    public void writeOver(Draft other) throws IOException {
        for (long at = 0; at < sizeBytes; at += BLOCK_BYTES) {
            other.write(blockAt(at, sizeBytes), at);
        }
    }

    private ByteBuffer blockAt(long position, long end) throws IOException {
        ByteBuffer block = ByteBuffer.allocate((int) Math.min(BLOCK_BYTES, end - position));
        read(block, position);
        return block.flip();
    }

    /** The range consists of whole blocks. */
    private void addTo(Checksum checksum, long from, long to) throws IOException {
        ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
        for (long at = from; at < to; at += BLOCK_BYTES) {
            read(block.clear(), at);
            checksum.update(block.flip());
        }
    }

    /** Fills the target unless the file ends. Returns -1 at its end. */
    public int read(ByteBuffer target, long position) throws IOException {
        if (position >= sizeBytes) {
            return target.hasRemaining() ? -1 : 0;
        }
        reach(position);
        int count = (int) Math.min(target.remaining(), sizeBytes - position);
        long end = position + count;
        for (long at = position; at < end; ) {
            long index = at / BLOCK_BYTES;
            long next = Math.min(end, (index + 1) * BLOCK_BYTES);
            if (blocks.has(index)) {
                blocks.read(index, (int) (at % BLOCK_BYTES), target, (int) (next - at));
            } else if (at >= baseBytes) {
                LocalBlocks.putZeros(target, (int) (next - at));
            } else {
                // The reader learns of all unchanged blocks at once, so that it asks for them in one request.
                while (next < Math.min(end, baseBytes) && !blocks.has(next / BLOCK_BYTES)) {
                    next += BLOCK_BYTES;
                }
                next = Math.min(next, Math.min(end, baseBytes));
                baseReader().read(target, at, (int) (next - at));
            }
            at = next;
        }
        return count;
    }

    /** The reader of the stored version, if it is open and no byte of this range has changed. It serves several threads at once. */
    public Optional<VersionReader> unchangedReader(long position, long length) {
        boolean isUnchanged = length > 0
                && position + length <= baseBytes
                && position >= sentBytes
                && LongStream.range(position / BLOCK_BYTES, blocksOf(position + length))
                        .noneMatch(blocks::has);
        return isUnchanged ? Optional.ofNullable(baseReader) : Optional.empty();
    }

    private VersionReader baseReader() throws KeplerException {
        if (baseReader == null) {
            FileInfo version = Objects.requireNonNull(base);
            baseReader = new VersionReader(
                    bucket.versions().snapshot(version.key(), version.version(), GetOptions.defaults()), memory);
        }
        return baseReader;
    }

    /**
     * Refuses a write at this position if the holes of the draft would then be too large to store.
     *
     * @param file its name, for the message
     */
    public void requireStorableHoles(Object file, long position) throws FileSystemException {
        long gapBytes = Math.max(0, position - sizeBytes);
        if (gapBytes > MOST_HOLE_BYTES - holeBlocks * BLOCK_BYTES) {
            throw new FileSystemException(
                    file.toString(),
                    null,
                    "the holes that one store adds to a file have a limit of " + (MOST_HOLE_BYTES >> 30)
                            + " GiB, because a bucket stores their zeros. Write the file in order");
        }
    }

    /** Takes all remaining bytes. A gap before them reads as zeros. */
    public void write(ByteBuffer source, long position) throws IOException {
        reach(position);
        if (position > sizeBytes && source.hasRemaining()) {
            holes.add(sizeBytes, position);
        }
        holes.remove(position, position + source.remaining());
        for (long at = position; source.hasRemaining(); ) {
            long index = at / BLOCK_BYTES;
            int offset = (int) (at % BLOCK_BYTES);
            int length = Math.min(BLOCK_BYTES - offset, source.remaining());
            if (!blocks.has(index)) {
                beginBlock(index, length == BLOCK_BYTES);
            }
            blocks.write(index, offset, source, length);
            at += length;
            sizeBytes = Math.max(sizeBytes, at);
        }
    }

    /** Prepares the first write to a block. */
    private void beginBlock(long index, boolean isOverwritten) throws IOException {
        sendPartBefore(index);
        long start = index * BLOCK_BYTES;
        if (start >= baseBytes) {
            holeBlocks += start < sizeBytes ? -1 : index - blocksOf(sizeBytes);
        } else if (!isOverwritten) {
            ByteBuffer stored = ByteBuffer.allocate((int) Math.min(BLOCK_BYTES, baseBytes - start));
            baseReader().read(stored, start, stored.capacity());
            blocks.write(index, 0, stored.flip(), stored.capacity());
        }
    }

    private static long blocksOf(long bytes) {
        return (bytes + BLOCK_BYTES - 1) / BLOCK_BYTES;
    }

    /** Sends the next part, if the writer has left it behind without a gap. */
    private void sendPartBefore(long index) throws IOException {
        long from = sentBytes;
        long to = from + PartBuffer.partBytes(from);
        if (parts == Parts.HELD
                || index * BLOCK_BYTES < to
                || !LongStream.range(from / BLOCK_BYTES, to / BLOCK_BYTES).allMatch(blocks::has)) {
            return;
        }
        if (upload == null) {
            upload = parts == Parts.HIDDEN
                    ? new DraftFiles(bucket, repeats).begin(key)
                    : repeats.upload(bucket, key, description);
        }
        addTo(sentChecksum, from, to);
        if (parts == Parts.DIRECT || to - from > PartBuffer.MEMORY_BYTES) {
            upload.putPart(() -> blocks.stream(from, to));
        } else {
            upload.putPartAhead(() -> blocks.stream(from, to));
            dropStored(upload.storedBytes(), to);
            if (!memory.hasRoomFor(PartBuffer.MEMORY_BYTES)) {
                upload.awaitParts();
            }
        }
        dropStored(upload.storedBytes(), to);
    }

    /** The blocks of parts that are on their way stay until these are stored, and count against the budget like all others. */
    private synchronized void dropStored(long storedBytes, long newSentBytes) {
        blocks.remove(0, storedBytes / BLOCK_BYTES);
        blocks.keepInMemory(PartBuffer.MEMORY_BYTES + newSentBytes - storedBytes);
        sentBytes = newSentBytes;
    }

    /** Makes the byte at this offset readable, if it was sent. */
    private void reach(long offset) throws IOException {
        if (offset < sentBytes) {
            if (isBeyondReach(offset)) {
                throw new IllegalStateException(
                        "byte " + offset + " of " + key + " was sent, and must be stored first");
            }
            hidden = completeUpload(PutOptions.defaults());
            closeBaseReader();
            rebase(hidden);
        }
    }

    private FileInfo completeUpload(PutOptions options) throws IOException {
        FileInfo file = Objects.requireNonNull(upload).complete(options);
        forgetUpload();
        return file;
    }

    private void forgetUpload() {
        blocks.remove(0, sentBytes / BLOCK_BYTES);
        blocks.keepInMemory(PartBuffer.MEMORY_BYTES);
        upload = null;
        sentBytes = 0;
        sentChecksum.reset();
        isUploadWhole = false;
    }

    /** @param newBytes less than the size */
    public void truncate(long newBytes) throws IOException {
        reach(newBytes);
        sizeBytes = newBytes;
        holes.remove(newBytes, Long.MAX_VALUE);
        baseBytes = Math.min(baseBytes, newBytes);
        blocks.remove(blocksOf(newBytes), Long.MAX_VALUE);
        blocks.clearFrom(newBytes / BLOCK_BYTES, (int) (newBytes % BLOCK_BYTES));
        if (holeBlocks > 0) {
            long first = blocksOf(Math.max(baseBytes, sentBytes));
            holeBlocks = Math.max(0, blocksOf(newBytes) - first) - blocks.countFrom(first);
        }
        if (newBytes == 0 && hidden == null && parts == Parts.HELD && base != null && mayHide(base)) {
            parts = Parts.HIDDEN;
        }
    }

    /** Stores the content in one atomic write. Afterwards the draft must not change, but a store whose condition has failed can be repeated. */
    public FileInfo store(String targetKey, PutOptions options) throws IOException {
        requireStorableHoles(targetKey, sizeBytes);
        if (upload != null) {
            long from = sentBytes;
            if (from < sizeBytes && !isUploadWhole) {
                upload.putPart(() -> stream(from, sizeBytes));
                isUploadWhole = true;
            }
            if (parts != Parts.HIDDEN) {
                return completeUpload(options);
            }
            reach(0);
            blocks.remove(0, Long.MAX_VALUE);
        }
        Assembly assembly = new Assembly(bucket, repeats);
        long end = 0;
        List<Range> ranges = keptRanges();
        // The copy of a whole file keeps its data key by itself.
        boolean isCopy =
                base != null && base.sizeBytes() == sizeBytes && ranges.equals(List.of(new Range(0, sizeBytes)));
        KeptParts borders =
                ranges.isEmpty() || isCopy || hidden != null || !baseReader().mayBeEncrypted()
                        ? KeptParts.NONE
                        : KeptParts.of(bucket, Objects.requireNonNull(base));
        for (Range kept : ranges) {
            send(assembly, end, kept.from);
            assembly.keep(Objects.requireNonNull(base), kept.from, kept.to, borders);
            end = kept.to;
        }
        send(assembly, end, sizeBytes);
        return assembly.store(targetKey, options);
    }

    /** Adds the content to the end of a file in one atomic write. The draft must hold all its parts. */
    public FileInfo appendTo(String targetKey, PutOptions options) throws IOException {
        return repeats.untilKnown(options, attempt -> bucket.append(targetKey, stream(0, sizeBytes), attempt));
    }

    private void send(Assembly assembly, long from, long to) {
        assembly.send(to - from, () -> stream(from, to));
    }

    /** The ranges of the stored version that need not be sent, in their order. */
    private List<Range> keptRanges() {
        if (sizeBytes <= MOST_REWRITTEN_BYTES) {
            return List.of();
        }
        long end = sizeBytes > baseBytes ? TailBlocks.resendFrom(baseBytes, sizeBytes) : baseBytes;
        List<Range> unchanged = new ArrayList<>();
        long from = 0;
        for (long start = 0; start < end; start += BLOCK_BYTES) {
            if (blocks.has(start / BLOCK_BYTES)) {
                if (from < start) {
                    unchanged.add(new Range(from, start));
                }
                from = start + BLOCK_BYTES;
            }
        }
        if (from < end) {
            unchanged.add(new Range(from, end));
        }
        return unchanged.stream()
                .sorted(Comparator.comparingLong(range -> range.from - range.to))
                .limit(MOST_KEPT_RANGES)
                .sorted(Comparator.comparingLong(Range::from))
                .toList();
    }

    /** Reads a range, for as long as the draft does not change. */
    InputStream stream(long from, long to) {
        return new RangeStream(from, to, this::readForUpload);
    }

    /** A put that has timed out may still read while its retry does, or even after that has succeeded. */
    private synchronized int readForUpload(ByteBuffer target, long position) throws IOException {
        if (isClosed || position < sentBytes || position >= sizeBytes) {
            throw new ClosedChannelException();
        }
        return read(target, position);
    }

    /** Tells that the stored version has moved, so that this copy takes its place. */
    public void follow(FileInfo copy) throws IOException {
        if (base != null && hidden == null) {
            base = copy;
            closeBaseReader();
        }
    }

    private void closeBaseReader() throws IOException {
        VersionReader reader = baseReader;
        baseReader = null;
        if (reader != null) {
            reader.close();
        }
    }

    /**
     * Tells that the draft will never be stored. If nobody can read the parts that were sent, it drops them.
     *
     * @param isRead whether its channel reads. Otherwise a write no longer fetches the rest of its block from the deleted version
     */
    public void orphan(boolean isRead) {
        baseBytes = isRead ? baseBytes : 0;
        if (isBeyondReach(0)) {
            abortUpload();
        }
        parts = upload == null ? Parts.HELD : parts;
    }

    private void abortUpload() {
        if (upload != null) {
            upload.discard(new ClosedChannelException());
            forgetUpload();
        }
    }

    @Override
    public synchronized void close() throws IOException {
        isClosed = true;
        abortUpload();
        if (hidden != null) {
            new DraftFiles(bucket, repeats).remove(hidden);
            hidden = null;
        }
        try (blocks) {
            closeBaseReader();
        }
    }
}
