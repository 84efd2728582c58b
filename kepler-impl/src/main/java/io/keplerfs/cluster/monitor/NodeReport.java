package io.keplerfs.cluster.monitor;

import io.keplerfs.admin.CompressionStatus;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What one node says about itself. Readers ignore bytes after the end, so that later versions can add fields.
 *
 * <pre>
 * report  text version | long started, ms since 1970 | long disk | long free | bool full | copies | list of sample
 *         | [ compression, see {@link JobMessages} | [ long surplus | bool hints are own ] ]
 * copies  long checked epoch | long damaged | bool rebalancing | queued moves | queued hints | long cap | bool paused
 *         | rates to | rates from
 * rates   list of (node | long bytes per second)
 * queued  long lacking | long last copy | long done | long left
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
 * @param compression empty if a node of an older release does not use it
 */
public record NodeReport(
        String version,
        Instant startedAt,
        long diskBytes,
        long freeBytes,
        boolean diskFull,
        Copies copies,
        List<TrafficMeter.Sample> traffic,
        Optional<CompressionStatus> compression) {

    /**
     * The part of one node in repair.
     *
     * @param checkedEpoch the settled view in which the node has all its copies and owes none, else 0
     * @param damagedChunks needed chunks whose copy on this node is damaged
     * @param rebalancing whether it fetches chunks because the view has changed
     * @param moves copies for the new owners of a view
     * @param hints copies that a put, a get or a repair job has found missing
     * @param capBytesPerSecond its limit for copies
     * @param paused whether an operator has paused its copies
     * @param bytesPerSecondTo measured rate of copies for each receiver
     * @param bytesPerSecondFrom measured rate of the copies that it fetches for itself, for each sender
     * @param surplusBytes size of the chunks that it still holds, but no longer owns
     * @param hintsAreOwn whether most of its queued copies are for itself
     */
    public record Copies(
            long checkedEpoch,
            long damagedChunks,
            boolean rebalancing,
            Queued moves,
            Queued hints,
            long capBytesPerSecond,
            boolean paused,
            Map<NodeId, Long> bytesPerSecondTo,
            Map<NodeId, Long> bytesPerSecondFrom,
            long surplusBytes,
            boolean hintsAreOwn) {

        private void write(WireWriter out) {
            out.int64(checkedEpoch).int64(damagedChunks).bool(rebalancing);
            moves.write(out);
            hints.write(out);
            out.int64(capBytesPerSecond).bool(paused);
            for (Map<NodeId, Long> rates : List.of(bytesPerSecondTo, bytesPerSecondFrom)) {
                out.list(
                        List.copyOf(rates.entrySet()),
                        (writer, rate) -> writer.node(rate.getKey()).int64(rate.getValue()));
            }
        }

        private static Copies read(WireReader in) {
            return new Copies(
                    in.int64(),
                    in.int64(),
                    in.bool(),
                    Queued.read(in),
                    Queued.read(in),
                    in.int64(),
                    in.bool(),
                    in.map(WireReader::node, WireReader::int64),
                    in.map(WireReader::node, WireReader::int64),
                    0,
                    false);
        }

        /** Reads the fields that stand at the end of the report, if they are there. */
        private Copies withRest(WireReader in) {
            return in.remaining() == 0
                    ? this
                    : new Copies(
                            checkedEpoch,
                            damagedChunks,
                            rebalancing,
                            moves,
                            hints,
                            capBytesPerSecond,
                            paused,
                            bytesPerSecondTo,
                            bytesPerSecondFrom,
                            in.int64(),
                            in.bool());
        }
    }

    /**
     * Sums of queued copies.
     *
     * @param lackingChunks chunks with too few copies
     * @param lastCopyChunks those of them that have one copy left
     * @param doneBytes bytes that were delivered since the queue last had no copies
     * @param leftBytes bytes to send at most
     */
    public record Queued(long lackingChunks, long lastCopyChunks, long doneBytes, long leftBytes) {
        public static final Queued NONE = new Queued(0, 0, 0, 0);

        public static Queued of(List<Backlog> backlog, long doneBytes) {
            List<Backlog> urgent = backlog.stream()
                    .filter(tasks -> tasks.priority() == Priority.ONE_COPY_LEFT)
                    .toList();
            return new Queued(
                    Backlog.shortChunks(backlog), Backlog.shortChunks(urgent), doneBytes, Backlog.bytes(backlog));
        }

        Queued plus(Queued other) {
            return new Queued(
                    lackingChunks + other.lackingChunks,
                    lastCopyChunks + other.lastCopyChunks,
                    doneBytes + other.doneBytes,
                    leftBytes + other.leftBytes);
        }

        private void write(WireWriter out) {
            out.int64(lackingChunks).int64(lastCopyChunks).int64(doneBytes).int64(leftBytes);
        }

        private static Queued read(WireReader in) {
            return new Queued(in.int64(), in.int64(), in.int64(), in.int64());
        }
    }

    public ByteBuffer toBuffer() {
        WireWriter out = new WireWriter().text(version).int64(startedAt.toEpochMilli());
        copies.write(out.int64(diskBytes).int64(freeBytes).bool(diskFull));
        out.list(traffic, NodeReport::writeSample);
        compression.ifPresent(status -> {
            JobMessages.writeCompression(out, status);
            out.int64(copies.surplusBytes()).bool(copies.hintsAreOwn());
        });
        return out.toBuffer();
    }

    public static NodeReport read(WireReader in) {
        String version = in.text();
        Instant startedAt = Instant.ofEpochMilli(in.int64());
        long diskBytes = in.int64();
        long freeBytes = in.int64();
        boolean diskFull = in.bool();
        Copies copies = Copies.read(in);
        List<TrafficMeter.Sample> traffic = in.list(NodeReport::readSample);
        Optional<CompressionStatus> compression = JobMessages.readCompression(in);
        return new NodeReport(
                version, startedAt, diskBytes, freeBytes, diskFull, copies.withRest(in), traffic, compression);
    }

    private static void writeSample(WireWriter out, TrafficMeter.Sample sample) {
        out.int64(sample.receivedPerSecond()).int64(sample.sentPerSecond()).int64(sample.slowestMicros());
        out.int64(sample.bytesUsed()).int64(sample.chunks());
    }

    private static TrafficMeter.Sample readSample(WireReader in) {
        return new TrafficMeter.Sample(in.int64(), in.int64(), in.int64(), in.int64(), in.int64());
    }
}
