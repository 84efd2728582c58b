package io.keplerfs.files.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Counts arrays that the application holds. Nobody closes a snapshot, so an array counts until it is garbage collected. Thread-safe.
 *
 * <p>On a busy node, the arrays of finished reads therefore fill the budget between two collections. So a reader that has found no room
 * stays in line, and gets room after the next collection if it is still in use.
 */
public final class HeldArrays implements NodeBudget.Limit {
    /** Has an array that the heap may take back. */
    public interface Reader {
        /** Holds the array from now on, and returns it. Empty if it is gone. Must not block. */
        Optional<byte[]> hold();
    }

    private final int allUnits;
    private final ReferenceQueue<Object> collected = new ReferenceQueue<>();

    @GuardedBy("this")
    private final Map<Reference<?>, Integer> unitsByArray = new HashMap<>();

    /** The oldest reader is first. */
    @GuardedBy("this")
    private final Map<Reference<Reader>, Integer> unitsByReader = new LinkedHashMap<>();

    @GuardedBy("this")
    private int usedUnits;

    /** The units that have outlasted the last collection. Later ones are mostly garbage, which must not look like a shortage. */
    @GuardedBy("this")
    private int lastingUnits;

    @GuardedBy("this")
    private long losses;

    HeldArrays(int allUnits) {
        this.allUnits = allUnits;
    }

    /** Returns false if the budget has no room for the array. */
    public synchronized boolean tryHold(byte[] array) {
        reuseCollected();
        int units = NodeBudget.unitsOf(array.length);
        boolean fits = usedUnits + units <= allUnits;
        if (fits) {
            count(array, units);
        }
        return fits;
    }

    /** Lets the reader hold its array once there is room, unless nobody uses the reader by then. */
    public synchronized void holdLater(Reader reader, int arrayBytes) {
        unitsByReader.put(new WeakReference<>(reader, collected), NodeBudget.unitsOf(arrayBytes));
    }

    /** Notes that the heap has taken back an array that a reader still needs. */
    public synchronized void noteLoss() {
        losses++;
    }

    @GuardedBy("this")
    private void count(byte[] array, int units) {
        usedUnits += units;
        unitsByArray.put(new PhantomReference<>(array, collected), units);
    }

    @GuardedBy("this")
    private void reuseCollected() {
        boolean hasNews = false;
        for (Reference<?> gone = collected.poll(); gone != null; gone = collected.poll()) {
            hasNews = true;
            unitsByReader.remove(gone);
            usedUnits -= Optional.ofNullable(unitsByArray.remove(gone)).orElse(0);
        }
        if (hasNews) {
            admitReaders();
            lastingUnits = usedUnits;
        }
    }

    @GuardedBy("this")
    private void admitReaders() {
        Iterator<Map.Entry<Reference<Reader>, Integer>> line =
                unitsByReader.entrySet().iterator();
        while (line.hasNext()) {
            Map.Entry<Reference<Reader>, Integer> first = line.next();
            int units = first.getValue();
            if (usedUnits + units > allUnits) {
                return;
            }
            Optional<byte[]> array = Optional.ofNullable(first.getKey().get()).flatMap(Reader::hold);
            line.remove();
            if (array.isPresent()) {
                count(array.get(), units);
            }
        }
    }

    @Override
    public synchronized NodeBudget.Load load() {
        reuseCollected();
        return new NodeBudget.Load((double) lastingUnits / allUnits, 0, losses);
    }
}
