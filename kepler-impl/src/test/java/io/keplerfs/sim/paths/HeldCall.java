package io.keplerfs.sim.paths;

import io.keplerfs.KeplerException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A call of a new file system that waits before one of its requests, until a {@link ScriptedRace} lets it go on. */
record HeldCall(Site site, CompletableFuture<Boolean> released, CompletableFuture<?> ended) {
    private static final Duration BETWEEN_LOOKS = Duration.ofMillis(10);

    /** Starts the call, and returns when it is about to send its first request with this method of the bucket. */
    static HeldCall before(String method, Round round, Consumer<PathCaller> call) throws KeplerException {
        CompletableFuture<Boolean> reached = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        PathCaller caller = round.healthy(PathCaller::new);
        caller.process.beforeEachRequest(sent -> {
            if (sent.equals(method) && reached.complete(true)) {
                await(round.site, released);
            }
        });
        CompletableFuture<?> ended = round.site.start(() -> {
            call.accept(caller);
            return true;
        });
        await(round.site, CompletableFuture.anyOf(reached, ended));
        if (!reached.isDone()) {
            round.fail("a call of the script has sent no " + method + ": " + round.history.calls());
        }
        return new HeldCall(round.site, released, ended);
    }

    void finish() {
        released.complete(true);
        await(site, ended);
    }

    private static void await(Site site, CompletableFuture<?> event) {
        while (!event.isDone()) {
            site.sleep(BETWEEN_LOOKS);
        }
        event.join();
    }
}
