package io.keplerfs.cluster.view;

import io.keplerfs.base.async.Loop;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the register transfer of one stage under the bandwidth limit, and leaves room on the disk for the writes that go on meanwhile. Confined to the loop.
 *
 * <p>No view can be agreed while ownership moves. So the bandwidth limit does not apply while an eviction or an operator waits for the
 * next view.
 */
final class TransferPace {
    /** Whoever waits says so twice a second. */
    private static final Duration HURRY_FOR = Duration.ofSeconds(3);

    private static final Duration LOOK_FOR_ROOM = Duration.ofSeconds(1);
    private static final Logger log = LoggerFactory.getLogger(TransferPace.class);

    private final Loop loop;
    private final RegisterTransfer.Limit limit;
    private final Map<Long, CompletableFuture<Void>> waiting = new TreeMap<>();
    private long waits;
    private boolean isLimited;
    private LongPredicate fits;
    private OptionalLong lacksRoomSinceNanos = OptionalLong.empty();
    private boolean hasHurried;
    private boolean hasLackedRoom;
    private long hurryUntilNanos;

    /**
     * @param isLimited whether the bandwidth limit applies
     * @param fits whether the transfer may put so many further bytes on the disk
     */
    TransferPace(Loop loop, RegisterTransfer.Limit limit, boolean isLimited, LongPredicate fits) {
        this.fits = fits;
        this.loop = loop;
        this.limit = limit;
        this.isLimited = isLimited;
        this.hurryUntilNanos = loop.nanoTime();
    }

    /** Completes on the loop when so many bytes may come from this node. */
    CompletableFuture<Void> turn(NodeId source, long bytes) {
        return isFree() ? CompletableFuture.completedFuture(null) : unlessHurried(limit.take(source, bytes));
    }

    /** Completes on the loop when the disk takes so many bytes. Meanwhile the owners that stay may settle the view alone. */
    CompletableFuture<Void> room(long bytes) {
        if (fits.test(bytes)) {
            lacksRoomSinceNanos = OptionalLong.empty();
            return CompletableFuture.completedFuture(null);
        }
        if (!hasLackedRoom) {
            log.warn("disk full: this node takes no more registers of its new partitions. Make room on its disk");
        }
        hasLackedRoom = true;
        lacksRoomSinceNanos = OptionalLong.of(lacksRoomSinceNanos.orElse(loop.nanoTime()));
        return loop.elapsed(LOOK_FOR_ROOM).thenCompose(later -> room(bytes));
    }

    /** Whether the transfer has been waiting for room for so long. */
    boolean hasLackedRoomFor(Duration time) {
        return loop.nanoTime() - lacksRoomSinceNanos.orElse(loop.nanoTime()) >= time.toNanos();
    }

    /** Whether the next view waits for this move. */
    boolean isAwaited() {
        return hurryUntilNanos - loop.nanoTime() > 0;
    }

    private boolean isFree() {
        return !isLimited || isAwaited();
    }

    private CompletableFuture<Void> unlessHurried(CompletableFuture<Void> usually) {
        CompletableFuture<Void> over = new CompletableFuture<>();
        long number = waits++;
        waiting.put(number, over);
        loop.when(usually, (done, failure) -> {
            waiting.remove(number);
            over.complete(null);
        });
        return over;
    }

    /** Lifts the bandwidth limit for a few seconds. */
    void hurry() {
        if (!hasHurried && !waiting.isEmpty()) {
            log.info("the next view waits for this move, so registers are copied beyond the bandwidth limit");
            hasHurried = true;
        }
        hurryUntilNanos = loop.nanoTime() + HURRY_FOR.toNanos();
        wakeUp();
    }

    /** Lets all that waits find out that the stage has ended. */
    void end() {
        isLimited = false;
        fits = bytes -> true;
        wakeUp();
    }

    private void wakeUp() {
        List.copyOf(waiting.values()).forEach(over -> over.complete(null));
    }
}
