package io.keplerfs.costs;

import io.keplerfs.Bucket;
import io.keplerfs.client.RemoteCluster;
import io.keplerfs.gateway.http.GatewayFixture;
import io.keplerfs.nio.Intercepted;
import io.keplerfs.sim.whole.SimThreads;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URI;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** The bucket of a {@link MeteredCluster} as an application sees it, and the number of requests that have reached the node. */
record MeteredClient(Bucket bucket, AtomicInteger requests, Runnable closer) implements AutoCloseable {

    /** A request is a call of the node's API. */
    static MeteredClient embedded(MeteredCluster cluster) {
        AtomicInteger requests = new AtomicInteger();
        SimThreads.Carrier counter = new SimThreads.Carrier() {
            @Override
            public CompletableFuture<?> send(Object target, Method method, Object[] arguments) throws Exception {
                requests.incrementAndGet();
                return (CompletableFuture<?>) method.invoke(target, arguments);
            }
        };
        SimThreads threads = new SimThreads();
        Bucket bucket = threads.carried(cluster.firstNode(), counter).bucket(MeteredCluster.BUCKET);
        return new MeteredClient(bucket, requests, threads::close);
    }

    /** The real client calls a real gateway, which counts its HTTP requests. Both read the virtual time. */
    static MeteredClient remote(MeteredCluster cluster) throws IOException {
        AtomicInteger requests = new AtomicInteger();
        GatewayFixture gateway = new GatewayFixture(cluster.firstNode());
        gateway.clusterMillis = cluster::millis;
        RemoteCluster client = RemoteCluster.connect(
                List.of(URI.create("http://127.0.0.1:" + gateway.listenAndCount(requests))),
                GatewayFixture.ADMIN,
                Thread::new,
                Thread::new,
                cluster::nanoTime,
                new Random(1));
        // Parallel lookups would arrive in any order, and one whose answer is not needed could arrive after the count.
        Intercepted inTurn = (name, arguments, call) -> {
            Object result = call.run();
            if (result instanceof CompletableFuture<?> answer) {
                answer.handle((value, failure) -> true).join();
            }
            return result;
        };
        return new MeteredClient(inTurn.wrapInner(client.bucket(MeteredCluster.BUCKET)), requests, () -> {
            client.close();
            gateway.close();
        });
    }

    @Override
    public void close() {
        closer.run();
    }
}
