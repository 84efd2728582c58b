package io.keplerfs.files.content;

import io.keplerfs.CorruptFileException;
import io.keplerfs.GetOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.files.admission.AsyncSemaphore;
import io.keplerfs.files.context.ChunkReader;
import io.keplerfs.files.format.InlineTail;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.Pin;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Fetches a range of a file piece by piece. Not thread-safe.
 *
 * <p>A piece is the rest of a chunk. While the caller uses one chunk, the next one or two are on their way. Each of them holds
 * one of the node's read permits, and nobody waits for these. A reader that finds none free fetches a small piece instead, and
 * so does a reader whose caller is slow. So many readers share the heap, and a slow one stops no other.
 */
public final class FileRangeReader {
    /** A caller that has not used up a chunk after this time should {@linkplain #giveBack give it back}. */
    static final Duration LONGEST_HOLD = Duration.ofSeconds(1);
    /** Size of the small pieces. Each chunk has a checksum for as many bytes. */
    static final int SMALL_BYTES = 64 << 10;

    private static final int READ_AHEAD = 3;

    private final ChunkReader chunks;
    private final ChunkOffsets offsets;
    private final InlineTail tail;
    private final long tailOffset;
    private final Pin pin;
    private final GetOptions options;
    private final Supplier<CompletableFuture<?>> recheck;
    private final Deque<CompletableFuture<LentBuffer>> inFlight = new ArrayDeque<>();
    private @Nullable CompletableFuture<LentBuffer> held;
    private long fetchOffset;
    private final long end;
    /** Whether the caller has needed more than {@link #LONGEST_HOLD} for its last chunk. */
    private boolean slow;
    /** When a slow caller began with its chunk. */
    private long begunNanos;

    /** Reads from {@code offset} up to, but not including, {@code end}. */
    FileRangeReader(EmbeddedFileSnapshot file, long offset, long end) {
        this(file.reader(), file.manifest(), file.pin(), file.options(), file.recheck(), offset, end);
    }

    /** @param recheck see {@link #unlessGone} */
    public FileRangeReader(
            ChunkReader chunks,
            Manifest manifest,
            Pin pin,
            GetOptions options,
            Supplier<CompletableFuture<?>> recheck,
            long offset,
            long end) {
        this.chunks = chunks;
        this.offsets = new ChunkOffsets(chunks, manifest, pin, options);
        this.tail = manifest.tail();
        this.tailOffset = manifest.tailOffset();
        this.pin = pin;
        this.options = options;
        this.recheck = recheck;
        this.fetchOffset = offset;
        this.end = end;
    }

    /** Reads the whole range into memory, and closes the reader. */
    public CompletableFuture<byte[]> readAll() {
        byte[] target;
        try {
            target = new byte[Math.toIntExact(end - fetchOffset)];
        } catch (OutOfMemoryError tooLarge) {
            // The caller has chosen the size, and nothing is half done. As a cause, the error would fail the node.
            return CompletableFuture.failedFuture(new UnavailableException("the heap has no room for an array of "
                    + (end - fetchOffset) + " bytes. Read the file as a stream"));
        }
        return readRest(ByteBuffer.wrap(target)).thenApply(read -> target).whenComplete((bytes, failure) -> close());
    }

    private CompletableFuture<ByteBuffer> readRest(ByteBuffer target) {
        return isAtEnd()
                ? CompletableFuture.completedFuture(target)
                : next().thenCompose(piece -> readRest(target.put(piece)));
    }

    Duration timeout() {
        return options.timeout();
    }

    /** Whether the last piece counts against the read permits. A small one does not. */
    boolean holdsPermit() {
        return held != null;
    }

    /** Whether every piece was delivered. */
    boolean isAtEnd() {
        return inFlight.isEmpty() && fetchOffset == end;
    }

