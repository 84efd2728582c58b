package io.keplerfs.inner;

import io.keplerfs.Bucket;
import io.keplerfs.work.FeedQuery;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Flow;

/** The subscription of {@link Bucket#changes}, for subscribers of this library that need only some keys. Thread-safe. */
public interface FeedSubscription extends Flow.Subscription {
    /** Empty for a bucket of an application. That may hand out the subscription of another bucket, whose keys and cursors differ. */
    static Optional<FeedSubscription> of(Bucket bucket, Flow.Subscription given) {
        return InnerBucket.of(bucket).isPresent() && given instanceof FeedSubscription feed
                ? Optional.of(feed)
                : Optional.empty();
    }

    /**
     * Lets the feed leave out the keys that begin with none of these prefixes. Every change of a matching key that happens after this
     * call arrives. Other keys may arrive too. Never blocks.
     *
     * @param prefixes a result of {@link FeedQuery#covering}
     */
    void only(List<String> prefixes);

    /** The cursor behind the last page that was passed on. It advances while only other keys change. */
    Optional<String> cursor();
}
