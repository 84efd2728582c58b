package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.Consistency;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.VersionPage;
import io.keplerfs.Versions;
import io.keplerfs.Waiting;
import io.keplerfs.base.encryption.FileKey;
import io.keplerfs.base.expiry.TimedVersions;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.commit.HistoryEdit;
import io.keplerfs.files.commit.Holds;
import io.keplerfs.files.commit.WriteCondition;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.VersionLister;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.MoveNote;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Serves the versions of a bucket from this node. Thread-safe. */
record EmbeddedVersions(String bucket, FileServices services, AsyncCalls calls)
        implements Versions, Waiting.Direct<Versions> {
    private static final Duration TIMEOUT = PutOptions.DEFAULT_TIMEOUT;

    /** Without this note, nobody can read an encrypted file. */
    private static final String CONTENT_KEY = S3Notes.ENCRYPTION;

    @Override
    public Versions direct() {
        return new EmbeddedVersions(bucket, services, calls.direct());
    }

    @Override
    public CompletableFuture<VersionPage> listPageAsync(ListOptions options, Optional<VersionId> afterVersion) {
        return list(options, lister -> lister.run(afterVersion));
    }

    CompletableFuture<TimedVersions> listTimed(ListOptions options, Optional<VersionId> afterVersion) {
        return list(options, lister -> lister.runTimed(afterVersion));
    }

    private <T> CompletableFuture<T> list(ListOptions options, Function<VersionLister, CompletableFuture<T>> run) {
        return calls.read(Demand.LISTING.named("list", bucket, options.prefix()), () -> {
            NameRules.checkBucket(bucket);
            NameRules.checkListing(options);
            return services.buckets
                    .require(bucket, TIMEOUT)
                    .thenCompose(record -> services.lister.inTurn(() -> run.apply(new VersionLister(
                            services.loop, services.registerReader, services.versions, bucket, record, options))));
        });
    }

    @Override
    public CompletableFuture<Optional<FileVersion>> findAsync(String key, Optional<VersionId> version) {
        return calls.read(Demand.of(Demand.Kind.HEAD, TIMEOUT), call -> {
            NameRules.checkFile(bucket, key);
            return services.buckets.read(
                    bucket,
                    Consistency.QUORUM,
                    call.left(),
                    record -> find(record.registerOf(bucket, key), version, call.left()));
        });
    }

    private CompletableFuture<Optional<FileVersion>> find(RegisterKey key, Optional<VersionId> name, Duration left) {
        return services.versions
                .newest(key, left)
                .thenApply(History::of)
                .thenCompose(history -> name.map(id -> services.historyReader.find(key, history, id))
                        .orElseGet(() -> completedFuture(history.newest()))
                        .thenApply(found -> found.map(version -> describe(key, history, version))));
    }

    private static FileVersion describe(RegisterKey key, History history, StoredVersion version) {
        return version.describe(key, history.items().get(0).id().equals(version.id()));
    }

    @Override
    public CompletableFuture<FileSnapshot> snapshotAsync(String key, VersionId version, GetOptions options) {
        Demand demand = Demand.of(Demand.Kind.GET, options.timeout()).named("get", bucket, key);
        return calls.read(demand, call -> services.get(calls, options, call).run(bucket, key, Optional.of(version)));
    }

    @Override
    public CompletableFuture<Optional<FileVersion>> deleteAsync(String key, VersionId version, DeleteOptions options) {
        return calls.write(Demand.delete(bucket, key, options), options.version(), (write, call) -> {
            NameRules.checkFile(bucket, key);
            if (options.durability() == Durability.FAST) {
                throw new InvalidRequestException(
                        "the removal of a version cannot be fast. Use durability quorum or all");
            }
            return requireWithDate(call.left()).thenCompose(record -> {
                RegisterKey register = record.registerOf(bucket, key);
                Removal removal = new Removal(
                        record,
                        new Holds(services.loop, services.date, register),
                        version,
                        options,
                        page -> services.historyWriter.rescue(register, page, call.left()));
                return services.quotas
                        .noted(register, commit(register, write, removal, Terms.of(options, call, call.left())))
                        .thenApply(done -> removal.removed);
            });
        });
    }

    /** An edit names a version, which may be a pending fast write, or be replaced by one. */
    private CompletableFuture<?> commit(RegisterKey key, VersionId write, HistoryEdit edit, Terms terms) {
        return services.deliverFirst(key, terms.timeout())
                .thenCompose(left ->
                        services.historyWriter.commitInTurn(key, write, edit, terms.then(false, terms.route(), left)));
    }

    /** Finds the bucket for a change that a retention may forbid. Its end depends on the date. */
    private CompletableFuture<BucketRecord> requireWithDate(Duration timeout) {
        return services.buckets
                .require(bucket, timeout)
                .thenCompose(record -> record.settings().holds()
                        ? services.date.refresh().thenApply(agreed -> record)
                        : completedFuture(record));
    }

    /** Removes a version, or a page of older versions that no node has any more. */
    private static final class Removal implements HistoryEdit {
        private final BucketRecord bucket;
        private final Holds holds;
        private final VersionId name;
        private final DeleteOptions options;
        private final Function<HistoryPage, CompletableFuture<Boolean>> rescue;
        private volatile boolean isPageLost;
        private volatile Optional<FileVersion> removed = Optional.empty();

        Removal(
                BucketRecord bucket,
                Holds holds,
                VersionId name,
                DeleteOptions options,
                Function<HistoryPage, CompletableFuture<Boolean>> rescue) {
            this.bucket = bucket;
            this.holds = holds;
            this.name = name;
            this.options = options;
            this.rescue = rescue;
        }

        @Override
        public List<VersionId> targets(History history) {
            return isPageLost ? List.of() : List.of(name);
        }

        @Override
        public Optional<Supplier<CompletableFuture<?>>> preparation(History history) {
            return history.findPage(name)
                    .filter(page -> !isPageLost)
                    .map(page -> () -> rescue.apply(page).thenAccept(isRescued -> isPageLost = !isRescued));
        }

        /** A version that is still there was not removed. But another one may have become the unversioned one. */
        @Override
        public Optional<History> applyInDoubt(RegisterValue current, History history) throws KeplerException {
            if (name.equals(VersionId.NONE) && history.hasUnversioned()) {
                return Optional.empty();
            }
            boolean isThere =
                    history.find(name).isPresent() || history.findPage(name).isPresent();
            return Optional.of(isThere ? apply(current, history) : history);
        }

        @Override
        public OptionalLong token() {
            return options.fencingToken();
        }

        @Override
        public History apply(RegisterValue current, History history) throws KeplerException {
            WriteCondition.of(options).check(holds.key(), current, history.newest());
            Optional<HistoryPage> lost = history.findPage(name);
            if (lost.isPresent()) {
                return without(lost.get(), history);
            }
            Optional<StoredVersion> found = history.find(name);
            removed = found.map(version -> describe(holds.key(), history, version));
            if (found.isEmpty()) {
                return history;
            }
            holds.checkRemoval(found.get(), options.overridesHold());
            History rest = history.replace(found.get(), List.of());
            return found.equals(history.newest()) ? withoutClaim(rest) : rest;
        }

        private History without(HistoryPage lost, History history) throws ForbiddenException {
            if (bucket.settings().holds() && !options.overridesHold()) {
                throw new ForbiddenException("the lost versions of " + ManifestCommitter.name(holds.key())
                        + " may have had holds. To give them up, override the hold (kepler rm --override-hold)");
            }
            removed = Optional.of(new StoredVersion(lost.id(), true, lost.manifest()).describe(holds.key(), false));
            return history.replace(lost, List.of());
        }

        /** A version that becomes current again may be the source of a finished move. A file system would move or delete it again. */
        private History withoutClaim(History rest) {
            if (rest.items().isEmpty() || !(rest.items().get(0) instanceof StoredVersion back)) {
                return rest;
            }
            FileInfo file = back.info(holds.key());
            Notes notes = file.notes();
            if (MoveNote.in(notes.pairs())
                    .filter(note -> note.hasSource(file.key(), file.etag()))
                    .isEmpty()) {
                return rest;
            }
            Notes free = notes.without(MoveNote.NAME).withTag(MoveNote.isTagOfClaim(notes.tag()) ? "" : notes.tag());
            return rest.replace(back, List.of(back.withNotes(free)));
        }
    }

    @Override
    public CompletableFuture<FileInfo> replaceNotesAsync(FileInfo seen, Notes notes, boolean overrideHold) {
        return replaceNotes(seen, notes, overrideHold, false);
    }

    /** Stores the same data key under another wrapping key. */
    CompletableFuture<FileInfo> rewrap(FileInfo seen, FileKey key) {
        return replaceNotes(seen, key.addTo(seen.notes()), false, true);
    }

    private CompletableFuture<FileInfo> replaceNotes(
            FileInfo seen, Notes notes, boolean overrideHold, boolean rewraps) {
        return calls.write(Demand.of(Demand.Kind.WRITE, TIMEOUT).named("", bucket, seen.key()), (write, call) -> {
            NameRules.checkFile(bucket, seen.key());
            NameRules.checkNotes(notes);
            return requireWithDate(call.left())
                    .thenCompose(record -> {
                        RegisterKey key = record.registerOf(bucket, seen.key());
                        Annotation edit = new Annotation(
                                record,
                                new Holds(services.loop, services.date, key),
                                seen,
                                notes,
                                overrideHold,
                                rewraps);
                        return commit(key, write, edit, Terms.quorum(call, call.left()));
                    })
                    .thenApply(done -> seen.withNotes(notes));
        });
    }

    private record Annotation(
            BucketRecord bucket, Holds holds, FileInfo seen, Notes notes, boolean overrideHold, boolean rewraps)
            implements HistoryEdit {
        @Override
        public List<VersionId> targets(History history) {
            return List.of(seen.version());
        }

        @Override
        public Optional<History> applyInDoubt(RegisterValue current, History history) throws KeplerException {
            return history.find(seen.version())
                    .filter(found -> found.manifest().notes().equals(notes))
                    .map(done -> history);
        }

        @Override
        public History apply(RegisterValue current, History history) throws KeplerException {
            Holds.requireAllowed(bucket, notes);
            StoredVersion version = history.find(seen.version())
                    .filter(found ->
                            !found.isMarker() && found.manifest().notes().equals(seen.notes()))
                    .orElseThrow(() -> ManifestCommitter.refusal(
                            holds.key(), "version " + seen.version() + " is gone, or has other notes by now", current));
            if (!rewraps
                    && !Objects.equals(
                            seen.notes().pairs().get(CONTENT_KEY), notes.pairs().get(CONTENT_KEY))) {
                throw new InvalidRequestException("the note " + CONTENT_KEY
                        + " has the key of the content, so it cannot change. Keep the notes that you do not know");
            }
            if (seen.isEncrypted()
                    && seen.notes().pairs().containsKey(S3Notes.MULTIPART)
                            != notes.pairs().containsKey(S3Notes.MULTIPART)) {
                throw new InvalidRequestException(
                        "the note " + S3Notes.MULTIPART
                                + " tells how the content is encrypted, so it cannot change. Keep the notes that you do not know");
            }
            holds.checkChange(version, notes.hold(), overrideHold);
            return notes.equals(seen.notes()) ? history : history.replace(version, List.of(version.withNotes(notes)));
        }
    }

    @Override
    public String toString() {
        return "Versions[" + bucket + "]";
    }
}
