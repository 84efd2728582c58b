package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.value.SeenWrites;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.PutContent;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.spi.RegisterKey;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Admits the appends of this node, and lets those of one file take turns. {@link Append} runs one of them. Thread-safe. */
public final class FileAppender {
    /** On average, while another node writes the file too. */
    private static final int TURNS_PER_GAP = 16;

    /** A slower append needs this long to lose its present attempt and to win the next one. */
    private static final int GAP_IN_TURNS = 4;

    private static final Duration LONGEST_GAP = Duration.ofMillis(250);

    private final FilePut put;
    private final FileJoiner joiner;

    private final Map<RegisterKey, Queue> queues = new ConcurrentHashMap<>();

    /**
     * The appends that run or wait for one file.
     *
     * @param end completes when the last of them has ended
     */
    private record Queue(CompletableFuture<?> end, SeenWrites seen) {}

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
        RepetitionCheck repetitions = new RepetitionCheck(put.node(), asked.version(), call.deadline.age());
        CompletableFuture<Boolean> onArrival = repetitions.isUrgent() && !asked.isRetry()
                ? lookOnArrival(bucket, key, asked, call, repetitions)
                : completedFuture(false);
        Function<Optional<byte[]>, CompletableFuture<FileInfo>> append =
                whole -> onArrival.thenCompose(inDoubt -> targetOf(bucket, key, asked, call)
                        .thenCompose(target -> new Append(put, joiner, target, guard, repetitions)
                                .run(source, whole, inDoubt, commit -> inTurn(target, commit))));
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
                        .thenCompose(current ->
                                repetitions.look(register, current, seenBy(queues.get(register)), call.left())))
                .exceptionally(failure -> false);
    }

    private static SeenWrites seenBy(@Nullable Queue queue) {
        return queue == null ? new SeenWrites() : queue.seen;
    }

    /** Without turns, all appends but one would lose their race, and the slowest might never win. */
    private CompletableFuture<FileInfo> inTurn(
            PutTarget target, Function<SeenWrites, CompletableFuture<FileInfo>> commit) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        Queue mine = new Queue(ended, seenBy(queues.get(target.register())));
        Queue before = queues.put(target.register(), mine);
        CompletableFuture<?> turn = before == null ? completedFuture(true) : before.end;
        Loop loop = put.node().loop();
        Runnable end = () -> {
            queues.remove(target.register(), mine);
            ended.complete(true);
        };
        return turn.thenComposeAsync(
                begun -> {
                    long beganNanos = loop.nanoTime();
                    return Futures.start(() -> commit.apply(mine.seen))
                            .whenComplete((file, failure) -> endTurn(target.register(), beganNanos, end));
                },
                loop::execute);
    }

    /**
     * An append wins only if nobody commits between its read and its own commit. So a node with quick appends would starve the slower
     * append of another node, unless it leaves a gap from time to time.
     */
    private void endTurn(RegisterKey register, long beganNanos, Runnable end) {
        Loop loop = put.node().loop();
        if (!put.committer().forwarder().isContended(register)) {
            end.run();
            return;
        }
        long gapNanos = Math.min(GAP_IN_TURNS * (loop.nanoTime() - beganNanos), LONGEST_GAP.toNanos());
        loop.execute(() -> {
            if (loop.random().nextInt(TURNS_PER_GAP) == 0) {
                loop.schedule(Duration.ofNanos(gapNanos), end);
            } else {
                end.run();
            }
        });
    }
}