    /**
     * The next piece. It is empty if the reader had to fetch an index chunk first. The caller must have finished with the one
     * before, because other readers get its memory. The same holds for every method that drops pieces. After a failure
     * the reader can only be closed.
     */
    CompletableFuture<ByteBuffer> next() {
        release();
        if (inFlight.isEmpty() && fetchOffset >= tailOffset) {
            return Futures.start(() -> CompletableFuture.completedFuture(restOfTail()));
        }
        while (inFlight.size() < READ_AHEAD && fetchOffset < Math.min(end, tailOffset)) {
            CompletableFuture<ChunkOffsets.Placed> chunk = offsets.chunkAt(fetchOffset);
            boolean known = chunk.isDone() && !chunk.isCompletedExceptionally();
            if (known && !isSlow(chunk.join()) && chunks.budget().readChunks.tryAcquire()) {
                inFlight.add(fetch(chunk.join(), CompletableFuture.completedFuture(null), Integer.MAX_VALUE));
            } else if (inFlight.isEmpty()) {
                return known
                        ? fetchSmall(chunk.join())
                        : unlessGone(chunk.thenApply(found -> ByteBuffer.allocate(0)), recheck);
            } else {
                break;
            }
        }
        CompletableFuture<LentBuffer> first = inFlight.remove();
        held = first;
        return first.thenApply(LentBuffer::bytes);
    }

    private ByteBuffer restOfTail() throws CorruptFileException {
        ByteBuffer rest = ByteBuffer.wrap(tail.verified(pin.bucket(), pin.key()))
                .slice((int) (fetchOffset - tailOffset), (int) (end - fetchOffset));
        fetchOffset = end;
        return rest;
    }

    /** A slow caller gets whole chunks again when it has read one in small pieces fast enough. */
    private boolean isSlow(ChunkOffsets.Placed chunk) {
        if (slow && fetchOffset == chunk.offset()) {
            long now = chunks.loop().nanoTime();
            slow = now - begunNanos > LONGEST_HOLD.toNanos();
            begunNanos = now;
        }
        return slow;
    }

    /** The caller has finished with the last piece. */
    private void release() {
        CompletableFuture<LentBuffer> used = held;
        if (used != null) {
            held = null;
            releaseAfter(used);
        }
    }

    /** Drops all pieces, because the caller is slow. The next one begins at this offset. */
    void giveBack(long offset) {
        goTo(offset);
        slow = true;
        begunNanos = chunks.loop().nanoTime();
    }

    /** Drops all pieces. The next one begins at this offset. */
    void goTo(long offset) {
        close();
        fetchOffset = offset;
    }

    void close() {
        release();
        inFlight.forEach(this::releaseAfter);
        inFlight.clear();
    }

    /** A piece on its way frees its memory and its permit when it arrives. */
    private void releaseAfter(CompletableFuture<LentBuffer> piece) {
        piece.whenComplete((bytes, failure) -> {
            if (bytes != null) {
                bytes.release();
            }
            chunks.budget().readChunks.release();
        });
    }

    /** The permit for a small piece limits the requests to other nodes. It is free again before the caller gets the bytes. */
    private CompletableFuture<ByteBuffer> fetchSmall(ChunkOffsets.Placed chunk) {
        AsyncSemaphore permits = chunks.budget().smallReads;
        CompletableFuture<@Nullable Void> permit = permits.acquire(chunks.loop(), options.timeout());
        return fetch(chunk, permit, SMALL_BYTES)
                .thenApply(LentBuffer::bytes)
                .whenComplete((bytes, failure) -> permit.thenRun(permits::release));
    }

    /** Fetches the bytes from {@code fetchOffset} on, up to the end of the chunk, the end of the range, or {@code most}. */
    private CompletableFuture<LentBuffer> fetch(
            ChunkOffsets.Placed at, CompletableFuture<@Nullable Void> permit, int most) {
        int from = (int) (fetchOffset - at.offset());
        int length = (int) Math.min(most, Math.min(at.end(), end) - fetchOffset);
        fetchOffset += length;
        CompletableFuture<LentBuffer> read = permit.thenCompose(
                acquired -> chunks.read(at.chunk(), pin, from, length, options.verifySha256(), options.timeout()));
        return unlessGone(read, recheck);
    }

    /** Reports a missing chunk as damage only if the recheck finds that its version is still there. */
    public static <T> CompletableFuture<T> unlessGone(
            CompletableFuture<T> read, Supplier<CompletableFuture<?>> recheck) {
        return read.exceptionallyCompose(Futures.recover(
                CorruptFileException.class,
                missing -> recheck.get().thenCompose(there -> CompletableFuture.failedFuture(missing))));
    }
}
