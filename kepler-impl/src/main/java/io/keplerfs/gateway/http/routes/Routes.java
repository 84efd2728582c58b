package io.keplerfs.gateway.http.routes;

import static io.keplerfs.gateway.http.call.Permission.ANY_KEY;
import static io.keplerfs.gateway.http.call.Permission.BUCKETS;
import static io.keplerfs.gateway.http.call.Permission.COPY;
import static io.keplerfs.gateway.http.call.Permission.OPERATE;
import static io.keplerfs.gateway.http.call.Permission.OPTIONAL_KEY;
import static io.keplerfs.gateway.http.call.Permission.PUBLIC;
import static io.keplerfs.gateway.http.call.Permission.READ;
import static io.keplerfs.gateway.http.call.Permission.READ_OR_LINK;
import static io.keplerfs.gateway.http.call.Permission.SIGN_LINK;
import static io.keplerfs.gateway.http.call.Permission.WRITE;
import static io.keplerfs.gateway.http.call.Permission.WRITE_OR_LINK;

import com.google.gson.JsonObject;
import io.keplerfs.KeplerException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.gateway.http.call.Endpoint;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.GatewayContext;
import io.keplerfs.gateway.http.call.Permission;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.http.call.Route;
import io.keplerfs.gateway.web.message.DiscardedBody;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import java.util.List;

/**
 * Declares each route of the HTTP API: method, path, who may call it, which body it takes, and its handler. Thread-safe.
 *
 * <p>The following routes tell our own clients where data is. {@code /v1/cluster/former-members} returns {@code
 * {"formerMembers":[{"id","label"}]}}, the drained, evicted and replaced nodes that this node has met. {@code /v1/owners} returns
 * {@code {"owners":[Member]}} in order, also for a file that does not exist.
 *
 * <p>{@code /v1/file-chunks} returns the hashes of the current version as {@code {"chunks"}}, or 404. It starts at the index {@code
 * from}, and a page with fewer than {@code limit} chunks is the last. The limit is at most 1000.
 *
 * <p>{@code /v1/file-copies} is paged in the same way, and returns {@code
 * {"version","sizeBytes","owners","holders","chunks":[{"id","sizeBytes","copies":[{"node","state","verifiedAt"}]}]}}. The holders
 * are the owners of the manifest that have this version. A state is {@code live}, {@code trash}, {@code quarantine}, {@code none},
 * or {@code unknown} for an unreachable owner.
 *
 * <p>{@code /v1/chunks} says why each replica is kept, or when it will be deleted: {@code
 * {"id","epoch","settled","copies":[{"node","owner","state","why","references":[{"upload","bucket","key","state","since"}]}]}}.
 */
public final class Routes {
    private final GatewayContext gateway;
    private final List<Endpoint> endpoints;

    public Routes(GatewayContext gateway, EventFeed events) {
        this.gateway = gateway;
        this.endpoints = Endpoint.group(table(events));
    }

