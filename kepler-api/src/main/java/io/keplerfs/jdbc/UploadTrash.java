package io.keplerfs.jdbc;

import io.keplerfs.Bucket;
import io.keplerfs.Copy;
import io.keplerfs.CopyAccess;
import io.keplerfs.CopyResult;
import io.keplerfs.DeleteOptions;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.Trait;
import io.keplerfs.inner.TrashEntry;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.restore.StateDate;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Moves batches of files between a bucket and its trash, which is a bucket of its own with the same keys. Its methods tell
 * for which files they have succeeded, and silently skip those that somebody else has changed.
 *
 * <p>Any number of sweeps may do this at once, and stop after any step, because three rules keep a version in one of the two places:
 *
 * <ol>
 *   <li>A sweep deletes a version only after it has itself copied that version to the trash.
 *   <li>A copy replaces only the entry of the trash that the sweep has read before it found the version current. So an older version never
 *       replaces a newer one there.
 *   <li>An entry leaves the trash early only after the same sweep has made a new version of the file from it. Any delete that relies on
 *       the entry names an older version, and fails. All other entries stay until they expire, also beside their file.
 * </ol>
 *
 * <p>A node also removes the entry after a delete of the file that names no version. So every delete of a sweep must name one. Where there
 * is no entry yet, the sweep puts an empty <i>reservation</i> before it finds the version current, and its copy replaces only that. So a
 * delete that races with a move either removes the copy, or makes it fail. Anybody may remove a reservation. Any other removal of a file
 * first {@linkplain TrashEntry marks} the entry, which makes the copy fail too.
 */
final class UploadTrash {
    /** Learns what could not be done to a file, and why. */
    interface Failures {
        void add(String action, String key, Exception cause);
    }

    static final String BROUGHT_BACK = "brought back";
    private static final String MOVED = "moved to the trash";

    /** The first file nearly always answers whether there is one. */
    private static final int FILES_PER_LOOK = 16;

    final Bucket files;
    final Bucket trash;
    private final Failures failures;

    UploadTrash(KeplerCluster cluster, UploadPath path, Failures failures) {
        this.files = cluster.bucket(path.bucket());
        this.trash = cluster.bucket(path.trash());
        this.failures = failures;
    }

    /** Whether the path has any file, in the bucket or in the trash. */
    boolean hasFile(UploadPath path) throws KeplerException {
        Predicate<String> isFile = key -> path.covers(key) && !key.endsWith("/");
        return hasFile(files, path.prefix(), isFile) || hasFile(trash, path.prefix(), isFile);
    }

    /** A bucket that does not exist has none. */
    static boolean hasFile(Bucket bucket, String prefix, Predicate<String> counts) throws KeplerException {
        ListOptions first = ListOptions.prefix(prefix).withPageSize(FILES_PER_LOOK);
        try {
            for (Optional<ListOptions> next = Optional.of(first); next.isPresent(); ) {
                ListPage page = bucket.listPage(next.get());
                if (page.files().stream().map(FileInfo::key).anyMatch(counts)) {
                    return true;
                }
                next = page.next().map(first::withAfter);
            }
            return false;
        } catch (NotFoundException noBucket) {
            return false;
        }
    }

    /** Such a file can be neither moved nor erased. */
    static boolean isHeld(FileInfo file, Instant now) {
        Hold hold = file.notes().hold();
        return hold.legal() || hold.until().isAfter(now);
    }

    /** Moves listed files to the trash, unless their content or their notes have changed since. */
    List<FileInfo> moveIn(List<FileInfo> listed, SweepTime began) throws KeplerException {
        Map<String, FileInfo> entries = reserve(listed);
        List<Optional<FileInfo>> current = find(files, listed);
        OptionalLong millis = clusterMillis();
        List<FileInfo> unchanged = new ArrayList<>();
        List<Copy> copies = new ArrayList<>();
        for (int i = 0; i < listed.size(); i++) {
            FileInfo file = listed.get(i);
            FileInfo entry = entries.get(file.key());
            if (entry != null && current.get(i).filter(now -> isSame(now, file)).isPresent()) {
                unchanged.add(file);
                Copy copy = new Copy(Piece.of(file), file.key(), ifUnchanged(entry));
                copies.add(
                        millis.isEmpty()
                                ? copy
                                : copy.withOptions(copy.options()
                                        .withVersion(TrashEntry.idOfCopy(file.version(), millis.getAsLong()))));
            }
        }
        List<Optional<KeplerException>> outcomes =
                copy(trash, copies).stream().map(CopyResult::failure).toList();
        List<FileInfo> copied = succeeded(unchanged, outcomes, MOVED);
        List<FileInfo> places = unchanged.stream()
                .map(file -> Objects.requireNonNull(entries.get(file.key())))
                .toList();
        refusedThoughUnchanged(trash, places, outcomes).forEach(this::failAtEarlierRelease);
        copied.forEach(file -> entries.remove(file.key()));
        var unused = erase(
                entries.values().stream().filter(TrashEntry::isReservation).toList());
        requireTrueDates(copied, began);
        return deleteIfSame(copied);
    }

