package io.keplerfs.jdbc;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.Hold;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.VersionPage;
import io.keplerfs.jdbc.SweepReport.Count;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Carries out {@linkplain ErasureOrder orders} with the keys of one reading, which must have begun after the orders were listed. It removes
 * every version of each file that no row names, from the bucket and from the trash. Confined to one thread.
 *
 * <p>A young file that the ledger lacks may be an upload whose row is not committed yet. In a folder, such a file only moves to the trash,
 * from where its row can get it back. The order stays until that file is old enough too, and also while a hold keeps a version.
 */
final class Erasure {
    private final SweepSettings settings;
    private final UploadTrash places;
    private final SweepTally tally;
    private final Sweep.Claim claim;
    private final KeysInUse keys;
    private final KeysInUse seen;
    private final Instant now;
    private final boolean isDryRun;

    // Of the order that is being carried out.
    private final Set<String> erased = new HashSet<>();
    private final Set<String> held = new HashSet<>();
    private boolean isWaiting;

    Erasure(
            SweepSettings settings,
            SweepTally tally,
            Sweep.Claim claim,
            KeysInUse keys,
            KeysInUse seen,
            Instant now,
            boolean isDryRun) {
        this.settings = settings;
        this.places = new UploadTrash(settings.cluster(), settings.path(), tally::fail);
        this.tally = tally;
        this.claim = claim;
        this.keys = keys;
        this.seen = seen;
        this.now = now;
        this.isDryRun = isDryRun;
    }

    /** A failure becomes the problem of the report, and leaves the order for the next pass. */
    void carryOut(ErasureOrder order) {
        erased.clear();
        held.clear();
        // After a crash nobody says that the transaction has ended, but none lasts longer than an upload may wait for
        // its row.
        isWaiting = !order.hasEnded() && isYoung(order.file());
        try {
            walk(order, places.files);
            walk(order, places.trash);
            if (!isWaiting && !isDryRun) {
                order.close(settings);
            }
        } catch (KeplerException failure) {
            tally.fail("erased", failure);
            isWaiting = true;
        }
        erased.stream().sorted().forEach(key -> tally.add(Count.ERASED, key));
        held.stream().sorted().forEach(key -> tally.add(Count.HELD, key));
        tally.add(Count.OPEN_ERASURES, isWaiting ? 1 : 0);
    }

    private void walk(ErasureOrder order, Bucket bucket) throws KeplerException {
        ListOptions first = ListOptions.prefix(order.target());
        List<FileVersion> ofOneKey = new ArrayList<>();
        Optional<VersionId> afterVersion = Optional.empty();
        for (Optional<ListOptions> next = Optional.of(first); next.isPresent(); ) {
            claim.keep(false);
            VersionPage page = bucket.versions().listPage(next.get(), afterVersion);
            for (FileVersion version : page.versions()) {
                String key = version.file().key();
                if (!ofOneKey.isEmpty() && !ofOneKey.get(0).file().key().equals(key)) {
                    erase(order, bucket, ofOneKey);
                    ofOneKey.clear();
                }
                if ((order.isOfFolder() || key.equals(order.target())) && !keys.contains(key)) {
                    ofOneKey.add(version);
                }
            }
            afterVersion = page.nextVersion();
            next = page.next().map(first::withAfter);
        }
        if (!ofOneKey.isEmpty()) {
            erase(order, bucket, ofOneKey);
        }
    }

    /** @param versions of one key that no row names, the newest first */
    private void erase(ErasureOrder order, Bucket bucket, List<FileVersion> versions) throws KeplerException {
        boolean isInTrash = bucket.name().equals(places.trash.name());
        List<FileVersion> due = new ArrayList<>();
        for (FileVersion version : versions) {
            FileInfo file = version.file();
            if (version.marker()) {
                due.add(version);
            } else if (!isInTrash
                    && isYoung(file)
                    && file.modifiedAt().isAfter(order.file().modifiedAt())) {
                isWaiting |= !order.hasEnded(); // An upload that follows the transaction is no part of its order.
            } else if (isHeld(file)) {
                held.add(file.key());
                isWaiting = true;
            } else if (order.isOfFolder() && isYoung(file) && !seen.contains(file.key())) {
                isWaiting = true;
                if (!isInTrash && version.newest() && !isDryRun) {
                    claim.keep(true);
                    var unused = places.moveIn(List.of(file));
                }
            } else {
                due.add(version);
            }
        }
        if (due.size() < versions.size()) {
            due.removeIf(FileVersion::marker); // A version that stays must not become current again.
        }
        remove(bucket, due);
    }

    /** The oldest goes first, so that none takes the place of a newer one. */
    private void remove(Bucket bucket, List<FileVersion> newestFirst) throws KeplerException {
        if (newestFirst.isEmpty()) {
            return;
        }
        List<Deletion> deletions = new ArrayList<>();
        newestFirst.forEach(version -> deletions.add(
                Deletion.ofVersion(version.file().key(), version.file().version())));
        Collections.reverse(deletions);
        claim.keep(false);
        for (DeleteResult result : isDryRun ? List.<DeleteResult>of() : bucket.deleteBatch(deletions)) {
            if (result.failure().isPresent()) {
                throw result.failure().get();
            }
        }
        erased.add(deletions.get(0).key());
    }

    private boolean isYoung(FileInfo file) {
        return !file.modifiedAt().isBefore(now.minus(settings.after()));
    }

    private boolean isHeld(FileInfo file) {
        Hold hold = file.notes().hold();
        return hold.legal() || hold.until().isAfter(now);
    }
}
