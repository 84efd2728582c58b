package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryRule;
import io.keplerfs.restore.RestorePlan;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Instances with different properties start on one bucket. */
@NullMarked
class DeclaredExpiryTest {
    private static final ExpiryRule SHORT = ExpiryRule.files("tmp/", Duration.ofHours(2));
    private static final ExpiryRule LONG = ExpiryRule.files("tmp/", Duration.ofDays(30));
    private static final ExpiryRule LOGS = ExpiryRule.files("logs/", Duration.ofDays(1));

    private static DeclaredExpiry shop(ExpiryRule... rules) {
        return new DeclaredExpiry("shop", List.of(rules));
    }

    @Test
    void aStartRemovesOnlyTheRulesOfItsApplication() {
        BucketSettings set = shop(SHORT).applyTo(BucketSettings.DEFAULTS);

        assertThat(shop().applyTo(set).notes()).containsOnlyKeys("kepler.expiry-of:shop/proposal");
        assertThat(new DeclaredExpiry("job", List.of()).applyTo(set)).isEqualTo(set);
        assertThat(shop().applyTo(set.withExpiry(LONG)).expiry()).containsExactly(LONG);
    }

    @Test
    void aRenamedApplicationStillRemovesItsRule() {
        BucketSettings renamed =
                shop(SHORT).applyTo(new DeclaredExpiry("com.shop", List.of(SHORT)).applyTo(BucketSettings.DEFAULTS));

        assertThat(shop().applyTo(renamed).expiry()).isEmpty();
    }

    @Test
    void aRuleFromABackupStillBelongsToItsApplication() {
        BucketSettings saved = RestorePlan.portable(shop(SHORT).applyTo(BucketSettings.DEFAULTS));

        assertThat(shop().applyTo(saved).expiry()).isEmpty();
    }

    @Test
    void aRestoreTakesTheRulesOfAStartForNoDecisionOfAnOperator() {
        BucketSettings started = RestorePlan.portable(shop(SHORT).applyTo(BucketSettings.DEFAULTS));

        assertThat(started.notes().keySet()).hasSize(2).allMatch(RestorePlan::isOfCreation);
    }

    @Test
    void aRestartWithOldPropertiesSetsNoRuleThatALaterDeployHasEnded() {
        DeclaredExpiry old = shop(SHORT, LOGS);
        BucketSettings deployed = shop(LONG).applyTo(old.applyTo(BucketSettings.DEFAULTS));

        assertThat(old.applyTo(deployed).expiry()).containsExactly(LONG);
    }

    /** Lets the running instances look in turn, and returns the settings after each look. */
    private static List<BucketSettings> watch(BucketSettings first, int rounds, DeclaredExpiry... running) {
        List<ExpiryWatch> watches = Stream.of(running).map(ExpiryWatch::new).toList();
        List<BucketSettings> states = new ArrayList<>(List.of(first));
        for (int round = 0; round < rounds; round++) {
            for (ExpiryWatch watch : watches) {
                states.add(watch.look(last(states), Instant.EPOCH.plusSeconds(states.size()))
                        .apply(last(states)));
            }
        }
        return states;
    }

    private static BucketSettings last(List<BucketSettings> states) {
        return states.get(states.size() - 1);
    }

    private static BucketSettings start(DeclaredExpiry instance, BucketSettings settings) {
        return instance.start(Instant.EPOCH, settings);
    }

    @Test
    void anEndedRuleReturnsOnlyWhenNoInstanceWithoutItRuns() {
        DeclaredExpiry old = shop(SHORT, LOGS);
        DeclaredExpiry next = shop(LONG);
        BucketSettings restarted = start(old, start(next, start(old, BucketSettings.DEFAULTS)));

        List<BucketSettings> together = watch(restarted, 1000, old, old, next);
        assertThat(together).allSatisfy(one -> assertThat(one.expiry()).containsExactly(LONG));

        List<BucketSettings> rolledBack = watch(last(together), 2 * ExpiryWatch.LOOKS + 2, old, old);
        assertThat(last(rolledBack).expiry()).containsExactlyInAnyOrder(SHORT, LOGS);
    }

    @Test
    void anAddedRuleThatAnOldInstanceHasRemovedReturnsWithoutAStart() {
        BucketSettings restarted = start(shop(), start(shop(LOGS), BucketSettings.DEFAULTS));

        assertThat(last(watch(restarted, 2 * ExpiryWatch.LOOKS + 2, shop(LOGS))).expiry())
                .containsExactly(LOGS);
    }

    @Test
    void aRuleThatWasSetWhileAnInstanceCouldNotObjectEndsAgain() {
        BucketSettings proposed = start(shop(SHORT), start(shop(LONG), start(shop(SHORT), BucketSettings.DEFAULTS)));
        BucketSettings set = last(watch(proposed, ExpiryWatch.LOOKS + 1, shop(SHORT)));
        assertThat(set.expiry()).containsExactly(SHORT);

        assertThat(last(watch(set, 1, shop(LONG))).expiry()).containsExactly(LONG);
    }

    @Test
    void aRunningInstanceLeavesWhatAnOperatorHasRemoved() {
        BucketSettings cleared =
                start(shop(LONG), start(shop(SHORT), BucketSettings.DEFAULTS)).withExpiryRules(List.of());

        assertThat(watch(cleared, 100, shop(LONG))).containsOnly(cleared);
    }

    @Test
    void aRunningInstanceMakesNothingExpireEarlierWhileAMilderOneRuns() {
        DeclaredExpiry old = shop(LONG);
        DeclaredExpiry next = shop(SHORT, LOGS);
        BucketSettings rolledBack = start(old, start(next, start(old, BucketSettings.DEFAULTS)));

        assertThat(watch(rolledBack, 100, next, old))
                .allSatisfy(one -> assertThat(one.expiry()).containsExactly(LONG));
    }
}
