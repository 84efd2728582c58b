package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.spi.ForwardingTransport;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;

/** Runs nodes with real threads, disks and TCP on loopback. A test can cut their links, and pause the threads that read their requests. */
final class TroubledTcpCluster implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String BUCKET = "files";

    private final Path home;
    private final boolean tls;
    private final List<KeplerNode> nodes = new CopyOnWriteArrayList<>();
    private final Set<List<NodeId>> cut = ConcurrentHashMap.newKeySet();
    private final Set<NodeId> paused = ConcurrentHashMap.newKeySet();

    /** Runs on the thread that sends a query to another node, before it is sent. */
    volatile Runnable beforeQuery = () -> {};

    TroubledTcpCluster(Path home, boolean tls) {
        this.home = home;
        this.tls = tls;
    }

    void startThree() throws IOException, InterruptedException {
        for (int i = 0; i < 3; i++) {
            add();
        }
        for (KeplerNode node : nodes) {
            assertThat(node.awaitRedundant(3, PATIENCE)).isTrue();
            node.cluster().createBucket(BUCKET);
        }
    }

    /** Starts another node, and does not wait until it owns data. */
    void add() throws IOException {
        String label = "n" + nodes.size();
        KeplerOptions.Builder options = KeplerOptions.local(label, home.resolve(label))
                .gossipPort(0)
                .transferPort(0)
                .httpPort(KeplerOptions.NO_HTTP)
                .fsync(false)
                .wrapTransport(Troubles::new);
        if (tls) {
            options.clusterSecret("the secret of the cluster of this test");
        }
        if (!nodes.isEmpty()) {
            options.seeds("127.0.0.1:" + node(0).address().gossipPort());
        }
        nodes.add(new NodeStartup(options.build()).start());
    }

    int size() {
        return nodes.size();
    }

    KeplerNode node(int number) {
        return nodes.get(number);
    }

    Bucket bucket(int number) {
        return node(number).cluster().bucket(BUCKET);
    }

    /** Lets the calls in this direction fail. */
    void cut(int from, int to) {
        cut.add(List.of(node(from).id(), node(to).id()));
    }

    void pause(int number) {
        paused.add(node(number).id());
    }

    void heal() {
        cut.clear();
        paused.clear();
    }

    @Override
    public void close() {
        heal();
        nodes.forEach(KeplerNode::close);
    }

    private final class Troubles extends ForwardingTransport {
        private final CompletableFuture<NodeId> self = new CompletableFuture<>();

        Troubles(Transport tcp) {
            super(tcp);
        }

        @Override
        public int start(Local local, Handler handler) throws IOException {
            self.complete(local.id());
            return super.start(local, (from, request, responder) -> {
                while (paused.contains(local.id())) {
                    LockSupport.parkNanos(Duration.ofMillis(1).toNanos());
                }
                handler.handle(from, request, responder);
            });
        }

        @Override
        public CompletableFuture<Message> call(Peer to, Lane lane, Message request, Duration timeout) {
            if (request.head().get(request.head().position()) == MessageKind.QUERY.code()) {
                beforeQuery.run();
            }
            return cut.contains(List.of(self.join(), to.id()))
                    ? CompletableFuture.failedFuture(TransportException.notDelivered("the link is cut", null))
                    : super.call(to, lane, request, timeout);
        }
    }
}
