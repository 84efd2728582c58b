package io.keplerfs.follow.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Throwables;
import com.google.common.hash.Hashing;
import io.keplerfs.follow.targets.TargetConnections;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.follow.targets.TargetStalledException;
import io.keplerfs.values.TargetCredentials;
import io.keplerfs.work.Retry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
        return Retry.atOnce(ATTEMPTS, HungUpException.class).call(() -> exchange(signed(body), body));
    }

    private Map<String, String> signed(byte[] body) throws IOException {
        TargetCredentials credentials = link.credentials();
        long seconds = link.clock().wall().getEpochSecond();
        String hmac = Hashing.hmacSha256(credentials.secret().getBytes(UTF_8))
                .newHasher()
                .putString(seconds + ".", UTF_8)
                .putBytes(body)
                .hash()
                .toString();
        Map<String, String> headers = new HashMap<>();
        if (!credentials.authorization().isEmpty()) {
            headers.put("Authorization", credentials.authorization());
        }
        headers.put("Content-Type", "application/json");
        headers.put(SIGNATURE, "t=" + seconds + ",v1=" + hmac);
        return headers;
    }

    private int exchange(Map<String, String> headers, byte[] body) throws IOException {
        TargetConnections connections = link.connections();
        try {
            return connections.post(
                    link.resolved(link.target().url()), headers, new ByteArrayInputStream(body), body.length, timeout);
        } catch (InterruptedIOException closing) {
            throw closing;
        } catch (IOException failure) {
            throw explain(failure);
        }
    }

    /** The texts of OkHttp may quote the answer, so only those of TLS are passed on. */
    private IOException explain(IOException failure) {
        String target = "target " + link.target() + link.throughProxy();
        List<Throwable> causes = Throwables.getCausalChain(failure);
        if (causes.stream().anyMatch(UnknownHostException.class::isInstance)) {
            return new TargetDownException(target + " has a host name that is not known", failure);
        }
        for (Throwable cause : causes) {
            if (cause instanceof TargetStalledException) {
                return new TargetDownException(target + " has not answered in time", failure);
            } else if (cause instanceof ConnectException || cause instanceof NoRouteToHostException) {
                return new TargetDownException(target + " takes no connection", failure);
            } else if (cause instanceof SSLException) {
                return new TargetDownException("TLS with " + target + " has failed: " + cause.getMessage(), failure);
            }
        }
        return new HungUpException(target + " has closed the connection without an answer of HTTP", failure);
    }
}
