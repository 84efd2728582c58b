package io.keplerfs.nio;

import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.folder.PrefixWatch;
import io.keplerfs.inner.FeedSubscription;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.work.FeedQuery;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.WatchService;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Subscribes to the change feed while a file system has a watch key, and passes each change to the directories above it. Thread-safe.
 *
 * <p>A directory is listed after the cursor of the subscription was taken, and while no change is passed on. So each change is in
 * the listing, or arrives after it. The subscription is only for the prefixes of the directories, and gets a new one before its listing.
 */
final class WatchFeed {
    private static final Duration RETRY_PAUSE = Duration.ofMillis(500);

    private static final System.Logger log = System.getLogger(WatchFeed.class.getName());

    /** No file has a key that begins with this. A page of it tells only the time, and costs no read. */
    private static final List<String> NO_KEYS = List.of(ReservedKeys.DIRECTORY + "/none/");

    private final Bucket bucket;

    /** Guards the state of the directories, and is held during calls to the cluster. It is taken before the lock of this object. */
    private final Object dispatch = new Object();

    // Guarded by this, which is never held during a call to the cluster. So closing and cancelling do not wait.
    private final Map<String, List<WatchedDirectory>> byPrefix = new HashMap<>();
    private final Set<BucketWatchService> services = new HashSet<>();
    private @Nullable Subscriber subscriber;
    private boolean open = true;
    /** What the subscription asks for. It covers every prefix of {@link #byPrefix}. */
    private List<String> filter = List.of();

    WatchFeed(Bucket bucket) {
        this.bucket = bucket;
    }

    synchronized WatchService newService() {
        if (!open) {
            throw new ClosedFileSystemException();
        }
        BucketWatchService service = new BucketWatchService(this);
        services.add(service);
        return service;
    }

    synchronized void forget(BucketWatchService service) {
        services.remove(service);
    }

    void close() {
        List<BucketWatchService> left;
        synchronized (this) {
            open = false;
            left = List.copyOf(services);
        }
        left.forEach(BucketWatchService::close);
    }

    /** The key gets every change that is made after this call. */
    void add(BucketWatchKey key) throws IOException {
        WatchedDirectory directory = new WatchedDirectory(key);
        synchronized (dispatch) {
            Subscriber running = current();
            Position position = (running == null ? Position.ofNow(bucket) : running.latest()).withTimeOf(bucket);
            boolean isListed = false;
            try {
                include(directory);
                isListed = directory.list(position.time());
            } finally {
                if (!isListed) {
                    remove(key);
                }
            }
            if (!isListed) {
                throw new NoSuchFileException(key.watchable().toString());
            }
            synchronized (this) {
                if (subscriber == null) {
                    subscribe(position);
                }
            }
        }
    }

    private synchronized void include(WatchedDirectory directory) {
        String prefix = directory.key().watchable().prefix();
        byPrefix.computeIfAbsent(prefix, first -> new ArrayList<>()).add(directory);
        if (!FeedQuery.matches(filter, prefix)) {
            updateFilter();
        }
    }

    synchronized void remove(BucketWatchKey key) {
        String prefix = key.watchable().prefix();
        byPrefix.computeIfPresent(prefix, (same, directories) -> {
            directories.removeIf(directory -> directory.key() == key);
            return directories.isEmpty() ? null : directories;
        });
        if (byPrefix.isEmpty() && subscriber != null) {
            subscriber.cancel();
            subscriber = null;
        }
        // Among thousands of directories, a new filter for each one that goes would take long, and hardly differ.
        if (byPrefix.size() <= FeedQuery.MAX_PREFIXES || filter.contains(prefix)) {
            updateFilter();
        }
    }

    private synchronized void updateFilter() {
        filter = byPrefix.isEmpty() ? List.of() : FeedQuery.covering(byPrefix.keySet());
        if (subscriber != null) {
            subscriber.only(filter);
        }
    }

    private synchronized @Nullable Subscriber current() {
        return subscriber;
    }

    private synchronized void subscribe(Position position) {
        Subscriber started = new Subscriber(position);
        subscriber = started;
        bucket.changes(Optional.of(position.cursor())).subscribe(started);
    }

    private synchronized List<WatchedDirectory> all() {
        return byPrefix.values().stream().flatMap(List::stream).toList();
    }

