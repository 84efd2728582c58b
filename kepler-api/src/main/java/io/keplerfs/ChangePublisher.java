package io.keplerfs;

import java.util.Optional;
import java.util.concurrent.Flow;

/** The changes of a bucket after a cursor. Each subscriber reads them on its own. */
record ChangePublisher(Bucket bucket, Optional<String> cursor) implements Flow.Publisher<Change> {
    @Override
    public void subscribe(Flow.Subscriber<? super Change> subscriber) {
        ChangeSubscription.start(bucket, cursor, subscriber);
    }

    @Override
    public String toString() {
        return "Changes[" + bucket.name() + "]";
    }
}
