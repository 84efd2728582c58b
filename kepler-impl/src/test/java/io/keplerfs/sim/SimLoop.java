package io.keplerfs.sim;

import com.google.common.collect.Lists;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Runs a whole cluster in virtual time: one queue of events, ordered by time and sequence, and one seed. The same seed
 * gives the same run, which the trace proves.
 */
public final class SimLoop {
    /** Where virtual wall clocks begin: a day in 2026. */
    static final long EPOCH_MILLIS = 1_780_000_000_000L;

    private record Event(long nanos, long sequence, Runnable task) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            int byTime = Long.compare(nanos, other.nanos);
            return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
        }
    }

    private record Note(long nanos, Supplier<String> what) {}

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    /** Most events have no delay. They arrive in their order, and so need no place in the heap. */
    private final ArrayDeque<Event> immediate = new ArrayDeque<>();

    private final SplittableRandom random;
    private final List<Note> trace = new ArrayList<>();
    private long now;
    private long sequence;

    /** How long a background job waits before its next page. It stands for the thousands of pages of a large store. */
    public Duration pageTime = Duration.ZERO;

    public SimLoop(long seed) {
        random = new SplittableRandom(seed);
    }

    /** Returns a random source for one component, so that its draws do not shift those of others. */
    public SplittableRandom fork() {
        return random.split();
    }

    public long nowNanos() {
        return now;
    }

    public void after(Duration delay, Runnable task) {
        after(delay.toNanos(), task);
    }

    public void after(long delayNanos, Runnable task) {
        Event event = new Event(now + Math.max(0, delayNanos), sequence++, task);
        boolean inOrder =
                delayNanos <= 0 && (immediate.isEmpty() || immediate.getLast().nanos() <= now);
        (inOrder ? immediate : events).add(event);
    }

    /** Runs events until the condition holds or the virtual time has passed. Returns whether the condition holds. */
    public boolean runUntil(BooleanSupplier condition, Duration limit) {
        long end = now + limit.toNanos();
        while (!condition.getAsBoolean()) {
            Queue<Event> queue = queueOfNext();
            Event next = queue.peek();
            if (next == null || next.nanos() > end) {
                now = end;
                return false;
            }
            queue.remove();
            now = next.nanos();
            next.task().run();
        }
        return true;
    }

    private Queue<Event> queueOfNext() {
        boolean first =
                !immediate.isEmpty() && (events.isEmpty() || immediate.element().compareTo(events.element()) < 0);
        return first ? immediate : events;
    }

    /** Adds a line to the trace, with the virtual time. */
    public void note(String what) {
        note(() -> what);
    }

    /** Adds a line whose text is made only if somebody reads it. Most traces are never read. */
    void note(Supplier<String> what) {
        trace.add(new Note(now, what));
    }

    public List<String> trace() {
        return Lists.transform(trace, note -> note.nanos() + " " + note.what().get());
    }
}
