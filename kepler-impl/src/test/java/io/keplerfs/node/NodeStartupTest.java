package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.node.host.AdvertisedHost;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a node tells others of itself when it starts, and what is left when it cannot start. */
@Tag("long")
class NodeStartupTest {
    @TempDir
    private Path home;

    @Test
    void aNodeThatIsItsOnlySeedFoundsACluster() throws Exception {
        KeplerOptions options = KeplerOptions.inMemory("alone", InMemoryNetwork.create())
                .seeds("127.0.0.1:4000")
                .build();

        try (KeplerNode node = KeplerNode.start(options)) {
            assertThat(node.awaitReady(Duration.ofSeconds(20))).isTrue();
        }
    }

    @Test
    void aNodeThatListensOnAllAddressesAdvertisesOneOfThem() throws Exception {
        KeplerOptions options = KeplerOptions.local("everywhere", home)
                .bindHost("0.0.0.0")
                .allowInsecureNetwork(true)
                .build();

        try (KeplerNode node = KeplerNode.start(options)) {
            InetAddress advertised = InetAddress.getByName(node.address().host());
            assertThat(advertised.isAnyLocalAddress()).isFalse();
            assertThat(advertised.isLoopbackAddress()).isFalse();
        }
    }

    @Test
    void withoutADefaultRouteOnlyASingleAddressIsAdvertised() throws Exception {
        assertThat(AdvertisedHost.choose(Optional.of("10.0.0.1"), List.of("10.0.0.1", "10.1.0.1")))
                .isEqualTo("10.0.0.1");
        assertThat(AdvertisedHost.choose(Optional.empty(), List.of("10.0.0.1"))).isEqualTo("10.0.0.1");
        assertThatThrownBy(() -> AdvertisedHost.choose(Optional.empty(), List.of("10.0.0.1", "10.1.0.1")))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("10.0.0.1, 10.1.0.1", "ADVERTISE_HOST");
        assertThatThrownBy(() -> AdvertisedHost.choose(Optional.empty(), List.of()))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("ADVERTISE_HOST");
    }

    @Test
    void aStartThatFailsWithAnErrorLeavesNothingRunning() throws Exception {
        KeplerOptions options = KeplerOptions.local("broken", home).build();
        KeplerOptions broken = options.toBuilder()
                .membership(() -> {
                    throw new NoClassDefFoundError("io/example/Missing");
                })
                .build();

        assertThatThrownBy(() -> KeplerNode.start(broken)).isInstanceOf(NoClassDefFoundError.class);

        assertThat(Thread.getAllStackTraces().keySet())
                .extracting(Thread::getName)
                .noneMatch(name -> name.startsWith("kepler-broken-"));
        KeplerNode.start(options).close();
    }
}
