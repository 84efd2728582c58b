package io.keplerfs.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

class UpgradeStepsTest {
    private static final String CHANGELOG = """
            ## 2.0
            `ABOVE` is no step.
            ### Upgrade steps
            - **`ZONE` and `kepler put --fast` are gone.** Use `kepler put` **without `ABOVE`.**
            ### Fixed
            - **`WEIGHT` works.**
            ## 1.0
            ### Upgrade steps
            - **`SEEDS` is gone.**
            """;

    @Test
    void onlyTheWholeNameInTheTitleOfAStepSinceTheLastReleaseExcusesABreak() {
        Map<String, String> breaks = Map.of(
                "ZONE",
                "gone",
                "kepler put --fast",
                "gone",
                "kepler put",
                "gone",
                "ABOVE",
                "gone",
                "WEIGHT",
                "gone",
                "SEEDS",
                "gone");

        assertThat(UpgradeSteps.since("1.0", CHANGELOG).unexcused(breaks))
                .containsExactlyInAnyOrder("`kepler put`: gone", "`ABOVE`: gone", "`WEIGHT`: gone", "`SEEDS`: gone");
    }

    @Test
    void aChangelogWithoutTheLastReleaseIsRefused() {
        assertThatThrownBy(() -> UpgradeSteps.since("1.1", CHANGELOG)).hasMessageContaining("## 1.1");
    }
}
