package io.keplerfs.backend.memory;

import io.keplerfs.spi.Membership;
import io.keplerfs.spi.contract.MembershipContract;
import io.keplerfs.values.MemberState;
import org.junit.jupiter.api.Tag;

@Tag("long")
class MemoryMembershipTest extends MembershipContract {
    private final MemoryNetwork network = MemoryNetworkTest.network();

    @Override
    protected Membership newMembership() {
        return network.newMembership();
    }

    /** A node of a test waits for no vote. Its empty cluster dissolves at the first greeting, which takes no time here. */
    @Override
    protected boolean foundsAloneWithoutSeeds() {
        return true;
    }

    /** As {@link io.keplerfs.InMemoryNetwork} promises: a closed node has left. */
    @Override
    protected MemberState afterSilence() {
        return MemberState.LEFT;
    }
}
