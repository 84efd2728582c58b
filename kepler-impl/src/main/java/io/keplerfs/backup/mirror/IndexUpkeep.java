package io.keplerfs.backup.mirror;

import io.keplerfs.backup.index.Coverage;
import io.keplerfs.backup.index.IndexException;
import io.keplerfs.backup.index.IndexLine;
import io.keplerfs.backup.index.IndexObjects;
import io.keplerfs.backup.index.IndexWriter;
import io.keplerfs.backup.site.SiteIndexObjects;
import io.keplerfs.follow.feed.Delivery;
import io.keplerfs.follow.targets.TargetLink;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the index at a site in step with the cursor of its follower. It outlives a delivery that fails, with the lines that are not
 * written yet. Only {@link #add}, {@link #announceDeletes} and {@link #requestProof} run on several threads.
 *
 * <p>The note beside the cursor names the write of the index that has all changes before that cursor. If there is none, or the site
 * has lost it, the index begins anew. A pass over all files then fills it, or else a comparison that names every key. Files go on
 * being delivered whatever becomes of the index.
 */
public final class IndexUpkeep {
    private static final Duration HOURLY = Duration.ofHours(1);

    /** Another node writes its head some time after it has taken its step, so one audit may come too early. */
    private static final Duration SECOND_AUDIT_AFTER = Duration.ofMinutes(1);

    /** While the site refuses the index, more lines are given up. */
    private static final int MOST_UNWRITTEN_LINES = 20_000;

    /** Tells the next holder of the lease that lines are lost. */
    private static final String UNWRITTEN = "unwritten";

    private static final Logger log = LoggerFactory.getLogger(IndexUpkeep.class);

    /** How the index comes by the files that do not change. */
    private enum Filling {
        PASS,
        /** A comparison begins as soon as the site takes the index. */
        WAITING,
        COMPARISON,
        DONE
    }

    /** What a delivery lends for one call. */
    record Means(IndexObjects objects, ClaimGuard guard, boolean keepsDeleted) {}

    private record Note(String id, long serial, Filling filling) {
        private static final Pattern TEXT = Pattern.compile("(\\w+) ([0-9]{1,18}) (PASS|COMPARISON|DONE)");

        static Optional<Note> parse(String text) {
            Matcher fields = TEXT.matcher(text);
            return fields.matches()
                    ? Optional.of(new Note(
                            fields.group(1), Long.parseLong(fields.group(2)), Filling.valueOf(fields.group(3))))
                    : Optional.empty();
        }

        String toText() {
            return id + " " + serial + " " + filling;
        }
    }

    private final Delivery.Position position;
    private final TargetLink link;
    private final IndexWriter writer = new IndexWriter();
    private Filling filling = Filling.WAITING;
    private boolean isLoaded;
    private boolean isStarted;
    private volatile String problem = "";
    private int failuresInARow;
    private long retryAtNanos;
    private volatile long commitAtNanos;
    private long auditAtNanos;
    private boolean needsSecondAudit;

    /** Copies with a later step may lack their line, because they were written for writers and not for the feed. */
    private long lastKnownStep = Long.MAX_VALUE;

    public IndexUpkeep(Delivery.Position position, TargetLink link) {
        this.position = position;
        this.link = link;
        this.retryAtNanos = link.clock().nanoTime();
        this.commitAtNanos = retryAtNanos;
        this.auditAtNanos = retryAtNanos;
    }

    /** The note of a follower that continues this whole index. */
    public static String noteOfWhole(String id, long serial) {
        return new Note(id, serial, Filling.DONE).toText();
    }

    /** Runs before a page is read. It fails if the site is down. */
    void begin(Means means) throws IOException {
        // The last delivery may have failed because another node wrote here. After a merge, two nodes hold the lease
        // for a moment.
        auditAtNanos = link.clock().nanoTime();
        if (!isLoaded) {
            try {
                writer.load(means.objects);
                isLoaded = true;
                isStarted = false;
            } catch (IndexException failure) {
                if (failure.getCause() instanceof IOException cause && !SiteIndexObjects.isRefusal(cause)) {
                    throw cause;
                }
                fail(failure);
            }
        }
        if (!isStarted || position.note().isEmpty()) {
            Optional<Note> kept = Note.parse(position.note())
                    .filter(note -> note.id.equals(writer.id()) && note.serial <= writer.serial());
            kept.ifPresentOrElse(note -> filling = note.filling, this::restart);
            isStarted = true;
        }
    }

    private void restart() {
        writer.restart(HexFormat.of().toHexDigits(link.random().nextLong()));
        filling = position.isAtStart() ? Filling.PASS : Filling.WAITING;
        position.note(UNWRITTEN);
        if (position.isAtStart()) {
            // A page that is half delivered must come again.
            position.compareAgain();
        }
    }

    /** Runs after the guard has taken the step for a page, while the stored state may still be that before the page. */
    void beforeChanges(Means means) throws IOException {
        if (writer.needsNumber()) {
            position.confirm();
            writer.useNumber(means.guard.mark().step());
        }
    }

    void add(IndexLine line) {
        writer.add(line);
    }

    void setLastKnownStep(long step) {
        lastKnownStep = step;
    }

    void lowerLastKnownStep(long step) {
        lastKnownStep = Math.min(lastKnownStep, step);
    }

    /**
     * Without this, a cluster that is lost between a delete and the next commit would leave a backup that seems to lack the file.
     *
     * @param insists whether the delete fails with an outage of the index
     */
    void announceDeletes(Means means, List<String> keys, boolean insists) throws IOException {
        if (writer.hasWholeHead() && (insists || problem.isEmpty())) {
            try {
                writer.announceDeletes(means.objects, keys, () -> link.clock().pauseCall(Duration.ofMillis(5)));
            } catch (IndexException failure) {
                if (insists
                        && !(failure.getCause() instanceof IOException cause && SiteIndexObjects.isRefusal(cause))) {
                    throw failure;
                }
                log.debug(
                        "target {} gets a delete before its index",
                        link.target().name(),
                        failure);
            }
        }
    }

    /**
     * Asks for a commit that lets a restore refuse each other copy of this key up to this step. Returns true if the target has that, or
     * if it takes no whole index at present.
     */
    boolean requestProof(String key, long step) {
        if (!isWhole()
                || !problem.isEmpty()
                || (!writer.hasUnwritten(key) && writer.coverage().step() >= step)) {
            return true;
        }
        commitAtNanos = link.clock().nanoTime();
        return false;
    }

    /** Whether a comparison must name the keys that are in order too. */
    boolean needsAllKeys() {
        return filling == Filling.COMPARISON;
    }

    boolean isWhole() {
        return writer.coverage().isWhole();
    }

    /** Empty if the last attempt has succeeded. */
    String problem() {
        return problem;
    }

    /** Must run before a position is stored whose lines are only in memory. An empty note stays, because it makes the index begin anew. */
    void noteUnwrittenLines() {
        if (writer.unwrittenLines() > 0 && !position.note().isEmpty()) {
            position.note(UNWRITTEN);
        }
    }

    /** Runs after a page, and writes its lines. */
    void afterChanges(Means means, boolean hasPassedAllFiles) throws IOException {
        if (!isStarted
                || position.note().isEmpty()
                || (!isLoaded && link.clock().isDue(retryAtNanos))) {
            begin(means);
        }
        noteUnwrittenLines();
        try {
            if (isLoaded && link.clock().isDue(retryAtNanos)) {
                update(means, hasPassedAllFiles);
                problem = "";
                failuresInARow = 0;
            }
        } catch (IndexException failure) {
            fail(failure);
            if (failure.isLoss()) {
                log.warn(
                        "the index at target {} is made anew: {}", link.target().name(), failure.getMessage());
                restart();
            }
        }
        if (writer.unwrittenLines() > MOST_UNWRITTEN_LINES) {
            restart();
        }
    }

    private void fail(IndexException failure) {
        problem = "files are copied, but the index that proves the backup complete is out of date: "
                + failure.getMessage();
        retryAtNanos = link.clock().after(Delivery.RETRIES.after(++failuresInARow));
    }

    private void update(Means means, boolean hasPassedAllFiles) throws IOException {
        if (hasPassedAllFiles && (filling == Filling.PASS || (needsAllKeys() && !position.isComparing()))) {
            filling = Filling.DONE;
        }
        if (writer.unwrittenLines() > 0
                || writer.serial() == 0
                || isWhole() != (filling == Filling.DONE)
                || lagsBehindWriters(means)
                || link.clock().isDue(commitAtNanos)) {
            commit(means);
        }
        writer.compact(means.objects);
        if (means.guard.pollOtherWriter()) {
            // After a merge, two nodes hold the lease for a moment. The head of the other one may hide this one.
            auditAtNanos = link.clock().nanoTime();
            needsSecondAudit = true;
        }
        if (link.clock().isDue(auditAtNanos)) {
            sweep(means);
            auditAtNanos = link.clock().after(needsSecondAudit ? SECOND_AUDIT_AFTER : HOURLY);
            needsSecondAudit = false;
        } else if (writer.hasGarbage()) {
            sweep(means);
        }
    }

    /** The commit of a page stays below the steps of its writers. Until another follows, a restore would accept their late requests. */
    private boolean lagsBehindWriters(Means means) {
        return position.isCaughtUp()
                && means.guard.lastStep().filter(step -> lastKnownStep < step).isPresent()
                && writer.coverage().step() < lastKnownStep;
    }

    /** A quiet mirror writes too, since the age of the index is the age of the backup. */
    private void commit(Means means) throws IOException {
        if (writer.needsNumber()) {
            means.guard.advance();
            beforeChanges(means);
        }
        Coverage before = writer.coverage();
        writer.commit(
                means.objects,
                new Coverage(
                        filling == Filling.DONE,
                        position.completeMillis().orElse(0L),
                        position.isCaughtUp()
                                ? means.guard
                                        .lastStep()
                                        .map(step -> Math.min(step, lastKnownStep))
                                        .orElse(before.step())
                                : before.step(),
                        means.keepsDeleted));
        commitAtNanos = link.clock().after(HOURLY);
        if (filling == Filling.WAITING) {
            filling = Filling.COMPARISON;
            position.compareAgain();
        }
        position.note(new Note(writer.id(), writer.serial(), filling).toText());
    }

    /** A key that may not delete, or an object lock, only leaves garbage. */
    private void sweep(Means means) throws IOException {
        List<String> garbage = writer.audit(means.objects);
        if (garbage.isEmpty()) {
            return;
        }
        means.guard.check();
        position.confirm();
        try {
            for (String name : garbage) {
                means.objects.delete(name);
            }
        } catch (IndexException refused) {
            log.debug(
                    "target {} keeps an old object of its index", link.target().name(), refused);
        }
    }
}
