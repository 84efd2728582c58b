package io.keplerfs.client;

import com.google.gson.JsonObject;
import io.keplerfs.BucketSettings;
import io.keplerfs.Copy;
import io.keplerfs.Credentials;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Deletion;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Quota;
import io.keplerfs.base.ids.IdSlots;
import io.keplerfs.base.ids.SlotId;
import io.keplerfs.base.wire.BytesHeader;
import io.keplerfs.base.wire.Frames;
import io.keplerfs.base.wire.InheritHeader;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.inner.KeyCheck;
import io.keplerfs.inner.PathChange;
import io.keplerfs.json.CopyJson;
import io.keplerfs.json.DeletionJson;
import io.keplerfs.json.FileJson;
import io.keplerfs.json.NotesJson;
import io.keplerfs.json.PathChangeJson;
import io.keplerfs.json.UsageJson;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.FeedQuery;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import okhttp3.Headers;
import okhttp3.HttpUrl;
import okhttp3.MediaType;
import okhttp3.Request;
import okhttp3.RequestBody;

/**
 * Builds the requests of docs/reference/http.md. Thread-safe.
 *
 * <p>Every write gets its version id here, before it is sent. If the response is lost, the client can repeat the write with the
 * same id, or tell the id to the caller.
 */
final class RequestFactory {
    /** A gateway needs up to 30 s to change the view. */
    private static final Duration VIEW_TIMEOUT = Duration.ofSeconds(40);

    private static final Duration SHORTEST_TIMEOUT = Duration.ofMillis(1);
    static final Duration LONGEST_TIMEOUT = Duration.ofHours(1);

    /** Without the first header, OkHttp would unpack a file with Content-Encoding, and hide its length. */
    static final Headers OF_EVERY_REQUEST =
            Headers.of("Accept-Encoding", "identity", Frames.HEADER, Frames.Check.CRC_32C.word);

    private final Headers common;
    private final GatewayClock clock;
    private final RandomGenerator random;
    private final IdSlots slots = new IdSlots();

    /**
     * @param clock time for version ids
     * @param random thread-safe source of version ids
     */
    RequestFactory(Credentials credentials, GatewayClock clock, RandomGenerator random) {
        Headers.Builder headers = OF_EVERY_REQUEST.newBuilder();
        if (!credentials.bearerToken().isEmpty()) {

            headers.add("Authorization", "Bearer " + credentials.bearerToken());
        }
        this.common = headers.build();
        this.clock = clock;
        this.random = random;
    }

    GatewayRequest status() {
        return read("read the status of the cluster", ApiUrls.path("v1/cluster"));
    }

    GatewayRequest shrink(List<NodeId> kept) {
        HttpUrl.Builder url = ApiUrls.path("v1/cluster/shrink").newBuilder();
        parameter(url, "keep", commaSeparated(kept));
        return changeView("shrink the cluster", call("POST", url.build()));
    }

    GatewayRequest merge(UUID cluster) {
        HttpUrl.Builder url = ApiUrls.path("v1/cluster/merge").newBuilder();
        parameter(url, "cluster", cluster.toString());
        return changeView("merge with cluster " + cluster, call("POST", url.build()));
    }

    /** Forces a view. Never repeated at a second gateway, because two forced views are two clusters. */
    GatewayRequest forceView(List<NodeId> survivors) {
        HttpUrl.Builder url = ApiUrls.path("v1/cluster/force-view").newBuilder();
        parameter(url, "survivors", commaSeparated(survivors));
        parameter(url, "accept-data-loss", "true");
        return change("force a view", call("POST", url.build()), false, VIEW_TIMEOUT);
    }

    GatewayRequest changeView(String what, Request.Builder request) {
        return change(what, request, true, VIEW_TIMEOUT);
    }

    GatewayRequest changeMirror(String bucket, String target, String operation) throws InvalidRequestException {
        HttpUrl url = ApiUrls.mirror(bucket, target, "/" + operation);
        return change(operation + " the mirror of " + bucket, call("POST", url));
    }

    GatewayRequest restartMirror(String bucket, String target, Mirrors.Start from) throws InvalidRequestException {
        HttpUrl.Builder url = ApiUrls.mirror(bucket, target, "/restart").newBuilder();
        parameter(url, "from", from.name().toLowerCase(Locale.ROOT));
        return change("restart the mirror of " + bucket, call("POST", url.build()));
    }

