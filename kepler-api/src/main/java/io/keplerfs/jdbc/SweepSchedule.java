package io.keplerfs.jdbc;

import io.keplerfs.Bucket;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.TrashBucket;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.text.Escapes;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/**
 * Decides for one instance when it sweeps, and reports what has happened. One thread calls {@link #step} again and again. All other
 * methods are thread-safe.
 */
final class SweepSchedule {
    /** Each instance reads the state this often, which keeps its health current. */
    private static final Duration LOOK_EVERY = Duration.ofSeconds(15);

    /** An older count of the open erasures, as during a long sweep or an outage, is no all-clear. */
    private static final Duration COUNT_LASTS = LOOK_EVERY.multipliedBy(3);

    private static final Duration LOOK_AGAIN_IF_CLAIMED = Duration.ofMillis(250);

    /** One key in the trash starts the pass for all, so further ones may be dropped. */
    private static final int MOST_MISSES = 64;

    /** Links to removed files must not take all threads of a web server. Further downloads do not wait. */
    private static final int MOST_WAITING_DOWNLOADS = 16;

    /** Limits the memory. The readings have found the keys of most rows anyway. */
    private static final int MOST_NOTED_ROWS = 100_000;

    private static final int MOST_LOGGED_KEYS = 10;

    private static final System.Logger log = System.getLogger(UploadSweeper.class.getName());

    private final SweepSettings settings;
    private final SweepClock clock;
    private final SweepTurns turns;
    private final OpenErasures erasures;
    private final Queue<String> misses = new ArrayBlockingQueue<>(MOST_MISSES);
    private final Set<String> notedRows = ConcurrentHashMap.newKeySet();
    private final Semaphore waitingDownloads = new Semaphore(MOST_WAITING_DOWNLOADS);
    private volatile Optional<SweepReport> last = Optional.empty();

    /** When a step has last counted the open erasures. Empty before the first step. */
    private volatile Optional<Instant> countedAt = Optional.empty();

    /** This instance wants readings until one has begun after this time. */
    private volatile Instant readingWantedAfter = SweepState.NEVER;

    // Confined to the thread of the steps. The database may have been restored while the application was down.
    private Optional<Instant> sweepWantedSince;
    private boolean hasJustStarted = true;
    private Optional<Instant> markedAt = Optional.empty();

    private Duration untilNextMark = Duration.ZERO;
    private boolean isFileAwaited;
    private List<ErasureOrder> triedOrders = List.of();
    private Optional<Instant> failingSince = Optional.empty();
    private String loggedFailure = "";

    SweepSchedule(SweepSettings settings, SweepClock clock) {
        this.settings = settings;
        this.clock = clock;
        this.turns = new SweepTurns(settings, clock);
        this.erasures = new OpenErasures(settings, clock);
        this.sweepWantedSince = Optional.of(clock.now());
    }

    Optional<SweepReport> last() {
        boolean isUnknown = countedAt
                .filter(time -> !SweepState.isRecent(time, COUNT_LASTS, clock.now()))
                .isPresent();
        return last.map(report -> report.withOpenErasures(Math.max(erasures.count(), isUnknown ? 1 : 0)));
    }

    /** Notes a key that a download has not found. Returns whether the next step has something new to look at. */
    boolean miss(String key) {
        return UploadPath.isPossibleKey(key) && !misses.contains(key) && misses.offer(key);
    }

    /** The row of a new file may take a while, so the wish lasts for a minute. */
    void requestReading() {
        readingWantedAfter = clock.now().plus(SweepState.MINUTE);
    }

    /** The next step finds the order once it is committed. */
    SweptPath.Erasure orderErasure(String keyOrFolder) throws KeplerException {
        return erasures.order(keyOrFolder);
    }

    /** The reading that follows merges the pieces of such calls. */
    void addToLedger(Collection<String> keys) throws KeplerException {
        TrashBucket.prepare(settings.cluster(), settings.path());
        StoredKeys.ledger(settings).add(KeysInUse.of(keys));
        requestReading();
    }

    /** The next step adds the key to the ledger, so that a delete costs no write of its own. */
    void noteRow(String key) {
        if (notedRows.size() < MOST_NOTED_ROWS) {
            notedRows.add(key);
        }
    }

    /** A ledger would make a cluster without the files of the rows pass for their home. After a failure, the keys wait for the next call. */
    void storeNotedRows() {
        List<String> keys = List.copyOf(notedRows);
        try {
            if (!keys.isEmpty() && new PathHome(settings).isHome()) {
                addToLedger(keys);
            }
            keys.forEach(notedRows::remove);
        } catch (KeplerException | IllegalStateException failure) {
            log.log(Level.DEBUG, "the ledger of " + settings.path() + " lacks the keys of deleted rows: " + failure);
        }
    }

