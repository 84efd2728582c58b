package io.keplerfs.monitor;

import com.google.common.collect.ImmutableMap;
import io.keplerfs.values.NodeId;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * What one node says about itself. Readers ignore bytes after the end, so that later versions can add fields.
 *
 * <pre>
 * report  text version | long started, ms since 1970 | long disk | long free | bool full | copies | list of sample
 * copies  long checked epoch | long lacking | long last copy | long damaged | bool rebalancing | long done | long left
 *         | long cap | bool paused | list of (node | long bytes per second)
 * sample  long received | long sent | long slowest | long bytes used | long chunks
 * </pre>
 *
 * @param version version of the library
 * @param startedAt start of the node on its own wall clock
 * @param diskBytes size of the disk, {@link Long#MAX_VALUE} if unlimited
 * @param freeBytes free part of the disk
 * @param diskFull whether the node refuses new files
 * @param copies copies that the node lacks or owes
 * @param traffic oldest first
 */
public record NodeReport(
        String version,
        Instant startedAt,
        long diskBytes,
        long freeBytes,
        boolean diskFull,
        Copies copies,
        List<TrafficMeter.Sample> traffic) {

    /**
     * The part of one node in repair. Tasks that only stand by in case another sender fails are not counted.
     *
     * @param checkedEpoch the settled view in which the node has all its copies and owes none, else 0
     * @param lackingChunks chunks with too few copies that it has to send
     * @param lastCopyChunks those of them that have one copy left
     * @param damagedChunks needed chunks whose copy on this node is damaged
     * @param rebalancing whether it sends chunks because the view has changed
     * @param doneBytes bytes that it has delivered since it last had nothing to copy
     * @param leftBytes bytes that it has to send at most
     * @param capBytesPerSecond its limit for copies
     * @param paused whether an operator has paused its copies
     * @param bytesPerSecondTo measured rate of copies for each receiver
     */
    public record Copies(
            long checkedEpoch,
            long lackingChunks,
            long lastCopyChunks,
            long damagedChunks,
            boolean rebalancing,
            long doneBytes,
            long leftBytes,
            long capBytesPerSecond,
            boolean paused,
            Map<NodeId, Long> bytesPerSecondTo) {

        private void write(WireWriter out) {
            out.int64(checkedEpoch)
                    .int64(lackingChunks)
                    .int64(lastCopyChunks)
                    .int64(damagedChunks)
                    .bool(rebalancing);
            out.int64(doneBytes).int64(leftBytes).int64(capBytesPerSecond).bool(paused);
            out.list(
                    List.copyOf(bytesPerSecondTo.entrySet()),
                    (writer, rate) -> writer.node(rate.getKey()).int64(rate.getValue()));
        }

        private static Copies read(WireReader in) {
            return new Copies(
                    in.int64(),
                    in.int64(),
                    in.int64(),
                    in.int64(),
                    in.bool(),
                    in.int64(),
                    in.int64(),
                    in.int64(),
                    in.bool(),
                    ImmutableMap.copyOf(in.list(rate -> Map.entry(rate.node(), rate.int64()))));
        }
    }

    public ByteBuffer toBuffer() {
        WireWriter out = new WireWriter().text(version).int64(startedAt.toEpochMilli());
        copies.write(out.int64(diskBytes).int64(freeBytes).bool(diskFull));
        return out.list(traffic, NodeReport::writeSample).toBuffer();
    }

    public static NodeReport read(WireReader in) {
        return new NodeReport(
                in.text(),
                Instant.ofEpochMilli(in.int64()),
                in.int64(),
                in.int64(),
                in.bool(),
                Copies.read(in),
                in.list(NodeReport::readSample));
    }

    private static void writeSample(WireWriter out, TrafficMeter.Sample sample) {
        out.int64(sample.receivedPerSecond()).int64(sample.sentPerSecond()).int64(sample.slowestMicros());
        out.int64(sample.bytesUsed()).int64(sample.chunks());
    }

    private static TrafficMeter.Sample readSample(WireReader in) {
        return new TrafficMeter.Sample(in.int64(), in.int64(), in.int64(), in.int64(), in.int64());
    }
}
