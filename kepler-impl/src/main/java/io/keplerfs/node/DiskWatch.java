package io.keplerfs.node;

import io.keplerfs.base.async.Loop;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices when the disk of this node is down: it has failed, or it hangs, so that calls to it neither end nor fail. Meanwhile the
 * node looks dead to the others and to itself, so that nobody waits for it. It also logs when the disk has become full.
 *
 * <p>It sends an empty transaction after another. They cost no fsync, and wait behind a transaction that hangs.
 */
final class DiskWatch {
    /** Many times what a busy disk needs for a commit. */
    static final Duration LIMIT = Duration.ofSeconds(10);

    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Logger log = LoggerFactory.getLogger(DiskWatch.class);

    private final Loop loop;
    private final Store store;
    private volatile boolean hangs;
    private boolean full;

    DiskWatch(Loop loop, Store store) {
        this.loop = loop;
        this.store = store;
    }

    /** Whether the disk hangs or has failed. A failed one stays so until the node is restarted. Thread-safe. */
    boolean isDown() {
        return hangs || store.failed().isPresent();
    }

    /** Called once, on the loop. */
    void start() {
        loop.jobs().withPause("disk-check", INTERVAL, this::probe).start();
    }

    private CompletableFuture<?> probe() {
        CompletableFuture<Store.Usage> answer = store.write(tables -> store.usage());
        Loop.Timer limit = loop.schedule(LIMIT, () -> {
            hangs = true;
            log.warn(
                    "the disk of this node has not answered for {} s. The node is silent until it does",
                    LIMIT.toSeconds());
        });
        loop.when(answer, (usage, failure) -> {
            limit.cancel();
            if (hangs) {
                hangs = false;
                log.info("the disk of this node answers again");
            }
            if (usage != null) {
                logIfFull(usage);
            }
        });
        return answer;
    }

    /** Logs the end only when there is more room, so that a disk at the limit does not fill the log. */
    private void logIfFull(Store.Usage usage) {
        if (!full && usage.isFull()) {
            full = true;
            log.warn(
                    "the disk of this node is full: {} bytes are free, and a new chunk of 4 MiB must leave {} for deletes and repair. "
                            + "Delete files, or add disks or nodes",
                    usage.freeBytes(),
                    usage.newBytesFloor());
        } else if (full && !usage.isNearlyFull()) {
            full = false;
            log.info("the disk of this node has room again");
        }
    }
}
