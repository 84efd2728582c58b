package io.keplerfs.client;

import io.keplerfs.base.async.Times;
import io.keplerfs.base.ids.IdSlots;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Optional;
import okhttp3.Request;
import org.jspecify.annotations.Nullable;

/**
 * A request that any gateway can serve.
 *
 * @param what the operation in words, such as {@code put reports/q3.pdf}, for messages
 * @param http HTTP request with a URL of {@link ApiUrls}
 * @param write version id of the write, or empty for a read
 * @param repeatable whether the request may be sent again after its response was lost, because twice has the same effect as once
 * @param timeout longest time that the gateway itself waits for one step
 */
record GatewayRequest(String what, Request http, Optional<VersionId> write, boolean repeatable, Duration timeout) {
    /** Header with the id of a write. The nodes do it at most once, however often it is sent. */
    static final String VERSION = "X-Kepler-Version-Id";

    /** Header of a write that was never sent before. The nodes then need not check whether it has happened already. */
    static final String FIRST_ATTEMPT = "X-Kepler-First-Attempt";

    /** Header with the cluster's time of a first attempt whose id may be older, or 0 if the client does not know that time. */
    static final String SENT_AT = "X-Kepler-Sent-At";

    /** Header with the time that the gateway has for the request. */
    static final String TIMEOUT = "X-Kepler-Timeout-Millis";

    /** Tags a write whose call has no options, so its caller cannot repeat it under the same id. */
    record WithoutRetryOf() {}

    static GatewayRequest read(String what, Request http, Duration timeout) {
        return new GatewayRequest(what, http, Optional.empty(), true, timeout);
    }

    static GatewayRequest write(String what, Request http, VersionId version, boolean repeatable, Duration timeout) {
        return new GatewayRequest(what, http, Optional.of(version), repeatable, timeout);
    }

    /**
     * Creates the HTTP request for one attempt, which becomes its tag.
     *
     * @param repeated whether an earlier attempt may have changed something
     */
    Request at(Attempt attempt, boolean repeated) {
        Request.Builder sent =
                http.newBuilder().url(attempt.gateway().at(http.url())).tag(Attempt.class, attempt);
        if (attempt.timeout().compareTo(timeout) < 0 && http.header(TIMEOUT) != null) {
            sent.header(
                    TIMEOUT,
                    Long.toString(Times.min(attempt.timeout(), RequestFactory.LONGEST_TIMEOUT)
                            .toMillis()));
        }
        return repeated ? sent.removeHeader(FIRST_ATTEMPT).build() : sent.build();
    }

    /** The same request, after an earlier attempt that may have changed something. */
    GatewayRequest repeated() {
        return new GatewayRequest(
                what, http.newBuilder().removeHeader(FIRST_ATTEMPT).build(), write, repeatable, timeout);
    }

    GatewayRequest sentAt(long clusterMillis) {
        Request stamped =
                http.newBuilder().header(SENT_AT, Long.toString(clusterMillis)).build();
        return new GatewayRequest(what, stamped, write, repeatable, timeout);
    }

    /** Frees the slot of its id. The failure is null after a success. */
    void ended(@Nullable Throwable failure) {
        IdSlots slots = http.tag(IdSlots.class);
        if (slots != null) {
            write.ifPresent(id -> slots.ended(id, failure));
        }
    }

    /** Whether its sender says that the write is new. */
    boolean isFirstAttempt() {
        return http.header(FIRST_ATTEMPT) != null;
    }

    /** Whether its caller repeats a write. */
    boolean isRetry() {
        return http.header(VERSION) != null && !isFirstAttempt();
    }

    /** Whether its caller can repeat it with {@code retryOf}. */
    boolean offersRetry() {
        return http.header(VERSION) != null && http.tag(WithoutRetryOf.class) == null;
    }

    /** Whether its content may take any time to send. */
    boolean isLongUpload() {
        return http.body() instanceof UploadBody upload
                && !UploadBody.isShort(upload.content().contentLength());
    }

    boolean canSendAgain() {
        return !(http.body() instanceof UploadBody upload) || upload.content().canSendAgain();
    }
}
