package io.keplerfs.jdbc;

import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.text.Escapes;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;

/**
 * Decides for one instance when it sweeps, and reports what has happened. One thread calls {@link #step} again and again. All other
 * methods are thread-safe.
 */
final class SweepSchedule {
    /** Each instance reads the state this often, which keeps its health current. */
    private static final Duration LOOK_EVERY = Duration.ofSeconds(15);

    private static final Duration LOOK_AGAIN_IF_CLAIMED = Duration.ofMillis(250);

    /** One key in the trash starts the pass for all, so further ones may be dropped. */
    private static final int MOST_MISSES = 64;

    private static final int MOST_LOGGED_KEYS = 10;

    private static final System.Logger log = System.getLogger(UploadSweeper.class.getName());

    private final SweepSettings settings;
    private final SweepClock clock;
    private final SweepTurns turns;
    private final Queue<String> misses = new ArrayBlockingQueue<>(MOST_MISSES);
    private volatile Optional<SweepReport> last = Optional.empty();

    // Confined to the thread of the steps. The database may have been restored while the application was down.
    private Optional<Instant> sweepWantedSince;
    private boolean hasJustStarted = true;
    private boolean isFileAwaited;
    private Optional<Instant> failingSince = Optional.empty();
    private String loggedFailure = "";

    SweepSchedule(SweepSettings settings, SweepClock clock) {
        this.settings = settings;
        this.clock = clock;
        this.turns = new SweepTurns(settings, clock);
        this.sweepWantedSince = Optional.of(clock.now());
    }

    Optional<SweepReport> last() {
        return last;
    }

    /** Notes a key that a download has not found. Returns whether the next step has something new to look at. */
    boolean miss(String key) {
        return UploadPath.isPossibleKey(key) && !misses.contains(key) && misses.offer(key);
    }

    /** Does the work that is due, and returns the pause before the next step. */
    Duration step() throws InterruptedException {
        try {
            isFileAwaited |= isAnyMissInTrash();
            SweepTurns.Seen seen = turns.read();
            Optional<Sweep.Kind> due = due(seen.state());
            if (due.isPresent() && run(seen, due.get()).isPresent()) {
                sweepWantedSince = due.get() == Sweep.Kind.RESTORE_PASS ? sweepWantedSince : Optional.empty();
                hasJustStarted = false;
                isFileAwaited = false;
            } else {
                last = seen.state().last();
            }
            failingSince = Optional.empty();
            loggedFailure = "";
            return min(isFileAwaited || hasJustStarted ? Duration.ofSeconds(1) : LOOK_EVERY, settings.after());
        } catch (KeplerException | RuntimeException | VirtualMachineError failure) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            return min(pauseAfter(failure), settings.after());
        }
    }

    private boolean isAnyMissInTrash() throws KeplerException {
        for (String key = misses.poll(); key != null; key = misses.poll()) {
            if (!isFileAwaited
                    && settings.cluster().bucket(settings.path().trash()).exists(key)) {
                return true;
            }
        }
        return false;
    }

    private Optional<Sweep.Kind> due(SweepState state) {
        Instant now = clock.now();
        Optional<Instant> lastBegan = state.last().map(SweepReport::time);
        if (sweepWantedSince
                .filter(start -> lastBegan.filter(start::isBefore).isPresent())
                .isPresent()) {
            sweepWantedSince = Optional.empty();
            hasJustStarted = false;
        }
        if (state.isClaimed(now)) {
            return Optional.empty();
        } else if (state.isSweepDue(settings.after(), now)
                || (sweepWantedSince.isPresent() && state.allowsEarlySweep(now))) {
            return Optional.of(Sweep.Kind.ORDINARY);
        } else if (hasJustStarted || state.isSecondLookDue(now) || (isFileAwaited && state.allowsRestorePass(now))) {
            return Optional.of(Sweep.Kind.RESTORE_PASS);
        }
        return Optional.empty();
    }

    /** A cluster that is still starting is no problem, so a failure counts only when it has lasted for a minute. */
    private Duration pauseAfter(Throwable failure) {
        Instant now = clock.now();
        Instant since = failingSince.orElse(now);
        failingSince = Optional.of(since);
        boolean isLasting = !SweepState.isRecent(since, SweepState.MINUTE, now);
        if (isLasting || !(failure instanceof UnavailableException)) {
            last = Optional.of(SweepReport.failed(now, "no sweep can run: " + failure.getMessage()));
        }
        if (isLasting && !loggedFailure.equals(failure.getClass().getName())) {
            loggedFailure = failure.getClass().getName();
            log.log(Level.WARNING, "no sweep of " + settings.path() + " can run: " + failure);
        }
        return isLasting ? LOOK_EVERY : Duration.ofSeconds(2);
    }

    /** Waits until no other instance is at work, and then sweeps. */
    SweepReport sweepNow(Sweep.Kind kind) throws KeplerException, InterruptedException {
        if (kind == Sweep.Kind.DRY_RUN) {
            return turns.dryRun();
        }
        while (true) {
            SweepTurns.Seen seen = turns.read();
            Optional<SweepReport> report = seen.state().isClaimed(clock.now()) ? Optional.empty() : run(seen, kind);
            if (report.isPresent()) {
                return report.get();
            }
            clock.pause(LOOK_AGAIN_IF_CLAIMED);
        }
    }

    private Optional<SweepReport> run(SweepTurns.Seen seen, Sweep.Kind kind)
            throws KeplerException, InterruptedException {
        Optional<SweepReport> report = turns.run(seen, kind);
        if (report.isPresent()) {
            last = SweepState.of(seen.state().after(kind, report.get()).toNotes())
                    .last();
            log(report.get(), kind);
        }
        return report;
    }

    private void log(SweepReport report, Sweep.Kind kind) {
        String path = settings.path().toString();
        boolean hasChanged = report.trashed() + report.restored() + report.deleted() > 0;
        log.log(
                hasChanged ? Level.INFO : Level.DEBUG,
                kind == Sweep.Kind.RESTORE_PASS
                        ? report.restored() + " files of " + path + " are back from the trash, because rows name them"
                        : "swept " + path + " in " + report.duration().toMillis() + " ms: " + report.summary());
        report.problem().ifPresent(text -> log.log(Level.WARNING, "the sweep of " + path + " is incomplete: " + text));
        if (report.missing() > 0) {
            log.log(
                    Level.WARNING,
                    "rows name " + report.missing() + " files that are neither in " + path + " nor in its trash."
                            + " Restore the files from a backup, as docs/java/uploads.md shows, or correct the rows. The first are "
                            + report.missingKeys().stream()
                                    .limit(MOST_LOGGED_KEYS)
                                    .map(Escapes::visible)
                                    .toList());
        }
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
