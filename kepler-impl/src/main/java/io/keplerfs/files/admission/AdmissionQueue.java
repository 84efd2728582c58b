package io.keplerfs.files.admission;

import io.keplerfs.KeplerException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.Registers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets a bounded number of calls run, and queues the others before they have cost anything. Without it, the rounds of a burst expire
 * in the queues of loop and disk, and are repeated. Thread-safe.
 *
 * <p>A call first enters its {@linkplain Demand#lane lane}, then the line of its kind, and then runs. While nobody waits, a call starts
 * on the thread of its caller, and the loop gets no task or timer.
 */
public final class AdmissionQueue implements NodeBudget.Limit {
    /** Calls of one lane that run or wait in the line of their kind. So a hot key leaves turns to others. */
    static final int LANE_WIDTH = 48;

    /** A call that takes longer waits for something else than this node. It goes on, but another one gets its turn. */
    static final Duration LONGEST_TURN = Duration.ofSeconds(5);

    /** While calls end sooner than this, more may run. Distant owners need many calls on their way. */
    private static final long QUICK_NANOS = Registers.ROUND_TIMEOUT.toNanos() / 8;

    private static final Duration SWEEP_INTERVAL = Duration.ofMillis(50);

    private static final int STARTS_PER_TASK = 16;

    /** {@link #unitsPerCall} is an average over about so many calls. */
    private static final int AVERAGED_CALLS = 16;

    private static final Comparator<Turn> BY_ARRIVAL = Comparator.comparingLong(turn -> turn.number);

    private final int leastRunning;
    private final int mostRunning;
    private final int mostWaiting;

    /** Taken before the monitor by arriving calls, so that the loop competes with one of them instead of thousands. */
    private final Object entrance = new Object();

    // The monitor guards all that follows, with the fields of turns and lanes. No future completes under it.
    private final Set<Turn> running = new LinkedHashSet<>();
    private final Queue<Turn> starting = new ArrayDeque<>();
    private final Map<Object, Lane> lanes = new HashMap<>();

    /** The first kind is served next. No line is empty. */
    private final Map<Demand.Kind, Line> lines = new LinkedHashMap<>();

    private final Flood flood = new Flood();

    /** Whether a call was refused at once, and none has entered since. The next one is then likely to be refused too. */
    private volatile boolean isRefusing;

    /** Whether the last refusal has met a line that is too long for a flood. */
    private volatile boolean hasBacklog;

    /** Whether a caller is ending a wait. What follows on that refusal may be refused too, and must not recurse. */
    private final AtomicBoolean sheds = new AtomicBoolean();

    /** No waiting call expires sooner. */
    private long nextExpiryNanos;

    /** How many calls may run if none reads more than a unit of content. */
    private int limit;

    /** What the recent calls have read. A call learns its size only when the bytes have arrived, so it counts as an average one. */
    private double unitsPerCall = 1;

    private int waiting;
    private long arrivals;
    private long refused;
    private boolean sweeps;

    private static final class Line {
        private final NavigableSet<Turn> turns = new TreeSet<>(BY_ARRIVAL);

        /** Since when calls wait here without a break, and how many were served in that time. */
        private long sinceNanos;

        private long served;

        void add(Turn turn, long nowNanos) {
            if (turns.isEmpty()) {
                sinceNanos = nowNanos;
                served = 0;
            }
            turns.add(turn);
        }

        boolean remove(Turn turn) {
            return turns.remove(turn);
        }

        boolean isEmpty() {
            return turns.isEmpty();
        }

        /** Whether the line is too long for the timeout of a new call. The pace of its first moments says little, so a burst gets in. */
        boolean isHopelessFor(long longestWaitNanos, long nowNanos) {
            double waits = (double) (nowNanos - sinceNanos) / Math.max(1, longestWaitNanos);
            return waits > 0.25 && turns.size() > served / waits;
        }

        /**
         * Takes the oldest call, unless that has used half of its time. Then it takes the newest, because under lasting overload every
         * call would start just when its client gives up.
         */
        Turn takeNext(long nowNanos) {
            Turn oldest = turns.first();
            boolean isLate = nowNanos - oldest.sinceNanos > oldest.expiryNanos - nowNanos;
            Turn next = isLate ? turns.last() : oldest;
            turns.remove(next);
            served++;
            return next;
        }
    }

    private static final class Lane {
        /** Null until a call has to wait for the lane. Most lanes have a single call, and an overloaded node has thousands of them. */
        @Nullable
        Line outside;

        int inside;
    }

    private static final class Turn {
        final CompletableFuture<Boolean> granted = new CompletableFuture<>();
        final Demand demand;
        final @Nullable Object laneKey;
        final BooleanSupplier isIdle;
        final long expiryNanos;

        @Nullable
        Lane lane;

        long number;

        /** When the call began to wait, and then when it began to run. */
        long sinceNanos;

        Turn(Demand demand, Deadline deadline, BooleanSupplier isIdle, long nowNanos) {
            this.demand = demand;
            this.laneKey = demand.lane();
            this.isIdle = isIdle;
            this.sinceNanos = nowNanos;
            this.expiryNanos = nowNanos + deadline.leftToWait().toNanos();
        }

        void refuse(Loop loop, Supplier<KeplerException> outcome) {
            loop.execute(() -> granted.completeExceptionally(CompletionFailures.wrap(outcome.get())));
        }
    }

    private enum Arrival {
        RUNS,
        WAITS,
        REFUSED
    }

    AdmissionQueue(int leastRunning, int mostRunning, int mostWaiting) {
        this.leastRunning = leastRunning;
        this.mostRunning = mostRunning;
        this.mostWaiting = mostWaiting;
        this.limit = leastRunning;
    }

    /**
     * Starts the work now, or later on the loop, or fails without starting it. The turn is free before the future completes.
     *
     * @param isIdle whether the work waits for the application. It loses its turn then
     */
    public <T> CompletableFuture<T> inTurn(
            Loop loop, Demand demand, Deadline deadline, BooleanSupplier isIdle, Supplier<CompletableFuture<T>> work) {
        if (demand.kind() == Demand.Kind.EXEMPT) {
            return work.get();
        }
        Turn turn = new Turn(demand, deadline, isIdle, loop.nanoTime());
        Arrival arrival;
        synchronized (entrance) {
            arrival = arrive(loop, turn);
        }
        return switch (arrival) {
            case RUNS -> run(loop, turn, work);
            case WAITS -> turn.granted.thenCompose(granted -> run(loop, turn, work));
            case REFUSED -> {
                shedOne(loop, demand, turn.laneKey);
                yield CompletableFuture.failedFuture(CompletionFailures.wrap(demand.refusalAtOnce()));
            }
        };
    }

    private <T> CompletableFuture<T> run(Loop loop, Turn turn, Supplier<CompletableFuture<T>> work) {
        try {
            return work.get().whenComplete((result, failure) -> end(loop, turn));
        } catch (RuntimeException | Error bug) {
            end(loop, turn);
            throw bug;
        }
    }

    /** Notes that a running call has read a register with so much inline content. Fewer calls run while such files are large. */
    public void noteContent(int sizeBytes) {
        if (sizeBytes > NodeBudget.UNIT_BYTES) {
            double units = (double) sizeBytes / NodeBudget.UNIT_BYTES;
            synchronized (this) {
                unitsPerCall = Math.max(unitsPerCall, Math.min(units, unitsPerCall + (units - 1) / AVERAGED_CALLS));
            }
        }
    }

    private boolean hasRoom() {
        return (int) (running.size() * unitsPerCall) < limit;
    }

    /** Tells under overload whether the call would be refused, before it has cost more. */
    public boolean refusesAtOnce(Loop loop, Demand demand, Deadline deadline) {
        if (!(isRefusing || flood.isOn()) || demand.kind() == Demand.Kind.EXEMPT) {
            return false;
        }
        Object laneKey = demand.lane();
        long nowNanos = loop.nanoTime();
        synchronized (entrance) {
            if (!refuses(demand, laneKey, deadline.leftToWait().toNanos(), nowNanos)) {
                return false;
            }
        }
        shedOne(loop, demand, laneKey);
        return true;
    }

    private synchronized boolean refuses(
            Demand demand, @Nullable Object laneKey, long longestWaitNanos, long nowNanos) {
        flood.update(nowNanos);
        Line line = lineBefore(demand, laneKey);
        if (line == null || !isTooLong(line, longestWaitNanos, nowNanos)) {
            isRefusing = false;
            return false;
        }
        isRefusing = true;
        countRefusal();
        hasBacklog = flood.isOn() && line.turns.size() > lengthInAFlood();
        return true;
    }

    private @Nullable Line lineBefore(Demand demand, @Nullable Object laneKey) {
        Lane lane = laneKey == null ? null : lanes.get(laneKey);
        return lane == null || lane.inside < LANE_WIDTH ? lines.get(demand.kind()) : lane.outside;
    }

    /**
     * Lets a refused caller end one wait of a line that has grown before the flood was known. So the line shrinks only while the flood
     * lasts, and a single burst keeps its places. On the loop, thousands of these refusals would hold up the calls that run.
     */
    private void shedOne(Loop loop, Demand demand, @Nullable Object laneKey) {
        if (hasBacklog && sheds.compareAndSet(false, true)) {
            try {
                Turn newest = withdrawNewest(loop, demand, laneKey);
                if (newest != null) {
                    newest.granted.completeExceptionally(CompletionFailures.wrap(newest.demand.refusalAtOnce()));
                }
            } finally {
                sheds.set(false);
            }
        }
    }

    private synchronized @Nullable Turn withdrawNewest(Loop loop, Demand demand, @Nullable Object laneKey) {
        Line line = lineBefore(demand, laneKey);
        if (line == null || line.turns.size() <= lengthInAFlood()) {
            return null;
        }
        Turn newest = line.turns.last();
        withdraw(loop, newest);
        return newest;
    }

    private void countRefusal() {
        refused++;
        flood.refused();
    }

    private synchronized Arrival arrive(Loop loop, Turn turn) {
        if (refuses(turn.demand, turn.laneKey, turn.expiryNanos - turn.sinceNanos, turn.sinceNanos)) {
            return Arrival.REFUSED;
        }
        Lane lane = turn.laneKey == null ? null : lanes.get(turn.laneKey);
        boolean fitsLane = lane == null || lane.inside < LANE_WIDTH;
        boolean runs = fitsLane && hasRoom();
        turn.number = arrivals++;
        if (turn.laneKey != null) {
            turn.lane = lanes.computeIfAbsent(turn.laneKey, key -> new Lane());
            if (fitsLane) {
                turn.lane.inside++;
            } else {
                Line outside = Objects.requireNonNullElseGet(turn.lane.outside, Line::new);
                turn.lane.outside = outside;
                outside.add(turn, turn.sinceNanos);
            }
        }
        if (runs) {
            running.add(turn);
            return Arrival.RUNS;
        }
        if (fitsLane) {
            lineOf(turn).add(turn, turn.sinceNanos);
        }
        if (waiting++ == 0) {
            nextExpiryNanos = turn.expiryNanos;
        }
        noteExpiry(turn);
        sweepLater(loop);
        return Arrival.WAITS;
    }

    /** A short line always takes the call, so that a flood of one kind or key does not shut out the others. */
    private boolean isTooLong(Line line, long longestWaitNanos, long nowNanos) {
        int length = line.turns.size();
        return length >= leastRunning
                && (waiting >= mostWaiting
                        || (flood.isOn() && length >= lengthInAFlood())
                        || line.isHopelessFor(longestWaitNanos, nowNanos));
    }

    /** With two calls for each turn, a line never runs empty. A longer one serves no more calls, and keeps the garbage collector busy. */
    private int lengthInAFlood() {
        return 2 * mostRunning;
    }

    private Line lineOf(Turn turn) {
        return lines.computeIfAbsent(turn.demand.kind(), kind -> new Line());
    }

    /** Refuses the calls that have waited too long. One pass is cheaper than a timer for each call. */
    private void refuseExpired(Loop loop, long nowNanos) {
        List<Turn> queued = Stream.concat(
                        lanes.values().stream().flatMap(lane -> Stream.ofNullable(lane.outside)),
                        lines.values().stream())
                .flatMap(line -> line.turns.stream())
                .toList();
        nextExpiryNanos = nowNanos + LONGEST_TURN.toNanos();
        for (Turn turn : queued) {
            if (turn.expiryNanos - nowNanos > 0) {
                noteExpiry(turn);
            } else {
                withdraw(loop, turn);
                turn.refuse(
                        loop,
                        () -> turn.demand.refusal(
                                "this node is overloaded: the call got no turn in time for its timeout of "
                                        + turn.demand.timeout().toMillis() + " ms"));
            }
        }
    }

    private void noteExpiry(Turn turn) {
        if (turn.expiryNanos - nextExpiryNanos < 0) {
            nextExpiryNanos = turn.expiryNanos;
        }
    }

    private void withdraw(Loop loop, Turn turn) {
        Line line = lines.get(turn.demand.kind());
        if (line != null && line.remove(turn)) {
            if (line.isEmpty()) {
                lines.remove(turn.demand.kind());
            }
            leaveLane(loop, turn);
        } else if (turn.lane != null && turn.lane.outside != null) {
            turn.lane.outside.remove(turn);
        }
        waiting--;
        countRefusal();
    }

    private synchronized void end(Loop loop, Turn turn) {
        if (running.remove(turn)) {
            flood.served();
            unitsPerCall -= (unitsPerCall - 1) / AVERAGED_CALLS;
            if (!lines.isEmpty()) {
                boolean quick = loop.nanoTime() - turn.sinceNanos < QUICK_NANOS;
                limit = quick ? Math.min(mostRunning, limit + 1) : Math.max(leastRunning, limit - 1);
            }
            leaveLane(loop, turn);
            grantFreeTurns(loop);
        }
    }

    private void leaveLane(Loop loop, Turn turn) {
        Lane lane = turn.lane;
        if (lane != null && lane.outside != null && !lane.outside.isEmpty()) {
            Turn next = lane.outside.takeNext(loop.nanoTime());
            lineOf(next).add(next, loop.nanoTime());
        } else if (lane != null && --lane.inside == 0) {
            lanes.remove(turn.laneKey);
        }
    }

    private void grantFreeTurns(Loop loop) {
        while (hasRoom() && !lines.isEmpty()) {
            long nowNanos = loop.nanoTime();
            Line line = lines.values().iterator().next();
            Turn next = line.takeNext(nowNanos);
            lines.remove(next.demand.kind());
            if (!line.isEmpty()) {
                lines.put(next.demand.kind(), line);
            }
            waiting--;
            next.sinceNanos = nowNanos;
            running.add(next);
            if (starting.isEmpty()) {
                loop.execute(() -> startSome(loop));
            }
            starting.add(next);
        }
    }

    /** Starts granted calls in groups. If hundreds took each step together, the disk would idle while the loop works, and vice versa. */
    private void startSome(Loop loop) {
        List<Turn> group = new ArrayList<>();
        synchronized (this) {
            while (group.size() < STARTS_PER_TASK && !starting.isEmpty()) {
                group.add(starting.remove());
            }
            if (!starting.isEmpty()) {
                loop.execute(() -> startSome(loop));
            }
        }
        group.forEach(turn -> turn.granted.complete(true));
    }

    private void sweepLater(Loop loop) {
        if (waiting > 0 && !sweeps) {
            loop.schedule(SWEEP_INTERVAL, () -> sweep(loop));
            sweeps = true;
        }
    }

    /** Takes the turns from calls that make no use of them, and ends the waits that have lasted too long. */
    private synchronized void sweep(Loop loop) {
        long nowNanos = loop.nanoTime();
        for (Turn turn : List.copyOf(running)) {
            Duration allowed = turn.isIdle.getAsBoolean() ? SWEEP_INTERVAL : LONGEST_TURN;
            if (nowNanos - turn.sinceNanos >= allowed.toNanos()) {
                end(loop, turn);
            }
        }
        if (nowNanos - nextExpiryNanos >= 0) {
            refuseExpired(loop, nowNanos);
        }
        sweeps = false;
        sweepLater(loop);
    }

    synchronized boolean isInUse() {
        return !running.isEmpty();
    }

    @Override
    public synchronized NodeBudget.Load load() {
        return new NodeBudget.Load(Math.min(1, running.size() * unitsPerCall / limit), waiting, refused);
    }
}
