package io.keplerfs.backup.recovery;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.admin.BackupProgress;
import io.keplerfs.base.wire.BlockStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Counts the files and bytes of one step, and tells a listener. Thread-safe. */
@NullMarked
public final class ProgressMeter {
    /** A listener hears of a large file about once a second even on a slow line. */
    private static final long BYTES_BETWEEN_CALLS = 1 << 20;

    private final String bucket;
    private final BackupProgress.Step step;
    private final Consumer<BackupProgress> listener;

    /** The walk, so that this listener never runs beside that of the findings. */
    private final Object lock;

    @GuardedBy("lock")
    private long doneFiles;

    @GuardedBy("lock")
    private OptionalLong totalFiles = OptionalLong.empty();

    @GuardedBy("lock")
    private long movedBytes;

    public ProgressMeter(String bucket, BackupProgress.Step step, Consumer<BackupProgress> listener, Object lock) {
        this.bucket = bucket;
        this.step = step;
        this.listener = listener;
        this.lock = lock;
    }

    /** @param total empty if the backup has no index */
    public void begin(OptionalLong total) {
        synchronized (lock) {
            totalFiles = total;
            tell();
        }
    }

    public void addFile() {
        synchronized (lock) {
            doneFiles++;
            tell();
        }
    }

    /** The total is now certain. */
    public void end() {
        synchronized (lock) {
            totalFiles = OptionalLong.of(doneFiles);
            tell();
        }
    }

    /** Counts the bytes that are read from a stream. The result closes it. */
    public InputStream counting(InputStream source) {
        return new BlockStream() {
            private long uncounted;

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                int count = source.read(into, offset, length);
                uncounted += Math.max(0, count);
                if (uncounted >= BYTES_BETWEEN_CALLS) {
                    synchronized (lock) {
                        movedBytes += uncounted;
                        uncounted = 0;
                        tell();
                    }
                }
                return count;
            }

            @Override
            public void close() throws IOException {
                synchronized (lock) {
                    movedBytes += uncounted;
                    uncounted = 0;
                }
                source.close();
            }
        };
    }

    @GuardedBy("lock")
    private void tell() {
        listener.accept(new BackupProgress(bucket, step, doneFiles, totalFiles, movedBytes));
    }
}
