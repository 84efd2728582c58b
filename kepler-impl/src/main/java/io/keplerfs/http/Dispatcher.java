package io.keplerfs.http;

import com.google.gson.JsonObject;
import io.keplerfs.Consistency;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NodeHealth;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import io.keplerfs.web.BodyReceiver;
import io.keplerfs.web.ConnectionBudget;
import io.keplerfs.web.DiscardedBody;
import io.keplerfs.web.Problem;
import io.keplerfs.web.RefusedRequestException;
import io.keplerfs.web.Reply;
import io.keplerfs.web.RequestText;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Calls the operation that a request asks for, and sends its result as the response. Thread-safe, and never blocks. */
final class Dispatcher {
    private static final Set<Endpoint> TAKE_JSON =
            Set.of(Endpoint.KEYS, Endpoint.ACCESS_KEYS, Endpoint.ACCESS_KEY, Endpoint.LINKS);

    private static final Set<Endpoint> TAKE_LONG_JSON =
            Set.of(Endpoint.UPLOAD, Endpoint.COPIES, Endpoint.BUCKET, Endpoint.SETTINGS, Endpoint.NOTES);

    /** Memory for the answers of the owners about one chunk. */
    private static final long COPIES_BYTES_PER_CHUNK = 512;

    private final GatewayContext gateway;
    private final KeplerCluster cluster;
    private final ClusterAdmin admin;
    private final FileUpload uploads;
    private final PartRoutes parts;
    private final CopyRoute copies;
    private final BucketRoutes buckets;
    private final VersionRoutes versions;
    private final FileDownload downloads;
    private final PageRoutes browserPage;
    private final MetricsPage metrics;
    private final KeysRoute keys;
    private final AccessRoutes access;
    private final ViewRoutes views;
    private final RepairRoutes repair;

    Dispatcher(GatewayContext gateway) {
        this.gateway = gateway;
        this.cluster = gateway.cluster;
        this.admin = ClusterAdmin.of(gateway.cluster);
        this.uploads = new FileUpload(gateway);
        this.parts = new PartRoutes(cluster);
        this.copies = new CopyRoute(cluster, gateway.admission);
        this.buckets = new BucketRoutes(cluster);
        this.versions = new VersionRoutes(cluster, gateway.admission);
        this.downloads = new FileDownload(gateway);
        this.browserPage = new PageRoutes(gateway);
        this.metrics = new MetricsPage(gateway);
        this.keys = new KeysRoute(gateway);
        this.access = new AccessRoutes(gateway);
        this.views = new ViewRoutes(admin.views());
        this.repair = new RepairRoutes(admin.repair(), views);
    }

    /**
     * Checks the headers and returns the receiver of the body. A request that is refused here closes its connection, unless its
     * body is so small that reading it is cheaper.
     *
     * @param notAdmitted the reason why {@link Admission} refuses the request, if it does
     */
    BodyReceiver begin(Exchange exchange, Optional<Problem> notAdmitted) throws RefusedRequestException {
        int small = gateway.server.limits().smallBytes();
        try {
            if (notAdmitted.isPresent()) {
                throw new RefusedRequestException(notAdmitted.get());
            }
            exchange.admitted = true;
            return receiver(exchange, exchange.target);
        } catch (RefusedRequestException refusal) {
            boolean cheap = !HttpUtil.isTransferEncodingChunked(exchange.request())
                    && !HttpUtil.is100ContinueExpected(exchange.request())
                    && HttpUtil.getContentLength(exchange.request(), 0L) <= small;
            if (!cheap) {
                throw refusal;
            }
            return new DiscardedBody(small, () -> exchange.refuse(refusal.problem()));
        }
    }

    private BodyReceiver receiver(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        int small = gateway.server.limits().smallBytes();
        if (BrowserGuard.isPreflight(exchange.request())) {
            return new DiscardedBody(small, () -> exchange.answer(BrowserGuard.preflight(exchange.endpoint())));
        } else if (target.endpoint() == Endpoint.FILE && is(exchange, HttpMethod.PUT)) {
            return uploads.begin(exchange, target);
        } else if (target.endpoint() == Endpoint.UPLOAD && is(exchange, HttpMethod.PUT)) {
            return parts.put(exchange, target);
        } else if (TAKE_LONG_JSON.contains(target.endpoint())
                && (is(exchange, HttpMethod.POST) || is(exchange, HttpMethod.PUT))) {
            return JsonBody.receiveLists(exchange, body -> serveJson(exchange, body));
        } else if (TAKE_JSON.contains(target.endpoint())
                && (is(exchange, HttpMethod.POST) || is(exchange, HttpMethod.PATCH))) {
            target.query().allowOnly();
            return JsonBody.receive(exchange, body -> serveJson(exchange, body));
        }
        return new DiscardedBody(small, () -> exchange.attempt(() -> serve(exchange, target)));
    }

