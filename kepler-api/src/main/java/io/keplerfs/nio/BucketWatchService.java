package io.keplerfs.nio;

import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_DELETE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_MODIFY;
import static java.nio.file.StandardWatchEventKinds.OVERFLOW;

import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.NotDirectoryException;
import java.nio.file.ProviderMismatchException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Has one key for each registered directory, and queues the keys that the {@link WatchFeed} has signalled. Thread-safe. */
final class BucketWatchService implements WatchService {
    private static final Set<WatchEvent.Kind<?>> KINDS = Set.of(ENTRY_CREATE, ENTRY_MODIFY, ENTRY_DELETE);

    /** Sets the interval of a service that polls. The JDK ignores it on Linux, and so does this class. */
    private static final String SENSITIVITY = "com.sun.nio.file.SensitivityWatchEventModifier";

    private final WatchFeed feed;

    /** By the prefix of the directory. */
    private final Map<String, BucketWatchKey> keys = new ConcurrentHashMap<>();

    /** An empty element wakes the threads that wait when the service is closed. */
    private final BlockingQueue<Optional<WatchKey>> signalled = new LinkedBlockingQueue<>();

    private volatile boolean open = true;

    BucketWatchService(WatchFeed feed) {
        this.feed = feed;
    }

    static WatchKey register(
            BucketPath directory, WatchService watcher, WatchEvent.Kind<?>[] kinds, WatchEvent.Modifier[] modifiers)
            throws IOException {
        if (!(Objects.requireNonNull(watcher, "watcher") instanceof BucketWatchService service)
                || service.feed != directory.getFileSystem().watchFeed()) {
            throw new ProviderMismatchException("the watch service is of another file system than " + directory
                    + ". Get one from path.getFileSystem().newWatchService()");
        }
        for (WatchEvent.Modifier modifier : modifiers) {
            if (!modifier.getClass().getName().equals(SENSITIVITY)) {
                throw new UnsupportedOperationException("a bucket does not support the modifier " + modifier.name()
                        + ". To watch a tree, register each of its directories");
            }
        }
        return Interrupts.deferred(() -> service.register(directory, checked(kinds)));
    }

    private static Set<WatchEvent.Kind<?>> checked(WatchEvent.Kind<?>[] given) {
        Set<WatchEvent.Kind<?>> kinds = new HashSet<>(List.of(given));
        kinds.remove(OVERFLOW);
        if (!KINDS.containsAll(kinds)) {
            throw new UnsupportedOperationException("a bucket has only the StandardWatchEventKinds, not " + kinds);
        } else if (kinds.isEmpty()) {
            throw new IllegalArgumentException("name at least one of ENTRY_CREATE, ENTRY_MODIFY and ENTRY_DELETE");
        }
        return kinds;
    }

    /** Synchronized, so that a directory gets one key. No other method takes this lock, because this one waits for the cluster. */
    private synchronized WatchKey register(BucketPath directory, Set<WatchEvent.Kind<?>> kinds) throws IOException {
        requireOpen();
        if (!FileTree.require(directory).isDirectory()) {
            throw new NotDirectoryException(directory.toString());
        }
        BucketWatchKey key = keys.get(directory.prefix());
        if (key != null && key.isValid()) {
            key.setKinds(kinds);
            return key;
        }
        key = new BucketWatchKey(this, directory, kinds);
        feed.add(key);
        keys.put(directory.prefix(), key);
        if (!open) {
            key.cancel();
            throw new ClosedWatchServiceException();
        }
        return key;
    }

    void enqueue(BucketWatchKey key) {
        signalled.add(Optional.of(key));
    }

    void forget(BucketWatchKey key) {
        keys.remove(key.watchable().prefix(), key);
        feed.remove(key);
    }

    @Override
    public String toString() {
        return "WatchService[directories=" + keys.size() + "]";
    }

    @Override
    public @Nullable WatchKey poll() {
        requireOpen();
        return unlessClosed(signalled.poll());
    }

    @Override
    public @Nullable WatchKey poll(long timeout, TimeUnit unit) throws InterruptedException {
        requireOpen();
        return unlessClosed(signalled.poll(timeout, unit));
    }

    @Override
    public WatchKey take() throws InterruptedException {
        requireOpen();
        return Objects.requireNonNull(unlessClosed(signalled.take()));
    }

    @SuppressWarnings("NullableOptional") // a queue returns null when it is empty
    private @Nullable WatchKey unlessClosed(@Nullable Optional<WatchKey> next) {
        if (!open) {
            signalled.add(Optional.empty()); // for the next thread that waits
            throw new ClosedWatchServiceException();
        }
        return next == null ? null : next.orElseThrow();
    }

    private void requireOpen() {
        if (!open) {
            throw new ClosedWatchServiceException();
        }
    }

    @Override
    public void close() {
        open = false;
        keys.values().forEach(BucketWatchKey::cancel);
        signalled.add(Optional.empty());
        feed.forget(this);
    }
}
