package io.keplerfs.folder;

import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.Hold;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.folder.FileResult.Action;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Gives each key the state that it had at one time. It reads the versions once, and holds one page of them. */
final class FolderRestore {
    /** Stands in a result for files whose names are lost. */
    private static final String ANY_NAME = "*";

    private final FolderRun run;
    private final FolderOptions options;
    private final Folder source;
    private final String path;
    private final Instant time;
    private final RestorePlan plan;
    private final HistoryGaps gaps;
    private final RestoreWrites writes;

    /**
     * What the history of one key says.
     *
     * @param name for filters and results
     * @param last the newest version that is no marker. It counts only if {@code then} is one
     * @param then null if all versions are later
     * @param next the oldest version after the time, null if there is none
     * @param unversioned the version after the time that was written while versioning was off or suspended, null if there is none
     */
    private record Past(
            String name,
            FileVersion newest,
            FileVersion last,
            @Nullable FileVersion then,
            @Nullable FileVersion next,
            @Nullable FileVersion unversioned) {
        String key() {
            return newest.file().key();
        }

        long sizeBytes() {
            return then == null ? 0 : then.file().sizeBytes();
        }
    }

    private interface Visitor {
        void visit(Past past) throws IOException;
    }

    /** Finds the current file of a key in the target. It is asked in the order of the keys. */
    private interface Present {
        @Nullable
        FileInfo of(Past past) throws IOException;
    }

    /** @param path the prefix of the source, or that without its slash */
    FolderRestore(
            FolderRun run,
            Folder source,
            String path,
            Instant time,
            RestorePlan plan,
            HistoryGaps gaps,
            RestoreWrites writes) {
        this.run = run;
        this.options = run.options();
        this.source = source;
        this.path = path;
        this.time = time;
        this.plan = plan;
        this.gaps = gaps;
        this.writes = writes;
    }

    /** A mistyped path must not pass for one that needs no restore. */
    static void requireHistory(Folder source, String path, HistoryGaps gaps) throws KeplerException {
        if (!path.isEmpty()
                && gaps.ofVanishedKeys(source.prefix()).isEmpty()
                && !hasOwnFile(source, path)
                && !source.bucket().versions().list(source.prefix()).iterator().hasNext()) {
            throw new NotFoundException("there is no file or folder "
                    + source.bucket().name() + "/" + path + ", not even among the older versions");
        }
    }

    private static boolean hasOwnFile(Folder source, String path) throws KeplerException {
        return !path.equals(source.prefix())
                && source.bucket().versions().find(path, Optional.empty()).isPresent();
    }

    private boolean isOneFile() throws KeplerException {
        return hasOwnFile(source, path)
                && !source.bucket().versions().list(source.prefix()).iterator().hasNext();
    }

    void inPlace() throws IOException {
        submitAll(true, past -> past.newest().marker() ? null : past.newest().file());
    }

    void intoEmpty() throws IOException {
        submitAll(true, past -> null);
    }

    void into(Folder target, boolean keepsVersions) throws IOException {
        StoredFiles files = new StoredFiles(target, NameFilter.ALL);
        submitAll(
                keepsVersions,
                past -> past.key().startsWith(target.prefix())
                        ? files.find(past.name())
                        : target.bucket().find(past.key()).orElse(null));
    }

    private void submitAll(boolean keepsVersions, Present present) throws IOException {
        forEachKey(past -> {
            FileInfo current = present.of(past);
            try {
                restore(past, current, keepsVersions);
            } catch (IOException failure) {
                end(past, FileResult.failed(past.name(), failure));
            }
        });
        writes.flush();
        Optional<String> vanished = gaps.ofVanishedKeys(source.prefix());
        if (vanished.isPresent() && !isOneFile()) {
            run.awaitIdle();
            run.record(FileResult.failed(ANY_NAME, new IOException(vanished.get())));
        }
    }

    private void forEachKey(Visitor visitor) throws IOException {
        if (hasOwnFile(source, path)) {
            forEachKey(path, path.lastIndexOf('/') + 1, true, visitor);
        }
        forEachKey(source.prefix(), source.prefix().length(), false, visitor);
    }

