package io.keplerfs.files;

import io.keplerfs.Bucket;
import io.keplerfs.ConflictPage;
import io.keplerfs.Conflicts;
import io.keplerfs.Consistency;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.content.EmbeddedFileSnapshot;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.format.ConflictRecord;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Serves the conflicts of a bucket from this node. Thread-safe. */
record EmbeddedConflicts(Bucket bucket, FileServices services, AsyncCalls calls)
        implements Conflicts, Waiting.Direct<Conflicts> {
    @Override
    public Conflicts direct() {
        return new EmbeddedConflicts(bucket, services, calls.direct());
    }

    @Override
    public CompletableFuture<ConflictPage> listPageAsync(ListOptions options) {
        return calls.read(Demand.LISTING, () -> {
            if (options.delimiter().isPresent() || options.consistency() != Consistency.QUORUM) {
                throw new InvalidRequestException(
                        "conflicts are listed one by one and with a quorum. Leave delimiter and consistency out");
            }
            NameRules.checkListing(options);
            return requireBucket(PutOptions.DEFAULT_TIMEOUT)
                    .thenCompose(space -> services.lister.inTurn(() -> services.conflicts.list(space, options)));
        });
    }

    @Override
    public CompletableFuture<FileSnapshot> snapshotAsync(String key, VersionId loser, GetOptions options) {
        Supplier<CompletableFuture<ConflictRecord>> find = () -> services.buckets
                .spaceOf(bucket.name(), options.timeout())
                .thenCompose(space -> services.conflicts.require(space, key, loser, options.timeout()));
        return calls.read(
                Demand.of(Demand.Kind.GET, options),
                call -> requireBucketOf(key, call.left())
                        .thenCompose(space -> services.conflicts.require(space, key, loser, call.left()))
                        .thenCompose(record -> {
                            FileInfo info =
                                    record.manifest().info(new RegisterKey(bucket.name(), 0, key), loser, false);
                            return services.encryption.open(new EmbeddedFileSnapshot(
                                    services.chunks,
                                    services.partLists,
                                    info,
                                    record.manifest(),
                                    options,
                                    calls,
                                    find::get));
                        }));
    }

    @Override
    public CompletableFuture<Boolean> dropAsync(String key, VersionId loser) {
        return calls.write(
                Demand.RECORD,
                (version, call) -> requireBucketOf(key, call.left())
                        .thenCompose(space -> services.conflicts.drop(space, key, loser, version, call)));
    }

    private CompletableFuture<String> requireBucketOf(String key, Duration timeout) throws InvalidRequestException {
        NameRules.checkFile(bucket.name(), key);
        return requireBucket(timeout);
    }

    /** Completes with its space. */
    private CompletableFuture<String> requireBucket(Duration timeout) throws InvalidRequestException {
        NameRules.checkBucket(bucket.name());
        return services.buckets.spaceOf(bucket.name(), timeout);
    }

    @Override
    public String toString() {
        return "Conflicts[" + bucket.name() + "]";
    }
}