    /** {@code GET /} lists the routes in this order. */
    private List<Route> table(EventFeed events) {
        ClusterAdmin admin = ClusterAdmin.of(gateway.cluster);
        PageRoutes page = new PageRoutes(gateway);
        StatusCache<List<FollowerStatus>> followers =
                new StatusCache<>(() -> admin.mirrors().listAsync(), gateway::nanoTime);
        MetricsPage metrics = new MetricsPage(gateway, followers);
        ClusterRoutes cluster = new ClusterRoutes(gateway, admin, followers);
        BucketRoutes buckets = new BucketRoutes();
        UsageRoutes usage = new UsageRoutes();
        VersionRoutes versions = new VersionRoutes(gateway.admission);
        FileRoutes files = new FileRoutes(versions);
        FileDownload downloads = new FileDownload(gateway);
        PartRoutes parts = new PartRoutes();
        CopyRoute copies = new CopyRoute(gateway.admission);
        PathRoutes paths = new PathRoutes(gateway.admission);
        AccessRoutes access = new AccessRoutes(gateway);
        KeysRoute keys = new KeysRoute(gateway);
        ViewRoutes views = new ViewRoutes(admin.views());
        UpgradeRoutes upgrade = new UpgradeRoutes(admin.upgrade());
        MirrorRoutes mirrors = new MirrorRoutes();
        RepairRoutes repair = new RepairRoutes(admin.repair(), views);
        Permission scrape = gateway.options.access().settings().publicMetrics() ? OPTIONAL_KEY : ANY_KEY;
        return List.of(
                new Route("GET", "/", PUBLIC, noBody((exchange, target) -> page.index(exchange, endpoints))),
                new Route("GET", "/ui/{path}", PUBLIC, noBody(page::asset)),
                new Route("GET", "/health/live", PUBLIC, noBody(cluster::live)),
                new Route("GET", "/health/ready", PUBLIC, noBody(cluster::ready)),
                new Route("GET", "/health/redundant", PUBLIC, noBody(cluster::redundant)),
                new Route("GET", "/metrics", scrape, noBody((exchange, target) -> metrics.serve(exchange))),
                // Buckets and files
                new Route("GET", "/v1/buckets", ANY_KEY, noBody(buckets::list)),
                new Route("PUT", "/v1/buckets/{bucket}", BUCKETS, longJson(buckets::create)),
                new Route("DELETE", "/v1/buckets/{bucket}", BUCKETS, noBody(buckets::delete)),
                new Route("GET", "/v1/buckets/{bucket}/settings", READ, noBody(buckets::settings)),
                new Route("PUT", "/v1/buckets/{bucket}/settings", BUCKETS, longJson(buckets::replaceSettings)),
                new Route("GET", "/v1/buckets/{bucket}/expiry", READ, noBody(ExpiryRoutes::get)),
                new Route("PUT", "/v1/buckets/{bucket}/expiry", BUCKETS, longJson(ExpiryRoutes::replace)),
                new Route("GET", "/v1/buckets/{bucket}/expiry/dry-run", READ, noBody(ExpiryRoutes::dryRun)),
                new Route("GET", "/v1/usage", ANY_KEY, noBody(usage::list)),
                new Route("GET", "/v1/buckets/{bucket}/usage", READ, noBody(usage::usage)),
                new Route("POST", "/v1/buckets/{bucket}/usage", READ, noBody(usage::count)),
                new Route("PUT", "/v1/buckets/{bucket}/quota", OPERATE, json(usage::setQuota)),
                new Route("DELETE", "/v1/buckets/{bucket}/quota", OPERATE, noBody(usage::removeQuota)),
                new Route("GET", "/v1/files/{bucket}", READ, noBody(files::list)),
                new Route("GET", "/v1/files/{bucket}/{key}", READ_OR_LINK, noBody(downloads::serve)),
                new Route(
                        "PUT",
                        "/v1/files/{bucket}/{key}",
                        WRITE_OR_LINK,
                        DigestCheck.around(new FileUpload(gateway)::begin)),
                new Route("DELETE", "/v1/files/{bucket}/{key}", WRITE, noBody(files::delete)),
                new Route("POST", "/v1/appends/{bucket}/{key}", WRITE, DigestCheck.around(AppendRoute::begin)),
                new Route("POST", "/v1/snapshots/{bucket}/{key}", READ, longJson(downloads::serveHandle)),
                new Route("POST", "/v1/deletes/{bucket}", WRITE, longJson(DeleteRoute::serve)),
                new Route("GET", "/v1/versions/{bucket}", READ, noBody(versions::list)),
                new Route("GET", "/v1/notes/{bucket}/{key}", READ, noBody(versions::notes)),
                new Route("PUT", "/v1/notes/{bucket}/{key}", WRITE, longJson(versions::replaceNotes)),
                new Route("GET", "/v1/uploads/{bucket}", READ, noBody(parts::list)),
                new Route("GET", "/v1/uploads/{bucket}/{key}", WRITE, noBody(parts::describe)),
                new Route("PUT", "/v1/uploads/{bucket}/{key}", WRITE, DigestCheck.around(parts::put)),
                new Route("POST", "/v1/uploads/{bucket}/{key}", WRITE, longJson(parts::post)),
                new Route("DELETE", "/v1/uploads/{bucket}/{key}", WRITE, noBody(parts::abort)),
                new Route("POST", "/v1/copies", COPY, longJson(copies::serve)),
                new Route("POST", "/v1/copies/{bucket}", WRITE, longJson(copies::serveBatch)),
                new Route("POST", "/v1/moves/{bucket}/{key}", WRITE, longJson(paths::move)),
                new Route("POST", "/v1/unlinks/{bucket}/{key}", WRITE, longJson(paths::delete)),
                new Route("POST", "/v1/attributes/{bucket}/{key}", WRITE, longJson(paths::setAttributes)),
                new Route("GET", "/v1/changes/{bucket}", READ, noBody(files::changes)),
                new Route("POST", "/v1/key-checks/{bucket}", WRITE, longJson(files::checkKey)),
                new Route("GET", "/v1/times/{bucket}", READ, noBody(files::agreedDate)),
                new Route("GET", "/v1/times/{bucket}/{key}", READ, noBody(files::writeTime)),
                new Route("GET", "/v1/conflicts/{bucket}", READ, noBody(files::conflicts)),
                new Route("GET", "/v1/conflicts/{bucket}/{key}", READ, noBody(downloads::serveConflict)),
                new Route("DELETE", "/v1/conflicts/{bucket}/{key}", WRITE, noBody(files::dropConflict)),
                // The cluster and its callers
                new Route("GET", "/v1/cluster", ANY_KEY, noBody(cluster::status)),
                new Route("GET", "/v1/cluster/events", ANY_KEY, noBody(events::serve)),
                new Route("GET", "/v1/session", OPTIONAL_KEY, noBody(access::session)),
                new Route("POST", "/v1/links", SIGN_LINK, json(access::link)),
                new Route("POST", "/v1/upload-links", SIGN_LINK, json(access::uploadLink)),
                new Route("GET", "/v1/access-keys", OPERATE, noBody(access::list)),
                new Route("POST", "/v1/access-keys", OPERATE, json(access::create)),
                new Route("GET", "/v1/access-keys/{id}", OPERATE, noBody(access::get)),
                new Route("PATCH", "/v1/access-keys/{id}", OPERATE, json(access::change)),
                new Route("DELETE", "/v1/access-keys/{id}", OPERATE, noBody(access::remove)),
                new Route("GET", "/v1/access-secrets", OPERATE, noBody(access::export)),
                // Operation
                new Route("GET", "/v1/keys", OPERATE, noBody(keys::list)),
                new Route("POST", "/v1/keys", OPERATE, json(keys::add)),
                new Route("PUT", "/v1/keys/{fingerprint}", OPERATE, noBody(keys::use)),
                new Route("DELETE", "/v1/keys/{fingerprint}", OPERATE, noBody(keys::remove)),
                new Route("POST", "/v1/data-keys/rewrap", OPERATE, json(keys::rewrap)),
                new Route("POST", "/v1/backup", OPERATE, noBody(new BackupRoute(gateway.options.backups())::serve)),
                new Route("GET", "/v1/cluster/view", ANY_KEY, noBody(views::status)),
                new Route("GET", "/v1/cluster/former-members", ANY_KEY, noBody(views::formerMembers)),
                new Route("POST", "/v1/cluster/members/{node}/drain", OPERATE, noBody(views::drain)),
                new Route("DELETE", "/v1/cluster/members/{node}/drain", OPERATE, noBody(views::cancelDrain)),
                new Route("POST", "/v1/cluster/members/{node}/evict", OPERATE, noBody(views::evict)),
                new Route("POST", "/v1/cluster/shrink", OPERATE, noBody(views::shrink)),
                new Route("POST", "/v1/cluster/merge", OPERATE, noBody(views::merge)),
                new Route("POST", "/v1/cluster/force-view", OPERATE, noBody(views::force)),
                new Route("GET", "/v1/cluster/upgrade", ANY_KEY, noBody(upgrade::status)),
                new Route("POST", "/v1/cluster/upgrade/hold", OPERATE, noBody(upgrade::hold)),
                new Route("DELETE", "/v1/cluster/upgrade/hold", OPERATE, noBody(upgrade::resume)),
                new Route("POST", "/v1/cluster/upgrade/finish", OPERATE, noBody(upgrade::finish)),
                new Route("GET", "/v1/repair", ANY_KEY, noBody(repair::status)),
                new Route("GET", "/v1/repair/missing", ANY_KEY, noBody(repair::countMissing)),
                new Route("GET", "/v1/repair/missing/files", READ, noBody(repair::listMissing)),
                new Route("POST", "/v1/repair/throttle", OPERATE, noBody(repair::throttle)),
                new Route("POST", "/v1/repair/{work}/start", OPERATE, noBody(repair::start)),
                new Route("POST", "/v1/repair/{work}/pause", OPERATE, noBody(repair::pause)),
                new Route("POST", "/v1/repair/{work}/resume", OPERATE, noBody(repair::resume)),
                new Route("GET", "/v1/mirrors", ANY_KEY, noBody(mirrors::list)),
                new Route("GET", "/v1/mirrors/{bucket}/{target}/failed", READ, noBody(mirrors::failedKeys)),
                new Route("GET", "/v1/mirrors/{bucket}/{target}/key-warning", OPERATE, noBody(mirrors::keyWarning)),
                new Route("POST", "/v1/mirrors/{bucket}/{target}/pause", OPERATE, noBody(mirrors::pause)),
                new Route("POST", "/v1/mirrors/{bucket}/{target}/resume", OPERATE, noBody(mirrors::resume)),
                new Route("POST", "/v1/mirrors/{bucket}/{target}/restart", OPERATE, noBody(mirrors::restart)),
                new Route("PUT", "/v1/mirrors/{bucket}/{target}/webhook", OPERATE, longJson(mirrors::addWebhook)),
                new Route("PUT", "/v1/mirrors/{bucket}/{target}/rule", OPERATE, longJson(mirrors::importRule)),
                new Route("PUT", "/v1/mirrors/{bucket}/{target}", OPERATE, longJson(mirrors::add)),
                new Route("DELETE", "/v1/mirrors/{bucket}/{target}", OPERATE, noBody(mirrors::remove)),
                // Where the bytes are
                new Route("GET", "/v1/owners/{bucket}/{key}", READ, noBody(cluster::owners)),
                new Route("GET", "/v1/file-chunks/{bucket}/{key}", READ, noBody(cluster::chunks)),
                new Route("GET", "/v1/file-copies/{bucket}/{key}", READ, noBody(cluster::copies)),
                new Route("GET", "/v1/chunks/{id}", READ, noBody(cluster::chunk)));
    }

