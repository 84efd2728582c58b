package io.keplerfs.files.context;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.UnavailableException;
import io.keplerfs.files.admission.ChunkBufferPool;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects one chunk from the stream of a put. The bytes are in a buffer of the pool, or in a temporary file if the stream is slow
 * and others need the buffer.
 *
 * <p>Thread-safe. Its methods may wait for the disk, so the loop calls none of them.
 */
public final class IncomingChunk implements UploadSource.Target {
    private static final Logger log = LoggerFactory.getLogger(IncomingChunk.class);

    private final LocalDisk disk;
    private final ChunkBufferPool pool;

    /** Null if the bytes are in the file. */
    private volatile @Nullable ByteBuffer buffer;

    /** Keeps {@link #keepsBuffer} from taking the buffer during {@link #tryAdd}. Taken after this, and never held for the disk. */
    private final Object copying = new Object();

    @GuardedBy("this")
    private @Nullable FileChannel file;

    /** @param buffer an empty buffer of the pool, or null to begin with the file */
    public IncomingChunk(LocalDisk disk, ChunkBufferPool pool, @Nullable ByteBuffer buffer) {
        this.disk = disk;
        this.pool = pool;
        this.buffer = buffer;
    }

    @Override
    public synchronized void add(byte[] bytes, int offset, int length) throws UnavailableException {
        if (buffer != null) {
            buffer.put(bytes, offset, length);
        } else if (disk.hasRoomForNew(length)) {
            write(ByteBuffer.wrap(bytes, offset, length));
        } else {
            throw UnavailableException.noSpace(
                    "the disk of this node is full, and it needs room for slow uploads. Send faster, delete files, add disk, or ask another node",
                    null);
        }
    }

    @Override
    public boolean tryAdd(ByteBuffer bytes) {
        synchronized (copying) {
            ByteBuffer held = buffer;
            if (held != null) {
                held.put(bytes);
            }
            return held != null;
        }
    }

    /** Whether the disk answers and has room for a chunk. It takes no lock, so the loop may call it. */
    public static boolean canUseFile(LocalDisk disk, ChunkBufferPool pool) {
        return disk.answers() && disk.hasRoomForNew(pool.sizeBytes());
    }

    @GuardedBy("this")
    private void write(ByteBuffer bytes) throws UnavailableException {
        try {
            while (bytes.hasRemaining()) {
                if (file == null) {
                    file = FileChannel.open(
                            Files.createTempFile(pool.directory(), "upload-", null),
                            StandardOpenOption.READ,
                            StandardOpenOption.WRITE,
                            StandardOpenOption.DELETE_ON_CLOSE);
                }
                file.write(bytes);
            }
        } catch (IOException broken) {
            throw unusable(broken);
        }
    }

    private UnavailableException unusable(IOException broken) {
        String message = "this node cannot keep the bytes of a slow upload in " + pool.directory() + ": " + broken;
        return disk.hasRoomForNew(pool.sizeBytes())
                ? new UnavailableException(message, broken)
                : UnavailableException.noSpace(message, broken);
    }

    /**
     * Moves the bytes to the file if they are fewer than this and another upload waits for a buffer. The chunk keeps its buffer
     * if the disk is full or hangs.
     *
     * @return whether the chunk still has a buffer
     */
    public synchronized boolean keepsBuffer(double leastBytes) throws UnavailableException {
        ByteBuffer held = buffer;
        if (held != null && held.position() < leastBytes && pool.isAwaited() && canUseFile(disk, pool)) {
            synchronized (copying) {
                buffer = null;
            }
            CompletableFuture<Void> written = new CompletableFuture<>();
            pool.replace(held, written);
            try {
                write(held.flip());
            } finally {
                written.complete(null);
            }
        }
        return buffer != null;
    }

    /** Hands over the buffer with the whole chunk. Returns null if the bytes are in the file. */
    synchronized @Nullable ByteBuffer take() {
        ByteBuffer full = buffer;
        buffer = null;
        return full == null ? null : full.flip();
    }

    /** Reads the whole chunk from the file into an empty buffer of the pool. */
    public synchronized ByteBuffer load(ByteBuffer empty) {
        try {
            for (long read = 0; file != null && read < file.size(); read = empty.position()) {
                file.read(empty, read);
            }
            return empty.flip();
        } catch (IOException broken) {
            pool.release(empty);
            throw new CompletionException(unusable(broken));
        }
    }

    /** Frees the buffer and deletes the file. */
    public synchronized void close() {
        ByteBuffer unused = buffer;
        if (unused != null) {
            buffer = null;
            pool.release(unused);
        }
        if (file != null) {
            try {
                file.close();
            } catch (IOException broken) {
                log.warn("cannot delete a temporary file in {}", pool.directory(), broken);
            }
        }
    }
}
