package io.keplerfs.jdbc;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.inner.TrashEntry;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.inner.Variants;
import io.keplerfs.jdbc.SweepReport.Count;
import io.keplerfs.settings.Settings;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Compares the keys of the rows with the files of a path and with its trash, once. {@link #run} lists the stages. It holds only the hashes
 * of the keys and one page of files, and it rests after each request for as long as that took. Confined to one thread.
 *
 * <p>It moves only a file that it has seen go out of use: the {@linkplain StoredKeys#ledger ledger} has the key, and the query does not
 * return it. Any other file without a row is <i>unclaimed</i>, and waits for a confirmation.
 */
final class Sweep {
    /** A sweep that finds most of so many files unused suspects the query. Fewer files prove nothing. */
    private static final int FEWEST_TO_JUDGE = 20;

    /** A page keeps the loop of each owner from other calls, so it is smaller than the usual one. */
    private static final int FILES_PER_PAGE = 250;

    /** Enough to share the syncs of the commit log, and few enough to leave room for the writes of clients. */
    private static final int FILES_PER_BATCH = 16;

    /** A copy of an inline file carries its content, and the calls of clients wait behind it on the connections and in the commit log. */
    private static final int BYTES_PER_BATCH = Settings.MOST_INLINE_BYTES;

    /** The longest rest. A request that has waited for a failed node has cost the others nothing. */
    private static final Duration LONGEST_REST = Duration.ofSeconds(1);

    enum Kind {
        ORDINARY,
        /** Somebody has vouched for keys that look wrong. */
        CONFIRMED,
        DRY_RUN,
        RESTORE_PASS,
        /** A restore pass that also carries out the orders to erase. It counts the files, so that it doubts the same keys as a sweep. */
        ERASURE,
        /** Only adds the keys to the ledger. */
        READING;

        boolean looksAtFiles() {
            return this != RESTORE_PASS && this != READING;
        }

        boolean isWholeSweep() {
            return looksAtFiles() && this != ERASURE;
        }
    }

    /** Keeps other instances from sweeping too. */
    interface Claim {
        Claim NONE = isMoving -> {};

        /** @param isMoving whether files are about to go to the trash */
        void keep(boolean isMoving) throws KeplerException;

        /** Tells the other instances of a reading, also of one that has failed. */
        default void hasRead(Instant began, Duration took, boolean isInLedger) {}

        /** The query has answered, and each file that this run had to bring back is back. */
        default void hasAnswered() {}
    }

    private interface Choice {
        boolean test(FileInfo file) throws KeplerException;
    }

    private interface Batch {
        void run(List<FileInfo> files) throws KeplerException;
    }

    private interface Write {
        void run() throws KeplerException;
    }

    /** The keys could not be read to their end. */
    private static final class UnreadableKeysException extends Exception {
        UnreadableKeysException(Throwable cause) {
            super(Objects.toString(cause.getMessage(), cause.toString()), cause);
        }
    }

    private final SweepSettings settings;
    private final UploadPath path;
    private final SweepClock clock;
    private final Kind kind;
    private final Claim claim;
    private final SweepTally tally = new SweepTally();
    private final UploadTrash places;
    private final ReturnNotices returns;
    private final List<Erasure> erasures = new ArrayList<>();
    private final SweepTime now;
    private final OtherPaths others;
    private final Instant began;
    private final boolean isTrusted;
    private boolean keepsLedger;
    private long filesInUse;
    private long expired;
    private Optional<UploadPath> abandoned = Optional.empty();

    /** @param now judges the ages of files, and must not be later than the reading of the keys */
    Sweep(SweepSettings settings, SweepClock clock, Kind kind, Claim claim, SweepTime now, OtherPaths others) {
        this.settings = settings;
        this.path = settings.path();
        this.clock = clock;
        this.kind = kind;
        this.claim = claim;
        this.places = new UploadTrash(settings.cluster(), path, tally::fail);
        this.returns = new ReturnNotices(settings, tally::fail, now);
        this.now = now;
        this.others = others;
        this.began = clock.now();
        this.isTrusted = kind == Kind.CONFIRMED || settings.trustsKeys();
    }

    /**
     * A failure of the database or the cluster ends the sweep, and becomes the problem of its report.
     *
     * @param obstacle why the sweep must remove nothing, whatever the keys are
     */
    SweepReport run(Optional<String> obstacle) throws InterruptedException {
        try {
            // Orders and ledger come first. Later ones could know of a transaction that the reading has not seen.
            List<ErasureOrder> orders = kind == Kind.READING ? List.of() : loadOrders();
            StoredKeys ledger = StoredKeys.ledger(settings);
            KeysInUse seen = ledger.load(claim);
            KeysInUse keys = readInto(ledger, seen);
            long earlierFailures = tally.failures();
            if (kind != Kind.READING) {
                restore(keys, seen, orders);
            }
            if (tally.failures() == earlierFailures) {
                claim.hasAnswered();
            }
            if (kind.looksAtFiles()) {
                returns.load();
                countFiles(keys, seen);
                Optional<String> otherDatabase = new PathDatabases(settings).obstacle(now.date(), kind == Kind.DRY_RUN);
                Optional<String> doubt =
                        obstacle.or(() -> otherDatabase).or(() -> isTrusted ? Optional.empty() : doubtAbout(keys));
                doubt.ifPresent(tally::stopBecause);
                if (doubt.isEmpty()) {
                    erasures.forEach(erasure -> erasure.carryOut(keys, erasures));
                }
                if (doubt.isEmpty() && kind.isWholeSweep()) {
                    trashUnused(keys, seen);
                    emptyTrash(keys);
                }
                if (kind != Kind.DRY_RUN) {
                    returns.cleanUp(claim);
                }
            }
            if (kind.isWholeSweep()) {
                findMissing(keys);
            }
            if (kind.isWholeSweep() && keepsLedger) {
                // A key that has neither a row nor a file is of no more use.
                var unused = write(() -> ledger.replaceWith(KeysInUse.union(List.of(keys, seen.marked()))));
            }
            if (kind.isWholeSweep() && kind != Kind.DRY_RUN) {
                removeOutdatedVariants();
            }
            if (kind.isWholeSweep() && tally.failures() == 0) {
                (abandoned.isPresent() ? abandoned : others.abandonedInTrash())
                        .map(others::describeAbandoned)
                        .ifPresent(tally::stopBecause);
            }
        } catch (UnreadableKeysException failure) {
            tally.stopBecause("the keys in use could not be read: " + failure.getMessage());
        } catch (KeplerException failure) {
            tally.stopBecause("the sweep has stopped early: " + failure.getMessage());
        }
        return tally.report(began, clock.now());
    }

    private List<ErasureOrder> loadOrders() throws KeplerException {
        List<ErasureOrder> orders = new ArrayList<>();
        for (ErasureOrder order : ErasureOrder.open(settings)) {
            tally.add(Count.OPEN_ERASURES, 1);
            if (order.isFor(settings)) {
                orders.add(order);
            } else if (kind.looksAtFiles() && order.isAbandoned(settings, now.date())) {
                tally.add(Count.UNCONFIRMED_ERASURES, order.target());
            }
        }
        if (orders.isEmpty() || !kind.looksAtFiles()) {
            return orders;
        }
        ErasureOrder.Creations creations = ErasureOrder.Creations.read(settings);
        // Inert orders pile up over the years, so a pass reads only those that another order may repeat.
        List<ErasureOrder> active =
                orders.stream().filter(order -> !order.isInert()).toList();
        for (ErasureOrder order : orders) {
            if (kind.isWholeSweep() || !order.isInert() || active.stream().anyMatch(order::overlaps)) {
                erasures.add(new Erasure(settings, order, creations, returns, tally, claim, now, kind == Kind.DRY_RUN));
                claim.keep(false);
            }
        }
        return orders;
    }

    private KeysInUse readInto(StoredKeys ledger, KeysInUse seen)
            throws UnreadableKeysException, KeplerException, InterruptedException {
        Instant asked = clock.now();
        KeysInUse keys;
        try {
            keys = readKeys(key -> true);
        } catch (UnreadableKeysException | InterruptedException failure) {
            // A function of the application does not tell its wait, but its failure may.
            claim.hasRead(asked, SqlErrors.isLackOfConnection(failure) ? Duration.ZERO : workSince(asked), false);
            throw failure;
        }
        Duration took = workSince(asked);
        // A ledger tells the next start that this cluster has had the files of the rows. So it begins only with a file.
        keepsLedger = !seen.isEmpty() || keys.isEmpty() || places.hasFile(path);
        claim.hasRead(asked, took, !keepsLedger || write(() -> ledger.add(keys)));
        return keys;
    }

    /** A wait for a connection has cost the database nothing, so it needs no rest. */
    private Duration workSince(Instant asked) {
        Duration work =
                Duration.between(asked, clock.now()).abs().minus(settings.keys().lastWait());
        return work.isNegative() ? Duration.ZERO : work;
    }

    /** Returns whether it was written. A full trash must not keep the sweep from emptying it, so the sweep goes on. */
    private boolean write(Write keys) {
        try {
            if (kind != Kind.DRY_RUN) {
                keys.run();
            }
            return true;
        } catch (KeplerException failure) {
            tally.fail("written", "the ledger in " + path.trash(), failure);
            return false;
        }
    }

    private KeysInUse readKeys(Predicate<String> wanted)
            throws UnreadableKeysException, KeplerException, InterruptedException {
        claim.keep(false);
        try {
            return KeysInUse.read(settings.keys(), key -> isBelowPath(key) && wanted.test(key));
        } catch (InterruptedException stopped) {
            throw stopped;
        } catch (Exception | LinkageError | AssertionError failure) {
            throw new UnreadableKeysException(failure);
        }
    }

    /** It also notes if a row names a file of a former path. */
    private boolean isBelowPath(String key) {
        if (path.covers(key)) {
            return true;
        }
        abandoned = abandoned.or(() -> others.abandonedPathOf(key));
        return false;
    }

    /** It needs no trust in the keys, because a file that returns needlessly does no harm. */
    private void restore(KeysInUse keys, KeysInUse seen, List<ErasureOrder> orders)
            throws KeplerException, InterruptedException {
        AskedFiles asked = new AskedFiles(settings, claim, now);
        Predicate<FileInfo> isNamed = entry -> {
            tally.addToTrash(1, entry.sizeBytes());
            var unused = seen.mark(entry.key());
            if (UploadTrash.isSuperseded(entry)) {
                expired += isExpired(entry) ? 1 : 0;
                return false;
            }
            unused = keys.mark(entry.key());
            if (!keys.contains(entry.key()) && asked.mark(entry)) {
                tally.add(Count.ASKED_FOR, entry.key());
            } else if (isExpired(entry)) {
                expired++;
            }
            return keys.contains(entry.key());
        };
        walkTrash(isNamed, named -> {
            List<FileInfo> needed = places.withoutFile(named);
            if (kind != Kind.DRY_RUN) {
                places.markSuperseded(
                        named.stream().filter(entry -> !needed.contains(entry)).toList());
            }
            List<FileInfo> restored = kind == Kind.DRY_RUN ? needed : returns.bringBack(needed, orders);
            for (FileInfo entry : restored) {
                tally.add(Count.RESTORED, entry.key());
                tally.addToTrash(-1, entry.sizeBytes());
                if (kind == Kind.DRY_RUN) { // A real sweep finds these files in its listing.
                    tally.add(Count.FILES, 1);
                    filesInUse++;
                }
                expired -= isExpired(entry) ? 1 : 0;
            }
        });
        var unused = write(asked::storeMarked);
    }

    private void countFiles(KeysInUse keys, KeysInUse seen) throws KeplerException, InterruptedException {
        Choice count = file -> {
            tally.add(Count.FILES, 1);
            var unused = seen.mark(file.key());
            if (keys.mark(file.key()) || keys.contains(file.key())) {
                filesInUse++;
            } else if (mayGo(file) && !(isKnown(file, seen) && isAwaited(file))) {
                tally.add(isKnown(file, seen) ? Count.UNUSED : Count.UNCLAIMED, file.key());
            }
            return false;
        };
        walk(places.files, count, none -> {});
    }

    /** Such a file is no reason for doubt, or the erasure of the largest owner would hold itself back. */
    private boolean isAwaited(FileInfo file) throws KeplerException {
        for (Erasure erasure : erasures) {
            if (erasure.awaits(file)) {
                return true;
            }
        }
        return false;
    }

    private boolean isKnown(FileInfo file, KeysInUse seen) {
        return isTrusted || seen.contains(file.key());
    }

    /**
     * Young files that no row names count for neither side, or a busy day would hide a wrong query. Unclaimed ones count, because a query
     * that has always been wrong must not empty the trash.
     */
    private Optional<String> doubtAbout(KeysInUse keys) {
        long unused = tally.count(Count.UNUSED) + tally.count(Count.UNCLAIMED);
        long files = tally.count(Count.FILES);
        String advice =
                ", so the sweep removes nothing. Check the query with a dry run, and confirm the sweep if it is right."
                        + " In Spring, these are the actions dry-run and confirm of /actuator/kepler/uploads/NAME, which need"
                        + " management.endpoint.kepler.access=unrestricted. If so many unused files are normal, set"
                        + " kepler.uploads.NAME.trust-keys (withTrustKeys)";
        if (keys.isEmpty() && unused + expired > 0) {
            return Optional.of("no key in use begins with '" + path.prefix() + "'" + advice);
        } else if (files >= FEWEST_TO_JUDGE && unused > filesInUse) {
            return Optional.of(unused + " of " + files + " files would be unused, and only " + filesInUse
                    + " are in use" + advice);
        }
        return Optional.empty();
    }

    private void trashUnused(KeysInUse keys, KeysInUse seen) throws KeplerException, InterruptedException {
        if (tally.count(Count.UNUSED) > 0) {
            Choice isUnused =
                    file -> mayGo(file) && !keys.contains(file.key()) && isKnown(file, seen) && !isAwaited(file);
            walk(places.files, isUnused, unused -> {
                claim.keep(true);
                for (FileInfo file : kind == Kind.DRY_RUN ? unused : places.moveIn(unused, now)) {
                    tally.add(Count.TRASHED, 1);
                    tally.addToTrash(1, file.sizeBytes());
                }
            });
        }
    }

    /** This step cannot be undone, and the first keys may be hours old. So a key in either reading keeps its only copy. */
    private void emptyTrash(KeysInUse first) throws KeplerException, InterruptedException, UnreadableKeysException {
        if (expired == 0) {
            return;
        }
        KeysInUse second = readKeys(key -> true);
        AskedFiles asked = new AskedFiles(settings, claim, now);
        walkTrash(entry -> isExpired(entry) && !asked.mark(entry), entries -> {
            List<FileInfo> named = entries.stream()
                    .filter(entry -> first.contains(entry.key()) || second.contains(entry.key()))
                    .filter(entry -> !UploadTrash.isSuperseded(entry))
                    .toList();
            List<FileInfo> needless = new ArrayList<>(entries);
            needless.removeAll(places.withoutFile(named));
            for (FileInfo entry : kind == Kind.DRY_RUN ? needless : places.erase(needless)) {
                tally.add(Count.DELETED, entry.key());
                tally.addToTrash(-1, entry.sizeBytes());
            }
        });
    }

    /**
     * Hashes have no names, so this reads the keys again. That also drops the rows that were deleted meanwhile. The listed keys get a
     * second look, because a file may have changed places between the two listings.
     */
    private void findMissing(KeysInUse keys) throws KeplerException, InterruptedException, UnreadableKeysException {
        if (keys.areAllMarked()) {
            return;
        }
        List<String> suspects = new ArrayList<>();
        var unused = readKeys(key -> {
            if (!keys.mark(key)) {
                return false;
            } else if (suspects.size() < SweepTally.MOST_KEYS) {
                suspects.add(key);
            } else {
                tally.add(Count.MISSING, 1);
            }
            return false;
        });
        for (String key : suspects) {
            if (!UploadPath.isPossibleKey(key) || !(places.canReturn(key) || places.files.exists(key))) {
                tally.add(Count.MISSING, key);
            }
        }
    }

    /** It needs no trust in the keys, because it asks only whether the originals are still in the bucket. */
    private void removeOutdatedVariants() throws KeplerException, InterruptedException {
        Variants.Cleanup cleanup = new Variants(settings.cluster(), path.bucket()).cleanup(path.prefix());
        while (!cleanup.isDone()) {
            Instant asked = clock.now();
            cleanup.step();
            rest(asked);
        }
    }

    /** A key that ends with a slash marks a directory, which no row names. */
    private boolean mayGo(FileInfo file) {
        return now.isOlder(file, settings.after())
                && !UploadTrash.isHeld(file, now.date())
                && !file.key().endsWith("/");
    }

    private boolean isExpired(FileInfo entry) {
        return now.isOlder(entry, settings.keep());
    }

    /** A reservation is no file. A sweep has left it when it died, or is so late that its move may fail. */
    private void walkTrash(Predicate<FileInfo> chosen, Batch action) throws KeplerException, InterruptedException {
        try {
            walk(places.trash, entry -> TrashEntry.isReservation(entry) || chosen.test(entry), batch -> {
                Map<Boolean, List<FileInfo>> byReservation =
                        batch.stream().collect(Collectors.partitioningBy(TrashEntry::isReservation));
                var unused =
                        places.erase(kind == Kind.DRY_RUN ? List.of() : byReservation.getOrDefault(true, List.of()));
                action.run(byReservation.getOrDefault(false, List.of()));
            });
        } catch (NotFoundException noTrash) {
            if (kind != Kind.DRY_RUN) {
                throw noTrash;
            }
        }
    }

    /** Shows each file below the path to the predicate, and hands the chosen ones to the action. */
    private void walk(Bucket bucket, Choice chosen, Batch action) throws KeplerException, InterruptedException {
        ListOptions first = ListOptions.prefix(path.prefix()).withPageSize(FILES_PER_PAGE);
        for (Optional<ListOptions> next = Optional.of(first); next.isPresent(); ) {
            Instant asked = clock.now();
            ListPage page = bucket.listPage(next.get());
            List<FileInfo> files = new ArrayList<>();
            for (FileInfo file : page.files()) {
                if (path.covers(file.key()) && chosen.test(file)) {
                    files.add(file);
                }
            }
            rest(asked);
            for (List<FileInfo> batch : inBatches(files)) {
                Instant sent = clock.now();
                action.run(batch);
                rest(sent);
            }
            next = page.next().map(first::withAfter);
        }
    }

    private static List<List<FileInfo>> inBatches(List<FileInfo> files) {
        List<List<FileInfo>> batches = new ArrayList<>();
        List<FileInfo> batch = new ArrayList<>();
        long bytes = 0;
        for (FileInfo file : files) {
            // A larger file is never inline, and its copy shares its chunks.
            long carried = file.sizeBytes() <= Settings.MOST_INLINE_BYTES ? file.sizeBytes() : 0;
            if (batches.isEmpty() || batch.size() == FILES_PER_BATCH || bytes + carried > BYTES_PER_BATCH) {
                batch = new ArrayList<>();
                batches.add(batch);
                bytes = 0;
            }
            batch.add(file);
            bytes += carried;
        }
        return batches;
    }

    private void rest(Instant busySince) throws KeplerException, InterruptedException {
        Duration busy = Duration.between(busySince, clock.now()).abs();
        clock.pause(busy.compareTo(LONGEST_REST) < 0 ? busy : LONGEST_REST);
        claim.keep(false);
    }
}
