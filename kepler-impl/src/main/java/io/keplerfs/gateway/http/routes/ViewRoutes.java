package io.keplerfs.gateway.http.routes;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.base.ids.FirstOutcomes.InOutage;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.QueryParameters;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.RequestText;
import io.keplerfs.json.ClusterJson;
import io.keplerfs.text.Words;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Serves {@code /v1/cluster/view} and the calls that drain and evict members. Thread-safe, and never blocks. */
final class ViewRoutes {
    private final ClusterViews views;

    ViewRoutes(ClusterViews views) {
        this.views = views;
    }

    void status(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        exchange.answer(views.statusAsync(), ClusterJson.VIEW);
    }

    void formerMembers(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        exchange.answer(views.formerMembersAsync(), ClusterJson.FORMER_MEMBERS);
    }

    void drain(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        change(exchange, InOutage.FAILS, node(target.key()), views::drainAsync);
    }

    void shrink(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly("keep");
        change(exchange, InOutage.FAILS, nodes(target.query().text("keep").orElse("")), views::drainAllButAsync);
    }

    void cancelDrain(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        change(exchange, InOutage.FAILS, node(target.key()), views::cancelDrainAsync);
    }

    void evict(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        change(exchange, InOutage.RUNS, node(target.key()), views::evictAsync);
    }

    void merge(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly("cluster");
        UUID cluster;
        try {
            cluster = UUID.fromString(target.query().text("cluster").orElse(""));
        } catch (IllegalArgumentException malformed) {
            throw RefusedRequestException.invalid(
                    "the parameter cluster must be the id of the other cluster, as health names it");
        }
        change(exchange, InOutage.RUNS, CompletableFuture.completedFuture(cluster), views::mergeAsync);
    }

    /** Forces a view. The caller must confirm that this can lose data. */
    void force(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        QueryParameters query = target.query();
        query.allowOnly("survivors", "accept-data-loss");

        if (!query.value("accept-data-loss", false, Words::truth)) {
            throw RefusedRequestException.invalid(
                    "a forced view loses the data that only the lost nodes had. Read docs/operating/recovery.md first, "
                            + "then add accept-data-loss=true");
        }
        change(exchange, InOutage.RUNS, nodes(query.text("survivors").orElse("")), views::forceAsync);
    }

    /** Finds members by their labels or ids, separated by commas. Fails with NotFoundException. */
    CompletableFuture<List<NodeId>> nodes(String commaSeparated) {
        List<String> names = Arrays.stream(commaSeparated.split(",", -1))
                .map(String::trim)
                .filter(name -> !name.isEmpty())
                .toList();
        return views.statusAsync().thenCompose(status -> find(status, names));
    }

    private <T> void change(
            Exchange exchange,
            InOutage inOutage,
            CompletableFuture<T> nodes,
            Function<T, CompletableFuture<Void>> change) {
        exchange.answer(
                exchange.outcomes()
                        .runOnceAsync(inOutage, () -> nodes.thenCompose(change), CompletableFuture::allOf)
                        .thenCompose(done -> views.statusAsync()),
                ClusterJson.VIEW);
    }

    private CompletableFuture<NodeId> node(String name) {
        return views.statusAsync()
                .thenCompose(status -> find(status, List.of(name)))
                .thenApply(nodes -> nodes.get(0));
    }

    /** Finds members by label or id, and former members by id. */
    private static CompletableFuture<List<NodeId>> find(ViewStatus status, List<String> names) {
        if (names.isEmpty()) {
            return CompletableFuture.failedFuture(new InvalidRequestException("no node is named"));
        }
        try {
            List<NodeId> nodes = new ArrayList<>();
            for (String name : names) {
                nodes.add(status.find(RequestText.printable(name)));
            }
            return CompletableFuture.completedFuture(nodes);
        } catch (NotFoundException unknown) {
            return CompletableFuture.failedFuture(unknown);
        }
    }
}
