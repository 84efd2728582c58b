package io.keplerfs.files.write;

import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Patience;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.files.commit.CommitRequest;
import io.keplerfs.files.commit.WriteCondition;
import io.keplerfs.files.content.FileEncryption;
import io.keplerfs.files.context.Demand;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.files.usage.QuotaGuard;
import io.keplerfs.files.write.ChunkedPut.CommitGate;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Puts and deletes files. Thread-safe. */
public record FileWriter(
        Loop loop,
        InlineFiles inline,
        InlineCompression compression,
        Registers registers,
        CurrentVersionReader versions,
        RoomCheck room,
        ChunkedPut chunkedPut,
        FileCommitter committer,
        QuotaGuard quotas,
        FileEncryption encryption) {
    /** Puts a file of unknown length. The bytes of a small file become part of its manifest, others are stored in chunks. */
    public CompletableFuture<FileInfo> put(
            String bucket, String key, UploadSource source, PutOptions asked, Patience patience) {
        PutOptions options = possibleHere(asked);
        long begunNanos = loop.nanoTime();
        CommitGate gate = (version, manifest) -> committer
                .requireBucketFromBefore(begunNanos, bucket, asked)
                .thenCompose(same -> CommitGate.of(source).pass(version, manifest));
        Function<Optional<byte[]>, CompletableFuture<FileInfo>> store = whole -> whole.isEmpty()
                ? putChunks(bucket, key, source, options, gate, patience)
                : ChunkedPut.withLastNotes(asked)
                        .thenCompose(noted -> putWhole(bucket, key, whole.get(), begunNanos, source, noted, patience));
        return source.readInTurn(loop, options, () -> inline.read(bucket, source, options, store));
    }

    private CompletableFuture<FileInfo> putChunks(
            String bucket, String key, UploadSource source, PutOptions options, CommitGate gate, Patience patience) {
        return committer
                .findBucket(bucket, options.durability(), options.timeout())
                .thenCompose(record -> encryption.forNew(bucket, record, options, write -> {
                    write.keystream().ifPresent(source::encryptWith);
                    return chunkedPut.run(
                            record.registerOf(bucket, key),
                            write.options(),
                            (register, upload) -> chunkedPut.store(register, upload, source, patience),
                            checkingKey(bucket, write.options(), gate),
                            patience);
                }));
    }

    /** Checks the key of the file once more, and then asks the gate. */
    CommitGate checkingKey(String bucket, PutOptions options, CommitGate gate) {
        Function<Notes, CompletableFuture<?>> check = encryption.beforeCommit(bucket, options);
        return (version, manifest) ->
                check.apply(manifest.notes()).thenCompose(allowed -> gate.pass(version, manifest));
    }

    /** Puts content that fits into its manifest. It is copied only in its turn, but before an interrupted caller could change what is written. */
    public CompletableFuture<FileInfo> putWhole(
            String bucket,
            String key,
            byte[] content,
            long begunNanos,
            UploadSource source,
            PutOptions options,
            Patience patience) {
        Demand demand = Demand.put(bucket, key, content.length, options);
        long arrivedNanos = loop.nanoTime();
        return source.commitInTurn(loop, demand, () -> {
            byte[] copy = content.clone();
            PutOptions left = options.withTimeout(demand.timeLeft(loop, arrivedNanos));
            return committer
                    .requireBucketFromBefore(begunNanos, bucket, left)
                    .thenCompose(record -> registers
                            .chosenOrNewVersion(options.version())
                            .thenCompose(source::beginCommit)
                            .thenCompose(version -> putSmall(bucket, record, key, copy, left, version, patience)));
        });
    }

    /** Puts a small file, which is stored within its manifest. */
    public CompletableFuture<FileInfo> putSmall(
            String bucket, String key, byte[] content, PutOptions options, VersionId version, Patience patience) {
        return committer
                .findBucket(bucket, options.durability(), options.timeout())
                .thenCompose(record -> putSmall(bucket, record, key, content, options, version, patience));
    }

    private CompletableFuture<FileInfo> putSmall(
            String bucket,
            BucketRecord record,
            String key,
            byte[] content,
            PutOptions options,
            VersionId version,
            Patience patience) {
        return encryption.forNew(
                bucket,
                record,
                options,
                write -> putStored(
                        record.registerOf(bucket, key),
                        new Manifest.Inline(write.encrypt(content)),
                        write.options(),
                        version,
                        patience));
    }

    /** Puts the stored bytes of a small file. */
    CompletableFuture<FileInfo> putInline(
            String bucket,
            String key,
            Manifest.Inline content,
            PutOptions options,
            VersionId version,
            Patience patience) {
        return committer
                .findRegister(bucket, key, options.durability(), options.timeout())
                .thenCompose(register -> putStored(register, content, options, version, patience));
    }

    private CompletableFuture<FileInfo> putStored(
            RegisterKey register, Manifest.Inline content, PutOptions asked, VersionId version, Patience patience) {
        PutOptions options = possibleHere(asked);
        return room.require(register, content.sizeBytes(), options)
                .thenCompose(enough -> inline.inTurn(
                        loop,
                        content.sizeBytes(),
                        options.timeout(),
                        () -> quotas.commit(
                                register,
                                content.sizeBytes(),
                                options,
                                () -> compression
                                        .toStore(content)
                                        .thenCompose(
                                                stored -> putInline(register, stored, options, version, patience)))));
    }

    private CompletableFuture<FileInfo> putInline(
            RegisterKey register, Manifest.Inline content, PutOptions options, VersionId version, Patience patience) {
        Manifest manifest = Manifest.of(version, content.sizeBytes(), loop, options, content);
        if (options.durability() == Durability.FAST) {
            return committer
                    .confirmFast(register, patience)
                    .thenCompose(waits -> committer.putFast(register, version, manifest, options, List.of(), Set.of()));
        }
        Terms terms = Terms.of(options, BallotWindow.ANY, patience);
        return committer
                .commit(new CommitRequest(register, version, manifest, WriteCondition.of(options), terms))
                .thenApply(put -> manifest.info(register, version, put.versioned())
                        .withReceipt(FileCommitter.receipt(
                                options, put.done(), put.done().acked().size(), Set.of(), Set.of())));
    }

    private PutOptions possibleHere(PutOptions asked) {
        return mustReachOwners(asked.durability()) ? asked.withDurability(Durability.QUORUM) : asked;
    }

    private boolean mustReachOwners(Durability durability) {
        return durability == Durability.FAST && !committer.takesFastWrites();
    }

    /** Deletes with the default options. Completes with whether there was a file. */
    CompletableFuture<Boolean> delete(String bucket, String key) {
        return registers
                .newVersion()
                .thenCompose(id -> delete(bucket, key, DeleteOptions.defaults(), id, Patience.ENDLESS));
    }

    /** Completes with whether there was a file. */
    public CompletableFuture<Boolean> delete(
            String bucket, String key, DeleteOptions asked, VersionId version, Patience patience) {
        DeleteOptions options = mustReachOwners(asked.durability()) ? asked.withDurability(Durability.QUORUM) : asked;
        return committer
                .findRegister(bucket, key, asked.durability(), options.timeout())
                .thenCompose(register -> quotas.noted(register, delete(register, options, version, patience)));
    }

    private CompletableFuture<Boolean> delete(
            RegisterKey register, DeleteOptions options, VersionId version, Patience patience) {
        if (options.durability() == Durability.FAST) {
            return versions.local(register)
                    .thenCompose(current -> committer
                            .confirmFast(register, patience)
                            .thenCompose(waits -> committer.deleteFast(register, version, current, options.isRetry())));
        }
        Manifest marker = Manifest.marker(version, WriteTime.now(loop));
        Terms terms = Terms.of(options, patience);
        return committer
                .commit(new CommitRequest(register, version, marker, WriteCondition.of(options), terms))
                .thenApply(delete -> delete.existed().orElse(options.isRetry()));
    }
}