    private void serveJson(Exchange exchange, JsonObject body) throws RefusedRequestException, KeplerException {
        switch (exchange.endpoint()) {
            case UPLOAD -> parts.post(exchange, exchange.target, body);
            case COPIES -> copies.serve(exchange, body);
            case BUCKET -> buckets.create(exchange, exchange.target, body);
            case SETTINGS -> buckets.replaceSettings(exchange, exchange.target, body);
            case NOTES -> versions.replaceNotes(exchange, exchange.target, body);
            case KEYS -> keys.add(exchange, body);
            case ACCESS_KEYS -> access.create(exchange, body);
            case ACCESS_KEY -> access.change(exchange, body);
            case LINKS -> access.link(exchange, body);
            default -> throw new AssertionError("takes no JSON: " + exchange);
        }
    }

    private void serve(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        switch (target.endpoint()) {
            case FILE -> file(exchange, target);
            case LISTING -> list(exchange, target);
            case UPLOADS -> parts.list(exchange, target, page(target.query()));
            case UPLOAD -> parts.serve(exchange, target);
            case CHANGES -> changes(exchange, target);
            case CONFLICTS -> conflicts(exchange, target);
            case CONFLICT -> conflict(exchange, target);
            case VERSIONS -> versions.list(exchange, target, page(target.query()));
            case NOTES -> versions.notes(exchange, target);
            case BUCKET -> buckets.delete(exchange, target);
            case SETTINGS -> buckets.settings(exchange, target);
            case BUCKETS -> buckets.list(exchange, target);
            case CLUSTER -> {
                target.query().allowOnly();
                exchange.then(cluster.statusAsync(), status -> ok(exchange, Json.status(status)));
            }
            case OWNERS -> {
                target.query().allowOnly();
                exchange.then(
                        admin.manifestOwnersAsync(target.bucket(), target.key()),
                        owners -> ok(exchange, Json.owners(owners)));
            }
            case CHUNK -> {
                target.query().allowOnly();
                ChunkId id = RequestText.parse("chunk id of 64 hexadecimal digits", target.key(), ChunkId::parse);
                exchange.then(admin.chunkAsync(id), report -> ok(exchange, Json.chunk(report)));
            }
            case FILE_CHUNKS, FILE_COPIES -> chunks(exchange, target);
            case EVENTS -> gateway.events.serve(exchange);
            case REPAIR -> repair.status(exchange, target);
            case REPAIR_THROTTLE -> repair.throttle(exchange, target);
            case REPAIR_START -> repair.start(exchange, target);
            case REPAIR_PAUSE -> repair.pause(exchange, target);
            case REPAIR_RESUME -> repair.resume(exchange, target);
            case BACKUP -> BackupRoute.serve(exchange, target, gateway.options.backups());
            case VIEW -> views.status(exchange, target);
            case DRAIN -> views.drain(exchange, target);
            case EVICT -> views.evict(exchange, target);
            case FORCE_VIEW -> views.force(exchange, target);
            case LIVE -> health(exchange, false, NodeHealth::live);
            case READY -> health(exchange, false, NodeHealth::ready);
            case REDUNDANT -> health(exchange, true, NodeHealth::redundant);
            case METRICS -> metrics.serve(exchange);
            case INDEX -> exchange.answer(browserPage.index(exchange));
            case ASSET -> exchange.answer(browserPage.asset(exchange));
            case KEYS, KEY -> keys.serve(exchange, target);
            case SESSION, ACCESS_KEYS, ACCESS_KEY -> access.serve(exchange, target);
            case LINKS, COPIES, NONE -> throw new AssertionError("answered before it was dispatched: " + exchange);
        }
    }

