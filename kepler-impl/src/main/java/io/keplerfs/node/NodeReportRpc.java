package io.keplerfs.node;

import io.keplerfs.admin.CompressionStatus;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.monitor.NodeReport;
import io.keplerfs.cluster.repair.redundancy.CopyReporter;
import io.keplerfs.cluster.repair.space.CompressionJob;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Asks members for their {@link NodeReport}, and answers the same question. Thread-safe.
 *
 * <pre>
 * request  u8 kind | bool whether all samples of the traffic are wanted
 * answer   report
 * </pre>
 */
final class NodeReportRpc {
    /** A member that hangs delays the news about all others by this time. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final NodeRpc rpc;
    private final Store store;
    private final Instant startedAt;

    /** Must be called before any message can arrive. */
    NodeReportRpc(Loop loop, NodeRpc rpc, Store store, CopyReporter reporter, CompressionJob compression) {
        this.rpc = rpc;
        this.store = store;
        this.startedAt = Instant.ofEpochMilli(loop.wallMillis());
        rpc.serve(MessageKind.REPORT, (from, head, body, responder) -> {
            boolean withHistory = head.bool();
            loop.execute(() -> {
                CompressionStatus compressed = compression.status();
                reporter.report().whenComplete((copies, failure) -> {
                    if (failure != null) {
                        responder.fail("cannot read which copies this node owes: " + failure.getMessage());
                    } else {
                        responder.respond(Message.of(
                                report(copies, compressed, withHistory).toBuffer()));
                    }
                });
            });
        });
    }

    private NodeReport report(NodeReport.Copies copies, CompressionStatus compression, boolean withHistory) {
        Store.Usage disk = store.usage();
        return new NodeReport(
                NodeStartup.version(),
                startedAt,
                disk.totalBytes(),
                disk.freeBytes(),
                disk.isFull(),
                copies,
                rpc.traffic().samples(withHistory),
                Optional.of(compression));
    }

    /** Never fails. Members that are silent, or too old to know the request, are left out. */
    CompletableFuture<Map<NodeId, NodeReport>> ask(Set<NodeId> members, boolean withHistory) {
        Map<NodeId, NodeReport> reports = new ConcurrentHashMap<>();
        return CompletableFuture.allOf(members.stream()
                        .filter(rpc::reachable)
                        .map(member -> ask(member, withHistory).thenAccept(report -> reports.put(member, report)))
                        .toArray(CompletableFuture[]::new))
                .handle((all, someAreSilent) -> reports);
    }

    private CompletableFuture<NodeReport> ask(NodeId member, boolean withHistory) {
        WireWriter request = new WireWriter().u8(MessageKind.REPORT.code()).bool(withHistory);
        return rpc.call(member, Lane.CONTROL, Message.of(request.toBuffer()), TIMEOUT)
                .thenApply(answer -> NodeReport.read(new WireReader(answer.head())));
    }
}
