package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.PutOptions;
import io.keplerfs.Receipt;
import io.keplerfs.UnavailableException;
import io.keplerfs.files.ManifestCommitter.Terms;
import io.keplerfs.register.BallotWindow;
import io.keplerfs.register.ChangeFunction;
import io.keplerfs.register.ChangeResult;
import io.keplerfs.register.OwnerSets;
import io.keplerfs.register.RegisterValue;
import io.keplerfs.replication.DiskUsageRpc;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Puts and deletes files. Thread-safe. */
record FileWriter(
        NodeContext node,
        CurrentVersionReader versions,
        BucketCatalog buckets,
        RunningUploads uploads,
        HistoryWriter history,
        FastWrites fastWrites) {
    /** Puts a file of unknown length. The bytes of a small file become part of its manifest, others are stored in chunks. */
    CompletableFuture<FileInfo> put(String bucket, String key, UploadSource source, PutOptions options) {
        int inlineLimit = node.limits().inlineLimitBytes();
        return source.first(inlineLimit + 1)
                .thenCompose(first -> first.length > inlineLimit
                        ? new ChunkedPut(this, options, CommitGate.of(source))
                                .run(bucket, key, upload -> upload.store(source))
                        : withLastNotes(options)
                                .thenCompose(noted -> version(options.version())
                                        .thenCompose(source::beginCommit)
                                        .thenCompose(version -> putInline(bucket, key, first, noted, version))));
    }

    /** Asks for the notes that come at the end. That runs code of the application, so the loop never calls it. */
    static CompletableFuture<PutOptions> withLastNotes(PutOptions options) {
        try {
            PutOptions noted = options.notesAtEnd()
                    .map(source -> options.withNotes(source.get()))
                    .orElse(options);
            NameRules.checkNotes(noted.notes());
            return completedFuture(noted);
        } catch (InvalidRequestException | RuntimeException refused) {
            return failedFuture(refused);
        }
    }

    /** The last step before a commit, which can still stop it. */
    interface CommitGate {
        CommitGate OPEN = (version, manifest) -> completedFuture(BallotWindow.ANY);

        /** Completes with the ballots under which the manifest may be committed. */
        CompletableFuture<BallotWindow> pass(VersionId version, Manifest manifest);

        /** Stops the commit if the caller was interrupted. */
        static CommitGate of(UploadSource source) {
            return (version, manifest) -> source.beginCommit(version).thenApply(begun -> BallotWindow.ANY);
        }
    }

    /** Saves the caller from sending gigabytes towards a refusal. The check at the commit is the one that counts. */
    CompletableFuture<@Nullable Void> checkConditionEarly(RegisterKey register, PutOptions options) {
        WriteCondition condition = WriteCondition.of(options);
        if (condition.isNone() || options.isRetry()) {
            return completedFuture(null);
        }
        return versions.newest(register, options.timeout()).thenCompose(current -> {
            try {
                condition.check(register, current, StoredVersion.current(current));
                return completedFuture(null);
            } catch (KeplerException violated) {
                return failedFuture(violated);
            }
        });
    }

    /** Puts a small file, which is stored within its manifest. */
    CompletableFuture<FileInfo> putInline(
            String bucket, String key, byte[] content, PutOptions options, VersionId version) {
        return bucket(bucket, options).thenCompose(record -> {
            RegisterKey register = record.registerOf(bucket, key);
            return requireRoom(register, content.length, options)
                    .thenCompose(room -> putInline(register, content, options, version));
        });
    }

    private CompletableFuture<FileInfo> putInline(
            RegisterKey register, byte[] content, PutOptions options, VersionId version) {
        Manifest manifest = Manifest.of(version, content.length, node.loop(), options, new Manifest.Inline(content));
        if (options.durability() == Durability.FAST) {
            ChangeFunction.Write write = new ChangeFunction.Write(manifest.toBytes(), false);
            return fastWrites
                    .write(register, version, options.isRetry(), write, tables -> {})
                    .thenApply(value -> fastInfo(register, manifest, value, Set.of()));
        }
        NewVersion put = edit(register, version, manifest, WriteCondition.of(options));
        return commit(put, terms(options, BallotWindow.ANY))
                .thenApply(done -> put.info()
                        .withReceipt(receipt(options, done, done.acked().size(), Set.of(), Set.of())));
    }

    /**
     * Refuses a small file if most of its owners have full disks. They would accept it, because they cannot tell it from a
     * delete, and it would use the space that is kept for deletes. To save the others a round trip, only a node whose own disk is
     * full asks the owners.
     */
    private CompletableFuture<@Nullable Void> requireRoom(RegisterKey register, int bytes, PutOptions options) {
        Store.Usage usage = node.store().usage();
        if (bytes == 0 || usage.hasRoomForNew(bytes)) {
            return completedFuture(null);
        }
        String refused = "put " + ManifestCommitter.name(register) + ": ";
        if (options.durability() == Durability.FAST) {
            return failedFuture(UnavailableException.noSpace(
                    refused + "the disk of this node is full (" + usage.freeBytes() + " bytes free, "
                            + usage.newBytesFloor()
                            + " are kept for deletes and repair), and a fast put is stored there first. Delete files, add disk, or ask another node",
                    null));
        }
        OwnerSets owners = node.views().ownersOf(register);
        return new DiskUsageRpc(node.rpc())
                .full(owners.owners())
                .thenCompose(full -> full.isEmpty() || owners.isMajority(owner -> !full.contains(owner))
                        ? completedFuture(null)
                        : failedFuture(UnavailableException.noSpace(
                                refused + "the disks of " + full.size() + " of its "
                                        + owners.owners().size()
                                        + " owners are full. Delete files, or add disks or nodes",
                                null)));
    }

    CompletableFuture<BucketRecord> bucket(String bucket, PutOptions options) {
        return options.durability() == Durability.FAST
                ? bucketForFast(bucket, options.timeout())
                : buckets.require(bucket, options.timeout());
    }

    private CompletableFuture<BucketRecord> bucketForFast(String bucket, Duration timeout) {
        return buckets.requireLocal(bucket, timeout)
                .thenCompose(record -> record.keepsVersions()
                        ? failedFuture(
                                new InvalidRequestException(
                                        "bucket '" + bucket
                                                + "' keeps versions, and a fast write cannot tell their order. Use durability quorum or all"))
                        : completedFuture(record));
    }

    /** The caller's own version id, or a new one. */
    CompletableFuture<VersionId> version(Optional<VersionId> chosen) {
        return chosen.map(CompletableFuture::completedFuture).orElseGet(node::newId);
    }

    NewVersion edit(RegisterKey register, VersionId version, Manifest manifest, WriteCondition condition) {
        return new NewVersion(buckets, node.loop(), register, version, manifest, condition);
    }

    static Terms terms(PutOptions options, BallotWindow ballots) {
        return new Terms(options.isRetry(), options.durability(), ballots, options.timeout());
    }

    /**
     * Looks the bucket up again, because an upload can take hours. A pending fast write of this node that the commit overwrites must not
     * become a conflict.
     */
    CompletableFuture<ChangeResult.Done> commit(NewVersion edit, Terms terms) {
        return buckets.require(edit.key.bucket(), terms.timeout())
                .thenCompose(record -> record.keepsVersions()
                        ? history.add(edit, terms)
                        : history.commit(edit.key, edit.id, edit, terms))
                .thenCompose(
                        done -> fastWrites.overwritten(edit.key, done.value()).thenApply(noted -> done));
    }

    static Receipt receipt(
            PutOptions options, ChangeResult.Done done, int copies, Set<NodeId> chunkOwners, Set<NodeId> lacking) {
        Set<NodeId> owners = new TreeSet<>(chunkOwners);
        owners.addAll(done.acked());
        owners.addAll(done.unacked());
        Set<NodeId> pending = new TreeSet<>(lacking);
        pending.addAll(done.unacked());
        return new Receipt(options.durability(), copies, List.copyOf(owners), List.copyOf(pending));
    }

    FileInfo fastInfo(RegisterKey register, Manifest manifest, RegisterValue value, Set<NodeId> chunkOwners) {
        Set<NodeId> pending = new TreeSet<>(chunkOwners);
        node.views().ownersOf(register).sets().forEach(pending::addAll);
        List<NodeId> owners = List.copyOf(pending);
        pending.remove(node.rpc().self());
        return manifest.info(register, value.id(), false)
                .withReceipt(new Receipt(Durability.FAST, 1, owners, List.copyOf(pending)));
    }

    /** Completes with whether there was a file. */
    CompletableFuture<Boolean> delete(String bucket, String key, DeleteOptions options, VersionId version) {
        if (options.durability() == Durability.FAST) {
            return deleteFast(bucket, key, options, version);
        }
        Terms terms = new Terms(options.isRetry(), options.durability(), BallotWindow.ANY, options.timeout());
        return buckets.require(bucket, options.timeout()).thenCompose(record -> {
            Manifest marker = Manifest.marker(version, WriteTime.now(node.loop()));
            NewVersion delete = edit(record.registerOf(bucket, key), version, marker, WriteCondition.of(options));
            return commit(delete, terms).thenApply(done -> delete.existed().orElse(options.isRetry()));
        });
    }

    private CompletableFuture<Boolean> deleteFast(String bucket, String key, DeleteOptions options, VersionId version) {
        return bucketForFast(bucket, options.timeout()).thenCompose(record -> {
            RegisterKey register = record.registerOf(bucket, key);
            return versions.local(register).thenCompose(current -> {
                byte[] tombstone = Manifest.tombstone(
                        Manifest.tokenOf(current),
                        WriteTime.fast(node.loop(), Optional.of(version), options.isRetry()));
                return fastWrites
                        .write(
                                register,
                                version,
                                options.isRetry(),
                                new ChangeFunction.Write(tombstone, true),
                                tables -> {})
                        .thenApply(written -> !current.absent());
            });
        });
    }
}
