package io.keplerfs.nio;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.FleetingSnapshot;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.inner.PathChange;
import io.keplerfs.lock.file.Takeover;
import io.keplerfs.nio.protocol.AtomicMoves;
import io.keplerfs.nio.protocol.Environment;
import io.keplerfs.nio.protocol.FileLocks;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.nio.protocol.Repeats;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Interrupts;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.CopyOption;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Copies or moves one file or one empty directory, also between buckets and clusters. A file replaces a file in one put, so a failure
 * leaves the old target. A move deletes only the version that it has copied. {@link AtomicMoves} has the steps of an atomic one.
 *
 * <p>A move cannot be atomic if it replaces a directory, or if the notes of its source are full or may not be changed. It needs
 * no room in the quota unless the bucket keeps versions. Where the client takes the single steps, the bucket may exceed its quota
 * by 16 times the size of the file, up to twice the quota. If others
 * access the same names, the target can appear even after the move has failed at a quota. In a move from or to another provider,
 * the JDK deletes the source even if it has changed.
 */
record FileCopy(Entry source, BucketPath target, boolean replace, Kind kind) {
    private static final int MOST_JOINS = 8;
    private static final Duration LONGEST_RACE = Duration.ofSeconds(30);

    /** Decides which attributes the target gets. */
    enum Kind {
        COPY,
        COPY_WITH_ATTRIBUTES,
        MOVE
    }

    static void copy(BucketPath from, BucketPath to, List<CopyOption> options) throws IOException {
        allowOnly(options, Set.of(REPLACE_EXISTING, NOFOLLOW_LINKS, COPY_ATTRIBUTES));
        // An append can follow an edit, but an edit is refused after an append.
        for (OpenFile writer : from.getFileSystem().writersOf(from)) {
            writer.storeEditsOf(from);
        }
        from.getFileSystem().storeAppendsTo(from);
        FileCopy copy = new FileCopy(
                FileTree.require(from),
                to,
                options.contains(REPLACE_EXISTING),
                options.contains(COPY_ATTRIBUTES) ? Kind.COPY_WITH_ATTRIBUTES : Kind.COPY);
        List<OpenFile> replaced = copy.replace ? to.getFileSystem().writersOf(to) : List.of();
        OpenFile.whilePaused(replaced, () -> {
            Moved copied = to.getFileSystem().repeats().untilWon(to, () -> {
                Optional<Entry> old = FileTree.findToChange(to);
                return isSameFile(copy.source, old) ? Optional.of(Moved.NO_FILE) : copy.tryOver(old);
            });
            if (!copied.copy.equals(copied.source)) {
                replaced.forEach(writer -> writer.giveWayAt(to));
            }
        });
    }

    /** The writers that this file system has open for the source store their changes first, and then follow the file. */
    static void move(BucketPath from, BucketPath to, List<CopyOption> options) throws IOException {
        allowOnly(options, Set.of(REPLACE_EXISTING, NOFOLLOW_LINKS, ATOMIC_MOVE));
        List<OpenFile> open = new ArrayList<>(from.getFileSystem().writersOf(from));
        open.addAll(to.getFileSystem().writersOf(to));
        // An append can follow an edit, but an edit is refused after an append.
        open.sort(Comparator.comparing(writer -> writer.request().appends()));
        OpenFile.whilePaused(open, () -> moveWith(open, from, to, options));
    }

