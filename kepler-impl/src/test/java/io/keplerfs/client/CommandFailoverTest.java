package io.keplerfs.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Credentials;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class CommandFailoverTest {
    private static final String SECRET = "k3Jq8vLw2ZxR7mYt5NcB9hDf4GsP6aEu";

    private final InMemoryNetwork network = InMemoryNetwork.create();

    private KeplerNode start(String label) throws IOException {
        return KeplerNode.start(KeplerOptions.inMemory(label, network)
                .clusterSecret(SECRET)
                .httpPort(0)
                .build());
    }

    @Test
    void theNextNodeDoesNotHideWhyACommandHasFailed() throws IOException, InterruptedException {
        try (KeplerNode first = start("a");
                KeplerNode second = start("b")) {
            NodeId silent;
            try (KeplerNode third = start("c")) {
                assertThat(first.awaitRedundant(3, Duration.ofMinutes(1))).isTrue();
                silent = third.id();
            }
            String urls = first.httpUri().orElseThrow() + "," + second.httpUri().orElseThrow();
            try (KeplerCluster remote = KeplerCluster.connect(urls, Credentials.root(SECRET))) {
                ClusterRepair repair = ClusterAdmin.of(remote).repair();
                assertThatThrownBy(() -> repair.throttle(1_000_000, silent))
                        .isInstanceOf(IndeterminateException.class)
                        .hasMessageContainingAll("no answer from", "an earlier attempt may have run");
            }
        }
    }
}
