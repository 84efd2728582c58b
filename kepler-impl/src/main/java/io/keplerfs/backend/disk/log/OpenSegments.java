package io.keplerfs.backend.disk.log;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.cache.RemovalNotification;
import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.base.wire.LentBuffer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads single entries of the {@link CommitLog}, and keeps the files open for that. Thread-safe. */
public final class OpenSegments implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(OpenSegments.class);

    /** Enough for 32 GiB of values. */
    private static final int MAX_OPEN = 1_024;

    private static final int LARGE_BYTES = 16 << 10;

    private final Path directory;
    private final Opener opener;
    private final Cache<Long, FileChannel> open = CacheBuilder.newBuilder()
            .maximumSize(MAX_OPEN)
            .removalListener(OpenSegments::closeFile)
            .build();

    /** Opens a file to read it. */
    interface Opener {
        FileChannel open(Path file) throws IOException;
    }

    public OpenSegments(Path directory) {
        this(directory, FileChannel::open);
    }

    OpenSegments(Path directory, Opener opener) {
        this.directory = directory;
        this.opener = opener;
    }

    /**
     * Reads an entry. A large one goes into memory off the heap, which spares the JDK a copy.
     *
     * @throws IOException if the entry is lost
     * @throws UncheckedIOException if the file exists and cannot be opened. That is no damage: the process may lack descriptors
     */
    public LentBuffer frame(LogSpan span) throws IOException {
        LentBuffer lent = BufferPool.SHARED.take(
                span.bytes() < LARGE_BYTES ? span.bytes() : Math.max(span.bytes(), BufferPool.MIN_POOLED_BYTES));
        try {
            return new LentBuffer(fill(lent.bytes().slice(0, span.bytes()), span), lent::release);
        } catch (IOException | RuntimeException failed) {
            lent.release();
            throw failed;
        }
    }

    private ByteBuffer fill(ByteBuffer into, LogSpan span) throws IOException {
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return read(into.clear(), span);
                } catch (ClosedChannelException evictedOrInterrupted) {
                    interrupted |= Thread.interrupted();
                    forget(LogSpan.segment(span.position()));
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private ByteBuffer read(ByteBuffer into, LogSpan span) throws IOException {
        long segment = LogSpan.segment(span.position());
        FileChannel known = open.getIfPresent(segment);
        FileChannel file = known != null ? known : open(segment);
        return LogFile.fill(into, file, LogSpan.offset(span.position()));
    }

    private FileChannel open(long segment) throws IOException {
        Path path = LogFile.segment(directory, segment);
        try {
            FileChannel file = open.get(segment, () -> opener.open(path));
            if (Files.notExists(path)) {
                // The cleaner has deleted the file meanwhile, and the cache does not forget what it is still opening.
                forget(segment);
            }
            return file;
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof NoSuchFileException) {
                throw new IOException(failed.getMessage(), failed);
            }
            throw new UncheckedIOException(
                    new IOException("the commit log cannot be opened: " + failed.getMessage(), failed));
        }
    }

    /** Closes the file. The space of a deleted one comes back only then. */
    public void forget(long segment) {
        open.invalidate(segment);
    }

    private static void closeFile(RemovalNotification<Long, FileChannel> removed) {
        try {
            Objects.requireNonNull(removed.getValue()).close();
        } catch (IOException failed) {
            log.debug("closing segment {}", removed.getKey(), failed);
        }
    }

    @Override
    public void close() {
        open.invalidateAll();
    }
}
