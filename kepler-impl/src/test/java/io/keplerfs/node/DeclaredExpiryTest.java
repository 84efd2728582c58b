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

    private static DeclaredExpiry job(ExpiryRule... rules) {
        return new DeclaredExpiry("job", List.of(rules));
    }

    @Test
    void aStartRemovesOnlyTheRulesOfItsApplication() {
        BucketSettings set = shop(SHORT).applyTo(BucketSettings.DEFAULTS);

        assertThat(shop().applyTo(set).notes()).containsOnlyKeys("kepler.expiry-of:shop/former");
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

    private static BucketSettings after(DeclaredExpiry... starts) {
        BucketSettings settings = BucketSettings.DEFAULTS;
        for (DeclaredExpiry start : starts) {
            settings = start.applyTo(settings);
        }
        return settings;
    }

    @Test
    void noNumberOfOldStartsBringsARuleBack() {
        BucketSettings restarted = after(shop(SHORT, LOGS), shop(LONG), shop(SHORT, LOGS));

        assertThat(shop(SHORT, LOGS).applyTo(restarted)).isEqualTo(restarted);
        assertThat(shop(SHORT, LOGS).withheldIn(restarted)).containsExactly(SHORT, LOGS);
    }

    @Test
    void aRuleThatWasFirstShortenedAndThenRemovedStaysAway() {
        assertThat(after(shop(LONG), shop(SHORT), shop(), shop(LONG)).expiry()).isEmpty();
    }

    @Test
    void aRuleThatAnOperatorHasClearedBeforeTheDeployStaysAway() {
        BucketSettings deployed = shop().applyTo(after(shop(SHORT)).withExpiryRules(List.of()));

        assertThat(shop(SHORT).applyTo(deployed).expiry()).isEmpty();
    }

    @Test
    void aRollbackLengthensARule() {
        assertThat(after(shop(LONG), shop(SHORT, LOGS), shop(LONG)).expiry()).containsExactly(LONG);
    }

    @Test
    void aFormerRuleThatSomebodyHasSetAgainBelongsToTheApplication() {
        BucketSettings wanted = after(shop(SHORT), shop(LONG)).withExpiry(SHORT);
        BucketSettings started = shop(SHORT).applyTo(wanted);

        assertThat(shop(SHORT).withheldIn(wanted)).isEmpty();
        assertThat(started.expiry()).containsExactly(SHORT);
        assertThat(shop().applyTo(started).expiry()).isEmpty();
        assertThat(shop().applyTo(wanted).expiry()).isEmpty();
    }

    @Test
    void aWithheldRuleThatSomebodyHasSetGoesWithItsProperty() {
        BucketSettings wanted = after(shop(SHORT), shop(), shop(SHORT)).withExpiry(SHORT);

        assertThat(shop().applyTo(wanted).expiry()).isEmpty();
    }

    @Test
    void aRuleThatHasPassedToAnotherApplicationOrToCodeStays() {
        BucketSettings removed = after(shop(SHORT), shop());

        assertThat(shop().applyTo(job(SHORT).applyTo(removed)).expiry()).containsExactly(SHORT);
        assertThat(shop().applyTo(removed.withExpiry(SHORT)).expiry()).containsExactly(SHORT);
    }

    @Test
    void aRuleThatTwoApplicationsHaveLengthenedStaysLong() {
        assertThat(after(shop(SHORT), job(SHORT), shop(LONG), job(LONG), job(SHORT))
                        .expiry())
                .containsExactly(LONG);
    }

    @Test
    void aBackupKeepsTheFormerRules() {
        BucketSettings saved = RestorePlan.portable(after(shop(SHORT), shop()));

        assertThat(shop(SHORT).applyTo(saved).expiry()).isEmpty();
    }

    @Test
    void theStoredNoteOfAProposalDoesNoHarm() {
        BucketSettings stored = after(shop(SHORT)).withNote("kepler.expiry-of:shop/proposal", "0 expiry/1");

        assertThat(shop(LOGS).applyTo(stored).expiry()).containsExactly(LOGS);
    }
}
