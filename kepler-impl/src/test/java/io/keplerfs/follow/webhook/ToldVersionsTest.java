package io.keplerfs.follow.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Which changes a webhook leaves out, by the text that it has stored. */
class ToldVersionsTest {
    private static final ToldVersions NEW = ToldVersions.parse("", Instant.ofEpochSecond(100));

    private static Change change(long id, long sinceSeconds, boolean edited) {
        return new Change(
                "a",
                new VersionId(new UUID(0, id)),
                false,
                "",
                Optional.of(Instant.ofEpochSecond(sinceSeconds)),
                edited);
    }

    private static ToldVersions after(Optional<Instant> caughtUpAt, Change delivered) {
        ChangePage page = new ChangePage(List.of(delivered), "", caughtUpAt.isEmpty(), caughtUpAt);
        return ToldVersions.parse(NEW.after(page, page.changes()).toText(), Instant.EPOCH);
    }

    @Test
    void onlyAnEditIsJudgedByItsTime() {
        ToldVersions told = after(Optional.of(Instant.ofEpochSecond(1000)), change(1, 990, false));

        assertThat(told.toText()).isEqualTo("AAAAAAAOV+AAAAAAAA8bMAAAAAAAAAAB");
        assertThat(told.has(change(1, 990, true))).isTrue();
        assertThat(told.has(change(2, 900, true))).isTrue();
        assertThat(told.has(change(2, 900, false)))
                .as("a put that commits late")
                .isFalse();
        assertThat(told.has(change(3, 995, true)))
                .as("a put on its way during the scan")
                .isFalse();
        assertThat(told.has(change(1, 999, true))).as("a version that is back").isFalse();
    }

    @Test
    void aFollowerThatLagsOwesTheEventOfAFileThatWasEditedMeanwhile() {
        ToldVersions told = after(Optional.empty(), change(1, 990, false));

        assertThat(told.has(change(2, 200, true))).isFalse();
        assertThat(told.has(change(3, 99, true))).isTrue();
    }
}
