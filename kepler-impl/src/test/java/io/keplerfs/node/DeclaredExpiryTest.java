package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryRule;
import io.keplerfs.restore.RestorePlan;
import java.time.Duration;
import java.util.List;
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

        assertThat(shop().applyTo(set)).isEqualTo(BucketSettings.DEFAULTS);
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
    void aRestartWithOldPropertiesBringsNoRuleBackForGood() {
        DeclaredExpiry old = shop(SHORT, LOGS);
        DeclaredExpiry next = shop(LONG);
        BucketSettings before = old.applyTo(BucketSettings.DEFAULTS);
        BucketSettings restarted = old.applyTo(next.applyTo(before));

        assertThat(next.endAgain(next.stricterIn(before), restarted).expiry()).containsExactly(LONG);
    }

    @Test
    void aRunningInstanceMakesNothingExpireEarlier() {
        DeclaredExpiry old = shop(LONG);
        DeclaredExpiry next = shop(SHORT, LOGS);
        BucketSettings before = old.applyTo(BucketSettings.DEFAULTS);
        BucketSettings rolledBack = old.applyTo(next.applyTo(before));

        assertThat(next.endAgain(next.stricterIn(before), rolledBack).expiry()).containsExactly(LONG);
    }
}