    private static void moveWith(List<OpenFile> open, BucketPath from, BucketPath to, List<CopyOption> options)
            throws IOException {
        List<OpenFile> writers = new ArrayList<>();
        List<OpenFile> stored = new ArrayList<>();
        for (OpenFile writer : open.stream().filter(any -> any.isWriterOf(from)).toList()) {
            if (writer.state().hasChanges() && writer.storeIfCurrent()) {
                for (OpenFile earlier : stored) {
                    earlier.catchUp();
                }
                stored.add(writer);
            }
            // A whole draft that somebody has overtaken stays with its name, so that it cannot replace the moved file.
            if (!writer.wouldCreate()) {
                writers.add(writer);
            }
        }
        boolean isAtomic = options.contains(ATOMIC_MOVE);
        boolean replace = isAtomic || options.contains(REPLACE_EXISTING);
        Takeover watch = new Takeover();
        Moved moved;
        try {
            moved = from.getFileSystem().repeats().untilWon(from, () -> tryMove(from, to, isAtomic, replace, watch));
        } catch (IndeterminateException unfinished) {
            // The caller is told that a look at the source completes the move.
            from.getFileSystem().listed().remove(to.directory());
            throw unfinished;
        }
        if (replace && !moved.copy.equals(moved.source)) {
            open.stream().filter(writer -> !writer.isWriterOf(from)).forEach(writer -> writer.giveWayAt(to));
        }
        if (!writers.isEmpty() && !moved.copy.equals(moved.source)) {
            // A writer can only store to its own bucket, so it stays behind if the copy is not there.
            Optional<FileInfo> copy =
                    from.bucket().find(to.key()).filter(file -> file.version().equals(moved.copy));
            if (copy.isPresent() || from.getFileSystem().equals(to.getFileSystem())) {
                for (OpenFile writer : writers) {
                    writer.follow(
                            to,
                            copy.flatMap(MoveClaim::behind)
                                    .map(MoveClaim::source)
                                    .orElse(moved.source),
                            copy);
                }
            }
        }
    }

    /** The versions before and after a copy. They are equal for a directory, and if nothing was to do. A node does not tell the source. */
    private record Moved(VersionId source, VersionId copy) {
        static final Moved NO_FILE = new Moved(VersionId.NONE, VersionId.NONE);
    }

    private static void allowOnly(List<CopyOption> options, Set<CopyOption> allowed) {
        if (!allowed.containsAll(options)) {
            throw new UnsupportedOperationException("this call takes the options " + allowed + ", not " + options);
        }
    }

    /**
     * Empty if source or target have changed meanwhile.
     *
     * @param watch of the claim of another mover that has the same target
     */
    private static Optional<Moved> tryMove(
            BucketPath from, BucketPath to, boolean isAtomic, boolean replace, Takeover watch) throws IOException {
        Optional<VersionId> byNode = from.getFileSystem().equals(to.getFileSystem())
                ? from.getFileSystem().offerToNode(from, new PathChange.Move(to.key(), replace))
                : Optional.empty();
        if (byNode.isPresent()) {
            return Optional.of(new Moved(VersionId.NONE, byNode.get()));
        }
        Retry.Call<Optional<Entry>> atTarget = FileTree.startFindToWrite(
                to, LookupHints.Write.MOVE, to.getFileSystem().hints().expectsNewName(LookupHints.Write.MOVE));
        Entry source = FileTree.requireToMove(from);
        if (source.isRegularFile()) {
            FileInfo found = source.stored().orElseThrow();
            Optional<MoveClaim> rival = MoveClaim.on(found)
                    .filter(claim -> claim.createsTarget()
                            && claim.targetKey().equals(to.key())
                            && from.getFileSystem().equals(to.getFileSystem()));
            if (rival.isPresent()) {
                if (!from.getFileSystem().moves().mayTakeOver(rival.get(), watch)) {
                    return Optional.empty();
                }
                return new FileCopy(source, to, replace, Kind.MOVE).tryWithinBucket(Optional.empty());
            }
            Optional<FileInfo> ready = FileTree.prepareChange(from, found);
            if (ready.isEmpty()) {
                return Optional.empty();
            }
            source = Entry.file(from, ready.get());
        }
        Optional<Entry> old = atTarget.run();
        if (source.isDirectory()
                || old.filter(entry -> !replace || entry.isDirectory()).isPresent()) {
            // That answer may be older than the source, and no condition of a write would check it here.
            old = FileTree.findToChange(to);
        }
        if (isSameFile(source, old)) {
            return Optional.of(Moved.NO_FILE);
        }
        FileCopy move = new FileCopy(source, to, replace, Kind.MOVE);
        return isAtomic ? move.tryAtomically(old) : move.tryPlainly(old);
    }

