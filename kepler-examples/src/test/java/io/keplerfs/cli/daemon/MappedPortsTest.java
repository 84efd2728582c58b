package io.keplerfs.cli.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.spi.ForwardingMembership;
import io.keplerfs.spi.ForwardingTransport;
import io.keplerfs.values.NodeAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Wrappers play the mapping: the node takes itself for bound to ports at which nobody listens. */
class MappedPortsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    Path root;

    private KeplerOptions.Builder options(String label) {
        return KeplerOptions.local(label, root.resolve(label)).gossipPort(0).httpPort(KeplerOptions.NO_HTTP);
    }

    @Test
    @Tag("long")
    void otherNodesCallTheAdvertisedPorts() throws Exception {
        int gossip = FreePorts.next();
        int transfer = FreePorts.next();
        KeplerOptions mapped = options("a")
                .gossipPort(1)
                .transferPort(2)
                .httpPort(0)
                .advertiseGossipPort(gossip)
                .advertiseTransferPort(transfer)
                .advertiseHttpPort(8443)
                .wrapMembership(membership -> new ForwardingMembership(membership) {
                    @Override
                    public int bind(String host, int port) throws IOException {
                        super.bind(host, gossip);
                        return port;
                    }
                })
                .wrapTransport(transport -> new ForwardingTransport(transport) {
                    @Override
                    public int start(Local local, Handler handler) throws IOException {
                        super.start(
                                new Local(local.id(), local.bindHost(), transfer, local.keys(), local.threads()),
                                handler);
                        return local.port();
                    }
                })
                .build();

        try (KeplerNode first = KeplerNode.start(mapped)) {
            assertThat(first.address()).isEqualTo(new NodeAddress("127.0.0.1", 8443, gossip, transfer));
            first.cluster().createBucket("files").put("file", new byte[140_000]);
            try (KeplerNode second =
                    KeplerNode.start(options("b").seeds("127.0.0.1:" + gossip).build())) {
                assertThat(second.awaitReady(PATIENCE)).isTrue();
                assertThat(second.cluster().bucket("files").get("file")).hasSize(140_000);
            }
        }
    }
}
