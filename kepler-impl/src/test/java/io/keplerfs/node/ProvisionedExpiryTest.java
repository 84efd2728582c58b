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

/** An application that has once removed a rule declares a new one. */
@NullMarked
@Tag("long")
class ProvisionedExpiryTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final ExpiryRule EXPORTS = ExpiryRule.files("exports/", Duration.ofDays(7));
    private static final String PROPOSAL = "kepler.expiry-of:job/proposal";

    private final KeplerNode node;

    ProvisionedExpiryTest() throws IOException {
        node = KeplerNode.start(
                KeplerOptions.inMemory("expiry", InMemoryNetwork.create()).build());
    }

    @BeforeEach
    void removeARule() throws Exception {
        node.cluster().createBucket("reports");
        runBriefly(ExpiryRule.files("tmp/", Duration.ofDays(1)));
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

    private String proposal() throws KeplerException {
        return settings().notes().getOrDefault(PROPOSAL, "");
    }

    private void ageProposal() throws KeplerException {
        String old = proposal().replaceFirst("^\\S+", "0");
        node.cluster().changeBucket("reports", settings -> settings.withNote(PROPOSAL, old));
    }

    @Test
    void aStartSetsTheRuleThatAnEarlierOneHasProposed() throws Exception {
        runBriefly(EXPORTS);
        ageProposal();

        runBriefly(EXPORTS);

        assertThat(settings().expiry()).containsExactly(EXPORTS);
    }

    @Test
    void aStartLeavesAYoungProposalAsItIs() throws Exception {
        runBriefly(EXPORTS);
        String first = proposal();

        runBriefly(EXPORTS);

        assertThat(proposal()).isNotEmpty().isEqualTo(first);
        assertThat(settings().expiry()).isEmpty();
    }

    @Test
    void aStartWithoutTheRuleErasesItsProposal() throws Exception {
        runBriefly(EXPORTS);
        ageProposal();

        runBriefly();

        assertThat(proposal()).isEmpty();
    }

    @Test
    void aRunningInstanceSetsTheRuleThatItHasProposed() throws Exception {
        try (Provisioning instance = new Provisioning(Duration.ofMillis(10))) {
            start(instance, EXPORTS);

            await().atMost(PATIENCE).until(() -> settings().expiry().contains(EXPORTS));
        }
    }
}
