package io.keplerfs.gateway.http.call;

import com.google.gson.JsonObject;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.access.AccessJson;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.wire.Frames;
import io.keplerfs.base.wire.InheritHeader;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.RequestText;
import io.keplerfs.text.EntityTag;
import io.keplerfs.text.Words;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.FeedQuery;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Reads the options of puts, gets, deletes and listings from headers and query parameters.
 *
 * <p>A condition that the node cannot check is refused. Ignoring it could lose data.
 */
public final class OptionsParser {
    public static final String VERSION_HEADER = "X-Kepler-Version-Id";
    /** Marks the version id as new. Nodes that do not know this header treat the write as a retry, which is safe. */
    static final String FIRST_ATTEMPT_HEADER = "X-Kepler-First-Attempt";

    private static final String SENT_AT_HEADER = "X-Kepler-Sent-At";

    static final String FENCING_HEADER = "X-Kepler-Fencing-Token";
    static final String TIMEOUT_HEADER = "X-Kepler-Timeout-Millis";

    private static final String IF_PRESENT = "ifPresent";
    private static final String IF_TAG = "ifTag";

    /** One hour, so that no request waits forever. */
    private static final int MAX_TIMEOUT_MILLIS = 3_600_000;

    private static final Pattern MEDIA_TYPE = Pattern.compile("[ -~]{1,255}");

    /** Any version, or an etag as JSON and the commands print it. */
    private static final Pattern UNQUOTED_ETAG = Pattern.compile("\\*|[0-9a-f]{32}");

    private static final List<CharSequence> DATES =
            List.of(HttpHeaderNames.IF_UNMODIFIED_SINCE, HttpHeaderNames.IF_MODIFIED_SINCE);

    private OptionsParser() {}

    public static PutOptions put(HttpHeaders headers, QueryParameters query) throws RefusedRequestException {
        query.allowOnly("durability", IF_PRESENT, IF_TAG, "ifNotTag");
        refuseEncodings(headers);
        refuseDates(headers);
        PutOptions options = withCondition(PutOptions.defaults(), headers)
                .withTimeout(timeout(headers))
                .withDurability(query.value("durability", Durability.QUORUM, Durability::parse))
                .withMetadata(MetadataHeaders.read(headers));
        options = BodyMeaning.of(headers) == BodyMeaning.STORED ? options.withStoredBytes() : options;
        options = single(headers, InheritHeader.NAME, Words::truth).orElse(false) ? options.withInheritance() : options;
        options = single(headers, InheritHeader.ATTRIBUTES, Words::truth).orElse(false)
                ? options.withKeptAttributes()
                : options;
        options = single(headers, InheritHeader.ADDED_ATTRIBUTES, Words::truth).orElse(false)
                ? options.withAddedAttributes()
                : options;
        options = single(headers, InheritHeader.LASTING_PARTS, Words::truth).orElse(false)
                ? options.withLastingParts()
                : options;
        options = withVersion(options, headers, options::withVersion, options::retryOf);
        options = query.value(IF_PRESENT, false, Words::truth) ? options.withIfPresent() : options;
        options = query.text(IF_TAG).map(options::withIfTag).orElse(options);
        options = query.text("ifNotTag").map(options::withIfNotTag).orElse(options);
        options = contentType(headers).map(options::withContentType).orElse(options);
        return fencingToken(headers).map(options::withFencingToken).orElse(options);
    }

    /** Options of a write whose body is JSON. The body has the content type of the file, and it may have the condition. */
    public static PutOptions put(HttpHeaders headers, QueryParameters query, JsonObject body)
            throws RefusedRequestException {
        HttpHeaders all = headers.copy().remove(HttpHeaderNames.CONTENT_TYPE);
        AccessJson.text(body, "contentType").ifPresent(type -> all.add(HttpHeaderNames.CONTENT_TYPE, type));
        AccessJson.text(body, "ifNoneMatch").ifPresent(star -> all.add(HttpHeaderNames.IF_NONE_MATCH, star));
        AccessJson.text(body, "ifMatch")
                .ifPresent(etag -> all.add(HttpHeaderNames.IF_MATCH, EntityTag.quoted(Words.clean(etag))));
        return put(all, query);
    }

    /** Options of a get, without its consistency. */
    public static GetOptions get(HttpHeaders headers, QueryParameters query) throws RefusedRequestException {
        GetOptions options = GetOptions.defaults().withTimeout(timeout(headers));
        return query.value("verify", false, OptionsParser::verifySha256) ? options.withVerifySha256() : options;
    }

