package io.keplerfs.gateway.http.call;

import com.google.common.base.Throwables;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Consistency;
import io.keplerfs.Durability;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.access.AdminKey;
import io.keplerfs.access.Authenticator;
import io.keplerfs.access.Caller;
import io.keplerfs.access.SignedLink;
import io.keplerfs.access.UploadLink;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.base.rules.TrashPolicy;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.gateway.web.WebExchange;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.RequestText;
import io.keplerfs.values.VersionId;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides whether a request may be served, before its body is read. Thread-safe, and never blocks.
 *
 * <p>It asks four questions: does a foreign web page send it, who is calling, has that caller the {@link Permission} of the route,
 * and does the policy of the bucket {@linkplain Denials deny} it? The address of the caller proves nothing, because a proxy on this machine lends its address to anybody.
 *
 * <p>Before it refuses a stored key, it reads the keys again. So a new key or right works at once on every node.
 */
public final class Admission {
    private static final String SIGNATURE = "signature";
    private static final Problem INVALID_LINK =
            Problem.forbidden("this link is incomplete, has expired, was revoked or was changed. Ask for a new one");

    private final Authenticator authenticator;
    private final BrowserGuard browsers;

    Admission(GatewayAccess access, BrowserGuard browsers) {
        this.authenticator = access.authenticator();
        this.browsers = browsers;
    }

    /** Checks a request against the keys in memory. */
    @FunctionalInterface
    private interface Check {
        Optional<Problem> refusal();
    }

    /** Sets the caller of an exchange that has a route. Completes with the reason to refuse it, if any, and usually at once. */
    public CompletableFuture<Optional<Problem>> check(Exchange exchange) {
        try {
            RequestTarget target = exchange.target;
            Permission needed = exchange.permission().orElseThrow();
            CompletableFuture<Optional<Problem>> refusal = exchange.isForUploadLink()
                    ? checkUploadLink(exchange, target)
                    : exchange.isForLink() ? checkLink(exchange, target) : checkKey(exchange, target, needed);
            return refusal.thenCompose(
                            other -> other.isPresent() || !target.bucket().equals(ReservedNotes.SYSTEM_BUCKET)
                                    ? CompletableFuture.completedFuture(other)
                                    : checkSystem(exchange))
                    .thenCompose(other -> other.isPresent() || target.bucket().isEmpty()
                            ? CompletableFuture.completedFuture(other)
                            : checkPolicy(exchange, target));
        } catch (RefusedRequestException refused) {
            return CompletableFuture.completedFuture(Optional.of(refused.problem()));
        }
    }

    private CompletableFuture<Optional<Problem>> checkKey(Exchange exchange, RequestTarget target, Permission needed)
            throws RefusedRequestException {
        Optional<ShownKey> shown = ShownKey.of(exchange.headers());
        Check check = () -> {
            exchange.caller = shown.flatMap(key -> authenticator.holder(key.id(), key.credentials()))
                    .orElse(authenticator.withoutKey());
            return exchange.caller.isStranger()
                    ? Optional.of(unauthorized(exchange))
                    : needed.right()
                            .flatMap(right -> lacks(
                                    exchange,
                                    right,
                                    target.bucket().isEmpty() ? Rights.EVERY_BUCKET : target.bucket()));
        };
        if (needed != Permission.PUBLIC) {
            browsers.check(exchange.headers());
        }
        // Health probes never wait for other nodes. Neither do calls that an open gateway allows to anybody.
        boolean keyMatters = authenticator.isOpen()
                ? needed == Permission.OPERATE || needed == Permission.OPTIONAL_KEY
                : needed != Permission.PUBLIC;
        CompletableFuture<Optional<Problem>> refusal =
                decide(keyMatters ? shown.map(ShownKey::id).orElse("") : "", check);
        return needed == Permission.PUBLIC || needed == Permission.OPTIONAL_KEY
                ? refusal.thenApply(found -> found.filter(problem -> mustConsoleKnow(problem, exchange)))
                : refusal;
    }

    /** The web console would otherwise take a key that cannot be checked for a wrong one, and sign its user out. */
    private static boolean mustConsoleKnow(Problem problem, Exchange exchange) {
        return problem.status().equals(HttpResponseStatus.SERVICE_UNAVAILABLE)
                && BrowserGuard.isFromConsole(exchange.headers());
    }

