package io.keplerfs.files;

import io.keplerfs.Consistency;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.encryption.DecryptedSnapshot;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.files.content.EmbeddedFileSnapshot;
import io.keplerfs.files.content.FileEncryption;
import io.keplerfs.files.content.PartLists;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.context.ChunkReader;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * One get of a file, up to the snapshot from which the caller reads. The snapshot has the whole timeout for each later read.
 *
 * @param waiter runs the stages after the owners have agreed: the thread of a blocking caller, or the loop
 */
record FileGet(
        BucketCatalog buckets,
        CurrentVersionReader versions,
        ChunkReader chunks,
        PartLists partLists,
        FileEncryption encryption,
        Executor spooling,
        Store store,
        AsyncCalls async,
        GetOptions options,
        Deadline deadline,
        Executor waiter) {

    /**
     * The stages of a get, in order. A small file is complete after them. For each chunk of a larger one, {@link
     * io.keplerfs.files.content.FileRangeReader#next} runs when the caller needs its bytes.
     *
     * @param name empty for the current version
     */
    CompletableFuture<FileSnapshot> run(String bucket, String key, Optional<VersionId> name)
            throws InvalidRequestException {
        return inBucket(
                        bucket,
                        key,
                        register -> readVersion(register, name)
                                .thenCompose(found -> requireFile(register, name, found))
                                .thenCompose(version -> openSnapshot(register, version)))
                .thenCompose(encryption::open);
    }

    /** Describes the current version. No owner sends its content. */
    CompletableFuture<FileInfo> head(String bucket, String key) throws InvalidRequestException {
        return inBucket(
                bucket,
                key,
                register -> versions.summary(register, options.consistency(), deadline.left(), waiter)
                        .thenCompose(value -> requireFile(register, Optional.empty(), StoredVersion.listed(value)))
                        .thenApply(version -> version.info(register)));
    }

    /** The version of a snapshot as bytes. Its metadata is left out, because no read needs it. */
    static byte[] save(FileSnapshot file) {
        FileSnapshot stored = file instanceof DecryptedSnapshot decrypted ? decrypted.stored() : file;
        Manifest manifest = ((EmbeddedFileSnapshot) stored).wholeManifest().withMetadata(Map.of());
        return HistoryFormat.pageToBytes(
                List.of(new StoredVersion(file.info().version(), file.info().versioned(), manifest)));
    }

    /** Opens what {@link #save} has made, without a read of the register. */
    CompletableFuture<FileSnapshot> restore(String bucket, String key, byte[] saved) throws InvalidRequestException {
        NameRules.checkFile(bucket, key);
        StoredVersion version = savedVersion(saved);
        Supplier<CompletableFuture<?>> recheck = () -> buckets.require(bucket, options.timeout())
                .thenCompose(record ->
                        versions.requireKept(record.registerOf(bucket, key), version.id(), options.timeout()));
        FileInfo info = version.info(new RegisterKey(bucket, 0, key));
        return encryption.open(
                new EmbeddedFileSnapshot(chunks, partLists, info, version.manifest(), options, async, recheck));
    }

    private static StoredVersion savedVersion(byte[] saved) throws InvalidRequestException {
        try {
            return HistoryFormat.readPage(ByteBuffer.wrap(saved)).iterator().next();
        } catch (MalformedMessageException | IllegalArgumentException | NoSuchElementException malformed) {
            throw new InvalidRequestException("this node cannot read the handle. Open the file again", malformed);
        }
    }

    private <T> CompletableFuture<T> inBucket(
            String bucket, String key, Function<RegisterKey, CompletableFuture<T>> read)
            throws InvalidRequestException {
        NameRules.checkFile(bucket, key);
        return buckets.read(
                bucket, options.consistency(), deadline.left(), record -> read.apply(record.registerOf(bucket, key)));
    }

    private CompletableFuture<Optional<StoredVersion>> readVersion(RegisterKey register, Optional<VersionId> name) {
        return versions.read(register, options.consistency(), deadline.left(), waiter)
                .thenCompose(value -> versions.find(register, value, name));
    }

    private CompletableFuture<StoredVersion> requireFile(
            RegisterKey register, Optional<VersionId> name, Optional<StoredVersion> found) {
        return found.map(CompletableFuture::completedFuture)
                .orElseGet(() -> CompletableFuture.failedFuture(new NotFoundException("there is no "
                        + name.map(id -> "version " + id + " of the ").orElse("") + "file '" + register.key()
                        + "' in bucket '" + BucketNames.bucketOf(register.bucket()) + "'"
                        + (options.consistency() == Consistency.LOCAL ? " as far as this node knows" : ""))));
    }

    private CompletableFuture<EmbeddedFileSnapshot> openSnapshot(RegisterKey register, StoredVersion version) {
        VersionId id = version.id();
        Manifest manifest = version.manifest();
        chunks.budget().calls.noteContent(manifest.inlineBytes());
        Supplier<CompletableFuture<?>> recheck = () -> versions.requireKept(register, id, options.timeout());
        return new EmbeddedFileSnapshot(chunks, partLists, version.info(register), manifest, options, async, recheck)
                .withinBudget(spooling, store);
    }
}