    public static DeleteOptions delete(HttpHeaders headers, QueryParameters query) throws RefusedRequestException {
        query.allowOnly("durability", IF_PRESENT, IF_TAG);
        refuseDates(headers);
        if (headers.contains(HttpHeaderNames.IF_NONE_MATCH)) {
            throw RefusedRequestException.invalid(
                    "If-None-Match has no meaning on a delete. Use If-Match with one ETag, or leave it out");
        }
        DeleteOptions options = DeleteOptions.defaults()
                .withDurability(query.value("durability", Durability.QUORUM, Durability::parse))
                .withTimeout(timeout(headers));
        options = withVersion(options, headers, options::withVersion, options::retryOf);
        options = ifMatch(headers).map(options::withIfMatch).orElse(options);
        options = query.value(IF_PRESENT, false, Words::truth) ? options.withIfPresent() : options;
        options = query.text(IF_TAG).map(options::withIfTag).orElse(options);
        return fencingToken(headers).map(options::withFencingToken).orElse(options);
    }

    /** The id and the timeout of a change that a file system leaves to the node. */
    public static PutOptions pathChange(HttpHeaders headers) throws RefusedRequestException {
        refuseDates(headers);
        for (CharSequence name : List.of(HttpHeaderNames.IF_MATCH, HttpHeaderNames.IF_NONE_MATCH, FENCING_HEADER)) {
            if (headers.contains(name)) {
                throw RefusedRequestException.invalid(
                        "this call changes whichever version is current. Leave out " + name);
            }
        }
        PutOptions options = PutOptions.defaults().withTimeout(timeout(headers));
        return withVersion(options, headers, options::withVersion, options::retryOf);
    }

    /** The options that all files of a bulk delete share. */
    public static DeleteOptions deleteBatch(HttpHeaders headers, QueryParameters query) throws RefusedRequestException {
        refuseHeadersOfOneFile(headers, "bulk delete");
        return DeleteOptions.defaults()
                .withDurability(query.value("durability", Durability.QUORUM, Durability::parse))
                .withTimeout(timeout(headers));
    }

    /** The options that all files of a bulk copy share. */
    public static PutOptions copyBatch(HttpHeaders headers, QueryParameters query) throws RefusedRequestException {
        refuseHeadersOfOneFile(headers, "bulk copy");
        if (!MetadataHeaders.read(headers).isEmpty()) {
            throw RefusedRequestException.invalid(
                    "a bulk copy keeps the metadata of each file. Use POST /v1/copies to change it");
        }
        return PutOptions.defaults()
                .withDurability(query.value("durability", Durability.QUORUM, Durability::parse))
                .withTimeout(timeout(headers));
    }

    private static void refuseHeadersOfOneFile(HttpHeaders headers, String call) throws RefusedRequestException {
        refuseDates(headers);
        for (CharSequence name :
                List.of(HttpHeaderNames.IF_MATCH, HttpHeaderNames.IF_NONE_MATCH, FENCING_HEADER, VERSION_HEADER)) {
            if (headers.contains(name)) {
                throw RefusedRequestException.invalid(name + " fits only one file. In a " + call
                        + ", each file has its condition and its id in the body");
            }
        }
    }

    public static boolean isFirstAttempt(HttpHeaders headers) throws RefusedRequestException {
        return single(headers, FIRST_ATTEMPT_HEADER, Words::truth).orElse(false);
    }

    /** Empty unless the client has chosen ids. A bulk request without the mark of a first attempt consists of retries. */
    static Optional<ClientRequest> request(HttpHeaders headers, long nowMillis) throws RefusedRequestException {
        Optional<VersionId> id = single(headers, VERSION_HEADER, VersionId::parse);
        boolean first = isFirstAttempt(headers);
        if (id.isEmpty() && !first) {
            return Optional.empty();
        }
        OptionalLong sentAt = statedTime(headers);
        boolean knowsNoTime = sentAt.isEmpty()
                && (headers.contains(SENT_AT_HEADER)
                        || id.filter(one -> one.notBeforeMillis().isPresent()).isEmpty());
        return Optional.of(new ClientRequest(
                id, !first, knowsNoTime && isClientOfLastRelease(headers) ? OptionalLong.of(nowMillis) : sentAt));
    }

