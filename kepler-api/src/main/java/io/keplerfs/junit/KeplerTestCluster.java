package io.keplerfs.junit;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.folder.Folder;
import io.keplerfs.folder.FolderException;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.text.Description;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Runs real nodes in this process, without sockets and files, and makes them fail. {@link KeplerTest} injects one. It also works
 * without JUnit: {@link #start(int)} one, and close it.
 *
 * <p>Nodes have the numbers 0, 1, 2 and so on, and the labels {@code node-0}, {@code node-1}, {@code node-2}. The other nodes notice a
 * fault at once, so no call waits for a timeout. A method that repeats what is already so does nothing. Thread-safe.
 */
public final class KeplerTestCluster implements AutoCloseable {
    /** The most nodes of one cluster. Each has about ten threads. */
    public static final int MAX_NODES = 32;

    private final List<TestNode> nodes;
    private final Handles handles = new Handles();
    private final KeplerCluster cluster =
            handles.cluster(() -> serving().current().cluster());
    private final S3Ports s3Ports = new S3Ports();
    private final Recovery recovery;

    // Guarded by this.
    private final Map<String, BucketSettings> firstSettings = new HashMap<>();
    private boolean hadFault;

    private volatile boolean closed;

    private KeplerTestCluster(int count, Consumer<KeplerOptions.Builder> options) {
        InMemoryNetwork network = InMemoryNetwork.create();
        nodes = IntStream.range(0, count)
                .mapToObj(number -> new TestNode(number, count, network, options))
                .toList();
        recovery = new Recovery(nodes);
    }

    /**
     * Starts a cluster, and returns when all its nodes own data.
     *
     * @param nodes 1 to {@value #MAX_NODES}
     */
    public static KeplerTestCluster start(int nodes) throws IOException, InterruptedException {
        return start(nodes, options -> {});
    }

    /**
     * Starts a cluster with other options, such as a small {@link KeplerOptions.Builder#chunkSizeBytes}.
     *
     * @param options runs once for each node. It must leave the label, seeds, transport, membership and store alone
     */
    public static KeplerTestCluster start(int nodes, Consumer<KeplerOptions.Builder> options)
            throws IOException, InterruptedException {
        if (nodes < 1 || nodes > MAX_NODES) {
            throw new IllegalArgumentException("nodes is " + nodes + ", allowed are 1 to " + MAX_NODES);
        }
        KeplerTestCluster cluster = new KeplerTestCluster(nodes, options);
        try {
            for (TestNode node : cluster.nodes) {
                node.start();
            }
            cluster.recovery.awaitOwners();
            return cluster;
        } catch (IOException | InterruptedException | RuntimeException | Error failure) {
            cluster.close();
            throw failure;
        }
    }

    /**
     * Starts a cluster that also serves {@linkplain #s3() S3}, on loopback.
     *
     * @throws IllegalStateException if {@code io.netty:netty-codec-http} is missing
     */
    public static KeplerTestCluster startWithS3(int nodes) throws IOException, InterruptedException {
        return startWithS3(nodes, options -> {});
    }

    /** As {@link #startWithS3(int)}, with the options of {@link #start(int, Consumer)}. These must also leave the host and the S3 port alone. */
    public static KeplerTestCluster startWithS3(int nodes, Consumer<KeplerOptions.Builder> options)
            throws IOException, InterruptedException {
        KeplerTestCluster cluster = start(nodes, options.andThen(S3Ports::turnOn));
        try {
            S3Ports.createKey(cluster.cluster);
            cluster.s3Ports.open(cluster.nodes, cluster::serving, cluster.handles::takeLoss);
            return cluster;
        } catch (IOException | RuntimeException | Error failure) {
            cluster.close();
            throw failure;
        }
    }

    /** The number of nodes, stopped ones included. */
    public int size() {
        return nodes.size();
    }

    /**
     * Returns one node. The object, its cluster and its buckets stay valid when the node is restarted or wiped. While it is stopped,
     * their calls fail as those of any closed node.
     */
    public KeplerNode node(int number) {
        return handles.node(numbered(number));
    }

    /**
     * Returns the files of the cluster. Each call of this object and of its buckets goes through the first node that runs and is not
     * isolated. A stream, an upload in parts or a subscription stays with the node where it began.
     */
    public KeplerCluster cluster() {
        return cluster;
    }

    /**
     * Returns the S3 endpoint of the cluster. Each request goes to the node that {@link #cluster()} would take. While all nodes are
     * stopped, its connection ends without an answer. The port stays the same until the cluster closes.
     *
     * @throws IllegalStateException if the cluster was started without S3
     */
    public S3Access s3() {
        return s3Ports.ofCluster(nodes.get(0).options().s3().region());
    }

    /**
     * Returns the S3 endpoint of one node, whose port also stays the same when the node is restarted or wiped. An isolated node answers
     * with 503.
     *
     * @throws IllegalStateException if the cluster was started without S3
     */
    public S3Access s3(int number) {
        return s3Ports.ofNode(number, numbered(number).options().s3().region());
    }

    /** If no node is healthy, the call fails in the way of the node that is closest to it. */
    private TestNode serving() {
        return nodes.stream()
                .filter(node -> node.isConnected() && !node.isOutsider())
                .findFirst()
                .or(() -> nodes.stream().filter(TestNode::isRunning).findFirst())
                .orElse(nodes.get(0));
    }

    /** Closes a node. It keeps its data. */
    public synchronized void stop(int number) {
        faulty(number).stop();
    }

    /**
     * Starts a stopped node with the data that it had. Returns when it serves calls, or at once if other faults may keep it from
     * that.
     */
    public synchronized void startNode(int number) throws IOException, InterruptedException {
        faulty(number).start();
        recovery.awaitOwnersIfPossible();
    }

    /**
     * Replaces the disk of a node by an empty one. A running node restarts, and a stopped one stays stopped. The node gets a new id, and
     * takes the place of the old one when a majority of the others answers. They then copy its files to it.
     *
     * <p>A cluster survives the loss of one disk at a time. So this first waits until an earlier wiped node has its copies again.
     *
     * @throws IllegalStateException if the cluster has fewer than three nodes or copies, or if a fault keeps an earlier wiped node from
     *     getting its copies
     */
    public synchronized void wipe(int number) throws IOException, InterruptedException {
        TestNode node = faulty(number);
        Optional<String> obstacle = recovery.neverRedundant()
                .or(() -> nodes.stream().anyMatch(other -> other != node && other.lacksCopies())
                        ? recovery.fault().map(fault -> "another wiped node lacks its copies, and " + fault)
                        : Optional.empty());
        if (obstacle.isPresent()) {
            throw new IllegalStateException(
                    "the cluster would not survive the wipe of " + node + ": " + obstacle.get());
        }
        if (nodes.stream().anyMatch(other -> other != node && other.lacksCopies())) {
            recovery.awaitRedundant();
        }
        node.wipe();
        recovery.awaitOwnersIfPossible();
    }

    /**
     * Cuts a node off from all others until {@link #heal}. It keeps running, and its calls that need other nodes fail with
     * {@link io.keplerfs.UnavailableException}.
     */
    public synchronized void isolate(int number) {
        faulty(number).isolate();
    }

    /** Connects all isolated nodes again, and returns when they serve calls. Stopped nodes stay stopped. */
    public synchronized void heal() throws InterruptedException {
        requireOpen();
        nodes.forEach(TestNode::heal);
        recovery.awaitOwnersIfPossible();
    }

    /**
     * Lets the next successful put or append of a {@link Bucket} end with an {@link io.keplerfs.IndeterminateException}. The
     * file is written all the same. So a repetition with {@link io.keplerfs.PutOptions#retryOf} returns that version, and one without it
     * writes a second time. This holds for the buckets of {@link #cluster()} and of every {@link #node}. The appends of a file system
     * keep their answers.
     *
     * <p>If a PutObject, CopyObject or CompleteMultipartUpload of {@linkplain #s3() S3} succeeds first, its connection ends without the
     * answer. Most S3 clients then repeat the request by themselves.
     */
    public void loseNextAnswer() {
        requireOpen();
        handles.loseNextAnswer(true);
    }

    /**
     * As {@link #loseNextAnswer()}, but a write, copy or join of a {@link Bucket} can lose its answer too. So can a {@code Files.move},
     * which then repeats its request by itself.
     */
    public void loseNextAnswerOfAnyWrite() {
        requireOpen();
        handles.loseNextAnswerOfAnyWrite();
    }

    /**
     * Waits until every node has all its copies, see {@link io.keplerfs.NodeHealth#redundant}. It starts the repair at once, also if the
     * test has paused it.
     *
     * @throws IllegalStateException at once if a node is stopped or isolated, or if the cluster has fewer than three nodes or copies. Also
     *     if it is not redundant after a minute
     */
    public synchronized void awaitRedundant() throws InterruptedException {
        requireOpen();
        recovery.neverRedundant().or(recovery::fault).ifPresent(obstacle -> {
            throw new IllegalStateException("the cluster cannot become redundant: " + obstacle);
        });
        recovery.awaitRedundant();
    }

    /** Undoes all faults, for the next test. */
    synchronized void restore() throws IOException, InterruptedException {
        requireOpen();
        handles.loseNextAnswer(false);
        boolean damaged = hadFault || recovery.fault().isPresent();
        for (TestNode node : nodes) {
            node.heal();
            node.start();
        }
        if (recovery.cancelDrains() || damaged) {
            recovery.awaitCalm();
        }
        hadFault = false;
    }

    /** @param wanted the name of the bucket, or empty for a new one */
    synchronized Bucket emptyBucket(String wanted) throws IOException, InterruptedException {
        String name = wanted.isEmpty() ? "kepler-test-" + (firstSettings.size() + 1) : wanted;
        if (firstSettings.containsKey(name) && recovery.fault().isEmpty()) {
            recovery.awaitCalm(); // a fast write of an earlier test may be on its way
        }
        Bucket bucket = cluster.createBucket(name);
        BucketSettings settings = cluster.bucketInfo(name).settings();
        BucketSettings first = firstSettings.computeIfAbsent(name, unused -> settings);
        purge(bucket);
        if (!settings.equals(first)) { // only a new bucket has versioning and holds off again
            cluster.deleteBucket(name);
            cluster.createBucket(name, first);
        }
        for (TestNode node : nodes) {
            node.learnOf(name);
        }
        return cluster.bucket(name);
    }

    private static void purge(Bucket bucket) throws IOException {
        for (FileVersion version : bucket.versions().list("")) {
            FileInfo file = version.file();
            Hold hold = file.notes().hold();
            if (hold.legal()) {
                bucket.versions().replaceNotes(file, file.notes().withHold(hold.withLegal(false)), false);
            }
        }
        try {
            Folder.of(bucket)
                    .purge(FolderOptions.defaults()
                            .withDeletes(DeleteOptions.defaults().withHoldOverridden()));
        } catch (FolderException incomplete) {
            if (incomplete.getCause() instanceof ForbiddenException held) {
                throw new IOException(
                        held.getMessage()
                                + ". Nobody can end such a retention. Give the test that sets it a @KeplerBucket without a name",
                        incomplete);
            }
            throw incomplete;
        }
    }

    private TestNode faulty(int number) {
        requireOpen();
        hadFault = true;
        return numbered(number);
    }

    private TestNode numbered(int number) {
        if (number < 0 || number >= nodes.size()) {
            throw new IllegalArgumentException(
                    "there is no node " + number + ". This cluster has the nodes 0 to " + (nodes.size() - 1));
        }
        return nodes.get(number);
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the test cluster is closed. JUnit closes the one of a @KeplerTest itself");
        }
    }

    /** Closes all nodes, which ends their threads. Closing twice is harmless. */
    @Override
    public synchronized void close() {
        closed = true;
        nodes.forEach(TestNode::stop);
        s3Ports.close();
    }

    @Override
    public String toString() {
        return new Description("KeplerTestCluster").with("nodes", nodes).toString();
    }
}
