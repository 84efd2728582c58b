package io.keplerfs.cluster.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MonitorTest {
    private static final NodeId NODE = new NodeId(new UUID(0, 1));

    @Test
    void copiesAreCompleteOnlyIfEveryMemberSaysSoForThisView() {
        assertThat(isComplete(7, copies(7, 0), List.of())).isTrue();
        assertThat(isComplete(7, copies(7, 0), List.of(new NodeId(new UUID(0, 2)))))
                .as("one is silent")
                .isFalse();
        assertThat(isComplete(7, copies(6, 0), List.of())).as("older view").isFalse();
        assertThat(isComplete(0, copies(0, 0), List.of())).as("ownership moves").isFalse();
        assertThat(isComplete(7, copies(7, 1), List.of())).as("a damaged copy").isFalse();
    }

    @Test
    void theMeterKeepsRatesAndSlowAnswersOfTenMinutes() {
        TrafficMeter meter = new TrafficMeter();
        for (int period = 0; period < 200; period++) {
            meter.received(5L * period);
            IntStream.range(0, 1000)
                    .forEach(answer -> meter.answered(answer < 5 ? 900_000_000 : answer < 20 ? 50_000_000 : 1000));
            meter.endPeriod(TrafficMeter.PERIOD.toNanos(), new Store.Usage(1, 2, 3, Long.MAX_VALUE));
        }
        assertThat(meter.samples(true)).hasSize(120);
        assertThat(meter.samples(false).get(0).receivedPerSecond()).isEqualTo(199);
        assertThat(meter.samples(false).get(0).slowestMicros()).isBetween(50_000L, 55_000L);

        NodeReport report = new NodeReport(
                "1.2", Instant.ofEpochMilli(3), 9, 8, true, copies(7, 1), meter.samples(true), Optional.empty());
        assertThat(NodeReport.read(new WireReader(report.toBuffer()))).isEqualTo(report);
    }

    @Test
    void hintsThatMayRepeatAMoveAreDoubtsAndNoFurtherWork() {
        NodeId sender = new NodeId(new UUID(7, 7));
        NodeReport.Queued moves = new NodeReport.Queued(0, 0, 10, 90);
        NodeReport.Copies answer = new NodeReport.Copies(
                0,
                0,
                true,
                moves,
                new NodeReport.Queued(8, 0, 0, 80),
                50,
                false,
                Map.of(),
                Map.of(sender, 7L),
                0,
                false);
        RepairSummary summary = new RepairSummary(7, Map.of(NODE, answer), List.of(), Optional.empty(), 0, List.of());
        assertThat(summary.work()).isEqualTo(moves);
        assertThat(summary.doubtfulChunks()).isEqualTo(8);
        assertThat(summary.largestFlows()).containsExactly(new RepairSummary.Flow(sender, NODE, 7));
    }

    @Test
    void chunksThatANodeFetchesWhileOthersSendThemCountOnce() {
        Map<NodeId, NodeReport.Copies> answers = Map.of(
                NODE,
                hints(98, true),
                new NodeId(new UUID(0, 2)),
                hints(60, false),
                new NodeId(new UUID(0, 3)),
                hints(40, false));

        assertThat(new RepairSummary(7, answers, List.of(), Optional.empty(), 0, List.of()).leftBytes())
                .isEqualTo(100);
    }

    @Test
    void aChunkWithOneCopyCountsAlsoInTheSmallerPartOfARepair() {
        Map<NodeId, NodeReport.Copies> answers = Map.of(
                NODE, hints(98, true), new NodeId(new UUID(0, 2)), hints(new NodeReport.Queued(1, 1, 0, 5), false));

        assertThat(new RepairSummary(7, answers, List.of(), Optional.empty(), 0, List.of()).work())
                .isEqualTo(new NodeReport.Queued(1, 1, 0, 98));
    }

    private static NodeReport.Copies hints(long bytes, boolean areOwn) {
        return hints(new NodeReport.Queued(1, 0, 0, bytes), areOwn);
    }

    private static NodeReport.Copies hints(NodeReport.Queued hints, boolean areOwn) {
        return new NodeReport.Copies(
                0, 0, false, NodeReport.Queued.NONE, hints, 50, false, Map.of(), Map.of(), 0, areOwn);
    }

    private static boolean isComplete(long epoch, NodeReport.Copies answer, List<NodeId> silent) {
        return new RepairSummary(epoch, Map.of(NODE, answer), silent, Optional.empty(), 0, List.of()).isComplete();
    }

    private static NodeReport.Copies copies(long checkedEpoch, long damaged) {
        return new NodeReport.Copies(
                checkedEpoch,
                damaged,
                false,
                new NodeReport.Queued(0, 0, 4, 0),
                NodeReport.Queued.NONE,
                50,
                true,
                Map.of(NODE, 6L),
                Map.of(NODE, 2L),
                0,
                false);
    }
}
