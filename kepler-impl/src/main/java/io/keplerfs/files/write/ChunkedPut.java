package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Consistency;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.PutOptions;
import io.keplerfs.Receipt;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.base.async.Patience;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.files.commit.CommitOutcome;
import io.keplerfs.files.commit.CommitRequest;
import io.keplerfs.files.commit.WriteCondition;
import io.keplerfs.files.content.RunningUploads;
import io.keplerfs.files.content.Upload;
import io.keplerfs.files.content.UploadCommit;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.files.usage.QuotaGuard;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;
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
        QuotaGuard quotas) {
    /** The last step before a commit, which can still stop it. */
    interface CommitGate {
        CommitGate OPEN = (version, manifest) -> completedFuture(BallotWindow.ANY);

        /** Completes with the ballots under which the manifest may be committed. */
        CompletableFuture<BallotWindow> pass(VersionId version, Manifest manifest);

        /** The bytes that the commit adds to the usage of the bucket. */
        default long addedBytes(Manifest manifest) {
            return manifest.sizeBytes();
        }

        /** Stops the commit if the caller was interrupted. */
        static CommitGate of(UploadSource source) {
            return (version, manifest) -> source.beginCommit(version).thenApply(begun -> BallotWindow.ANY);
        }
    }

    /** Where a put goes, under which id, and for whom. */
    private record Target(RegisterKey register, VersionId version, PutOptions options, Patience patience) {}

    /**
     * The stages of a put, in order.
     *
     * @param chunker stores the chunks, and completes with their manifest
     */
    CompletableFuture<FileInfo> run(
            String bucket,
            String key,
            PutOptions options,
            BiFunction<RegisterKey, Upload, CompletableFuture<Manifest>> chunker,
            CommitGate gate,
            Patience patience) {
        return committer
                .findRegister(bucket, key, options.durability(), options.timeout())
                .thenCompose(register -> run(register, options, chunker, gate, patience));
    }

    /** For a caller that has found the bucket. */
    CompletableFuture<FileInfo> run(
            RegisterKey register,
            PutOptions options,
            BiFunction<RegisterKey, Upload, CompletableFuture<Manifest>> chunker,
            CommitGate gate,
            Patience patience) {
        return findTarget(register, options, patience)
                .thenCompose(target -> uploads.begin(target.register(), options)
                        .thenCompose(commit -> completedFuture(commit.upload())
                                .thenCompose(upload -> chunker.apply(target.register(), upload))
                                .thenCompose(manifest -> addNotesAtEnd(manifest, options))
                                .thenCompose(manifest -> reachOwners(target, manifest, commit.upload())
                                        .thenCompose(reached -> commitBehind(gate, reached, manifest, commit)))
                                .whenComplete((file, failure) -> commit.end())));
    }

    /** Stores the chunks of a stream, as long as the quota of the bucket has room for them. */
    CompletableFuture<Manifest> store(RegisterKey register, Upload upload, UploadSource source, Patience patience) {
        source.checkBeforeEachChunk(readBytes -> quotas.checkEarly(register, readBytes, upload.options()));
        return upload.store(source, patience);
    }

    private CompletableFuture<Target> findTarget(RegisterKey register, PutOptions options, Patience patience) {
        return checkConditionEarly(register, options)
                .thenCompose(holds -> registers.chosenOrNewVersion(options.version()))
                .thenApply(version -> new Target(register, version, options, patience));
    }

    /** Saves the caller from sending gigabytes towards a refusal. The check at the commit is the one that counts. */
    public CompletableFuture<@Nullable Void> checkConditionEarly(RegisterKey register, PutOptions options) {
        WriteCondition condition = WriteCondition.of(options);
        if (condition.isNone() || options.isRetry()) {
            return completedFuture(null);
        }
        return versions.summary(register, Consistency.QUORUM, options.timeout()).thenCompose(current -> {
            try {
                condition.check(register, current, StoredVersion.listed(current));
                return completedFuture(null);
            } catch (KeplerException violated) {
                return failedFuture(violated);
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
    private CompletableFuture<Target> reachOwners(Target target, Manifest manifest, Upload upload) {
        if (target.options().durability() != Durability.FAST) {
            return upload.followOwners(manifest).thenApply(stored -> target);
        } else if (committer.takesFastWrites()) {
            return completedFuture(target);
        }
        PutOptions quorum = target.options().withDurability(Durability.QUORUM);
        return upload.raiseToQuorum(manifest)
                .thenApply(stored -> new Target(target.register(), target.version(), quorum, target.patience()));
    }

    /** The gate is the point of no return. Behind it the file may appear, even if this node crashes. */
    private CompletableFuture<FileInfo> commitBehind(
            CommitGate gate, Target target, Manifest manifest, UploadCommit commit) {
        Function<BallotWindow, CompletableFuture<FileInfo>> write =
                allowed -> target.options().durability() == Durability.FAST
                        ? commitHere(target, manifest, commit)
                        : commitAtOwners(target, manifest, commit, allowed);
        return quotas.commit(
                target.register(),
                gate.addedBytes(manifest),
                target.options(),
                () -> gate.pass(target.version(), manifest).thenComposeAsync(write, loop::execute));
    }

    private CompletableFuture<FileInfo> commitAtOwners(
            Target target, Manifest manifest, UploadCommit commit, BallotWindow allowed) {
        PutOptions options = target.options();
        Upload upload = commit.upload();
        Function<BallotWindow, CommitRequest> request = inTime -> new CommitRequest(
                target.register(),
                target.version(),
                manifest,
                WriteCondition.of(options),
                Terms.of(options, allowed.and(inTime), target.patience()));
        return commit.run(target.version(), manifest, request.andThen(committer::commit), CommitOutcome.Committed::done)
                .thenApply(put -> {
                    ChangeResult.Done done = put.done();
                    int copies = Math.min(upload.fewestCopies(), done.acked().size());
                    Receipt receipt =
                            FileCommitter.receipt(options, done, copies, upload.owners(), upload.lackingOwners());
                    return manifest.info(target.register(), target.version(), put.versioned())
                            .withReceipt(receipt);
                });
    }

    private CompletableFuture<FileInfo> commitHere(Target target, Manifest manifest, UploadCommit commit) {
        Upload upload = commit.upload();
        return upload.hintsOfFastWrite(manifest)
                .exceptionallyCompose(failure -> failedFuture(withoutHints(target, CompletionFailures.unwrap(failure))))
                .thenCompose(hints -> committer
                        .confirmFast(target.register(), target.patience())
                        .thenApply(waits -> hints))
                .thenCompose(hints -> {
                    commit.keepReferences();
                    return committer.putFast(
                            target.register(), target.version(), manifest, target.options(), hints, upload.owners());
                });
    }

    private static UnavailableException withoutHints(Target target, @Nullable Throwable failure) {
        String message = "put " + ManifestCommitter.name(target.register())
                + ": this node could not record which owners lack its chunks (" + failure + "). Nothing was changed";
        return failure instanceof DiskFullException
                ? UnavailableException.noSpace(message, failure)
                : new UnavailableException(message, failure);
    }
}
