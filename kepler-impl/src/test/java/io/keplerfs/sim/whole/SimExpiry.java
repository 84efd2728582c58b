package io.keplerfs.sim.whole;

import com.google.common.reflect.Reflection;
import io.keplerfs.KeplerCluster;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.files.expiry.LifecycleRounds;
import io.keplerfs.files.expiry.RuleSource;
import io.keplerfs.files.expiry.WriteTimes;
import java.util.concurrent.CompletableFuture;

/** Runs the rounds of expiry on simulated nodes. A real node has a thread of its own for them. */
public final class SimExpiry {
    private SimExpiry() {}

    /** Its calls wait in virtual time. */
    public static WriteTimes timesOf(SimThreads threads, WholeNode node) {
        WriteTimes real = ((EmbeddedCluster) node.cluster()).writeTimes();
        return Reflection.newProxy(
                WriteTimes.class,
                (self, method, arguments) -> threads.ended((CompletableFuture<?>) method.invoke(real, arguments)));
    }

    /** Lets the node walk over the bucket, if it finds a round due. */
    public static CompletableFuture<?> round(SimThreads threads, WholeNode node, String bucket, RuleSource source) {
        KeplerCluster cluster = threads.blocking(node.cluster());
        WriteTimes times = timesOf(threads, node);
        return threads.start(node.life(), () -> {
            try (LifecycleRounds rounds = new LifecycleRounds(cluster, source, times, Thread::new)) {
                rounds.walkIfDue(cluster.bucketInfo(bucket));
                return true;
            }
        });
    }
}