    /**
     * Asks for a restore pass if the key is in the trash, and waits for it if it can begin in time. Returns whether the file exists then.
     *
     * @param wakeUp makes the next step begin
     * @throws UnavailableException if no pass has begun and ended since this call, or if the last attempt has failed. An earlier pass
     *     cannot know of a row that has returned since
     */
    boolean awaitReturn(String key, Duration timeout, Runnable wakeUp) throws KeplerException, InterruptedException {
        if (!UploadPath.isPossibleKey(key)) {
            return false;
        }
        Instant asked = clock.now();
        Bucket files = settings.cluster().bucket(settings.path().bucket());
        if (isInTrash(key)) {
            if (miss(key)) {
                wakeUp.run();
            }
            if (!timeout.isZero() && waitingDownloads.tryAcquire()) {
                try {
                    while (!files.exists(key) && expectsPass(turns.read().state(), asked, asked.plus(timeout))) {
                        clock.pause(LOOK_AGAIN_IF_CLAIMED);
                    }
                } finally {
                    waitingDownloads.release();
                }
            }
            SweepState state = turns.read().state();
            boolean isOpen = state.reading().isInDoubt() || !state.hasPassedSince(asked);
            if (isOpen && !files.exists(key)) {
                throw new UnavailableException(
                        "the file is in the trash, and no sweep has told yet whether a row names it. Try again");
            }
        }
        return files.exists(key);
    }

    private boolean expectsPass(SweepState state, Instant asked, Instant deadline) {
        return !state.hasPassedSince(asked)
                && state.allowsRestorePass(deadline)
                && clock.now().isBefore(deadline);
    }

    /** A client that may not see the trash cannot sweep either, and its health says so. */
    private boolean isInTrash(String key) throws KeplerException {
        try {
            return settings.cluster()
                    .bucket(settings.path().trash())
                    .find(key)
                    .filter(entry -> !UploadTrash.isSuperseded(entry))
                    .isPresent();
        } catch (NotFoundException | ForbiddenException noTrash) {
            return false;
        }
    }

