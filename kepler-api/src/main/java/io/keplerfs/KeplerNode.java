package io.keplerfs;

import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.values.Measure;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

/**
 * Runs one node of the cluster inside this process.
 *
 * <pre>{@code
 * try (KeplerNode node = KeplerNode.startLocal("node-a", directory)) {
 *     Bucket reports = node.cluster().createBucket("reports");
 *     reports.put("2026/q3.txt", "hello".getBytes(UTF_8));
 * }
 * }</pre>
 *
 * <p>Several nodes can run in one process. A node installs no shutdown hook, and ends its threads with
 * {@link #close()}. They are daemons named {@code kepler-<label>-<role>}.
 *
 * <p>The threads of a node, a client, an outbox or a change feed inherit no thread locals, logging context, thread group or
 * priority. They get the context class loader of the thread that started, connected or subscribed. Only the workers of a folder call
 * inherit from their caller, because they serve that call alone.
 *
 * <p>Callbacks, streams and progress functions share pooled threads. After your code, KeplerFS clears SLF4J's MDC, and restores the
 * thread's class loader, name and priority. Java cannot clear other thread locals, so remove those that you set. The threads of your
 * own callback executor are not reset.
 */
public interface KeplerNode extends AutoCloseable {
    /**
     * Starts a node and returns when it listens on its ports. The node then joins the cluster in the background. Calls
     * to {@link #cluster()} wait for that, up to their timeouts.
     *
     * @throws IOException if a port is taken, or if the data directory cannot be written, is in use or belongs to
     *     another node. The message says what to do
     */
    static KeplerNode start(KeplerOptions options) throws IOException {
        return KeplerProvider.find().start(options);
    }

    /**
     * Starts a node with {@link KeplerOptions#local}: without a port or a secret, as a cluster of its own.
     *
     * @param label the name of the node in logs, 1 to 63 letters, digits, {@code .}, {@code _} or {@code -}
     * @param directory where the node keeps its files. Created if missing
     */
    static KeplerNode startLocal(String label, Path directory) throws IOException {
        return start(KeplerOptions.local(label, directory).build());
    }

    /** The id that was created with the data directory. */
    NodeId id();

    /** The configured name. */
    String label();

    /** The address for other nodes and clients, with the ports that the node listens on. A port that is not open is 0. */
    NodeAddress address();

    /** The base address of the HTTP gateway, for {@link KeplerCluster#connect}. Empty if the node runs none. */
    Optional<URI> httpUri();

    /** The address of the S3 endpoint, with the port that it listens on. Empty if the node runs none. */
    Optional<URI> s3Uri();

    /** The files of the cluster, through this node. */
    KeplerCluster cluster();

    /** Returns the administration of this node. It does no I/O, and also works through the proxy that a container injects. */
    NodeAdmin admin();

    /**
     * Says if the node works and if another one may be stopped, and if not, why. It asks every other member, which takes up to
     * half a second while one of them is silent.
     */
    NodeHealth health();

    /**
     * Returns the metrics of this node, which {@code /metrics} prints. Those of the HTTP gateway are there only if it runs. This asks
     * every other member, which takes a second while one of them falls silent, and never more than two. A closed node returns its own
     * last values.
     */
    List<Measure> measures();

    /**
     * Waits until the node can serve calls.
     *
     * @return false if it was not ready in time. {@link #health()} says why
     */
    boolean awaitReady(Duration timeout) throws InterruptedException;

    /**
     * Waits until any one node can be stopped without losing a file or refusing a write, see {@link NodeHealth#redundant}. Call
     * it before you stop the next node of an update.
     *
     * @param members number of nodes that must own data, so that a node that has not joined yet counts as missing
     * @return false if that did not happen in time. {@link #health()} says why
     */
    boolean awaitRedundant(int members, Duration timeout) throws InterruptedException;

    /**
     * Removes this node from the cluster without losing a copy of a file. The other nodes take over its data first.
     * Returns when the node can be closed. If the call is interrupted or fails, the drain continues until
     * {@link io.keplerfs.admin.ClusterViews#cancelDrain}. A node without data only delivers its hints to the owners that are up.
     *
     * @param progress gets the number of chunks and manifests that are still to be handed over, about twice a second
     * @throws PreconditionFailedException if too few nodes would remain for the configured number of copies. Two
     *     owners may become one. See also {@link io.keplerfs.admin.ClusterViews#shrinkTo}
     * @throws UnavailableException if the nodes could not agree on the drain, it was cancelled, or this node was evicted. Keep its disk
     */
    void drain(LongConsumer progress) throws KeplerException, InterruptedException;

    /**
     * Stops the node. It refuses new calls, waits up to 5 s for running calls and as long for HTTP requests, and tells
     * the other nodes that it leaves. Calls that are still running then fail. The node keeps its data, and its place in the
     * cluster for {@link KeplerOptions.Builder#evictAfter}. Start it again before that. Closing twice is harmless.
     *
     * <p>This takes at most 15 s, and as long again if HTTP requests are running. It ends in time even if a callback, a listener
     * or a stream of the application never returns, but then interrupts them. A callback or listener may itself close the node.
     *
     * <p>Unless it {@linkplain KeplerOptions.Builder#onShutdown only leaves}, the node first hands its data over if enough other owners run, and
     * serves calls meanwhile. That takes up to ten more minutes, unless the calling thread is interrupted.
     */
    @Override
    void close();
}
