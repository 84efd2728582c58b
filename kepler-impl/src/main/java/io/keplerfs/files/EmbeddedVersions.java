package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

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
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.VersionPage;
import io.keplerfs.Versions;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.encryption.FileKey;
import io.keplerfs.base.expiry.TimedVersions;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.commit.FileChange;
import io.keplerfs.files.commit.FileRules;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.RegisterReader;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.files.lookup.VersionLister;
import io.keplerfs.inner.CurrentNotes;
import io.keplerfs.inner.KeyState;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.Escapes;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Serves the versions of a bucket from this node. Thread-safe. */
record EmbeddedVersions(String bucket, FileServices services, AsyncCalls calls)
        implements Versions, Waiting.Direct<Versions> {
    private static final Duration TIMEOUT = PutOptions.DEFAULT_TIMEOUT;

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
        return find(key, version, EmbeddedVersions::describe);
    }

    CompletableFuture<Optional<Long>> writtenMillis(String key, VersionId version) {
        return find(
                        key,
                        Optional.of(version),
                        (register, history, found) -> found.manifest().written())
                .thenApply(found -> found.filter(time -> !time.isTakenOver()).map(WriteTime::clusterMillis));
    }

    private interface Description<T> {
        T of(RegisterKey key, History history, StoredVersion version);
    }

    private <T> CompletableFuture<Optional<T>> find(
            String key, Optional<VersionId> version, Description<T> description) {
        return calls.read(Demand.of(Demand.Kind.HEAD, TIMEOUT), call -> {
            NameRules.checkFile(bucket, key);
            return services.buckets.read(
                    bucket,
                    Consistency.QUORUM,
                    call.left(),
                    record -> find(record.registerOf(bucket, key), version, call.left(), description));
        });
    }

    private <T> CompletableFuture<Optional<T>> find(
            RegisterKey key, Optional<VersionId> name, Duration left, Description<T> description) {
        return services.versions
                .newest(key, left)
                .thenApply(History::of)
                .thenCompose(history -> name.map(id -> services.historyReader.find(key, history, id))
                        .orElseGet(() -> completedFuture(history.newest()))
                        .thenApply(found -> found.map(version -> description.of(key, history, version))));
    }

    CompletableFuture<KeyState> stateOf(String key) {
        return calls.read(Demand.of(Demand.Kind.HEAD, TIMEOUT), call -> {
            NameRules.checkFile(bucket, key);
            return services.buckets.read(
                    bucket,
                    Consistency.QUORUM,
                    call.left(),
                    record -> stateOf(record.registerOf(bucket, key), record.keepsVersions(), call.left()));
        });
    }

    private CompletableFuture<KeyState> stateOf(RegisterKey key, boolean keepsVersions, Duration left) {
        return services.versions.newest(key, left).thenCompose(value -> {
            History history = History.of(value);
            return services.historyReader
                    .all(key, history, version -> describe(key, history, version))
                    .thenCombine(
                            services.versions.token(key, value, services.self, left),
                            (versions, token) -> new KeyState(
                                    versions, token, keepsVersions || history.provesVersioning(), !value.isNone()));
        });
    }

    private static FileVersion describe(RegisterKey key, History history, StoredVersion version) {
        return version.describe(key, history.items().get(0).id().equals(version.id()));
    }

    @Override
    public CompletableFuture<FileSnapshot> snapshotAsync(String key, VersionId version, GetOptions options) {
        Demand demand = Demand.of(Demand.Kind.GET, options).named("get", bucket, key);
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
                boolean mayArriveLater = services.versions.views().former().isHandingOver();
                var removal = new FileChange.Removal(version, WriteCondition.of(options), options.overridesHold());
                return services.files
                        .trashEntries()
                        .beforeRemoval(register, call)
                        .thenCompose(marked -> services.quotas.noted(
                                register,
                                services.paths.commitAfter(
                                        register,
                                        Terms.of(options, call, call.left()),
                                        call,
                                        terms -> services.edits.remove(register, write, removal, terms))))
                        .thenCompose(removed -> removed.isEmpty() && mayArriveLater
                                ? CompletableFuture.failedFuture(RegisterReader.arriving())
                                : CompletableFuture.completedFuture(removed));
            });
        });
    }

    /** Finds the bucket for a change that a retention may forbid. Its end depends on the date. */
    private CompletableFuture<BucketRecord> requireWithDate(Duration timeout) {
        return services.buckets
                .require(bucket, timeout)
                .thenCompose(record -> record.settings().holds()
                        ? services.date.refresh().thenApply(agreed -> record)
                        : completedFuture(record));
    }

    @Override
    public CompletableFuture<FileInfo> replaceNotesAsync(FileInfo seen, Notes notes, boolean overrideHold) {
        CompletableFuture<FileInfo> changed = replaceNotes(seen, notes, overrideHold, false);
        services.rightOfWay.watchNotes(bucket, seen, notes, changed);
        return changed;
    }

    CompletableFuture<FileInfo> replaceCurrentNotes(FileInfo seen, Notes notes, boolean overridesHold, boolean ifFile) {
        FileChange.NotesEdit edit = present -> {
            if (ifFile && !present.fileId().equals(seen.fileId())) {
                throw CurrentNotes.replaced(seen);
            }
            return ifUnchanged(
                    present, CurrentNotes.withKeyOf(present, seen.notes()), CurrentNotes.withKeyOf(present, notes));
        };
        CompletableFuture<FileInfo> changed = change(
                seen, notes, new FileChange.NewNotes(Optional.empty(), edit, overridesHold, false), file -> file);
        services.rightOfWay.watchCurrentNotes(bucket, seen, changed);
        return changed;
    }

    CompletableFuture<FileInfo> replaceNotesIfCurrent(FileInfo seen, Notes notes, boolean overridesHold) {
        FileChange.NotesEdit edit = present -> {
            if (!present.version().equals(seen.version())) {
                throw CurrentNotes.replaced(seen);
            }
            return ifUnchanged(present, seen.notes(), notes);
        };
        CompletableFuture<FileInfo> changed = change(
                seen, notes, new FileChange.NewNotes(Optional.empty(), edit, overridesHold, false), file -> file);
        services.rightOfWay.watchCurrentNotes(bucket, seen, changed);
        return changed;
    }

    /** Stores the same data key under another wrapping key. */
    CompletableFuture<FileInfo> rewrap(FileInfo seen, FileKey key) {
        return replaceNotes(seen, key.addTo(seen.notes()), false, true);
    }

    private CompletableFuture<FileInfo> replaceNotes(
            FileInfo seen, Notes notes, boolean overrideHold, boolean rewraps) {
        FileChange.NotesEdit edit = present -> ifUnchanged(present, seen.notes(), notes);
        return change(
                seen,
                notes,
                new FileChange.NewNotes(Optional.of(seen.version()), edit, overrideHold, rewraps),
                changed -> seen.withNotes(notes));
    }

    private static Notes ifUnchanged(FileInfo present, Notes seen, Notes next) throws PreconditionFailedException {
        if (!present.notes().equals(seen)) {
            throw new PreconditionFailedException(present.bucket() + "/" + Escapes.visible(present.key()) + ": version "
                    + present.version() + " has other notes by now");
        }
        return next;
    }

    private CompletableFuture<FileInfo> change(
            FileInfo seen, Notes notes, FileChange.NewNotes change, UnaryOperator<FileInfo> answer) {
        String key = seen.key();
        return calls.write(Demand.of(Demand.Kind.WRITE, TIMEOUT).named("", bucket, key), (write, call) -> {
            NameRules.checkFile(bucket, key);
            NameRules.checkChange(seen.notes(), notes);
            return requireWithDate(call.left())
                    .thenApply(record -> record.registerOf(bucket, key))
                    .thenCompose(register -> !change.rewraps() && FileRules.awaitsMove(seen, notes)
                            ? services.paths.awaitEnd(register, call).thenApply(ended -> register)
                            : completedFuture(register))
                    .thenCompose(register -> services.quotas
                            .commitNotes(
                                    register,
                                    change.version(),
                                    notes,
                                    call,
                                    () -> services.edits.changeNotes(register, seen, notes, write, change, call))
                            .exceptionallyCompose(Futures.recover(
                                    ForbiddenException.class,
                                    refused -> refused.isQuotaExceeded()
                                            ? refuseNotes(register, notes, write, call, refused)
                                            : failedFuture(refused))))
                    .thenApply(answer);
        });
    }

    /** See {@link io.keplerfs.base.ids.FirstOutcomes#refuseNotesAsync}. */
    CompletableFuture<FileInfo> refuseNotes(String key, Notes notes, KeplerException refusal) {
        return calls.write(
                Demand.of(Demand.Kind.WRITE, TIMEOUT).named("", bucket, key),
                (write, call) -> services.buckets
                        .registerOf(bucket, key, call.left())
                        .thenCompose(register -> refuseNotes(register, notes, write, call, refusal)));
    }

    private CompletableFuture<FileInfo> refuseNotes(
            RegisterKey key, Notes notes, VersionId write, CallContext call, KeplerException refusal) {
        return services.answers.orFirstAnswer(
                key,
                write,
                call,
                () -> failedFuture(refusal),
                done -> services.answers.describeNotes(key, write, done, notes, call));
    }

    @Override
    public String toString() {
        return "Versions[" + bucket + "]";
    }
}
