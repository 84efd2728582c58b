package io.keplerfs.files.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.values.VersionId;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VersionFindingsTest {
    private static final VersionId OWN = VersionId.notBefore(1, 1);
    private static final VersionId LATER = VersionId.notBefore(2, 2);

    private final VersionFindings findings = new VersionFindings(OWN);

    private static StoredVersion version(VersionId id, boolean versioned) {
        return new StoredVersion(id, versioned, Manifest.standIn(id, new WriteTime(0, 0, false)));
    }

    private static RegisterValue valueOf(StoredVersion... versions) {
        VersionId write = versions[0].id();
        byte[] payload = HistoryFormat.toBytes(new History(List.of(versions)), write, 0);
        return RegisterValue.first(write, 1, new ChangeFunction.Write(payload, false, 0));
    }

    /** Only a minority had accepted the first attempt, and the versioning has changed before the one that was committed. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theCommittedValueCountsMoreThanAnAttemptThatWasSeenBefore(boolean isVersioned) {
        findings.stored(new History(List.of(version(OWN, !isVersioned))));

        assertThat(findings.versioned(valueOf(version(OWN, isVersioned)))).contains(isVersioned);
        assertThat(findings.versioned(valueOf(version(LATER, true), version(OWN, isVersioned))))
                .contains(isVersioned);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theAttemptThatWasSeenCountsOnceItsVersionIsGone(boolean isVersioned) {
        findings.stored(new History(List.of(version(OWN, isVersioned))));

        assertThat(findings.versioned(valueOf(version(LATER, false)))).contains(isVersioned);
    }
}
