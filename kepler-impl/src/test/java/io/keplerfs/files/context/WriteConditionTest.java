package io.keplerfs.files.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.inner.Trait;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WriteConditionTest {
    private static final VersionId SEEN = VersionId.notBefore(1, 1);

    @Test
    void theReleasedTagsKeepTheirMeaning() {
        assertThat(Trait.of(SEEN + "-moved")).isEqualTo(new Trait.Claim(SEEN.toString(), true));
        assertThat(Trait.of(SEEN + "-unclaimed")).isEqualTo(new Trait.Claim(SEEN.toString(), false));
        assertThat(Trait.of("nio-in-move")).isEqualTo(new Trait.InMove());
        assertThat(Trait.of("state-12")).isEqualTo(new Trait.State("12"));
        assertThat(WriteCondition.of(PutOptions.defaults().withIfNotTag(SEEN + "-moved"))
                        .unclaimedVersion())
                .contains(SEEN);
    }

    @ParameterizedTest
    @ValueSource(strings = {"red", "-moved", "not-yet-moved", "bag-unclaimed", "state-", "state-moved", "nio-in-move"})
    void anApplicationMayUseATagThatLooksLikeATrait(String tag) throws KeplerException {
        RegisterKey key = new RegisterKey("files", 0, "log");
        Manifest tagged = Manifest.standIn(SEEN, new WriteTime(1, 1, false)).withNotes(Notes.NONE.withTag(tag));
        Optional<StoredVersion> file = Optional.of(new StoredVersion(SEEN, false, tagged));
        PutOptions ifTag = PutOptions.defaults().withIfTag(tag);
        PutOptions contradiction = ifTag.withIfNotTag(tag);

        WriteCondition.of(ifTag).check(key, RegisterValue.NONE, file);
        WriteCondition never = WriteCondition.of(contradiction);
        assertThatThrownBy(() -> never.check(key, RegisterValue.NONE, file)).hasMessageContaining("its tag is " + tag);
        assertThat(never.required().map(Trait::tag)).contains(tag);
        assertThat(never.excluded().map(Trait::tag)).contains(tag);
        assertThat(never.unclaimedVersion()).isEmpty();
    }
}