    GatewayRequest addSecret(String secret) {
        JsonObject json = new JsonObject();
        json.addProperty("secret", secret);
        return change(
                "add a cluster secret",
                call("POST", ApiUrls.secrets(), json)
                        .tag(Connections.CarriesSecret.class, new Connections.CarriesSecret()));
    }

    /** Millions of rows take minutes. */
    GatewayRequest backup(Path to) {
        HttpUrl.Builder url = ApiUrls.path("v1/backup").newBuilder();
        parameter(url, "to", to.toString());
        Request request = request(url.build()).post(RequestBody.EMPTY).build();
        return GatewayRequest.write("back up to " + to, request, newVersion(), false, LONGEST_TIMEOUT);
    }

    GatewayRequest createAccessKey(JsonObject key) {
        return changeOnce("create an access key", call("POST", ApiUrls.accessKeys(), key));
    }

    GatewayRequest link(String route, JsonObject file) {
        return GatewayRequest.read(
                "sign a link", request(ApiUrls.path(route)).post(body(file)).build(), PutOptions.DEFAULT_TIMEOUT);
    }

    static RequestBody body(JsonObject json) {
        return RequestBody.create(PercentEncoding.utf8(json.toString()), MediaType.get("application/json"));
    }

    GatewayRequest repairCommand(RepairJob job, String command, List<NodeId> nodes) {
        return repairCommand(
                command + " " + job.word(),
                ApiUrls.path("v1/repair/" + job.word() + "/" + command).newBuilder(),
                nodes);
    }

    GatewayRequest missingFiles(String after, int limit) {
        if (limit == 0) {
            return read("number of missing files", ApiUrls.path("v1/repair/missing"));
        }
        HttpUrl.Builder url = ApiUrls.path("v1/repair/missing/files").newBuilder();
        parameter(url, "limit", Integer.toString(Math.min(limit, ListOptions.MAX_PAGE_SIZE)));
        if (!after.isEmpty()) {
            parameter(url, "after", after);
        }
        return read("missing files", url.build());
    }

    GatewayRequest throttle(long bytesPerSecond, List<NodeId> nodes) {
        HttpUrl.Builder url = ApiUrls.path("v1/repair/throttle").newBuilder();
        parameter(url, "bytesPerSecond", Long.toString(bytesPerSecond));
        return repairCommand("throttle to " + bytesPerSecond + " bytes per second", url, nodes);
    }

    private GatewayRequest repairCommand(String what, HttpUrl.Builder url, List<NodeId> nodes) {
        if (!nodes.isEmpty()) {
            parameter(url, "node", commaSeparated(nodes));
        }
        return change(what, call("POST", url.build()));
    }

    GatewayRequest chunks(String bucket, String key, long from, int limit) throws InvalidRequestException {
        return checked("chunks of " + bucket + "/" + key, what -> {
            HttpUrl.Builder url = ApiUrls.ofKey("v1/file-chunks/", bucket, key).newBuilder();
            parameter(url, "from", Long.toString(from));
            parameter(url, "limit", Integer.toString(limit));
            return read(what, url.build());
        });
    }

    GatewayRequest owners(String bucket, String key) throws InvalidRequestException {
        return checked("owners of " + bucket + "/" + key, what -> read(what, ApiUrls.owners(bucket, key)));
    }

    GatewayRequest createBucket(String bucket, Optional<BucketSettings> settings) throws InvalidRequestException {
        return checked(
                "create bucket " + bucket,
                what -> change(
                        what,
                        request(ApiUrls.bucket(bucket))
                                .put(settings.map(NotesJson::of)
                                        .map(RequestFactory::body)
                                        .orElse(RequestBody.EMPTY))));
    }

    /** Replaces what the caller has seen. It is not repeated, because the repetition of a success would look like a lost race. */
    GatewayRequest replace(String name, Supplier<HttpUrl> url, String seenEtag, JsonObject json)
            throws InvalidRequestException {
        return checked(
                name,
                what -> changeOnce(
                        what,
                        request(url.get()).header("If-Match", quoted(seenEtag)).put(body(json))));
    }

    GatewayRequest deleteBucket(String bucket) throws InvalidRequestException {
        return checked("delete bucket " + bucket, what -> changeOnce(what, call("DELETE", ApiUrls.bucket(bucket))));
    }

