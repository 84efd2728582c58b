package io.keplerfs.files.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.files.context.TestCalls;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that many commits of inline files need bounded memory. */
class CommitShareTest {
    private static final int SMALL = 16 * 1024;
    private static final int MOST_COMMITS = NodeBudget.MOST_MEDIUM_COMMITS;

    private final SimLoop time = new SimLoop(1);
    private final SimProcess loop = new SimProcess(time, 0);
    private final NodeBudget budget = TestCalls.budget(100, 1);
    private final List<CommitShare> running = new ArrayList<>();

    private void commit(int times, int sizeBytes) {
        for (int i = 0; i < times; i++) {
            var unused = CommitShare.take(loop, budget, sizeBytes, false, Duration.ofMinutes(1))
                    .thenAccept(running::add);
        }
    }

    private void release(int index) {
        running.get(index).release();
        time.runUntil(() -> false, Duration.ofSeconds(1));
    }

    @Test
    void mediumFilesWaitForTheirTurnAndSmallOnesPassThem() {
        commit(MOST_COMMITS + 5, SMALL + 1);
        assertThat(running).hasSize(MOST_COMMITS);

        commit(1, SMALL);
        assertThat(running).hasSize(MOST_COMMITS + 1);

        release(0);
        assertThat(running).hasSize(MOST_COMMITS + 2);
    }

    @Test
    void commitsOfLargeFilesHoldNoMoreBytesThanThoseOfMediumOnes() {
        commit(MOST_COMMITS, 16 * SMALL);

        assertThat(running).hasSize(MOST_COMMITS / 4);
    }

    @Test
    void onlySoManyCommitsReadValuesOfUnknownSize() {
        for (int i = 0; i < 200; i++) {
            var unused = CommitShare.take(loop, budget, 0, true, Duration.ofMinutes(1))
                    .thenAccept(running::add);
        }
        assertThat(running).hasSize(128);

        release(0);
        assertThat(running).hasSize(129);
    }

    @Test
    void aShareGrowsOnlyIntoFreeUnitsAndNotAfterItsEnd() {
        commit(MOST_COMMITS - 1, SMALL + 1);

        assertThat(running.get(0).tryCover(8 * SMALL)).isTrue();
        assertThat(running.get(1).tryCover(8 * SMALL)).isFalse();
        release(0);
        assertThat(running.get(0).tryCover(8 * SMALL)).isFalse();
        assertThat(running.get(1).tryCover(12 * SMALL)).isTrue();
    }
}
