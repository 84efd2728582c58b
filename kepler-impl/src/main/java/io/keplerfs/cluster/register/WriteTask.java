package io.keplerfs.cluster.register;

import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.SpaceUse;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * The change that a {@link RegisterWrite} performs.
 *
 * @param goesOnInDoubt whether to apply the change if the owners cannot tell whether the write has happened. The result is
 *     indeterminate otherwise
 * @param deadline on the nanosecond clock of the loop
 * @param combined the tasks that this one stands for, or none. All happen in one accept, or none does
 */
record WriteTask(
        RegisterKey key,
        VersionId write,
        ChangeFunction change,
        Terms terms,
        boolean goesOnInDoubt,
        long deadline,
        List<WriteTask> combined) {
    /** Makes one task of several first attempts. It has the id of the last one, and the latest deadline. */
    static WriteTask combine(List<WriteTask> tasks) {
        WriteTask last = tasks.get(tasks.size() - 1);
        long deadline = tasks.stream()
                .map(WriteTask::deadline)
                .reduce(last.deadline, (one, other) -> one - other > 0 ? one : other);
        return new WriteTask(last.key, last.write, last.change, last.terms, false, deadline, tasks);
    }

    /** Writes that are applied first, in this order. */
    List<WriteTask> earlier() {
        return combined.isEmpty() ? combined : combined.subList(0, combined.size() - 1);
    }

    /** This task for another turn. */
    WriteTask again(boolean inDoubt, boolean withdrawn) {
        Terms next = terms.then(inDoubt, terms.route().withdrawnIf(withdrawn), terms.timeout());
        return new WriteTask(key, write, change, next, goesOnInDoubt, deadline, combined);
    }

    boolean mayHaveBeenSent() {
        return terms.isRetry() || goesOnInDoubt;
    }

    /** Whether another node may get the same write, or may have got it. */
    boolean mayHaveCopies() {
        return mayHaveBeenSent()
                || change.mayBeRepeated()
                || terms.request().isPresent()
                || terms.clientOf(write).isPresent();
    }

    WriteRequest request(long nowMillis) {
        return terms.then(goesOnInDoubt, terms.route(), terms.timeout()).requestOf(write, nowMillis);
    }

    /** The writes that share its accept, in their order. */
    List<WriteTask> all() {
        return combined.isEmpty() ? List.of(this) : combined;
    }

    boolean requireAll() {
        return terms.requireAll();
    }

    BallotWindow window() {
        return combined.isEmpty()
                ? terms.ballots()
                : combined.stream().map(WriteTask::window).reduce(BallotWindow.ANY, BallotWindow::and);
    }

    SpaceUse spaceUse() {
        return any(task -> task.change.spaceUse() == SpaceUse.NEW_CONTENT) ? SpaceUse.NEW_CONTENT : change.spaceUse();
    }

    boolean needsCurrent() {
        return any(task -> task.change.needsCurrent());
    }

    /** Whether no caller waits any more. */
    boolean isGivenUp() {
        return !any(task -> !task.terms.patience().isOver());
    }

    /** Completes with whether every caller still waits. */
    CompletableFuture<Boolean> confirm() {
        CompletableFuture<Boolean> all = terms.patience().confirm();
        for (WriteTask task : earlier()) {
            all = all.thenCombine(task.terms.patience().confirm(), Boolean::logicalAnd);
        }
        return all;
    }

    boolean isBetterElsewhere() {
        return any(task -> task.terms
                .route()
                .rivals()
                .filter(rivals -> rivals.isBetterElsewhere(key))
                .isPresent());
    }

    void metRival() {
        terms.route().rivals().ifPresent(rivals -> rivals.met(key));
        earlier().forEach(WriteTask::metRival);
    }

    boolean any(Predicate<WriteTask> test) {
        return combined.isEmpty() ? test.test(this) : combined.stream().anyMatch(test);
    }

    String describe() {
        return BucketNames.bucketOf(key.bucket()) + "/" + key.key() + " version " + write;
    }
}
