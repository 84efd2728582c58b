package io.keplerfs.spring.moves;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.springframework.core.NestedExceptionUtils;

/** What health shows of a move on this instance. It has nothing from the rows, because anybody may be able to read it. Thread-safe. */
final class MoveProgress {
    // Guarded by this.
    private String state = "starting";
    private String cause = "";
    private String problem = "";
    private long remaining = -1;
    private long moved;
    private long failed;
    private long conflicts;
    private Optional<Instant> checkedAt = Optional.empty();

    /** Returns whether that is another state. Its reason may change often, and does not count. */
    synchronized boolean become(String next, String why) {
        boolean isNew = !next.equals(state);
        state = next;
        cause = why;
        return isNew;
    }

    /** A move that is done stays so while it only checks the rows again. */
    synchronized boolean isDone() {
        return checkedAt.isPresent();
    }

    /** @param began when the last pass began, if that has found each row right */
    synchronized void showChecked(Optional<Instant> began) {
        checkedAt = began;
        remaining = isDone() ? 0 : remaining;
    }

    synchronized void beginPass(long rows) {
        remaining = isDone() ? 0 : rows;
    }

    synchronized void countSettled() {
        remaining = Math.max(0, remaining - 1);
    }

    synchronized void countMoved() {
        moved++;
    }

    synchronized long moved() {
        return moved;
    }

    synchronized void showFailures(long count, Exception last) {
        failed = count;
        problem = "a row has failed with "
                + NestedExceptionUtils.getMostSpecificCause(last).getClass().getSimpleName()
                + ". The log of this instance names the first ones";
    }

    synchronized void endPass(long failedRows, long rowsInConflict) {
        failed = failedRows;
        conflicts = rowsInConflict;
        if (failed == 0) {
            problem = conflicts == 0 ? "" : "the log of this instance names the first conflicts";
        }
    }

    synchronized Map<String, Object> details() {
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("state", cause.isEmpty() ? state : state + ": " + cause);
        if (remaining >= 0) {
            details.put("remaining", remaining);
        }
        details.put("moved", moved);
        details.put("failed", failed);
        details.put("conflicts", conflicts);
        checkedAt.ifPresent(time -> details.put("checkedAt", time.toString()));
        if (!problem.isEmpty()) {
            details.put("problem", problem);
        }
        return details;
    }
}
