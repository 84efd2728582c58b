package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.files.commit.WriteTurns;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.PutContent;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.context.UploadSource;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Admits the appends of this node, and lets those of one file take turns. {@link Append} runs one of them. Thread-safe. */
public record FileAppender(FilePut put, FileJoiner joiner, WriteTurns queues, Moves moves) {
    public CompletableFuture<FileInfo> run(
            String bucket,
            String key,
            PutContent content,
            PutOptions asked,
            AsyncAppends.Guard guard,
            OptionalLong sentAtMillis,
            CallContext call)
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
        RepetitionCheck repetitions =
                new RepetitionCheck(put.committer(), asked.version(), call, asked.ifMatch(), sentAtMillis);
        CompletableFuture<Boolean> onArrival = repetitions.isUrgent() && !asked.isRetry()
                ? lookOnArrival(bucket, key, asked, call, repetitions)
                : completedFuture(false);
        Function<Optional<byte[]>, CompletableFuture<FileInfo>> append =
                whole -> onArrival.thenCompose(inDoubt -> targetOf(bucket, key, asked, call)
                        .thenCompose(
                                target -> new Append(this, target, guard, repetitions).run(source, whole, inDoubt)));
        return source.inTurn(() -> put.inline().read(bucket, key, source, asked, append));
    }

    private CompletableFuture<PutTarget> targetOf(String bucket, String key, PutOptions asked, CallContext call) {
        return put.committer()
                .requireBucketFromBefore(call, bucket, asked.durability())
                .thenApply(record -> new PutTarget(record.registerOf(bucket, key), asked, call));
    }

    /** Runs while the content is read. If it fails, the next look of the append takes its place. */
    private CompletableFuture<Boolean> lookOnArrival(
            String bucket, String key, PutOptions asked, CallContext call, RepetitionCheck repetitions) {
        return targetOf(bucket, key, asked, call)
                .thenApply(PutTarget::register)
                .thenCompose(register -> put.chunked()
                        .versions()
                        .newest(register, call.left())
                        .thenCompose(current -> repetitions.look(register, current, queues.seen(register))))
                .exceptionally(failure -> false);
    }
}
