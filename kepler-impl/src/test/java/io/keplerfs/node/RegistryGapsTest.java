package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerOptions;
import io.keplerfs.SeedProvider;
import io.keplerfs.jdbc.SimSeedDatabase;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class RegistryGapsTest {
    @Test
    void autopilotWarnsOfARegistryWithoutHistory() throws IOException {
        KeplerOptions plain = KeplerOptions.builder().expectedNodes(1).build();
        SeedProvider inner = new SimSeedDatabase(() -> 0).provider("shop", plain, "host:1");
        SeedProvider wrapper = () -> List.copyOf(inner.seeds());
        KeplerOptions autopilot = KeplerOptions.builder()
                .expectedNodes(3)
                .autopilot(true)
                .seedProvider(wrapper)
                .build();

        assertThat(PlugInGaps.ofRegistry(autopilot, wrapper).orElseThrow()).contains("history, rememberCluster");
        assertThat(PlugInGaps.ofRegistry(autopilot, inner)).isEmpty();
        assertThat(PlugInGaps.ofRegistry(plain, wrapper)).isEmpty();
    }
}
