package io.keplerfs.gateway.s3;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.BucketInfo;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.gateway.s3.browser.Cors;
import io.keplerfs.gateway.s3.browser.CorsRules;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.S3Context;
import io.keplerfs.gateway.s3.call.S3Exchange;
import io.keplerfs.gateway.s3.object.ObjectRead;
import io.keplerfs.gateway.s3.permission.Permissions;
import io.keplerfs.gateway.s3.protocol.Inputs;
import io.keplerfs.gateway.s3.protocol.Operation;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.s3.signature.Requester;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Takes one request through the checks, in the order in which S3 reports errors, and then to its handler. Runs on the event loop.
 *
 * <ol>
 *   <li>Is it an operation of S3, and does that take all its parameters and headers?
 *   <li>Who has signed it?
 *   <li>Does the bucket exist? Strangers may learn that too.
 *   <li>May the caller do it? Where that depends on the object, the handler asks.
 * </ol>
 *
 * <p>The handler checks the rest. Only when it asks for the body does the client get {@code 100 Continue}.
 */
record S3Dispatcher(S3Context context, S3Exchange exchange) {
    void begin() {
        S3Request request = exchange.parse();
        if (!request.hasHeader(CorsRules.ORIGIN) || request.bucket().isEmpty()) {
            route(request);
            return;
        }
        // A page can read why its signature was refused only if that answer has the CORS headers of the bucket.
        CompletableFuture<BucketInfo> lookup = context.guessBucket(request.bucket())
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> findBucket(request, Requester.ANONYMOUS));
        exchange.then(lookup.handle((bucket, missing) -> Optional.ofNullable(bucket)), found -> {
            found.ifPresent(bucket -> exchange.allowOrigin(Cors.headers(request, bucket)));
            route(request);
        });
    }

    private void route(S3Request request) {
        Operation operation = exchange.route(request);
        Inputs.check(operation, request);
        exchange.then(authenticate(request, operation), requester -> {
            requester
                    .key()
                    .ifPresent(key -> exchange.beforeDenial(deny -> retryWithNewRights(request, operation, key, deny)));
            authorize(request, operation, requester);
        });
    }

    /** The rights that a node knows may be some seconds old, so they prove no refusal. */
    private void retryWithNewRights(S3Request request, Operation operation, AccessKey seen, Runnable deny) {
        Supplier<Boolean> hasOtherRights = () -> context.keys
                .find(seen.id())
                .filter(now -> !now.key().rights().equals(seen.rights()))
                .isPresent();
        CompletableFuture<Boolean> hasChanged = context.keys.decide(seen.id(), hasOtherRights, Boolean::booleanValue);
        exchange.then(hasChanged.exceptionally(unread -> false), changed -> {
            if (changed) {
                exchange.then(authenticate(request, operation), requester -> authorize(request, operation, requester));
            } else {
                deny.run();
            }
        });
    }

    private CompletableFuture<Requester> authenticate(S3Request request, Operation operation) {
        return operation == Operation.PREFLIGHT || operation == Operation.WEBSITE
                ? completedFuture(Requester.ANONYMOUS)
                : context.authentication.check(request);
    }

    private void authorize(S3Request request, Operation operation, Requester requester) {
        exchange.attribute(request, requester);
        if (operation == Operation.LIST_BUCKETS || operation == Operation.CREATE_BUCKET) {
            Permissions.checkWithoutBucket(request, operation, requester);
            admitUnlessSystem(new Call(context, exchange, request, operation, requester, null));
            return;
        }
        CompletableFuture<BucketInfo> lookup = findBucket(request, requester);
        Optional<ObjectRead.Begun> early =
                lookup.isDone() ? Optional.empty() : readEarly(request, operation, requester);
        exchange.then(lookup, bucket -> {
            exchange.allowOrigin(Cors.headers(request, bucket));
            Call call = new Call(context, exchange, request, operation, requester, bucket);
            call.permissions().check();
            admit(
                    call,
                    early.filter(read -> read.bucket().equals(bucket))
                            .<Runnable>map(read -> read::answer)
                            .orElse(() -> Handlers.serve(call)));
        });
    }

    /** A member without data reads the bucket for each request. So that a get takes no longer for it, the object is read meanwhile. */
    private Optional<ObjectRead.Begun> readEarly(S3Request request, Operation operation, Requester requester) {
        if (operation != Operation.GET_OBJECT && operation != Operation.HEAD_OBJECT) {
            return Optional.empty();
        }
        try {
            return context.guessBucket(request.bucket()).map(guess -> {
                Call call = new Call(context, exchange, request, operation, requester, guess);
                call.permissions().check();
                S3Request.checkKey(request.key());
                return ObjectRead.begin(call);
            });
        } catch (S3Exception refusedByGuess) {
            return Optional.empty();
        }
    }

    /** A user of an older release may have the name of the cluster's own bucket, and may create that bucket again. */
    private void admitUnlessSystem(Call call) {
        if (!call.request().bucket().equals(ReservedNotes.SYSTEM_BUCKET)) {
            admit(call);
            return;
        }
        exchange.then(
                context.findBucket(ReservedNotes.SYSTEM_BUCKET)
                        .handle((bucket, unknown) -> bucket == null || ReservedNotes.isSystem(bucket)),
                isSystem -> {
                    if (isSystem) {
                        Permissions.checkMayUseSystem(call.requester());
                    }
                    admit(call);
                });
    }

    private CompletableFuture<BucketInfo> findBucket(S3Request request, Requester requester) {
        return requester.isAnonymous()
                ? context.findBucketForStranger(request.bucket())
                : context.findBucket(request.bucket());
    }

    private void admit(Call call) {
        admit(call, () -> Handlers.serve(call));
    }

    private void admit(Call call, Runnable handler) {
        S3Request.checkKey(call.request().key());
        call.withGrantees(new byte[0], () -> exchange.admit(call.operation().body(), handler));
    }
}