    private Optional<Moved> tryAtomically(Optional<Entry> old) throws IOException {
        BucketPath from = source.path();
        if (source.isDirectory()) {
            throw new AtomicMoveNotSupportedException(
                    from.toString(),
                    target.toString(),
                    "only a file moves in one step. Move the files of a directory one by one");
        } else if (!isSameBucket(source, target)) {
            throw new AtomicMoveNotSupportedException(
                    from.toString(),
                    target.toString(),
                    "a file moves in one step only within its bucket. Without this option, it still replaces the target in one step");
        } else if (old.filter(Entry::isDirectory).isPresent()) {
            throw new FileSystemException(from.toString(), target.toString(), "the target is a directory");
        }
        return tryWithinBucket(old);
    }

    /** As on a disk, a plain move is atomic wherever it can be. Otherwise the loser of a race would leave a copy. */
    private Optional<Moved> tryPlainly(Optional<Entry> old) throws IOException {
        if (source.isRegularFile() && old.filter(Entry::isDirectory).isEmpty() && isSameBucket(source, target)) {
            try {
                return tryWithinBucket(old);
            } catch (ForbiddenException | InvalidRequestException noClaim) {
                if (noClaim instanceof ForbiddenException refusal && refusal.isQuotaExceeded()) {
                    // A copy without a claim needs the same room. If it found some now, the move would not be atomic.
                    throw refusal;
                }
                // The caller may not change the notes of the source, or they have no room. Nothing has moved.
            }
        }
        requireMovable();
        Optional<Moved> moved = tryOver(old);
        if (moved.isPresent()) {
            deleteSource(moved.get().source);
        }
        return moved;
    }

    private Optional<Moved> tryWithinBucket(Optional<Entry> old) throws IOException {
        BucketPath from = source.path();
        Retry.Call<Boolean> hasParent = old.isPresent() || isSameDirectory(from, target)
                ? () -> true
                : ParallelReads.exists(target.directory());
        Retry.Call<Boolean> isKept = isKept(from, target);
        requireMayWrite(old);
        FileTree.requireParent(target, hasParent);
        return tryClaimAndMove(from, source.stored().orElseThrow(), target, old.flatMap(Entry::stored), isKept);
    }

    /** Sends the read that tells whether the directory of the source outlasts the move without a new marker. */
    private static Retry.Call<Boolean> isKept(BucketPath from, BucketPath to) {
        return isSameDirectory(from, to) ? () -> true : ParallelReads.isMarked(from.directory());
    }

    private static Optional<Moved> tryClaimAndMove(
            BucketPath from, FileInfo file, BucketPath to, Optional<FileInfo> replaced, Retry.Call<Boolean> isKept)
            throws IOException {
        BucketFileSystem files = from.getFileSystem();
        Repeats.Race<Moved> move = () -> files.change(() -> files.moves().tryMove(file, to.key(), replaced))
                .map(copy -> new Moved(file.version(), copy));
        return FileTree.takeOut(from, isKept, move);
    }

    private static boolean isSameDirectory(BucketPath from, BucketPath to) {
        return from.directory().key().equals(to.directory().key());
    }

    private void requireMayWrite(Optional<Entry> old) throws IOException {
        if (!replace) {
            if (old.isPresent()) {
                throw new FileAlreadyExistsException(target.toString());
            }
            FileTree.requireUnreserved(target);
        }
    }

    /** Two lookups of a busy file find different versions. */
    private static boolean isSameFile(Entry source, Optional<Entry> target) throws IOException {
        if (target.isEmpty() || !source.path().key().equals(target.get().path().key())) {
            return false;
        }
        return source.isSameAs(target.get())
                || (source.isRegularFile() && isSameBucket(source, target.get().path()));
    }

