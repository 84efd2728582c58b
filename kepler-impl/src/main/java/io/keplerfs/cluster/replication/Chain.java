package io.keplerfs.cluster.replication;

import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Decides how one chunk reaches each of its remote owners: along a chain of them, or directly. It has no clock, thread or network.
 * Each method takes an event, and returns what {@link ChainSender} must do. See docs/internals/protocol.md#chains.
 *
 * <pre>
 * ASKED     its pin is on its way     → LACKING; CHAINED if the chain begins without it; DIRECT if no chain has taken it
 * LACKING   waits for the other pins  → CHAINED; DIRECT if it is the only one
 * CHAINED   waits for its receipt     → DIRECT if the chain ends or stalls
 * DIRECT    gets a put of its own
 * SETTLED   final                     every state leads here, but only by a receipt of this owner or a failed call to it
 * </pre>
 */
final class Chain {
    private enum State {
        ASKED,
        LACKING,
        CHAINED,
        DIRECT,
        SETTLED
    }

    /** What the sender must do. */
    sealed interface Action {}

    /** Send the bytes to the first of these owners, which passes them on. */
    record Send(List<NodeId> route) implements Action {}

    /** Send the bytes to an owner that has just said that it lacks them. */
    record Put(NodeId owner) implements Action {}

    /** Pin the chunk at an owner that the chain may or may not have reached, and send the bytes if it lacks them. */
    record FallBack(NodeId owner) implements Action {}

    /** Tell the write the outcome at this owner. Without a failure, that is its ack. */
    record Settle(NodeId owner, @Nullable Throwable failure) implements Action {}

    /**
     * The step of the route that the chunk is taking.
     *
     * @param from null for the coordinator
     * @param isLast whether no owner waits behind it
     */
    record Hop(@Nullable NodeId from, NodeId to, boolean isLast) {}

    private final Map<NodeId, State> states = new TreeMap<>();
    private final UnaryOperator<List<NodeId>> order;
    private List<NodeId> route = List.of();
    private boolean begun;

    /** @param order sorts the owners of a route, the best head first */
    Chain(Collection<NodeId> owners, UnaryOperator<List<NodeId>> order) {
        this.order = order;
        owners.forEach(owner -> states.put(owner, State.ASKED));
    }

    /** An owner needs the bytes. */
    List<Action> lacks(NodeId owner) {
        if (states.get(owner) != State.ASKED) {
            return List.of();
        }
        states.put(owner, begun ? State.DIRECT : State.LACKING);
        return begun ? List.of(new Put(owner)) : beginIfAllHaveAnswered();
    }

    /** An owner has given its receipt, or a call to it has failed. The first outcome of each owner counts. */
    List<Action> answered(NodeId owner, @Nullable Throwable failure) {
        if (states.getOrDefault(owner, State.SETTLED) == State.SETTLED) {
            return List.of();
        }
        states.put(owner, State.SETTLED);
        List<Action> actions = new ArrayList<>(beginIfAllHaveAnswered());
        actions.add(new Settle(owner, failure));
        return actions;
    }

    private List<Action> beginIfAllHaveAnswered() {
        return states.containsValue(State.ASKED) ? List.of() : begin();
    }

    /** The wait for pins is over. Owners that have not answered theirs go last. */
    List<Action> begin() {
        if (begun || !states.containsValue(State.LACKING)) {
            return List.of();
        }
        begun = true;
        List<NodeId> owners = states.keySet().stream()
                .filter(owner -> states.get(owner) != State.SETTLED)
                .toList();
        if (owners.size() == 1) {
            states.put(owners.get(0), State.DIRECT);
            return List.of(new Put(owners.get(0)));
        }
        route = order.apply(owners).stream()
                .sorted(Comparator.comparing(owner -> states.get(owner) == State.ASKED))
                .toList();
        route.forEach(owner -> states.put(owner, State.CHAINED));
        return List.of(new Send(route));
    }

    /** The call to the head has ended. Its answer says only that no further receipt is to be expected. */
    List<Action> ended() {
        return fallBack(route);
    }

    /** The chunk takes too long for its {@link #hop}. A second put to the head would only queue behind the first. */
    List<Action> stalled() {
        return fallBack(route.subList(1, route.size()));
    }

    private List<Action> fallBack(List<NodeId> owners) {
        List<Action> actions = new ArrayList<>();
        for (NodeId owner : owners) {
            if (states.replace(owner, State.CHAINED, State.DIRECT)) {
                actions.add(new FallBack(owner));
            }
        }
        return actions;
    }

    /** The hop to the first owner whose receipt the chain still owes. */
    Optional<Hop> hop() {
        NodeId from = null;
        for (NodeId owner : route) {
            if (states.get(owner) == State.CHAINED) {
                return Optional.of(new Hop(from, owner, Collections.frequency(states.values(), State.CHAINED) == 1));
            }
            from = owner;
        }
        return Optional.empty();
    }

    boolean hasBegun() {
        return begun;
    }

    /** Whether every owner has its outcome. */
    boolean isSettled() {
        return states.values().stream().allMatch(State.SETTLED::equals);
    }
}