    private static PutOptions ifUnchanged(FileInfo entry) {
        return PutOptions.ifMatch(entry.etag())
                .withIfTag(Trait.SameNotes.apartFromS3(entry.notes()).tag());
    }

    /** Empty behind a wrapper of the application. */
    private OptionalLong clusterMillis() throws KeplerException {
        Optional<InnerBucket> inner = InnerBucket.of(trash);
        return inner.isEmpty()
                ? OptionalLong.empty()
                : Waiting.forResult(inner.get().newIdAsync()).notBeforeMillis();
    }

    /**
     * The date of a copy begins its time in the trash. If that date is too early, only the time of the cluster keeps the copy, and the
     * restart that corrects the clock advances that time. One node has dated the whole batch.
     */
    private void requireTrueDates(List<FileInfo> copied, SweepTime began) throws KeplerException {
        Optional<FileInfo> copy =
                copied.isEmpty() ? Optional.empty() : trash.find(copied.get(0).key());
        if (copy.filter(began::isDatedTooEarly).isPresent()) {
            throw new UnavailableException(
                    "the clock of a node shows " + copy.get().modifiedAt()
                            + ", which is over a minute behind those of most members. No file moves to the trash through that node. Correct the clocks");
        }
    }

    /** The time of the cluster at which this version was written. Empty if it is gone, or behind a wrapper of the application. */
    Optional<Long> writtenMillis(FileInfo file) throws KeplerException {
        Optional<InnerBucket> bucket = InnerBucket.of(file.bucket().equals(trash.name()) ? trash : files);
        return bucket.isEmpty()
                ? Optional.empty()
                : Waiting.forResult(bucket.get().writtenMillisAsync(file.key(), file.version()));
    }

    /** Returns the entry of each key, or a new reservation. A key for which that has failed is missing. */
    private Map<String, FileInfo> reserve(List<FileInfo> listed) throws KeplerException {
        PutOptions options = PutOptions.ifAbsent().withNotes(TrashEntry.OF_RESERVATION);
        List<Optional<FileInfo>> found = find(trash, listed);
        List<CompletableFuture<FileInfo>> answers = new ArrayList<>();
        for (int i = 0; i < listed.size(); i++) {
            String key = listed.get(i).key();
            answers.add(found.get(i)
                    .map(CompletableFuture::completedFuture)
                    .orElseGet(() -> trash.putAsync(key, new byte[0], options)));
        }
        Map<String, FileInfo> entries = new TreeMap<>();
        for (int i = 0; i < listed.size(); i++) {
            try {
                entries.put(listed.get(i).key(), Waiting.forResult(answers.get(i)));
            } catch (PreconditionFailedException takenByAnotherSweep) {
                // That one moves the file.
            } catch (KeplerException failure) {
                fail(MOVED, listed.get(i), failure);
            }
        }
        return entries;
    }

    /** A file that is refused although it looks unchanged has notes that this caller may not see. So the second attempt leaves those out. */
    private List<FileInfo> deleteIfSame(List<FileInfo> copied) throws KeplerException {
        List<FileInfo> deleted = new ArrayList<>();
        List<FileInfo> open = copied;
        for (Function<Notes, Trait> same :
                List.<Function<Notes, Trait>>of(Trait.SameNotes::of, Trait.SameNotes::apartFromS3)) {
            List<Optional<KeplerException>> outcomes = delete(
                    files, open, file -> DeleteOptions.ifMatch(file.etag()).withRequired(same.apply(file.notes())));
            deleted.addAll(succeeded(open, outcomes, MOVED));
            open = refusedThoughUnchanged(files, open, outcomes);
        }
        open.forEach(this::failAtEarlierRelease);
        return deleted;
    }

    private void failAtEarlierRelease(FileInfo file) {
        fail(
                MOVED,
                file,
                new PreconditionFailedException("a node cannot compare its notes. Update all nodes to this release"));
    }

    private static List<FileInfo> refusedThoughUnchanged(
            Bucket bucket, List<FileInfo> batch, List<Optional<KeplerException>> outcomes) throws KeplerException {
        List<FileInfo> refused = new ArrayList<>();
        for (int i = 0; i < batch.size(); i++) {
            FileInfo file = batch.get(i);
            if (outcomes.get(i).orElse(null) instanceof PreconditionFailedException
                    && bucket.find(file.key()).filter(now -> isSame(now, file)).isPresent()) {
                refused.add(file);
            }
        }
        return refused;
    }

    private static boolean isSame(FileInfo now, FileInfo listed) {
        return now.etag().equals(listed.etag()) && now.notes().equals(listed.notes());
    }

    /** Returns the entries of the trash whose key has no file. */
    List<FileInfo> withoutFile(List<FileInfo> entries) throws KeplerException {
        List<Optional<FileInfo>> current = find(files, entries);
        List<FileInfo> alone = new ArrayList<>();
        for (int i = 0; i < entries.size(); i++) {
            if (current.get(i).isEmpty()) {
                alone.add(entries.get(i));
            }
        }
        return alone;
    }

    static boolean isSuperseded(FileInfo entry) {
        return TrashEntry.isSuperseded(entry, StateDate.isOfRestored(entry.bucket(), entry.key(), entry.version()));
    }

