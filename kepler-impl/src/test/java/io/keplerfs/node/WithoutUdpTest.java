package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.net.InetAddresses;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.spi.ForwardingMembership;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.MemberState;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs nodes behind mapped gossip ports that pass TCP and drop every UDP packet, as many proxies do. */
@Tag("long")
class WithoutUdpTest {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final InetAddress LOOPBACK = InetAddresses.forString("127.0.0.1");

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final List<String> seeds = new ArrayList<>();
    private final List<Membership> memberships = new ArrayList<>();
    private final AtomicInteger dropped = new AtomicInteger();

    @TempDir
    private Path data;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable part : opened) {
            part.close();
        }
        threads.shutdownNow();
    }

    @Test
    void nodesFormAClusterAndStayAlive() throws Exception {
        List<KeplerNode> nodes = List.of(start("a"), start("b"), start("c"));
        for (KeplerNode node : nodes) {
            assertThat(node.awaitRedundant(3, PATIENCE)).isTrue();
        }
        int before = dropped.get();
        await().atMost(PATIENCE).until(() -> dropped.get() > before + 150);

        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(memberships)
                        .flatMap(Membership::members)
                        .extracting(MemberInfo::state)
                        .hasSize(9)
                        .containsOnly(MemberState.ALIVE));
        nodes.get(0).cluster().createBucket("photos").put("cat", new byte[140_000]);
        assertThat(nodes.get(2).cluster().bucket("photos").get("cat")).hasSize(140_000);
    }

    private KeplerNode start(String label) throws IOException {
        ServerSocket mapped = mappedPort();
        KeplerNode node = KeplerNode.start(KeplerOptions.local(label, data.resolve(label))
                .httpPort(KeplerOptions.NO_HTTP)
                .seeds(seeds)
                .advertiseGossipPort(mapped.getLocalPort())
                .wrapMembership(inner -> new ForwardingMembership(inner) {
                    @Override
                    public int bind(String host, int port) throws IOException {
                        int bound = super.bind(host, port);
                        memberships.add(inner);
                        untilClosed(() -> relay(mapped.accept(), bound));
                        return bound;
                    }
                })
                .build());
        opened.push(node);
        seeds.add("127.0.0.1:" + mapped.getLocalPort());
        return node;
    }

    private ServerSocket mappedPort() throws IOException {
        ServerSocket tcp = new ServerSocket(0, 50, LOOPBACK);
        opened.push(tcp);
        try {
            DatagramSocket udp = new DatagramSocket(tcp.getLocalPort(), LOOPBACK);
            opened.push(udp);
            untilClosed(() -> {
                udp.receive(new DatagramPacket(new byte[1], 1));
                dropped.incrementAndGet();
            });
            return tcp;
        } catch (BindException takenForUdp) {
            return mappedPort();
        }
    }

    private void relay(Socket caller, int port) throws IOException {
        Socket called = new Socket(LOOPBACK, port);
        untilClosed(() -> {
            caller.getInputStream().transferTo(called.getOutputStream());
            called.shutdownOutput();
        });
        untilClosed(() -> {
            try (caller;
                    called) {
                called.getInputStream().transferTo(caller.getOutputStream());
            }
        });
    }

    private interface Step {
        void run() throws IOException;
    }

    private void untilClosed(Step step) {
        threads.execute(() -> {
            try {
                while (true) {
                    step.run();
                }
            } catch (IOException closed) {
                // The connection or the test has ended.
            }
        });
    }
}
