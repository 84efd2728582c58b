package io.keplerfs.files.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.value.ChangeFunction.Write;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DeleteFindingsTest {
    private static final VersionId DELETE = VersionId.notBefore(1, 1);
    private static final RegisterValue FILE = after(RegisterValue.NONE, VersionId.notBefore(1, 2), false);
    private static final RegisterValue TOMBSTONE = after(FILE, VersionId.notBefore(1, 3), true);

    private final DeleteFindings findings = new DeleteFindings();
    private boolean triedElsewhere;

    private static RegisterValue after(RegisterValue base, VersionId id, boolean tombstone) {
        return base.successor(id, base.time() + 1, new Write(new byte[0], tombstone));
    }

    /** What the delete tells if it was built on this value, and so many puts have followed. */
    private Optional<Boolean> existed(RegisterValue base, int laterPuts) {
        RegisterValue current = after(base, DELETE, true);
        for (int put = 0; put < laterPuts; put++) {
            current = after(current, VersionId.notBefore(2, put), false);
        }
        return findings.existed(DELETE, current, triedElsewhere);
    }

    @Test
    void theAttemptThatHappenedCountsAndNotTheLastOne() {
        findings.attempted(RegisterValue.NONE, false);
        findings.attempted(FILE, true);
        findings.attempted(TOMBSTONE, false);

        assertThat(existed(FILE, 0)).contains(true);
        assertThat(existed(RegisterValue.NONE, 3)).contains(false);
        assertThat(existed(FILE, RegisterValue.MAX_ANCESTORS - 1)).contains(true);
    }

    @Test
    void anAttemptOfAnotherNodeOnAnotherValueLeavesTheResultUnknown() {
        findings.attempted(TOMBSTONE, false);

        assertThat(existed(FILE, 0)).isEmpty();
    }

    @Test
    void noAttemptCountsIfAnotherNodeHasTriedAndTheAncestorsEndTooSoon() {
        triedElsewhere = true;
        findings.attempted(TOMBSTONE, false);

        assertThat(existed(FILE, RegisterValue.MAX_ANCESTORS)).isEmpty();
    }

    @Test
    void theLastAttemptCountsIfTheAncestorsEndTooSoon() {
        findings.attempted(FILE, true);

        assertThat(existed(FILE, RegisterValue.MAX_ANCESTORS)).contains(true);
        assertThat(existed(FILE, RegisterValue.MAX_ANCESTORS + 1)).contains(true);
    }
}
