package io.keplerfs.backend.swim;

import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;

/**
 * What one node says about the state of a member. Gossip consists of claims.
 *
 * <p>Of two claims about one member the higher incarnation wins. Only the member itself raises its incarnation, so it always
 * has the last word. Within one incarnation LEFT beats DEAD, DEAD beats SUSPECT, and SUSPECT beats ALIVE.
 *
 * @param member the member and its claimed state
 * @param by the accuser if the state is SUSPECT or DEAD, otherwise the member itself
 * @param ageMinutes minutes since the member died, as the sender knows it; 0 if it is not dead
 */
record Claim(MemberInfo member, NodeId by, int ageMinutes) {
    Claim(MemberInfo member, NodeId by) {
        this(member, by, 0);
    }

    static Claim of(MemberInfo self) {
        return new Claim(self, self.id());
    }

    static boolean isAccusation(MemberState state) {
        return state == MemberState.SUSPECT || state == MemberState.DEAD;
    }

    boolean isAccusation() {
        return isAccusation(member.state());
    }

    /** Returns whether this claim replaces what is known. */
    boolean overrides(MemberInfo known) {
        return overrides(known.state(), known.incarnation(), member.state(), member.incarnation());
    }

    /** The constants of MemberState are declared in the order of strength. */
    static boolean overrides(MemberState known, long knownIncarnation, MemberState claimed, long claimedIncarnation) {
        return claimedIncarnation > knownIncarnation
                || (claimedIncarnation == knownIncarnation && claimed.compareTo(known) > 0);
    }
}
