package io.keplerfs;

import io.keplerfs.inner.FeedSubscription;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.FeedQuery;
import io.keplerfs.work.IsolatedThreads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Asks a bucket for its changes and passes them to one subscriber, on a thread of its own. Thread-safe. */
final class ChangeSubscription implements FeedSubscription {
    /** The pause after a change. It doubles while nothing changes. The time for which a node holds an empty page counts towards it. */
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(25);

    private static final Duration LONGEST_PAUSE = Duration.ofMillis(500);

    /** Each owner of a file reports its change. This many keys are remembered, to pass it on once. */
    private static final int REMEMBERED_KEYS = 10_000;

    /** After so many reads were abandoned in a row, the next one is of all keys. So new prefixes cannot hold up the feed for ever. */
    private static final int MAX_ABANDONED_READS = 3;

    /** Each subscriber has a thread. */
    private static final int MAX_SUBSCRIBERS = 10_000;

    private static final Semaphore PERMITS = new Semaphore(MAX_SUBSCRIBERS);

    private static final System.Logger log = System.getLogger(ChangeSubscription.class.getName());

    private final Bucket bucket;
    private final Flow.Subscriber<? super Change> subscriber;

    /** Confined to the thread. The least recently changed key is the first. */
    private final Map<String, VersionId> delivered = new LinkedHashMap<>();

    // Guarded by this.
    private long demand;
    private boolean cancelled;
    private Optional<Long> invalidRequest = Optional.empty();
    private List<String> prefixes = FeedQuery.ALL;
    private Optional<Read> running = Optional.empty();

    private volatile Optional<String> position = Optional.empty();

    /** A call of {@link InnerBucket#changePageOf}, which a node may hold for seconds. */
    private record Read(Thread thread, FeedQuery query) {}

    private ChangeSubscription(Bucket bucket, Flow.Subscriber<? super Change> subscriber) {
        this.bucket = bucket;
        this.subscriber = Objects.requireNonNull(subscriber, "subscriber");
    }

    static void start(Bucket bucket, Optional<String> cursor, Flow.Subscriber<? super Change> subscriber) {
        start(bucket, cursor, subscriber, PERMITS);
    }

    static void start(
            Bucket bucket, Optional<String> cursor, Flow.Subscriber<? super Change> subscriber, Semaphore permits) {
        ChangeSubscription subscription = new ChangeSubscription(bucket, subscriber);
        subscriber.onSubscribe(subscription);
        if (!permits.tryAcquire()) {
            subscriber.onError(new InvalidRequestException("this process has " + MAX_SUBSCRIBERS
                    + " subscribers of changes, which is the limit. Cancel some"));
            return;
        }
        Thread thread = new IsolatedThreads()
                .newThread("kepler-changes-" + bucket.name(), () -> subscription.run(cursor, permits));
        try {
            thread.start();
        } catch (OutOfMemoryError noThread) {
            permits.release();
            throw noThread;
        }
    }

    @Override
    public synchronized void request(long count) {
        if (count <= 0) {
            invalidRequest = Optional.of(count);
            abandonRead();
        } else {
            demand = Math.min(demand, Long.MAX_VALUE - count) + count;
        }
        notifyAll();
    }

    @Override
    public synchronized void cancel() {
        cancelled = true;
        abandonRead();
        notifyAll();
    }

    /** The cursor of a running read may pass changes of the new prefixes, so its page must not count. */
    @Override
    public synchronized void only(List<String> wanted) {
        prefixes = wanted;
        List<String> asked = running.map(read -> read.query().prefixes()).orElse(FeedQuery.ALL);
        if (!wanted.stream().allMatch(prefix -> FeedQuery.matches(asked, prefix))) {
            abandonRead();
        }
    }

    @Override
    public Optional<String> cursor() {
        return position;
    }

    /** The interrupt never reaches the subscriber, because {@link #endRead} clears it. */
    private synchronized void abandonRead() {
        running.ifPresent(read -> read.thread().interrupt());
        running = Optional.empty();
    }

    /** Flow forbids a subscriber to throw. One that does gets its exception back, so that the end is not silent. */
    private void run(Optional<String> cursor, Semaphore permits) {
        try {
            follow(cursor);
        } catch (KeplerException | InterruptedException | RuntimeException | Error failure) {
            if (!isCancelled()) {
                subscriber.onError(failure);
            }
        } finally {
            permits.release();
        }
    }

