package io.keplerfs.sim.whole;

import com.google.common.reflect.Reflection;
import io.keplerfs.KeplerCluster;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.files.expiry.LifecycleRounds;
import io.keplerfs.files.expiry.RuleSource;
import io.keplerfs.files.expiry.WriteTimes;
import java.util.concurrent.CompletableFuture;

/** Runs the rounds of expiry on simulated nodes. A real node has a thread of its own for them. */
final class SimExpiry {
    private SimExpiry() {}

    /** Lets the node walk over the bucket, if it finds a round due. */
    static CompletableFuture<?> round(SimThreads threads, WholeNode node, String bucket, RuleSource source) {
        KeplerCluster cluster = threads.blocking(node.cluster());
        WriteTimes real = ((EmbeddedCluster) node.cluster()).writeTimes();
        WriteTimes times = Reflection.newProxy(WriteTimes.class, (self, method, arguments) -> {
            CompletableFuture<?> call = (CompletableFuture<?>) method.invoke(real, arguments);
            threads.await(call);
            return call;
        });
        return threads.start(node.life(), () -> {
            try (LifecycleRounds rounds = new LifecycleRounds(cluster, source, times, Thread::new)) {
                rounds.walkIfDue(cluster.bucketInfo(bucket));
                return true;
            }
        });
    }
}
