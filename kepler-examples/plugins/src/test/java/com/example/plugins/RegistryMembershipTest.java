package com.example.plugins;

import io.keplerfs.spi.Membership;
import io.keplerfs.spi.contract.MembershipContract;
import org.junit.jupiter.api.AutoClose;

class RegistryMembershipTest extends MembershipContract {
    @AutoClose
    private final TestDatabase database = new TestDatabase();

    @Override
    protected Membership newMembership() {
        return new RegistryMembership(database.pool);
    }
}