    private CompletableFuture<Optional<Problem>> checkLink(Exchange exchange, RequestTarget target)
            throws RefusedRequestException {
        QueryParameters query = target.query();
        SignedLink link =
                shownLink(target, query.value("version", Optional.empty(), text -> Optional.of(VersionId.parse(text))));
        // Only the name of a download needs no signature. Other parameters are ignored, as mail programs add some.
        exchange.target = new RequestTarget(target.bucket(), target.key(), query.only(DownloadName.PARAMETER));
        return decide(link.by(), () -> {
            Optional<Caller> maker = authenticator
                    .maker(link, query.text(SIGNATURE).orElse(""))
                    .filter(caller -> caller.rights().allows(Right.READ, target.bucket()));
            exchange.caller = maker.orElse(Caller.STRANGER);
            exchange.link = maker.isPresent() ? link : null;
            return maker.isPresent() ? Optional.empty() : Optional.of(INVALID_LINK);
        });
    }

    private CompletableFuture<Optional<Problem>> checkUploadLink(Exchange exchange, RequestTarget target)
            throws RefusedRequestException {
        QueryParameters query = target.query();
        UploadLink link = new UploadLink(
                shownLink(target, Optional.empty()),
                query.value(UploadLink.MAX_BYTES, 0L, text -> RequestText.number(text, 0, Long.MAX_VALUE)));
        exchange.target = new RequestTarget(target.bucket(), target.key(), RequestTarget.NONE.query());
        return decide(link.file().by(), () -> {
            Optional<Caller> maker = authenticator
                    .maker(link, query.text(SIGNATURE).orElse(""))
                    .filter(caller -> caller.rights().allows(Right.WRITE, target.bucket()));
            exchange.caller = maker.orElse(Caller.STRANGER);
            exchange.uploadLink = maker.isPresent() ? link : null;
            return maker.isPresent() ? Optional.empty() : Optional.of(INVALID_LINK);
        });
    }

    private static SignedLink shownLink(RequestTarget target, Optional<VersionId> version)
            throws RefusedRequestException {
        QueryParameters query = target.query();
        long since = query.value("since", 0L, text -> RequestText.number(text, 1, Long.MAX_VALUE));
        return new SignedLink(
                query.text("by").orElse(""),
                since > 0 ? BucketNames.space(target.bucket(), since) : target.bucket(),
                target.key(),
                version,
                query.value("expires", 0L, text -> RequestText.number(text, 0, Long.MAX_VALUE)));
    }

    /** @param id id of the key on which the check depends */
    private CompletableFuture<Optional<Problem>> decide(String id, Check check) {
        return authenticator
                .keys()
                .decide(id, check::refusal, Optional::isEmpty)
                .exceptionally(Admission::cannotCheck);
    }

    /** The cluster's own bucket needs the right to operate, also before it exists. A user's bucket with its name does not. */
    private CompletableFuture<Optional<Problem>> checkSystem(Exchange exchange) {
        Optional<Problem> refusal = lacks(exchange, Right.OPERATE, ReservedNotes.SYSTEM_BUCKET);
        return refusal.isEmpty()
                ? CompletableFuture.completedFuture(refusal)
                : exchange.cluster()
                        .bucketInfoAsync(ReservedNotes.SYSTEM_BUCKET)
                        .handle((bucket, unknown) ->
                                bucket == null || ReservedNotes.isSystem(bucket) ? refusal : Optional.empty());
    }

    private CompletableFuture<Optional<Problem>> checkPolicy(Exchange exchange, RequestTarget target) {
        PolicyAction action = PolicyAction.of(
                exchange.request().method().name(), exchange.endpoint().template());
        if (action == PolicyAction.NONE) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return denialsOf(exchange, target.bucket()).thenApply(denials -> {
            exchange.denials = denials;
            try {
                denials.check(action, exchange.target);
                return Optional.empty();
            } catch (RefusedRequestException refused) {
                return Optional.of(refused.problem());
            }
        });
    }

    /** Completes with what the policies of these buckets deny to the caller, for buckets that the body of the request names. */
    public CompletableFuture<Map<String, Denials>> denialsOf(Exchange exchange, List<String> buckets) {
        Map<String, Denials> found = new ConcurrentHashMap<>();
        return Futures.all(
                        buckets.stream().distinct().toList(),
                        bucket -> denialsOf(exchange, bucket).thenAccept(denials -> found.put(bucket, denials)))
                .thenApply(all -> found);
    }

    private CompletableFuture<Denials> denialsOf(Exchange exchange, String bucket) {
        return settingsOf(exchange, bucket)
                .thenCompose(stored -> TrashPolicy.addTo(bucket, stored, swept -> settingsOf(exchange, swept)))
                .thenApply(settings -> Denials.of(
                        bucket, settings, () -> new PolicyFacts(exchange, authenticator.userOf(exchange.caller))));
    }