    private void follow(Optional<String> start) throws KeplerException, InterruptedException {
        Optional<String> cursor = start;
        Duration pause = SHORTEST_PAUSE;
        Instant toldUntil = Instant.EPOCH;
        while (awaitDemand()) {
            long askedNanos = System.nanoTime();
            Optional<ChangePage> next = nextPage(cursor);
            if (next.isEmpty()) {
                continue;
            }
            ChangePage page = next.get();
            Duration held = page.changes().isEmpty() ? Duration.ofNanos(System.nanoTime() - askedNanos) : Duration.ZERO;
            for (Change change : page.changes()) {
                if (isNew(change) && !change.isEditOfVersionBefore(toldUntil) && takeDemand()) {
                    subscriber.onNext(change);
                }
            }
            cursor = Optional.of(page.cursor());
            position = cursor;
            toldUntil = page.toldUntil().orElse(toldUntil);
            pause = page.changes().isEmpty() ? longer(pause) : SHORTEST_PAUSE;
            pause(page.more() ? Duration.ZERO : pause.minus(held));
        }
    }

    private static Duration longer(Duration pause) {
        return Duration.ofMillis(Math.min(2 * pause.toMillis(), LONGEST_PAUSE.toMillis()));
    }

    /**
     * Asks until the cluster answers. A new feed also waits for its bucket, which a starting application may be about to create.
     *
     * @return empty if the subscriber has cancelled, or has made an invalid request
     */
    private Optional<ChangePage> nextPage(Optional<String> cursor) throws KeplerException, InterruptedException {
        for (boolean first = true; ; first = false) {
            try {
                return read(cursor);
            } catch (UnavailableException | NotFoundException problem) {
                boolean mayPass =
                        problem instanceof UnavailableException outage ? !outage.isClosed() : cursor.isEmpty();
                if (!mayPass || isCancelled() || Thread.currentThread().isInterrupted()) {
                    throw problem;
                } else if (first) {
                    log.log(Level.WARNING, "the change feed of " + bucket.name() + " waits: " + problem.getMessage());
                }
                pause(LONGEST_PAUSE);
            }
        }
    }

    private Optional<ChangePage> read(Optional<String> cursor) throws KeplerException {
        for (int abandoned = 0; ; abandoned++) {
            Optional<FeedQuery> query = beginRead(cursor, abandoned >= MAX_ABANDONED_READS);
            if (query.isEmpty()) {
                return Optional.empty();
            }
            try {
                ChangePage page = InnerBucket.changePageOf(bucket, query.get());
                if (endRead()) {
                    return Optional.of(page);
                }
            } catch (KeplerException | RuntimeException | Error failure) {
                if (endRead()) {
                    throw failure;
                }
            }
        }
    }

    private synchronized Optional<FeedQuery> beginRead(Optional<String> cursor, boolean ofAllKeys) {
        if (cancelled || invalidRequest.isPresent()) {
            return Optional.empty();
        }
        // A new subscriber gets its first cursor at once.
        boolean waits = cursor.isPresent() && !ofAllKeys;
        FeedQuery query = new FeedQuery(cursor, ofAllKeys ? FeedQuery.ALL : prefixes, waits);
        running = Optional.of(new Read(Thread.currentThread(), query));
        return Optional.of(query);
    }

    /** Returns false if the read was abandoned. */
    private synchronized boolean endRead() {
        boolean counts = running.isPresent();
        running = Optional.empty();
        if (!counts) {
            Thread.interrupted();
        }
        return counts;
    }

    private boolean isNew(Change change) {
        VersionId last = delivered.remove(change.key());
        delivered.put(change.key(), change.version());
        if (delivered.size() > REMEMBERED_KEYS) {
            delivered.remove(delivered.keySet().iterator().next());
        }
        return !change.version().equals(last);
    }

    /** Returns false if the subscriber has cancelled. */
    private synchronized boolean awaitDemand() throws InterruptedException {
        while (demand == 0 && !cancelled && invalidRequest.isEmpty()) {
            wait();
        }
        if (invalidRequest.isPresent()) {
            throw new IllegalArgumentException("the subscriber has requested " + invalidRequest.get()
                    + " changes. Rule 3.9 of Reactive Streams allows only positive numbers");
        }
        return !cancelled;
    }

    private synchronized boolean takeDemand() throws InterruptedException {
        boolean wanted = awaitDemand();
        demand -= wanted ? 1 : 0;
        return wanted;
    }

    /** A request or a cancellation ends the pause early. */
    private synchronized void pause(Duration time) throws InterruptedException {
        if (!cancelled) {
            TimeUnit.NANOSECONDS.timedWait(this, time.toNanos());
        }
    }

    private synchronized boolean isCancelled() {
        return cancelled;
    }
}
