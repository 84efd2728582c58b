package io.keplerfs.files.commit;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Message;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Carries the {@link Patience} of forwarded writes between nodes. The owner makes its ballot, and then asks the sender whether the
 * caller still waits. The sender lifts its clock above that ballot before it agrees. So it can resolve the write as if it had made
 * every ballot itself, and a write for which it has never agreed was never sent. Confined to the loop.
 *
 * <pre>
 * STILL_WAITING   long time of a ballot | list of long ticket      answer: list of bool
 * </pre>
 */
final class ForwardedPatience {
    /** The other writes of the key wait meanwhile. A sender that is slower does its write by itself. */
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** The sender's side of one forwarded write. */
    final class Ticket {
        /** Random, so that a question to an earlier run of this node finds none. */
        final long number = loop.random().nextLong();

        private final Patience caller;
        private boolean confirmed;

        private Ticket(Patience caller) {
            this.caller = caller;
        }

        /** The owner begins no further attempt. Returns whether it may have sent one. */
        boolean revoke() {
            tickets.remove(number);
            return confirmed;
        }

        /** Revokes it unless the owner has asked. Returns whether the write was never sent, and never will be. */
        boolean revokeIfUnused() {
            return !confirmed && !revoke();
        }
    }

    private record Question(long ticket, CompletableFuture<Boolean> waits) {}

    private final Loop loop;
    private final Rpc rpc;
    private final HybridClock clock;
    private final Map<Long, Ticket> tickets = new HashMap<>();
    /** The writes of one accept ask each sender in one message. */
    private final Map<NodeId, List<Question>> unsent = new HashMap<>();

    ForwardedPatience(Loop loop, Rpc rpc, HybridClock clock) {
        this.loop = loop;
        this.rpc = rpc;
        this.clock = clock;
    }

    void start() {
        rpc.answer(
                MessageKind.STILL_WAITING,
                (from, head, body) -> completedFuture(head).thenComposeAsync(this::answer, loop::execute));
    }

    Ticket issue(Patience caller) {
        Ticket ticket = new Ticket(caller);
        tickets.put(ticket.number, ticket);
        return ticket;
    }

    private CompletableFuture<Message> answer(WireReader question) {
        clock.observe(question.int64());
        List<CompletableFuture<Boolean>> answers =
                question.list(WireReader::int64).stream().map(this::confirm).toList();
        // The reservation keeps the clock above the owner's ballot after a crash too.
        return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenCombine(
                        clock.nextReserved(),
                        (all, reserved) -> new WireWriter()
                                .list(answers, (out, waits) -> out.bool(waits.join()))
                                .toMessage());
    }

    private CompletableFuture<Boolean> confirm(long number) {
        Ticket ticket = tickets.get(number);
        if (ticket == null) {
            return completedFuture(false);
        }
        ticket.confirmed = true;
        return ticket.caller.confirm();
    }

    /** The owner's side: the patience of the caller at another node. Its {@link Patience#confirm} must be called on the loop. */
    Patience of(NodeId sender, long ticket) {
        return new Patience() {
            private volatile boolean over;

            @Override
            public boolean isOver() {
                return over;
            }

            @Override
            public CompletableFuture<Boolean> confirm() {
                return ask(sender, ticket).thenApply(waits -> {
                    if (!waits) {
                        over = true;
                    }
                    return waits;
                });
            }
        };
    }

    private CompletableFuture<Boolean> ask(NodeId sender, long ticket) {
        Question question = new Question(ticket, new CompletableFuture<>());
        List<Question> questions = unsent.computeIfAbsent(sender, first -> new ArrayList<>());
        questions.add(question);
        if (questions.size() == 1) {
            loop.execute(() -> send(sender, questions));
        }
        return question.waits();
    }

    private void send(NodeId sender, List<Question> questions) {
        unsent.remove(sender);
        WireWriter request = MessageKind.STILL_WAITING
                .request()
                .int64(clock.latestTime())
                .list(questions, (out, question) -> out.int64(question.ticket()));
        loop.when(rpc.ask(sender, request, TIMEOUT, in -> in.list(WireReader::bool)), (answers, silence) -> {
            for (int i = 0; i < questions.size(); i++) {
                questions.get(i).waits().complete(answers != null && i < answers.size() && answers.get(i));
            }
        });
    }
}
