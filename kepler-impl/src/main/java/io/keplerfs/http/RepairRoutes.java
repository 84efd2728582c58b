package io.keplerfs.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import io.keplerfs.web.RefusedRequestException;
import io.keplerfs.web.Reply;
import io.keplerfs.web.RequestText;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Serves {@code /v1/repair}, where operators watch and control repair jobs. Thread-safe, and never blocks. */
final class RepairRoutes {
    private static final String NODE = "node";
    private static final String RATE = "bytesPerSecond";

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
        answer(exchange, repair.statusAsync());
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
        long rate = query.value(RATE, 0L, text -> RequestText.number(text, 0, Long.MAX_VALUE));
        send(exchange, query, nodes -> repair.throttleAsync(rate, nodes));
    }

    /** Sends a command to the nodes of the parameter {@code node}, or to all nodes without it. */
    private void send(
            Exchange exchange, QueryParameters query, Function<List<NodeId>, CompletableFuture<RepairReport>> command) {
        Optional<String> name = query.text(NODE);
        CompletableFuture<List<NodeId>> nodes =
                name.isEmpty() ? CompletableFuture.completedFuture(List.of()) : views.nodes(name.get());
        answer(exchange, nodes.thenCompose(command));
    }

    private static void answer(Exchange exchange, CompletableFuture<RepairReport> report) {
        exchange.then(report, done -> exchange.answer(Reply.json(json(done))));
    }

    private static JsonObject json(RepairReport report) {
        JsonObject json = new JsonObject();
        JsonArray nodes = new JsonArray();
        report.nodes().forEach(node -> nodes.add(json(node)));
        json.add("nodes", nodes);
        JsonArray silent = new JsonArray();
        report.silent().forEach(node -> silent.add(node.toString()));
        json.add("silent", silent);
        return json;
    }

    private static JsonObject json(RepairStatus status) {
        JsonObject json = new JsonObject();
        json.addProperty("node", status.node().toString());
        json.addProperty("label", status.label());
        json.addProperty("underReplicatedChunks", status.underReplicatedChunks());
        json.addProperty("copiesLeft", status.copiesLeft());
        json.addProperty("bytesLeft", status.bytesLeft());
        json.addProperty("bandwidthBytesPerSecond", status.bandwidthBytesPerSecond());
        json.addProperty("trashBytes", status.trashBytes());
        json.addProperty("unreferencedBytes", status.unreferencedBytes());
        JsonArray backlog = new JsonArray();
        status.backlog().forEach(one -> backlog.add(json(one)));
        json.add("backlog", backlog);
        JsonArray works = new JsonArray();
        status.jobs().forEach(job -> works.add(json(job)));
        json.add("works", works);
        return json;
    }

    private static JsonObject json(Backlog backlog) {
        JsonObject json = new JsonObject();
        json.addProperty("priority", backlog.priority().word());
        json.addProperty("tasks", backlog.tasks());
        json.addProperty("chunks", backlog.chunks());
        json.addProperty("bytes", backlog.bytes());
        return json;
    }

    private static JsonObject json(JobProgress job) {
        JsonObject json = new JsonObject();
        json.addProperty("name", job.job().word());
        json.addProperty("state", job.state().name().toLowerCase(Locale.ROOT));
        json.addProperty("done", job.done());
        json.addProperty("total", job.total());
        json.addProperty("doneBytes", job.doneBytes());
        json.addProperty("totalBytes", job.totalBytes());
        json.addProperty("bytesPerSecond", job.bytesPerSecond());
        json.addProperty("found", job.found());
        job.lastFinished().ifPresent(at -> json.addProperty("lastFinishedAt", Json.time(at)));
        job.remaining().ifPresent(left -> json.addProperty("remainingSeconds", left.toSeconds()));
        return json;
    }
}
