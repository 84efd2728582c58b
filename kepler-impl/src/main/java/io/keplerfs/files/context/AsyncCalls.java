package io.keplerfs.files.context;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Patience;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Starts the application's async calls and completes their futures. Thread-safe.
 *
 * @param callbacks completes futures that the application may add callbacks to
 * @param completion completes the futures of these calls
 * @param patience of the client that a gateway makes these calls for
 */
public record AsyncCalls(
        ApplicationCalls running,
        Loop loop,
        Registers registers,
        Executor callbacks,
        Executor completion,
        Patience patience) {
    /** Is not worth a timer. */
    private static final Duration SHORT_WAIT = Duration.ofMillis(50);

    public AsyncCalls(ApplicationCalls running, Loop loop, Registers registers, Executor callbacks) {
        this(running, loop, registers, callbacks, callbacks, Patience.ENDLESS);
    }

    public AsyncCalls within(Patience ofClient) {
        return new AsyncCalls(running, loop, registers, callbacks, completion, ofClient);
    }

    /** Completes futures on the thread that ends the call, often the loop. For a caller that only waits for one call. */
    public AsyncCalls direct() {
        return new AsyncCalls(running, loop, registers, callbacks, Runnable::run, patience);
    }

    /** Completes futures where callbacks may block. For every object that the application gets, even from a direct call. */
    public AsyncCalls ordinary() {
        return new AsyncCalls(running, loop, registers, callbacks, callbacks, patience);
    }

    /** Starts a call, or refuses its arguments. */
    public interface Call<T> {
        CompletableFuture<T> start() throws InvalidRequestException;
    }

    /** Starts a write with this id, or refuses its arguments. It must pass the patience on to its commit. */
    public interface Write<T> {
        CompletableFuture<T> start(VersionId version, Patience patience) throws InvalidRequestException;
    }

    public <T> CompletableFuture<T> read(Call<T> call) {
        return read(Demand.OTHER, call);
    }

    public <T> CompletableFuture<T> read(Demand demand, Call<T> call) {
        return unlessRefused(demand, () -> trackRead(demand, call));
    }

    /** Reads even while this node is overloaded or {@linkplain ApplicationCalls#refuseWhile refuses calls}. */
    public <T> CompletableFuture<T> readAsOperator(Call<T> call) {
        return trackRead(Demand.EXEMPT, call);
    }

    private <T> CompletableFuture<T> trackRead(Demand demand, Call<T> call) {
        long begunNanos = loop.nanoTime();
        Call<T> inTime = () -> withinTimeLeft(demand, begunNanos, call.start());
        return running.track(
                new CompletableFuture<>(),
                completion,
                demand.timeout(),
                running.reading(),
                () -> inTurn(demand, inTime));
    }

    /** A get or head that has waited for its turn ends at its timeout. Its snapshot keeps the whole timeout for later reads. */
    private <T> CompletableFuture<T> withinTimeLeft(Demand demand, long begunNanos, CompletableFuture<T> read) {
        Duration left = demand.timeLeft(loop, begunNanos);
        boolean hasOneStep = demand.kind() == Demand.Kind.GET || demand.kind() == Demand.Kind.HEAD;
        if (hasOneStep && left.compareTo(demand.timeout().minus(SHORT_WAIT)) < 0) {
            Loop.Timer timer = loop.schedule(
                    left,
                    () -> read.completeExceptionally(demand.refusal(
                            "this node is overloaded: the read waited for its turn, and did not end within "
                                    + demand.timeout().toMillis() + " ms")));
            read.whenComplete((result, failure) -> timer.cancel());
        }
        return read;
    }

    public <T> CompletableFuture<T> write(Write<T> write) {
        return write(Demand.OTHER, write);
    }

    public <T> CompletableFuture<T> write(Demand demand, Write<T> write) {
        return write(demand, Optional.empty(), write);
    }

    /** Starts a write once its id is known: the chosen one, or a new one. A caller that does not get its result learns the id. */
    public <T> CompletableFuture<T> write(Demand demand, Optional<VersionId> chosen, Write<T> write) {
        return unlessRefused(demand, () -> trackWrite(demand, chosen, write));
    }

    /** Writes even while this node is overloaded or {@linkplain ApplicationCalls#refuseWhile refuses calls}. */
    public <T> CompletableFuture<T> writeAsOperator(Write<T> write) {
        return trackWrite(Demand.EXEMPT, Optional.empty(), write);
    }

    /** The id is made after the wait for a turn, because a write with an old id needs a second round. */
    private <T> CompletableFuture<T> trackWrite(Demand demand, Optional<VersionId> chosen, Write<T> write) {
        CompletableFuture<VersionId> version = new CompletableFuture<>();
        demand.retried().ifPresent(version::complete);
        CompletableFuture<Boolean> givenUp = new CompletableFuture<>();
        Call<T> call = () -> registers.chosenOrNewVersion(chosen).thenCompose(made -> {
            version.complete(made);
            return version.thenCompose(id -> start(() -> write.start(id, patience.until(givenUp))));
        });
        return track(version, () -> givenUp.complete(true), demand.timeout(), () -> inTurn(demand, call));
    }

    /** Starts a put that gets its id later, when its commit begins. It takes its turns through the source. */
    public <T> CompletableFuture<T> upload(UploadSource source, Duration timeout, Call<T> put) {
        return unlessRefused(Demand.EXEMPT, () -> track(source.commit(), source::giveUp, timeout, () -> start(put)));
    }

    private <T> CompletableFuture<T> track(
            CompletableFuture<VersionId> version,
            Runnable giveUp,
            Duration timeout,
            Supplier<CompletableFuture<T>> write) {
        Supplier<KeplerException> ifCutOff = () -> {
            giveUp.run();
            return running.writing(version).get();
        };
        return running.track(new Waiting.Write<>(version, giveUp), completion, timeout, ifCutOff, write);
    }

    private <T> CompletableFuture<T> inTurn(Demand demand, Call<T> call) {
        Call<T> queued = () -> running.budget().calls().inTurn(loop, demand, () -> start(call));
        return start(() -> running.watched(demand.name(), demand.bucket(), demand.key(), queued));
    }

    private <T> CompletableFuture<T> unlessRefused(Demand demand, Supplier<CompletableFuture<T>> call) {
        return refusalOf(demand).map(CompletableFuture::<T>failedFuture).orElseGet(call);
    }

    /** For a blocking call that takes its turn later. During a flood it fails here, where that costs least. */
    public void throwIfRefused(Demand demand) throws KeplerException {
        Optional<? extends KeplerException> refused = refusalOf(demand);
        if (refused.isPresent()) {
            throw refused.get();
        }
    }

    private Optional<? extends KeplerException> refusalOf(Demand demand) {
        return running.budget().calls().refusesAtOnce(loop, demand)
                ? Optional.of(running.watchedRefusal(demand))
                : running.refusal();
    }

    private static <T> CompletableFuture<T> start(Call<T> call) {
        try {
            return call.start();
        } catch (InvalidRequestException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }
}
