package io.keplerfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ExpiryRuleTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final BucketSettings NONE = BucketSettings.DEFAULTS;

    /** The recorded sample of the format. */
    private static final String NOTE =
            "expiry/1 old-versions:2592000: files:3600:a+b%3A%2B%C3%BC%2F uploads:60:a+b%3A%2B%C3%BC%2F";

    private static final List<ExpiryRule> RULES = List.of(
            ExpiryRule.oldVersions("", Duration.ofDays(30)),
            ExpiryRule.files("a b:+ü/", HOUR),
            ExpiryRule.uploads("a b:+ü/", Duration.ofMinutes(1)));

    @Test
    void theRecordedNoteIsReadAndWritten() {
        assertThat(NONE.withNote("kepler.expiry", NOTE).expiry()).isEqualTo(RULES);
        assertThat(NONE.withExpiryRules(RULES).notes()).containsEntry("kepler.expiry", NOTE);
    }

    @Test
    void aNoteThatIsNotWhollyUnderstoodDeletesNothing() {
        for (String note : List.of(
                "yes",
                NOTE + " tags:60:x",
                NOTE.replace("/1", "/12"),
                "expiry/1 files:0:",
                "expiry/1 files:60:%",
                "expiry/1 files:60")) {
            assertThat(NONE.withNote("kepler.expiry", note).expiry()).as(note).isEmpty();
        }
    }

    @Test
    void aRuleReplacesOnlyThatOfItsPrefixAndKind() {
        BucketSettings running = NONE.withExpiry("a", HOUR).withNote("kepler.expiry-round", "1 2");
        ExpiryRule uploads = ExpiryRule.uploads("a", HOUR);

        assertThat(running.withExpiry("a", HOUR)).isEqualTo(running);
        assertThat(running.withExpiry(uploads)
                        .withExpiry("a", Duration.ofDays(2))
                        .expiry())
                .containsExactly(ExpiryRule.files("a", Duration.ofDays(2)), uploads);
        assertThat(running.withoutExpiry("a", ExpiryRule.Kind.FILES)).isEqualTo(NONE);
    }

    @Test
    void badRulesAreRefused() {
        assertThatThrownBy(() -> ExpiryRule.files("", Duration.ofSeconds(59))).hasMessageContaining("1 minute");
        assertThatThrownBy(() -> ExpiryRule.files("", Duration.ofSeconds(Long.MAX_VALUE)))
                .hasMessageContaining("1 minute");
        assertThatThrownBy(() -> ExpiryRule.files("\ud800", HOUR)).hasMessageContaining("Unicode");
        assertThatThrownBy(() -> NONE.withExpiryRules(List.of(RULES.get(0), RULES.get(0))))
                .hasMessageContaining("two");
        assertThatThrownBy(() -> NONE.withNote("kepler.expiry", "mine").withExpiry("", HOUR))
                .hasMessageContaining("of its own");
    }
}
