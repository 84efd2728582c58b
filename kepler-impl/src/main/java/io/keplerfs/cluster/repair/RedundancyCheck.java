package io.keplerfs.cluster.repair;

import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
    private static final String BEHIND = "cannot store its view";
    private static final String DAMAGE = "repairs damaged metadata";
    private static final String OUTAGE = "has an outage of its chunk storage";

    /** What a member answers. */
    private record Answer(long epoch, String work) {}

    private final RepairContext node;
    private final AntiEntropy antiEntropy;
    private volatile boolean stopping;

    public RedundancyCheck(RepairContext node, AntiEntropy antiEntropy) {
        this.node = node;
        this.antiEntropy = antiEntropy;
        node.rpc().answer(MessageKind.REDUNDANCY, (from, head, body) -> {
            long epoch = node.settledView().map(View::epoch).orElse(0L);
            return unfinished(epoch)
                    .thenApply(work -> new WireWriter().int64(epoch).text(work).toMessage());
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
        } else if (node.views().reasonToBeBehind().isPresent()) {
            return CompletableFuture.completedFuture(BEHIND);
        } else if (node.store().usage().isFull()) {
            return CompletableFuture.completedFuture(FULL);
        } else if (node.store().outage().isPresent()) {
            return CompletableFuture.completedFuture(OUTAGE);
        } else if (node.store().awaitsRepair()) {
            return CompletableFuture.completedFuture(DAMAGE);
        } else if (antiEntropy.informedEpoch() != epoch) {
            return CompletableFuture.completedFuture("asks which chunks it should have");
        } else if (antiEntropy.comparedEpoch() != epoch) {
            return CompletableFuture.completedFuture("compares its files with the other owners");
        }
        return node.store()
                .read(tables -> tables.copiesQueued(Set.of(node.self()), 1) > 0)
                .thenCombine(
                        node.queue().owes(),
                        (lacks, owes) -> lacks
                                ? "fetches chunks that it lacks"
                                : owes ? "has files that another node lacks" : "");
    }

    /** Returns why no node may be stopped. Empty if any one may be. */
    public CompletableFuture<Optional<String>> obstacle() {
        Optional<View> settled = node.settledView();
        if (settled.isEmpty()) {
            return moving();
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
        return askMembers(view);
    }

    /** As {@link #obstacle()}, but any number of owners and copies will do, and a drain must have ended. */
    public CompletableFuture<Optional<String>> unfinishedWork() {
        return node.settledView()
                .map(view -> view.members().stream()
                        .filter(ViewMember::draining)
                        .findFirst()
                        .map(member -> CompletableFuture.completedFuture(Optional.of(member.label() + " is draining")))
                        .orElseGet(() -> askMembers(view)))
                .orElseGet(this::moving);
    }

    /** Names the members that may hold the move up. */
    private CompletableFuture<Optional<String>> moving() {
        List<ViewMember> members = node.views().ownership().stream()
                .flatMap(now -> now.allMembers().stream().flatMap(id -> now.member(id).stream()))
                .toList();
        return node.askEach(members.stream().map(ViewMember::id).toList(), this::ask)
                .thenApply(answers -> {
                    StringBuilder text = new StringBuilder("ownership is moving to other nodes");
                    for (ViewMember member : members) {
                        Answer answer = answers.get(member.id());
                        if (answer == null) {
                            text.append("; no answer from ").append(member.label());
                        } else if (Set.of(BEHIND, FULL, DAMAGE).contains(answer.work())) {
                            text.append("; ").append(member.label()).append(' ').append(answer.work());
                        }
                    }
                    return Optional.of(text.toString());
                });
    }

    private CompletableFuture<Optional<String>> askMembers(View view) {
        return node.askEach(view.ids(), this::ask).thenApply(answers -> obstacle(view, answers));
    }

    private CompletableFuture<Answer> ask(NodeId member) {
        return node.rpc()
                .ask(member, MessageKind.REDUNDANCY.request(), TIMEOUT, in -> new Answer(in.int64(), in.text()));
    }

    /**
     * Names every member that needs an operator, and otherwise one that is still busy. The first keep the others busy: all nodes
     * compare with a silent one, and owe copies to a full one, until it is back.
     */
    private static Optional<String> obstacle(View view, Map<NodeId, Answer> answers) {
        List<String> stuck = new ArrayList<>();
        List<String> busy = new ArrayList<>();
        for (ViewMember member : view.members()) {
            Answer answer = answers.get(member.id());
            if (answer == null) {
                stuck.add("no answer from " + member.label());
            } else if (answer.epoch() != view.epoch() || !answer.work().isEmpty()) {
                String work = answer.epoch() == view.epoch() || answer.work().equals(BEHIND)
                        ? answer.work()
                        : "has not settled " + view;
                (Set.of(FULL, OUTAGE, BEHIND).contains(answer.work()) ? stuck : busy).add(member.label() + " " + work);
            }
        }
        return stuck.isEmpty() ? busy.stream().findFirst() : Optional.of(String.join("; ", stuck));
    }
}
