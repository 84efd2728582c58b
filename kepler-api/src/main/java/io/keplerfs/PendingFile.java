package io.keplerfs;

import io.keplerfs.inner.InnerBucket;
import io.keplerfs.work.PartBuffer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes the bytes of a file in order, and stores them at {@link #commit}. {@link Bucket#write} commits or discards it for the
 * application. Thread-safe.
 *
 * <p>A small file is one put. A larger one is a {@link PartUpload}, and the caller's thread sends each part when it is full. So a
 * pending file holds no thread and no connection, and its caller may pause.
 *
 * <p>A caller that keeps the bytes itself, as a channel does, brings whole parts instead of writing, and ends with {@link #complete}. It
 * must discard the file after a failure.
 *
 * <p>A write that fails discards the file, so a caller that swallows the exception cannot commit half of the content. {@code flush()}
 * and {@code close()} do nothing.
 *
 * <p>Internal: it is public only for the other parts of KeplerFS, and is not for applications.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
public final class PendingFile extends OutputStream {
    private final Bucket bucket;
    private final String key;
    private final PutOptions options;
    private final PartBuffer part = new PartBuffer();
    private final PartSender.Time time;
    private @Nullable PartSender sender;
    private boolean isEmbedded;
    private int parts;
    private long sizeBytes;
    private boolean open = true;
    private @Nullable Throwable discarded;

    /** Does no I/O. The options count as in {@link Bucket#write(String, PutOptions, ContentWriter)}. */
    public PendingFile(Bucket bucket, String key, PutOptions options) {
        this(bucket, key, options, PartSender.Time.SYSTEM);
    }

    /** Repeats its steps in the time of the caller, as {@link Waiting#forOutcome} does. */
    public PendingFile(
            Bucket bucket, String key, PutOptions options, LongSupplier nanoClock, Predicate<Duration> pause) {
        this(bucket, key, options, new PartSender.Time(nanoClock, pause));
    }

    private PendingFile(Bucket bucket, String key, PutOptions options, PartSender.Time time) {
        this.time = time;
        this.bucket = Objects.requireNonNull(bucket, "bucket");
        this.key = Objects.requireNonNull(key, "key");
        this.options = options.withContentTypeOf(key);
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        write(ByteBuffer.wrap(bytes, offset, length));
    }

    /** Takes all remaining bytes of the buffer. */
    public synchronized void write(ByteBuffer source) throws IOException {
        requireOpen();
        try {
            while (source.hasRemaining()) {
                if (part.isFull()) {
                    sendPart();
                }
                sizeBytes += part.fillFrom(source);
            }
        } catch (IOException | RuntimeException | Error failure) {
            discard(failure);
            throw failure;
        }
    }

    /** The number of bytes that were written so far. */
    public synchronized long sizeBytes() {
        return sizeBytes;
    }

    /**
     * Stores the file. Outcomes are those of {@link Bucket#put(String, byte[], PutOptions)}.
     *
     * @throws IOException also if the file was committed or discarded before. After a failed write, this is its exception
     */
    public synchronized FileInfo commit() throws IOException {
        requireOpen();
        try {
            FileInfo stored = sender == null
                    ? bucket.put(key, part.content().readAllBytes(), options)
                    : sendPart().complete(inParts());
            open = false;
            part.close();
            return stored;
        } catch (IOException | RuntimeException | Error failure) {
            discard(failure);
            throw failure;
        }
    }

    /** Frees the memory and the parts, and stores nothing. Does nothing after a commit or another discard. */
    public synchronized void discard(Throwable reason) {
        if (open) {
            open = false;
            discarded = reason;
            try (part) {
                if (sender != null) {
                    sender.abort();
                }
            } catch (IOException failure) {
                reason.addSuppressed(failure);
            }
        }
    }

    /**
     * Sends the next part, and returns when it is stored.
     *
     * @param content gives the bytes from their start, for each attempt
     */
    public synchronized void putPart(Supplier<InputStream> content) throws IOException {
        sender().put(new PartSender.Part(++parts, content::get, ofPart()));
    }

    /** As {@link #putPart}, but a later call waits for the result. The content must not change until then. */
    public synchronized void putPartAhead(Supplier<InputStream> content) throws IOException {
        PartSender begun = sender();
        int number = ++parts;
        // A node hashes a part that comes without a tag a second time. Each number has one content here, so it can be
        // the tag.
        PutOptions tagged = isEmbedded ? ofPart().withNotes(Notes.NONE.withTag("part-" + number)) : ofPart();
        begun.putAhead(new PartSender.Part(number, content::get, tagged));
    }

    /** Makes the next part of a range that the cluster has. */
    public synchronized void joinPart(Piece range) throws IOException {
        sender().join(++parts, range, ofPart());
    }

    /** Returns when all parts so far are stored. */
    public synchronized void awaitParts() throws IOException {
        sender().awaitAll();
    }

    /** The bytes of the first parts that are known to be stored. Their content is not read again. */
    public synchronized long storedBytes() {
        return sender == null ? 0 : sender.storedBytes();
    }

    /**
     * Stores the file out of the parts that the caller has brought.
     *
     * @param last their condition and their notes replace those of the beginning
     */
    public synchronized FileInfo complete(PutOptions last) throws IOException {
        FileInfo stored = sender().complete(last);
        open = false;
        return stored;
    }

    private PartSender sendPart() throws IOException {
        try {
            sender().put(new PartSender.Part(++parts, part::content, ofPart()));
        } catch (ForbiddenException refused) {
            throw refused.isQuotaExceeded() && options.isRetry() ? stillUnknown(refused) : refused;
        }
        part.beginAt(sizeBytes);
        options.progress().onProgress(sizeBytes, -1);
        return sender();
    }

    /** Only the completion learns the outcome of the first attempt. */
    private IndeterminateException stillUnknown(ForbiddenException noRoom) {
        return new IndeterminateException(
                "the first attempt to write " + this + " may have taken the room that its retry needs: "
                        + noRoom.getMessage(),
                options.version().orElseThrow(),
                noRoom);
    }

    /** The first call begins the upload. */
    private PartSender sender() throws IOException {
        requireOpen();
        if (sender == null) {
            PartUpload upload = bucket.beginParts(key, inParts());
            isEmbedded = InnerBucket.of(bucket).filter(InnerBucket::isEmbedded).isPresent();
            sender = new PartSender(upload, toString(), time, () -> {});
        }
        return sender;
    }

    private PutOptions ofPart() {
        return PutOptions.defaults().withDurability(inParts().durability()).withTimeout(options.timeout());
    }

    /** Parts cannot be fast. A quorum promises more. */
    private PutOptions inParts() {
        return options.durability() == Durability.FAST ? options.withDurability(Durability.QUORUM) : options;
    }

    private void requireOpen() throws IOException {
        if (discarded instanceof KeplerException outcome) {
            throw Waiting.outcome(outcome);
        } else if (discarded != null) {
            throw new IOException(this + " was not stored, because of " + discarded, discarded);
        } else if (!open) {
            throw new IOException(this + " is stored already, and takes no more bytes");
        }
    }

    @Override
    public String toString() {
        return bucket.name() + "/" + key;
    }
}
