package io.keplerfs.gateway.http.routes;

import com.google.gson.JsonObject;
import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.Versions;
import io.keplerfs.admin.Right;
import io.keplerfs.base.async.LostRaces;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.gateway.http.call.Admission;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.NoteRights;
import io.keplerfs.gateway.http.call.OptionsParser;
import io.keplerfs.gateway.http.call.QueryParameters;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.inner.CurrentNotes;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.json.NotesJson;
import io.keplerfs.text.EntityTag;
import io.keplerfs.text.Words;
import io.keplerfs.values.VersionId;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Lists and removes versions, and serves their notes. Thread-safe, and never blocks. */
record VersionRoutes(Admission admission) {
    static final String OVERRIDE_HOLD = "overrideHold";

    /** The version that the request names. */
    static Optional<VersionId> version(QueryParameters query) throws RefusedRequestException {
        return id(query, "version");
    }

    private static Optional<VersionId> id(QueryParameters query, String name) throws RefusedRequestException {
        return query.value(name, Optional.empty(), text -> Optional.of(VersionId.parse(text)));
    }

    void list(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        QueryParameters query = target.query();
        ListOptions page = OptionsParser.page(query);
        query.allowOnly("prefix", "delimiter", "after", "afterVersion", "limit");
        ListOptions options = query.text("delimiter").map(page::withDelimiter).orElse(page);
        exchange.answer(
                versions(exchange, target).listPageAsync(options, id(query, "afterVersion")),
                exchange.filesOf(target.bucket()).versions());
    }

    void delete(Exchange exchange, RequestTarget target, VersionId version) throws RefusedRequestException {
        DeleteOptions options = OptionsParser.delete(
                exchange.headers(), target.query().without("version").without(OVERRIDE_HOLD));
        exchange.then(
                versions(exchange, target)
                        .deleteAsync(
                                target.key(),
                                version,
                                overridesHold(exchange) ? options.withHoldOverridden() : options),
                removed -> {
                    Reply reply = reply(exchange, removed.map(gone -> shownToWriter(exchange, gone)));
                    reply.headers().set("X-Kepler-Deleted", Boolean.toString(removed.isPresent()));
                    exchange.answer(reply);
                });
    }

    /** A caller that may not read the version learns nothing of the content. */
    static FileVersion shownToWriter(Exchange exchange, FileVersion version) {
        FileInfo file = version.file();
        if (exchange.mayRead(file)) {
            return version;
        }
        FileInfo bare = new FileInfo(
                file.bucket(),
                file.key(),
                0,
                file.version(),
                FileInfo.DEFAULT_CONTENT_TYPE,
                Map.of(),
                file.modifiedAt(),
                Optional.empty(),
                Notes.NONE,
                file.versioned());
        return new FileVersion(bare, version.marker(), version.newest());
    }

    void notes(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly("version");
        exchange.then(versions(exchange, target).findAsync(target.key(), version(target.query())), found -> {
            Reply reply = reply(exchange, found);
            exchange.answer(found.map(version -> withEtag(exchange, reply, version.file()))
                    .orElse(reply));
        });
    }

    void replaceNotes(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        admission.require(exchange, Right.READ, target.bucket(), target.key());
        target.query().allowOnly("version", "current", "ifCurrent", "ifFile", OVERRIDE_HOLD);
        Optional<VersionId> ifFile = id(target.query(), "ifFile");
        boolean ifCurrent = target.query().value("ifCurrent", false, Words::truth);
        boolean ofCurrent = !ifCurrent
                && (ifFile.isPresent() || target.query().value("current", false, Words::truth))
                && version(target.query()).isEmpty();
        Function<FileInfo, String> etag = ofCurrent ? NotesJson::etagOfAnyVersion : NotesJson::etag;
        boolean overridesHold = overridesHold(exchange);
        NoteRights rights = new NoteRights(exchange.caller, target.bucket());
        Notes notes = rights.notes(body);
        String seen = OptionsParser.requiredIfMatch(exchange.headers());
        exchange.then(versions(exchange, target).findAsync(target.key(), version(target.query())), found -> {
            if (found.isEmpty() && exchange.cluster().bucket(target.bucket()) instanceof LostRaces races) {
                version(target.query()).ifPresent(gone -> races.lostRace(target.key(), gone, notes, ifCurrent));
            }
            FileInfo present = found.map(FileVersion::file)
                    .filter(file -> ifFile.map(file.fileId()::equals).orElse(true))
                    .filter(file ->
                            etag.apply(NoteRights.shown(exchange.caller, file)).equals(seen))
                    .orElse(null);
            if (present == null) {
                PreconditionFailedException outdated = new PreconditionFailedException("this version of "
                        + target.bucket() + "/" + target.key() + " has other notes by now, or is gone");
                answerNotes(
                        exchange, exchange.outcomes().refuseNotesAsync(target.bucket(), target.key(), notes, outdated));
                return;
            }
            Notes allowed = rights.checkChange(present.notes(), notes);
            exchange.denials.checkNotes(target.key(), present.notes(), allowed);
            Bucket bucket = exchange.cluster().bucket(target.bucket());
            CompletableFuture<FileInfo> changed;
            if (ifCurrent) {
                changed = CurrentNotes.OF_SEEN_VERSION.replaceAsync(
                        InnerBucket.require(bucket), present, allowed, overridesHold);
            } else if (ofCurrent) {
                CurrentNotes scope = ifFile.isPresent() ? CurrentNotes.OF_SAME_FILE : CurrentNotes.OF_ANY_VERSION;
                changed = scope.replaceAsync(
                        InnerBucket.require(bucket), present, CurrentNotes.withKeyOf(present, allowed), overridesHold);
            } else {
                changed = bucket.versions().replaceNotesAsync(present, allowed, overridesHold);
            }
            answerNotes(exchange, changed);
        });
    }

    private static void answerNotes(Exchange exchange, CompletableFuture<FileInfo> changed) {
        exchange.then(
                changed,
                file -> exchange.answer(withEtag(exchange, exchange.describe(HttpResponseStatus.OK, file), file)));
    }

    static boolean overridesHold(Exchange exchange) throws RefusedRequestException {
        boolean overrides = exchange.target.query().value(OVERRIDE_HOLD, false, Words::truth);
        if (overrides) {
            new NoteRights(exchange.caller, exchange.target.bucket()).requireAll("overriding a hold");
        }
        return overrides;
    }

    private static Reply reply(Exchange exchange, Optional<FileVersion> version) {
        Codec<FileVersion> codec = exchange.filesOf(exchange.target.bucket()).version();
        return version.map(found -> Exchange.json(HttpResponseStatus.OK, codec, found))
                .orElseGet(() -> Reply.empty(HttpResponseStatus.NO_CONTENT));
    }

    private static Reply withEtag(Exchange exchange, Reply reply, FileInfo file) {
        reply.headers()
                .set(HttpHeaderNames.ETAG, EntityTag.quoted(NotesJson.etag(NoteRights.shown(exchange.caller, file))));
        return reply;
    }

    private static Versions versions(Exchange exchange, RequestTarget target) {
        return exchange.cluster().bucket(target.bucket()).versions();
    }
}
