package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Stops applications with {@code kepler.on-shutdown=drain}. Each file has one copy, so it survives only through the drain. */
class DrainOnShutdownTest {
    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final ApplicationContextRunner application = Applications.inMemory(network)
            .withPropertyValues("kepler.on-shutdown=drain", "kepler.replication-factor=1", "kepler.buckets=files");

    @Test
    @Tag("long")
    void theLastNodeWaitsForAnotherAndHandsItsFilesOver() {
        application.run(context -> {
            KeplerNode node = context.getBean(KeplerNode.class);
            node.cluster().bucket("files").put("a", new byte[140_000]);
            CompletableFuture<Void> closing = CompletableFuture.runAsync(context::close);
            await().during(Duration.ofSeconds(1)).until(() -> !closing.isDone());
            try (KeplerNode successor = Applications.node("successor", network)) {
                assertThat(closing).succeedsWithin(Applications.PATIENCE);
                assertThat(successor.cluster().bucket("files").get("a")).hasSize(140_000);
            }
        });
    }

    @Test
    @Tag("long")
    void thePropertyDrainsANodeThatTheApplicationHasStartedItself() throws Exception {
        KeplerNode own = KeplerNode.start(
                KeplerOptions.inMemory("own", network).replicationFactor(1).build());
        own.cluster().createBucket("files").put("a", new byte[140_000]);
        try (own;
                KeplerNode successor = Applications.node("successor", network)) {
            application
                    .withBean(KeplerNode.class, () -> own)
                    .run(context -> assertThat(context).hasNotFailed());

            assertThat(successor.cluster().bucket("files").get("a")).hasSize(140_000);
            assertThat(successor.cluster().admin().views().status().departed()).containsExactly(own.id());
        }
    }

    @Test
    void anImpossibleDrainEndsWithItsTimeout() {
        application.withPropertyValues("kepler.drain-timeout=100ms").run(context -> {
            KeplerNode node = context.getBean(KeplerNode.class);
            assertThat(CompletableFuture.runAsync(context::close)).succeedsWithin(Applications.PATIENCE);
            assertThat(node.health().live()).isFalse();
        });
    }
}