    /** Millions of versions take minutes. */
    GatewayRequest count(String bucket) throws InvalidRequestException {
        return checked(
                "count bucket " + bucket,
                what -> GatewayRequest.read(
                        what,
                        request(ApiUrls.usage(bucket)).post(RequestBody.EMPTY).build(),
                        LONGEST_TIMEOUT));
    }

    GatewayRequest setQuota(String bucket, Quota quota) throws InvalidRequestException {
        return checked("set the quota of bucket " + bucket, what -> {
            Request.Builder request = request(ApiUrls.quota(bucket));
            return change(what, quota.isNone() ? request.delete() : request.put(body(UsageJson.QUOTA.tree(quota))));
        });
    }

    GatewayRequest list(String bucket, ListOptions options) throws InvalidRequestException {
        return checked("list " + bucket + "/" + options.prefix(), what -> {
            HttpUrl.Builder url = page(ApiUrls.ofBucket("v1/files/", bucket), options);
            parameter(url, "consistency", options.consistency().word());
            return read(what, url.build());
        });
    }

    GatewayRequest conflicts(String bucket, ListOptions options) throws InvalidRequestException {
        return checked(
                "list conflicts of " + bucket + "/" + options.prefix(),
                what -> read(
                        what,
                        page(ApiUrls.ofBucket("v1/conflicts/", bucket), options).build()));
    }

    GatewayRequest changes(String bucket, FeedQuery query) throws InvalidRequestException {
        return harmless("changes of " + bucket, () -> {
            HttpUrl.Builder url = ApiUrls.ofBucket("v1/changes/", bucket).newBuilder();
            query.cursor().ifPresent(text -> parameter(url, "cursor", text));
            List<String> prefixes = query.encodedPrefixes();
            if (!prefixes.isEmpty()) {
                parameter(url, "prefixes", String.join(",", prefixes));
            }
            if (query.waits()) {
                parameter(url, "wait", "true");
            }
            return url.build();
        });
    }

    GatewayRequest checkKey(String bucket, KeyCheck check) throws InvalidRequestException {
        return checked("check a data key for " + bucket, what -> {
            JsonObject json = FileJson.KEY_CHECK.tree(check).getAsJsonObject();
            Request post = call("POST", ApiUrls.ofBucket("v1/key-checks/", bucket), json)
                    .build();
            return GatewayRequest.read(what, post, PutOptions.DEFAULT_TIMEOUT);
        });
    }

    GatewayRequest uploads(String bucket, ListOptions options) throws InvalidRequestException {
        return harmless(
                "list uploads of " + bucket,
                () -> page(ApiUrls.ofBucket("v1/uploads/", bucket), options)
                        .removeAllQueryParameters("delimiter")
                        .build());
    }

    /** A request that changes nothing, so any gateway may get it again. */
    GatewayRequest harmless(String name, Supplier<HttpUrl> url) throws InvalidRequestException {
        return checked(name, what -> read(what, url.get()));
    }

    GatewayRequest abort(String name, Supplier<HttpUrl> upload) throws InvalidRequestException {
        return checked(name, what -> write(what, call("DELETE", upload.get())));
    }

    /** Asks for a page of a listing that knows no folders. */
    GatewayRequest flatPage(String name, HttpUrl list, ListOptions options) throws InvalidRequestException {
        return harmless(
                name,
                () -> page(list, options).removeAllQueryParameters("delimiter").build());
    }

    static HttpUrl.Builder page(HttpUrl list, ListOptions options) {
        HttpUrl.Builder url = list.newBuilder();
        parameter(url, "prefix", options.prefix());
        options.delimiter().ifPresent(delimiter -> parameter(url, "delimiter", delimiter));
        options.after().ifPresent(after -> parameter(url, "after", after));
        parameter(url, "limit", Integer.toString(options.pageSize()));
        return url;
    }

    /** A PUT of content. */
    GatewayRequest put(String name, Supplier<HttpUrl> target, UploadBody content, PutOptions options)
            throws InvalidRequestException {
        return upload("PUT", name, target, content, options);
    }

    /** A request with content, and with the options of a put. */
    GatewayRequest upload(String method, String name, Supplier<HttpUrl> target, UploadBody content, PutOptions options)
            throws InvalidRequestException {
        return BodyWithNotes.isNeeded(options) || content.isStreamed()
                ? store(method, name, withNotes(target, "after-content"), new BodyWithNotes(content, options), options)
                : store(method, name, target, content, options);
    }

