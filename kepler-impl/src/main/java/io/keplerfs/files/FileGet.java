package io.keplerfs.files;

import io.keplerfs.Consistency;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.files.content.EmbeddedFileSnapshot;
import io.keplerfs.files.content.FileEncryption;
import io.keplerfs.files.content.PartLists;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.context.ChunkReader;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** One get of a file, up to the snapshot from which the caller reads. The snapshot has the whole timeout for each later read. */
record FileGet(
        BucketCatalog buckets,
        CurrentVersionReader versions,
        ChunkReader chunks,
        PartLists partLists,
        FileEncryption encryption,
        AsyncCalls async,
        GetOptions options,
        Deadline deadline) {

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
                                .thenApply(version -> openSnapshot(register, version)))
                .thenCompose(encryption::open);
    }

    /** Describes the current version. No owner sends its content. */
    CompletableFuture<FileInfo> head(String bucket, String key) throws InvalidRequestException {
        return inBucket(
                bucket,
                key,
                register -> versions.summary(register, options.consistency(), deadline.left())
                        .thenCompose(value -> requireFile(register, Optional.empty(), StoredVersion.listed(value)))
                        .thenApply(version -> version.info(register)));
    }

    private <T> CompletableFuture<T> inBucket(
            String bucket, String key, Function<RegisterKey, CompletableFuture<T>> read)
            throws InvalidRequestException {
        NameRules.checkFile(bucket, key);
        return buckets.read(
                bucket, options.consistency(), deadline.left(), record -> read.apply(record.registerOf(bucket, key)));
    }

    private CompletableFuture<Optional<StoredVersion>> readVersion(RegisterKey register, Optional<VersionId> name) {
        return versions.read(register, options.consistency(), deadline.left())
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

    private EmbeddedFileSnapshot openSnapshot(RegisterKey register, StoredVersion version) {
        Supplier<CompletableFuture<?>> recheck = () -> versions.requireKept(register, version.id(), options.timeout());
        return new EmbeddedFileSnapshot(
                chunks, partLists, version.info(register), version.manifest(), options, async, recheck);
    }
}
