package io.keplerfs.cluster.register.value;

import io.keplerfs.spi.Ballot;

/**
 * The range of ballots that one write may use. If the windows of two writes do not overlap, the writes are ordered without
 * any trust in clocks. When the write with the later window is done, a majority refuses every ballot of the earlier one.
 *
 * @param fromTime lowest {@link Ballot#time} in the window
 * @param belowTime first time after the window
 */
public record BallotWindow(long fromTime, long belowTime) {
    /** Contains every ballot. */
    public static final BallotWindow ANY = new BallotWindow(Long.MIN_VALUE, Long.MAX_VALUE);

    public static BallotWindow below(long time) {
        return new BallotWindow(Long.MIN_VALUE, time);
    }

    public static BallotWindow from(long time) {
        return new BallotWindow(time, Long.MAX_VALUE);
    }

    /** The ballots that are in both windows. */
    public BallotWindow and(BallotWindow other) {
        return new BallotWindow(Math.max(fromTime, other.fromTime), Math.min(belowTime, other.belowTime));
    }

    public boolean contains(Ballot ballot) {
        return ballot.time() >= fromTime && ballot.time() < belowTime;
    }

    public String describe(Ballot ballot) {
        return ballot.time() < fromTime
                ? "it is too early for this node's clock: " + ballot + " is below " + fromTime
                : "it took too long: " + ballot + " is not below " + belowTime
                        + ", and from then on other nodes may declare the write dead";
    }
}
