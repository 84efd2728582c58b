package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Consistency;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.files.content.FileEncryption;
import io.keplerfs.files.content.RunningUploads;
import io.keplerfs.files.content.Upload;
import io.keplerfs.files.content.UploadCommit;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.context.QuotaCredit;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.files.usage.QuotaGuard;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Puts files in chunks. The stages of a put run one after the other, and each passes its result on. Thread-safe.
 *
 * @param hashing runs the functions of the application
 */
public record ChunkedPut(
        Loop loop,
        Executor hashing,
        Registers registers,
        CurrentVersionReader versions,
        RunningUploads uploads,
        FileCommitter committer,
        QuotaGuard quotas,
        FileEncryption encryption) {
    /** The last step before a commit, which can still stop it. */
    interface CommitGate {
        CommitGate OPEN = (version, manifest) -> completedFuture(BallotWindow.ANY);

        /** Completes with the ballots under which the manifest may be committed. */
        CompletableFuture<BallotWindow> pass(VersionId version, Manifest manifest);

        /** The bytes that the commit adds to the usage of the bucket. */
        default long addedBytes(Manifest manifest) {
            return manifest.sizeBytes();
        }

        default QuotaCredit credit(PutTarget put) {
            return put.credit();
        }
    }

    /**
     * The stages of a put in chunks, in order. The chunks may take any time, and the commit gets a new deadline.
     *
     * @param chunker stores the chunks, and completes with their manifest
     */
    CompletableFuture<FileInfo> run(
            PutTarget put, Function<Upload, CompletableFuture<Manifest>> chunker, CommitGate gate) {
        var checkKey =
                encryption.beforeCommit(BucketNames.bucketOf(put.register().bucket()), put.options());
        Supplier<CompletableFuture<FileInfo>> store = () -> registers
                .chosenOrNewVersion(put.options().version())
                .thenCompose(version -> uploads.begin(put.register(), put.options())
                        .thenCompose(commit -> storeAndCommit(put, version, commit, chunker, checkKey, gate)));
        return earlyRefusal(put)
                .thenCompose(refusal -> refusal.isPresent()
                        ? committer.refuse(put, refusal.get())
                        : committer.unlessOverQuota(put, store.get()));
    }

    /** The same for an append, which has checked its condition, and has chosen its id and its upload. */
    CompletableFuture<FileInfo> runAs(
            PutTarget put, UploadCommit commit, Function<Upload, CompletableFuture<Manifest>> chunker) {
        var checkKey =
                encryption.beforeCommit(BucketNames.bucketOf(put.register().bucket()), put.options());
        CommitGate sameBucket = (version, manifest) -> committer
                .requireBucketFromBefore(
                        put.call(),
                        BucketNames.bucketOf(put.register().bucket()),
                        put.options().durability())
                .thenApply(same -> BallotWindow.ANY);
        return storeAndCommit(put, put.options().version().orElseThrow(), commit, chunker, checkKey, sameBucket);
    }

    private CompletableFuture<FileInfo> storeAndCommit(
            PutTarget put,
            VersionId version,
            UploadCommit commit,
            Function<Upload, CompletableFuture<Manifest>> chunker,
            Function<Notes, CompletableFuture<?>> checkKey,
            CommitGate gate) {
        put.call().deadline.suspend();
        return completedFuture(commit.upload())
                .thenCompose(chunker)
                .thenCompose(manifest -> addNotesAtEnd(manifest, put.options()))
                .thenCompose(manifest -> reachOwners(put, manifest, commit.upload())
                        .thenCompose(reached -> commit(reached, version, manifest, commit, checkKey, gate)))
                .whenComplete((file, failure) -> commit.end());
    }

    /** Stores the chunks of a stream, as long as the quota of the bucket has room for them. */
    CompletableFuture<Manifest> store(PutTarget put, Upload upload, UploadSource source) {
        source.checkBeforeEachChunk(readBytes -> quotas.checkEarly(put, readBytes));
        return upload.store(source);
    }

    /** Saves the caller from sending gigabytes towards a refusal. The check at the commit is the one that counts. */
    public CompletableFuture<Optional<KeplerException>> earlyRefusal(PutTarget put) {
        WriteCondition condition = put.condition();
        if (condition.isNone() || put.options().isRetry()) {
            return completedFuture(Optional.empty());
        }
        return versions.summary(put.register(), Consistency.QUORUM, put.call().left())
                .thenApply(current -> {
                    try {
                        condition.check(put.register(), current, StoredVersion.listed(current));
                        return Optional.empty();
                    } catch (KeplerException refusal) {
                        return Optional.of(refusal);
                    }
                });
    }

    private CompletableFuture<Manifest> addNotesAtEnd(Manifest manifest, PutOptions options) {
        return options.notesAtEnd().isEmpty()
                ? completedFuture(manifest)
                : withLastNotesOnWorker(options).thenApply(noted -> manifest.withNotes(noted.notes()));
    }

    /** Asks for the notes that come at the end. That runs code of the application, so the loop never calls it. */
    static CompletableFuture<PutOptions> withLastNotes(PutOptions options) {
        try {
            PutOptions noted = options.notesAtEnd()
                    .map(source -> options.withNotes(source.get()))
                    .orElse(options);
            NameRules.checkNotes(noted.notes());
            return completedFuture(noted);
        } catch (InvalidRequestException | RuntimeException | OutOfMemoryError refused) {
            return failedFuture(OutOfMemory.hide(refused));
        }
    }

    CompletableFuture<PutOptions> withLastNotesOnWorker(PutOptions options) {
        return completedFuture(options).thenComposeAsync(ChunkedPut::withLastNotes, hashing);
    }

    /** The members may have changed during the upload. Completes with the target as it can be committed now. */
    private CompletableFuture<PutTarget> reachOwners(PutTarget put, Manifest manifest, Upload upload) {
        if (!put.isFast()) {
            return upload.followOwners(manifest).thenApply(stored -> put);
        } else if (!committer.mustReachOwners(Durability.FAST)
                && !committer.fastWrites().sendsChunksFirst()) {
            return completedFuture(put);
        }
        PutOptions quorum = put.options().withDurability(Durability.QUORUM);
        return upload.raiseToQuorum(manifest).thenApply(stored -> put.with(quorum));
    }

    /** Asks the quota, the encryption key and the gate. Behind them the file may appear, even if this node crashes. */
    private CompletableFuture<FileInfo> commit(
            PutTarget put,
            VersionId version,
            Manifest manifest,
            UploadCommit commit,
            Function<Notes, CompletableFuture<?>> checkKey,
            CommitGate gate) {
        put.call().deadline.restart();
        Function<BallotWindow, CompletableFuture<FileInfo>> write = allowed -> put.isFast()
                ? commitHere(put, version, manifest, commit)
                : commitAtOwners(put, version, manifest, commit, allowed);
        Supplier<CompletableFuture<FileInfo>> checked = () -> checkKey.apply(manifest.notes())
                .thenCompose(known -> gate.pass(version, manifest))
                .thenCompose(allowed -> put.call().beginCommit(version).thenApply(begun -> allowed))
                .thenComposeAsync(write, loop::execute);
        return quotas.commit(put.with(gate.credit(put)), gate.addedBytes(manifest), checked);
    }

    private CompletableFuture<FileInfo> commitAtOwners(
            PutTarget put, VersionId version, Manifest manifest, UploadCommit commit, BallotWindow allowed) {
        // If the owners have changed, the chunks follow them after the commit, which may take any time.
        Function<BallotWindow, CompletableFuture<FileCommitter.Written>> write = inTime -> committer
                .commit(put, version, manifest, allowed.and(inTime))
                .thenApply(written -> {
                    put.call().deadline.suspend();
                    return written;
                });
        return commit.run(version, manifest, write, FileCommitter.Written::done)
                .thenApply(written ->
                        written.file().withReceipt(FileCommitter.receipt(put, written.done(), commit.upload())));
    }

    private CompletableFuture<FileInfo> commitHere(
            PutTarget put, VersionId version, Manifest manifest, UploadCommit commit) {
        Upload upload = commit.upload();
        return upload.hintsOfFastWrite(manifest)
                .exceptionallyCompose(failure -> failedFuture(withoutHints(put, CompletionFailures.unwrap(failure))))
                .thenCompose(hints -> committer
                        .confirmFast(put.register(), put.call())
                        .thenCompose(waits -> {
                            commit.keepReferences();
                            return committer.putFast(put, version, manifest, hints, upload.owners());
                        }));
    }

    private static UnavailableException withoutHints(PutTarget put, @Nullable Throwable failure) {
        String message = "put " + put.name() + ": this node could not record which owners lack its chunks (" + failure
                + "). Nothing was changed";
        return failure instanceof DiskFullException
                ? UnavailableException.noSpace(message, failure)
                : new UnavailableException(message, failure);
    }
}
