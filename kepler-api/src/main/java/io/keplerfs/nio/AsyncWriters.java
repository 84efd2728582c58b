package io.keplerfs.nio;

import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Knows the asynchronous channels of a file system that write, until their {@code close()} has ended. Thread-safe.
 *
 * <p>WebFlux reports the end of a write before it closes its channel. The application then reads or moves the file, so such a call
 * must first store what the channel has, or wait for the store that is running.
 */
final class AsyncWriters {
    /** Weak, as the channels of the file system are. */
    private final Set<OpenFile> files = Collections.newSetFromMap(new WeakHashMap<>());

    synchronized void add(OpenFile file) {
        if (file.request().writes()) {
            files.add(file);
        }
    }

    synchronized void remove(OpenFile file) {
        files.remove(file);
    }

    /** Returns the path once it shows what these channels have written. */
    static BucketPath stored(Path given) throws IOException {
        BucketPath path = BucketPath.of(given);
        for (OpenFile writer : path.getFileSystem().asyncWriters().of(path)) {
            Interrupts.deferred(writer::storeIfCurrent);
        }
        return path;
    }

    private synchronized List<OpenFile> of(BucketPath path) {
        return files.stream()
                .filter(file -> file.path().key().equals(path.key()))
                .toList();
    }
}
