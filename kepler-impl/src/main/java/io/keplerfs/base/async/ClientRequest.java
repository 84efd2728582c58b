package io.keplerfs.base.async;

import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What a gateway knows about a request whose client has chosen the ids of its writes. Such a request can arrive more than once, because
 * its client or a proxy repeats it.
 *
 * @param id empty for a bulk request, which has an id for each file
 * @param isRetry whether the client says that it may have sent the request before
 * @param sentAtMillis the time of the cluster at which the client says that it has sent its first attempt
 * @param isStep whether the gateway reads again and repeats the write if it is refused, so that a refusal is not its outcome
 * @param isOnlyCopy whether the gateway has made the id for this attempt
 */
public record ClientRequest(
        Optional<VersionId> id, boolean isRetry, OptionalLong sentAtMillis, boolean isStep, boolean isOnlyCopy) {
    /** A client may repeat a request for so long. A request that tells no time counts as this old. */
    public static final Duration REPEATED_WITHIN = Duration.ofDays(1);

    /**
     * The retry of an AWS SDK does not tell when its call began, and counts as this old. With default settings, the pauses and the
     * timeouts of all attempts add up to a few minutes. A longer time would refuse the retries for files that are written less often.
     */
    public static final Duration SDK_RETRIES_WITHIN = Duration.ofMinutes(15);

    public ClientRequest(Optional<VersionId> id, boolean isRetry, OptionalLong sentAtMillis) {
        this(id, isRetry, sentAtMillis, false, false);
    }

    /** An attempt of a call whose attempts all have different ids. A retry takes the id of the one that has run. */
    public static ClientRequest ofAttempt(VersionId attempt, boolean isRetry) {
        return new ClientRequest(Optional.of(attempt), isRetry, OptionalLong.empty(), false, !isRetry);
    }

    /** An attempt that follows others, whose ids are unknown. It does not run on a file that may have dropped the outcome of one. */
    public static ClientRequest ofLaterAttempt(Optional<VersionId> attempt, long nowMillis) {
        return new ClientRequest(attempt, false, OptionalLong.of(nowMillis - SDK_RETRIES_WITHIN.toMillis()));
    }

    public ClientRequest asStep() {
        return new ClientRequest(id, isRetry, sentAtMillis, true, isOnlyCopy);
    }

    /** Whether the client has chosen this id. The node makes further writes for some requests, under ids of its own. */
    public boolean covers(VersionId write) {
        return id.map(write::equals).orElse(true);
    }

    /** No copy of the request for this write was sent before that time. It is empty if neither the request nor the id tells one. */
    public OptionalLong timeOf(VersionId write) {
        return sentAtMillis.isPresent() && !isRetry ? sentAtMillis : write.notBeforeMillis();
    }
}
