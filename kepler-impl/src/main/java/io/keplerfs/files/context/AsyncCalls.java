package io.keplerfs.files.context;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Patience;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Interrupts;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Starts the application's async calls and completes their futures. Thread-safe.
 *
 * @param callbacks completes futures that the application may add callbacks to
 * @param completion completes the futures of these calls
 * @param patience of the client that a gateway makes these calls for
 * @param startup null for gateways, whose clients try another node, and for the work of the node itself
 * @param gate null for the work of the node itself, and without a backup
 */
public record AsyncCalls(
        ApplicationCalls running,
        Loop loop,
        Registers registers,
        Executor callbacks,
        Executor completion,
        Patience patience,
        @Nullable StartupWait startup,
        @Nullable CallGate gate) {
    public AsyncCalls(ApplicationCalls running, Loop loop, Registers registers, Executor callbacks) {
        this(running, loop, registers, callbacks, callbacks, Patience.ENDLESS, null, null);
    }

    public AsyncCalls with(StartupWait wait) {
        return new AsyncCalls(running, loop, registers, callbacks, completion, patience, wait, gate);
    }

    /** False for gateways and for the work of the node itself. */
    public boolean isOfApplication() {
        return startup != null;
    }

    public AsyncCalls behind(CallGate other) {
        return new AsyncCalls(running, loop, registers, callbacks, completion, patience, startup, other);
    }

    public AsyncCalls within(Patience ofClient) {
        return new AsyncCalls(running, loop, registers, callbacks, completion, ofClient, startup, gate);
    }

    /** Completes futures on the thread that ends the call, often the loop. For a caller that only waits for one call. */
    public AsyncCalls direct() {
        return new AsyncCalls(running, loop, registers, callbacks, Runnable::run, patience, startup, gate);
    }

    /** Completes futures where callbacks may block. For every object that the application gets, even from a direct call. */
    public AsyncCalls ordinary() {
        return new AsyncCalls(running, loop, registers, callbacks, callbacks, patience, startup, gate);
    }

    /** Returns who runs the last steps of a blocking read. Listeners hear of its end, and expect that on a thread of the node. */
    public Executor waiterFor(CallerThread caller) {
        return running.hasListeners() ? loop::execute : caller;
    }

    /** Starts a call whose steps share its deadline, or refuses its arguments. */
    public interface Stages<T> {
        CompletableFuture<T> start(CallContext call) throws KeplerException;
    }

    /** Starts a write with this id, or refuses its arguments. It must pass the call on to its commit, as its patience. */
    public interface Write<T> {
        CompletableFuture<T> start(VersionId version, CallContext call) throws InvalidRequestException;
    }

    public <T> CompletableFuture<T> read(Futures.Checked<T> read) {
        return read(Demand.OTHER, read);
    }

    public <T> CompletableFuture<T> read(Demand demand, Futures.Checked<T> read) {
        return read(demand, call -> read.start());
    }

    public <T> CompletableFuture<T> read(Demand demand, Stages<T> read) {
        return unlessRefused(demand, call -> track(new CompletableFuture<>(), call, asRead(inTurn(read))));
    }

    /**
     * Reads in its turn, and then waits outside of it, so that the wait holds up no other call.
     *
     * @param wait gets what was read, and a test of whether the caller has left or the node closes. It must end soon after that
     */
    public <R, T> CompletableFuture<T> readAndWait(
            Demand demand, Futures.Checked<R> read, BiFunction<R, BooleanSupplier, CompletableFuture<T>> wait) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Stages<R> reading = asRead(inTurn(call -> read.start()));
        Stages<T> both = call -> reading.start(call)
                .thenCompose(found -> wait.apply(found, () -> result.isDone() || call.isOver() || running.isClosing()));
        return unlessRefused(demand, call -> track(result, call, both));
    }

    /** Reads even while this node is overloaded or {@linkplain ApplicationCalls#refuseWhile refuses calls}. */
    public <T> CompletableFuture<T> readAsOperator(Futures.Checked<T> read) {
        if (startup != null) {
            startup.noteStatusCall();
        }
        return track(new CompletableFuture<>(), begin(Demand.EXEMPT), call -> read.start());
    }

    public <T> CompletableFuture<T> write(Write<T> write) {
        return write(Demand.OTHER, write);
    }

    /** Starts a write that has no options. If a gateway makes the call, the write has the id of the request. */
    public <T> CompletableFuture<T> write(Demand demand, Write<T> write) {
        return write(demand, patience.request().flatMap(ClientRequest::id), write);
    }

    /** Starts a write once its id is known: the chosen one, or a new one. A caller that does not get its result learns the id. */
    public <T> CompletableFuture<T> write(Demand demand, Optional<VersionId> chosen, Write<T> write) {
        return unlessRefused(demand, call -> track(call.newWrite(), call, asWrite(chosen, withId(chosen, write))));
    }

    /** Writes even while this node is overloaded or {@linkplain ApplicationCalls#refuseWhile refuses calls}. */
    public <T> CompletableFuture<T> writeAsOperator(Write<T> write) {
        CallContext call = begin(Demand.EXEMPT);
        return track(call.newWrite(), call, withId(Optional.empty(), write));
    }

    /** The id is made after the wait for a turn, because a write with an old id needs a second round. */
    private <T> Stages<T> withId(Optional<VersionId> chosen, Write<T> write) {
        return inTurn(call -> registers
                .chosenOrNewVersion(chosen)
                .thenCompose(call::beginCommit)
                .thenCompose(id -> Futures.start(() -> write.start(id, call))));
    }

    /** Starts a put, which takes its turns and begins its commit itself. That of an interrupted thread never starts. */
    public <T> CompletableFuture<T> put(Demand demand, Optional<VersionId> chosen, PutContent content, Stages<T> put) {
        boolean isInterrupted = content.caller() != null && Interrupts.mustStop();
        return unlessRefused(
                demand, call -> isInterrupted ? call.newWrite() : track(call.newWrite(), call, asWrite(chosen, put)));
    }

    private <T> CompletableFuture<T> track(CompletableFuture<T> result, CallContext call, Stages<T> work) {
        return running.track(result, completion, call, () -> running.watched(call.demand, () -> work.start(call)));
    }

    private <T> Stages<T> asRead(Stages<T> work) {
        Stages<T> gated = gate == null ? work : gate.read(work);
        return startup == null ? gated : startup.read(gated);
    }

    private <T> Stages<T> asWrite(Optional<VersionId> chosen, Stages<T> work) {
        Stages<T> gated = gate == null ? work : gate.write(work);
        Stages<T> whole = startup == null ? gated : startup.write(gated);
        return call -> {
            CompletableFuture<T> outcome = whole.start(call);
            outcome.whenComplete(
                    (value, failure) -> call.idWithOutcome().ifPresent(id -> registers.ended(id, failure)));
            return chosen.isEmpty()
                    ? outcome
                    : outcome.exceptionallyCompose(Futures.recover(
                            NotFoundException.class,
                            missing -> MissingBucket.answer(registers, call, chosen.get(), missing)));
        };
    }

    private static <T> Stages<T> inTurn(Stages<T> work) {
        return call -> call.inTurn(call.demand, () -> Futures.start(() -> work.start(call)));
    }

    private CallContext begin(Demand demand) {
        return new CallContext(running, loop, demand, patience);
    }

    /** Makes a lookup that a gateway needs before a call. It takes no turn, and a node that refuses all calls gives its reason. */
    public <T> CompletableFuture<T> lookUp(Futures.Checked<T> lookup) {
        return running.refusal().map(CompletableFuture::<T>failedFuture).orElseGet(() -> Futures.start(lookup));
    }

    private <T> CompletableFuture<T> unlessRefused(Demand demand, Function<CallContext, CompletableFuture<T>> work) {
        CallContext call = begin(demand);
        Optional<? extends KeplerException> refusal = running.budget().calls.refusesAtOnce(loop, demand, call.deadline)
                ? Optional.of(running.watchedRefusal(demand))
                : running.refusal();
        return refusal.isPresent() ? CompletableFuture.failedFuture(refusal.get()) : work.apply(call);
    }
}
