package io.keplerfs.files.commit;

import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.SpaceUse;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Commits the changes of a file that make no new version. Thread-safe. */
public record FileEdits(
        BucketCatalog buckets, HistoryWriter history, CurrentVersionReader versions, WriteTurns queues) {
    /**
     * Completes with the changed version. A change of the current version waits in the queue of the file, as an append does.
     *
     * @param seen the file as the caller has read it
     */
    public CompletableFuture<FileInfo> changeNotes(
            RegisterKey key,
            FileInfo seen,
            Notes notes,
            VersionId write,
            FileChange.NewNotes change,
            CallContext call) {
        Annotation edit = new Annotation(key, change, seen.sizeBytes());
        Supplier<CompletableFuture<FileInfo>> commit = () -> commit(key, write, edit, Terms.quorum(call, call.left()))
                .thenCompose(done -> edit.changed
                        .filter(own -> FileOutcome.in(done, write)
                                .map(FileOutcome.ofNotes(own)::equals)
                                .orElse(true))
                        .map(own -> CompletableFuture.completedFuture(own.info(key)))
                        .orElseGet(() ->
                                new FirstAnswers(history, versions).describeNotes(key, write, done, notes, call)));
        return change.version().isPresent() ? commit.get() : queues.inTurn(key, commit);
    }

    /**
     * Changes the notes of the current version, unless any write has followed the value that was read. The caller has the turn of the
     * file. Completes with the stored value.
     */
    public CompletableFuture<RegisterValue> changeNotesAfter(
            RegisterKey key, RegisterValue read, VersionId write, Notes notes, Terms terms) {
        int expectedBytes = StoredVersion.current(read)
                .map(version -> version.manifest().inlineBytes())
                .orElse(0);
        HistoryEdit edit = new HistoryEdit() {
            @Override
            public History apply(RegisterValue current, History before) throws KeplerException {
                if (!current.id().equals(read.id())) {
                    throw ManifestCommitter.refusal(key, "another write was first", current);
                }
                return FileRules.apply(
                        history.stateOf(key, current, before, buckets), FileChange.NewNotes.ofCurrent(file -> notes));
            }

            @Override
            public boolean isLikelyToWrite() {
                return true;
            }

            @Override
            public int expectedBytes() {
                return expectedBytes;
            }
        };
        return commit(key, write, edit, terms).thenApply(ChangeResult.Done::value);
    }

    /** Completes with the removed version, if this request has found it. */
    public CompletableFuture<Optional<FileVersion>> remove(
            RegisterKey key, VersionId write, FileChange.Removal change, Terms terms) {
        VersionRemoval edit = new VersionRemoval(key, change, Deadline.after(history.loop, terms.timeout()));
        return commit(key, write, edit, terms).thenCompose(done -> {
            Optional<FileOutcome> first = FileOutcome.in(done, write);
            boolean isOwn =
                    first.isEmpty() ? edit.outcome().isPresent() && !done.superseded() : first.equals(edit.outcome());
            if (isOwn || !done.value().hasLedger()) {
                return CompletableFuture.completedFuture(edit.removed);
            }
            return first.map(outcome -> CompletableFuture.completedFuture(removedBefore(key, change.name(), outcome)))
                    .orElseGet(() -> CompletableFuture.failedFuture(FirstAnswers.withoutDetails(key, write)));
        });
    }

    /** The ledger tells neither the type, the metadata or the notes of the version, nor whether it was the newest. */
    private static Optional<FileVersion> removedBefore(RegisterKey key, VersionId name, FileOutcome first) {
        return Optional.of(new FileVersion(first.describe(key, name), first.isMarker(), false))
                .filter(version -> first.existed());
    }

    /** The version may be a pending fast write, or be replaced by one. */
    private CompletableFuture<ChangeResult.Done> commit(
            RegisterKey key, VersionId write, HistoryEdit edit, Terms terms) {
        Deadline deadline = Deadline.after(history.loop, terms.timeout());
        return buckets.renewForCommit(key.bucket(), terms.timeout())
                .thenCompose(renewed -> versions.pending().deliverFirst(key, deadline.left()))
                .thenCompose(left -> history.commitInTurn(key, write, edit, terms.then(false, terms.route(), left)));
    }

    private final class Annotation implements HistoryEdit {
        private final RegisterKey key;
        private final FileChange.NewNotes change;
        private final long sizeBytes;
        private volatile Optional<StoredVersion> changed = Optional.empty();

        Annotation(RegisterKey key, FileChange.NewNotes change, long sizeBytes) {
            this.key = key;
            this.change = change;
            this.sizeBytes = sizeBytes;
        }

        @Override
        public int expectedBytes() {
            return sizeBytes <= history.limits.largeBytes() ? (int) sizeBytes : 0;
        }

        @Override
        public List<VersionId> targets(History before) {
            return change.version().stream().toList();
        }

        @Override
        public Optional<History> applyInDoubt(RegisterValue current, History before) {
            return changed.flatMap(made -> before.find(made.id())
                            .filter(found -> found.manifest()
                                    .notes()
                                    .equals(made.manifest().notes())))
                    .map(done -> before);
        }

        @Override
        public History apply(RegisterValue current, History before) throws KeplerException {
            History next = FileRules.apply(history.stateOf(key, current, before, buckets), change);
            changed = change.version().map(next::find).orElseGet(next::newest);
            return next;
        }

        @Override
        public Optional<FileOutcome> outcome() {
            return changed.map(FileOutcome::ofNotes);
        }
    }

    private final class VersionRemoval implements HistoryEdit {
        private final RegisterKey key;
        private final FileChange.Removal change;
        private final Deadline deadline;
        private volatile boolean isPageLost;
        private volatile boolean isPageRestored;
        private volatile Optional<FileVersion> removed = Optional.empty();
        private volatile Optional<FileOutcome> outcome = Optional.empty();

        VersionRemoval(RegisterKey key, FileChange.Removal change, Deadline deadline) {
            this.key = key;
            this.change = change;
            this.deadline = deadline;
        }

        @Override
        public List<VersionId> targets(History before) {
            return isPageLost ? List.of() : List.of(change.name());
        }

        @Override
        public Optional<Supplier<CompletableFuture<?>>> preparation(History before) {
            return before.findPage(change.name())
                    .filter(page -> !isPageLost)
                    .map(page ->
                            () -> history.rescue(key, page, deadline.left()).thenAccept(isRescued -> {
                                isPageRestored = isRescued;
                                isPageLost = !isRescued;
                            }));
        }

        /** A version that is still there was not removed. But another one may have become the unversioned one, or a ledger may have dropped a refusal. */
        @Override
        public Optional<History> applyInDoubt(RegisterValue current, History before) throws KeplerException {
            return (change.name().equals(VersionId.NONE) && before.hasUnversioned()) || current.hasLedger()
                    ? Optional.empty()
                    : Optional.of(find(before).isPresent() ? apply(current, before) : before);
        }

        @Override
        public boolean readsAnyFile() {
            return true;
        }

        @Override
        public SpaceUse spaceUse() {
            return SpaceUse.DELETE;
        }

        @Override
        public OptionalLong token() {
            return change.condition().token();
        }

        @Override
        public History apply(RegisterValue current, History before) throws KeplerException {
            if (isPageRestored) {
                throw ManifestCommitter.refusal(
                        key,
                        "the list of older versions " + change.name()
                                + " is not lost. This node could still read it, and"
                                + " has restored its versions with their holds. Nothing was removed",
                        current);
            }
            History next = FileRules.apply(history.stateOf(key, current, before, buckets), change);
            removed = find(before)
                    .map(version ->
                            version.describe(key, before.items().get(0).id().equals(version.id())));
            outcome = Optional.of(find(before)
                    .map(version -> FileOutcome.of(version.manifest(), true, version.versioned()))
                    .orElse(FileOutcome.NOTHING));
            return next;
        }

        @Override
        public Optional<FileOutcome> outcome() {
            return outcome;
        }

        private Optional<StoredVersion> find(History before) {
            return before.findPage(change.name())
                    .map(lost -> new StoredVersion(lost.id(), true, lost.manifest()))
                    .or(() -> before.find(change.name()));
        }
    }
}