    private void file(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        Optional<VersionId> version = VersionRoutes.version(target.query());
        if (!is(exchange, HttpMethod.DELETE)) {
            downloads.serve(exchange, target, version);
        } else if (version.isPresent()) {
            versions.delete(exchange, target, version.get());
        } else {
            exchange.then(
                    cluster.bucket(target.bucket())
                            .deleteAsync(target.key(), OptionsParser.delete(exchange.headers(), target.query())),
                    existed -> deleted(exchange, existed));
        }
    }

    private void chunks(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly("from", "limit");
        long from = target.query().value("from", 0L, text -> RequestText.number(text, 0, Long.MAX_VALUE));
        int limit = limit(target.query());
        if (target.endpoint() == Endpoint.FILE_CHUNKS) {
            exchange.then(
                    admin.chunksAsync(target.bucket(), target.key(), from, limit),
                    chunks -> ok(exchange, Json.chunks(chunks)));
            return;
        }
        exchange.reserve(limit * COPIES_BYTES_PER_CHUNK, ConnectionBudget.Need.REQUEST);
        exchange.then(
                gateway.monitor.copies(target.bucket(), target.key(), from, limit),
                copies -> ok(exchange, MonitorJson.copies(copies)));
    }

    private static void deleted(Exchange exchange, boolean existed) {
        Reply reply = Reply.empty(HttpResponseStatus.NO_CONTENT);
        reply.headers().set("X-Kepler-Deleted", Boolean.toString(existed));
        exchange.answer(reply);
    }

    private void conflict(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        if (!is(exchange, HttpMethod.DELETE)) {
            downloads.serveConflict(exchange, target);
            return;
        }
        target.query().allowOnly("version");
        exchange.then(
                cluster.bucket(target.bucket())
                        .conflicts()
                        .dropAsync(target.key(), OptionsParser.loser(target.query())),
                existed -> deleted(exchange, existed));
    }

    private void changes(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly("cursor");
        exchange.then(
                cluster.bucket(target.bucket()).changePageAsync(target.query().text("cursor")),
                page -> exchange.answer(FileJson.changes(page)));
    }

    private void conflicts(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        QueryParameters query = target.query();
        query.allowOnly("prefix", "after", "limit");
        ListOptions options = page(query);
        exchange.then(
                cluster.bucket(target.bucket()).conflicts().listPageAsync(options),
                page -> exchange.answer(new FileJson(exchange.caller).conflicts(page)));
    }

    private void list(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        QueryParameters query = target.query();
        query.allowOnly("prefix", "delimiter", "after", "limit", "consistency");
        ListOptions options =
                page(query).withConsistency(query.value("consistency", Consistency.QUORUM, Consistency::parse));
        options = query.text("delimiter").map(options::withDelimiter).orElse(options);
        exchange.then(
                cluster.bucket(target.bucket()).listPageAsync(options),
                page -> exchange.answer(new FileJson(exchange.caller).page(page)));
    }

    private static ListOptions page(QueryParameters query) throws RefusedRequestException {
        ListOptions options =
                ListOptions.prefix(query.text("prefix").orElse("")).withPageSize(limit(query));
        return query.text("after").map(options::withAfter).orElse(options);
    }

    private static int limit(QueryParameters query) throws RefusedRequestException {
        int most = ListOptions.MAX_PAGE_SIZE;
        return query.value("limit", most, text -> (int) RequestText.number(text, 1, most));
    }

    private void health(Exchange exchange, boolean withRedundant, Predicate<NodeHealth> healthy) {
        boolean onlyLive = exchange.endpoint() == Endpoint.LIVE;
        exchange.then(onlyLive ? gateway.health.liveness() : gateway.health.health(withRedundant), health -> {
            HttpResponseStatus status =
                    healthy.test(health) ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE;
            JsonObject json = onlyLive ? Json.liveness(health) : Json.health(health);
            if (withRedundant) {
                json.addProperty("redundant", health.redundant());
            }
            exchange.answer(exchange.caller.isStranger() ? Reply.empty(status) : Reply.json(status, json));
        });
    }

    private static void ok(Exchange exchange, JsonObject json) {
        exchange.answer(Reply.json(json));
    }

    private static boolean is(Exchange exchange, HttpMethod method) {
        return exchange.request().method().equals(method);
    }
}
