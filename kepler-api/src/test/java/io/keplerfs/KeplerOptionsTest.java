package io.keplerfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.values.Disks;
import io.keplerfs.values.Network;
import io.keplerfs.values.OnShutdown;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class KeplerOptionsTest {
    @Test
    void disksLastByDefaultAndOnlyNodesOnOneMachineLeave() {
        KeplerOptions.Builder local = KeplerOptions.local("a", Path.of("unused"));

        assertThat(KeplerOptions.lan().build().disks()).contains(Disks.LASTING);
        assertThat(KeplerOptions.lan().build().onShutdown()).isEmpty();
        assertThat(KeplerOptions.lan().autopilot(false).build().onShutdown()).contains(OnShutdown.LEAVE);
        assertThat(local.build().toBuilder().build().onShutdown()).contains(OnShutdown.LEAVE);
        assertThat(local.disks(Disks.TEMPORARY)
                        .backup(KeplerOptions.NO_BACKUP)
                        .build()
                        .onShutdown())
                .isEmpty();
    }

    @Test
    void presetsDifferInTheirNetwork() {
        assertThat(KeplerOptions.lan().build().network()).isEqualTo(Network.LAN);
        assertThat(KeplerOptions.wan().build().network()).isEqualTo(Network.WAN);
        assertThat(KeplerOptions.local("a", Path.of("a")).build().network()).isEqualTo(Network.LOCAL);
        assertThat(KeplerOptions.builder().build().network()).isEqualTo(Network.LAN);
    }

    @Test
    void theNetworkSaysHowLongProbesTakeUnlessTheyAreSet() {
        KeplerOptions wan = KeplerOptions.wan().build();
        assertThat(wan.probeInterval()).isEqualTo(Duration.ofSeconds(5));
        assertThat(wan.probeTimeout()).isEqualTo(Duration.ofSeconds(3));
        assertThat(KeplerOptions.local("a", Path.of("a")).build().probeTimeout())
                .isEqualTo(Duration.ofMillis(200));

        KeplerOptions own = wan.toBuilder()
                .probeTimeout(Duration.ofSeconds(4))
                .network(Network.LAN)
                .probeInterval(Duration.ofSeconds(6))
                .build();

        assertThat(own.probeTimeout()).isEqualTo(Duration.ofSeconds(4));
        assertThat(own.probeInterval()).isEqualTo(Duration.ofSeconds(6));
        assertThat(own.toString()).contains("network=LAN", "probeInterval=PT6S");
    }

    @Test
    void valuesThatCanNeverWorkAreRefused() {
        for (String seed : new String[] {"a:b", "http://a:4000", "4000", "a:0", "a:65536"}) {
            assertThatThrownBy(() -> KeplerOptions.lan().seeds(seed))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(seed);
        }
        assertThatThrownBy(() -> KeplerOptions.lan().rebalanceBytesPerSecond(Long.MAX_VALUE))
                .hasMessageContaining("100 GB/s");
    }

    @Test
    void aProbeThatWaitsAsLongAsItsIntervalIsRefused() {
        assertThatThrownBy(() ->
                        KeplerOptions.lan().probeTimeout(Duration.ofSeconds(1)).build())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("PT1S")
                .hasMessageContaining("below probeInterval");
        assertThatThrownBy(() -> KeplerOptions.lan().probeTimeout(Duration.ZERO).build())
                .hasMessageContaining("above zero");
    }

    @Test
    void theTextHasEachOptionButNoSecret() {
        KeplerOptions options = KeplerOptions.lan()
                .seeds("a:1", "b:2")
                .clusterSecret("correct horse battery")
                .build();

        assertThat(options.toString()).doesNotContain("horse");
        assertThat(options.toString().lines())
                .contains(
                        "clusterSecret=(set)",
                        "seeds=a:1,b:2",
                        "advertiseHost=127.0.0.1",
                        "httpTls=(none)",
                        "s3=" + options.s3())
                .allMatch(line -> line.matches("[a-z]\\w+=.*"));
    }

    @Test
    void aBuilderDoesNotChangeOptionsThatExist() {
        KeplerOptions.Builder builder = KeplerOptions.lan().weight(2);
        KeplerOptions built = builder.build();

        builder.weight(3);

        assertThat(built.toBuilder().weight(4).build().weight()).isEqualTo(4);
        assertThat(built.weight()).isEqualTo(2);
    }
}
