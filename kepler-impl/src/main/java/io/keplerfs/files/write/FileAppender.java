package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.PutContent;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.spi.RegisterKey;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

/** Admits the appends of this node, and lets those of one file take turns. {@link Append} runs one of them. Thread-safe. */
public final class FileAppender {
    private final FilePut put;
    private final FileJoiner joiner;

    /** The end of the last append that waits for each file. */
    private final Map<RegisterKey, CompletableFuture<?>> turns = new ConcurrentHashMap<>();

    public FileAppender(FilePut put, FileJoiner joiner) {
        this.put = put;
        this.joiner = joiner;
    }

    public CompletableFuture<FileInfo> run(
            String bucket, String key, PutContent content, PutOptions asked, AsyncAppends.Guard guard, CallContext call)
            throws InvalidRequestException {
        if (asked.durability() == Durability.FAST) {
            throw new InvalidRequestException(
                    "an append needs the current version, so it cannot be fast. Use durability quorum or all");
        } else if (asked.storedBytes()) {
            throw new InvalidRequestException("an append takes content, and no stored bytes");
        }
        FilePut.check(bucket, key, asked);
        UploadSource source = new UploadSource(content, asked, call, put.node().workers());
        Function<Optional<byte[]>, CompletableFuture<FileInfo>> append = whole -> put.committer()
                .requireBucketFromBefore(call, bucket, asked.durability())
                .thenCompose(record -> {
                    PutTarget target = new PutTarget(record.registerOf(bucket, key), asked, call);
                    return new Append(put, joiner, target, guard).run(source, whole, commit -> inTurn(target, commit));
                });
        return source.inTurn(() -> put.inline().read(bucket, key, source, asked, append));
    }

    /** Otherwise all but one would lose their race, and the slowest might never win. */
    private CompletableFuture<FileInfo> inTurn(PutTarget target, Supplier<CompletableFuture<FileInfo>> commit) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        CompletableFuture<?> before = turns.put(target.register(), ended);
        CompletableFuture<?> turn = before == null ? completedFuture(true) : before;
        return turn.thenComposeAsync(mine -> commit.get(), put.node().loop()::execute)
                .whenComplete((file, failure) -> {
                    turns.remove(target.register(), ended);
                    ended.complete(true);
                });
    }
}
