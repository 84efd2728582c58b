package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.loop.CompletionFailures;
import io.keplerfs.register.BallotWindow;
import io.keplerfs.register.ChangeFunction;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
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
    private UploadCommit commit;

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
                .thenCompose(stored -> addNotesAtEnd())
                .thenCompose(noted -> gate.pass(version, manifest))
                // The point of no return. From here on the file may appear, even if this node crashes.
                .thenComposeAsync(this::commit, node.loop()::execute)
                .whenComplete((file, failure) -> endUpload());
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
                .thenAccept(begun -> {
                    upload = begun;
                    commit = new UploadCommit(node, writer.uploads(), register, begun);
                });
    }

    private CompletableFuture<Void> storeChunks(Function<Upload, CompletableFuture<Manifest>> chunker) {
        return chunker.apply(upload).thenAccept(stored -> manifest = stored);
    }

    private CompletableFuture<Void> addNotesAtEnd() {
        return options.notesAtEnd().isEmpty()
                ? completedFuture(null)
                : completedFuture(options)
                        .thenComposeAsync(
                                FileWriter::withLastNotes, node.workers().hashing())
                        .thenAccept(noted -> manifest = manifest.withNotes(noted.notes()));
    }

    /** Makes the manifest the newest version of its register. */
    private CompletableFuture<FileInfo> commit(BallotWindow allowed) {
        if (options.durability() == Durability.FAST) {
            return commitHere();
        }
        NewVersion put = writer.edit(register, version, manifest, WriteCondition.of(options));
        return commit.run(
                        version, manifest, inTime -> writer.commit(put, FileWriter.terms(options, allowed.and(inTime))))
                .thenApply(done -> {
                    int copies = Math.min(upload.fewestCopies(), done.acked().size());
                    return put.info()
                            .withReceipt(
                                    FileWriter.receipt(options, done, copies, upload.owners(), upload.lackingOwners()));
                });
    }

    /** Makes the manifest durable on this node only. {@link FastWrites} delivers it to its owners later. */
    private CompletableFuture<FileInfo> commitHere() {
        ChangeFunction.Write write = new ChangeFunction.Write(manifest.toBytes(), false);
        return upload.hintsOfFastWrite(manifest)
                .exceptionallyCompose(failure -> failedFuture(withoutHints(CompletionFailures.unwrap(failure))))
                .thenCompose(hints -> {
                    commit.keepReferences();
                    return writer.fastWrites()
                            .write(
                                    register,
                                    version,
                                    options.isRetry(),
                                    write,
                                    tables -> hints.forEach(tables::enqueue));
                })
                .thenApply(value -> writer.fastInfo(register, manifest, value, upload.owners()));
    }

    private UnavailableException withoutHints(@Nullable Throwable failure) {
        String message = "put " + ManifestCommitter.name(register)
                + ": this node could not record which owners lack its chunks (" + failure + "). Nothing was changed";
        return failure instanceof DiskFullException
                ? UnavailableException.noSpace(message, failure)
                : new UnavailableException(message, failure);
    }

    private void endUpload() {
        if (commit != null) {
            commit.end();
        }
    }
}
