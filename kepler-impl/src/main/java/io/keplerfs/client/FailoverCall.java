package io.keplerfs.client;

import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import okhttp3.MediaType;
import okhttp3.RequestBody;
import okhttp3.Response;
import org.jspecify.annotations.Nullable;

/**
 * Sends one request to the gateways in turn until one of them answers. Confined to the calling thread.
 *
 * <p>The call tries the next gateway if nothing was changed (no connection, 503 or 507 of a gateway) or if the request is repeatable, as long as
 * its body can be sent again. Each gateway is tried once. If an open connection broke, it is tried once more, because the
 * connection may have been an old one. So is a gateway whose 503 has {@code Retry-After: 0}, a proxy that has answered 502 and may have further nodes, and one whose request or response
 * was damaged on its way.
 *
 * <p>All attempts share one deadline, with two exceptions. Each attempt at a long upload has the whole timeout. And a gateway that stays
 * silent, or accepts no connection, may use up the timeout before it is known to have failed, so the next one gets it anew.
 *
 * <p>After the response to a write was lost, here or at a proxy that tells so, the call can no longer fail with "nothing was changed".
 */
final class FailoverCall<T> {
    private static final int BAD_GATEWAY = 502;
    private static final int UNAVAILABLE = 503;
    private static final int NO_SPACE = 507;
    /**
     * A node can get a write late, and takes it for new until its id is a second old. So a repetition waits longer than that,
     * because the node could otherwise do the write again after later ones.
     */
    static final Duration REPEATED_AFTER = Duration.ofSeconds(2);

    /** Too little to take from the timeout that a gateway is told. */
    private static final Duration MOMENT = Duration.ofMillis(50);

    /** Each route with a fallback refuses this body, and changes nothing. */
    private static final RequestBody PROBE =
            RequestBody.create("{\"probe\":true}".getBytes(StandardCharsets.UTF_8), MediaType.get("application/json"));

    private final Connections connections;
    private final GatewaySelector selector;
    private final GatewayRequest request;
    private final Deadline deadline;
    private final GatewayClient.ResponseReader<T> reader;
    /** Is done when the thread that waits for this call was interrupted. */
    private final CompletableFuture<?> givenUp;

    private final Deque<Gateway> candidates;
    private final Set<Gateway> triedTwice = new HashSet<>();
    private final long begunNanos;
    private boolean mayHaveHappened;
    /** What the caller gets if no further gateway can be tried. */
    private @Nullable KeplerException failure;
    /** Whether {@link #failure} is an answer, or explains a doubt. That says more than that another gateway is down. */
    private boolean isAnswer;

    FailoverCall(
            Connections connections,
            GatewaySelector selector,
            List<Gateway> gateways,
            GatewayRequest request,
            Deadline deadline,
            GatewayClient.ResponseReader<T> reader,
            CompletableFuture<?> givenUp) {
        this.givenUp = givenUp;
        this.connections = connections;
        this.begunNanos = connections.nanoTime();
        this.selector = selector;
        this.request = request;
        this.deadline = deadline;
        this.reader = reader;
        this.candidates = new ArrayDeque<>(gateways);
    }

    /** Sends the request. Throws a KeplerException, or the exception of the caller's own stream. */
    T run() throws IOException {
        if (request.isLongUpload()) {
            deadline.suspend();
        }
        while (true) {
            waitBeforeRepeating();
            if (ProblemResponse.hasFallback(request.http()) && !probeRoute()) {
                continue;
            }
            Duration timeout = deadline.age().compareTo(MOMENT) < 0 ? request.timeout() : deadline.left();
            Attempt attempt = new Attempt(candidates.removeFirst(), timeout);
            givenUp.thenRun(attempt::cancel);
            try {
                Response response = connections.execute(request.at(attempt, mayHaveHappened));
                if (response.isSuccessful()) {
                    return read(attempt, response);
                }
                refused(attempt, response);
            } catch (KeplerException outcome) {
                throw outcome;
            } catch (Connections.UnprotectedException unsent) {
                moveOnOrThrow(
                        new ForbiddenException(request.what() + ": " + unsent.getMessage()),
                        true,
                        request.canSendAgain());
            } catch (IOException broken) {
                broken(attempt, broken);
            }
        }
    }

