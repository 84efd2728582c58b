package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.loop.CompletionFailures;
import io.keplerfs.register.BallotWindow;
import io.keplerfs.register.ChangeFunction;
import io.keplerfs.register.ChangeResult;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One put of a file in chunks. Its stages run one after the other, and each leaves its result in a field. */
@SuppressWarnings("NullAway.Init") // a stage reads only what the stages before it have set
final class ChunkedPut {
    private final FileWriter writer;
    private final NodeContext node;
    private final PutOptions options;

    private final FileWriter.CommitGate gate;

    private RegisterKey register;
    private VersionId version;
    private Upload upload;
    private Manifest manifest;
    private boolean mayAppear;

    ChunkedPut(FileWriter writer, PutOptions options, FileWriter.CommitGate gate) {

        this.writer = writer;
        this.node = writer.node();
        this.options = options;
        this.gate = gate;
    }

    /** The stages of a put, in order. */
    CompletableFuture<FileInfo> run(String bucket, String key, Function<Upload, CompletableFuture<Manifest>> chunker) {
        return findRegister(bucket, key)
                .thenCompose(found -> writer.checkConditionEarly(register, options))
                .thenCompose(holds -> chooseVersion())
                .thenCompose(chosen -> beginUpload())
                .thenCompose(begun -> storeChunks(chunker))
                .thenCompose(stored -> gate.pass(version, manifest))
                // The point of no return. From here on the file may appear, even if this node crashes.
                .thenComposeAsync(this::commit, node.loop()::execute)
                .whenComplete((file, failure) -> endUpload(failure != null));
    }

    private CompletableFuture<Void> findRegister(String bucket, String key) {
        return writer.bucket(bucket, options).thenAccept(record -> register = record.registerOf(bucket, key));
    }

    private CompletableFuture<Void> chooseVersion() {
        return writer.version(options.version()).thenAccept(id -> version = id);
    }

    private CompletableFuture<Void> beginUpload() {
        return writer.uploads()
                .begin(register.bucket(), register.key(), options)
                .thenAccept(begun -> upload = begun);
    }

    private CompletableFuture<Void> storeChunks(Function<Upload, CompletableFuture<Manifest>> chunker) {
        return chunker.apply(upload).thenAccept(stored -> manifest = stored);
    }

    /** Makes the manifest the newest version of its register. The hints become durable meanwhile. */
    private CompletableFuture<FileInfo> commit(BallotWindow allowed) {
        mayAppear = true;
        if (options.durability() == Durability.FAST) {
            return commitHere();
        }
        upload.hintLacking();
        BallotWindow inTime =
                UploadIdGenerator.commitBallots(manifest.upload(), node.limits().longestUpload());
        return writer.commitManifest(register, version, manifest, allowed.and(inTime), options)
                .exceptionallyCompose(failure -> failedFuture(outcome(CompletionFailures.unwrap(failure))))
                .thenCompose(done -> upload.awaitHints(manifest)
                        .exceptionallyCompose(failure -> failedFuture(ManifestCommitter.notRecorded(version, failure)))
                        .thenApplyAsync(hinted -> confirm(done), node.loop()::execute));
    }

    /** Makes the manifest durable on this node only. {@link FastWrites} delivers it to its owners later. */
    private CompletableFuture<FileInfo> commitHere() {
        ChangeFunction.Write write = new ChangeFunction.Write(manifest.toBytes(), false);
        return upload.hintsOfFastWrite(manifest)
                .exceptionallyCompose(failure -> failedFuture(withoutHints(CompletionFailures.unwrap(failure))))
                .thenCompose(hints -> writer.fastWrites()
                        .write(register, version, options.isRetry(), write, tables -> hints.forEach(tables::enqueue)))
                .thenApply(value -> writer.fastInfo(register, manifest, value, upload.owners()));
    }

    private UnavailableException withoutHints(@Nullable Throwable failure) {
        mayAppear = false;
        String message = "put " + ManifestCommitter.name(register)
                + ": this node could not record which owners lack its chunks (" + failure + "). Nothing was changed";
        return failure instanceof DiskFullException
                ? UnavailableException.noSpace(message, failure)
                : new UnavailableException(message, failure);
    }

    /** Only a refusal by the register proves that the chunks are not needed. */
    private Throwable outcome(@Nullable Throwable failure) {
        if (failure instanceof UnavailableException || failure instanceof PreconditionFailedException) {
            mayAppear = false;
            return failure;
        }
        // Nobody waits for these hints, but the file needs them if it appears.
        upload.awaitHints(manifest);
        String unknown = "the outcome of the commit of version " + version + " is unknown (" + failure + ")";
        return failure instanceof IndeterminateException
                ? failure
                : new IndeterminateException(unknown + ". It may still appear. Repeating it is safe", version, failure);
    }

    private FileInfo confirm(ChangeResult.Done done) {
        if (Manifest.isOf(done.value(), manifest.upload())) {
            node.chunkHandoff().references().confirm(manifest.upload(), upload.owners());
        } else {
            // An earlier try of this write was committed, with chunks of its own, or a later write has replaced it.
            askRegisterLater();
        }
        int copies = Math.min(upload.fewestCopies(), done.acked().size());
        return manifest.info(register, version)
                .withReceipt(FileWriter.receipt(options, done, copies, upload.owners(), upload.lackingOwners()));
    }

    /** A fast write in doubt may still be delivered at any time, so only the age of its references ends it. */
    private void endUpload(boolean failed) {
        if (upload == null) {
            return;
        }
        writer.uploads().end(upload);
        if (!mayAppear) {
            upload.abandon();
        } else if (failed && options.durability() != Durability.FAST) {
            askRegisterLater();
        }
    }

    private void askRegisterLater() {

        node.queue().add(List.of(ReleaseTask.ended(node.queue(), register, version, manifest, node.nowMillis())));
    }
}
