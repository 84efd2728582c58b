package io.keplerfs.cluster.register;

import io.keplerfs.cluster.register.RegisterAnswer.LacksBase;
import io.keplerfs.cluster.register.RegisterRequest.Accept;
import io.keplerfs.cluster.register.value.Delta;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Message;
import io.keplerfs.values.NodeId;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends one accept to its owners: as a {@link Delta} where that saves bytes, and whole to an owner that lacks the base. Confined to the
 * loop. See docs/internals/protocol.md#deltas.
 */
final class AcceptSender {
    /** The payload that owners have accepted under a ballot. */
    record Base(Ballot ballot, byte[] payload) {}

    private final AcceptorClient acceptors;
    private final long deadline;
    /** Null once the round has decided, so that a silent owner holds no memory. */
    private @Nullable Accept whole;

    private @Nullable Message encoded;
    private @Nullable Message delta;

    /** @param base empty to send the whole value to all */
    AcceptSender(AcceptorClient acceptors, Accept accept, Optional<Base> base, long deadline) {
        this.acceptors = acceptors;
        this.deadline = deadline;
        this.whole = accept;
        this.delta = base.flatMap(known -> Delta.between(known.payload(), accept.value())
                        .map(bytes -> accept.asDelta(bytes, known.ballot()).encode()))
                .orElse(null);
    }

    void sendToAll(Round round) {
        for (NodeId owner : round.ownerSets().owners()) {
            send(owner, (answer, failure) -> round.add(owner, answer, failure));
        }
    }

    /** Call it before the round has decided. The action runs once, later on the loop. */
    void send(NodeId owner, BiConsumer<@Nullable RegisterAnswer, @Nullable Throwable> action) {
        if (delta == null || owner.equals(acceptors.self())) {
            acceptors.ask(owner, wholeMessage(), deadline, action);
            return;
        }
        acceptors.ask(owner, delta, deadline, (answer, failure) -> {
            if (answer instanceof LacksBase && whole != null) {
                // A copy of the delta may still be accepted. So a failure to send the value must not exclude that.
                acceptors.ask(
                        owner,
                        wholeMessage(),
                        deadline,
                        (again, lost) -> action.accept(again == null ? answer : again, null));
            } else {
                action.accept(answer, failure);
            }
        });
    }

    /** Says that the round has decided. An owner that lacks the base from now on counts as missing, and gets a hint. */
    void end() {
        whole = null;
        encoded = null;
        delta = null;
    }

    private Message wholeMessage() {
        if (encoded == null) {
            encoded = Objects.requireNonNull(whole, "the round has decided").encode();
        }
        return encoded;
    }
}
