package io.keplerfs.cluster.repair.control;

import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.MissingFiles;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.context.RepairControlMessages;
import io.keplerfs.cluster.repair.context.RepairControlMessages.Command;
import io.keplerfs.cluster.repair.loss.MissingFilesRpc;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/**
 * Asks each member about its repair jobs and sends it the commands of an operator. Thread-safe.
 *
 * @param labels finds the label of a member, empty if it is not known
 */
public record RepairControlClient(RepairContext node, Function<NodeId, String> labels) implements ClusterRepair {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    @Override
    public CompletableFuture<RepairReport> statusAsync() {
        return ask(Command.STATUS, "", 0, List.of());
    }

    @Override
    public CompletableFuture<RepairReport> startAsync(RepairJob job, List<NodeId> nodes) {
        return ask(Command.START, job.word(), 0, nodes);
    }

    @Override
    public CompletableFuture<RepairReport> pauseAsync(RepairJob job, List<NodeId> nodes) {
        return ask(Command.PAUSE, job.word(), 0, nodes);
    }

    @Override
    public CompletableFuture<RepairReport> resumeAsync(RepairJob job, List<NodeId> nodes) {
        return ask(Command.RESUME, job.word(), 0, nodes);
    }

    @Override
    public CompletableFuture<RepairReport> throttleAsync(long bytesPerSecond, List<NodeId> nodes) {
        return ask(Command.THROTTLE, "", bytesPerSecond, nodes);
    }

    @Override
    public CompletableFuture<MissingFiles> missingFilesAsync(String after, int limit) {
        return new MissingFilesRpc(node).list(after, limit);
    }

    /** Completes with what the wall clock of a member showed up to a second ago. Empty if the member does not tell. */
    public static CompletableFuture<Optional<Instant>> wallClockOf(Rpc rpc, NodeId member) {
        WireWriter request = RepairControlMessages.statusRequest();
        return rpc.ask(member, request, TIMEOUT, in -> RepairControlMessages.readAnswer(in, member, ""))
                .thenApply(status -> status.recurringJobs().stream()
                        .filter(job -> job.name().equals(RepairControlServer.REPORT_JOB))
                        .findAny()
                        .flatMap(job -> job.lastSuccess()))
                .exceptionally(silent -> Optional.empty());
    }

    private CompletableFuture<RepairReport> ask(Command command, String job, long limit, List<NodeId> named) {
        Set<NodeId> all = new LinkedHashSet<>(named);
        if (named.isEmpty()) {
            all.add(node.self());
            node.views().ownership().map(Ownership::allMembers).ifPresent(all::addAll);
        }
        WireWriter request =
                MessageKind.REPAIR.request().constant(command).text(job).int64(limit);
        return node.askEach(all, peer -> node.rpc().ask(peer, request, TIMEOUT, in -> in))
                .thenApply(answers -> {
                    List<RepairStatus> states = new ArrayList<>();
                    answers.forEach(
                            (peer, in) -> states.add(RepairControlMessages.readAnswer(in, peer, labels.apply(peer))));
                    states.sort(Comparator.comparing(RepairStatus::label).thenComparing(RepairStatus::node));
                    all.removeAll(answers.keySet());
                    if (!named.isEmpty() && !all.isEmpty()) {
                        throw new CompletionException(new UnavailableException("no answer from " + all
                                + "; they may or may not have followed the command, the others have"));
                    }
                    return new RepairReport(states, List.copyOf(all));
                });
    }
}
