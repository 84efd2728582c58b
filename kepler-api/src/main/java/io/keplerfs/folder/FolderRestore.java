package io.keplerfs.folder;

import io.keplerfs.CopyAccess;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.Hold;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.folder.FileResult.Action;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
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
    private final CopyAccess access;
    private final HistoryGaps gaps;

    /**
     * What the history of one key says.
     *
     * @param name for filters and results
     * @param then null if all versions are later
     * @param next the oldest version after the time, null if there is none
     */
    private record Past(
            String name,
            FileVersion newest,
            @Nullable FileVersion then,
            @Nullable FileVersion next) {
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
    FolderRestore(FolderRun run, Folder source, String path, Instant time, CopyAccess access, HistoryGaps gaps) {
        this.run = run;
        this.options = run.options();
        this.source = source;
        this.path = path;
        this.time = time;
        this.access = access;
        this.gaps = gaps;
    }

    /** A mistyped path must not pass for one that needs no restore. */
    void requireHistory() throws KeplerException {
        if (!path.isEmpty()
                && gaps.ofVanishedKeys(source.prefix()).isEmpty()
                && !hasOwnFile()
                && !source.bucket().versions().list(source.prefix()).iterator().hasNext()) {
            throw new NotFoundException("there is no file or folder "
                    + source.bucket().name() + "/" + path + ", not even among the older versions");
        }
    }

    private boolean hasOwnFile() throws KeplerException {
        return !path.equals(source.prefix())
                && source.bucket().versions().find(path, Optional.empty()).isPresent();
    }

    private boolean isOneFile() throws KeplerException {
        return hasOwnFile()
                && !source.bucket().versions().list(source.prefix()).iterator().hasNext();
    }

    void inPlace() throws IOException {
        submitAll(
                source,
                true,
                past -> past.newest().marker() ? null : past.newest().file());
    }

    void intoEmpty(Folder target) throws IOException {
        submitAll(target, true, past -> null);
    }

    void into(Folder target, boolean keepsVersions) throws IOException {
        StoredFiles files = new StoredFiles(target, NameFilter.ALL);
        submitAll(
                target,
                keepsVersions,
                past -> past.key().startsWith(target.prefix())
                        ? files.find(past.name())
                        : target.bucket().find(past.key()).orElse(null));
    }

    private void submitAll(Folder target, boolean keepsVersions, Present present) throws IOException {
        forEachKey(past -> {
            FileInfo current = present.of(past);
            run.submit(past.name(), past.sizeBytes(), sent -> restore(past, target, current, keepsVersions));
        });
        Optional<String> vanished = gaps.ofVanishedKeys(source.prefix());
        if (vanished.isPresent() && !isOneFile()) {
            run.awaitIdle();
            run.record(FileResult.failed(ANY_NAME, new IOException(vanished.get())));
        }
    }

    private void forEachKey(Visitor visitor) throws IOException {
        if (hasOwnFile()) {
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
                past = new Past(key.substring(nameAt), version, null, null);
            }
            if (past.then() == null) {
                past = version.file().modifiedAt().isAfter(time)
                        ? new Past(past.name(), past.newest(), null, version)
                        : new Past(past.name(), past.newest(), version, past.next());
            }
        }
        visit(past, visitor);
    }

    private void visit(@Nullable Past past, Visitor visitor) throws IOException {
        if (past != null && options.filter().test(past.name())) {
            visitor.visit(past);
        }
    }

    private FileResult restore(Past past, Folder target, @Nullable FileInfo current, boolean keepsVersions)
            throws IOException {
        FileVersion then = past.then();
        FileInfo wanted = then == null || then.marker() ? null : then.file();
        Optional<String> gap = gaps.ofKey(then, past.next());
        if (gap.isPresent() && (current == null || !options.putOptions().onlyIfAbsent())) {
            throw new IOException(gap.get() + (current == null ? "" : ". The present file stays"));
        } else if (then == null
                && !options.deletes()
                && (current != null || !past.newest().marker())) {
            return FileResult.skipped(
                    past.name(),
                    "it has only versions that are newer than " + time
                            + (current == null ? "" : ". --delete-newer deletes it"));
        } else if (current == null ? wanted == null : wanted != null && isSame(wanted, current)) {
            return FileResult.of(past.name(), Action.UNCHANGED, past.sizeBytes());
        } else if (current != null && options.putOptions().onlyIfAbsent()) {
            return FileResult.skipped(past.name(), "the target exists");
        } else if (current != null && !keepsVersions) {
            throw new InvalidRequestException(
                    "the bucket " + current.bucket()
                            + " has another file with this key, and keeps no versions. Delete that file, or turn versioning on");
        }
        try {
            if (wanted != null) {
                copy(wanted, target, current);
                return FileResult.of(past.name(), Action.TRANSFERRED, wanted.sizeBytes());
            }
            FileInfo extra = Objects.requireNonNull(current);
            if (!options.dryRun()) {
                run.guards().claimDelete();
                target.bucket().delete(extra.key(), options.deleteOptions().withIfMatch(extra.etag()));
            }
            return FileResult.of(past.name(), Action.DELETED, extra.sizeBytes());
        } catch (PreconditionFailedException changed) {
            throw new IOException("somebody has written or deleted it meanwhile, and that stays", changed);
        }
    }

    private void copy(FileInfo wanted, Folder target, @Nullable FileInfo current) throws KeplerException {
        PutOptions given = options.putOptions();
        PutOptions conditional = current == null ? given.withIfAbsent() : given.withIfMatch(current.etag());
        if (!options.dryRun()) {
            target.bucket()
                    .join(
                            wanted.key(),
                            List.of(Piece.of(wanted)),
                            conditional.withVersion(CopyIds.forCopyOf(wanted.version())));
        }
    }

    /** Notes can change without a new version. */
    private boolean isSame(FileInfo wanted, FileInfo current) {
        return (current.version().equals(wanted.version()) || CopyIds.isCopyOf(current.version(), wanted.version()))
                && current.sizeBytes() == wanted.sizeBytes()
                && current.notes()
                        .withHold(Hold.NONE)
                        .equals(access.notesOf(wanted.notes()).withHold(Hold.NONE));
    }
}
