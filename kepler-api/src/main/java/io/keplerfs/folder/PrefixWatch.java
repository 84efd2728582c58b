package io.keplerfs.folder;

import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.KeplerException;
import io.keplerfs.inner.FeedSubscription;
import io.keplerfs.work.FeedQuery;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Follows the {@linkplain Bucket#changes change feed} for the keys that begin with a prefix, in a call that blocks. Thread-safe.
 *
 * @param prefix any start of a key. Empty for the whole bucket
 */
public record PrefixWatch(Bucket bucket, String prefix) {
    /** Returns a cursor behind the changes so far, and before those that happen during this call. The cluster's time tells them apart. */
    public String cursorOfNow() throws KeplerException {
        return pageOfNow().cursor();
    }

    private ChangePage pageOfNow() throws KeplerException {
        ChangePage page = bucket.changePage(Optional.empty());
        while (page.more()) {
            page = bucket.changePage(Optional.of(ChangePage.SKIP + page.cursor()));
        }
        return page;
    }

    /**
     * As {@link #follow} from {@link #cursorOfNow}. New notes of a file that exists already are no change.
     *
     * @param started gets that cursor before the first change
     */
    public void followFromNow(Consumer<String> started, Predicate<Change> listener) throws IOException {
        ChangePage now = pageOfNow();
        Instant start = now.caughtUpAt().orElse(Instant.EPOCH);
        started.accept(now.cursor());
        follow(Optional.of(now.cursor()), change -> change.isEditOfVersionBefore(start) || listener.test(change));
    }

    /**
     * Passes on changes until the listener returns false or throws, or until this thread is interrupted. It fails at once if the cluster
     * or the bucket is missing at the start. Later it waits while the cluster is unavailable.
     *
     * @param cursor empty to begin with every file that exists
     * @param listener runs on the thread of the feed
     * @throws KeplerException as {@link Bucket#changePage} does
     */
    public void follow(Optional<String> cursor, Predicate<Change> listener) throws IOException {
        bucket.changePage(cursor);
        Follower follower = new Follower(bucket, prefix, listener, new CompletableFuture<>());
        bucket.changes(cursor).subscribe(follower);
        try {
            follower.end().get();
        } catch (InterruptedException interrupted) {
            follower.end().cancel(false);
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the watch of " + bucket.name() + " was interrupted");
        } catch (ExecutionException ended) {
            if (ended.getCause() instanceof IOException failure) {
                throw failure;
            } else if (ended.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            throw new IOException("the watch of " + bucket.name() + " has failed: " + ended.getCause(), ended);
        }
    }

    private record Follower(Bucket bucket, String prefix, Predicate<Change> listener, CompletableFuture<Boolean> end)
            implements Flow.Subscriber<Change> {
        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // a cancellation cannot fail
        public void onSubscribe(Flow.Subscription subscription) {
            end.whenComplete((done, failure) -> subscription.cancel());
            FeedSubscription.of(bucket, subscription).ifPresent(feed -> feed.only(FeedQuery.covering(List.of(prefix))));
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(Change change) {
            if (!end.isDone() && change.key().startsWith(prefix) && !listener.test(change)) {
                onComplete();
            }
        }

        @Override
        public void onError(Throwable failure) {
            end.completeExceptionally(failure);
        }

        @Override
        public void onComplete() {
            end.complete(true);
        }
    }
}