    /**
     * A PUT of a part from a stream, without notes. After {@code notes=after-content}, a gateway of the last release would not give the
     * part its hash as its tag.
     *
     * @param withCrc such a gateway refuses the request if this is true
     */
    GatewayRequest streamedPart(
            String name, Supplier<HttpUrl> target, UploadBody content, PutOptions options, boolean withCrc)
            throws InvalidRequestException {
        return withCrc
                ? store("PUT", name, withNotes(target, "none"), new BodyWithNotes(content, options), options)
                : store("PUT", name, target, content, options);
    }

    private static Supplier<HttpUrl> withNotes(Supplier<HttpUrl> target, String where) {
        return () -> target.get().newBuilder().addQueryParameter("notes", where).build();
    }

    /** A POST of JSON with the options of a put. Their notes are added to the JSON. */
    GatewayRequest post(String name, Supplier<HttpUrl> target, JsonObject json, PutOptions options)
            throws InvalidRequestException {
        if (BodyWithNotes.isNeeded(options)) {
            json.add("notes", NotesJson.of(BodyWithNotes.notesOf(options)));
        }
        return store("POST", name, target, checked(name, what -> body(json)), options);
    }

    private GatewayRequest store(
            String method, String name, Supplier<HttpUrl> target, RequestBody body, PutOptions options)
            throws InvalidRequestException {
        VersionId version = options.version().orElseGet(() -> lentVersion(options.durability()));
        return checked(name + " v" + version, what -> {
            Headers.Builder headers =
                    headers(options.timeout(), version, options.version().isPresent(), options.isRetry());
            if (options.contentType().isEmpty()) {
                // A gateway would take it for the unknown type of a browser, while a node refuses it.
                throw new IllegalArgumentException("the content type is empty. Leave it out if the type is unknown");
            }
            headers.add("Content-Type", options.contentType());
            headers.add(BytesHeader.NAME, BytesHeader.of(options.storedBytes()));
            if (options.inherits()) {
                headers.add(InheritHeader.NAME, "true");
            }
            if (options.keepsAttributes()) {
                headers.add(InheritHeader.ATTRIBUTES, "true");
            }
            if (options.addsAttributes()) {
                headers.add(InheritHeader.ADDED_ATTRIBUTES, "true");
            }
            if (options.needsLastingParts()) {
                headers.add(InheritHeader.LASTING_PARTS, "true");
            }
            FileHeaders.addMetadata(options.metadata(), headers);
            conditions(headers, options.ifMatch(), options.fencingToken());
            if (options.onlyIfAbsent()) {
                headers.add("If-None-Match", "*");
            }
            if (body instanceof UploadBody upload && upload.mayBeLarge()) {
                headers.add("Expect", "100-continue");
            }
            HttpUrl.Builder url =
                    writeUrl(target.get(), options.durability(), options.onlyIfPresent(), options.ifTag());
            options.ifNotTag().ifPresent(tag -> parameter(url, "ifNotTag", tag));
            Request request = request(url, headers).method(method, body).build();
            return GatewayRequest.write(what, request, version, true, options.timeout());
        });
    }

    GatewayRequest changePath(String bucket, String key, PathChange change, PutOptions options)
            throws InvalidRequestException {
        VersionId version = options.version().orElseGet(() -> lentVersion(options.durability()));
        return checked("change " + bucket + "/" + key, what -> {
            HttpUrl url = ApiUrls.ofKey(PathChangeJson.routeOf(change), bucket, key);
            Request request = request(
                            url.newBuilder(),
                            headers(
                                    options.timeout(),
                                    version,
                                    options.version().isPresent(),
                                    options.isRetry()))
                    .post(body(PathChangeJson.of(change)))
                    .tag(PathChange.class, change)
                    .build();
            return GatewayRequest.write(what, request, version, true, options.timeout());
        });
    }

    GatewayRequest delete(String name, Supplier<HttpUrl> target, DeleteOptions options) throws InvalidRequestException {
        VersionId version = options.version().orElseGet(() -> lentVersion(options.durability()));
        return checked(name, what -> {
            Headers.Builder headers =
                    headers(options.timeout(), version, options.version().isPresent(), options.isRetry());
            conditions(headers, options.ifMatch(), options.fencingToken());
            HttpUrl.Builder url =
                    writeUrl(target.get(), options.durability(), options.onlyIfPresent(), options.ifTag());
            return GatewayRequest.write(what, request(url, headers).delete().build(), version, true, options.timeout());
        });
    }

