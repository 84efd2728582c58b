package io.keplerfs.junit;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** One place in a test cluster: its disk, its faults, and the node that runs there now. Thread-safe. */
final class TestNode {
    /** Nodes in memory listen on no port. The numbers only tell their addresses apart. */
    private static final int FIRST_PORT = 4000;

    /** Lets a test encrypt a bucket. It is no secret. */
    private static final Map<String, List<SecretKey>> TEST_KEYS =
            Map.of("default", List.of(new SecretKeySpec("the key of KeplerFS test buckets".getBytes(US_ASCII), "AES")));

    private final InMemoryNetwork network;
    private final KeplerOptions options;
    private final boolean founder;

    private volatile Supplier<Store> disk;
    private volatile @Nullable KeplerNode current;
    private volatile boolean running;
    private volatile boolean isolated;
    private volatile boolean outsider;
    private volatile boolean lacksCopies;

    TestNode(int number, int count, InMemoryNetwork network, Consumer<KeplerOptions.Builder> change) {
        // A node that is not among its own seeds never founds a cluster, not even with an empty disk.
        List<String> others = IntStream.range(0, count)
                .filter(other -> other != number)
                .mapToObj(other -> "127.0.0.1:" + (FIRST_PORT + other))
                .toList();
        KeplerOptions.Builder builder = KeplerOptions.inMemory("node-" + number, network)
                .gossipPort(FIRST_PORT + number)
                .seeds(others);
        change.accept(builder);
        this.network = network;
        KeplerOptions asked = builder.build();
        boolean hasKeys =
                asked.encryptionKeys().isPresent() || asked.s3().keyFile().isPresent();
        this.options = hasKeys ? asked : builder.encryptionKeys(() -> TEST_KEYS).build();
        this.founder = number == 0;
        this.disk = network.newDisk();
    }

    /** The node that runs, or that ran last. */
    KeplerNode current() {
        return Objects.requireNonNull(current, "the node was never started");
    }

    /** Empty while the node is stopped. The port changes with each start. */
    Optional<URI> s3Uri() {
        return running ? current().s3Uri() : Optional.empty();
    }

    KeplerOptions options() {
        return options;
    }

    boolean isRunning() {
        return running;
    }

    boolean isConnected() {
        return running && !isolated;
    }

    /** Whether the node was wiped, and is not known to be in the view yet. */
    boolean isOutsider() {
        return outsider;
    }

    /** Whether the node was wiped, and is not known to have its copies yet. */
    boolean lacksCopies() {
        return lacksCopies;
    }

    void becameOwner() {
        outsider = false;
    }

    void becameRedundant() {
        lacksCopies = false;
    }

    synchronized void start() throws IOException {
        if (running) {
            return;
        }
        Store store = disk.get();
        if (isolated) {
            network.isolate(store.nodeId());
        }
        KeplerOptions.Builder next = options.toBuilder().store(() -> store);
        current = KeplerNode.start((founder && current == null ? next.seeds() : next).build());
        running = true;
    }

    synchronized void stop() {
        if (running) {
            running = false;
            current().close();
        }
    }

    synchronized void wipe() throws IOException {
        boolean restart = running;
        stop();
        disk = network.newDisk();
        outsider = true;
        lacksCopies = true;
        if (restart) {
            start();
        }
    }

    synchronized void isolate() {
        isolated = true;
        network.isolate(current().id());
    }

    synchronized void heal() {
        isolated = false;
        network.heal(current().id());
    }

    /** Fast writes and local reads work on an isolated node only if it has seen their bucket before. */
    void learnOf(String bucket) throws KeplerException {
        if (isConnected() && !outsider) {
            current().cluster().bucket(bucket).find("any");
        }
    }

    @Override
    public String toString() {
        return options.label();
    }
}
