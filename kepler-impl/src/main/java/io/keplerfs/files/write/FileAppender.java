package io.keplerfs.files.write;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.level6.Recollection;
import io.keplerfs.files.commit.WriteTurns;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.PutContent;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Admits the appends of this node, and lets those of one file take turns. {@link Append} runs one of them. Thread-safe. */
public record FileAppender(FilePut put, FileJoiner joiner, WriteTurns queues, Moves moves) {
    public CompletableFuture<FileInfo> run(
            String bucket, String key, PutContent content, PutOptions asked, AsyncAppends.Guard guard, CallContext call)
            throws InvalidRequestException {
        if (asked.durability() == Durability.FAST) {
            throw new InvalidRequestException(
                    "an append needs the current version, so it cannot be fast. Use durability quorum or all");
        } else if (asked.storedBytes()
                && asked.ifMatch().filter(etag -> !etag.equals("*")).isEmpty()) {
            throw new InvalidRequestException(
                    "an append takes content, and no stored bytes unless ifMatch names the version that they follow");
        }
        FilePut.check(bucket, key, asked);
        UploadSource source = new UploadSource(content, asked, call, put.node().workers());
        CompletableFuture<PutOptions> judged = retryUnlessNew(bucket, key, asked, call);
        Function<Optional<byte[]>, CompletableFuture<FileInfo>> append =
                whole -> judged.thenCompose(options -> targetOf(bucket, key, options, call))
                        .thenCompose(target -> new Append(this, target, guard).run(source, whole));
        return source.inTurn(() -> put.inline().read(bucket, key, source, asked, append));
    }

    /**
     * At format level 6, an embedded append with an old id becomes a retry unless its owners rule it out. They are asked while the content
     * is read, because they forget more with every write.
     */
    private CompletableFuture<PutOptions> retryUnlessNew(
            String bucket, String key, PutOptions asked, CallContext call) {
        Registers registers = put.node().registers();
        long nowMillis = put.node().nowMillis();
        boolean isOld =
                nowMillis - Append.mayHaveRunSince(asked, nowMillis).orElse(nowMillis) > Registers.NEW.toMillis();
        if (registers.hasLedgers()
                || !isOld
                || asked.isRetry()
                || call.request().isPresent()) {
            return CompletableFuture.completedFuture(asked);
        }
        VersionId id = asked.version().orElseThrow();
        return targetOf(bucket, key, asked, call)
                .thenCompose(target -> registers.recall(target.register(), id, call.left()))
                .handle((known, silence) -> known == Recollection.NONE ? asked : asked.retryOf(id));
    }

    private CompletableFuture<PutTarget> targetOf(String bucket, String key, PutOptions asked, CallContext call) {
        return put.committer()
                .requireBucketFromBefore(call, bucket, asked.durability())
                .thenApply(record -> new PutTarget(record.registerOf(bucket, key), asked, call));
    }
}
