package io.keplerfs.sim;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.ExpiryRule;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.base.expiry.LifecycleTime;
import io.keplerfs.files.expiry.LifecycleRounds;
import io.keplerfs.files.expiry.RuleSource;
import io.keplerfs.files.expiry.WriteTimes;
import io.keplerfs.nio.Intercepted;
import io.keplerfs.text.ExpiryNote;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/** Runs the production code of a round of expiry, at a time at which all keys with a prefix are old. */
public final class EarlyExpiry {
    private static final Duration EXPIRES_AFTER = Duration.ofMinutes(1);

    private EarlyExpiry() {}

    /**
     * @param cluster its calls block
     * @param times its futures are complete when they are returned
     * @param deleter sends and records each delete of the round
     */
    public static void round(
            KeplerCluster cluster, WriteTimes times, Bucket bucket, String prefix, Consumer<Deletion> deleter)
            throws KeplerException {
        BucketInfo ruled = cluster.changeBucket(
                bucket.name(),
                old -> old.withExpiryRules(List.of(ExpiryRule.files(prefix, EXPIRES_AFTER)))
                        .withoutNote(ExpiryNote.ROUND));
        Intercepted recorder = (method, arguments, call) ->
                method.equals("deleteBatch") ? delete((List<?>) arguments[0], deleter) : call.run();
        KeplerCluster recorded = Reflection.newProxy(KeplerCluster.class, (self, method, arguments) -> {
            try {
                return method.getName().equals("bucket") ? recorder.wrap(bucket) : method.invoke(cluster, arguments);
            } catch (InvocationTargetException failure) {
                throw Objects.requireNonNull(failure.getCause());
            }
        });
        Duration age = EXPIRES_AFTER.multipliedBy(2);
        WriteTimes later = Reflection.newProxy(
                WriteTimes.class,
                (self, method, arguments) -> method.getName().equals("now")
                        ? times.now()
                                .thenApply(now ->
                                        new LifecycleTime(now.wall().plus(age), now.clusterMillis() + age.toMillis()))
                        : method.invoke(times, arguments));
        try (LifecycleRounds rounds = new LifecycleRounds(recorded, new RuleSource.OfBucket(), later, Thread::new)) {
            rounds.walkIfDue(ruled);
        }
    }

    private static List<DeleteResult> delete(List<?> deletions, Consumer<Deletion> deleter) {
        List<DeleteResult> results = new ArrayList<>();
        for (Object one : deletions) {
            Deletion deletion = (Deletion) one;
            deleter.accept(deletion);
            results.add(DeleteResult.failed(deletion, new PreconditionFailedException("the history has the result")));
        }
        return results;
    }
}
