package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Stops applications with {@code kepler.on-shutdown=drain}. Each file has one copy, so it survives only through the drain. */
class DrainAtShutdownTest {
    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final ApplicationContextRunner application = Applications.inMemory(network)
            .withPropertyValues("kepler.on-shutdown=drain", "kepler.replication-factor=1", "kepler.buckets=files");

    @Test
    @Tag("long")
    void theLastNodeWaitsForAnotherAndHandsItsFilesOver() {
        application.run(context -> {
            context.getBean(KeplerCluster.class).bucket("files").put("a", new byte[140_000]);
            CompletableFuture<Void> closing = CompletableFuture.runAsync(context::close);
            await().atMost(Applications.PATIENCE).until(DrainAtShutdownTest::aDrainPauses);
            try (KeplerNode successor = Applications.node("successor", network)) {
                assertThat(closing).succeedsWithin(Applications.PATIENCE);
                assertThat(successor.cluster().bucket("files").get("a")).hasSize(140_000);
            }
        });
    }

    private static boolean aDrainPauses() {
        return Thread.getAllStackTraces().entrySet().stream()
                .anyMatch(thread -> thread.getKey().getName().endsWith("-drain")
                        && Arrays.toString(thread.getValue()).contains("sleep"));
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
