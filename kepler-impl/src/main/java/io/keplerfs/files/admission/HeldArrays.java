package io.keplerfs.files.admission;

import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** Counts arrays that the application holds. Nobody closes a snapshot, so an array counts until it is garbage collected. Thread-safe. */
public final class HeldArrays {
    private final AsyncSemaphore units;
    private final ReferenceQueue<byte[]> collected = new ReferenceQueue<>();
    private final Map<Reference<?>, Integer> unitsByArray = new ConcurrentHashMap<>();

    HeldArrays(AsyncSemaphore units) {
        this.units = units;
    }

    /** Returns false if the budget has no room for the array. */
    public boolean tryHold(byte[] array) {
        for (Reference<?> gone = collected.poll(); gone != null; gone = collected.poll()) {
            units.release(Objects.requireNonNull(unitsByArray.remove(gone)));
        }
        int needed = NodeBudget.unitsOf(array.length);
        boolean fits = units.tryAcquire(needed);
        if (fits) {
            unitsByArray.put(new PhantomReference<>(array, collected), needed);
        }
        return fits;
    }
}
