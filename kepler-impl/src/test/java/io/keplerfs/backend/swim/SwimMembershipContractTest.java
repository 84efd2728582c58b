package io.keplerfs.backend.swim;

import io.keplerfs.spi.Membership;
import io.keplerfs.spi.contract.MembershipContract;
import java.security.SecureRandom;
import java.util.Optional;
import org.junit.jupiter.api.Tag;

@Tag("long")
class SwimMembershipContractTest extends MembershipContract {
    @Override
    protected Membership newMembership() {
        return new SwimMembership(System::nanoTime, new SecureRandom(), Optional.empty());
    }
}
