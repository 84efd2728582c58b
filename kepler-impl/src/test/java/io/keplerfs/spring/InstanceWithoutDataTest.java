package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;

class InstanceWithoutDataTest {
    @Test
    void itNeedsNoLabelOrDirectoryAndStopsWithoutADrain(@TempDir Path directory) throws Exception {
        try (KeplerNode owner = KeplerNode.start(KeplerOptions.local("owner", directory.resolve("owner"))
                .gossipPort(0)
                .httpPort(KeplerOptions.NO_HTTP)
                .build())) {
            Applications.plain()
                    .withPropertyValues(
                            "kepler.owns-data=false",
                            "kepler.seeds=127.0.0.1:" + owner.address().gossipPort(),
                            "kepler.gossip-port=0",
                            "kepler.transfer-port=0",
                            "kepler.data-directory=" + directory.resolve("unused"),
                            "kepler.buckets=files",
                            "kepler.on-shutdown=drain",
                            "kepler.drain-timeout=1h")
                    .run(context -> {
                        HealthIndicator readiness = context.getBean("keplerHealthIndicator", HealthIndicator.class);
                        await().atMost(Applications.PATIENCE)
                                .until(() -> readiness.health().getStatus().equals(Status.UP));
                        context.getBean(KeplerCluster.class).bucket("files").put("a", new byte[140_000]);

                        assertThat(CompletableFuture.runAsync(context::close)).succeedsWithin(Applications.PATIENCE);
                    });

            assertThat(owner.cluster().bucket("files").get("a")).hasSize(140_000);
            assertThat(owner.cluster().admin().views().status().members()).hasSize(1);
            assertThat(directory.resolve("unused")).doesNotExist();
        }
    }
}