    /** @param batch not empty, with ids, and {@linkplain CopyJson#fitsRequest fit for one request} */
    GatewayRequest copyBatch(String bucket, List<Copy> batch) throws InvalidRequestException {
        PutOptions first = batch.get(0).options();
        return checked("copy " + batch.size() + " files to " + bucket, what -> {
            HttpUrl.Builder url = ApiUrls.ofBucket("v1/copies/", bucket).newBuilder();
            parameter(url, "durability", first.durability().word());
            Request request = request(url, sentNow(headers(first.timeout()).add(GatewayRequest.FIRST_ATTEMPT, "true")))
                    .post(body(CopyJson.request(batch)))
                    .build();
            return GatewayRequest.write(what, request, first.version().orElseThrow(), true, first.timeout());
        });
    }

    /** @param batch not empty, and with ids */
    GatewayRequest deleteBatch(String bucket, List<Deletion> batch) throws InvalidRequestException {
        return checked("delete " + batch.size() + " files in " + bucket, what -> {
            HttpUrl.Builder url = ApiUrls.ofBucket("v1/deletes/", bucket).newBuilder();
            if (batch.stream().anyMatch(DeletionJson::overridesHold)) {
                parameter(url, "overrideHold", "true");
            }
            Duration timeout = Collections.max(
                    batch.stream().map(one -> one.options().timeout()).toList());
            Request request = request(url, sentNow(headers(timeout).add(GatewayRequest.FIRST_ATTEMPT, "true")))
                    .post(body(DeletionJson.request(batch)))
                    .build();
            return GatewayRequest.write(
                    what, request, batch.get(0).options().version().orElseThrow(), true, timeout);
        });
    }

    /** These conditions are parameters, because a gateway refuses an unknown parameter, but ignores an unknown header. */
    private static HttpUrl.Builder writeUrl(
            HttpUrl target, Durability durability, boolean ifPresent, Optional<String> ifTag) {
        HttpUrl.Builder url = target.newBuilder();
        parameter(url, "durability", durability.word());
        if (ifPresent) {
            parameter(url, "ifPresent", "true");
        }
        ifTag.ifPresent(tag -> parameter(url, "ifTag", tag));
        return url;
    }

    GatewayRequest dropConflict(String bucket, String key, VersionId loser) throws InvalidRequestException {
        return checked(
                "drop conflict " + bucket + "/" + key + " v" + loser,
                what -> write(what, call("DELETE", ApiUrls.conflict(bucket, key, loser))));
    }

    /** A read of the file at this URL. */
    Request.Builder content(HttpUrl file, GetOptions options) {
        HttpUrl.Builder url = file.newBuilder();
        Headers.Builder headers =
                headers(options.timeout()).add(BytesHeader.NAME, BytesHeader.of(options.storedBytes()));
        if (options.verifySha256()) {
            parameter(url, "verify", "sha256");
            headers.set(Frames.HEADER, Frames.Check.SHA_256.word);
        }
        return request(url, headers);
    }

    GatewayRequest read(String what, HttpUrl url) {
        return GatewayRequest.read(what, request(url).build(), PutOptions.DEFAULT_TIMEOUT);
    }

    /** A removal of something that never returns, so it may arrive at any later time. */
    private GatewayRequest write(String what, Request.Builder request) {
        return GatewayRequest.write(what, request.build(), newVersion(), true, PutOptions.DEFAULT_TIMEOUT);
    }

    /** A command, or a change of a record such as a bucket, which has the same effect if it is sent twice in a row. */
    GatewayRequest change(String what, Request.Builder request) {
        return change(what, request, true, PutOptions.DEFAULT_TIMEOUT);
    }

    /** A change of a record that is not sent again after its response was lost, because a gateway of the last release ignores its id. */
    GatewayRequest changeOnce(String what, Request.Builder request) {
        return change(what, request, false, PutOptions.DEFAULT_TIMEOUT);
    }

    private GatewayRequest change(String what, Request.Builder request, boolean repeatable, Duration timeout) {
        VersionId id = lentVersion(Durability.QUORUM);
        request.header(GatewayRequest.VERSION, id.toString())
                .header(GatewayRequest.FIRST_ATTEMPT, "true")
                .tag(GatewayRequest.WithoutRetryOf.class, new GatewayRequest.WithoutRetryOf());
        return GatewayRequest.write(what, request.build(), id, repeatable, timeout);
    }

