package io.keplerfs.nio;

import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_MODIFY;
import static java.nio.file.StandardWatchEventKinds.OVERFLOW;

import java.nio.file.Path;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Collects the events of one directory until the application polls them. Thread-safe. */
final class BucketWatchKey implements WatchKey {
    /** The default length of the queue of inotify. The JDK's 512 would be too few, because the feed delivers in bursts. */
    static final int MAX_EVENTS = 16_384;

    private final BucketWatchService service;
    private final BucketPath directory;
    private volatile Set<WatchEvent.Kind<?>> kinds;
    private volatile boolean valid = true;

    // Guarded by this.
    private List<WatchEvent<?>> events = new ArrayList<>();
    private boolean signalled;

    private record Event<T>(Kind<T> kind, @Nullable T context, int count) implements WatchEvent<T> {}

    BucketWatchKey(BucketWatchService service, BucketPath directory, Set<WatchEvent.Kind<?>> kinds) {
        this.service = service;
        this.directory = directory;
        this.kinds = kinds;
    }

    void setKinds(Set<WatchEvent.Kind<?>> value) {
        kinds = value;
    }

    /** Reports an event, if the application has registered for its kind. */
    void report(WatchEvent.Kind<Path> kind, String name) {
        if (kinds.contains(kind)) {
            add(kind, directory.getFileSystem().getPath(name));
        }
    }

    /**
     * Reports a new version of a file. The feed has only the latest state of a key, so a new file may have been modified since, and a
     * known one may have been deleted and created again. A key that has only one of the two kinds therefore gets it for every write.
     */
    void reportWrite(String name, boolean isNew) {
        boolean asCreate = isNew ? kinds.contains(ENTRY_CREATE) : !kinds.contains(ENTRY_MODIFY);
        report(asCreate ? ENTRY_CREATE : ENTRY_MODIFY, name);
    }

    void reportOverflow() {
        add(OVERFLOW, null);
    }

    private synchronized <T> void add(WatchEvent.Kind<T> kind, @Nullable T context) {
        if (!valid) {
            return;
        } else if (events.size() >= MAX_EVENTS && kind != OVERFLOW) {
            reportOverflow();
            return;
        }
        WatchEvent<?> last = events.isEmpty() ? null : events.get(events.size() - 1);
        if (last != null && last.kind() == kind && Objects.equals(last.context(), context)) {
            events.set(events.size() - 1, new Event<>(kind, context, Math.max(last.count(), last.count() + 1)));
        } else {
            events.add(new Event<>(kind, context, 1));
        }
        signal();
    }

    /** Cancels the key and queues it, so that the application learns that the directory is no longer watched. */
    void end() {
        synchronized (this) {
            if (valid) {
                valid = false;
                signal();
            }
        }
        cancel();
    }

    private synchronized void signal() {
        if (!signalled) {
            signalled = true;
            service.enqueue(this);
        }
    }

    @Override
    public String toString() {
        return "WatchKey[" + directory + "]";
    }

    @Override
    public synchronized List<WatchEvent<?>> pollEvents() {
        List<WatchEvent<?>> polled = events;
        events = new ArrayList<>();
        return polled;
    }

    @Override
    public synchronized boolean reset() {
        if (valid && signalled) {
            signalled = false;
            if (!events.isEmpty()) {
                signal();
            }
        }
        return valid;
    }

    @Override
    public void cancel() {
        valid = false;
        service.forget(this);
    }

    @Override
    public boolean isValid() {
        return valid;
    }

    @Override
    public BucketPath watchable() {
        return directory;
    }
}
