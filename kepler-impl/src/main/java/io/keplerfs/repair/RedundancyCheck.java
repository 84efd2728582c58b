package io.keplerfs.repair;

import io.keplerfs.replication.ReplicationQueue;
import io.keplerfs.rpc.MessageKind;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.values.NodeId;
import io.keplerfs.view.View;
import io.keplerfs.view.ViewMember;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Finds out whether another node may be stopped, by asking every member whether it has all its copies and owes none. The answers
 * are fresh, because an operator stops a node right after them. Thread-safe.
 *
 * <pre>
 * request  u8 kind
 * answer   long epoch of the settled view, 0 while ownership moves | text what this node still does, empty if nothing
 * </pre>
 */
public final class RedundancyCheck {
    /** With fewer copies, a majority of the owners is all of them. */
    private static final int FEWEST_COPIES = 3;
    /** A health check must answer within a second, also while a member is silent. */
    private static final Duration TIMEOUT = Duration.ofMillis(500);

    private static final String FULL = "has a full disk";

    /**
     * Why no node may be stopped.
     *
     * @param first whether it also causes others, so they end with it: all nodes compare with a silent one, and owe copies to a
     *     full one, until it is back
     */
    private record Obstacle(String reason, boolean first) {}

    private final RepairContext node;
    private final ReplicationQueue queue;
    private final AntiEntropy antiEntropy;
    private volatile boolean stopping;

    public RedundancyCheck(RepairContext node, ReplicationQueue queue, AntiEntropy antiEntropy) {
        this.node = node;
        this.queue = queue;
        this.antiEntropy = antiEntropy;
        node.rpc().serve(MessageKind.REDUNDANCY, (from, head, body, responder) -> {
            long epoch = node.settledView().map(View::epoch).orElse(0L);
            unfinished(epoch).whenComplete((work, failure) -> {
                if (failure != null) {
                    responder.fail("cannot read the replication queue: " + failure.getMessage());
                } else {
                    responder.respond(
                            Message.of(new WireWriter().int64(epoch).text(work).toBuffer()));
                }
            });
        });
    }

    /** Has this node answer from now on that no other one may be stopped, because it is about to stop itself. */
    public void announceStop() {
        stopping = true;
    }

    public boolean isStopping() {
        return stopping;
    }

    /** What this node still does before it has all its copies and owes none. Empty if nothing. */
    private CompletableFuture<String> unfinished(long epoch) {
        if (stopping) {
            return CompletableFuture.completedFuture("is stopping");
        } else if (node.store().usage().isFull()) {
            return CompletableFuture.completedFuture(FULL);
        } else if (antiEntropy.informedEpoch() != epoch) {
            return CompletableFuture.completedFuture("asks which chunks it should have");
        } else if (antiEntropy.comparedEpoch() != epoch) {
            return CompletableFuture.completedFuture("compares its files with the other owners");
        }
        return node.store()
                .read(tables -> tables.copiesQueued(Set.of(node.self()), 1) > 0)
                .thenCombine(
                        queue.owes(),
                        (lacks, owes) -> lacks
                                ? "fetches chunks that it lacks"
                                : owes ? "has files that another node lacks" : "");
    }

    /** Returns why no node may be stopped. Empty if any one may be. */
    public CompletableFuture<Optional<String>> obstacle() {
        Optional<View> settled = node.settledView();
        if (settled.isEmpty()) {
            return CompletableFuture.completedFuture(Optional.of("ownership is moving to other nodes"));
        }
        View view = settled.get();
        int owners = view.owners().size();
        if (view.replication() < FEWEST_COPIES) {
            return CompletableFuture.completedFuture(Optional.of("with a replication factor of " + view.replication()
                    + ", files cannot be written while one of their owners is stopped"));
        } else if (owners < view.replication()) {
            return CompletableFuture.completedFuture(
                    Optional.of(owners + " of " + view.replication() + " nodes own data"));
        }
        List<CompletableFuture<Optional<Obstacle>>> answers =
                view.members().stream().map(member -> ask(member, view)).toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(all -> worst(answers.stream()
                        .map(CompletableFuture::join)
                        .flatMap(Optional::stream)
                        .toList()));
    }

    /** Every member that needs an operator is named, and otherwise one that is still busy. */
    private static Optional<String> worst(List<Obstacle> obstacles) {
        return obstacles.stream()
                .filter(Obstacle::first)
                .map(Obstacle::reason)
                .reduce((one, other) -> one + "; " + other)
                .or(() -> obstacles.stream().map(Obstacle::reason).findFirst());
    }

    private CompletableFuture<Optional<Obstacle>> ask(ViewMember member, View view) {
        NodeId id = member.id();
        Optional<Obstacle> silence = Optional.of(new Obstacle("no answer from " + member.label(), true));
        if (!node.rpc().reachable(id)) {
            return CompletableFuture.completedFuture(silence);
        }
        Message request =
                Message.of(new WireWriter().u8(MessageKind.REDUNDANCY.code()).toBuffer());
        return node.rpc()
                .call(id, Lane.CONTROL, request, TIMEOUT)
                .thenApply(answer -> {
                    WireReader in = new WireReader(answer.head());
                    boolean sameView = in.int64() == view.epoch();
                    String work = in.text();
                    if (sameView && work.isEmpty()) {
                        return Optional.<Obstacle>empty();
                    }
                    String reason = member.label() + " " + (sameView ? work : "has not settled " + view);
                    return Optional.of(new Obstacle(reason, work.equals(FULL)));
                })
                .exceptionally(silent -> silence);
    }
}
