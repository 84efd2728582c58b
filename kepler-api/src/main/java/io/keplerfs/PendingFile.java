package io.keplerfs;

import io.keplerfs.work.PartBuffer;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Takes the bytes of a file in order, and stores them at {@link #commit}. {@link Bucket#write} commits or discards it for the
 * application. Thread-safe.
 *
 * <p>A small file is one put. A larger one is a {@link PartUpload}, and the caller's thread sends each part when it is full. So a
 * pending file holds no thread and no connection, and its caller may pause.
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
    private final List<PartChoice> sent = new ArrayList<>();
    private @Nullable PartUpload upload;
    private long sizeBytes;
    private boolean open = true;
    private @Nullable Throwable discarded;

    /** Does no I/O. The options count as in {@link Bucket#write(String, PutOptions, ContentWriter)}. */
    public PendingFile(Bucket bucket, String key, PutOptions options) {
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
            FileInfo stored = upload == null
                    ? bucket.put(key, part.content().readAllBytes(), options)
                    : PartSender.complete(sendPart(), sent, sizeBytes, inParts());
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
            if (upload != null) {
                upload.abortAsync(); // If this fails, the upload expires.
            }
            try {
                part.close();
            } catch (IOException failure) {
                reason.addSuppressed(failure);
            }
        }
    }

    private PartUpload sendPart() throws IOException {
        PutOptions all = inParts();
        PartUpload begun = upload == null ? bucket.beginParts(key, all) : upload;
        upload = begun;
        PutOptions plain =
                PutOptions.defaults().withDurability(all.durability()).withTimeout(all.timeout());
        int number = sent.size() + 1;
        try {
            sent.add(new PartSender.Retries(all.timeout())
                    .call(() -> begun.put(number, part.content(), plain))
                    .choice());
        } catch (IndeterminateException onlyThePart) {
            throw new UnavailableException(
                    this + " is unchanged, because its part " + number + " was not confirmed", onlyThePart);
        }
        part.beginAt(sizeBytes);
        options.progress().onProgress(sizeBytes, -1);
        return begun;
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
