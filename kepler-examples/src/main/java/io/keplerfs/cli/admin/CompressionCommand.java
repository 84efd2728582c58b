package io.keplerfs.cli.admin;

import com.google.gson.JsonObject;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.CompressionStatus;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Table;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToLongFunction;
import picocli.CommandLine.Command;

/** Shows and controls the compression of chunks on every node: {@code kepler compression}. */
@Command(
        name = "compression",
        description =
                "Shows and controls the compression of chunks, which nodes with COMPRESS=true do in the background.",
        footer = {
            "",
            "PENDING: chunks that the node has not examined yet. Without a start, a new chunk waits for an hour.",
            "",
            "Examples:",
            "  kepler compression        show the space saved on every node",
            "  kepler compression start  compress all chunks now",
            "  kepler compression pause --node node-b"
        })
public final class CompressionCommand extends JobsCommand {
    @Command(name = "status", description = "Shows the space saved and the progress of every node.")
    int status() throws IOException {
        return showStatus();
    }

    @Command(
            name = "start",
            description = "Compresses all chunks now, including new ones, with up to one core on each node.")
    int start() throws IOException {
        return order("start", CompressionCommand::startIfPossible, RepairJob.COMPRESSION.word());
    }

    private static RepairReport startIfPossible(ClusterRepair repair, RepairJob job, NodeId... nodes)
            throws KeplerException {
        RepairReport report = repair.start(job, nodes);
        List<String> obstacles = report.nodes().stream()
                .filter(node -> nodes.length == 0 || List.of(nodes).contains(node.node()))
                .map(node -> node.compression().map(CompressionStatus::obstacle).orElse("its release is too old"))
                .toList();
        if (!obstacles.isEmpty() && !obstacles.contains("")) {
            throw new InvalidRequestException("no node can compress: " + obstacles.get(0));
        }
        return report;
    }

    @Command(name = "pause", description = "Pauses the compression until it is resumed or the node restarts.")
    int pauseCompression() throws IOException {
        return order("pause", ClusterRepair::pause, RepairJob.COMPRESSION.word());
    }

    @Command(name = "resume", description = "Continues the compression where it was paused.")
    int resume() throws IOException {
        return order("resume", ClusterRepair::resume, RepairJob.COMPRESSION.word());
    }

    @Override
    void show(ClusterAdmin admin, RepairReport report) throws IOException {
        showTable(admin, report, table(report));
    }

    private static String table(RepairReport report) {
        Table table = new Table("NODE", "CHUNKS", "ORIGINAL", "ON DISK", "SAVED", "PENDING", "STATE");
        for (RepairStatus node : report.nodes()) {
            node.compression()
                    .ifPresentOrElse(
                            status -> table.row(
                                    node.label(),
                                    Amounts.count(status.compressedChunks()),
                                    Amounts.bytes(status.originalBytes()),
                                    Amounts.bytes(status.originalBytes() - status.savedBytes()),
                                    Amounts.bytes(status.savedBytes()),
                                    Amounts.bytes(status.pendingBytes()),
                                    state(status)),
                            () -> table.row(node.label(), "-", "-", "-", "-", "-", "unknown"));
        }
        return table.toString();
    }

    private static String state(CompressionStatus status) {
        if (!status.obstacle().isEmpty()) {
            return status.obstacle();
        }
        return status.progress().state().name().toLowerCase(Locale.ROOT)
                + status.progress()
                        .remaining()
                        .map(left -> ", " + Amounts.seconds(left.toNanos()) + " left")
                        .orElse("");
    }

    /** Returns one line for the status of the cluster, or nothing if no node uses compression. */
    static Optional<String> line(RepairReport report) {
        List<CompressionStatus> all = inUse(report);
        List<CompressionStatus> enabled =
                all.stream().filter(CompressionStatus::enabled).toList();
        if (all.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("compression: " + sum(all, CompressionStatus::savedBytes) + " saved of "
                + sum(all, CompressionStatus::originalBytes) + " in chunks, "
                + sum(enabled, CompressionStatus::pendingBytes) + " pending, on for " + enabled.size() + " of "
                + Amounts.of(report.nodes().size(), "node", "nodes")
                + enabled.stream()
                        .map(CompressionStatus::obstacle)
                        .filter(obstacle -> !obstacle.isEmpty())
                        .findFirst()
                        .map(obstacle -> ". Waiting: " + obstacle)
                        .orElse(""));
    }

    /** Returns the status of each node that uses compression, by its id, or nothing if none does. */
    static Optional<JsonObject> json(RepairReport report) {
        JsonObject nodes = new JsonObject();
        report.nodes()
                .forEach(node -> node.compression()
                        .filter(CompressionStatus::isInUse)
                        .ifPresent(status -> nodes.add(node.node().toString(), JsonShapes.compression(status))));
        return nodes.isEmpty() ? Optional.empty() : Optional.of(nodes);
    }

    private static List<CompressionStatus> inUse(RepairReport report) {
        return report.nodes().stream()
                .flatMap(node -> node.compression().stream())
                .filter(CompressionStatus::isInUse)
                .toList();
    }

    private static String sum(List<CompressionStatus> nodes, ToLongFunction<CompressionStatus> bytes) {
        return Amounts.bytes(nodes.stream().mapToLong(bytes).sum());
    }
}
