package io.keplerfs.cluster.register;

import io.keplerfs.ChangePage;
import io.keplerfs.cluster.register.ExpiredCursorException.Reason;
import io.keplerfs.cluster.register.RegisterAnswer.Stamped;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.StampedRegister;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The registers that a {@link ChangeScan} has found, and the cursor as it moves past them. Used by one thread at a time.
 *
 * <p>The owners have stamped the same write at slightly different times. The batch takes all stamps up to one limit from all
 * owners, so that a write seldom falls into two batches.
 */
public final class ChangeBatch {
    /** The registers of a batch, and of an owner's answer. Both have more if stamps are equal. */
    static final int SIZE = 128;

    private final UUID cluster;
    private final ChangeCursor from;
    private final boolean isRestored;
    private final long began;
    private final boolean hasAllOwners;
    private final List<Stamped> pages;
    private final Map<RegisterKey, Ballot> changed = new LinkedHashMap<>();
    private final Set<RegisterKey> passed = new HashSet<>();

    /** For each owner, how many rows of its page the cursor has passed. */
    private final int[] passedRows;

    private final List<Long> positions;

    /** The highest stamp of this batch. */
    private long limit;

    /**
     * @param isRestored whether the cluster lacks a part of the past that the cursor has seen
     * @param began the stamp of the time before the owners were asked
     * @param pages the answers in the order of the cursor's positions
     * @param hasAllOwners whether every owner has answered
     */
    ChangeBatch(
            UUID cluster,
            ChangeCursor from,
            boolean isRestored,
            long began,
            List<Stamped> pages,
            boolean hasAllOwners) {
        this.hasAllOwners = hasAllOwners;
        this.isRestored = isRestored;
        this.cluster = cluster;
        this.from = from;
        this.began = began;
        this.pages = pages;
        this.passedRows = new int[pages.size()];
        this.positions = new ArrayList<>(from.positions());
        this.limit = pages.stream().mapToLong(Stamped::completeUpTo).min().orElseThrow();
        List<StampedRegister> rows = new ArrayList<>();
        pages.forEach(page -> rows.addAll(page.rows()));
        rows.sort(Comparator.comparingLong(StampedRegister::stamp));
        rows.forEach(this::add);
    }

    private void add(StampedRegister row) {
        boolean isWithin = row.stamp() <= limit;
        if (BallotFloor.isFloor(row.key())) {
            passed.add(row.key());
        } else if (isWithin || changed.containsKey(row.key())) {
            changed.merge(row.key(), row.accepted(), (a, b) -> Collections.max(List.of(a, b)));
        }
        if (isWithin && changed.size() >= SIZE) {
            limit = row.stamp();
        }
    }

    /** The registers in the order of their stamps, each with the highest ballot that an owner has reported. */
    public Map<RegisterKey, Ballot> changed() {
        return changed;
    }

    /**
     * Says why the subscriber cannot go on from its cursor.
     *
     * @param oldest the stamp from which the owners have kept all tombstones
     */
    public Optional<Reason> whyUnusable(long oldest) {
        if (!from.cluster().equals(cluster)) {
            return Optional.of(Reason.OTHER_CLUSTER);
        } else if (isRestored) {
            return Optional.of(Reason.RESTORED);
        }
        return from.complete() < oldest && missesTombstones() ? Optional.of(Reason.TOO_OLD) : Optional.empty();
    }

    /** Whether an owner has removed a tombstone that lies behind its position. */
    private boolean missesTombstones() {
        return pages.stream().flatMap(page -> page.rows().stream()).anyMatch(row -> BallotFloor.isFloor(row.key()));
    }

    /** Whether no owner has a value, a tombstone or the trace of a removed tombstone behind the cursor. */
    public boolean isEmpty() {
        return !hasMore() && pages.stream().allMatch(page -> page.rows().isEmpty());
    }

    /** Whether owners have stamps above this batch. */
    public boolean hasMore() {
        return limit < Long.MAX_VALUE;
    }

    /** See {@link ChangePage#caughtUpAt}. An owner that has not answered may have a write in doubt, which can still happen. */
    public Optional<Instant> caughtUpAt() {
        return hasMore() || !hasAllOwners
                ? Optional.empty()
                : Optional.of(Instant.ofEpochMilli(began / StampedRegister.stampAt(1)));
    }

    /** Moves the cursor past one of the {@link #changed} registers, whose value was read after the scan. */
    public void pass(RegisterKey key) {
        passed.add(key);
    }

    /** The cursor behind all that was passed. */
    public ChangeCursor cursor() {
        for (int owner = 0; owner < pages.size(); owner++) {
            advance(owner, pages.get(owner).rows());
        }
        long complete = passed.containsAll(changed.keySet()) ? Math.min(began, limit) : 0;
        return new ChangeCursor(
                from.cluster(), from.stage(), Math.max(from.complete(), complete), positions, from.marks());
    }

    /**
     * The cursor of the page, when all {@link #changed} registers were passed. It also lies behind the registers that the owners have
     * left out. So a subscriber of a quiet prefix does not have them scanned again, and its cursor does not expire.
     */
    public ChangeCursor end() {
        assert passed.containsAll(changed.keySet());
        for (int owner = 0; owner < pages.size(); owner++) {
            advance(owner, pages.get(owner).rows());
            long scanned = Math.min(limit, pages.get(owner).scannedUpTo());
            positions.set(owner, Math.max(positions.get(owner), scanned));
        }
        return cursor();
    }

    /** Whether every owner that has answered will send a {@linkplain FeedWakeups wake-up}. One of them takes part in each write. */
    public boolean isWokenByOwners() {
        List<Stamped.Scanned> scans =
                pages.stream().flatMap(page -> page.scanned().stream()).toList();
        return !scans.isEmpty() && scans.stream().allMatch(Stamped.Scanned::wakes);
    }

    /** A page without changes, whose cursor skips what was stamped before the subscriber began. */
    public ChangePage skipPast(String bucket) {
        List<Long> behind = new ArrayList<>();
        for (int owner = 0; owner < pages.size(); owner++) {
            behind.add(pages.get(owner).rows().stream()
                    .map(StampedRegister::stamp)
                    .filter(stamp -> stamp < from.complete())
                    .reduce(from.positions().get(owner), Math::max));
        }
        ChangeCursor cursor = new ChangeCursor(from.cluster(), from.stage(), from.complete(), behind, from.marks());
        boolean more = limit < from.complete();
        Optional<Instant> skipped = more ? Optional.empty() : Optional.of(Instant.ofEpochMilli(from.completeMillis()));
        return new ChangePage(List.of(), cursor.toText(bucket), more, skipped);
    }

    private void advance(int owner, List<StampedRegister> rows) {
        while (passedRows[owner] < rows.size()
                && passed.contains(rows.get(passedRows[owner]).key())) {
            long stamp = rows.get(passedRows[owner]++).stamp();
            if (passedRows[owner] == rows.size() || rows.get(passedRows[owner]).stamp() > stamp) {
                positions.set(owner, stamp);
            }
        }
    }
}
