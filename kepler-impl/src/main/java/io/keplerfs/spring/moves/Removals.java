package io.keplerfs.spring.moves;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Decides whether rows have lost their old content because users removed their files through an old instance. Then their keys must go too.
 * But an operator who frees the old space looks the same in each single row, and those keys must stay. Confined to the thread of its move.
 */
final class Removals {
    /** Users do not remove more during a rollout. */
    static final int MOST = 100;

    /** A job that clears the old content would have reached further rows in this time. */
    private static final Duration STEADY = Duration.ofMinutes(5);

    enum Verdict {
        WAIT,
        FOLLOW,
        DOUBT
    }

    private final Supplier<Instant> clock;
    private Set<Long> last = Set.of();
    private Instant since = Instant.MIN;

    Removals(Supplier<Instant> clock) {
        this.clock = clock;
    }

    /**
     * Takes the findings of a whole pass.
     *
     * @param intact the number of rows with a key that still have their old content
     */
    Verdict judge(List<MoveRow> emptied, long intact) {
        Set<Long> rows = emptied.stream().map(MoveRow::hashWithKey).collect(Collectors.toSet());
        boolean isSteady = rows.equals(last) && clock.get().isAfter(since.plus(STEADY));
        if (!rows.equals(last)) {
            last = rows;
            since = clock.get();
        }
        if (rows.size() > Math.min(MOST, intact)) {
            return Verdict.DOUBT;
        }
        return isSteady ? Verdict.FOLLOW : Verdict.WAIT;
    }
}
