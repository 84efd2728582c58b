package io.keplerfs.follow.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.follow.targets.FollowClock;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ByteBudgetTest {
    private static final long LARGE_BYTES = 1L << 40;

    /** Fails where a thread would wait. */
    private static final class ImpatientClock implements FollowClock {
        @Override
        public long nanoTime() {
            return 0;
        }

        @Override
        public long clusterMillis() {
            return 0;
        }

        @Override
        public Instant wall() {
            return Instant.EPOCH;
        }

        @Override
        public void pause(Duration time) {
            throw new IllegalStateException("waits");
        }
    }

    private final ByteBudget budget = new ByteBudget();

    private ByteBudget.Share shareFor(long sizeBytes) throws InterruptedIOException {
        ByteBudget.Share share = budget.newShare(new ImpatientClock());
        share.makeRoomFor(sizeBytes);
        return share;
    }

    @Test
    void aNinthLargeFileWaitsAndASmallOneDoesNot() throws Exception {
        List<ByteBudget.Share> large = new ArrayList<>();
        while (large.size() < 8) {
            large.add(shareFor(LARGE_BYTES));
        }

        assertThatThrownBy(() -> shareFor(LARGE_BYTES)).hasMessage("waits");
        shareFor(4096).moved();
        assertThat(budget.moves()).isZero();

        large.get(0).close();
        shareFor(LARGE_BYTES).moved();
        assertThat(budget.moves()).isOne();
    }
}