    Request.Builder call(String method, HttpUrl url) {
        return request(url).method(method, RequestBody.EMPTY);
    }

    Request.Builder call(String method, HttpUrl url, JsonObject json) {
        return request(url).method(method, body(json));
    }

    private Request.Builder request(HttpUrl url) {
        return new Request.Builder().url(url).headers(common).tag(IdSlots.class, slots);
    }

    private Request.Builder request(HttpUrl.Builder url, Headers.Builder headers) {
        return new Request.Builder().url(url.build()).headers(headers.build()).tag(IdSlots.class, slots);
    }

    private static void conditions(Headers.Builder headers, Optional<String> ifMatch, OptionalLong fencingToken) {
        ifMatch.ifPresent(etag -> headers.add("If-Match", quoted(etag)));
        fencingToken.ifPresent(token -> headers.add("X-Kepler-Fencing-Token", Long.toString(token)));
    }

    private Headers.Builder headers(Duration timeout) {
        Duration atLeast = timeout.compareTo(SHORTEST_TIMEOUT) < 0 ? SHORTEST_TIMEOUT : timeout;
        Duration bounded = atLeast.compareTo(LONGEST_TIMEOUT) > 0 ? LONGEST_TIMEOUT : atLeast;
        return common.newBuilder().add(GatewayRequest.TIMEOUT, Long.toString(bounded.toMillis()));
    }

    /** Headers of a write that the nodes do at most once, however often it is sent. */
    private Headers.Builder headers(Duration timeout, VersionId version, boolean isChosen, boolean retry) {
        Headers.Builder headers = headers(timeout).add(GatewayRequest.VERSION, version.toString());
        if (retry) {
            return headers;
        }
        headers.add(GatewayRequest.FIRST_ATTEMPT, "true");
        return isChosen ? sentNow(headers) : headers;
    }

    /** An id that the caller has chosen can be much older than its first attempt. */
    private Headers.Builder sentNow(Headers.Builder headers) {
        return headers.add(GatewayRequest.SENT_AT, Long.toString(clock.millis().orElse(0)));
    }

    private static String quoted(String etag) {
        return '"' + etag + '"';
    }

    private static String commaSeparated(List<NodeId> nodes) {
        return nodes.stream().map(NodeId::toString).collect(Collectors.joining(","));
    }

    private static void parameter(HttpUrl.Builder url, String name, String value) {
        url.addEncodedQueryParameter(name, PercentEncoding.COMPONENT.encode(value));
    }

    /** Creates a version id with the time of the cluster, or a random one if no gateway has told that time. */
    VersionId newVersion() {
        OptionalLong now = clock.millis();
        return now.isPresent() ? SlotId.first(random.nextLong()).at(now.getAsLong()) : randomVersion();
    }

    /**
     * For the begin of an upload and for its parts. A caller that has chosen an id means that of the file. A retry stays one, or the node
     * would check its condition early, against the file of the first attempt.
     */
    PutOptions withOwnId(PutOptions options) {
        if (options.version().isEmpty()) {
            return options;
        }
        return options.isRetry() ? options.retryOf(newVersion()) : options.withVersion(newVersion());
    }

    /** As {@link #newVersion}, in a slot that {@link GatewayRequest#ended} returns. The answer to a fast write is not its outcome. */
    private VersionId lentVersion(Durability durability) {
        OptionalLong now = clock.millis();
        return now.isPresent() && durability != Durability.FAST
                ? slots.take(now.getAsLong(), random::nextLong)
                : newVersion();
    }

    /** Creates a random (version 4) UUID. */
    private VersionId randomVersion() {
        long high = (random.nextLong() & ~0xF000L) | 0x4000L;
        long low = (random.nextLong() & 0x3FFF_FFFF_FFFF_FFFFL) | 0x8000_0000_0000_0000L;
        return new VersionId(new UUID(high, low));
    }

    /** Builds a request, and refuses arguments that are invalid. */
    static <T> T checked(String what, Function<String, T> builder) throws InvalidRequestException {
        try {
            return builder.apply(what);
        } catch (IllegalArgumentException wrong) {
            throw new InvalidRequestException(what + ": " + wrong.getMessage(), wrong);
        }
    }
}
