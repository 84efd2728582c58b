package io.keplerfs.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Searches for an order of the operations on one object that explains what every caller saw. The order must respect real time:
 * an operation that returned before another was called comes first. This is Wing and Gong's search with Lowe's cache of visited
 * states.
 *
 * <p>Objects are independent, so check each file by itself. The cost is small while few operations overlap. In the worst case,
 * a history with a violation, it doubles with every uncertain operation.
 */
public final class Linearizability {
    /** Some hundred megabytes of visited states. A test that reaches this should check smaller histories. */
    private static final int MAX_STATES = 2_000_000;

    private record Visited<S>(BitSet done, S state) {}

    private Linearizability() {}

    /**
     * Whether such an order exists.
     *
     * @throws IllegalStateException if the search has not ended after {@value #MAX_STATES} states
     */
    public static <S> boolean holds(S initial, List<Operation<S>> operations) {
        List<Operation<S>> ordered = operations.stream()
                .sorted(Comparator.comparingLong(Operation::called))
                .toList();
        BitSet required = new BitSet();
        for (int i = 0; i < ordered.size(); i++) {
            required.set(i, ordered.get(i).certain());
        }
        Map<Visited<S>, List<BitSet>> seen = new HashMap<>();
        Deque<Visited<S>> open = new ArrayDeque<>(List.of(new Visited<>(new BitSet(), initial)));
        for (int states = 0; !open.isEmpty(); states++) {
            Visited<S> at = open.pop();
            if (includes(at.done(), required)) {
                return true;
            } else if (states > MAX_STATES) {
                throw new IllegalStateException("undecided after " + MAX_STATES + " states of " + operations.size()
                        + " operations: record fewer of them on one object");
            }
            forEachNext(at, ordered, required, next -> {
                if (isNew(next, required, seen)) {
                    open.push(next);
                }
            });
        }
        return false;
    }

    /**
     * A state is not new if the search has reached it with the same certain operations, and with only some of its uncertain ones.
     *
     * @param seen all operations that were done, by the certain ones among them and the state
     */
    private static <S> boolean isNew(Visited<S> at, BitSet required, Map<Visited<S>, List<BitSet>> seen) {
        BitSet certain = (BitSet) at.done().clone();
        certain.and(required);
        List<BitSet> ways = seen.computeIfAbsent(new Visited<>(certain, at.state()), first -> new ArrayList<>(1));
        return ways.stream().noneMatch(way -> includes(at.done(), way)) && ways.add(at.done());
    }

    private static boolean includes(BitSet all, BitSet some) {
        BitSet rest = (BitSet) some.clone();
        rest.andNot(all);
        return rest.isEmpty();
    }

    /** Tries certain operations first and later ones last, because the real order is mostly close to that of the calls. */
    private static <S> void forEachNext(
            Visited<S> at, List<Operation<S>> ordered, BitSet required, Consumer<Visited<S>> next) {
        int end = candidates(at.done(), ordered, required);
        for (boolean certain : new boolean[] {false, true}) {
            for (int i = end - 1; i >= 0; i--) {
                if (!at.done().get(i) && required.get(i) == certain) {
                    S state = ordered.get(i).effect().on(at.state());
                    if (state != null) {
                        BitSet done = (BitSet) at.done().clone();
                        done.set(i);
                        next.accept(new Visited<>(done, state));
                    }
                }
            }
        }
    }

    /** Number of operations that were called before the first return among those that are left. */
    private static <S> int candidates(BitSet done, List<Operation<S>> ordered, BitSet required) {
        long firstReturn = Operation.NEVER;
        int i = 0;
        for (; i < ordered.size() && ordered.get(i).called() <= firstReturn; i++) {
            if (!done.get(i) && required.get(i)) {
                firstReturn = Math.min(firstReturn, ordered.get(i).returned());
            }
        }
        return i;
    }
}