    /**
     * Returns whether the route leads to a node at the next address, and moves on otherwise. A proxy can block a route with any status, or
     * by closing the connection. After a real write, that would look like a lost response.
     */
    private boolean probeRoute() throws KeplerException {
        Gateway gateway = candidates.getFirst();
        String route = request.http().url().pathSegments().get(1);
        if (connections.provenRoutes(gateway).contains(route)) {
            return true;
        }
        Attempt probe = new Attempt(gateway, deadline.left());
        givenUp.thenRun(probe::cancel);
        Exception cause;
        try {
            Response response = connections.execute(
                    request.at(probe, false).newBuilder().post(PROBE).build());
            ProblemResponse answer = ProblemResponse.read(response);
            if (answer.fromGateway() && !answer.lacksRoute()) {
                connections.provenRoutes(gateway).add(route);
                return true;
            }
            cause = new UnsupportedOperationException("status " + response.code());
        } catch (IOException broken) {
            throwIfCancelled(broken);
            if (!probe.connected() || broken instanceof SocketTimeoutException) {
                selector.failed(gateway, String.valueOf(broken.getMessage()));
            }
            if (broken instanceof SocketTimeoutException) {
                deadline.restart();
            }
            cause = probe.connected() ? new UnsupportedOperationException(broken.getMessage(), broken) : broken;
        }
        candidates.removeFirst();
        String problem = request.what() + ": no node serves this call at " + gateway + ": " + cause.getMessage();
        // The attempt that has left a write in doubt says more than a probe does.
        isAnswer |= mayHaveHappened;
        moveOnOrThrow(new UnavailableException(problem, cause), probe.connected() && !mayHaveHappened, true);
        return false;
    }

    /** The gateway is not to blame for a connection that this side has ended. */
    private void throwIfCancelled(IOException cause) throws KeplerException {
        if (Thread.currentThread().isInterrupted() || givenUp.isDone() || connections.isClosed()) {
            String why = connections.isClosed() ? "the client was closed" : "the calling thread was interrupted";
            throw outcome(new UnavailableException(request.what() + ": " + why, cause));
        }
    }

    /** The time until a node no longer takes the write for new. Not positive if the next attempt can begin now. */
    private long pauseNanos() {
        return mayHaveHappened && request.isFirstAttempt()
                ? begunNanos + REPEATED_AFTER.toNanos() - connections.nanoTime()
                : 0;
    }

    private boolean hasTimeForAnother() {
        return request.isLongUpload() || (!deadline.isOver() && deadline.left().toNanos() > pauseNanos());
    }

