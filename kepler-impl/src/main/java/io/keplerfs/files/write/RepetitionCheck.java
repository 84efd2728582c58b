package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.Registers.Recollection;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.SeenWrites;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Looks for another request with the id of one append. Each look covers the writes since the one before, and begins after it has ended.
 *
 * <p>Writes that the owners have forgotten are a reason for doubt only in the first look of a request that has arrived late. Otherwise a
 * slow stream or a long queue would make a first attempt fail. See docs/internals/protocol.md#at-most-once.
 */
final class RepetitionCheck {
    private final NodeContext node;

    /** Empty if this node makes the id, which nobody else can send. */
    private final Optional<VersionId> id;

    /** The etag of the only version that the append may follow. No earlier write can be the append, so none is a reason for doubt. */
    private final Optional<String> follows;

    /** When the request has left its sender, or 0 if it cannot count as late. No copy of the request is older. */
    private final long sentAtMillis;

    /** Whether the sender has named a time of sending that is later than the id. */
    private final boolean hasStoredId;

    private boolean doubtsForgottenWrites;

    /** The newest value of the file that is known not to have the append. */
    private RegisterValue.PastWrite checked = RegisterValue.NONE.asPastWrite();

    /** @param waited how long ago the request has arrived */
    RepetitionCheck(NodeContext node, Optional<VersionId> id, Optional<String> follows, Duration waited) {
        this(node, id, follows, waited, OptionalLong.empty());
    }

    /** @param sentAt in milliseconds of the cluster's time. If it is empty, the request counts as sent when its id was made */
    RepetitionCheck(
            NodeContext node, Optional<VersionId> id, Optional<String> follows, Duration waited, OptionalLong sentAt) {
        this.node = node;
        this.id = id;
        this.follows = follows;
        long madeMillis = id.map(chosen -> chosen.notBeforeMillis().orElse(0)).orElse(0L);
        long arrivedMillis = node.loop().time().millis() - waited.toMillis();
        this.sentAtMillis = madeMillis > 0 ? sentAt.orElse(madeMillis) : 0;
        this.hasStoredId = sentAtMillis > madeMillis;
        this.doubtsForgottenWrites = sentAtMillis > 0 && arrivedMillis - sentAtMillis > Registers.NEW.toMillis();
    }

    /** Whether the request has arrived late and has had no look. The longer that look waits, the more the owners forget. */
    boolean isUrgent() {
        return doubtsForgottenWrites;
    }

    /** Completes with whether the append may be among the writes that have led to this value. It needs an id. */
    CompletableFuture<Boolean> look(RegisterKey register, RegisterValue current, SeenWrites seen, Duration timeout) {
        seen.add(current);
        VersionId write = id.orElseThrow();
        if (current.names(write) || seen.contains(write)) {
            return completedFuture(true);
        }
        boolean isRuledOut = current.names(checked.id())
                || (seen.contains(checked.id()) && seen.rulesOutSince(write, checked.time() + 1, current))
                || seen.rulesOut(
                        write,
                        current.asProofAt(node.views().level()),
                        node.loop().time().millis());
        return (isRuledOut
                        ? completedFuture(Recollection.NONE)
                        : node.registers().recall(register, write, current, timeout))
                .thenApply(found -> {
                    boolean inDoubt = found == Recollection.REMEMBERED
                            || (found == Recollection.FORGOTTEN
                                    && doubtsForgottenWrites
                                    && !namesAllSinceSending(current)
                                    && !follows.equals(Optional.of(current.id().toString())));
                    if (!inDoubt) {
                        notIn(current);
                    }
                    return inDoubt;
                });
    }

    /** The writes that a file has got while the id was stored cannot be a copy of this request. */
    private boolean namesAllSinceSending(RegisterValue current) {
        return hasStoredId
                && current.asProofAt(node.views().level())
                        .rulesOut(
                                VersionId.notBefore(sentAtMillis, 0),
                                node.loop().time().millis());
    }

    /** Notes that the append is not among the writes that have led to this value. */
    void notIn(RegisterValue value) {
        checked = value.asPastWrite();
        doubtsForgottenWrites = false;
    }
}
