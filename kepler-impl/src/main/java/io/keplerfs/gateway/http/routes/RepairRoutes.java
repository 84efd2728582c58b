package io.keplerfs.gateway.http.routes;

import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.OptionsParser;
import io.keplerfs.gateway.http.call.QueryParameters;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.RequestText;
import io.keplerfs.json.ClusterJson;
import io.keplerfs.text.SizeText;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Serves {@code /v1/repair}, where operators watch and control repair jobs. Thread-safe, and never blocks. */
final class RepairRoutes {
    private static final String NODE = "node";
    private static final String RATE = "bytesPerSecond";
    private static final String AFTER = "after";
    private static final String LIMIT = "limit";

    private final ClusterRepair repair;
    private final ViewRoutes views;

    RepairRoutes(ClusterRepair repair, ViewRoutes views) {
        this.repair = repair;
        this.views = views;
    }

    /** A command to one job on some nodes. */
    @FunctionalInterface
    interface Command {
        CompletableFuture<RepairReport> send(RepairJob job, List<NodeId> nodes);
    }

    void status(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        exchange.answer(repair.statusAsync(), ClusterJson.REPAIR);
    }

    void countMissing(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        exchange.answer(repair.missingFilesAsync("", 0), ClusterJson.MISSING_FILES);
    }

    void listMissing(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        QueryParameters query = target.query();
        query.allowOnly(AFTER, LIMIT);
        int limit = OptionsParser.limit(query);
        exchange.answer(repair.missingFilesAsync(query.text(AFTER).orElse(""), limit), ClusterJson.MISSING_FILES);
    }

    void start(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        command(exchange, target, repair::startAsync);
    }

    void pause(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        command(exchange, target, repair::pauseAsync);
    }

    void resume(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        command(exchange, target, repair::resumeAsync);
    }

    private void command(Exchange exchange, RequestTarget target, Command command) throws RefusedRequestException {
        target.query().allowOnly(NODE);
        RepairJob job = RequestText.parse("repair job", target.key(), RepairJob::parse);
        send(exchange, target.query(), nodes -> command.send(job, nodes));
    }

    void throttle(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        QueryParameters query = target.query();
        query.allowOnly(NODE, RATE);
        if (query.text(RATE).isEmpty()) {
            throw RefusedRequestException.invalid(
                    "the parameter bytesPerSecond is missing, for example POST /v1/repair/throttle?bytesPerSecond=50000000");
        }
        long rate = query.value(RATE, 0L, text -> SizeText.DECIMAL.bytesPerSecond(text, 1));
        send(exchange, query, nodes -> repair.throttleAsync(rate, nodes));
    }

    /** Sends a command to the nodes of the parameter {@code node}, or to all nodes without it. */
    private void send(
            Exchange exchange, QueryParameters query, Function<List<NodeId>, CompletableFuture<RepairReport>> command) {
        Optional<String> name = query.text(NODE);
        CompletableFuture<List<NodeId>> nodes =
                name.isEmpty() ? CompletableFuture.completedFuture(List.of()) : views.nodes(name.get());
        exchange.answer(
                exchange.outcomes().runOnceAsync(() -> nodes.thenCompose(command), repair::statusAsync),
                ClusterJson.REPAIR);
    }
}