    boolean canReturn(String key) throws KeplerException {
        return trash.find(key).filter(entry -> !isSuperseded(entry)).isPresent();
    }

    /** Marks those of these entries whose key has a later file. A node does that too, before it removes such a file. */
    void markSuperseded(List<FileInfo> entries) throws KeplerException {
        for (FileInfo entry : entries) {
            FileInfo file = files.find(entry.key()).orElse(null);
            if (file != null
                    && TrashEntry.isSupersededBy(
                            entry.version(),
                            file.version(),
                            StateDate.isWrittenAfter(file, writtenMillis(file), entry, writtenMillis(entry)))) {
                try {
                    var unused = trash.annotate(
                            entry.key(),
                            Optional.of(entry.version()),
                            notes -> TrashEntry.isSuperseded(entry.version(), notes)
                                    ? notes
                                    : TrashEntry.superseded(entry.version(), notes, file.version()));
                } catch (KeplerException failure) {
                    var unused = succeeded(List.of(entry), List.of(Optional.of(failure)), "marked as replaced");
                }
            }
        }
    }

    /** Copies entries back under their keys, and replaces no file. Only {@link ReturnNotices} may call it, which also erases the entries. */
    List<CopyResult> restore(List<FileInfo> entries, SweepTime began) throws KeplerException {
        List<Copy> copies = entries.stream()
                .map(entry -> new Copy(
                        Piece.of(entry), entry.key(), optionsOfReturn(entry).withVersion(idOfReturn(entry, began))))
                .toList();
        List<CopyResult> results = new ArrayList<>();
        for (CopyResult result : copy(files, copies)) {
            results.add(withoutForbiddenGrants(result));
        }
        var unused =
                succeeded(entries, results.stream().map(CopyResult::failure).toList(), BROUGHT_BACK);
        return results;
    }

    static VersionId idOfReturn(FileInfo entry, SweepTime began) {
        return StateDate.idOfCopy(
                entry.version(), began.clusterMillis().orElse(began.date().toEpochMilli()), 0);
    }

    /** A plain copy inherits everything, except grants that have no effect in the trash. */
    private static PutOptions optionsOfReturn(FileInfo entry) {
        return CopyAccess.hasGrants(entry.notes())
                ? PutOptions.ifAbsent()
                        .withContentType(entry.contentType())
                        .withMetadata(entry.metadata())
                        .withNotes(entry.notes())
                : PutOptions.ifAbsent();
    }

    /** Only an access key with every right for the bucket may write grants. With any other, the file comes back private. */
    private CopyResult withoutForbiddenGrants(CopyResult first) throws KeplerException {
        boolean isForbidden = first.failure().orElse(null) instanceof ForbiddenException;
        return isForbidden && CopyAccess.hasGrants(first.copy().options().notes())
                ? files.copyBatch(List.of(first.copy()
                                .withOptions(PutOptions.ifAbsent()
                                        .withVersion(
                                                first.copy().options().version().orElseThrow()))))
                        .get(0)
                : first;
    }

    /** Deletes entries of the trash for good. */
    List<FileInfo> erase(List<FileInfo> entries) throws KeplerException {
        return succeeded(
                entries,
                delete(trash, entries, entry -> DeleteOptions.ifMatch(entry.etag())),
                "deleted from the trash");
    }

    private static List<Optional<FileInfo>> find(Bucket bucket, List<FileInfo> files) throws KeplerException {
        List<CompletableFuture<Optional<FileInfo>>> lookups =
                files.stream().map(file -> bucket.findAsync(file.key())).toList();
        List<Optional<FileInfo>> found = new ArrayList<>();
        for (CompletableFuture<Optional<FileInfo>> lookup : lookups) {
            found.add(Waiting.forResult(lookup));
        }
        return found;
    }

    private static List<CopyResult> copy(Bucket target, List<Copy> copies) throws KeplerException {
        return copies.isEmpty() ? List.of() : target.copyBatch(copies);
    }

    private static List<Optional<KeplerException>> delete(
            Bucket bucket, List<FileInfo> versions, Function<FileInfo, DeleteOptions> condition)
            throws KeplerException {
        List<Deletion> deletions = versions.stream()
                .map(file -> Deletion.of(file.key()).withOptions(condition.apply(file)))
                .toList();
        List<DeleteResult> results = deletions.isEmpty() ? List.of() : bucket.deleteBatch(deletions);
        return results.stream().map(DeleteResult::failure).toList();
    }

    private void fail(String action, FileInfo file, KeplerException cause) {
        failures.add(action, file.key(), cause);
    }

    private List<FileInfo> succeeded(List<FileInfo> batch, List<Optional<KeplerException>> outcomes, String action) {
        List<FileInfo> done = new ArrayList<>();
        for (int i = 0; i < batch.size(); i++) {
            KeplerException failure = outcomes.get(i).orElse(null);
            if (failure == null) {
                done.add(batch.get(i));
            } else if (!(failure instanceof PreconditionFailedException || failure instanceof NotFoundException)) {
                fail(action, batch.get(i), failure);
            }
        }
        return done;
    }
}
