package io.keplerfs.cli.admin;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.RepairJob;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Waits until all copies are made: every member answers, the view has settled, and no member reports a missing copy for
 * {@value #QUIET_POLLS} seconds. A node needs some seconds after its start or a new view to find missing copies.
 */
final class RepairWait {
    /** Consecutive polls that must find no missing copy. */
    static final int QUIET_POLLS = 10;
    /** Consecutive polls without an answer of some member until the wait fails. A restart takes less time. */
    static final int SILENT_POLLS = 60;

    private final ClusterRepair repair;
    private final ClusterViews views;
    private final Consumer<String> note;
    private final Pause pause;
    private Optional<String> lastNote = Optional.empty();
    private long quietEpoch;
    private int quietPolls;
    private int silentPolls;

    /** Waits a second between two polls. */
    @FunctionalInterface
    interface Pause {
        void pass() throws IOException;
    }

    /** @param note receives a line when the progress has changed */
    RepairWait(ClusterRepair repair, ClusterViews views, Consumer<String> note, Pause pause) {
        this.repair = repair;
        this.views = views;
        this.note = note;
        this.pause = pause;
    }

    /**
     * Returns the last report.
     *
     * @throws InvalidRequestException if copies are paused, because the wait would never end
     * @throws UnavailableException if a member does not answer for a minute
     */
    RepairReport untilDone() throws IOException {
        while (true) {
            RepairReport now = repair.status();
            ViewStatus view = views.status();
            Optional<String> reason = reason(now, view);
            quietPolls = reason.isPresent() ? 0 : view.epoch() == quietEpoch ? quietPolls + 1 : 1;
            quietEpoch = view.epoch();
            if (quietPolls > QUIET_POLLS) {
                return now;
            }
            noteChange(reason.orElse("repair: no copy is missing. Checking again for " + QUIET_POLLS + " s"));
            failIfEndless(now, view);
            pause.pass();
        }
    }

    /** Returns why the repair has not finished. */
    private static Optional<String> reason(RepairReport now, ViewStatus view) {
        Optional<String> copies = RepairText.line(now);
        if (copies.isPresent()) {
            return copies;
        } else if (!now.silent().isEmpty()) {
            return Optional.of("repair: waiting for an answer from " + RepairText.labels(now.silent(), view));
        }
        return view.settled() ? Optional.empty() : Optional.of("repair: ownership is moving to view " + view.epoch());
    }

    private void noteChange(String line) {
        if (!lastNote.equals(Optional.of(line))) {
            note.accept(line);
            lastNote = Optional.of(line);
        }
    }

    private void failIfEndless(RepairReport report, ViewStatus view) throws IOException {
        for (RepairStatus node : report.nodes()) {
            boolean paused = node.job(RepairJob.QUEUE)
                    .filter(job -> job.state() == JobProgress.State.PAUSED)
                    .isPresent();
            if (paused && node.copiesLeft() > 0) {
                throw new InvalidRequestException(
                        "copies are paused on " + node.label() + ". Continue with 'kepler repair resume queue'");
            }
        }
        silentPolls = report.silent().isEmpty() ? 0 : silentPolls + 1;
        if (silentPolls >= SILENT_POLLS) {
            throw new UnavailableException(
                    "no answer from " + RepairText.labels(report.silent(), view) + " for " + SILENT_POLLS
                            + " s. They may know of missing copies. Start them, with an empty directory if a disk is lost, or evict them");
        }
    }
}
