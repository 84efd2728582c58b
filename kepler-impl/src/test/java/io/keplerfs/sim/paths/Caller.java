package io.keplerfs.sim.paths;

import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.UnavailableException;
import io.keplerfs.nio.Intercepted;
import io.keplerfs.sim.paths.Call.Outcome;
import io.keplerfs.sim.paths.Call.Result;
import io.keplerfs.sim.paths.DirectoryModel.Rule;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.BiFunction;

/** Records the calls of one process in the history of a round. */
abstract class Caller {
    final Round round;
    final CallerProcess process;
    final SplittableRandom random;

    private final String name;

    /** Returns what a read has found, and else the empty string. */
    interface Action {
        String run() throws IOException;
    }

    interface Change {
        void run() throws IOException;
    }

    Caller(String name, Round round, CallerProcess process, SplittableRandom random) {
        this.name = name;
        this.round = round;
        this.process = process;
        this.random = random;
    }

    /** Does one random thing, which may take several calls. */
    abstract void act() throws IOException;

    Call change(
            Call.Kind kind,
            String file,
            String text,
            BiFunction<DirectoryModel, Call, List<Rule>> rules,
            Change change) {
        return record(kind, file, text, rules, () -> {
            change.run();
            return "";
        });
    }

    Call record(
            Call.Kind kind,
            String file,
            String text,
            BiFunction<DirectoryModel, Call, List<Rule>> rules,
            Action action) {
        process.beginCall();
        int faults = process.faults();
        boolean wasKilled = process.isKilled();
        Call call = round.history.begin(name, kind, file, text, rules);
        Result result = Result.of(Outcome.UNKNOWN);
        try {
            result = new Result(Outcome.OK, action.run());
        } catch (IOException | UncheckedIOException | DirectoryIteratorException thrown) {
            Throwable failure = thrown instanceof IOException ? thrown : Objects.requireNonNull(thrown.getCause());
            call.failure = "(" + failure + ")";
            result = Result.of(outcomeOf(kind, failure, process.hadFaultSince(faults)));
        } catch (Intercepted.Killed killed) {
            call.failure = "(killed)";
            result = Result.of(wasKilled ? Outcome.REFUSED : Outcome.UNKNOWN);
        }
        round.history.end(call, result);
        call.mayArriveLate = round.site.isFaulty();
        call.isTroubled = process.hadFaultSince(faults);
        round.site.note("path " + result.outcome(), call);
        return call;
    }

    /** A failure that neither the model, a fault nor the quota explains is a violation. */
    private Outcome outcomeOf(Call.Kind kind, Throwable failure, boolean hadFault) {
        if (failure instanceof NoSuchFileException) {
            return Outcome.MISSING;
        } else if (failure instanceof FileAlreadyExistsException) {
            return Outcome.EXISTS;
        } else if (failure instanceof DirectoryNotEmptyException) {
            return Outcome.NOT_EMPTY;
        } else if (failure instanceof AtomicMoveNotSupportedException) {
            return Outcome.NOT_SUPPORTED;
        } else if (failure instanceof FileSystemException) {
            boolean isHalfDone = failure.getCause() instanceof IndeterminateException
                    || failure.getCause() instanceof UnavailableException;
            return isHalfDone && hadFault ? Outcome.UNKNOWN : Outcome.CONFLICT;
        } else if (failure instanceof IndeterminateException && (hadFault || isOverwrittenCopy(kind, failure))) {
            return Outcome.UNKNOWN;
        } else if (failure instanceof UnavailableException) {
            return hadFault || round.hasQuota ? Outcome.REFUSED : Outcome.UNAVAILABLE;
        } else if (failure instanceof ForbiddenException forbidden && forbidden.isQuotaExceeded() && round.hasQuota) {
            return Outcome.REFUSED;
        } else if (failure instanceof CorruptFileException && round.site.isFaulty()) {
            return Outcome.REFUSED;
        }
        round.fail("a call has failed with " + failure);
        return Outcome.UNKNOWN;
    }

    /** Another caller has made the copy of a move, and a put without a condition has replaced it before the mover has looked. */
    private static boolean isOverwrittenCopy(Call.Kind kind, Throwable failure) {
        return kind == Call.Kind.MOVES && String.valueOf(failure.getMessage()).contains("accepted and overwritten");
    }

    /** Waits between two calls, mostly for about as long as a call takes. */
    void think() {
        pause(Duration.ofMillis(random.nextInt(1 << random.nextInt(10))));
    }

    void pause(Duration time) {
        try {
            process.beginCall();
            process.pause(time);
        } catch (Intercepted.Killed inTimer) {
            // Its next call fails too.
        }
    }

    <T> T anyOf(List<T> some) {
        return some.get(random.nextInt(some.size()));
    }
}