    /** Does the work that is due, and returns the pause before the next step. */
    Duration step() throws InterruptedException {
        try {
            countedAt = countedAt.or(() -> Optional.of(SweepState.NEVER));
            noteMissesInTrash();
            storeNotedRows();
            SweepTurns.Seen seen = turns.read();
            markDatabase();
            List<ErasureOrder> dueOrders = erasures.refresh().stream()
                    .filter(order -> order.isDue(settings.after(), clock.now()))
                    .toList();
            countedAt = Optional.of(clock.now());
            boolean isErasureAwaited = !Set.copyOf(triedOrders).containsAll(dueOrders);
            Optional<Sweep.Kind> due = due(seen.state(), isErasureAwaited);
            if (due.isPresent() && run(seen, due.get()).isPresent()) {
                sweepWantedSince = due.get().isWholeSweep() ? Optional.empty() : sweepWantedSince;
                hasJustStarted = false;
                // The sweeps go on with an order that has failed, or that waits for a hold.
                triedOrders = due.get().looksAtFiles() ? dueOrders : triedOrders;
                isFileAwaited &= due.get() == Sweep.Kind.READING;
            } else {
                last = seen.state().last();
            }
            failingSince = Optional.empty();
            loggedFailure = "";
            return min(
                    isFileAwaited || hasJustStarted || isErasureAwaited ? Duration.ofSeconds(1) : LOOK_EVERY,
                    settings.after());
        } catch (KeplerException | RuntimeException | VirtualMachineError failure) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            return min(pauseAfter(failure), settings.after());
        }
    }

    /** The start has just asked the database for its name. */
    private void markDatabase() {
        PathDatabases databases = new PathDatabases(settings);
        if (markedAt.filter(time -> SweepState.isRecent(time, untilNextMark, clock.now()))
                .isPresent()) {
            return;
        }
        boolean isMarked = markedAt.isEmpty() ? databases.mark() : databases.renew();
        untilNextMark = isMarked ? databases.period() : SweepState.MINUTE;
        markedAt = Optional.of(clock.now());
    }

    private void noteMissesInTrash() throws KeplerException {
        List<String> inTrash = new ArrayList<>();
        for (int looked = 0; looked < MOST_MISSES && !misses.isEmpty(); looked++) {
            String key = misses.remove();
            if (isInTrash(key)) {
                inTrash.add(key);
                isFileAwaited = true;
            }
        }
        try {
            StoredKeys.askedFor(settings).add(KeysInUse.of(inTrash));
        } catch (KeplerException failure) {
            log.log(Level.DEBUG, "the report of " + settings.path() + " will lack a download: " + failure);
        }
    }

    private Optional<Sweep.Kind> due(SweepState state, boolean isErasureAwaited) {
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
        } else if (isErasureAwaited && state.allowsErasure(now)) {
            return Optional.of(Sweep.Kind.ERASURE);
        } else if (hasJustStarted || state.isSecondLookDue(now) || (isFileAwaited && state.allowsRestorePass(now))) {
            return Optional.of(Sweep.Kind.RESTORE_PASS);
        } else if (state.reading().learnedAt().isBefore(readingWantedAfter)
                && state.reading().allowsNext(now)) {
            return Optional.of(Sweep.Kind.READING);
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
            if (failure instanceof UnavailableException) {
                // The cluster reports an outage itself, and a restore is no failure.
                log.log(
                        Level.INFO,
                        "the sweeps of " + settings.path() + " wait for the cluster: " + failure.getMessage());
            } else {
                log.log(Level.WARNING, "no sweep of " + settings.path() + " can run: " + failure);
            }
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
            if (kind.looksAtFiles() && erasures.count() + report.get().openErasures() > 0) {
                countErasures();
            }
        }
        return report;
    }

    private void countErasures() {
        try {
            var unused = erasures.refresh();
        } catch (KeplerException failure) {
            log.log(Level.DEBUG, "the next step counts the open erasures of " + settings.path() + ": " + failure);
        }
    }

    private void log(SweepReport report, Sweep.Kind kind) {
        String path = settings.path().toString();
        if (kind == Sweep.Kind.READING) { // The next sweep warns of a lasting problem.
            log.log(
                    Level.DEBUG,
                    "a reading of the keys of " + path + " has ended: "
                            + report.problem().orElse("no problem"));
            return;
        }
        boolean hasChanged = report.trashed() + report.restored() + report.deleted() + report.erased() > 0;
        log.log(
                hasChanged ? Level.INFO : Level.DEBUG,
                !kind.isWholeSweep()
                        ? report.restored() + " files of " + path
                                + " are back from the trash, because rows name them, and " + report.erased()
                                + " are erased"
                        : "swept " + path + " in " + report.duration().toMillis() + " ms: " + report.summary());
        report.problem().ifPresent(text -> log.log(Level.WARNING, "the sweep of " + path + " is incomplete: " + text));
        if (report.missing() > 0) {
            log.log(
                    Level.WARNING,
                    "rows name " + report.missing() + " files that are neither in " + path + " nor in its trash."
                            + " Restore the files from a backup, as docs/java/uploads.md shows, or correct the rows. The first are "
                            + firstOf(report.missingKeys()));
        }
        if (report.unclaimed() > 0 && kind.isWholeSweep()) {
            log.log(
                    Level.WARNING,
                    report.unclaimed() + " files of " + path
                            + " stay although no row names them, because the query has never returned"
                            + " their keys. If it lacks a table, add that. Otherwise confirm a sweep, as docs/java/uploads.md shows."
                            + " The first are " + firstOf(report.unclaimedKeys()));
        }
        if (report.held() > 0) {
            log.log(
                    Level.WARNING,
                    "holds keep " + report.held() + " files of " + path + " from their erasure. The first are "
                            + firstOf(report.heldKeys()));
        }
        if (report.spared() > 0) {
            log.log(
                    Level.WARNING,
                    "erasures have spared " + report.spared() + " files of " + path
                            + " because rows named them, and stay open. A soft delete leaves its row, so delete those rows for good or clear"
                            + " their keys, and call erase again. If the files must stay, withdraw the order, as docs/java/uploads.md shows."
                            + " The first are "
                            + firstOf(report.sparedKeys()));
        }
        if (!report.unconfirmedErasures().isEmpty()) {
            log.log(
                    Level.WARNING,
                    report.unconfirmedErasures().size() + " erasures in " + path
                            + " delete nothing, because nobody has noted their commit, or the query, the path or the database has changed, or the bucket was restored."
                            + " Repeat those that are wanted, and withdraw those of another environment, as docs/java/uploads.md shows. The first are "
                            + firstOf(report.unconfirmedErasures()));
        }
        if (report.askedFor() > 0 && kind.isWholeSweep()) {
            log.log(
                    Level.WARNING,
                    "downloads have asked for " + report.askedFor() + " files in the trash of " + path
                            + ". If rows name them, extend the query before the files expire. The first are "
                            + firstOf(report.askedForKeys()));
        }
    }

    private static List<String> firstOf(List<String> keys) {
        return keys.stream()
                .limit(MOST_LOGGED_KEYS)
                .map(UploadPath::withoutName)
                .map(Escapes::visible)
                .toList();
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
