package io.keplerfs.gateway.web;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class JoinBudgetTest {
    @Test
    void runningJoinsOfOneKeyLeaveRoomForOthers() {
        JoinBudget budget = new JoinBudget();
        CompletableFuture<String> running = new CompletableFuture<>();
        budget.run("greedy", 2 << 20, () -> running);

        assertThat(budget.run("greedy", 0, () -> running)).isCompletedExceptionally();
        assertThat(budget.run("other", 0, () -> running)).isNotDone();
        running.complete("ended");
        assertThat(budget.run("greedy", 2 << 20, () -> running)).isCompletedWithValue("ended");
    }
}
