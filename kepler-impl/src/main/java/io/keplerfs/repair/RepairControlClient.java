package io.keplerfs.repair;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.repair.RepairControlMessages.Command;
import io.keplerfs.repair.RepairControlMessages.Request;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.Lane;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import io.keplerfs.view.Ownership;
import io.keplerfs.view.Views;
import io.keplerfs.wire.WireReader;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Asks each member about its repair jobs and sends it the commands of an operator. Thread-safe.
 *
 * @param labels finds the label of a member, empty if it is not known
 */
public record RepairControlClient(Rpc rpc, Views views, Function<NodeId, String> labels) implements ClusterRepair {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    @Override
    public CompletableFuture<RepairReport> statusAsync() {
        return ask(new Request(Command.STATUS, "", 0), List.of());
    }

    @Override
    public CompletableFuture<RepairReport> startAsync(RepairJob job, List<NodeId> nodes) {
        return ask(new Request(Command.START, job.word(), 0), nodes);
    }

    @Override
    public CompletableFuture<RepairReport> pauseAsync(RepairJob job, List<NodeId> nodes) {
        return ask(new Request(Command.PAUSE, job.word(), 0), nodes);
    }

    @Override
    public CompletableFuture<RepairReport> resumeAsync(RepairJob job, List<NodeId> nodes) {
        return ask(new Request(Command.RESUME, job.word(), 0), nodes);
    }

    @Override
    public CompletableFuture<RepairReport> throttleAsync(long bytesPerSecond, List<NodeId> nodes) {
        return ask(new Request(Command.THROTTLE, "", bytesPerSecond), nodes);
    }

    private CompletableFuture<RepairReport> ask(Request request, List<NodeId> named) {
        Set<NodeId> all = new LinkedHashSet<>(named);
        if (named.isEmpty()) {
            all.add(rpc.self());
            views.ownership().map(Ownership::allMembers).ifPresent(all::addAll);
        }
        Map<NodeId, RepairStatus> answers = new ConcurrentHashMap<>();
        return CompletableFuture.allOf(all.stream()
                        .filter(rpc::reachable)
                        .map(node -> ask(request, node, answers))
                        .toArray(CompletableFuture[]::new))
                .thenApply(done -> {
                    all.removeAll(answers.keySet());
                    if (!named.isEmpty() && !all.isEmpty()) {
                        throw new CompletionException(new UnavailableException("no answer from " + all
                                + "; they may or may not have followed the command, the others have"));
                    }
                    Comparator<RepairStatus> order =
                            Comparator.comparing(RepairStatus::label).thenComparing(RepairStatus::node);
                    return new RepairReport(
                            answers.values().stream().sorted(order).toList(), List.copyOf(all));
                });
    }

    /** Adds the answer of the node, if it gives one. Fails only if the node refuses the command. */
    private CompletableFuture<Void> ask(Request request, NodeId node, Map<NodeId, RepairStatus> answers) {
        return rpc.call(node, Lane.CONTROL, RepairControlMessages.write(request), TIMEOUT)
                .thenApply(answer -> {
                    try {
                        answers.put(
                                node,
                                RepairControlMessages.readAnswer(new WireReader(answer.head()), node)
                                        .labelled(labels.apply(node)));
                        return CompletableFuture.<Void>completedFuture(null);
                    } catch (InvalidRequestException refused) {
                        return CompletableFuture.<Void>failedFuture(refused);
                    }
                })
                .exceptionally(silent -> CompletableFuture.completedFuture(null))
                .thenCompose(Function.identity());
    }
}
