package io.keplerfs.sim.plans;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Records which features, faults and orders of a run were in effect at the same moment. */
public final class Overlaps {
    private record Running(Enum<?> subject, BooleanSupplier lasts) {}

    private final List<Running> running = new ArrayList<>();
    private final Map<Enum<?>, Set<Enum<?>>> partners = new HashMap<>();
    private final Map<Enum<?>, Runnable> waiting = new HashMap<>();

    /** Notes that the subject takes effect now, and stays in effect until the condition is false for the first time. */
    void begin(Enum<?> subject, BooleanSupplier lasts) {
        List<Enum<?>> others = inEffect();
        running.add(new Running(subject, lasts));
        met(subject, others);
        met(subject, List.of(subject));
        Optional.ofNullable(waiting.remove(subject)).ifPresent(Runnable::run);
    }

    List<Enum<?>> inEffect() {
        running.removeIf(other -> !other.lasts().getAsBoolean());
        return running.stream().<Enum<?>>map(Running::subject).toList();
    }

    /** Notes that the subject was in effect together with each of the others. */
    void met(Enum<?> subject, List<Enum<?>> others) {
        for (Enum<?> other : others) {
            partners.computeIfAbsent(subject, first -> new HashSet<>()).add(other);
            partners.computeIfAbsent(other, first -> new HashSet<>()).add(subject);
        }
    }

    /** Runs the action once, as soon as the subject has taken effect. */
    void whenBegun(Enum<?> subject, Runnable action) {
        if (have(subject, subject)) {
            action.run();
        } else {
            waiting.put(subject, action);
        }
    }

    /** Notes a state that lasts for the rest of the run. */
    public void reach(Feature feature) {
        if (!have(feature, feature)) {
            begin(feature, () -> true);
        }
    }

    boolean have(Enum<?> one, Enum<?> other) {
        return partners.getOrDefault(one, Set.of()).contains(other);
    }

    /** Whether no fault and no order but these has taken effect so far. */
    public boolean wereOnly(Enum<?>... harmless) {
        return partners.keySet().stream()
                .allMatch(subject ->
                        subject instanceof Feature || List.of(harmless).contains(subject));
    }
}
