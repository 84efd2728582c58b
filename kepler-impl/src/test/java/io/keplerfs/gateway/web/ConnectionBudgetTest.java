package io.keplerfs.gateway.web;

import static io.keplerfs.gateway.web.ConnectionBudget.NOT_WAITING;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.gateway.web.ConnectionBudget.Account;
import io.keplerfs.gateway.web.ConnectionBudget.Need;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConnectionBudgetTest {
    private static final int BYTES = 1_000_000;

    private long nanos;
    private final ConnectionBudget budget = new ConnectionBudget(BYTES, 1000, () -> nanos);
    private final List<Account> accounts = new ArrayList<>();

    @Test
    void strangersGetHalfAndTheOldestGoesFirst() {
        flood("proxy", 1, 501);

        assertThat(accounts).filteredOn(account -> !account.isOpen()).containsExactly(accounts.get(0));
        assertThat(budget.usedBytes()).isEqualTo(BYTES / 2);
    }

    @Test
    void aFloodSparesOtherAddressesSmallerHeadsAndRunningRequests() {
        Account other = stranger("other", 1000);
        Account small = stranger("flood", 1000);
        Account running = open();
        budget.charge(running, "app", 100_000, nanos);

        flood("flood", 50_000, 1000);

        assertThat(List.of(other, small, running)).allMatch(Account::isOpen);
    }

    @Test
    void strangersWithManyAddressesDoNotKeepTheClientsOfAProxyOut() {
        for (int i = 0; i < 500; i++) {
            stranger("address-" + i, 1000);
        }
        flood("proxy", 1000, 10);

        assertThat(accounts.subList(500, 510)).allMatch(Account::isOpen);
    }

    @Test
    void oneCallerLeavesRoomForItsSmallRequestsAndForOtherCallers() {
        assertThat(fill("greedy", Need.TRANSFER)).isEqualTo(70);
        assertThat(fill("greedy", Need.REQUEST)).isEqualTo(7);
        assertThat(fill("other", Need.TRANSFER)).isEqualTo(8);
        assertThat(accounts).as("nobody has stalled").allMatch(Account::isOpen);

        flood("flood", 1000, 1000);
        assertThat(budget.usedBytes()).isLessThanOrEqualTo(BYTES);
    }

    @Test
    void slowBodiesLeaveRoomForRequestsThatEndAtOnce() {
        Account account = open();

        assertThat(budget.charge(open(), "app", 750_000, nanos)).isTrue();
        assertThat(budget.charge(account, "app", 10_000, nanos)).isFalse();
        budget.close(account);
        assertThat(budget.charge(open(), "app", 10_000, NOT_WAITING)).isTrue();
    }

    @Test
    void aRequestEvictsOnlyClientsThatHaveStalled() {
        Account served = open();
        Account slow = open();
        budget.charge(served, "app", 300_000, NOT_WAITING);
        budget.charge(slow, "app", 300_000, nanos);
        assertThat(budget.reserve(open(), "app", 200_000, Need.TRANSFER)).isFalse();

        nanos += ConnectionBudget.STALL.toNanos();

        assertThat(budget.reserve(open(), "app", 200_000, Need.TRANSFER)).isTrue();
        assertThat(accounts).filteredOn(account -> !account.isOpen()).containsExactly(slow);
    }

    @Test
    void evictedConnectionsCongestUntilTheyHaveClosed() {
        flood("flood", 100_000, 10);
        assertThat(budget.isCongested()).isTrue();

        accounts.forEach(budget::close);

        assertThat(budget.isCongested()).isFalse();
        assertThat(budget.usedBytes()).isZero();
    }

    private int fill(String caller, Need need) {
        int admitted = 0;
        while (admitted < 1000 && budget.reserve(open(), caller, 10_000, need)) {
            admitted++;
        }
        budget.close(accounts.remove(accounts.size() - 1));
        return admitted;
    }

    private void flood(String address, int bytes, int count) {
        for (int i = 0; i < count; i++) {
            stranger(address, bytes);
        }
    }

    private Account stranger(String address, int bytes) {
        Account account = open();
        nanos += 10_000_000;
        budget.chargeStranger(account, address, bytes, nanos);
        return account;
    }

    private Account open() {
        Account account = budget.open(() -> {});
        accounts.add(account);
        return account;
    }
}
