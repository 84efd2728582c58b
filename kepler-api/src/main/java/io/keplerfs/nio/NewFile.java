package io.keplerfs.nio;

import static java.nio.file.StandardOpenOption.CREATE_NEW;

import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.nio.content.Draft;
import io.keplerfs.nio.content.OverwriteRule;
import io.keplerfs.nio.content.VersionReader;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.nio.protocol.Reservations.Reservation;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Creates a file that its open has not found. A {@linkplain OpenRequest#isPlain plain writer} creates it with its first store, and every
 * other writer at the open. With {@code CREATE_NEW}, both hold a {@link Reservation} until then.
 */
final class NewFile {
    /** The JDK tells a provider in no other way that a channel will be closed at once, or that its name is random. */
    private static final int FRAMES_TO_CALLER = 20;

    private static final String TEMP_FILES = "java.nio.file.TempFileHelper";

    /** The copy with {@code REPLACE_EXISTING} that has just deleted its target. The JDK opens that with {@code CREATE_NEW} next. */
    private static final ThreadLocal<String> REPLACED = new ThreadLocal<>();

    private NewFile() {}

    /** Is told of each {@code deleteIfExists} that has succeeded. */
    static void noteDelete(Path path) {
        callingCopy(path).ifPresent(REPLACED::set);
    }

    /** Tells the output stream of a copy from others. */
    static OpenRequest.Kind kindOfStream(Path path, List<OpenOption> options) {
        if (isReplacedByCopy(path)) {
            return OpenRequest.Kind.REPLACING_COPY;
        }
        return options.contains(CREATE_NEW) && callingCopy(path).isPresent()
                ? OpenRequest.Kind.COPY
                : OpenRequest.Kind.OUTPUT_STREAM;
    }

    /** Whether this open belongs to a copy that replaces. It must take the name from others, or one of two such copies would fail. */
    private static boolean isReplacedByCopy(Path path) {
        String deleted = REPLACED.get();
        REPLACED.remove();
        return deleted != null && callingCopy(path).equals(Optional.of(deleted));
    }

    /** Names the copy of the JDK that calls the provider. That is {@code copyToForeignTarget} for a file, or {@code copy} for a stream. */
    private static Optional<String> callingCopy(Path target) {
        return StackWalker.getInstance()
                .walk(frames -> frames.limit(FRAMES_TO_CALLER)
                        .dropWhile(frame -> !frame.getClassName().startsWith("java.nio.file."))
                        .takeWhile(frame -> frame.getClassName().startsWith("java.nio.file."))
                        .map(frame -> frame.getMethodName() + " " + target)
                        .filter(call -> call.startsWith("copy"))
                        .max(String::compareTo));
    }

    /** Looks up the path of an open that may create its file. If it finds nothing, it checks that the directory exists. */
    static Optional<Entry> findInDirectory(OpenRequest request) throws IOException {
        BucketPath path = request.path();
        Optional<Entry> old;
        Retry.Call<Boolean> hasParent =
                () -> ParallelReads.exists(path.directory()).run();
        if (request.truncates() || request.options().contains(CREATE_NEW)) {
            boolean isLikelyNew = path.getFileSystem().hints().expectsNewName(LookupHints.Write.OPEN);
            Retry.Call<Optional<Entry>> found = FileTree.startFindToWrite(path, LookupHints.Write.OPEN, isLikelyNew);
            hasParent = isLikelyNew ? ParallelReads.exists(path.directory()) : hasParent;
            old = found.run();
        } else {
            // Such a writer expects content, and must not take a file that has gone with its directory for a new one.
            old = FileTree.findToChange(path);
        }
        if (old.isEmpty()) {
            FileTree.requireParent(path, hasParent);
        }
        return old;
    }

    /**
     * Empty if somebody else has just created the file, or is about to.
     *
     * @param beganNanos when the open began
     */
    static Optional<OpenFile> tryOpen(OpenRequest request, PutOptions description, long beganNanos) throws IOException {
        BucketPath path = request.path();
        boolean isPlain = request.isPlain(Optional.empty());
        if (!request.options().contains(CREATE_NEW)) {
            return isPlain
                    ? Optional.of(OpenFile.toWrite(request, Optional.empty(), false, description))
                    : tryCreate(request, description);
        } else if (isCalledBy(TEMP_FILES, "create")) {
            return tryCreate(request, description);
        }
        boolean isBrief = !isPlain || isCalledBy(Files.class.getName(), "createFile");
        Optional<Reservation> reserved =
                path.getFileSystem().reservations().tryReserve(path.key(), path.toString(), isBrief, beganNanos);
        if (reserved.isEmpty()) {
            return Optional.empty();
        }
        Reservation reservation = reserved.get();
        if (!isBrief) {
            return tryOpenReserved(request, description, reservation);
        }
        try (reservation) {
            return tryCreate(request, description);
        }
    }

    /** Opens the target of a copy that replaces. Empty if somebody else had reserved the name. */
    static Optional<OpenFile> tryOpenForCopy(OpenRequest request, PutOptions description) throws IOException {
        BucketPath path = request.path();
        Optional<Reservation> reserved;
        try {
            reserved = path.getFileSystem().reservations().tryReserveForCopy(path.key());
        } catch (ForbiddenException onlyTheFile) {
            // A wrapper may allow the file and refuse its reservation.
            return Optional.of(OpenFile.toWrite(request, Optional.empty(), false, description));
        }
        if (reserved.isEmpty()) {
            return Optional.empty();
        }
        OpenFile file = OpenFile.toWrite(request, Optional.empty(), false, description);
        file.keep(reserved.get());
        return Optional.of(file);
    }

    static boolean isCalledByCopy() {
        return isCalledBy(Files.class.getName(), "copy") || isCalledByImport();
    }

    /** Whether the caller is a copy or a move from another provider. */
    static boolean isCalledByImport() {
        return isCalledBy("java.nio.file.CopyMoveHelper", "copyToForeignTarget");
    }

    /** Whether the caller is {@code Files.write} of an array or {@code Files.writeString}, which have the whole content at the open. */
    static boolean isCalledWithWholeContent() {
        return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(frames -> frames.limit(FRAMES_TO_CALLER)
                        .anyMatch(frame -> frame.getDeclaringClass() == Files.class
                                && frame.getMethodName().equals("write")
                                && frame.getMethodType().parameterList().contains(byte[].class)));
    }

    /** Whether the caller is any {@code Files.write}, which opens and closes the file in one call. */
    static boolean isCalledByWrite() {
        return isCalledBy(Files.class.getName(), "write");
    }

    static boolean isCalledBy(String type, String method) {
        return StackWalker.getInstance()
                .walk(frames -> frames.limit(FRAMES_TO_CALLER)
                        .anyMatch(frame -> frame.getClassName().equals(type)
                                && frame.getMethodName().equals(method)));
    }

    private static Optional<OpenFile> tryCreate(OpenRequest request, PutOptions description) throws IOException {
        BucketPath path = request.path();
        try {
            FileInfo created = FileTree.putEmpty(path, path.key(), description.withContentTypeOf(path.key()));
            return Optional.of(OpenFile.toWrite(request, Optional.of(created), true, description));
        } catch (FileAlreadyExistsException lostRace) {
            return Optional.empty();
        }
    }

    private static Optional<OpenFile> tryOpenReserved(
            OpenRequest request, PutOptions description, Reservation reservation) throws IOException {
        boolean isOpened = false;
        try {
            // The previous holder may have stored the file since the first lookup.
            if (FileTree.findFileToChange(request.path()).isPresent()) {
                throw new FileAlreadyExistsException(request.path().toString());
            }
            OpenFile file = OpenFile.toWrite(request, Optional.empty(), false, description);
            file.keep(reservation);
            isOpened = true;
            return Optional.of(file);
        } finally {
            if (!isOpened) {
                reservation.close();
            }
        }
    }

    /** Runs the first store of a plain writer with {@code CREATE_NEW}, and ends its reservation. */
    static FileInfo storeReserved(BucketPath path, Reservation reservation, Retry.Call<FileInfo> store)
            throws IOException {
        if (!reservation.isStillHeld()) {
            throw FileTree.find(path).isPresent()
                    ? new FileAlreadyExistsException(path.toString())
                    : new FileSystemException(
                            path.toString(),
                            null,
                            "somebody has deleted it, or has taken its name while this process was paused. Nothing was stored");
        }
        try (reservation) {
            return store.run();
        }
    }

    /**
     * Runs the first store of a copy that replaces.
     *
     * <pre>
     * the name has       a complete copy                      a fragment
     * no file            stores                               stores if it has its reservation
     * a fragment         stores                               gives way
     * any other file     stores if it has its reservation     gives way
     * </pre>
     *
     * <p>A complete copy throws instead of giving way to a file that may be an unmarked fragment.
     *
     * @param isFragment whether the source has failed
     * @param hasName tells whether nobody has deleted the name or begun another copy
     * @return empty if the copy has given way
     */
    static Optional<FileInfo> storeCopy(NextVersion next, Draft draft, boolean isFragment, Retry.Call<Boolean> hasName)
            throws IOException {
        BucketPath path = next.path();
        // A source can also end early without a failure.
        OverwriteRule asStalled =
                new OverwriteRule(OverwriteRule.Row.REPLACE, true, true, InnerBucket.keepsFileIdsIn(path.bucket()));
        return path.getFileSystem().repeats().untilWon(path, next.description().timeout(), () -> {
            // The lookup comes first. If the reservation outlasts it, the file is not that of a later copy.
            Optional<FileInfo> current = FileTree.findFileToChange(path);
            boolean stores = isFragment
                    ? current.isEmpty() && hasName.run()
                    : current.isEmpty() || hasName.run() || FileNotes.isFragment(current.get());
            if (!stores) {
                if (!isFragment && mayBeFragment(current.orElseThrow(), draft)) {
                    throw new FileSystemException(
                            path.toString(),
                            null,
                            "a later writer has stored a shorter file, which may be only the start of this one. This copy has"
                                    + " stored nothing. Look at the file, and repeat the copy if it is incomplete");
                }
                return Optional.of(Optional.empty());
            }
            var stored = next.tryStore(draft, asStalled, current);
            // An empty result asks for another attempt.
            return stored.isPresent() ? Optional.of(stored) : Optional.empty();
        });
    }

    /** A stream and a copy of an earlier release do not mark their fragments. */
    private static boolean mayBeFragment(FileInfo file, Draft draft) throws IOException {
        try {
            return draft.mayBeginWith(file);
        } catch (IOException failure) {
            if (VersionReader.isGone(failure)) {
                // The version that has replaced it may be one too.
                return true;
            }
            throw failure;
        }
    }
}
