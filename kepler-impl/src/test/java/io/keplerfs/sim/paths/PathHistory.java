package io.keplerfs.sim.paths;

import io.keplerfs.history.Linearizability;
import io.keplerfs.history.Operation;
import io.keplerfs.nio.AllowedDifference;
import io.keplerfs.sim.paths.Call.Outcome;
import io.keplerfs.sim.paths.DirectoryModel.Next;
import io.keplerfs.sim.paths.DirectoryModel.Rule;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Records the calls of one round, and checks them with {@link Linearizability}.
 *
 * <p>Each step of a rule is one operation, with the times of its call. A step can have several outcomes, so the search works on the set
 * of states that an order can lead to.
 */
final class PathHistory {
    /** About half a minute of a search. Most that succeed need some thousands, unless a stalled call overlaps all others. */
    private static final int MOST_STEPS = 2_000_000;

    private final List<Call> calls = new ArrayList<>();
    private long time;
    private int stepsTaken;

    /** @param progress the number of steps that each unfinished rule has taken. It is negative once the rule has given its result */
    private record Position(int hash, ModelState state, Map<Integer, Integer> progress) {
        /** The hash of a map of small numbers is a small sum, which most positions would share. */
        Position(ModelState state, Map<Integer, Integer> progress) {
            this(
                    mixed(state.hashCode())
                            + progress.entrySet().stream()
                                    .mapToInt(rule -> mixed(16 * rule.getKey() + rule.getValue()))
                                    .sum(),
                    state,
                    progress);
        }

        private static int mixed(int value) {
            int product = value * 0x9E3779B1;
            return (product ^ product >>> 15) * 0x85EBCA6B;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Position that
                    && hash == that.hash
                    && progress.equals(that.progress)
                    && state.equals(that.state);
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }

    Call begin(
            String caller,
            Call.Kind kind,
            String name,
            String text,
            BiFunction<DirectoryModel, Call, List<Rule>> rules) {
        Call call = new Call(calls.size(), caller, kind, name, text, ++time, rules);
        calls.add(call);
        return call;
    }

    void end(Call call, Call.Result result) {
        call.returned = ++time;
        call.result = result;
    }

    List<Call> calls() {
        return calls;
    }

    /** Returns the first call that no order explains, and the whole history. The fault may lie in a call that overlaps it or comes before. */
    Optional<String> violation(Set<AllowedDifference> allowed, boolean mayRefuseWrites) {
        DirectoryModel model = new DirectoryModel(calls, allowed, mayRefuseWrites);
        List<Operation<Set<Position>>> operations = new ArrayList<>();
        List<Call> unexplained = new ArrayList<>();
        for (Call call : calls) {
            for (Rule rule : model.completingMoves(call, call.rules.apply(model, call))) {
                add(operations, call, rule, unexplained);
            }
        }
        stepsTaken = 0;
        if (Linearizability.holds(Set.of(new Position(ModelState.EMPTY, Map.of())), operations)) {
            return Optional.empty();
        }
        return Optional.of((stepsTaken < MOST_STEPS ? "no directory explains " : Round.UNDECIDED + " at ")
                + unexplained.stream()
                        .min(Comparator.comparingLong(call -> call.returned))
                        .map(Call::toString)
                        .orElse("these calls together")
                + "\n"
                + calls.stream().map(Call::toString).collect(Collectors.joining("\n")));
    }

    private void add(List<Operation<Set<Position>>> operations, Call call, Rule rule, List<Call> unexplained) {
        int id = operations.size();
        boolean isKnown = !call.is(Outcome.UNKNOWN);
        int count = rule.size();
        if (isKnown) {
            unexplained.add(call);
        } else if (!rule.changes()) {
            return;
        }
        boolean[] isExplained = {!isKnown};
        for (int step = 0; step < count; step++) {
            int index = step;
            // Whoever meets the claim of a move takes its last step.
            boolean isOpen = call.end() == Operation.NEVER && (call.mayArriveLate || step == count - 1);
            Operation.Effect<Set<Position>> effect = before -> {
                Set<Position> after = stepsTaken < MOST_STEPS ? take(before, id, call, rule, index, isOpen) : null;
                stepsTaken += after == null ? 0 : 1;
                if (after != null && index == count - 1 && !isExplained[0]) {
                    isExplained[0] = unexplained.remove(call);
                }
                return after;
            };
            operations.add(
                    isOpen
                            ? Operation.maybe(call.text, call.called, effect)
                            : Operation.certain(call.text, call.called, call.returned, effect));
        }
    }

    private static @Nullable Set<Position> take(
            Set<Position> before, int id, Call call, Rule rule, int index, boolean isOpen) {
        Set<Position> after = new HashSet<>();
        boolean isLast = index == rule.size() - 1;
        boolean isUnknown = call.is(Outcome.UNKNOWN);
        for (Position at : before) {
            int progress = at.progress.getOrDefault(id, 0);
            if (Math.abs(progress) != index) {
                continue;
            }
            boolean hasEnded = progress < 0 || call.is(Outcome.REFUSED);
            if (isUnknown && !isOpen) {
                // The call may have ended before this step.
                after.add(new Position(at.state, ModelState.with(at.progress, id, isLast ? null : -(index + 1))));
            }
            for (Next next : rule.take(index, at.state, hasEnded)) {
                Call.Result result = next.result();
                boolean isIdle =
                        isOpen && (result != null || isLast) && next.state().equals(at.state);
                boolean fits = isUnknown ? !isIdle : result == null || result.equals(call.result);
                if (fits) {
                    int taken = hasEnded || result != null ? -(index + 1) : index + 1;
                    after.add(new Position(next.state(), ModelState.with(at.progress, id, isLast ? null : taken)));
                }
            }
        }
        return after.isEmpty() ? null : after;
    }
}
