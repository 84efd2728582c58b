package io.keplerfs.files.commit;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.value.SeenWrites;
import io.keplerfs.spi.RegisterKey;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Lets the changes of this node that build on the current version of one file take turns. Thread-safe. */
public final class FileQueues {
    /** On average, while another node writes the file too. */
    private static final int TURNS_PER_GAP = 16;

    /** A slower append needs this long to lose its present attempt and to win the next one. */
    private static final int GAP_IN_TURNS = 4;

    private static final Duration LONGEST_GAP = Duration.ofMillis(250);

    private final Loop loop;
    private final WriteForwarder forwarder;
    private final Map<RegisterKey, Queue> queues = new ConcurrentHashMap<>();

    /**
     * The changes that run or wait for one file.
     *
     * @param end completes when the last of them has ended
     */
    private record Queue(CompletableFuture<?> end, SeenWrites seen) {}

    public FileQueues(Loop loop, WriteForwarder forwarder) {
        this.loop = loop;
        this.forwarder = forwarder;
    }

    /** The writes of a file that its queue has seen since it was last empty. */
    public SeenWrites seen(RegisterKey register) {
        Queue queue = queues.get(register);
        return queue == null ? new SeenWrites() : queue.seen;
    }

    /** Without turns, all appends but one would lose their race, and the slowest might never win. */
    public <T> CompletableFuture<T> inTurn(RegisterKey register, Function<SeenWrites, CompletableFuture<T>> commit) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        Queue mine = new Queue(ended, seen(register));
        Queue before = queues.put(register, mine);
        CompletableFuture<?> turn = before == null ? completedFuture(true) : before.end;
        Runnable end = () -> {
            queues.remove(register, mine);
            ended.complete(true);
        };
        return turn.thenComposeAsync(
                begun -> {
                    long beganNanos = loop.nanoTime();
                    return Futures.start(() -> commit.apply(mine.seen))
                            .whenComplete((file, failure) -> endTurn(register, beganNanos, end));
                },
                loop::execute);
    }

    /**
     * An append wins only if nobody commits between its read and its own commit. So a node with quick appends would starve the slower
     * append of another node, unless it leaves a gap from time to time.
     */
    private void endTurn(RegisterKey register, long beganNanos, Runnable end) {
        if (!forwarder.isContended(register)) {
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