    /**
     * That client learns the time of the cluster only from a success. If its first request counted as a day old, it could never write a
     * busy file.
     */
    static boolean isClientOfLastRelease(HttpHeaders headers) {
        return headers.get(HttpHeaderNames.USER_AGENT, "").startsWith("okhttp/")
                && headers.contains(TIMEOUT_HEADER)
                && !headers.contains(Frames.HEADER);
    }

    private static OptionalLong statedTime(HttpHeaders headers) throws RefusedRequestException {
        return sentAtMillis(headers).stream().filter(millis -> millis > 0).findFirst();
    }

    /** When the client has sent its request, in milliseconds of the cluster's time. */
    public static OptionalLong sentAtMillis(HttpHeaders headers) throws RefusedRequestException {
        Optional<String> text = single(headers, SENT_AT_HEADER, String::strip);
        if (text.isPresent() && !text.get().matches("[0-9]{1,14}")) {
            throw RefusedRequestException.invalid(
                    SENT_AT_HEADER + " must be milliseconds since 1970, not " + RequestText.printable(text.get()));
        }
        return text.stream().mapToLong(Long::parseLong).findFirst();
    }

    /** Options of a listing, without its delimiter and consistency. */
    public static ListOptions page(QueryParameters query) throws RefusedRequestException {
        ListOptions options =
                ListOptions.prefix(query.text("prefix").orElse("")).withPageSize(limit(query));
        return query.text("after").map(options::withAfter).orElse(options);
    }

    public static FeedQuery feed(QueryParameters query) throws RefusedRequestException {
        query.allowOnly("cursor", "prefixes", "wait");
        Optional<String> cursor = query.text("cursor");
        boolean waits = query.value("wait", false, Words::truth);
        return query.value(
                "prefixes",
                new FeedQuery(cursor, FeedQuery.ALL, waits),
                text -> FeedQuery.decode(cursor, List.of(text.split(",", -1)), waits));
    }

    public static int limit(QueryParameters query) throws RefusedRequestException {
        int most = ListOptions.MAX_PAGE_SIZE;
        return query.value("limit", most, text -> (int) RequestText.number(text, 1, most));
    }

    /** Version id of the loser of a conflict. */
    public static VersionId loser(QueryParameters query) throws RefusedRequestException {
        if (query.text("version").isEmpty()) {
            throw RefusedRequestException.invalid(
                    "the parameter version is missing. It is the version id of the loser in the list of conflicts");
        }
        return query.value("version", VersionId.NONE, VersionId::parse);
    }

    /** Empty if the request names no valid timeout. */
    static Optional<Duration> namedTimeout(HttpHeaders headers) {
        try {
            return headers.contains(TIMEOUT_HEADER) ? Optional.of(timeout(headers)) : Optional.empty();
        } catch (RefusedRequestException refusedByItsRoute) {
            return Optional.empty();
        }
    }

    private static Duration timeout(HttpHeaders headers) throws RefusedRequestException {
        return number(headers, TIMEOUT_HEADER, 1, MAX_TIMEOUT_MILLIS)
                .map(Duration::ofMillis)
                .orElse(PutOptions.DEFAULT_TIMEOUT);
    }

    private static PutOptions withCondition(PutOptions options, HttpHeaders headers) throws RefusedRequestException {
        Optional<String> ifMatch = ifMatch(headers);
        List<String> ifNoneMatch = headers.getAll(HttpHeaderNames.IF_NONE_MATCH);
        if (ifNoneMatch.isEmpty()) {
            return ifMatch.map(options::withIfMatch).orElse(options);
        } else if (ifMatch.isPresent()) {
            throw RefusedRequestException.invalid(
                    "If-Match and If-None-Match exclude each other on a put. Send one of them");
        } else if (!ifNoneMatch.equals(List.of("*"))) {
            throw RefusedRequestException.invalid("If-None-Match on a put can only be *, not " + shown(ifNoneMatch));
        }
        return options.withIfAbsent();
    }

    /** For a call that replaces what the caller has read before. */
    public static String requiredIfMatch(HttpHeaders headers) throws RefusedRequestException {
        return ifMatch(headers)
                .filter(etag -> !etag.equals("*"))
                .orElseThrow(() -> RefusedRequestException.invalid(
                        "this call needs If-Match with the ETag that a GET of the same path has returned"));
    }

