package io.keplerfs.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.spi.Ballot;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class HybridClockTest {
    private static final NodeId NODE = new NodeId(new UUID(0, 1));

    private final SimLoop loop = new SimLoop(1);
    private SimStore store = new SimStore(loop, NODE, 1_000_000, Set.of(), row -> {});
    private SimProcess process = new SimProcess(loop, 0);

    /** Opens the clock of a node that has founded a cluster. */
    private HybridClock open(long skewMillis) {
        process = new SimProcess(loop, skewMillis);
        HybridClock clock = opened();
        if (!process.time().isKnown()) {
            process.founding();
            clock.next();
            pass(Duration.ofMillis(5));
        }
        return clock;
    }

    private HybridClock opened() {
        CompletableFuture<HybridClock> opened = HybridClock.open(process, store, NODE);
        loop.runUntil(opened::isDone, Duration.ofSeconds(1));
        return opened.join();
    }

    private void crash() {
        process.kill();
        store = store.crash();
    }

    private void pass(Duration time) {
        loop.runUntil(() -> false, time);
    }

    private static long millisOf(Ballot ballot) {
        return HybridClock.upperBoundMillis(ballot.time());
    }

    @Test
    void ballotsRiseWithTheTime() {
        HybridClock clock = open(0);
        Ballot first = clock.next().orElseThrow();
        Ballot second = clock.next().orElseThrow();
        pass(Duration.ofMillis(100));
        Ballot third = clock.next().orElseThrow();

        assertThat(second).isGreaterThan(first);
        assertThat(first.node()).isEqualTo(NODE);
        assertThat(millisOf(third) - millisOf(first)).isEqualTo(100);
    }

    @Test
    void aRestartWithItsWallClockSetBackMakesNoBallotTwice() {
        Ballot before = open(0).next().orElseThrow();
        crash();
        Ballot after = open(-3_600_000).next().orElseThrow();

        assertThat(after).isGreaterThan(before);
    }

    @Test
    void manyQuickRestartsDoNotRunAwayFromTheWallClock() {
        for (int i = 0; i < 100; i++) {
            open(0).next();
            crash();
        }

        long ahead = millisOf(open(0).next().orElseThrow()) - process.wallMillis();
        assertThat(Duration.ofMillis(ahead)).isLessThan(Duration.ofMinutes(4));
    }

    @Test
    void aCleanEndGivesTheReservedTimeBack() {
        HybridClock clock = open(0);
        clock.next();
        CompletableFuture<Void> closed = clock.close();
        loop.runUntil(closed::isDone, Duration.ofSeconds(1));

        assertThat(clock.next()).isEmpty();
        crash();
        assertThat(millisOf(open(0).next().orElseThrow()) - process.wallMillis())
                .isLessThan(10);
    }

    @Test
    void anIdleNodeKeepsTimeReserved() {
        HybridClock clock = open(0);
        pass(Duration.ofHours(2));

        assertThat(millisOf(clock.next().orElseThrow())).isEqualTo(process.wallMillis());
    }

    @Test
    void noBallotIsMadeAboveTheReservedTimeBeforeMoreIsReserved() {
        HybridClock clock = open(0);
        long ahead = process.wallMillis() + 600_000 << 16;
        clock.observe(ahead);

        assertThat(clock.next()).isEmpty();
        pass(Duration.ofMillis(5));
        Optional<Ballot> later = clock.next();
        assertThat(later).isPresent();
        assertThat(later.get().time()).isGreaterThan(ahead);
    }

    @Test
    void aWallClockThatJumpsByYearsWhileTheNodeRunsChangesNoBallot() {
        HybridClock clock = open(0);
        Ballot first = clock.next().orElseThrow();
        for (long days : new long[] {3_650, -3_650}) {
            process.setSkew(Duration.ofDays(days).toMillis());
            pass(Duration.ofSeconds(1));
        }

        assertThat(millisOf(clock.next().orElseThrow()) - millisOf(first)).isEqualTo(2_000);
    }

    @Test
    void restartsWithAWallClockYearsAheadMoveTheTimeByHoursOnly() {
        Ballot first = open(0).next().orElseThrow();
        for (int i = 0; i < 10; i++) {
            crash();
            open(Duration.ofDays(3_650).toMillis());
        }

        assertThat(Duration.ofMillis(process.time().millis() - millisOf(first))).isLessThan(Duration.ofHours(7));
    }

    /** Otherwise a client that knows the time from before makes ids that look old, and its next fast write loses. */
    @Test
    void aCrashSetsTheBallotsAheadAndNotTheTime() {
        HybridClock clock = open(0);
        pass(Duration.ofHours(1));
        Ballot last = clock.next().orElseThrow();
        long before = process.time().millis();
        crash();
        pass(Duration.ofSeconds(3));

        assertThat(open(0).next().orElseThrow()).isGreaterThan(last);
        assertThat(process.time().millis() - before).isBetween(3_000L, 3_100L);
    }

    /** Otherwise each restart in a cluster that was founded with a wrong clock would make everything hours older. */
    @Test
    void aRestartAddsTheTimeOfItsDowntimeHoweverFarTheClusterIsBehindTheWallClock() {
        open(Duration.ofDays(-3_650).toMillis());
        process.setSkew(0);
        pass(Duration.ofMinutes(1));
        long before = process.time().millis();
        crash();
        pass(Duration.ofMinutes(10));
        open(0);

        assertThat(Duration.ofMillis(process.time().millis() - before))
                .isBetween(Duration.ofMinutes(10), Duration.ofMinutes(12));
    }

    /** Otherwise one new machine with a wrong clock would move the time of the whole cluster. */
    @Test
    void aNewNodeMakesNoBallotBeforeItKnowsTheTimeOfItsCluster() {
        process = new SimProcess(loop, Duration.ofDays(3_650).toMillis());
        HybridClock clock = opened();
        assertThat(clock.next()).isEmpty();

        process.time().advanceTo(SimLoop.EPOCH_MILLIS);
        CompletableFuture<Ballot> ballot = clock.nextReserved();
        loop.runUntil(ballot::isDone, Duration.ofSeconds(1));

        assertThat(millisOf(ballot.join()) - SimLoop.EPOCH_MILLIS).isLessThan(1_000);
    }

    @Test
    void aStampThatNeedsMoreReservedTimeWaitsForTheStore() {
        HybridClock clock = open(0);
        clock.observe(process.time().millis() + 600_000 << 16);
        CompletableFuture<Ballot> ballot = clock.nextReserved();
        loop.runUntil(ballot::isDone, Duration.ofSeconds(1));

        assertThat(ballot).isCompleted();
    }
}
