package io.keplerfs.backend.swim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.values.MemberState;
import java.util.List;
import org.junit.jupiter.api.Test;

class BroadcastQueueTest {
    private static final int AMPLE = 1400;

    private final BroadcastQueue broadcasts = new BroadcastQueue();

    @Test
    void aClaimIsSentFourTimesPerDecadeOfMembersAndRemoved() {
        broadcasts.tell(Claim.of(NumberedMembers.member(1)));

        int sent = 0;
        while (!broadcasts.take(AMPLE, 100, NumberedMembers.id(9)).isEmpty()) {
            sent++;
        }

        assertThat(sent).isEqualTo(4 * 3);
        assertThat(broadcasts.isEmpty()).isTrue();
    }

    @Test
    void theLeastSentClaimGoesFirstAndOfThoseTheNewest() {
        broadcasts.tell(Claim.of(NumberedMembers.member(1)));
        broadcasts.take(AMPLE, 10, NumberedMembers.id(9));
        broadcasts.tell(Claim.of(NumberedMembers.member(2)));
        broadcasts.tell(Claim.of(NumberedMembers.member(3)));

        int one = GossipCodec.claimBytes(Claim.of(NumberedMembers.member(1)));
        assertThat(broadcasts.take(2 * one, 10, NumberedMembers.id(9)))
                .containsExactly(Claim.of(NumberedMembers.member(3)), Claim.of(NumberedMembers.member(2)));
        assertThat(broadcasts.take(one - 1, 10, NumberedMembers.id(9))).isEmpty();
    }

    @Test
    void aNewerClaimAboutAMemberReplacesTheOlder() {
        broadcasts.tell(Claim.of(NumberedMembers.member(1)));
        Claim newer = NumberedMembers.accusation(1, MemberState.SUSPECT, 1, 2);
        broadcasts.tell(newer);

        assertThat(broadcasts.take(AMPLE, 10, NumberedMembers.id(9))).isEqualTo(List.of(newer));
    }

    @Test
    void aMemberGetsNoClaimAboutItself() {
        broadcasts.tell(Claim.of(NumberedMembers.member(1)));

        assertThat(broadcasts.take(AMPLE, 10, NumberedMembers.id(1))).isEmpty();
        assertThat(broadcasts.take(AMPLE, 10, NumberedMembers.id(2))).hasSize(1);
    }

    @Test
    void aClaimAboutTheOnlyOtherMemberDoesNotWaitForEver() {
        broadcasts.tell(Claim.of(NumberedMembers.member(1)));

        for (int packets = 0; packets < 4; packets++) {
            assertThat(broadcasts.take(AMPLE, 2, NumberedMembers.id(1))).isEmpty();
        }

        assertThat(broadcasts.isEmpty()).isTrue();
    }
}
