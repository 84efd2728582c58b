package io.keplerfs.cluster.repair.control;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Passes the order to force a view on to a survivor. A survivor may have neither a gateway nor an actuator that takes orders, and its
 * disk may end with a restart. It makes all checks itself. Thread-safe.
 *
 * <pre>
 * request  u8 kind | list of uuid survivor
 * answer   optional text why the survivor refuses
 * </pre>
 */
public record ForcedViewRelay(Rpc rpc) {
    /** The survivor waits up to 30 s for its disk. */
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    /** Starts to take the orders of other nodes. Call it once, before any message can arrive. */
    public void serve(Function<List<NodeId>, CompletableFuture<Void>> forceHere) {
        rpc.answer(
                MessageKind.FORCE_VIEW,
                (from, head, body) -> forceHere
                        .apply(head.list(WireReader::node))
                        .thenApply(forced -> Optional.<String>empty())
                        .exceptionallyCompose(Futures.recover(
                                PreconditionFailedException.class,
                                refused -> CompletableFuture.completedFuture(
                                        Optional.of(String.valueOf(refused.getMessage())))))
                        .thenApply(refusal -> new WireWriter()
                                .optional(refusal, WireWriter::text)
                                .toMessage()));
    }

    /** Completes when the first of the survivors has entered the forced view. */
    public CompletableFuture<Void> passOn(List<NodeId> survivors) {
        NodeId first = survivors.get(0);
        String name = rpc.nameOf(first);
        if (!rpc.reachable(first)) {
            return CompletableFuture.failedFuture(new PreconditionFailedException("not every survivor answers: " + name
                    + " does not. Name only nodes that run with their old disks"));
        }
        WireWriter request = MessageKind.FORCE_VIEW.request().list(survivors, WireWriter::node);
        return rpc.ask(first, request, TIMEOUT, in -> in.optional(WireReader::text))
                .exceptionallyCompose(Futures.translate(
                        Exception.class,
                        failure ->
                                new UnavailableException("the survivor " + name + " has not confirmed the forced view ("
                                        + failure.getMessage()
                                        + "). A repetition is safe")))
                .thenCompose(refusal -> refusal.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(new PreconditionFailedException(
                                "the survivor " + name + " refuses: " + refusal.get())));
    }
}
