package io.keplerfs.files;

import io.keplerfs.Consistency;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.register.RegisterValue;
import io.keplerfs.spi.RegisterKey;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** One get of a file, up to the snapshot from which the caller reads. */
record FileGet(NodeContext node, FileServices services, AsyncCalls async, GetOptions options) {
    private record Version(RegisterKey register, RegisterValue value) {}

    /**
     * The stages of a get, in order. A small file is complete after them. For each chunk of a larger one, {@link
     * FileRangeReader#next} runs when the caller needs its bytes.
     */
    CompletableFuture<FileSnapshot> run(String bucket, String key) {
        return findBucket(bucket)
                .thenCompose(record -> readVersion(record.registerOf(bucket, key)))
                .thenCompose(this::requireFile)
                .thenApply(this::openSnapshot);
    }

    private CompletableFuture<BucketRecord> findBucket(String bucket) {
        return options.consistency() == Consistency.LOCAL
                ? services.buckets.requireLocal(bucket, options.timeout())
                : services.buckets.require(bucket, options.timeout());
    }

    private CompletableFuture<Version> readVersion(RegisterKey register) {
        return services.versions
                .read(register, options.consistency(), options.timeout())
                .thenApply(value -> new Version(register, value));
    }

    private CompletableFuture<Version> requireFile(Version found) {
        if (found.value.absent()) {
            return CompletableFuture.failedFuture(new NotFoundException(
                    "there is no file '" + found.register.key() + "' in bucket '" + found.register.bucket() + "'"
                            + (options.consistency() == Consistency.LOCAL ? " as far as this node knows" : "")));
        }
        return CompletableFuture.completedFuture(found);
    }

    private FileSnapshot openSnapshot(Version found) {
        Manifest manifest = Manifest.of(found.value);
        Supplier<CompletableFuture<?>> recheck =
                () -> services.versions.requireCurrent(found.register, found.value.id(), options.timeout());
        FileInfo info = manifest.info(found.register, found.value.id());
        return new EmbeddedFileSnapshot(node, info, manifest, options, async, recheck);
    }
}
