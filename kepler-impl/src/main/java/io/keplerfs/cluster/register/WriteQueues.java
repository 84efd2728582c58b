package io.keplerfs.cluster.register;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.level6.LateCopies;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lets the writes of one register through this node take turns, because at once they would only refuse each other's ballots.
 * Unconditional writes that wait together share one turn and one accept. Ballots still decide, so a turn that overruns does no harm.
 * Confined to the loop. See docs/internals/protocol.md#many-writers-of-one-key.
 */
final class WriteQueues {
    /** The value names all writes of its turn but the last as ancestors, and also the value that they replace. */
    private static final int MOST_COMBINED = RegisterValue.MAX_ANCESTORS;

    /** A write whose ballots end sooner than this goes alone, so that it cuts no other one short. */
    private static final Duration LEAST_WINDOW = Duration.ofHours(1);

    private static final class Waiting {
        final CompletableFuture<ChangeResult> result = new CompletableFuture<>();
        WriteTask task;
        boolean goesAlone;
        Loop.@Nullable Timer expiry;

        Waiting(WriteTask task) {
            this.task = task;
        }
    }

    /** The writes of a register that wait for the running turn. */
    private static final class Line {
        final Deque<Waiting> waiting = new ArrayDeque<>(0);
        long turn;
        Loop.@Nullable Timer overrun;
    }

    private final Loop loop;
    private final Duration longestTurn;
    private final BooleanSupplier hasLedgers;
    private final Function<WriteTask, RegisterWrite> proposer;
    private final Map<RegisterKey, Line> lines = new HashMap<>();

    /** @param longestTurn a write that hangs holds up the next one for this time only */
    WriteQueues(
            Loop loop, Duration longestTurn, BooleanSupplier hasLedgers, Function<WriteTask, RegisterWrite> proposer) {
        this.hasLedgers = hasLedgers;
        this.loop = loop;
        this.longestTurn = longestTurn;
        this.proposer = proposer;
    }

    /** Whether a write of the register has its turn. */
    boolean isBusy(RegisterKey key) {
        return lines.containsKey(key);
    }

    CompletableFuture<ChangeResult> add(WriteTask task) {
        Waiting write = new Waiting(task);
        enter(write, false);
        return write.result;
    }

    private void enter(Waiting write, boolean atFront) {
        RegisterKey key = write.task.key();
        Line line = lines.get(key);
        if (line == null) {
            line = new Line();
            lines.put(key, line);
            run(key, line, List.of(write));
            return;
        }
        if (atFront) {
            line.waiting.addFirst(write);
        } else {
            line.waiting.addLast(write);
        }
        if (write.expiry == null) {
            Duration left = Duration.ofNanos(Math.max(0, write.task.deadline() - loop.nanoTime()));
            write.expiry = loop.schedule(left, () -> expire(write));
        }
        limitTurn(key, line);
    }

    private void limitTurn(RegisterKey key, Line line) {
        if (line.overrun == null && !line.waiting.isEmpty()) {
            long turn = line.turn;
            line.overrun = loop.schedule(longestTurn, () -> endTurn(key, line, turn));
        }
    }

    private void expire(Waiting write) {
        write.expiry = null;
        Line line = lines.get(write.task.key());
        boolean waits = line != null && line.waiting.remove(write);
        String problem = write.task.describe() + ": its time was over while earlier writes of the key had their turns";
        write.result.complete(
                waits && !write.task.mayHaveBeenSent()
                        ? new ChangeResult.Unavailable(problem + ". Nothing was changed")
                        : new ChangeResult.Indeterminate(problem + ". " + RegisterWrite.MAY_APPEAR));
    }

    private void run(RegisterKey key, Line line, List<Waiting> writes) {
        long turn = line.turn;
        WriteTask task = writes.size() == 1
                ? withoutExpiry(writes.get(0)).task
                : WriteTask.combine(writes.stream().map(write -> write.task).toList());
        limitTurn(key, line);
        proposer.apply(task).start().whenComplete((result, failure) -> {
            if (writes.size() > 1) {
                share(writes, result);
            }
            if (line.waiting.isEmpty()) {
                endTurn(key, line, turn);
            } else {
                // Writes that fail at once would fill the stack.
                loop.execute(() -> endTurn(key, line, turn));
            }
            if (writes.size() == 1 && failure == null) {
                writes.get(0).result.complete(result);
            } else if (writes.size() == 1) {
                writes.get(0).result.completeExceptionally(failure);
            }
        });
    }

    private static Waiting withoutExpiry(Waiting write) {
        if (write.expiry != null) {
            write.expiry.cancel();
            write.expiry = null;
        }
        return write;
    }

    /** Unless the turn is done, each write goes again by itself and finds its own outcome. */
    private void share(List<Waiting> writes, @Nullable ChangeResult result) {
        for (int i = writes.size() - 1; i >= 0; i--) {
            Waiting write = writes.get(i);
            if (result instanceof ChangeResult.Done done) {
                withoutExpiry(write)
                        .result
                        .complete(done.value().id().equals(write.task.write()) ? done : done.asSuperseded());
            } else if (!write.result.isDone()) {
                boolean inDoubt = result == null || result instanceof ChangeResult.Indeterminate;
                boolean withdrawn = result instanceof ChangeResult.Forward forward && forward.withdrawn();
                write.task = write.task.again(inDoubt, withdrawn);
                write.goesAlone = true;
                enter(write, true);
            }
        }
    }

    private void endTurn(RegisterKey key, Line line, long turn) {
        if (line.turn != turn) {
            return;
        }
        line.turn++;
        if (line.overrun != null) {
            line.overrun.cancel();
            line.overrun = null;
        }
        if (line.waiting.isEmpty()) {
            lines.remove(key);
        } else {
            run(key, line, takeTurn(line.waiting));
        }
    }

    /** Takes the first write, and those that can go with it. All that wait are concurrent, so they may pass each other. */
    private List<Waiting> takeTurn(Deque<Waiting> waiting) {
        Waiting first = waiting.removeFirst();
        List<Waiting> turn = new ArrayList<>(List.of(first));
        if (combines(first)) {
            Set<VersionId> ids = new HashSet<>(Set.of(first.task.write()));
            for (Iterator<Waiting> rest = waiting.iterator(); rest.hasNext() && turn.size() < MOST_COMBINED; ) {
                Waiting next = rest.next();
                if (combines(next) && next.task.requireAll() == first.task.requireAll() && ids.add(next.task.write())) {
                    rest.remove();
                    turn.add(next);
                }
            }
        }
        return turn;
    }

    private boolean combines(Waiting write) {
        WriteTask task = write.task;
        long now = loop.time().millis();
        BallotWindow window = task.window();
        return !write.goesAlone
                && !task.mayHaveBeenSent()
                && !task.change().needsCurrent()
                && (hasLedgers.getAsBoolean() || LateCopies.mayShareAccept(task.write(), now))
                && window.fromTime() <= HybridClock.stamp(now)
                && window.belowTime() > HybridClock.stamp(now + LEAST_WINDOW.toMillis())
                && !task.isGivenUp();
    }
}