    /** Names repeat in other clusters. So two file systems show one bucket if both see a version, and two if only one does while it lasts. */
    private static boolean isSameBucket(Entry file, BucketPath to) throws IOException {
        BucketPath from = file.path();
        if (from.getFileSystem().equals(to.getFileSystem()) || isSameHandle(from, to)) {
            return true;
        }
        return from.bucket().name().equals(to.bucket().name())
                && (shows(to, file) || (!shows(from, file) && seesLockOf(from, to)));
    }

    @SuppressWarnings("ReferenceEquality") // A wrapper may pass equals on to the bucket whose keys it changes.
    private static boolean isSameHandle(BucketPath from, BucketPath to) {
        return from.bucket() == to.bucket();
    }

    private static boolean shows(BucketPath anyPath, Entry file) throws KeplerException {
        return anyPath.bucket()
                .find(file.path().key())
                .filter(found -> file.hasVersion(found.version()))
                .isPresent();
    }

    /** A file that keeps changing proves nothing. The lock of a random name does, and needs neither quota nor a clean-up after a crash. */
    private static boolean seesLockOf(BucketPath from, BucketPath to) throws IOException {
        String name =
                to.key() + "." + to.getFileSystem().repeats().environment().random();
        FileLocks.Region witness = to.getFileSystem().locks().reserve(name, 0, 1);
        try {
            return witness.lock(true, () -> true) && from.bucket().exists(ReservedKeys.lockOf(name));
        } catch (ForbiddenException unproven) {
            return false;
        } finally {
            witness.release();
        }
    }

    private void requireMovable() throws IOException {
        BucketPath from = source.path();
        if (source.isDirectory()
                && from.getFileSystem().equals(target.getFileSystem())
                && target.key().startsWith(from.prefix())) {
            throw new FileSystemException(from.toString(), target.toString(), "a directory cannot move into itself");
        }
        FileTree.requireRemovable(source);
    }

    /** Writes the target. Empty if the entry that is in its way has changed since the lookup. */
    private Optional<Moved> tryOver(Optional<Entry> old) throws IOException {
        requireMayWrite(old);
        if (old.isEmpty()) {
            FileTree.requireParent(target);
        } else if ((source.isDirectory() || old.get().isDirectory()) && !FileTree.tryDelete(old.get())) {
            return Optional.empty();
        }
        return Optional.of(writeTarget());
    }

    private Moved writeTarget() throws IOException {
        if (source.isDirectory()) {
            FileTree.putMarker(
                    target, source.stored().map(this::attributesOfCopy).orElse(Notes.NONE));
            VersionId marker = source.stored().map(FileInfo::version).orElse(VersionId.NONE);
            return new Moved(marker, marker);
        }
        try {
            return target.getFileSystem()
                    .change(() -> copyFile(replace ? PutOptions.defaults() : PutOptions.ifAbsent()));
        } catch (KeplerException failure) {
            throw FileTree.translate(failure, target, !replace);
        }
    }

    private Notes notesOfCopy(FileInfo original) {
        Environment environment = target.getFileSystem().repeats().environment();
        return switch (kind) {
            case COPY -> FileNotes.ofPlainCopy(original.notes(), environment.now());
            case COPY_WITH_ATTRIBUTES, MOVE -> FileNotes.withTimeOf(original);
        };
    }

    private Notes attributesOfCopy(FileInfo original) {
        return FileNotes.attributesIn(notesOfCopy(original));
    }

    /** Another cluster finds no version at all, so a busy source must not keep its copy waiting. Only an encrypted one may. */
    private Moved copyFile(PutOptions options) throws IOException {
        AtomicInteger attempts = new AtomicInteger();
        return target.getFileSystem().repeats().untilWon(target, LONGEST_RACE, () -> {
            int earlier = attempts.getAndIncrement();
            if (earlier < MOST_JOINS) {
                return tryCopy(earlier == 0 ? source.stored().orElseThrow() : currentSource(), options);
            }
            FileSnapshot file = snapshotOfSource();
            return FleetingSnapshot.isEncrypted(file)
                    ? tryCopy(file.info(), options)
                    : Optional.of(sendBytes(file, options));
        });
    }