    /** Finds the endpoint of an encoded path. Returns {@link Endpoint#NONE} for an unknown path. */
    public Endpoint find(String path) {
        for (Endpoint endpoint : endpoints) {
            if (endpoint.match(path).isPresent()) {
                return endpoint;
            }
        }
        return Endpoint.NONE;
    }

    private interface PlainHandler {
        void serve(Exchange exchange, RequestTarget target) throws RefusedRequestException;
    }

    private interface JsonHandler {
        void serve(Exchange exchange, RequestTarget target, JsonObject body)
                throws RefusedRequestException, KeplerException;
    }

    private Route.Handler noBody(PlainHandler handler) {
        int small = gateway.server.limits().smallBytes();
        return (exchange, target) ->
                new DiscardedBody(small, () -> exchange.attempt(() -> handler.serve(exchange, target)));
    }

    /** A short object that says everything, so the call takes no query parameters. */
    private static Route.Handler json(JsonHandler handler) {
        return DigestCheck.around((exchange, target) -> {
            target.query().allowOnly();
            return JsonBody.receive(exchange, body -> handler.serve(exchange, target, body));
        });
    }

    /** An object that may have long lists, or be left out. */
    private static Route.Handler longJson(JsonHandler handler) {
        return DigestCheck.around(
                (exchange, target) -> JsonBody.receiveLists(exchange, body -> handler.serve(exchange, target, body)));
    }
}
