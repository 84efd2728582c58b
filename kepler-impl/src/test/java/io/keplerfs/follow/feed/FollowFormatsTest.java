package io.keplerfs.follow.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Resources;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.admin.FollowerStatus.Kind;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Reads the committed sample of each stored format, and writes it again. A sample never changes. */
class FollowFormatsTest {
    private static final FollowRule MIRROR = FollowRule.mirror(
            "offsite", 1767225600000L, MirrorOptions.defaults().withDeletes(false));

    private static byte[] sample(String name) throws IOException {
        return Resources.toByteArray(Resources.getResource("follow/" + name + ".json"));
    }

    @Test
    void rules() throws IOException {
        BucketSettings stored =
                BucketSettings.DEFAULTS.withNote(ReservedNotes.FOLLOWERS, new String(sample("rules-1"), UTF_8).strip());
        FollowRule hook = new FollowRule(
                "hook",
                Kind.WEBHOOK,
                1767225600001L,
                Optional.of("AQID"),
                true,
                2,
                Map.of("0.events", "s3:ObjectCreated:*", "0.id", "new"));

        assertThat(FollowRule.allIn(stored)).containsExactly(hook, MIRROR);
        assertThat(hook.addTo(MIRROR.addTo(BucketSettings.DEFAULTS))).isEqualTo(stored);
    }

    @Test
    void state() throws IOException {
        FollowerState state = FollowerState.fromBytes(sample("state-1")).orElseThrow();

        assertThat(state.isOf(
                        new BucketInfo("box", Instant.ofEpochMilli(1767225500000L), BucketSettings.DEFAULTS), MIRROR))
                .isTrue();
        assertThat(state.cursor).hasValue("AQID");
        assertThat(state.completeMillis()).hasValue(1767225700000L);
        assertThat(state.toBytes()).isEqualTo(sample("state-1"));
    }

    @Test
    void failedChanges() throws IOException {
        FailedChanges failed = FailedChanges.fromBytes(sample("failed-1")).orElseThrow();

        assertThat(failed.changes())
                .containsExactly(new Change(
                        "a.jpg",
                        VersionId.parse("0195000000007000800000000000002a"),
                        true,
                        "",
                        Optional.empty(),
                        false));
        assertThat(failed.toBytes()).isEqualTo(sample("failed-1"));
    }
}