    private synchronized List<WatchedDirectory> above(String key) {
        List<WatchedDirectory> found = new ArrayList<>();
        int length = 0;
        do {
            found.addAll(byPrefix.getOrDefault(key.substring(0, length), List.of()));
            length = key.indexOf('/', length) + 1;
        } while (length > 0);
        return found;
    }

    /** Continues behind a gap. {@code OVERFLOW} comes after the new listing, so an application that then lists misses nothing. */
    private void restart(Subscriber ended) throws IOException {
        synchronized (dispatch) {
            Position position = Position.ofNow(bucket).withTimeOf(bucket);
            for (WatchedDirectory directory : all()) {
                directory.list(position.time());
                directory.key().reportOverflow();
                directory.endIfDeleted();
            }
            synchronized (this) {
                if (subscriber == ended) {
                    subscribe(position);
                }
            }
        }
    }

    /** A cursor of the feed, and the latest time of the cluster that is known to have passed. */
    private record Position(String cursor, Instant time) {
        static Position ofNow(Bucket bucket) throws IOException {
            return new Position(new PrefixWatch(bucket, "").cursorOfNow(), Instant.EPOCH);
        }

        Position withTimeOf(Bucket bucket) throws IOException {
            try {
                ChangePage page = pageOfNoKeys(bucket, cursor);
                while (page.more() && page.changes().isEmpty()) {
                    page = pageOfNoKeys(bucket, page.cursor());
                }
                return at(cursor, page.caughtUpAt());
            } catch (PreconditionFailedException gap) {
                return this; // the subscriber meets the gap too, and reports it
            }
        }

        private static ChangePage pageOfNoKeys(Bucket bucket, String cursor) throws IOException {
            return InnerBucket.changePageOf(bucket, new FeedQuery(Optional.of(cursor), NO_KEYS, false));
        }

        Position at(String newCursor, Optional<Instant> newTime) {
            return new Position(newCursor, newTime.filter(time::isBefore).orElse(time));
        }
    }

    private final class Subscriber implements Flow.Subscriber<Change> {
        private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();

        /** Guarded by the dispatch lock. */
        private Position position;

        Subscriber(Position position) {
            this.position = position;
        }

        private Optional<FeedSubscription> feed() {
            return Optional.ofNullable(subscription.getNow(null)).flatMap(given -> FeedSubscription.of(bucket, given));
        }

        /** The subscription of an application's bucket keeps all keys. */
        void only(List<String> prefixes) {
            feed().ifPresent(feed -> feed.only(prefixes));
        }

        /** The last change of a quiet directory may be weeks old. The cursor of the last page is not. */
        Position latest() {
            return position.at(feed().flatMap(FeedSubscription::cursor).orElse(position.cursor()), Optional.empty());
        }

        void cancel() {
            subscription.thenAccept(Flow.Subscription::cancel);
        }

        @Override
        public void onSubscribe(Flow.Subscription given) {
            synchronized (WatchFeed.this) {
                subscription.complete(given);
                if (subscriber == this) {
                    only(filter);
                }
            }
            given.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(Change change) {
            synchronized (dispatch) {
                if (current() != this) {
                    return;
                }
                position = position.at(change.cursor(), change.newestSince());
                try {
                    for (WatchedDirectory directory : above(change.key())) {
                        directory.apply(change);
                    }
                } catch (IOException failure) {
                    throw new UncheckedIOException(failure); // comes back to onError
                }
            }
        }

        /** Runs on the thread of the subscription, which may wait until the cluster is back. */
        @Override
        public void onError(Throwable thrown) {
            Throwable failure = thrown instanceof UncheckedIOException own ? own.getCause() : thrown;
            while (current() == this && isRecoverable(failure)) {
                try {
                    pause();
                    restart(this);
                } catch (IOException | InterruptedException | RuntimeException next) {
                    failure = next;
                }
            }
            if (current() == this) {
                log.log(Level.WARNING, "the watch keys of " + bucket.name() + " are cancelled: " + failure);
            }
            while (current() == this) { // a directory may be registered meanwhile
                synchronized (dispatch) {
                    all().forEach(directory -> directory.key().end());
                }
            }
        }

        private static boolean isRecoverable(@Nullable Throwable failure) {
            return failure instanceof PreconditionFailedException
                    || (failure instanceof UnavailableException outage && !outage.isClosed());
        }

        private synchronized void pause() throws InterruptedException {
            TimeUnit.NANOSECONDS.timedWait(this, RETRY_PAUSE.toNanos());
        }

        @Override
        public void onComplete() {}
    }
}
