package io.keplerfs.cluster.run;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.Store;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The time from a start of this node to its end. Thread-safe.
 *
 * <p>A run has a random id and counts steps. The store keeps the last step of each run. A copy of the store lacks the later steps
 * of the original, and its own runs get other ids. So whoever keeps a {@link Mark} can ask later whether this node still has all
 * that it had then.
 *
 * <p>A run enters the store with its first step. So a start that fails before it has met anybody leaves no trace, however often it is
 * repeated.
 *
 * <p>Setting {@value #LATEST} has the mark of the latest run, and {@value #EARLIER} a list with the last mark of each run before it.
 */
public final class Run {
    /** Runs that a store remembers, in 400 KB. A node that joins and crashes every ten seconds needs two days for them. */
    static final int REMEMBERED = 16_384;

    private static final String LATEST = "run";
    private static final String EARLIER = "earlier runs";

    private final Store store;
    /** Step 0 of this run. */
    private final Mark first;
    /** The last mark of each earlier run, the oldest first. */
    private final List<Mark> earlier;

    @GuardedBy("this")
    private Mark durable;

    /**
     * How far a run has come: long number, long id, long step.
     *
     * @param number counts the runs of a store from 1. A copy uses the numbers of its original again
     * @param id random, so a copy does not repeat it
     * @param step counts from 0 within the run
     */
    public record Mark(long number, long id, long step) {
        public static Mark read(WireReader in) {
            return new Mark(in.int64(), in.int64(), in.int64());
        }

        public void write(WireWriter out) {
            out.int64(number).int64(id).int64(step);
        }

        /** Whether both are marks of one run. */
        public boolean isSameRun(Mark other) {
            return number == other.number && id == other.id;
        }

        /** Whether the runs with these last marks have come as far as this mark. Not if its run is none of them. */
        public boolean isReachedBy(List<Mark> lastMarks) {
            return lastMarks.stream().anyMatch(last -> last.isSameRun(this) && step <= last.step);
        }

        @Override
        public String toString() {
            return "step " + step + " of run " + number + " (" + Long.toHexString(id) + ")";
        }
    }

    private Run(Store store, List<Mark> earlier, Mark first) {
        this.store = store;
        this.earlier = List.copyOf(earlier);
        this.first = first;
        this.durable = earlier.isEmpty() ? first : earlier.get(earlier.size() - 1);
    }

    /** Begins the next run of the store. The first run of a store enters it at once, so that there always is a mark. */
    public static CompletableFuture<Run> begin(Store store, long randomId) {
        return store.write(tables -> {
            List<Mark> earlier = new ArrayList<>();
            tables.setting(EARLIER).ifPresent(bytes -> earlier.addAll(new WireReader(bytes).list(Mark::read)));
            tables.setting(LATEST).ifPresent(bytes -> earlier.add(Mark.read(new WireReader(bytes))));
            if (earlier.isEmpty()) {
                return new Run(store, earlier, put(tables, new Mark(1, randomId, 0)));
            }
            Mark first = new Mark(earlier.get(earlier.size() - 1).number() + 1, randomId, 0);
            return new Run(store, newest(earlier, REMEMBERED), first);
        });
    }

    private static List<Mark> newest(List<Mark> marks, int most) {
        return marks.subList(Math.max(0, marks.size() - most), marks.size());
    }

    /** How far this store has come. Before the first step, that is the end of the run before. No crash takes the mark back. */
    public synchronized Mark mark() {
        return durable;
    }

    /** Whether this run has a durable mark of its own. */
    public boolean hasEntered() {
        return mark().isSameRun(first);
    }

    /** Takes a step. A store that has the returned mark also has every transaction that was called before this method. */
    public CompletableFuture<Mark> advance() {
        return store.write(this::step).thenApply(this::reached);
    }

    private Mark step(Store.Transaction tables) {
        Mark last = Mark.read(new WireReader(tables.setting(LATEST).orElseThrow()));
        if (last.isSameRun(first)) {
            return put(tables, new Mark(last.number(), last.id(), last.step() + 1));
        }
        tables.putSetting(
                EARLIER,
                new WireWriter().list(earlier, (out, mark) -> mark.write(out)).toBytes());
        return put(tables, first);
    }

    private synchronized Mark reached(Mark stored) {
        if (!stored.isSameRun(durable) || stored.step() > durable.step()) {
            durable = stored;
        }
        return stored;
    }

    /**
     * Whether a mark of this node is known to lie in its past. If not, the store was put back to a copy from before the mark, or the
     * mark is too old to tell.
     */
    public boolean hasPassed(Mark told) {
        return told.isReachedBy(told.isSameRun(first) ? List.of(mark()) : earlier);
    }

    /** The last mark of each of the latest runs that have entered the store, the oldest first. */
    public List<Mark> latestMarks(int most) {
        Mark now = mark();
        List<Mark> marks = new ArrayList<>(newest(earlier, most));
        if (now.isSameRun(first)) {
            marks.add(now);
        }
        return newest(marks, most);
    }

    private static Mark put(Store.Transaction tables, Mark mark) {
        WireWriter out = new WireWriter();
        mark.write(out);
        tables.putSetting(LATEST, out.toBytes());
        return mark;
    }
}