    /** A key is visited when the listing has left it, so that the listing never meets what the restore writes. */
    private void forEachKey(String prefix, int nameAt, boolean oneKey, Visitor visitor) throws IOException {
        Past past = null;
        for (FileVersion version : source.bucket().versions().list(prefix)) {
            run.requireRunning();
            String key = version.file().key();
            if (oneKey && !key.equals(prefix)) {
                break;
            } else if (past == null || !past.key().equals(key)) {
                visit(past, visitor);
                past = new Past(key.substring(nameAt), version, version, null, null, null);
            }
            if (past.then() == null) {
                FileVersion last = past.last().marker() ? version : past.last();
                FileVersion unversioned = version.file().versioned() ? past.unversioned() : version;
                past = version.file().modifiedAt().isAfter(time)
                        ? new Past(past.name(), past.newest(), last, null, version, unversioned)
                        : new Past(past.name(), past.newest(), last, version, past.next(), past.unversioned());
            }
        }
        visit(past, visitor);
    }

    private void visit(@Nullable Past past, Visitor visitor) throws IOException {
        if (past != null
                && UserFiles.includes(past.last().file())
                && options.filter().test(past.name())) {
            visitor.visit(past);
        }
    }

    private void restore(Past past, @Nullable FileInfo current, boolean keepsVersions) throws IOException {
        FileVersion then = past.then();
        FileInfo wanted = then == null || then.marker() ? null : then.file();
        Optional<String> gap = gaps.ofKey(then, past.next(), past.unversioned());
        if (gap.isPresent() && (current == null || !options.putOptions().onlyIfAbsent())) {
            throw new IOException(gap.get() + (current == null ? "" : ". The present file stays"));
        } else if (then == null
                && !options.deletes()
                && (current != null || !past.newest().marker())) {
            String reason = "it has only versions that are newer than " + time
                    + (current == null ? "" : ". --delete-newer deletes it");
            end(past, FileResult.skipped(past.name(), reason));
        } else if (current == null ? wanted == null : wanted != null && isSame(past, wanted, current)) {
            end(past, FileResult.of(past.name(), Action.UNCHANGED, past.sizeBytes()));
        } else if (current != null && options.putOptions().onlyIfAbsent()) {
            end(past, FileResult.targetExists(past.name()));
        } else if (current != null && !keepsVersions) {
            throw new InvalidRequestException(
                    "the bucket " + current.bucket()
                            + " has another file with this key, and keeps no versions. Delete that file, or turn versioning on");
        } else if (wanted != null) {
            Notes notes = notesOf(past, wanted, current);
            writes.copy(past.name(), wanted, current, notes, !notes.equals(plan.countingGrants(wanted.notes())));
        } else {
            writes.delete(past.name(), Objects.requireNonNull(current));
        }
    }

    private void end(Past past, FileResult result) {
        run.record(result);
        run.advance(1, past.sizeBytes());
    }

    /** Notes can change without a new version. */
    private boolean isSame(Past past, FileInfo wanted, FileInfo current) {
        boolean isSealedAnew = current.isEncrypted() && !wanted.isEncrypted();
        return (current.version().equals(wanted.version()) || CopyIds.isCopyOf(current.version(), wanted.version()))
                && current.sizeBytes() == wanted.sizeBytes()
                && essence(current.notes(), isSealedAnew).equals(essence(notesOf(past, wanted, current), isSealedAnew));
    }

    /** Leaves out what a copy does not inherit, what encryption and a rewrap change, and the empty ACL that stands for none. */
    private static Notes essence(Notes file, boolean isSealedAnew) {
        Notes notes = S3Notes.grantsIn(file.pairs()).isEmpty() ? file.without(S3Notes.ACL) : file;
        for (String name : S3Notes.OF_STORED_BYTES) {
            notes = notes.without(name);
        }
        return UserFiles.withoutOwnNotes(notes.withHold(Hold.NONE).withTag(isSealedAnew ? "" : notes.tag()));
    }

    /** The owner may have revoked a grant with a later version, with a delete, or in the bucket that gets the file. */
    private Notes notesOf(Past past, FileInfo wanted, @Nullable FileInfo current) {
        Notes notes =
                plan.grantsOf(wanted.notes(), Optional.of(past.last().file().notes()));
        return current == null && !past.newest().marker()
                ? notes
                : plan.grantsOf(notes, Optional.ofNullable(current).map(FileInfo::notes));
    }
}
