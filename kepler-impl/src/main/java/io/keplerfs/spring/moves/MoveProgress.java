package io.keplerfs.spring.moves;

import java.util.LinkedHashMap;
import java.util.Map;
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

    /** Returns whether that is another state. Its reason may change often, and does not count. */
    synchronized boolean become(String next, String why) {
        boolean isNew = !next.equals(state);
        state = next;
        cause = why;
        return isNew;
    }

    synchronized void showRemaining(long rows) {
        remaining = rows;
    }

    synchronized void countMoved() {
        moved++;
        remaining = Math.max(0, remaining - 1);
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

    synchronized void clearFailures() {
        failed = 0;
        problem = "";
    }

    synchronized Map<String, Object> details() {
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("state", cause.isEmpty() ? state : state + ": " + cause);
        if (remaining >= 0) {
            details.put("remaining", remaining);
        }
        details.put("moved", moved);
        details.put("failed", failed);
        if (!problem.isEmpty()) {
            details.put("problem", problem);
        }
        return details;
    }
}
