package io.keplerfs.gateway.http.routes;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.base.CharMatcher;
import io.keplerfs.Bucket;
import io.keplerfs.Conflicts;
import io.keplerfs.Consistency;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.access.SignedLink;
import io.keplerfs.base.wire.BytesHeader;
import io.keplerfs.base.wire.JsonTime;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.gateway.http.call.BodyMeaning;
import io.keplerfs.gateway.http.call.DownloadName;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.GatewayContext;
import io.keplerfs.gateway.http.call.MetadataHeaders;
import io.keplerfs.gateway.http.call.NoteRights;
import io.keplerfs.gateway.http.call.OptionsParser;
import io.keplerfs.gateway.http.call.QueryParameters;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.json.FileJson;
import io.keplerfs.json.NotesJson;
import io.keplerfs.text.BodyParts;
import io.keplerfs.text.ByteRange;
import io.keplerfs.text.EntityTag;
import io.keplerfs.text.HttpDate;
import io.keplerfs.text.RangeRequest;
import io.keplerfs.text.ReadConditions;
import io.keplerfs.values.VersionId;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Serves GET and HEAD of a file. */
final class FileDownload {
    /** Proxies allow as little as 4 KiB for all headers of a response. */
    private static final int MAX_NOTES_HEADER = 1 << 10;

    private static final String SHOW = "show";

    private final GatewayContext gateway;

    FileDownload(GatewayContext gateway) {
        this.gateway = gateway;
    }

    void serve(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        QueryParameters query = target.query();
        Optional<VersionId> version = VersionRoutes.version(query);
        query.allowOnly("version", "consistency", "verify", SHOW, DownloadName.PARAMETER);
        GetOptions options = OptionsParser.get(exchange.headers(), query)
                .withConsistency(query.value("consistency", Consistency.QUORUM, Consistency::parse));
        Bucket bucket = gateway.cluster.bucket(target.bucket());
        SignedLink link = exchange.link;
        String shown = query.text(SHOW).orElse("content");
        if (link == null
                && version.isEmpty()
                && (shown.equals("info") || (shown.equals("content") && exchange.isHead()))) {
            exchange.then(bucket.headAsync(target.key(), options), file -> {
                if (shown.equals("info")) {
                    showInfo(exchange, file);
                } else {
                    respond(exchange, file, Optional.empty());
                }
            });
            return;
        }
        CompletableFuture<FileSnapshot> found = open(
                exchange,
                options,
                asked -> (link == null ? version : link.version())
                        .map(id -> bucket.versions().snapshotAsync(target.key(), id, asked))
                        .orElseGet(() -> bucket.snapshotAsync(target.key(), asked)));
        exchange.then(
                link == null ? found : found.thenCompose(snapshot -> requireBucketOf(link, snapshot)),
                snapshot -> show(exchange, snapshot));
    }

    /** A link always gives the content. */
    private static BodyMeaning meaning(Exchange exchange) throws RefusedRequestException {
        return exchange.link == null ? BodyMeaning.of(exchange.headers()) : BodyMeaning.CONTENT;
    }

    /** A request that reads no byte needs no key. */
    private static CompletableFuture<FileSnapshot> open(
            Exchange exchange, GetOptions options, Function<GetOptions, CompletableFuture<FileSnapshot>> find)
            throws RefusedRequestException {
        BodyMeaning meaning = meaning(exchange);
        if (meaning == BodyMeaning.STORED
                || exchange.isHead()
                || !exchange.target.query().text(SHOW).orElse("content").equals("content")) {
            return find.apply(options.withStoredBytes());
        } else if (meaning != BodyMeaning.OLD_CLIENT) {
            return find.apply(options);
        }
        return find.apply(options.withStoredBytes())
                .thenCompose(stored -> !stored.info().isEncrypted() || meaning.readsStored(stored.info())
                        ? completedFuture(stored)
                        : find.apply(options));
    }

    /** Asks after the file was found, so that no bucket can be made anew in between. */
    private CompletableFuture<FileSnapshot> requireBucketOf(SignedLink link, FileSnapshot snapshot) {
        return gateway.options
                .access()
                .authenticator()
                .buckets()
                .spaceAfterRead(snapshot.info().bucket())
                .thenCompose(space -> space.equals(link.bucket())
                        ? completedFuture(snapshot)
                        : failedFuture(new NotFoundException(
                                "this link is for a deleted bucket with the same name. Ask for a new one")));
    }

    /** Serves the losing version of a conflict. */
    void serveConflict(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        QueryParameters query = target.query();
        query.allowOnly("version", "verify", SHOW);
        GetOptions options = OptionsParser.get(exchange.headers(), query);
        VersionId loser = OptionsParser.loser(query);
        Conflicts conflicts = gateway.cluster.bucket(target.bucket()).conflicts();
        exchange.then(
                open(exchange, options, asked -> conflicts.snapshotAsync(target.key(), loser, asked)),
                snapshot -> show(exchange, snapshot));
    }

    private void show(Exchange exchange, FileSnapshot snapshot) throws RefusedRequestException {
        switch (exchange.target.query().text(SHOW).orElse("content")) {
            case "content" -> respond(exchange, snapshot.info(), Optional.of(snapshot));
            case "info" -> showInfo(exchange, snapshot.info());
            case "parts" -> exchange.answer(snapshot.partsAsync(), FileJson.PARTS_OF_FILE);
            default -> throw RefusedRequestException.invalid("the parameter show must be content, info or parts");
        }
    }

    private static void showInfo(Exchange exchange, FileInfo file) {
        exchange.answer(exchange.describe(HttpResponseStatus.OK, file));
    }

