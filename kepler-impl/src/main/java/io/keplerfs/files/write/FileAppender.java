package io.keplerfs.files.write;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.cluster.register.level6.LateCopies;
import io.keplerfs.files.commit.WriteTurns;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.PutContent;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.context.UploadSource;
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
        CompletableFuture<PutOptions> judged = put.node().registers().hasLedgers()
                ? CompletableFuture.completedFuture(asked)
                : withoutLedger(bucket, key, asked, call);
        Function<Optional<byte[]>, CompletableFuture<FileInfo>> append =
                whole -> judged.thenCompose(options -> targetOf(bucket, key, options, call))
                        .thenCompose(target -> new Append(this, target, guard).run(source, whole));
        return source.inTurn(() -> put.inline().read(bucket, key, source, asked, append));
    }

    private CompletableFuture<PutOptions> withoutLedger(String bucket, String key, PutOptions asked, CallContext call) {
        long nowMillis = put.node().nowMillis();
        long ageMillis = nowMillis - Append.mayHaveRunSince(asked, nowMillis).orElse(nowMillis);
        return LateCopies.optionsOfAppend(
                asked,
                call.request(),
                ageMillis,
                () -> targetOf(bucket, key, asked, call)
                        .thenCompose(target -> put.node()
                                .registers()
                                .recall(target.register(), asked.version().orElseThrow(), call.left())));
    }

    private CompletableFuture<PutTarget> targetOf(String bucket, String key, PutOptions asked, CallContext call) {
        return put.committer()
                .requireBucketFromBefore(call, bucket, asked.durability())
                .thenApply(record -> new PutTarget(record.registerOf(bucket, key), asked, call));
    }
}
