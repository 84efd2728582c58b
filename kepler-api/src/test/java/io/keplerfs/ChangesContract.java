package io.keplerfs;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.inner.InnerBucket;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.work.FeedQuery;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the change feed of every bucket does, embedded or remote. */
public abstract class ChangesContract extends JoinContract {
    private static final AtomicInteger BUCKETS = new AtomicInteger();

    private Bucket bucket;

    /** Collects what a feed sends. */
    public static final class Listener implements Flow.Subscriber<Change>, AutoCloseable {
        private final BlockingQueue<Change> changes = new LinkedBlockingQueue<>();
        private final CompletableFuture<Throwable> error = new CompletableFuture<>();
        private Flow.Subscription subscription;

        public static Listener of(Bucket bucket, Optional<String> cursor, long demand) {
            Listener listener = new Listener();
            bucket.changes(cursor).subscribe(listener);
            listener.subscription.request(demand);
            return listener;
        }

        public Change next() throws InterruptedException {
            return Objects.requireNonNull(changes.poll(30, SECONDS), "no change has come");
        }

        public Throwable error() throws Exception {
            return error.get(30, SECONDS);
        }

        @Override
        public void onSubscribe(Flow.Subscription given) {
            subscription = given;
        }

        @Override
        public void onNext(Change change) {
            changes.add(change);
        }

        @Override
        public void onError(Throwable failure) {
            error.complete(failure);
        }

        @Override
        public void onComplete() {
            error.complete(new AssertionError("a feed never completes"));
        }

        @Override
        public void close() {
            subscription.cancel();
        }
    }

    @BeforeEach
    void createBucketForChanges() throws IOException {
        bucket = cluster().createBucket("changes-" + BUCKETS.incrementAndGet());
    }

    private FileInfo write(String key) throws IOException {
        return bucket.put(key, new byte[] {1});
    }

    @Test
    void aFeedBeginsWithTheFilesThatExistAndFollowsPutsAndDeletes() throws Exception {
        write("old");
        FileInfo old = write("old");
        try (Listener feed = Listener.of(bucket, Optional.empty(), Long.MAX_VALUE)) {
            assertThat(feed.next())
                    .extracting(Change::key, Change::version, Change::deleted)
                    .containsExactly("old", old.version(), false);

            FileInfo odd = write("a b/ü?&\n");
            assertThat(feed.next()).extracting(Change::key, Change::version).containsExactly(odd.key(), odd.version());

            bucket.delete("old");
            assertThat(feed.next()).extracting(Change::key, Change::deleted).containsExactly("old", true);
        }
    }

    @Test
    void aFeedGoesOnBehindTheCursorOfAChange() throws Exception {
        for (String key : List.of("c", "b", "a")) {
            write(key);
        }
        ChangePage page = bucket.changePage(Optional.empty());
        assertThat(page.changes()).extracting(Change::key).containsExactly("c", "b", "a");
        assertThat(page.more()).isFalse();

        assertThat(bucket.changePage(Optional.of(page.changes().get(0).cursor()))
                        .changes())
                .extracting(Change::key)
                .containsExactly("b", "a");
        assertThat(bucket.changePage(Optional.of(page.cursor())).changes()).isEmpty();
    }

    @Test
    void aSubscriberGetsNoMoreThanItHasRequestedAndItsThreadEndsWithTheSubscription() throws Exception {
        write("a");
        write("b");
        try (Listener feed = Listener.of(bucket, Optional.empty(), 1)) {
            assertThat(feed.next().key()).isEqualTo("a");
            Awaitility.await()
                    .atMost(30, SECONDS)
                    .until(() -> threadOfFeed().orElseThrow().getState() == Thread.State.WAITING);
            assertThat(feed.changes).isEmpty();

            feed.subscription.request(Long.MAX_VALUE);
            feed.subscription.request(Long.MAX_VALUE);
            assertThat(feed.next().key()).isEqualTo("b");
        }
        Awaitility.await().atMost(30, SECONDS).until(() -> threadOfFeed().isEmpty());
    }

    private Optional<Thread> threadOfFeed() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("kepler-changes-" + bucket.name()))
                .findAny();
    }

    @Test
    void aRequestForNoChangeEndsTheFeed() throws Exception {
        assertThat(Listener.of(bucket, Optional.empty(), 0).error()).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aNewFeedWaitsForItsBucketAndEndsWithIt() throws Exception {
        cluster().deleteBucket(bucket.name());
        try (Listener feed = Listener.of(bucket, Optional.empty(), Long.MAX_VALUE)) {
            Awaitility.await()
                    .atMost(30, SECONDS)
                    .until(() -> threadOfFeed().orElseThrow().getState() == Thread.State.TIMED_WAITING);
            cluster().createBucket(bucket.name());
            write("a");
            assertThat(feed.next().key()).isEqualTo("a");

            bucket.delete("a");
            cluster().deleteBucket(bucket.name());
            assertThat(feed.error()).isInstanceOf(NotFoundException.class);
        }
    }

    @Test
    void theOwnersLeaveOutOtherKeysAndAChangeEndsTheWaitOfAnEmptyPage() throws Exception {
        InnerBucket feed = InnerBucket.of(bucket).orElseThrow();
        List<String> inbox = List.of("in ü/", "a,b");
        write("other");
        ChangePage first = feed.changePageAsync(new FeedQuery(Optional.empty(), inbox, false))
                .get(30, SECONDS);
        assertThat(first.changes()).isEmpty();
        FeedQuery waits = new FeedQuery(Optional.of(first.cursor()), inbox, true);

        CompletableFuture<ChangePage> held = feed.changePageAsync(waits);
        write("in ü/a");

        assertThat(held.get(30, SECONDS))
                .matches(page -> page.more() || !page.changes().isEmpty());
        assertThat(feed.changePageAsync(waits).get(30, SECONDS).changes())
                .extracting(Change::key)
                .containsExactly("in ü/a");
    }

    @Test
    void aWatcherGetsTheEventsOfDirectoriesThatItRegistersWhileItsFeedWaits() throws Exception {
        try (FileSystem system = KeplerFileSystems.of(bucket);
                WatchService service = system.newWatchService()) {
            for (int number = 0; number < FeedQuery.MAX_PREFIXES + 5; number++) {
                Path directory = Files.createDirectory(system.getPath("/" + number));
                WatchKey key = directory.register(service, StandardWatchEventKinds.ENTRY_CREATE);
                write(number + "/new");

                assertThat(service.poll(30, SECONDS)).isSameAs(key);
                assertThat(key.pollEvents())
                        .extracting(event -> event.context().toString())
                        .containsExactly("new");
            }
        }
    }

    @Test
    void aWrongCursorIsRefused() throws Exception {
        String own = bucket.changePage(Optional.empty()).cursor();
        String other = cluster()
                .createBucket("other-changes")
                .changePage(Optional.empty())
                .cursor();

        for (String wrong : List.of(other, "", "§", own.substring(0, 30), own + "AAAA", "wait." + own)) {
            assertThatThrownBy(() -> bucket.changePage(Optional.of(wrong)))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContaining("no cursor of the bucket " + bucket.name());
        }
    }
}
