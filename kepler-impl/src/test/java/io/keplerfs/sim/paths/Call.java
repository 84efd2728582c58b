package io.keplerfs.sim.paths;

import io.keplerfs.history.Operation;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** One call in a {@link PathHistory}, with its result. Times count the events of the history. */
final class Call {
    /** What other rules of the model need to know about a call. */
    enum Kind {
        /** An open with {@code CREATE_NEW}, or the close that ends its reservation. */
        RESERVES,
        READS,
        LOCKS,
        DELETES,
        MOVES,
        /** May remove a directory. */
        REMOVES_DIRECTORY,
        /** Deletes one of the keys that file systems keep for themselves. */
        SWEEPS,
        OTHER
    }

    enum Outcome {
        OK,
        MISSING,
        EXISTS,
        NOT_EMPTY,
        NOT_SUPPORTED,
        /** Any other {@code FileSystemException}. */
        CONFLICT,
        /** An {@code UnavailableException} that no fault explains. */
        UNAVAILABLE,
        /** A fault or the quota has stopped the call, which has changed nothing. */
        REFUSED,
        /** The call may have taken effect, or may still do so. */
        UNKNOWN
    }

    /** @param value what a read has returned */
    record Result(Outcome outcome, String value) {
        static Result of(Outcome outcome) {
            return new Result(outcome, "");
        }
    }

    final int number;
    final String caller;
    final Kind kind;
    final String name;
    final String text;
    final long called;
    /** Gives the rules for this call. It runs when the history is complete. */
    final BiFunction<DirectoryModel, Call, List<DirectoryModel.Rule>> rules;

    long returned = Operation.NEVER;
    Result result = Result.of(Outcome.UNKNOWN);
    String failure = "";
    /** The new name, if this call moves a file. */
    @Nullable
    String target;
    /** Whether a request of it may still be on its way. One that {@link CallerProcess} has lost is not. */
    boolean mayArriveLate;
    /** Of a call that takes a lock or a reservation: the call that gives it up, once that has begun. */
    @Nullable
    Call release;
    /** Of such a call: whether its process had a fault before it gave that up. Its lease may have ended, or be left behind. */
    boolean isTroubled;

    Call(
            int number,
            String caller,
            Kind kind,
            String name,
            String text,
            long called,
            BiFunction<DirectoryModel, Call, List<DirectoryModel.Rule>> rules) {
        this.number = number;
        this.caller = caller;
        this.kind = kind;
        this.name = name;
        this.text = text;
        this.called = called;
        this.rules = rules;
    }

    boolean is(Outcome outcome) {
        return result.outcome() == outcome;
    }

    /** The time after which it has no effect any more. */
    long end() {
        return is(Outcome.UNKNOWN) && (mayArriveLate || kind == Kind.MOVES) ? Operation.NEVER : returned;
    }

    /** Whether another call may have changed the target of this move while it ran. */
    boolean sharesTargetWith(Call other) {
        return target != null
                && !equals(other)
                && other.kind != Kind.READS
                && overlaps(other)
                && (target.equals(other.name) || target.equals(other.target));
    }

    boolean overlaps(Call other) {
        return called < other.end() && other.called < end();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other;
    }

    /** The same in each run, so that the search takes the same way. */
    @Override
    public int hashCode() {
        return number;
    }

    @Override
    public String toString() {
        return "#%d [%d, %d] %s: %s -> %s %s%s%s"
                .formatted(
                        number,
                        called,
                        returned,
                        caller,
                        text,
                        result.outcome(),
                        result.value(),
                        failure,
                        isTroubled ? " (troubled)" : "")
                .replaceAll("\\.{4,}+", "...");
    }
}
