package io.keplerfs.gateway.http.routes;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.gson.JsonObject;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketPage;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.access.Caller;
import io.keplerfs.access.ShownBuckets;
import io.keplerfs.admin.Right;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Futures;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.NoteRights;
import io.keplerfs.gateway.http.call.OptionsParser;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.json.FileJson;
import io.keplerfs.json.NotesJson;
import io.keplerfs.text.EntityTag;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Serves {@code /v1/buckets}: buckets and their settings. Thread-safe, and never blocks. */
final class BucketRoutes {
    void list(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly("prefix", "after", "limit");
        PagedAnswer.send(
                exchange, target.query(), FileJson.BUCKET_PAGE, options -> page(exchange, options), BucketPage::next);
    }

    private static CompletableFuture<BucketPage> page(Exchange exchange, ListOptions options) {
        Caller caller = exchange.caller;
        Function<BucketInfo, Optional<BucketInfo>> show =
                bucket -> caller.rights().allows(Right.READ, bucket.name())
                        ? Optional.of(NoteRights.shown(caller, bucket))
                        : Optional.empty();
        return ShownBuckets.withSettings(exchange.cluster(), options.pageSize(), show)
                .read(
                        caller.rights().patterns(Right.READ),
                        options.prefix(),
                        options.after().orElse(""))
                .thenApply(page -> new BucketPage(page.entries(), page.next()));
    }

    void create(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        target.query().allowOnly(NotesJson.NEEDS_EXPIRY);
        NoteRights rights = new NoteRights(exchange.caller, target.bucket());
        BucketSettings settings = rights.settings(body);
        rights.checkChange(BucketSettings.DEFAULTS, settings);
        exchange.then(exchange.cluster().createBucketAsync(target.bucket(), settings), bucket -> {
            Reply reply = Exchange.json(
                    HttpResponseStatus.CREATED, FileJson.BUCKET, NoteRights.shown(exchange.caller, bucket));
            reply.headers().set(HttpHeaderNames.LOCATION, "/v1/files/" + bucket.name());
            exchange.answer(reply);
        });
    }

    void delete(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        // For a missing bucket, the deletion has the right words.
        exchange.then(
                exchange.cluster()
                        .bucketInfoAsync(target.bucket())
                        .thenApply(BucketInfo::settings)
                        .exceptionallyCompose(failure -> CompletionFailures.unwrap(failure) instanceof NotFoundException
                                ? completedFuture(BucketSettings.DEFAULTS)
                                : failedFuture(failure)),
                settings -> {
                    new NoteRights(exchange.caller, target.bucket()).checkDeletion(settings);
                    exchange.then(
                            exchange.cluster().deleteBucketAsync(target.bucket()),
                            done -> exchange.answer(Reply.empty(HttpResponseStatus.NO_CONTENT)));
                });
    }

    void settings(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        exchange.then(exchange.cluster().bucketInfoAsync(target.bucket()), bucket -> answer(exchange, bucket));
    }

    void replaceSettings(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        target.query().allowOnly(NotesJson.NEEDS_EXPIRY);
        NoteRights rights = new NoteRights(exchange.caller, target.bucket());
        rights.requireAll("changing settings");
        BucketSettings settings = rights.settings(body);
        String seen = OptionsParser.requiredIfMatch(exchange.headers());
        CompletableFuture<BucketInfo> asSeen = exchange.cluster()
                .bucketInfoAsync(target.bucket())
                .thenCompose(present -> NotesJson.etag(present).equals(seen)
                        ? completedFuture(present)
                        : failedFuture(new PreconditionFailedException(
                                "bucket " + present.name() + " has other settings by now, or was created anew")));
        // An earlier attempt may be the reason why the bucket is no longer as it was seen.
        CompletableFuture<BucketInfo> orFirstAnswer = asSeen.exceptionallyCompose(Futures.recover(
                KeplerException.class,
                refusal -> exchange.outcomes().refuseSettingsAsync(target.bucket(), settings, refusal)));
        exchange.then(orFirstAnswer, present -> {
            if (asSeen.isCompletedExceptionally()) {
                answer(exchange, present);
                return;
            }
            rights.checkChange(present.settings(), settings);
            exchange.denials.checkSettings(present.settings(), settings);
            exchange.then(
                    exchange.cluster().replaceSettingsAsync(present, settings), bucket -> answer(exchange, bucket));
        });
    }

    private static void answer(Exchange exchange, BucketInfo bucket) {
        BucketInfo shown = NoteRights.shown(exchange.caller, bucket);
        JsonObject json = FileJson.BUCKET.tree(shown);
        json.add("settings", NotesJson.of(shown.settings())); // even the defaults, for a client to edit
        Reply reply = Reply.json(json);
        reply.headers().set(HttpHeaderNames.ETAG, EntityTag.quoted(NotesJson.etag(shown)));
        exchange.answer(reply);
    }
}
