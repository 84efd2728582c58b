package io.keplerfs.cluster.register.level6;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.PutOptions;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Decides which requests count as retries although they claim to be first attempts. The owners may have forgotten their originals. */
public final class LateCopies {
    private static final long NEW_MILLIS = WriteRequest.NEW.toMillis();

    private LateCopies() {}

    /** An earlier copy of a client's request is ruled out only while the request is {@linkplain WriteRequest#NEW new}. */
    static boolean mayBeOne(Optional<ClientRequest> client, VersionId write, long nowMillis) {
        return client.filter(request -> request.isRetry()
                        || Math.abs(nowMillis - request.timeOf(write).orElse(0)) > NEW_MILLIS)
                .isPresent();
    }

    /** A prepare asks the owners about one id only. So a write that anybody may have repeated goes alone. */
    public static boolean mayShareAccept(VersionId write, long nowMillis) {
        return Math.abs(nowMillis - write.notBeforeMillis().orElse(0)) < NEW_MILLIS;
    }

    /** An owner would take the condition of an embedded caller's step for that of its request, and look for no earlier attempt. */
    public static boolean mayBeForwarded(Optional<ClientRequest> client, Optional<WriteRequest> request) {
        return client.isPresent()
                || request.filter(step -> step.isStep() && step.isRepeatable()).isEmpty();
    }

    /** The owner of a forwarded write learns neither when the request was sent, nor that its condition is that of a step. */
    public static boolean isForwardedAsRetry(
            Optional<ClientRequest> client, VersionId write, boolean isStep, boolean namesItsBase, long nowMillis) {
        return isStep ? client.isPresent() : !namesItsBase && mayBeOne(client, write, nowMillis);
    }

    /**
     * Makes an embedded append with an old id a retry, unless its owners rule it out.
     *
     * @param ageMillis for how long an earlier attempt may have run
     * @param owners asks them. They forget more with every write, so the caller does not wait for its content first
     */
    public static CompletableFuture<PutOptions> optionsOfAppend(
            PutOptions asked,
            Optional<ClientRequest> client,
            long ageMillis,
            Supplier<CompletableFuture<Recollection>> owners) {
        if (ageMillis <= NEW_MILLIS || asked.isRetry() || client.isPresent()) {
            return completedFuture(asked);
        }
        VersionId id = asked.version().orElseThrow();
        return owners.get().handle((known, silence) -> known == Recollection.NONE ? asked : asked.retryOf(id));
    }
}
