package io.keplerfs.cluster.register;

import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Patience;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Optional;

/**
 * What the caller asks of a change of a register.
 *
 * @param isRetry whether this or another node may have tried the same write before. The change first finds out whether it happened
 * @param requireAll whether every owner must have the write on disk. If only a majority has it in time, the result is indeterminate
 * @param ballots {@link BallotWindow#below} for a write that other nodes may declare dead. Once a node has resolved the write above
 *     the window, it can never happen
 * @param patience when it is over, no attempt begins and the write is not sent
 * @param request how the ledger judges the write. If it is empty, the other terms tell that, see {@link #requestOf}
 */
public record Terms(
        boolean isRetry,
        boolean requireAll,
        BallotWindow ballots,
        Patience patience,
        WriteRoute route,
        Duration timeout,
        Optional<WriteRequest> request) {
    public Terms(
            boolean isRetry,
            boolean requireAll,
            BallotWindow ballots,
            Patience patience,
            WriteRoute route,
            Duration timeout) {
        this(isRetry, requireAll, ballots, patience, route, timeout, Optional.empty());
    }

    /** For a first attempt that needs a majority. */
    public static Terms quorum(BallotWindow ballots, Duration timeout) {
        return new Terms(false, false, ballots, Patience.ENDLESS, WriteRoute.HERE, timeout);
    }

    /** The same for a caller that may give up. */
    public static Terms quorum(Patience patience, Duration timeout) {
        return new Terms(false, false, BallotWindow.ANY, patience, WriteRoute.HERE, timeout);
    }

    public static Terms of(PutOptions options, BallotWindow ballots, Patience patience, Duration left) {
        boolean all = options.durability() == Durability.ALL;
        return new Terms(options.isRetry(), all, ballots, patience, WriteRoute.HERE, left);
    }

    public static Terms of(DeleteOptions options, Patience patience, Duration left) {
        boolean all = options.durability() == Durability.ALL;
        return new Terms(options.isRetry(), all, BallotWindow.ANY, patience, WriteRoute.HERE, left);
    }

    /** The write as the ledger judges it. */
    public WriteRequest requestOf(VersionId write, long nowMillis) {
        WriteRequest asked = request.or(() -> clientOf(write).map(client -> WriteRequest.of(client, write, nowMillis)))
                .orElseGet(() -> isRetry
                        ? WriteRequest.retry(write, nowMillis)
                        : WriteRequest.first(write, nowMillis - patience.age().toMillis(), nowMillis));
        return isRetry ? asked.again() : asked;
    }

    /** The same terms for a commit after whose refusal the request goes on. */
    public Terms asStep(VersionId write, long nowMillis) {
        return with(requestOf(write, nowMillis).asStep());
    }

    public boolean isStep() {
        return request.filter(WriteRequest::isStep).isPresent();
    }

    /** Empty unless the write has the id of a request that has come through a gateway. */
    public Optional<ClientRequest> clientOf(VersionId write) {
        return patience.request().filter(client -> client.covers(write));
    }

    public Terms with(WriteRequest stated) {
        return new Terms(isRetry, requireAll, ballots, patience, route, timeout, Optional.of(stated));
    }

    /** The same terms for the time that is left. */
    public Terms within(Deadline deadline) {
        return then(false, route, deadline.left());
    }

    /** The same terms for a further attempt. */
    public Terms then(boolean mayHaveBeenSent, WriteRoute next, Duration left) {
        return new Terms(isRetry || mayHaveBeenSent, requireAll, ballots, patience, next, left, request);
    }
}
