package io.keplerfs.client;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends one request to further gateways while the earlier ones have not answered, and takes the first answer. Confined to the calling
 * thread.
 *
 * <p>The renewal of a lease cannot wait until a silent gateway has used up the timeout, as a {@link FailoverCall} does. It cannot give up
 * on a gateway early either, because that one may be the only one that works, and merely slow. So the attempts overlap. A write has the
 * same id in each of them, and happens at most once.
 *
 * <p>The first gateway has a quarter of the timeout for itself. The others follow within a further third, however many they are. While an
 * attempt is unanswered, the round is repeated on new connections, because a gateway may recover, and one address may lead to several.
 */
final class HedgedCall<T> {
    /** Starts an attempt on another thread. */
    interface Sender<T> {
        /** @param givenUp ends the attempt when it completes */
        CompletableFuture<T> send(Gateway gateway, GatewayRequest request, CompletableFuture<?> givenUp);
    }

    private record Sent<T>(Gateway gateway, CompletableFuture<T> outcome) {}

    private final Connections connections;
    private final GatewaySelector selector;
    private final GatewayRequest request;
    private final Sender<T> sender;
    private final List<Gateway> gateways;
    private final long begunNanos;
    private final long timeoutNanos;

    private final CompletableFuture<Boolean> givenUp = new CompletableFuture<>();
    private final BlockingQueue<Sent<T>> ended = new LinkedBlockingQueue<>();
    private final List<Sent<T>> running = new ArrayList<>();
    private final List<KeplerException> failures = new ArrayList<>();
    private int attempts;

    /** When the next attempt is due, counted from the start of the call. */
    private long dueNanos;

    /** Whether a gateway has refused for a reason that all others would have too. */
    private boolean isRefused;

    HedgedCall(Connections connections, GatewaySelector selector, GatewayRequest request, Sender<T> sender) {
        this.connections = connections;
        this.selector = selector;
        this.request = request;
        this.sender = sender;
        this.gateways = selector.inOrder();
        this.begunNanos = connections.nanoTime();
        this.timeoutNanos = request.timeout().toNanos();
    }

    T run() throws KeplerException {
        try {
            while (!running.isEmpty() || hasUntriedGateway()) {

                Sent<T> sent = Interrupts.<@Nullable Sent<T>, RuntimeException>await(
                        () -> ended.poll(nanosUntilNextAttempt(), TimeUnit.NANOSECONDS));
                if (sent == null) {
                    sendNext();
                } else if (sent.outcome().isCompletedExceptionally()) {
                    failed(sent);
                } else {
                    return answerOf(sent);
                }
            }
            throw mostTellingFailure();
        } catch (InterruptedException interrupt) {
            Thread.currentThread().interrupt();
            throw interrupted(interrupt);
        } finally {
            givenUp.complete(true);
        }
    }

    private boolean hasUntriedGateway() {
        return !isRefused && attempts < gateways.size();
    }

    private long ageNanos() {
        return connections.nanoTime() - begunNanos;
    }

    /** A renewal has half of the ttl as its timeout, and begins after a third. So its lease is over before the rounds end. */
    private long nanosUntilNextAttempt() {
        if (isRefused || (!hasUntriedGateway() && dueNanos - timeoutNanos > timeoutNanos / 2)) {
            return Long.MAX_VALUE;
        }
        // A late first attempt cannot repeat a write that names the version which it replaces.
        boolean mustWait =
                mayHaveHappened() && request.isFirstAttempt() && request.http().header("If-Match") == null;
        return Math.max(dueNanos, mustWait ? FailoverCall.REPEATED_AFTER.toNanos() : 0) - ageNanos();
    }

    private boolean mayHaveHappened() {
        return request.write().isPresent()
                && (!running.isEmpty() || failures.stream().anyMatch(IndeterminateException.class::isInstance));
    }

    private void sendNext() {
        if (attempts >= gateways.size()) {
            connections.closeIdle();
        }
        Gateway gateway = gateways.get(attempts % gateways.size());
        Sent<T> sent =
                new Sent<>(gateway, sender.send(gateway, mayHaveHappened() ? request.repeated() : request, givenUp));
        running.add(sent);
        var unused = sent.outcome().whenComplete((answer, failure) -> ended.add(sent));
        attempts++;
        dueNanos = ageNanos() + pauseNanos();
    }

    /** Later rounds are slower, because a cluster that is merely busy gains nothing from them. */
    private long pauseNanos() {
        long roundNanos = attempts < gateways.size() ? timeoutNanos / 3 : timeoutNanos / 2;
        return attempts == 1 ? timeoutNanos / 4 : roundNanos / gateways.size();
    }

    /** The gateways that had more time than the one that has answered lose their place, so that the next call does not wait for them. */
    private T answerOf(Sent<T> answered) {
        for (Sent<T> earlier : running.subList(0, running.indexOf(answered))) {
            if (!earlier.gateway().equals(answered.gateway())) {
                selector.failed(earlier.gateway(), "another gateway has answered first");
            }
        }
        return answered.outcome().join();
    }

    /** Throws a failure that is the answer to the request. */
    private void failed(Sent<T> sent) throws KeplerException {
        KeplerException failure = failureOf(sent);
        if (failure instanceof PreconditionFailedException || failure instanceof NotFoundException) {
            throw failure;
        }
        running.remove(sent);
        failures.add(failure);
        isRefused |= !(failure instanceof UnavailableException || failure instanceof IndeterminateException);
        if (hasUntriedGateway()) {
            dueNanos = 0;
        }
    }

    private KeplerException failureOf(Sent<T> sent) {
        Throwable failure = sent.outcome().handle((answer, thrown) -> thrown).join();
        if (failure instanceof KeplerException outcome) {
            return outcome;
        } else if (failure instanceof RuntimeException bug) {
            throw bug;
        } else if (failure instanceof Error error) {
            throw error;
        }
        throw new CompletionException(failure);
    }

    /** A write in doubt comes first. The response of a gateway says more than that another one is down. */
    private KeplerException mostTellingFailure() {
        failures.sort(Comparator.comparing((KeplerException failure) -> !(failure instanceof IndeterminateException))
                .thenComparing(failure -> failure instanceof UnavailableException)
                .thenComparing(failure -> failure.getCause() instanceof IOException));
        KeplerException shown = failures.get(0);
        failures.subList(1, failures.size()).forEach(shown::addSuppressed);
        return shown;
    }

    private KeplerException interrupted(InterruptedException interrupt) {
        String problem = request.what() + ": the calling thread was interrupted";
        return mayHaveHappened()
                ? new IndeterminateException(
                        problem + ". An attempt was sent, so it may still appear. Repeating it is safe",
                        request.write().orElseThrow(),
                        interrupt)
                : new UnavailableException(problem, interrupt);
    }
}
