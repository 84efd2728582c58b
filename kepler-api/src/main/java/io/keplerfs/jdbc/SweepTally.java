package io.keplerfs.jdbc;

import io.keplerfs.inner.UploadPath;
import io.keplerfs.jdbc.SweepReport.Count;
import io.keplerfs.text.Escapes;
import io.keplerfs.text.Excerpt;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Counts what one sweep finds and does, for its {@link SweepReport}. Confined to the thread of the sweep. */
final class SweepTally {
    /** Keeps a report below a few megabytes. */
    static final int MOST_KEYS = 1000;

    /** The problem is stored in the notes of the state, and a database may quote a whole query. */
    private static final int LONGEST_PROBLEM = 1000;

    private final Map<Count, Long> counts = new EnumMap<>(Count.class);
    private final Map<Count, List<String>> keys = new EnumMap<>(Count.class);
    private String problem = "";
    private String firstFailure = "";
    private long failures;

    void add(Count what, long amount) {
        counts.merge(what, amount, Long::sum);
    }

    void add(Count what, String key) {
        add(what, 1);
        List<String> listed = keys.computeIfAbsent(what, first -> new ArrayList<>());
        if (listed.size() < MOST_KEYS) {
            listed.add(key);
        }
    }

    /** Notes that the trash has gained a file, or lost it if the sign is -1. */
    void addToTrash(int sign, long sizeBytes) {
        add(Count.TRASH_FILES, sign);
        add(Count.TRASH_BYTES, sign * sizeBytes);
    }

    long count(Count what) {
        return counts.getOrDefault(what, 0L);
    }

    /** Notes why the sweep has stopped, or has left all unused files alone. The first reason counts. */
    void stopBecause(String reason) {
        problem = problem.isEmpty() ? reason : problem;
    }

    /** Notes that one file stays where it is. The sweep goes on with the others. */
    void fail(String what, String key, Exception cause) {
        String shown = Escapes.visible(UploadPath.withoutName(key));
        if (failures++ == 0) {
            firstFailure = what + " (" + shown + "): "
                    + String.valueOf(cause.getMessage()).replace(key, shown);
        }
    }

    long failures() {
        return failures;
    }

    SweepReport report(Instant began, Instant ended) {
        String text = problem.isEmpty() && failures > 0
                ? "the next sweep tries " + failures + " failed files again. The first could not be " + firstFailure
                : problem;
        Duration duration = ended.isAfter(began) ? Duration.between(began, ended) : Duration.ZERO;
        return new SweepReport(
                began, duration, counts, keys, Excerpt.of(UploadPath.withoutName(text), LONGEST_PROBLEM));
    }
}
