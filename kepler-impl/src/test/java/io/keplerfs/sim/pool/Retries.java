package io.keplerfs.sim.pool;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.nio.Intercepted.Killed;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Repeats a write under its id, through any node: if its outcome is unknown, if its caller has died with its node, and now and then
 * if it has succeeded, as after a lost answer. A retry must report the outcome of the attempt that took effect.
 */
final class Retries {
    private static final int MOST = 3;
    private static final Set<Kind> WITH_SOURCE = Set.of(Kind.COPY, Kind.JOIN, Kind.MOVE, Kind.RESTORE);

    private final Caller caller;
    private final World world;
    private final Call call;

    interface Attempt<T> {
        /** @param retried the id of the first attempt, or empty for that attempt itself */
        T send(Optional<VersionId> retried) throws IOException;
    }

    Retries(Caller caller, Call call) {
        this.caller = caller;
        this.world = caller.world;
        this.call = call;
    }

    /** @param idOf the id of the write, if its result tells that */
    <T> T untilKnown(Attempt<T> attempt, Function<T, Optional<VersionId>> idOf) throws IOException {
        if (call.kind.isFast()) {
            return attempt.send(Optional.empty());
        }
        T result;
        try {
            result = attempt.send(Optional.empty());
        } catch (IndeterminateException unknown) {
            if (unknown.version().equals(VersionId.NONE)) {
                throw unknown;
            }
            return repeat(attempt, unknown.version());
        } catch (Killed killed) {
            if (call.version == null || world.oneIn(3)) {
                throw killed;
            }
            call.remarks += " (died)";
            return repeat(attempt, call.version);
        }
        Optional<VersionId> id = Optional.ofNullable(call.version).or(() -> idOf.apply(result));
        return id.isPresent() && caller.hasTroubles && world.oneIn(8)
                ? afterLostAnswer(attempt, id.get(), result)
                : result;
    }

    /** A fault that waits for an ack strikes before the retry. A retry that cannot tell the outcome does not undo the ack. */
    private <T> T afterLostAnswer(Attempt<T> attempt, VersionId id, T first) throws IOException {
        caller.pool.plan.acknowledged(call.through);
        try {
            T second = repeat(attempt, id);
            if (call.hasLedger && !Request.outcomeIn(first).equals(Request.outcomeIn(second))) {
                caller.pair.otherAnswers.add("#" + call.number + " got " + first + ", and its retry " + second);
            }
            return second;
        } catch (IndeterminateException unknown) {
            return first;
        } catch (PreconditionFailedException | NotFoundException refused) {
            world.violation("the retry of a write that has happened is refused: " + call + " (" + refused + ")"
                    + caller.pair.history());
            return first;
        }
    }

    /** The later retries may come after the node has started again. */
    private <T> T repeat(Attempt<T> attempt, VersionId id) throws IOException {
        call.version = id;
        for (int number = 1; !Thread.currentThread().isInterrupted() && number <= MOST; number++) {
            world.threads.sleep(world.upTo(number == 1 ? 10 : 2_000));
            call.remarks += " (retried)";
            boolean overlaps = caller.connection.hasRunningRequest();
            caller.connection.failOver();
            try {
                return attempt.send(Optional.of(id));
            } catch (UnavailableException | IndeterminateException unknown) {
                if (caller.pool.isHealthy()) {
                    break;
                }
            } catch (KeplerException refused) {
                // At level 6, one of two requests that run at the same time can miss its source.
                boolean mayStillSucceed = !call.hasLedger
                        && overlaps
                        && WITH_SOURCE.contains(call.kind)
                        && refused instanceof NotFoundException;
                if (!mayStillSucceed && !caller.pair.isDestroyed(caller.pool.plan) && !caller.hasEnded()) {
                    throw refused;
                }
                break;
            }
        }
        throw new IndeterminateException("no retry has told the outcome", id);
    }
}
