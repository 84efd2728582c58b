package io.keplerfs.register;

import io.keplerfs.register.RegisterAnswer.Refused;
import io.keplerfs.spi.Ballot;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Collects the owners' answers to one request and decides once: when there are enough, when there cannot be enough any
 * more, or when every owner has answered. Confined to the loop.
 */
final class Round {
    /** @param excludes whether the owner has certainly not accepted this ballot and never will */
    private record Failure(String why, Predicate<Ballot> excludes) {}

    private final Function<NodeId, String> names;
    private final OwnerSets ownerSets;
    private final Class<? extends RegisterAnswer> expected;
    private final Predicate<Round> enough;
    private final Consumer<Round> decided;
    private final Set<NodeId> waiting;
    private final Map<NodeId, RegisterAnswer> agreed = new LinkedHashMap<>();
    private final Map<NodeId, Failure> failures = new LinkedHashMap<>();
    private final CompletableFuture<List<NodeId>> missing = new CompletableFuture<>();
    private long highestRefusedTime;
    private boolean over;

    /**
     * @param names of owners, for the text of an error
     * @param expected the type of answer that counts as agreement
     */
    Round(
            Function<NodeId, String> names,
            OwnerSets ownerSets,
            Class<? extends RegisterAnswer> expected,
            Predicate<Round> enough,
            Consumer<Round> decided) {
        this.names = names;
        this.ownerSets = ownerSets;
        this.expected = expected;
        this.enough = enough;
        this.decided = decided;
        this.waiting = ownerSets.owners();
    }

    OwnerSets ownerSets() {
        return ownerSets;
    }

    void answered(NodeId owner, RegisterAnswer answer) {
        if (!expected.isInstance(answer)) {
            failed(owner, "sent an answer of another type: " + answer.getClass().getSimpleName(), false);
        } else if (waiting.remove(owner)) {
            agreed.put(owner, answer);
            decideIfPossible();
        }
    }

    void denied(NodeId owner, RegisterAnswer.Denial denial) {
        if (denial instanceof Refused refused) {
            highestRefusedTime = Math.max(highestRefusedTime, refused.newer().time());
        }
        // Other refusals are not for good. A copy of the request may still be under way, and the owner may accept it
        // later.
        failed(
                owner,
                new Failure(
                        denial.why(),
                        ballot -> denial instanceof Refused refused
                                && refused.accepted().compareTo(ballot) < 0));
    }

    void failed(NodeId owner, String why, boolean certainlyNotActedOn) {
        failed(owner, new Failure(why, ballot -> certainlyNotActedOn));
    }

    private void failed(NodeId owner, Failure failure) {
        if (waiting.remove(owner)) {
            failures.put(owner, failure);
            decideIfPossible();
        }
    }

    private void decideIfPossible() {
        boolean hopeless = !failures.isEmpty() && !ownerSets.isMajority(owner -> !failures.containsKey(owner));
        if (!over && (enough.test(this) || hopeless || waiting.isEmpty())) {
            over = true;
            decided.accept(this);
        }
        if (waiting.isEmpty()) {
            missing.complete(List.copyOf(failures.keySet()));
        }
    }

    /** Whether the round has decided. */
    boolean isOver() {
        return over;
    }

    /** Whether a majority of every set of owners agreed. */
    boolean won() {
        return ownerSets.isMajority(agreed.keySet());
    }

    boolean wonByAll() {
        return agreed.keySet().containsAll(ownerSets.owners());
    }

    /** Whether every owner has answered or timed out. */
    boolean isComplete() {
        return waiting.isEmpty();
    }

    /** Whether no owner has accepted this ballot and none will. Owners that answer late can still turn this to true. */
    boolean excludes(Ballot ballot) {
        return agreed.isEmpty()
                && waiting.isEmpty()
                && failures.values().stream()
                        .allMatch(failure -> failure.excludes().test(ballot));
    }

    /** The answers of the owners that agreed. The map grows with later answers. */
    @SuppressWarnings("unchecked") // answered() takes only answers of the expected type
    <A extends RegisterAnswer> Map<NodeId, A> answers(Class<A> type) {
        assert type == expected : type;
        return (Map<NodeId, A>) agreed;
    }

    List<NodeId> acked() {
        return List.copyOf(agreed.keySet());
    }

    /** The owners that have not agreed so far. */
    List<NodeId> unacked() {
        Set<NodeId> unacked = ownerSets.owners();
        unacked.removeAll(agreed.keySet());
        return List.copyOf(unacked);
    }

    Set<NodeId> waiting() {
        return waiting;
    }

    /** Completes when every owner has answered or timed out, with the owners that did not agree. */
    CompletableFuture<List<NodeId>> missing() {
        return missing;
    }

    /** The highest {@link Ballot#time} because of which an owner refused, 0 if none did. */
    long highestRefusedTime() {
        return highestRefusedTime;
    }

    /** What each owner answered, for the text of an error. */
    @Override
    public String toString() {
        List<String> parts = new ArrayList<>();
        parts.add(agreed.size() + " of " + ownerSets.owners().size() + " owners agreed " + named(agreed.keySet()));
        failures.forEach((owner, failure) -> parts.add(names.apply(owner) + " " + failure.why()));
        if (!waiting.isEmpty()) {
            parts.add("no answer yet from " + named(waiting));
        }
        return String.join(", ", parts);
    }

    private List<String> named(Set<NodeId> owners) {
        return owners.stream().map(names).toList();
    }
}
