package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.SeedProvider;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests nodes that find each other through a {@link SeedProvider}, over real sockets. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class SeedProviderTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final List<KeplerNode> nodes = new CopyOnWriteArrayList<>();

    /** What an application registers. */
    public static final class Registered implements SeedProvider {
        public Registered() {}

        @Override
        public List<String> seeds() {
            return List.of("127.0.0.1:1");
        }
    }

    @AfterEach
    void closeNodes() {
        nodes.forEach(KeplerNode::close);
    }

    private static KeplerOptions.Builder options(String label) {
        return KeplerOptions.local(label, Path.of("unused"))
                .gossipPort(0)
                .store(InMemoryNetwork.create()::newStore)
                .httpPort(KeplerOptions.NO_HTTP);
    }

    private KeplerNode start(KeplerOptions.Builder options) throws IOException {
        KeplerNode node = KeplerNode.start(options.build());
        nodes.add(node);
        return node;
    }

    @Test
    void everyProviderHearsOfTheStartAndTheClose() throws Exception {
        List<String> heard = new CopyOnWriteArrayList<>();
        KeplerNode node = start(options("a").seedProvider(new SeedProvider() {
            @Override
            public List<String> seeds() {
                return List.of();
            }

            @Override
            public void nodeStarts(KeplerOptions options, String gossipAddress) {
                heard.add(gossipAddress);
            }

            @Override
            public void nodeCloses() {
                heard.add("closes");
            }
        }));
        String address = "127.0.0.1:" + node.address().gossipPort();
        node.close();

        assertThat(heard).containsExactly(address, "closes");
    }

    @Test
    void nodesFoundOneClusterOnceTheirRegistryAnswers() throws Exception {
        SeedProvider registry = () -> {
            if (nodes.size() < 3) {
                throw new IOException("the registry is down");
            }
            return nodes.stream()
                    .map(node -> "127.0.0.1:" + node.address().gossipPort())
                    .toList();
        };
        KeplerNode a = start(options("a").seedProvider(registry));
        KeplerNode b = start(options("b").seedProvider(registry));
        start(options("c").seedProvider(registry));

        assertThat(a.awaitReady(PATIENCE) && b.awaitReady(PATIENCE)).isTrue();
        assertThat(a.cluster().status().clusterId())
                .isEqualTo(b.cluster().status().clusterId());
    }

    @Test
    void aNodeWhoseProviderNeverReturnsFoundsNoClusterAndCloses() throws Exception {
        Semaphore answer = new Semaphore(0);
        KeplerNode node = start(options("a").expectedNodes(1).seedProvider(() -> {
            answer.acquireUninterruptibly();
            return List.of();
        }));

        await().atMost(PATIENCE)
                .until(() -> answer.hasQueuedThreads() && node.health().reason().endsWith("waiting for the seeds"));
        node.close();
        assertThat(answer.getQueueLength()).isOne();
        answer.release();
    }

    @Test
    void onlyANodeThatOtherMachinesReachUsesARegisteredProvider(@TempDir Path classes) throws Exception {
        Path services = Files.createDirectories(classes.resolve("META-INF/services"));
        Files.writeString(services.resolve(SeedProvider.class.getName()), Registered.class.getName());
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader application =
                new URLClassLoader(new URL[] {classes.toUri().toURL()}, before)) {
            Thread.currentThread().setContextClassLoader(application);
            start(options("test"));
            start(options("pod").bindHost("0.0.0.0").advertiseHost("127.0.0.1").allowInsecureNetwork(true));
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }

        assertThat(nodes.get(0).awaitReady(PATIENCE)).isTrue();
        await().atMost(PATIENCE).until(() -> nodes.get(1).health().reason().endsWith("No answer from 127.0.0.1:1"));
    }

    @Test
    void aProviderThatWouldHaveNoEffectIsRefused() {
        assertThatThrownBy(() -> start(options("a").seeds("a:4000").seedProvider(List::of)))
                .hasMessageContaining("both set");
        assertThatThrownBy(() -> start(
                        KeplerOptions.inMemory("a", InMemoryNetwork.create()).seedProvider(List::of)))
                .hasMessageContaining("no effect");
    }
}
