package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryRule;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An application that has once removed a rule starts again. */
@NullMarked
@Tag("long")
class ProvisionedExpiryTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final ExpiryRule EXPORTS = ExpiryRule.files("exports/", Duration.ofDays(7));
    private static final ExpiryRule REMOVED = ExpiryRule.files("tmp/", Duration.ofDays(1));

    private final KeplerNode node;

    ProvisionedExpiryTest() throws IOException {
        node = KeplerNode.start(
                KeplerOptions.inMemory("expiry", InMemoryNetwork.create()).build());
    }

    @BeforeEach
    void removeARule() throws Exception {
        node.cluster().createBucket("reports");
        runBriefly(REMOVED);
        runBriefly();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private void start(Provisioning instance, ExpiryRule... rules) throws InterruptedException {
        instance.addExpiry(node.cluster(), "job", Map.of("reports", List.of(rules)));
        instance.start(Thread::new);
        instance.await(PATIENCE);
    }

    private void runBriefly(ExpiryRule... rules) throws InterruptedException {
        try (Provisioning instance = new Provisioning(Duration.ofDays(1))) {
            start(instance, rules);
        }
    }

    private BucketSettings settings() throws KeplerException {
        return node.cluster().bucketInfo("reports").settings();
    }

    @Test
    void aNewRuleIsSetAtOnce() throws Exception {
        runBriefly(EXPORTS);

        assertThat(settings().expiry()).containsExactly(EXPORTS);
    }

    @Test
    void aRunningInstanceReportsItsRuleWhileAnotherStartHasRemovedIt() throws Exception {
        try (Provisioning instance = new Provisioning(Duration.ofMillis(10))) {
            start(instance, EXPORTS);

            runBriefly();

            await().atMost(PATIENCE).until(() -> instance.withheldExpiry().containsKey("reports"));
            assertThat(instance.obstacle()).isEmpty();
            node.cluster().changeBucket("reports", settings -> settings.withExpiry(EXPORTS));
            await().atMost(PATIENCE).until(() -> instance.withheldExpiry().isEmpty());
        }
    }

    @Test
    void anOldInstanceThatRunsAloneBringsNoRuleBack() throws Exception {
        try (Provisioning old = new Provisioning(Duration.ofMillis(1))) {
            start(old, REMOVED);

            await().during(Duration.ofSeconds(1))
                    .atMost(Duration.ofSeconds(10))
                    .until(() -> settings().expiry().isEmpty());
        }
    }
}
