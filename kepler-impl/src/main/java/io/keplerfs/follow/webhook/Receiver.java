package io.keplerfs.follow.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Throwables;
import com.google.common.hash.Hashing;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.values.TargetCredentials;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;

/**
 * Signs events, and posts them to a target. It takes only the status of an answer, because a body may repeat the secret address.
 * Thread-safe.
 *
 * @param timeout the longest wait for a status
 */
record Receiver(TargetLink link, Duration timeout) {
    /** {@code t=SECONDS,v1=HEX}, where HEX is the HMAC-SHA256 of {@code SECONDS.BODY}. */
    static final String SIGNATURE = "X-Kepler-Signature";

    static final Duration TIMEOUT = Duration.ofSeconds(15);

    /** A body is read and dropped for so long, which keeps the connection for the next event. */
    private static final Duration BODY_TIMEOUT = Duration.ofMillis(250);

    /** Servers of HTTP/1.0 close each connection without saying so, and several such connections may wait for their next use. */
    private static final int ATTEMPTS = 4;

    /** The connection has ended without an answer. */
    static final class HungUpException extends IOException {
        private static final long serialVersionUID = 1;

        HungUpException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    /** Returns the status of the answer. */
    int post(String json) throws IOException {
        byte[] body = json.getBytes(UTF_8);
        link.pace(body.length);
        return Retry.atOnce(ATTEMPTS, HungUpException.class).call(() -> exchange(signed(body)));
    }

    private HttpRequest signed(byte[] body) throws IOException {
        TargetCredentials credentials = link.credentials();
        long seconds = link.clock().wall().getEpochSecond();
        String hmac = Hashing.hmacSha256(credentials.secret().getBytes(UTF_8))
                .newHasher()
                .putString(seconds + ".", UTF_8)
                .putBytes(body)
                .hash()
                .toString();
        HttpRequest.Builder request;
        try {
            request = link.request(link.resolved(link.target().url()));
        } catch (UnknownHostException unknown) {
            throw explain(unknown);
        }
        if (!credentials.authorization().isEmpty()) {
            request.header("Authorization", credentials.authorization());
        }
        return request.timeout(timeout)
                .header("Content-Type", "application/json")
                .header("User-Agent", "KeplerFS")
                .header(SIGNATURE, "t=" + seconds + ",v1=" + hmac)
                .POST(HttpRequest.BodyPublishers.ofByteArray(body))
                .build();
    }

    private int exchange(HttpRequest request) throws IOException {
        CompletableFuture<Integer> status = new CompletableFuture<>();
        CompletableFuture<HttpResponse<Void>> answer = link.send(request, head -> {
            status.complete(head.statusCode());
            return HttpResponse.BodySubscribers.discarding();
        });
        try {
            CompletableFuture.anyOf(status, answer).get(timeout.toMillis(), TimeUnit.MILLISECONDS);
            answer.get(BODY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException failure) {
            if (!status.isDone()) {
                throw explain(failure);
            }
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for target " + link.target());
        } finally {
            answer.cancel(true);
        }
        return status.join();
    }

    /** The texts of the JDK may quote the answer, so only those of TLS are passed on. */
    private IOException explain(Exception failure) {
        String target = "target " + link.target() + link.throughProxy();
        List<Throwable> causes = Throwables.getCausalChain(failure);
        if (causes.stream()
                .anyMatch(cause ->
                        cause instanceof UnresolvedAddressException || cause instanceof UnknownHostException)) {
            return new TargetDownException(target + " has a host name that is not known", failure);
        }
        for (Throwable cause : causes) {
            if (cause instanceof TimeoutException || cause instanceof HttpTimeoutException) {
                return new TargetDownException(target + " has not answered in time", failure);
            } else if (cause instanceof ConnectException) {
                return new TargetDownException(target + " takes no connection", failure);
            } else if (cause instanceof SSLException) {
                return new TargetDownException("TLS with " + target + " has failed: " + cause.getMessage(), failure);
            }
        }
        return new HungUpException(target + " has closed the connection without an answer of HTTP", failure);
    }
}