    private static Optional<String> ifMatch(HttpHeaders headers) throws RefusedRequestException {
        List<String> values = headers.getAll(HttpHeaderNames.IF_MATCH);
        if (values.isEmpty()) {
            return Optional.empty();
        }
        if (values.size() == 1 && UNQUOTED_ETAG.matcher(values.get(0)).matches()) {
            return Optional.of(values.get(0));
        }
        List<EntityTag> tags = values.size() == 1 ? EntityTag.parseList(values.get(0)) : List.of();
        if (tags.size() != 1) {
            throw RefusedRequestException.invalid(
                    "If-Match on a write needs * or exactly one ETag in double quotes, not " + shown(values));
        }
        if (tags.get(0).weak()) {
            throw new RefusedRequestException(Problem.preconditionFailed("If-Match is " + shown(values)
                    + ". A weak ETag never matches. Send the ETag as the node returned it"));
        }
        return Optional.of(tags.get(0).value());
    }

    private static Optional<Long> fencingToken(HttpHeaders headers) throws RefusedRequestException {
        return number(headers, FENCING_HEADER, 0, Long.MAX_VALUE);
    }

    private static <O> O withVersion(
            O options, HttpHeaders headers, Function<VersionId, O> newWrite, Function<VersionId, O> retry)
            throws RefusedRequestException {
        boolean first = isFirstAttempt(headers);
        boolean hasTime = statedTime(headers).isPresent() || isClientOfLastRelease(headers);
        // Without a time, nothing tells a first attempt from a late copy of it.
        Optional<O> version = single(headers, VERSION_HEADER, text -> {
            VersionId id = VersionId.parse(text);
            return (first && (hasTime || id.notBeforeMillis().isPresent()) ? newWrite : retry).apply(id);
        });
        if (first && version.isEmpty()) {
            throw RefusedRequestException.invalid(FIRST_ATTEMPT_HEADER + " needs " + VERSION_HEADER + " beside it");
        }
        return version.orElse(options);
    }

    private static boolean verifySha256(String text) {
        if (!Words.keyword(text).matches("sha-?256")) {
            throw new IllegalArgumentException(
                    "only sha256 is allowed, not '" + text + "'. Leave verify out for the usual checks");
        }
        return true;
    }

    private static Optional<String> contentType(HttpHeaders headers) throws RefusedRequestException {
        // Browsers give an empty type to a file whose ending they do not know.
        Optional<String> type = single(headers, HttpHeaderNames.CONTENT_TYPE.toString(), Function.identity())
                .filter(text -> !text.isEmpty());
        if (type.isPresent() && !MEDIA_TYPE.matcher(type.get()).matches()) {
            throw RefusedRequestException.invalid("Content-Type needs 1 to 255 printable ASCII characters, not '"
                    + RequestText.printable(type.get()) + "'. Leave it out if the type is unknown");
        }
        return type;
    }

    private static void refuseEncodings(HttpHeaders headers) throws RefusedRequestException {
        if (headers.contains(HttpHeaderNames.CONTENT_ENCODING)) {
            throw new RefusedRequestException(new Problem(
                    HttpResponseStatus.UNSUPPORTED_MEDIA_TYPE,
                    "unsupported-encoding",
                    "Unsupported encoding",
                    "Content-Encoding " + shown(headers.getAll(HttpHeaderNames.CONTENT_ENCODING))
                            + " is not stored with a file. Leave it out and name the format in Content-Type"));
        }
        if (headers.contains(HttpHeaderNames.CONTENT_RANGE)) {
            throw RefusedRequestException.invalid(
                    "Content-Range is not allowed on a put, which always writes the whole file");
        }
    }

    private static void refuseDates(HttpHeaders headers) throws RefusedRequestException {
        for (CharSequence name : DATES) {
            if (headers.contains(name)) {
                throw RefusedRequestException.invalid(
                        name + " cannot guard a write, because two writes within one second share"
                                + " a date. Use If-Match with the ETag");
            }
        }
    }

    private static Optional<Long> number(HttpHeaders headers, String name, long least, long most)
            throws RefusedRequestException {
        return single(headers, name, text -> RequestText.number(text, least, most));
    }

    private static <T> Optional<T> single(HttpHeaders headers, String name, Function<String, T> parser)
            throws RefusedRequestException {
        List<String> values = headers.getAll(name);
        if (values.size() > 1) {
            throw RefusedRequestException.invalid(name + " is given " + values.size() + " times. Give it once");
        }
        return values.isEmpty() ? Optional.empty() : Optional.of(RequestText.parse(name, values.get(0), parser));
    }

    private static String shown(List<String> values) {
        return RequestText.printable(String.join(", ", values));
    }
}
