package io.keplerfs.gateway.http.routes;

import com.google.gson.JsonObject;
import io.keplerfs.Bucket;
import io.keplerfs.Copy;
import io.keplerfs.CopyResult;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.access.AccessJson;
import io.keplerfs.admin.Right;
import io.keplerfs.gateway.http.call.Admission;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.InheritedNotes;
import io.keplerfs.gateway.http.call.NoteRights;
import io.keplerfs.gateway.http.call.OptionsParser;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.WebExchange;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.json.CopyJson;
import io.keplerfs.json.FileJson;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Serves {@code POST /v1/copies}: a file or a part out of stored bytes, or many whole files. Thread-safe, and never blocks. */
record CopyRoute(Admission admission) {
    /** Keeps a line of the audit log short. */
    private static final int MOST_AUDITED = 10;

    void serve(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        AccessJson.allowOnly(body, "from", "to", "contentType", "ifNoneMatch", "ifMatch", "notes");
        PutOptions options = OptionsParser.put(exchange.headers(), target.query(), body);
        List<Piece> pieces = new ArrayList<>();
        for (JsonObject from : JsonBody.objects(body, "from")) {
            Piece piece = piece(from);
            admission.require(exchange, Right.READ, piece.bucket(), piece.key());
            pieces.add(piece);
        }
        if (!(body.get("to") instanceof JsonObject to)) {
            throw RefusedRequestException.invalid("the field to needs an object with bucket and key");
        }
        exchange.sources = pieces.stream()
                .map(piece -> piece.bucket() + "/" + piece.key())
                .distinct()
                .limit(MOST_AUDITED)
                .toList();
        String destination = AccessJson.required(to, "bucket");
        NoteRights rights = new NoteRights(exchange.caller, destination);
        PutOptions noted = rights.forCopy(rights.withNotes(options, body));
        List<String> buckets = Stream.concat(pieces.stream().map(Piece::bucket), Stream.of(destination))
                .toList();
        admission.unlessSystem(
                exchange,
                buckets,
                allowed -> exchange.then(admission.denialsOf(exchange, buckets), denials -> {
                    for (Piece piece : pieces) {
                        Objects.requireNonNull(denials.get(piece.bucket())).checkRead(piece.key(), piece.version());
                    }
                    exchange.denials = Objects.requireNonNull(denials.get(destination));
                    exchange.denials.checkWrite(AccessJson.required(to, "key"), noted.notes());
                    write(exchange, pieces, to, noted);
                }));
    }

    /** Serves {@code POST /v1/copies/{bucket}}: a bulk copy with a result for each file. */
    void serveBatch(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        target.query().allowOnly("durability");
        AccessJson.allowOnly(body, "from", "files");
        PutOptions common = new NoteRights(exchange.caller, target.bucket())
                .forCopy(OptionsParser.copyBatch(exchange.headers(), target.query()));
        boolean isFirstAttempt = OptionsParser.isFirstAttempt(exchange.headers());
        String from = AccessJson.text(body, "from").orElse(target.bucket());
        admission.requireOfBucket(exchange, Right.READ, from);
        List<Copy> copies = BulkAnswer.filesOf(body).stream()
                .map(file -> CopyJson.copy(file, from, common, isFirstAttempt))
                .toList();
        exchange.items = copies.stream()
                .map(copy -> new Exchange.Item(
                        copy.key(), Optional.of(from + "/" + copy.source().key()), Optional.empty()))
                .toList();
        Bucket bucket = exchange.cluster().bucket(target.bucket());
        admission.unlessSystem(
                exchange,
                List.of(from),
                allowed -> exchange.then(admission.denialsOf(exchange, List.of(from)), ofSource -> {
                    for (Copy copy : copies) {
                        Objects.requireNonNull(ofSource.get(from))
                                .checkRead(copy.source().key(), copy.source().version());
                        exchange.denials.checkWrite(copy.key(), copy.options().notes());
                    }
                    exchange.then(
                            exchange.join(() -> bucket.copyBatchAsync(copies)), results -> answer(exchange, results));
                }));
    }

    private static void answer(Exchange exchange, List<CopyResult> results) {
        BulkAnswer answer = new BulkAnswer(exchange);
        results.forEach(result -> answer.add(CopyJson.of(result), result.failure()));
        answer.send(
                "copied",
                results.stream().filter(result -> result.failure().isEmpty()).count());
    }

    private static Piece piece(JsonObject from) throws RefusedRequestException {
        AccessJson.allowOnly(from, "bucket", "key", "version", "offset", "length");
        return new Piece(
                AccessJson.required(from, "bucket"),
                AccessJson.required(from, "key"),
                AccessJson.text(from, "version").map(VersionId::parse),
                JsonBody.number(from, "offset").orElse(0L),
                JsonBody.number(from, "length").orElse(Piece.TO_END));
    }

    private void write(Exchange exchange, List<Piece> pieces, JsonObject to, PutOptions options)
            throws RefusedRequestException {
        AccessJson.allowOnly(to, "bucket", "key", "upload", "part");
        Bucket bucket = exchange.cluster().bucket(AccessJson.required(to, "bucket"));
        String key = AccessJson.required(to, "key");
        admission.require(exchange, Right.WRITE, bucket.name(), key);
        if (!to.has("upload") && !to.has("part")) {
            WebExchange.Step<PutOptions> join = all -> exchange.then(
                    exchange.join(() -> bucket.joinAsync(key, pieces, all)),
                    file -> exchange.answer(FileUpload.reply(exchange, file, options)));
            if (isCopyOfAnother(pieces, bucket.name(), key)) {
                exchange.attempt(() -> join.accept(options));
            } else {
                InheritedNotes.addThen(exchange, bucket.name(), key, options, join);
            }
        } else if (pieces.size() == 1) {
            new NoteRights(exchange.caller, bucket.name()).checkPart(options.notes());
            PartUpload upload = exchange.clusterForParts()
                    .bucket(bucket.name())
                    .partUploads()
                    .get(key, AccessJson.required(to, "upload"));
            int number = PartRoutes.number(AccessJson.required(to, "part"));
            exchange.answer(exchange.join(() -> upload.joinAsync(number, pieces.get(0), options)), FileJson.PART);
        } else {
            throw RefusedRequestException.invalid("a part is made of one piece, not " + pieces.size());
        }
    }

    /** Such a copy inherits from its source, and not from the version that it replaces. */
    private static boolean isCopyOfAnother(List<Piece> pieces, String bucket, String key) {
        return pieces.size() == 1
                && !ReservedKeys.isDraft(pieces.get(0).key())
                && !(pieces.get(0).bucket().equals(bucket)
                        && pieces.get(0).key().equals(key));
    }
}
