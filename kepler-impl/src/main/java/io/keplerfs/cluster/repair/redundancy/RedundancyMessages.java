package io.keplerfs.cluster.repair.redundancy;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Message;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Optional;

/**
 * Encodes the messages of {@link RedundancyCheck} and {@link ComparisonDemands}.
 *
 * <p>An older release sends no question, ignores the one that it gets, and ends each answer after the text. So it differs from a silent
 * member at every format level, and does not hold up a rolling update.
 *
 * <pre>
 * request   u8 kind | [ u8 question | rest ]
 * answer    long epoch of the settled view, 0 while ownership moves | text what the node still does, empty if nothing | rest
 *
 * 0 state   nothing
 *   answer  optional doubt | bool has hints | list of uuid writer outside the view
 * 1 demand  long id
 *   answer  bool the node has compared since the demand first arrived, and lacks nothing. The text is empty
 *
 * doubt     u8 awaited: 0 a comparison, 1 the answer to an accept | uuid owner
 * </pre>
 */
final class RedundancyMessages {
    enum Question {
        STATE,
        DEMAND
    }

    private RedundancyMessages() {}

    /** Why a node cannot tell that an owner has all writes. */
    record Doubt(Awaited awaited, NodeId owner) {
        enum Awaited {
            COMPARISON,
            ANSWER
        }

        /** Follows the name of the doubting node in a report. */
        String activity(Rpc names) {
            return "waits until " + names.nameOf(owner)
                    + (awaited == Awaited.COMPARISON
                            ? " has compared its files with the other owners"
                            : " has confirmed a write");
        }
    }

    /** What a member answers about its state. See {@link ComparisonDemands.State} for the writers. */
    record Answer(long epoch, String work, Optional<Doubt> doubt, boolean hasHints, List<NodeId> writersOutside) {
        static Answer read(WireReader in) {
            long epoch = in.int64();
            String work = in.text();
            return in.remaining() == 0
                    ? new Answer(epoch, work, Optional.empty(), false, List.of())
                    : new Answer(
                            epoch,
                            work,
                            in.optional(doubt -> new Doubt(doubt.constant(Doubt.Awaited.class), doubt.node())),
                            in.bool(),
                            in.list(WireReader::node));
        }

        Message toMessage() {
            return head(epoch, work)
                    .optional(
                            doubt, (out, known) -> out.constant(known.awaited()).node(known.owner()))
                    .bool(hasHints)
                    .list(writersOutside, WireWriter::node)
                    .toMessage();
        }

        /** An older release knows no doubt, but gives no all-clear while the text is not empty. */
        Message toMessageOfOlderRelease(Rpc names) {
            return head(
                            epoch,
                            work.isEmpty()
                                    ? doubt.map(known -> known.activity(names)).orElse("")
                                    : work)
                    .toMessage();
        }
    }

    /** What an owner answers to a demand. */
    record Confirmation(long epoch, boolean confirmed) {
        /** Empty if the owner has an older release. */
        static Optional<Confirmation> read(WireReader in) {
            long epoch = in.int64();
            in.text();
            return in.remaining() == 0 ? Optional.empty() : Optional.of(new Confirmation(epoch, in.bool()));
        }

        Message toMessage() {
            return head(epoch, "").bool(confirmed).toMessage();
        }
    }

    static WireWriter state() {
        return MessageKind.REDUNDANCY.request().constant(Question.STATE);
    }

    static WireWriter demand(long id) {
        return MessageKind.REDUNDANCY.request().constant(Question.DEMAND).int64(id);
    }

    private static WireWriter head(long epoch, String work) {
        return new WireWriter().int64(epoch).text(work);
    }
}
