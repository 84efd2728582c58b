package io.keplerfs.files.context;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Alarm;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.NodeFailure;
import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.base.async.Patience;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.admission.NodeBudget;
import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the running calls of the application. A node that closes lets them finish for a while, then fails the rest. Thread-safe.
 *
 * <p>To close a node, call {@link #drain}, take the node off the network so that the other calls fail by themselves, call
 * {@link #end}, stop the loop and the store, and call {@link #cutOff}.
 *
 * <p>Calls are also cut off when the node has failed, or when its loop stands still for longer than their timeout.
 * A call whose steps outlast its deadline is cut off too.
 * A write that is cut off fails with {@link IndeterminateException} if it may have been sent.
 */
public final class ApplicationCalls {
    private static final Logger log = LoggerFactory.getLogger(ApplicationCalls.class);

    /** A step that ends at the deadline knows more about the outcome than this class, so it gets a moment to tell it. */
    private static final Duration GRACE = Duration.ofMillis(40);

    private enum State {
        OPEN,
        DRAINING,
        ENDED
    }

    private final String node;
    private final CallWatcher watcher;
    private final NodeFailure latch;
    private final NodeBudget budget;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition callEnded = lock.newCondition();

    /** For each async call, how it is failed. */
    private final Map<CallContext, Consumer<KeplerException>> async = new ConcurrentHashMap<>();

    private final Set<Blocking> blocking = ConcurrentHashMap.newKeySet();
    private final Alarm deadlines = new Alarm(this::expireOverdue);

    /** Changed under the lock. */
    private volatile State state = State.OPEN;

    private volatile boolean closedByHost;
    private volatile Duration stall = Duration.ZERO;

    private volatile Supplier<Optional<String>> refusal = Optional::empty;

    /** @param label name of the node, for messages */
    public ApplicationCalls(String label, CallWatcher watcher, NodeFailure latch, NodeBudget budget) {
        this.node = "node " + label;
        this.watcher = watcher;
        this.latch = latch;
        this.budget = budget;
    }

    public NodeBudget budget() {
        return budget;
    }

    public boolean hasFailed() {
        return latch.cause() != null;
    }

    /** For how long the loop has stood still. Zero while it runs. */
    public Duration stall() {
        return stall;
    }

    /** Refuses new calls while there is a reason, except those that an operator needs to see and mend it. */
    public void refuseWhile(Supplier<Optional<String>> reason) {
        refusal = reason;
    }

    Optional<UnavailableException> refusal() {
        return hasFailed() ? Optional.of(closed()) : refusal.get().map(UnavailableException::new);
    }

    boolean hasListeners() {
        return watcher.hasListeners();
    }

    /** Starts a call, and tells the watcher of its end before any callback of the application can delay that. */
    <T> CompletableFuture<T> watched(Demand demand, Futures.Checked<T> call) {
        var end = demand.name().isEmpty() ? null : watcher.begin(demand.name(), demand.bucket(), demand.key());
        if (end == null) {
            return Futures.start(call);
        }
        try {
            return Futures.start(call).whenComplete((result, failure) -> {
                if (!(demand.isOffer() && CompletionFailures.unwrap(failure) instanceof PreconditionFailedException)) {
                    end.accept(result, failure);
                }
            });
        } catch (RuntimeException bug) {
            end.accept(null, bug);
            throw bug;
        }
    }

    /** Tells the watcher of a call that was refused at once. */
    KeplerException watchedRefusal(Demand demand) {
        KeplerException refused = demand.refusalAtOnce();
        var end = demand.name().isEmpty() ? null : watcher.begin(demand.name(), demand.bucket(), demand.key());
        if (end != null) {
            end.accept(null, refused);
        }
        return refused;
    }

    /** Work on the thread of the caller. */
    public interface Work<T> {
        T run() throws IOException;
    }

    /** One blocking call. */
    private static final class Blocking {
        private final Thread thread = Thread.currentThread();
        /** How many running calls end only after this one: itself, and the async put that it reads a stream for. */
        private final int calls;

        private final Duration timeout;
        private volatile boolean interrupted;
        private boolean left;

        Blocking(int calls, Duration timeout) {
            this.timeout = timeout;
            this.calls = calls;
        }

        /** The stream of a put may itself close the node. It is not interrupted then. */
        synchronized void cutOff() {
            if (!left && thread != Thread.currentThread() && !thread.isInterrupted()) {
                interrupted = true;
                thread.interrupt();
            }
        }

        /** The application must not take the interrupt that has ended its call for one of its own. */
        synchronized void leave() {
            left = true;
            if (interrupted) {
                Thread.interrupted();
            }
        }
    }

    UnavailableException closed() {
        return isClosing() || closedByHost
                ? UnavailableException.closed(whyCutOff(), latch.cause())
                : new UnavailableException(whyCutOff(), latch.cause());
    }

    boolean isClosing() {
        return state != State.OPEN && !hasFailed();
    }

    /** Why calls are cut off, for messages. */
    public String whyCutOff() {
        if (hasFailed()) {
            return node + " has failed, and must be restarted: " + latch.cause();
        }
        return isClosing()
                ? node + " is closed"
                : "the loop of " + node + " stands still. A thread dump shows what blocks it";
    }

    /** Asks the node about itself. Completes with the fallback if the node has failed, is closed or stands still. */
    public <T> CompletableFuture<T> probe(Loop loop, Supplier<CompletableFuture<T>> question, Supplier<T> fallback) {
        CallContext call = new CallContext(this, loop, Demand.of(Demand.Kind.EXEMPT, Duration.ZERO), Patience.ENDLESS);
        return !stall.isZero()
                ? CompletableFuture.completedFuture(fallback.get())
                : track(new CompletableFuture<T>(), Runnable::run, call, question)
                        .exceptionallyCompose(failure -> hasFailed() || isClosing() || !stall.isZero()
                                ? CompletableFuture.completedFuture(fallback.get())
                                : CompletableFuture.failedFuture(failure));
    }

    boolean hasEnded() {
        return state == State.ENDED || hasFailed();
    }

    /**
     * Runs an async call. Its future always completes, with an {@link UnavailableException} at once if the node is closing.
     *
     * @param result the future to complete
     * @param callbacks where the future completes, because everything that the application has added to it runs there
     */
    <T> CompletableFuture<T> track(
            CompletableFuture<T> result, Executor callbacks, CallContext call, Supplier<CompletableFuture<T>> work) {
        async.put(call, outcome -> callbacks.execute(() -> result.completeExceptionally(outcome)));
        if (!mayBegin(async.keySet(), call, State.OPEN)) {
            return CompletableFuture.failedFuture(closed());
        }
        try {
            CompletableFuture<T> running = work.get();
            boolean endedAtOnce = running.isDone();
            if (!endedAtOnce && call.demand.endsAtDeadline()) {
                deadlines.ringBy(call.loop, call.deadline.endNanos());
            }
            running.whenComplete((value, failure) -> {
                try {
                    end(async.keySet(), call);
                    if (failure == null) {
                        callbacks.execute(() -> result.complete(value));
                    } else {
                        Throwable outcome = OutOfMemory.reveal(outcome(failure, call::giveUp));
                        // A refusal must cost little, and the future has no callback before it is returned.
                        Executor completer =
                                endedAtOnce && outcome instanceof UnavailableException ? Runnable::run : callbacks;
                        completer.execute(() -> result.completeExceptionally(outcome));
                    }
                } catch (OutOfMemoryError untold) {
                    // This stage would swallow the error, and the caller would wait for ever.
                    latch.set(untold);
                    result.completeExceptionally(untold);
                }
            });
        } catch (RejectedExecutionException closing) {
            end(async.keySet(), call);
            result.completeExceptionally(outcome(closing, call::giveUp));
        } catch (RuntimeException | Error bug) {
            end(async.keySet(), call);
            throw bug;
        }
        return result;
    }

    /** Cuts off the calls whose deadline has passed, and sets the alarm for the others. One pass is cheaper than a timer for each call. */
    private void expireOverdue(Loop loop) {
        long soonNanos = loop.nanoTime() + GRACE.toNanos();
        for (CallContext call : async.keySet()) {
            if (call.demand.endsAtDeadline()) {
                long endNanos = call.deadline.endNanos();
                deadlines.ringBy(loop, endNanos - soonNanos > 0 ? endNanos : soonNanos);
                if (call.deadline.isOver()) {
                    loop.schedule(GRACE, () -> expire(call));
                }
            }
        }
    }

    private void expire(CallContext call) {
        if (call.deadline.isOver()) {
            long millis = call.demand.timeout().toMillis();
            cutOff(call, new UnavailableException("the call did not end within its timeout of " + millis + " ms"));
        }
    }

    private void cutOff(CallContext call, UnavailableException why) {
        Consumer<KeplerException> fail = async.get(call);
        if (fail != null) {
            fail.accept(call.giveUp(why));
            end(async.keySet(), call);
        }
    }

    /** Runs a part of something that began earlier, such as the next read of a stream. Allowed until the node has ended. */
    public <T> T carryOn(Duration timeout, Work<T> work) throws IOException {
        return run(work, new Blocking(1, timeout));
    }

    /** Runs a part of an async call. Allowed until the node has ended. */
    <T> T carryOnAsync(Work<T> work) throws IOException {
        return run(work, new Blocking(2, ChronoUnit.FOREVER.getDuration()));
    }

    private <T> T run(Work<T> work, Blocking call) throws IOException {
        blocking.add(call);
        if (!mayBegin(blocking, call, State.DRAINING)) {
            call.leave();
            throw closed();
        }
        try {
            // Closing the node ends the work with an interrupt.
            return Interrupts.allowed(work::run);
        } catch (IOException | RuntimeException failure) {
            Throwable outcome = call.interrupted && !hasEnded() ? closed() : outcome(failure, why -> why);
            if (outcome instanceof IOException ended) {
                throw ended;
            }
            throw failure;
        } finally {
            end(blocking, call);
            call.leave();
        }
    }

    /** The call was added before this reads the state, so a thread that changes the state either sees the call or has it refused. */
    private <C> boolean mayBegin(Set<C> calls, C call, State latest) {
        boolean allowed = state.compareTo(latest) <= 0 && !hasFailed();
        if (!allowed) {
            end(calls, call);
        }
        return allowed;
    }

    /** Takes no lock while the node is open. The loop would wait for it behind thousands of callers. */
    private <C> void end(Set<C> calls, C call) {
        calls.remove(call);
        if (state != State.OPEN) {
            lock.lock();
            try {
                callEnded.signalAll();
            } finally {
                lock.unlock();
            }
        }
    }

    /** The failure for the caller. When the node has ended, its parts fail in ways that only this class can explain. */
    private Throwable outcome(Throwable thrown, Function<UnavailableException, KeplerException> giveUp) {
        Throwable failure = CompletionFailures.unwrap(thrown);
        if (failure instanceof RejectedExecutionException) {
            // The step that was rejected may be one after the commit.
            return giveUp.apply(UnavailableException.closed(node + " is closed", failure));
        }
        boolean explained = failure instanceof KeplerException && !(failure.getCause() instanceof InterruptedException);
        if (failure == null || explained || !hasEnded()) {
            return failure == null ? thrown : failure;
        }
        KeplerException outcome = giveUp.apply(closed());
        outcome.addSuppressed(failure);
        return outcome;
    }

    /** Refuses new calls, and waits for the running ones for at most this time. */
    public void drain(Duration longest) {
        closedByHost = true;
        become(State.DRAINING, longest);
    }

    /** Waits once more for at most this time. From then on, running calls cannot go on either. */
    public void end(Duration longest) {
        become(State.DRAINING, longest);
        become(State.ENDED, Duration.ZERO);
    }

    private void become(State next, Duration longest) {
        lock.lock();
        try {
            state = next;
            long left = longest.toNanos();
            while (left > 0 && !hasFailed() && async.size() + blocking.size() > callsOfThisThread()) {
                left = callEnded.awaitNanos(left);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } finally {
            lock.unlock();
        }
    }

    /** Calls that end only after this thread has closed the node, because their stream or progress function closes it. */
    private int callsOfThisThread() {
        return blocking.stream()
                .filter(call -> call.thread == Thread.currentThread())
                .mapToInt(call -> call.calls)
                .sum();
    }

    /** Ends every call that still runs: futures fail, blocked threads are interrupted. */
    public void cutOff() {
        become(State.ENDED, Duration.ZERO);
        cutOffWithin(ChronoUnit.FOREVER.getDuration());
    }

    /** Notes for how long the loop has stood still, and ends the calls whose timeout is no longer than that. */
    public void loopStalled(Duration time) {
        stall = time;
        if (!time.isZero()) {
            cutOffWithin(time);
        }
    }

    private void cutOffWithin(Duration timeout) {
        List<CallContext> futures = async.keySet().stream()
                .filter(call -> call.demand.timeout().compareTo(timeout) <= 0)
                .toList();
        List<Blocking> threads = blocking.stream()
                .filter(call -> call.timeout.compareTo(timeout) <= 0)
                .toList();
        threads.forEach(Blocking::cutOff);
        futures.forEach(call -> cutOff(call, closed()));
        if (futures.size() + threads.size() > 0) {
            log.warn("{}, and {} running calls are cut off", whyCutOff(), futures.size() + threads.size());
        }
    }
}