    private Moved sendBytes(FileSnapshot file, PutOptions options) throws IOException {
        return Interrupts.repeated(UnavailableException.class, () -> copyBytes(file, options));
    }

    private FileInfo currentSource() throws IOException {
        return source.path()
                .bucket()
                .find(source.path().key())
                .orElseThrow(() ->
                        new NoSuchFileException(source.path().toString(), null, "it was deleted before its copy"));
    }

    /** Empty if the source has changed since its lookup. Sending its bytes would then drop its encryption for no reason. */
    private Optional<Moved> tryCopy(FileInfo version, PutOptions options) throws IOException {
        Notes wanted = notesOfCopy(version);
        boolean inherits = wanted.equals(version.notes());
        Optional<Notes> own =
                inherits ? Optional.empty() : FileNotes.forCopy(MoveClaim.forCopyOf(version.version(), wanted));
        FileInfo copy;
        try {
            PutOptions described = own.map(
                            notes -> alike(options, version).withNotes(notes).withInheritance())
                    .orElse(options);
            copy = target.getFileSystem()
                    .repeats()
                    .untilKnown(
                            described,
                            attempt -> target.bucket().join(target.key(), List.of(Piece.of(version)), attempt));
        } catch (NotFoundException | ForbiddenException outOfReach) {
            if (outOfReach instanceof NotFoundException
                    && !currentSource().version().equals(version.version())) {
                return Optional.empty();
            }
            // The source is in another cluster, or needs another access key.
            return Optional.of(sendBytes(snapshotOfSource(), options));
        }
        if (!inherits && own.isEmpty()) {
            correctAttributes(copy, version);
        }
        return Optional.of(new Moved(version.version(), copy.version()));
    }

    /** For a copy that has inherited the notes of its original. */
    private void correctAttributes(FileInfo copy, FileInfo original) {
        try {
            target.bucket()
                    .annotate(
                            copy.key(),
                            Optional.of(copy.version()),
                            notes -> FileNotes.withAttributes(notes, attributesOfCopy(original)));
        } catch (KeplerException refused) {
            // The copy has happened, so it must not fail.
        }
    }

    private static PutOptions alike(PutOptions options, FileInfo original) {
        return options.withContentType(original.contentType()).withMetadata(original.metadata());
    }

    private Moved copyBytes(FileSnapshot file, PutOptions options) throws IOException {
        FileInfo version = file.info();
        try (InputStream content = file.stream()) {
            PutOptions described = alike(options, version)
                    .withNotes(FileNotes.forSentCopy(MoveClaim.forCopyOf(version.version(), notesOfCopy(version))));
            return new Moved(
                    version.version(),
                    target.bucket().put(target.key(), content, described).version());
        }
    }

    private FileSnapshot snapshotOfSource() throws IOException {
        try {
            return source.path().bucket().snapshot(source.path().key(), GetOptions.defaults());
        } catch (NotFoundException gone) {
            throw FileTree.translate(gone, source.path(), false);
        }
    }

    /** The cause of a failure may say that nothing has changed, which is not true of the move. */
    private void deleteSource(VersionId copied) throws IOException {
        try {
            if (!FileTree.deleteVersion(source, copied)) {
                throw new PreconditionFailedException(source.path() + " no longer has the version " + copied);
            }
        } catch (KeplerException failure) {
            String why = failure instanceof PreconditionFailedException
                    ? "somebody has replaced, moved or deleted the source meanwhile"
                    : "the source may still exist: " + failure.getMessage();
            IOException halfDone = new FileSystemException(
                    source.path().toString(), target.toString(), "the target is written, but " + why);
            halfDone.initCause(failure);
            throw halfDone;
        }
    }
}
