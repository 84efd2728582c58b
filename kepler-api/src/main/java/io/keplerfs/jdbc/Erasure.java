package io.keplerfs.jdbc;

import io.keplerfs.Bucket;
import io.keplerfs.Conflict;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.VersionPage;
import io.keplerfs.inner.OutboxNote;
import io.keplerfs.inner.TrashEntry;
import io.keplerfs.inner.Variants;
import io.keplerfs.jdbc.SweepReport.Count;
import io.keplerfs.restore.StateDate;
import io.keplerfs.values.VersionId;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Carries out one {@linkplain ErasureOrder order} once, with the keys of a reading that began after the order was listed. Confined to one
 * thread. The first line that fits decides about each version, in the bucket and then in the trash:
 *
 * <pre>
 * in the bucket, and newer than the order  it stays
 * an earlier pass has spared its key       it is spared again
 * a row names its key                      it is spared, unless a later upload has replaced the copy that is in the trash
 * under a hold                             the order waits for it
 * current in the bucket                    it moves to the trash, because a transaction that is still open may give it a row
 * its key has changed within "after"       the order waits for it
 * otherwise                                it is deleted
 * </pre>
 *
 * <p>The file of an outbox is as old as its put, and the order waits for a file that a sweep may be {@linkplain ReturnNotices bringing back}.
 * Unfinished uploads and conflicts from before the order go at once, unless a row names their key. Then it deletes the {@link Variants} there whose originals are no longer in the bucket.
 *
 * <p>No query tells a row that is kept on purpose from one that a soft delete hides. So a spared file keeps the order open, and is reported.
 * The order never erases it, because its row may go months later by mistake. It is left to the ordinary sweep, or to a later order.
 *
 * <p>Only a <i>confirmed</i> order acts: it is committed, of the query of this sweep or a narrower one, not {@linkplain ErasureOrder#isInert
 * inert}, and its files were not restored by hand. Others are reported.
 *
 * <p>A copy in the trash has the time of its move, which does not tell when its file was written. So no sweep moves a file that a committed
 * order {@linkplain #awaits awaits}, and a later upload cannot get into the trash while the order would take it from there.
 */
final class Erasure {
    /** The first finds the reservations, the second the variants that have replaced some of them, and the third nothing. */
    private static final int MOST_LISTINGS_OF_VARIANTS = 3;

    private final SweepSettings settings;
    private final ErasureOrder order;
    private final ErasureOrder.Scope scope;
    private final UploadTrash places;
    private final ReturnNotices returns;
    private final SweepTally tally;
    private final Sweep.Claim claim;
    private final SweepTime now;
    private final Optional<Long> orderMillis;
    private final boolean isDryRun;
    private final boolean isRestored;
    private final boolean isConfirmed;
    private final Set<String> erased = new TreeSet<>();
    private final Set<String> held = new TreeSet<>();
    private final Set<String> spared = new TreeSet<>();
    private final Set<String> left = new TreeSet<>();

    /** Reads the order. */
    Erasure(
            SweepSettings settings,
            ErasureOrder order,
            ErasureOrder.Creations creations,
            ReturnNotices returns,
            SweepTally tally,
            Sweep.Claim claim,
            SweepTime now,
            boolean isDryRun)
            throws KeplerException {
        this.settings = settings;
        this.order = order;
        this.scope = order.loadScope(settings);
        this.places = new UploadTrash(settings.cluster(), settings.path(), tally::fail);
        this.returns = returns;
        this.tally = tally;
        this.claim = claim;
        this.now = now;
        this.orderMillis = order.clusterMillis(creations);
        this.isDryRun = isDryRun;
        this.isRestored = order.hasLostItsTimes(creations);
        this.isConfirmed = order.isCommitted() && order.isOfQuery(settings) && !isRestored && !order.isInert();
    }

    /** An order of another query acts again when that query returns, so it keeps later uploads out of the trash meanwhile. */
    boolean awaits(FileInfo file) throws KeplerException {
        return !order.isInert()
                && scope.erasable().test(file.key())
                && (isConfirmed || (order.isCommitted() && isLater(file)));
    }

    /**
     * A failure becomes the problem of the report, and leaves the order for the next sweep.
     *
     * @param erasures all that were listed with this one
     */
    void carryOut(KeysInUse keys, List<Erasure> erasures) {
        try {
            if (isRepeated(order.target(), erasures)) {
                close();
                return;
            }
            boolean isWhole = eraseUploadsAndConflicts(keys);
            for (Bucket bucket : List.of(places.files, places.trash)) {
                if (!order.target().equals(order.targetFolder())) {
                    walk(bucket, order.target(), keys);
                }
                walk(bucket, order.targetFolder(), keys);
            }
            if (isConfirmed) {
                returns.keysUnderWay().stream().filter(scope.erasable()).forEach(left::add);
            }
            left.removeIf(key -> isRepeated(key, erasures));
            spared.retainAll(left);
            if (isConfirmed && !isDryRun) {
                eraseVariants();
            }
            if (isWhole) {
                conclude();
            }
        } catch (KeplerException failure) {
            tally.fail("erased", order.target(), failure);
        }
        erased.removeAll(left);
        erased.forEach(key -> tally.add(Count.ERASED, key));
        held.forEach(key -> tally.add(Count.HELD, key));
        spared.forEach(key -> tally.add(Count.SPARED, key));
    }

    /**
     * No listing of versions shows these. They go first, because each could still become a file. Returns false if a listing fails, which must
     * not keep the files.
     */
    private boolean eraseUploadsAndConflicts(KeysInUse keys) {
        try {
            claim.keep(false);
            for (PartUploadInfo upload : places.files.partUploads().list(order.target())) {
                eraseUpload(upload, keys);
            }
            for (Conflict conflict : places.files.conflicts().list(order.target())) {
                FileInfo loser = conflict.loser();
                Optional<Long> written =
                        loser.version().notBeforeMillis().stream().boxed().findAny();
                if (!isAfter(written, loser.modifiedAt(), orderMillis, order.time()) && isDue(loser.key(), keys)) {
                    drop(loser);
                }
            }
            return true;
        } catch (KeplerException | UncheckedIOException failure) {
            tally.fail("erased", "the uploads and conflicts of " + order.target(), failure);
            return false;
        }
    }

    /** The second step also takes those that a wrong clock has dated later, and those of an outbox, whose transaction may be open. */
    private void eraseUpload(PartUploadInfo upload, KeysInUse keys) throws KeplerException {
        String key = upload.key();
        boolean isEarlier = !upload.begunAt().isAfter(order.time());
        boolean isSecondStep = order.isNarrowed() && !isYoung(order.file());
        if (isSecondStep
                || (isEarlier
                        && (keys.contains(key) || OutboxNote.tableOf(upload).isEmpty()))) {
            if (isDue(key, keys)) {
                abort(upload);
            }
        } else if (isConfirmed && scope.erasable().test(key) && !keys.contains(key)) {
            left.add(key);
        }
    }

    /** Whether an earlier upload or conflict of this key must go now. It notes those that keep the order open. */
    private boolean isDue(String key, KeysInUse keys) throws KeplerException {
        if (!scope.erasable().test(key) && !scope.spared().test(key)) {
            return false;
        } else if (scope.spared().test(key) || keys.contains(key)) {
            spare(key);
            return false;
        }
        claim.keep(false);
        (isConfirmed ? erased : left).add(key);
        return isConfirmed && !isDryRun;
    }

    private void abort(PartUploadInfo upload) {
        try {
            places.files.partUploads().get(upload.key(), upload.id()).abort();
        } catch (PreconditionFailedException | NotFoundException ended) {
            // If it has become a file, the walk decides about that.
        } catch (KeplerException failure) {
            leave(upload.key(), failure);
        }
    }

    private void drop(FileInfo loser) {
        try {
            var unused = places.files.conflicts().drop(loser.key(), loser.version());
        } catch (KeplerException failure) {
            leave(loser.key(), failure);
        }
    }

    private void leave(String key, KeplerException failure) {
        left.add(key);
        tally.fail("erased", key, failure);
    }

    /**
     * The originals have left the bucket, so no further making can reserve its place. One that has done so before may still fill it between
     * the listing and the delete. So only a listing without an outdated variant proves that none is left.
     */
    private void eraseVariants() throws KeplerException {
        Variants variants = new Variants(settings.cluster(), settings.path().bucket());
        for (int listing = 0; listing < MOST_LISTINGS_OF_VARIANTS; listing++) {
            Variants.Cleanup cleanup = variants.cleanup(order.target());
            while (!cleanup.isDone()) {
                claim.keep(false);
                cleanup.step();
            }
            if (!cleanup.hasFoundAny()) {
                return;
            }
        }
        throw new UnavailableException("its variants keep changing");
    }

    /** Whether a later order takes this key or folder off an unconfirmed one. */
    private boolean isRepeated(String keyOrFolder, List<Erasure> erasures) {
        return !isConfirmed
                && erasures.stream()
                        .anyMatch(other -> other.isConfirmed
                                && other.order.names(keyOrFolder)
                                && isAfter(other.orderMillis, other.order.time(), orderMillis, order.time()));
    }

    /** An unconfirmed order ends when it makes no difference any more. No transaction lasts longer than an upload may wait for its row. */
    private void conclude() throws KeplerException {
        if (left.isEmpty() && (isConfirmed || order.isInert() || !isYoung(order.file()))) {
            close();
        } else if (isConfirmed && !isDryRun) {
            order.narrowTo(settings, left, spared, scope.begun());
        } else if (!isConfirmed
                && !order.isInert()
                && !left.isEmpty()
                && !SweepState.isRecent(order.time(), SweepState.MINUTE, now.date())) {
            tally.add(Count.UNCONFIRMED_ERASURES, order.target());
        }
    }

    private void close() throws KeplerException {
        if (!isDryRun) {
            order.delete(settings);
        }
        tally.add(Count.OPEN_ERASURES, -1);
    }

    /** A key is listed before those that begin like it, so the walk for a single key ends at the first other one. */
    private void walk(Bucket bucket, String prefix, KeysInUse keys) throws KeplerException {
        ListOptions first = ListOptions.prefix(prefix);
        List<FileVersion> ofOneKey = new ArrayList<>();
        Optional<VersionId> afterVersion = Optional.empty();
        for (Optional<ListOptions> next = Optional.of(first); next.isPresent(); ) {
            claim.keep(false);
            VersionPage page = bucket.versions().listPage(next.get(), afterVersion);
            afterVersion = page.nextVersion();
            next = page.next().map(first::withAfter);
            for (FileVersion version : page.versions()) {
                String key = version.file().key();
                if (!prefix.endsWith("/") && !key.equals(prefix)) {
                    next = Optional.empty();
                    break;
                } else if (!ofOneKey.isEmpty() && !ofOneKey.get(0).file().key().equals(key)) {
                    erase(bucket, ofOneKey, keys);
                    ofOneKey.clear();
                }
                if (scope.erasable().test(key) || scope.spared().test(key)) {
                    ofOneKey.add(version);
                }
            }
        }
        erase(bucket, ofOneKey, keys);
    }

    /** @param versions of one key, the newest first */
    private void erase(Bucket bucket, List<FileVersion> versions, KeysInUse keys) throws KeplerException {
        if (versions.isEmpty()) {
            return;
        }
        String key = versions.get(0).file().key();
        boolean isSpared = scope.spared().test(key) || isNeeded(key, keys);
        boolean hasNewRow = !isSpared && keys.contains(key);
        boolean isInTrash = bucket.name().equals(places.trash.name());
        List<FileVersion> covered = new ArrayList<>();
        for (FileVersion version : versions) {
            if (isInTrash
                    || version.marker()
                    || !(hasNewRow ? isWrittenLater(version.file()) : isLater(version.file()))) {
                covered.add(version);
            }
        }
        if (isSpared) {
            if (!covered.stream().allMatch(FileVersion::marker)) {
                spare(key);
            }
            return;
        }
        Predicate<FileVersion> isCurrent = version -> !isInTrash && version.newest() && !version.marker();
        boolean mayGetRow = covered.stream().anyMatch(isCurrent.or(version -> isYoung(version.file())));
        List<FileVersion> due = new ArrayList<>();
        for (FileVersion version : covered) {
            FileInfo file = version.file();
            if (!isConfirmed) {
                if (!version.marker()) {
                    left.add(file.key());
                }
            } else if (version.marker()) {
                due.add(version);
            } else if (UploadTrash.isHeld(file, now.date())) {
                left.add(file.key());
                held.add(file.key());
            } else if (mayGetRow) {
                left.add(file.key());
                if (isCurrent.test(version)) {
                    moveToTrash(file);
                }
            } else {
                due.add(version);
            }
        }
        if (due.size() < versions.size()) {
            due.removeIf(FileVersion::marker); // A version that stays must not become current again.
        }
        remove(bucket, due);
        if (isInTrash) {
            due.stream()
                    .filter(entry -> entry.newest() && !entry.marker())
                    .forEach(entry -> tally.addToTrash(-1, entry.file().sizeBytes()));
        }
    }

    private void spare(String key) {
        left.add(key);
        if (isConfirmed || order.isInert()) {
            spared.add(key);
        }
    }

    /** A file that returns for a row leaves the trash. If the copy is still there, the row names a later upload under the same key. */
    private boolean isNeeded(String key, KeysInUse keys) throws KeplerException {
        if (!keys.contains(key)) {
            return false;
        }
        claim.keep(false);
        Optional<FileInfo> copy = places.trash.find(key).filter(entry -> !TrashEntry.isReservation(entry));
        Optional<FileInfo> file = copy.isEmpty() ? Optional.empty() : places.files.find(key);
        return file.isEmpty() || !isWrittenLater(file.get()) || !isAfter(file.get(), copy.get());
    }

    private boolean isLater(FileInfo file) throws KeplerException {
        return isWrittenLater(file) && !isPutEarlier(file) && !scope.begun().test(file.key());
    }

    /** An outbox writes its file any time after the application has handed the content over. */
    private boolean isPutEarlier(FileInfo file) {
        return OutboxNote.putTimeOf(file)
                .map(put -> !isAfter(Optional.of(put.clusterMillis()), put.date(), orderMillis, order.time()))
                .orElseGet(() -> file.notes().pairs().containsKey(OutboxNote.NAME));
    }

    /** A file that was restored by hand has the date of its original in its id. That outlasts a later restore of the cluster. */
    private boolean isWrittenLater(FileInfo file) throws KeplerException {
        StateDate state = StateDate.of(file, Instant.MIN);
        Optional<Long> written =
                state.writer() == StateDate.Writer.USER ? places.writtenMillis(file) : Optional.empty();
        return !isRestored && isAfter(written, state.time(), orderMillis, order.time()) && !returns.hasReturned(file);
    }

    private boolean isAfter(FileInfo file, FileInfo other) throws KeplerException {
        return isAfter(places.writtenMillis(file), file.modifiedAt(), places.writtenMillis(other), other.modifiedAt());
    }

    /** Two dates may come from the clocks of two machines, so they count only where a time of the cluster is missing. */
    private static boolean isAfter(Optional<Long> millis, Instant date, Optional<Long> otherMillis, Instant otherDate) {
        return (millis.isPresent() && otherMillis.isPresent())
                ? millis.get() > otherMillis.get()
                : date.isAfter(otherDate);
    }

    private void moveToTrash(FileInfo file) throws KeplerException {
        claim.keep(true);
        if (isDryRun || !places.moveIn(List.of(file), now).isEmpty()) {
            tally.add(Count.TRASHED, 1);
            tally.addToTrash(1, file.sizeBytes());
        }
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
        return !now.isOlder(file, settings.after());
    }
}
