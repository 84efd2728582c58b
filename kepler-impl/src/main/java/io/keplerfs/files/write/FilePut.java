package io.keplerfs.files.write;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.content.FileEncryption;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.PutContent;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.usage.QuotaGuard;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** Puts files. Every overload of put, blocking or not, passes {@link #run}, which lists the stages. Thread-safe. */
public record FilePut(
        NodeContext node,
        InlineFiles inline,
        InlineCompression compression,
        ChunkedPut chunked,
        FileCommitter committer,
        QuotaGuard quotas,
        FileEncryption encryption) {

    /** A small or medium array waits with the other calls. All other content waits as an upload. */
    public Demand demandOf(String bucket, String key, PutContent content, PutOptions options) {
        return content instanceof PutContent.Bytes bytes
                        && !PutContent.runsApplicationCode(options)
                        && inline.fits(bucket, bytes.array().length, options)
                ? Demand.put(bucket, key, bytes.array().length, options)
                : Demand.of(Demand.Kind.STREAM, options).named("put", bucket, key);
    }

    /**
     * The stages of a put, in order:
     *
     * <ol>
     *   <li>Check the arguments.
     *   <li>Wait for admission. A stream is then read as far as it may fit into a manifest. A large inline file waits for its window.
     *   <li>Find the bucket, and take its rules: {@link #underRules}.
     *   <li>Store the content, {@linkplain #putInline inline} or {@linkplain ChunkedPut#run in chunks}.
     *   <li>Check the quota, and that the bucket is still the same.
     *   <li>Commit at the owners, or on this node for a fast write.
     * </ol>
     */
    public CompletableFuture<FileInfo> run(
            String bucket, String key, PutContent content, PutOptions asked, CallContext call)
            throws InvalidRequestException {
        check(bucket, key, asked);
        if (content instanceof PutContent.Bytes bytes && call.demand.kind() != Demand.Kind.STREAM) {
            return call.inTurn(call.demand, () -> inManifest(bucket, key, bytes.toCommit(), asked, call));
        }
        UploadSource source = new UploadSource(content, asked, call, node.workers());
        if (content instanceof PutContent.Bytes bytes
                && !PutContent.runsApplicationCode(asked)
                && inline.isLarge(bucket, bytes.array().length, possibleHere(bucket, asked))) {
            return source.inTurn(() -> afterWait(bucket, key, bytes.array().length, bytes::toCommit, asked, call));
        }
        return source.inTurn(() -> inline.readForPut(
                bucket,
                key,
                source,
                possibleHere(bucket, asked),
                whole -> whole.map(bytes -> afterShortStream(bucket, key, bytes, asked, call))
                        .orElseGet(() -> inChunks(bucket, key, source, asked))));
    }

    public static void check(String bucket, String key, PutOptions options) throws InvalidRequestException {
        NameRules.checkFile(bucket, key);
        NameRules.checkDescription(options);
        if (options.durability() == Durability.FAST) {
            FileCommitter.refuseFastConditions(WriteCondition.of(options));
        }
    }

    /** A stream that has ended within the size of a manifest goes on as an array does, with a new deadline. */
    private CompletableFuture<FileInfo> afterShortStream(
            String bucket, String key, byte[] content, PutOptions asked, CallContext call) {
        return ChunkedPut.withLastNotes(asked)
                .thenCompose(noted -> afterWait(bucket, key, content.length, () -> content, noted, call));
    }

    /**
     * A large inline file waits as a chunk does, for as long as the uploads before it make progress. It then leaves the loop, because
     * its hash takes a while.
     */
    private CompletableFuture<FileInfo> afterWait(
            String bucket, String key, int sizeBytes, Supplier<byte[]> content, PutOptions options, CallContext call) {
        Supplier<CompletableFuture<FileInfo>> put = () -> {
            call.deadline.restart();
            Demand demand = Demand.put(bucket, key, sizeBytes, options);
            return call.inTurn(demand, () -> inManifest(bucket, key, content.get(), options, call));
        };
        if (!inline.needsWindow(sizeBytes)) {
            return put.get();
        }
        return node.limits()
                .budget()
                .inlineWindow
                .inTurn(
                        node.loop(),
                        possibleHere(bucket, options),
                        call.uploadWait(options.timeout()),
                        sizeBytes,
                        () -> CompletableFuture.completedFuture(put)
                                .thenComposeAsync(Supplier::get, node.workers().hashing()));
    }

    private CompletableFuture<FileInfo> inManifest(
            String bucket, String key, byte[] content, PutOptions asked, CallContext call) {
        return underRules(
                bucket, key, asked, call, (put, write) -> putInline(put, new Manifest.Inline(write.encrypt(content))));
    }

    /** Looks at the bucket again before the commit, because an upload can take hours. */
    private CompletableFuture<FileInfo> inChunks(String bucket, String key, UploadSource source, PutOptions asked) {
        ChunkedPut.CommitGate sameBucket = (version, manifest) -> committer
                .requireBucketFromBefore(source.call(), bucket, asked.durability())
                .thenApply(same -> BallotWindow.ANY);
        return underRules(bucket, key, asked, source.call(), (put, write) -> {
            write.keystream().ifPresent(source::encryptWith);
            return chunked.run(put, upload -> chunked.store(put, upload, source), sameBucket);
        });
    }

    /** Finds the bucket, and stores the content as its rules say. */
    private CompletableFuture<FileInfo> underRules(
            String bucket,
            String key,
            PutOptions asked,
            CallContext call,
            BiFunction<PutTarget, FileEncryption.Write, CompletableFuture<FileInfo>> store) {
        return committer
                .requireBucketFromBefore(call, bucket, asked.durability())
                .thenCompose(record -> {
                    RegisterKey register = record.registerOf(bucket, key);
                    return encryption.forPut(
                            bucket,
                            key,
                            record,
                            possibleHere(bucket, asked),
                            write -> store.apply(new PutTarget(register, write.options(), call), write));
                });
    }

    /** Puts the stored bytes of a file that fits into its manifest. A small copy or join ends here too. */
    CompletableFuture<FileInfo> putInline(PutTarget put, Manifest.Inline content) {
        int sizeBytes = content.sizeBytes();
        if (put.isFast() && sizeBytes > 0 && !node.store().usage().hasRoomForNew(sizeBytes)) {
            return CompletableFuture.failedFuture(noRoomForFast(put));
        }
        return committer.unlessOverQuota(
                put,
                node.registers()
                        .chosenOrNewVersion(put.options().version())
                        .thenCompose(version -> quotas.commitInline(
                                put,
                                sizeBytes,
                                () -> compression
                                        .toStore(content)
                                        .thenCompose(stored -> commit(put, version, stored)))));
    }

    /** A fast put passes no commit at the owners, which checks the space for all others. */
    private UnavailableException noRoomForFast(PutTarget put) {
        Store.Usage usage = node.store().usage();
        return UnavailableException.noSpace(
                "put " + put.name() + ": the disk of this node is full (" + usage.freeBytes() + " bytes free, "
                        + usage.newBytesFloor()
                        + " are kept for deletes and repair), and a fast put is stored there first. Delete files, add disk, or ask another node",
                null);
    }

    private CompletableFuture<FileInfo> commit(PutTarget put, VersionId version, Manifest.Inline content) {
        Manifest manifest = Manifest.of(version, content.sizeBytes(), node.loop(), put.options(), content);
        return put.call().beginCommit(version).thenCompose(begun -> {
            if (put.isFast()) {
                return committer
                        .confirmFast(put.register(), put.call())
                        .thenCompose(waits -> committer.putFast(put, version, manifest, List.of(), Set.of()));
            }
            return committer
                    .commit(put, version, manifest, BallotWindow.ANY)
                    .thenApply(written -> written.file().withReceipt(FileCommitter.receipt(put, written.done(), null)));
        });
    }

    private PutOptions possibleHere(String bucket, PutOptions asked) {
        return committer.mustReachOwners(bucket, asked.durability(), asked.version())
                ? asked.withDurability(Durability.QUORUM)
                : asked;
    }
}