    /** A missing bucket may be about to be restored with its policy. An ordinary call waits for that, as the request itself would. */
    private CompletableFuture<BucketSettings> settingsOf(Exchange exchange, String bucket) {
        Duration timeout = OptionsParser.namedTimeout(exchange.headers()).orElse(PutOptions.DEFAULT_TIMEOUT);
        Consistency consistency = consistencyOf(exchange.target.query());
        // The caller chooses the consistency, so that alone must not keep a new Deny away.
        CompletableFuture<BucketSettings> known =
                consistency == Consistency.LOCAL && !authenticator.isOpen() && !exchange.caller.worksOffline()
                        ? authenticator.buckets().recentSettingsOf(bucket, timeout)
                        : authenticator.buckets().settingsOf(bucket, consistency, timeout);
        return known.exceptionallyCompose(Futures.recover(
                        NotFoundException.class,
                        missing -> exchange.cluster().bucketInfoAsync(bucket).thenApply(BucketInfo::settings)))
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, BucketSettings.DEFAULTS));
    }

    /** Local reads and fast writes must work in a partition. The handler refuses a malformed value. */
    private static Consistency consistencyOf(QueryParameters query) {
        try {
            return query.value("durability", Durability.QUORUM, Durability::parse) == Durability.FAST
                    ? Consistency.LOCAL
                    : query.value("consistency", Consistency.QUORUM, Consistency::parse);
        } catch (RefusedRequestException malformed) {
            return Consistency.QUORUM;
        }
    }

    /** Goes on, unless the body of the request names the cluster's own bucket and the caller may not use that. */
    public void unlessSystem(Exchange exchange, List<String> buckets, WebExchange.Step<Exchange> next) {
        if (!buckets.contains(ReservedNotes.SYSTEM_BUCKET)) {
            exchange.attempt(() -> next.accept(exchange));
            return;
        }
        exchange.then(checkSystem(exchange), refusal -> {
            if (refusal.isPresent()) {
                throw new RefusedRequestException(refusal.get());
            }
            next.accept(exchange);
        });
    }

    /** Checks a right for a file that the body of the request names. The audit log names that file. */
    public void require(Exchange exchange, Right right, String bucket, String key) throws RefusedRequestException {
        exchange.target = exchange.target.about(RequestTarget.bucket(bucket), RequestTarget.key(key));
        requireOfBucket(exchange, right, bucket);
    }

    /** Checks a right for a bucket that the body of the request names. */
    public void requireOfBucket(Exchange exchange, Right right, String bucket) throws RefusedRequestException {
        Optional<Problem> refusal = lacks(exchange, right, RequestTarget.bucket(bucket));
        if (refusal.isPresent()) {
            throw new RefusedRequestException(refusal.get());
        }
    }

    /** Returns the refusal for a caller that lacks this right. It does not tell whether the bucket exists. */
    private Optional<Problem> lacks(Exchange exchange, Right right, String bucket) {
        Caller caller = exchange.caller;
        if (caller.rights().allows(right, bucket)) {
            return Optional.empty();
        } else if (!caller.hasKey()) {
            return Optional.of(unauthorized(exchange));
        }
        String where = bucket.equals(Rights.EVERY_BUCKET) ? " for every bucket (*)" : " for bucket '" + bucket + "'";
        return Optional.of(Problem.forbidden("key " + caller.id() + " lacks the right '" + right.word() + "'"
                        + (right == Right.OPERATE ? "" : where)
                        + ". An operator can give it with 'kepler access change'")
                .withField("right", right.word()));
    }

    /** Returns the stored key whose secret the request shows, even if it is disabled or has expired. */
    public Optional<AccessKey> shownKey(Exchange exchange) {
        return ShownKey.of(exchange.headers()).flatMap(key -> authenticator.storedKey(key.id(), key.credentials()));
    }

    private Problem unauthorized(Exchange exchange) {
        Optional<Path> file = authenticator.adminKeyFile();
        if (file.isEmpty()) {
            return Problem.unauthorized(
                    exchange.headers().contains(HttpHeaderNames.AUTHORIZATION)
                            ? "the key is wrong, expired, disabled or removed. Send 'Authorization: Bearer kfs_<id>_<secret>'"
                            : "this call needs a key. Send 'Authorization: Bearer kfs_<id>_<secret>'. An operator makes keys with 'kepler access new'");
        }
        String needs = "this call needs the operator's key, which is on the node's machine in ";
        return exchange.isFromThisMachine()
                ? Problem.unauthorized(needs + file.get())
                        .withHeader(AdminKey.HEADER, file.get().toUri().toASCIIString())
                : Problem.unauthorized(needs + "DATA_DIR/" + AdminKey.FILE);
    }

    private static Optional<Problem> cannotCheck(Throwable failure) {
        if (!(Throwables.getRootCause(failure) instanceof UnavailableException unavailable)) {
            throw new CompletionException(failure);
        }
        return Optional.of(Problem.unavailable(String.valueOf(unavailable.getMessage()), 1));
    }
}