    /** @param content may be empty for a HEAD */
    private void respond(Exchange exchange, FileInfo file, Optional<FileSnapshot> content)
            throws RefusedRequestException {
        ReadConditions conditions = new ReadConditions(exchange.headers()::getAll, file.etag(), file.modifiedAt());
        switch (conditions.verdict()) {
            case FAILED ->
                throw new RefusedRequestException(
                        Problem.preconditionFailed(file.bucket() + "/" + file.key() + " is now version "
                                        + file.etag() + " of " + JsonTime.format(file.modifiedAt())
                                        + ", which If-Match or If-Unmodified-Since of the request excludes")
                                .withHeader("ETag", EntityTag.quoted(file.etag())));
            case NOT_MODIFIED -> {
                Reply reply = Reply.empty(HttpResponseStatus.NOT_MODIFIED);
                validators(file, reply.headers());
                exchange.answer(reply);
            }
            case SEND -> {
                if (exchange.isHead()) {
                    Reply reply = Reply.empty(HttpResponseStatus.OK).withContentLength(file.sizeBytes());
                    describe(exchange, file, reply.headers());
                    exchange.answer(reply);
                } else {
                    sendFile(exchange, content.orElseThrow(), conditions);
                }
            }
        }
    }

    private void sendFile(Exchange exchange, FileSnapshot snapshot, ReadConditions conditions)
            throws RefusedRequestException {
        FileInfo file = snapshot.info();
        String range = conditions.rangeApplies() ? exchange.headers().get(HttpHeaderNames.RANGE) : null;
        RangeRequest requested = RangeRequest.parse(range, file.sizeBytes());
        if (!requested.partial()) {
            Reply reply = Reply.empty(HttpResponseStatus.OK);
            describe(exchange, file, reply.headers());
            exchange.send(reply, snapshot, BodyParts.of(new ByteRange(0, file.sizeBytes())));
        } else {
            sendRanges(exchange, snapshot, requested.ranges());
        }
    }

    private void sendRanges(Exchange exchange, FileSnapshot snapshot, List<ByteRange> ranges)
            throws RefusedRequestException {
        FileInfo file = snapshot.info();
        if (ranges.isEmpty()) {
            throw new RefusedRequestException(new Problem(
                            HttpResponseStatus.REQUESTED_RANGE_NOT_SATISFIABLE,
                            "range-not-satisfiable",
                            "Range not satisfiable",
                            "the requested range is outside the file, which has " + file.sizeBytes() + " bytes")
                    .withHeader("Content-Range", "bytes */" + file.sizeBytes()));
        }
        Reply reply = Reply.empty(HttpResponseStatus.PARTIAL_CONTENT);
        describe(exchange, file, reply.headers());
        if (ranges.size() == 1) {
            reply.headers().set(HttpHeaderNames.CONTENT_RANGE, ranges.get(0).contentRange(file.sizeBytes()));
            exchange.send(reply, snapshot, BodyParts.of(ranges.get(0)));
            return;
        }
        // The time keeps the boundary out of the content: writers know the version id, but not when their file is read.
        String boundary = "kepler-" + file.etag() + "-" + Long.toHexString(gateway.nanoTime());
        reply.headers().set(HttpHeaderNames.CONTENT_TYPE, "multipart/byteranges; boundary=" + boundary);
        exchange.send(reply, snapshot, BodyParts.multipart(boundary, ranges, contentType(file), file.sizeBytes()));
    }

    private void describe(Exchange exchange, FileInfo file, HttpHeaders headers) throws RefusedRequestException {
        DownloadName.disposition(exchange.target.query())
                .ifPresent(value -> headers.set(HttpHeaderNames.CONTENT_DISPOSITION, value));
        validators(file, headers);
        headers.set(HttpHeaderNames.CONTENT_TYPE, contentType(file));
        headers.set(HttpHeaderNames.ACCEPT_RANGES, "bytes");
        // A stored web page must not run with the origin of this node.
        headers.set("Content-Security-Policy", "sandbox");
        MetadataHeaders.write(file.metadata(), headers);
        if (file.isEncrypted()) {
            headers.set(BytesHeader.NAME, BytesHeader.of(meaning(exchange).readsStored(file)));
            headers.add(HttpHeaderNames.VARY, BytesHeader.NAME);
        }
        if (file.versioned()) {
            headers.set("X-Kepler-Versioned", "true");
        }
        Notes notes = new NoteRights(exchange.caller, file.bucket()).shown(file.notes());
        if (exchange.link == null && !notes.equals(Notes.NONE)) {
            String json =
                    PercentEncoding.HEADER_VALUE.encode(NotesJson.of(notes).toString());
            headers.set(NotesJson.HEADER, json.length() <= MAX_NOTES_HEADER ? json : NotesJson.OMITTED);
        }
    }

    private void validators(FileInfo file, HttpHeaders headers) {
        headers.set(HttpHeaderNames.ETAG, EntityTag.quoted(file.etag()));
        headers.set(HttpHeaderNames.LAST_MODIFIED, HttpDate.format(lastModified(file)));
        headers.set("X-Kepler-Modified-At", JsonTime.format(file.modifiedAt()));
        headers.set(HttpHeaderNames.CACHE_CONTROL, "no-cache");
    }

    /** The clock of the writer may have been ahead, but HTTP forbids a date in the future. */
    private Instant lastModified(FileInfo file) {
        Instant now = gateway.server.now();
        return file.modifiedAt().isAfter(now) ? now : file.modifiedAt();
    }

    /** The content type, or the default if it cannot be a header value. Applications that embed a node can store any text. */
    private static String contentType(FileInfo file) {
        String type = file.contentType();
        boolean printable = !type.isBlank() && CharMatcher.inRange(' ', '~').matchesAllOf(type);
        return printable ? type : FileInfo.DEFAULT_CONTENT_TYPE;
    }
}
