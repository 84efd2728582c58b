package io.keplerfs.files.expiry;

import com.google.common.reflect.Reflection;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import io.keplerfs.base.expiry.LifecycleTime;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.text.ExpiryNote;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;

/** Runs the rounds of expiry rules in place of the nodes, at times that the test chooses. */
final class ManualRounds {
    private static final Duration FIRST_DUE = Duration.ofMinutes(30);

    private ManualRounds() {}

    /** Makes the first round due in half an hour. Otherwise the nodes would race the test for its claim. */
    static BucketSettings postponed(BucketSettings withRules) {
        return withRules.withNote(
                ExpiryNote.ROUND, "0 " + Instant.now().plus(FIRST_DUE).toEpochMilli());
    }

    /** The times of a node's files, with a present that the test chooses. */
    static WriteTimes at(KeplerCluster cluster, LifecycleTime now) {
        WriteTimes real = ((EmbeddedCluster) cluster).writeTimes();
        return Reflection.newProxy(
                WriteTimes.class,
                (self, method, arguments) -> method.getName().equals("now")
                        ? CompletableFuture.completedFuture(now)
                        : method.invoke(real, arguments));
    }

    static void run(KeplerCluster cluster, String bucket, Instant now) throws IOException {
        LifecycleTime time = new LifecycleTime(now, now.toEpochMilli());
        try (LifecycleRounds rounds =
                new LifecycleRounds(cluster, new RuleSource.OfBucket(), at(cluster, time), Thread::new)) {
            rounds.walkIfDue(cluster.bucketInfo(bucket));
        }
    }
}
