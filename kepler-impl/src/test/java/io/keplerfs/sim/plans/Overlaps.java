package io.keplerfs.sim.plans;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Records which features, faults and orders of a run were in effect at the same moment. */
public final class Overlaps {
    private record Running(Enum<?> subject, BooleanSupplier lasts) {}

    private final List<Running> running = new ArrayList<>();
    private final Map<Enum<?>, Set<Enum<?>>> partners = new HashMap<>();

    /** Notes that the subject takes effect now, and stays in effect until the condition is false for the first time. */
    void begin(Enum<?> subject, BooleanSupplier lasts) {
        running.removeIf(other -> !other.lasts().getAsBoolean());
        running.add(new Running(subject, lasts));
        for (Running other : running) {
            partners.computeIfAbsent(subject, first -> new HashSet<>()).add(other.subject());
            partners.computeIfAbsent(other.subject(), first -> new HashSet<>()).add(subject);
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