    private void waitBeforeRepeating() {
        try {
            TimeUnit.NANOSECONDS.sleep(pauseNanos());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private T read(Attempt attempt, Response response) throws IOException {
        try {
            T answer = reader.read(response);
            selector.answered(attempt.gateway());
            return answer;
        } catch (IOException | RuntimeException failure) {
            response.close();
            throw failure;
        }
    }

    /** Handles an error response. Returns if another gateway can be tried. */
    private void refused(Attempt attempt, Response response) throws KeplerException {
        ProblemResponse problem = ProblemResponse.read(response);
        KeplerException refusal = problem.toException(request, attempt.gateway(), response);
        if (problem.wasDamaged()) {
            selector.failed(attempt.gateway(), "a request was damaged on its way");
            if (triedTwice.add(attempt.gateway())) {
                candidates.addLast(attempt.gateway());
            }
        } else if (response.code() == UNAVAILABLE) {
            selector.failed(attempt.gateway(), "status 503");
            if ("0".equals(response.header(Connections.RETRY_AFTER)) && triedTwice.add(attempt.gateway())) {
                candidates.addLast(attempt.gateway());
            }
        } else {
            selector.answered(attempt.gateway());
            if (response.code() == BAD_GATEWAY && triedTwice.add(attempt.gateway())) {
                candidates.addLast(attempt.gateway());
            }
        }
        mayHaveHappened |= request.write().isPresent()
                && attempt.mayHaveArrived()
                && (problem.leavesOpen(response.code()) || ProblemResponse.wasRepeatedByProxy(response));
        if (mayHaveHappened && !problem.fromGateway()) {
            boolean repeats = (refusal instanceof UnavailableException || response.code() == BAD_GATEWAY)
                    && request.repeatable()
                    && request.canSendAgain();
            moveOnOrThrow(refusal instanceof InvalidRequestException ? inDoubt(refusal) : refusal, true, repeats);
            return;
        }
        boolean anotherMaySucceed = refusal instanceof UnavailableException
                && (response.code() == UNAVAILABLE
                        || response.code() == NO_SPACE
                        || problem.lacksRoute()
                        || problem.wasDamaged()
                        || request.write().isEmpty());
        moveOnOrThrow(withEarlierReason(refusal), true, anotherMaySucceed && request.canSendAgain());
    }

    /** A node does not run a command that another one has begun, and cannot tell why that one was unavailable. */
    private KeplerException withEarlierReason(KeplerException refusal) {
        KeplerException before = failure;
        return refusal instanceof IndeterminateException doubt
                        && before instanceof UnavailableException
                        && isAnswer
                        && !request.offersRetry()
                ? new IndeterminateException(
                        before.getMessage() + ". The next node has answered: " + doubt.getMessage(),
                        doubt.version(),
                        doubt)
                : refusal;
    }

    /** Handles a broken connection. Returns if a gateway can be tried. */
    private void broken(Attempt attempt, IOException cause) throws IOException {
        if (request.http().body() instanceof UploadBody upload
                && upload.content().sourceFailure() != null) {
            IOException ofSource = Objects.requireNonNull(upload.content().sourceFailure());
            throw mayHaveHappened
                    ? inDoubt(new UnavailableException(request.what() + ": " + ofSource, ofSource))
                    : ofSource;
        }
        boolean nothingHappened = request.write().isEmpty() || !attempt.mayHaveArrived();
        mayHaveHappened |= !nothingHappened;
        throwIfCancelled(cause);
        selector.failed(attempt.gateway(), String.valueOf(cause.getMessage()));
        if (cause instanceof SocketTimeoutException && !request.isLongUpload()) {
            deadline.restart();
        }
        boolean maybeAnOldConnection = attempt.connected() && !(cause instanceof SocketTimeoutException);
        if (maybeAnOldConnection && triedTwice.add(attempt.gateway())) {
            connections.closeIdle();
            candidates.addLast(attempt.gateway());
        }
        String where = attempt.connected() ? "lost the connection to " : "could not connect to ";
        moveOnOrThrow(
                new UnavailableException(
                        request.what() + ": " + where + attempt.gateway() + ": " + GatewayTrust.explain(cause), cause),
                false,
                (nothingHappened || request.repeatable()) && request.canSendAgain());
    }

    private void moveOnOrThrow(KeplerException next, boolean answered, boolean moveOn) throws KeplerException {
        KeplerException before = failure;
        KeplerException shown = next;
        if (before != null && isAnswer && !answered) {
            shown = before;
            shown.addSuppressed(next);
        } else if (before != null) {
            shown.addSuppressed(before);
        }
        failure = shown;
        isAnswer |= answered;
        if (!moveOn
                || candidates.isEmpty()
                || !hasTimeForAnother()
                || Thread.currentThread().isInterrupted()) {
            throw outcome(shown);
        }
    }

    /** The outcome for the caller. It is indeterminate if an earlier attempt may have changed something. */
    private KeplerException outcome(KeplerException shown) {
        return mayHaveHappened && (shown instanceof UnavailableException || shown instanceof ForbiddenException)
                ? inDoubt(shown)
                : shown;
    }

    private IndeterminateException inDoubt(KeplerException shown) {
        VersionId version = request.write().orElseThrow();
        String advice = request.offersRetry()
                ? "so it may still appear. Repeating version " + version + " is safe"
                : "so it may still happen. Look at the present state before you repeat it";
        return new IndeterminateException(
                shown.getMessage() + ". An earlier attempt was sent, " + advice, version, shown);
    }
}
