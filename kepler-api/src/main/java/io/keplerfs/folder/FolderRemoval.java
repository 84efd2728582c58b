package io.keplerfs.folder;

import io.keplerfs.Bucket;
import io.keplerfs.Conflict;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.KeplerException;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.folder.FileResult.Action;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Deletes files of a folder, or removes all that it has. */
final class FolderRemoval {
    /** The most versions of one key that wait for a worker. The caller's thread removes those of a longer history itself. */
    private static final int MOST_WAITING_VERSIONS = 100;

    private final FolderRun run;
    private final FolderOptions options;
    private final Folder folder;
    private final Bucket bucket;
    private final FolderDeletes deletes;

    FolderRemoval(FolderRun run, Folder folder) {
        this.run = run;
        this.options = run.options();
        this.folder = folder;
        this.bucket = folder.bucket();
        this.deletes = new FolderDeletes(run, bucket);
    }

    void deleteAll() throws IOException {
        run.count(new StoredFiles(folder, options.filter())::count);
        StoredFiles files = new StoredFiles(folder, options.filter());
        for (FileInfo file = files.next(); file != null; file = files.next()) {
            add(folder.nameOf(file), file.sizeBytes(), true, Deletion.of(file.key()));
        }
        flush();
    }

    /** Deletes a file that the source of a sync lacks. The last ones wait for {@link #flush}. */
    void deleteExtra(FileInfo file) {
        add(folder.nameOf(file), file.sizeBytes(), false, Deletion.of(file.key()));
    }

    void flush() {
        deletes.flush();
    }

    private void add(String name, long sizeBytes, boolean ofSource, Deletion deletion) {
        deletes.add(new FolderDeletes.Doomed(name, sizeBytes, ofSource, deletion.withOptions(options.deleteOptions())));
    }

    /** Counts against the limit once, however many attempts it takes. */
    private FolderRun.Task limited(String name, long sizeBytes, Retry.Call<Boolean> delete) {
        boolean[] claimed = new boolean[1];
        return sent -> {
            if (!claimed[0]) {
                run.guards().claimDelete();
                claimed[0] = true;
            }
            return result(name, sizeBytes, delete.run());
        };
    }

    void delete(Iterable<String> names) throws IOException {
        folder.requireBucket();
        for (String name : names) {
            String key = folder.keyOf(name);
            if (!options.filter().test(name)) {
                continue;
            }
            if (!options.dryRun() && options.maxDelete().isEmpty()) {
                add(name, 0, true, Deletion.of(key));
            } else {
                FolderRun.Task delete = limited(
                        name,
                        0,
                        () -> options.dryRun() ? bucket.exists(key) : bucket.delete(key, options.deleteOptions()));
                // A name without a file takes nothing of the limit.
                run.submit(
                        name,
                        0,
                        sent -> options.maxDelete().isPresent() && !bucket.exists(key)
                                ? result(name, 0, false)
                                : delete.run(sent));
            }
        }
        flush();
    }

    private static FileResult result(String name, long sizeBytes, boolean existed) {
        return FileResult.of(name, existed ? Action.DELETED : Action.UNCHANGED, sizeBytes);
    }

    /** Uploads go first, because one of them could still become a file. */
    void purge() throws IOException {
        for (PartUploadInfo upload : bucket.partUploads().list(folder.prefix())) {
            String name = upload.key().substring(folder.prefix().length());
            if (options.filter().test(name)) {
                run.submit(name, 0, limited(name, 0, () -> options.dryRun() || abort(upload)));
            }
        }
        run.awaitIdle();
        purgeVersions();
        run.awaitIdle();
        for (Conflict conflict : bucket.conflicts().list(folder.prefix())) {
            FileInfo loser = conflict.loser();
            String name = folder.nameOf(loser);
            if (options.filter().test(name)) {
                run.submit(
                        name,
                        loser.sizeBytes(),
                        limited(
                                name,
                                loser.sizeBytes(),
                                () -> options.dryRun() || bucket.conflicts().drop(loser.key(), loser.version())));
            }
        }
    }

    private boolean abort(PartUploadInfo upload) throws KeplerException {
        try {
            bucket.partUploads().get(upload.key(), upload.id()).abort();
            return true;
        } catch (PreconditionFailedException complete) {
            return false;
        }
    }

    private void purgeVersions() throws IOException {
        KeyPurge key = null;
        for (FileVersion version : bucket.versions().list(folder.prefix())) {
            if (key != null && key.newest.file().key().equals(version.file().key())) {
                key.add(version);
                continue;
            } else if (key != null) {
                key.submit();
            }
            key = options.filter().test(folder.nameOf(version.file())) ? new KeyPurge(version) : null;
        }
        if (key != null) {
            key.submit();
        }
        flush();
    }

    /**
     * Removes the versions of one key, one after another, because writes of a key take turns anyway. The newest goes last, so that no
     * reader sees an older one come back.
     */
    private final class KeyPurge {
        final FileVersion newest;
        final String name;
        final List<FileVersion> older = new ArrayList<>();
        boolean anyStays;

        KeyPurge(FileVersion newest) {
            this.newest = newest;
            this.name = folder.nameOf(newest.file());
        }

        void add(FileVersion version) {
            older.add(version);
            if (older.size() == MOST_WAITING_VERSIONS) {
                removeOlder();
            }
        }

        /** A key with one version has no order to keep, so it goes with a batch. */
        void submit() {
            FileInfo file = newest.file();
            if (older.isEmpty() && !anyStays && file.notes().hold().equals(Hold.NONE)) {
                FolderRemoval.this.add(name, file.sizeBytes(), true, Deletion.ofVersion(file.key(), file.version()));
            } else {
                run.start(this::finish);
            }
        }

        private void finish() {
            removeOlder();
            if (anyStays && newest.marker()) {
                run.record(FileResult.skipped(name, "the marker stays, because it hides a version that stays"));
            } else {
                remove(newest.file());
            }
        }

        private void removeOlder() {
            older.forEach(version -> remove(version.file()));
            older.clear();
        }

        private void remove(FileInfo version) {
            anyStays |= run.perform(name, version.sizeBytes(), removal(version)).action() == Action.FAILED;
        }

        private FolderRun.Task removal(FileInfo version) {
            FolderRun.Task delete = limited(
                    name,
                    version.sizeBytes(),
                    () -> options.dryRun()
                            || bucket.versions()
                                    .delete(version.key(), version.version(), options.deleteOptions())
                                    .isPresent());
            return sent -> {
                try {
                    return delete.run(sent);
                } catch (ForbiddenException refused) {
                    if (version.notes().hold().equals(Hold.NONE)) {
                        throw refused;
                    }
                    return FileResult.failed(
                            name, refused); // says nothing about other files, so it must not stop the call
                }
            };
        }
    }
}
