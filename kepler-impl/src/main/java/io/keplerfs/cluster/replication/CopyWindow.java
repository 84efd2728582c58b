package io.keplerfs.cluster.replication;

import io.keplerfs.spi.QueueRow;
import java.util.ArrayList;
import java.util.List;

/**
 * Limits how many copies are under way at the same time to all targets together, because each may hold a chunk in memory.
 * Confined to the loop.
 *
 * <p>Sixteen copies are four targets at full speed, enough for a gigabit. A target that hangs cannot hold up the others: after
 * its first failure it gets one copy at a time.
 */
final class CopyWindow {
    static final int MOST_COPIES = 16;
    /** Sixteen chunks of the default size. */
    static final long MOST_BYTES = 64L << 20;

    private int copies;
    private long bytes;

    /**
     * Returns the first of these tasks that there is room for now. Each must be {@linkplain #release released}. If no copy is
     * under way, one task always fits.
     */
    List<QueueRow> admit(List<QueueRow> tasks) {
        List<QueueRow> admitted = new ArrayList<>();
        for (QueueRow task : tasks) {
            if (copies > 0 && (copies >= MOST_COPIES || bytes + task.bytes() > MOST_BYTES)) {
                break;
            }
            copies++;
            bytes += task.bytes();
            admitted.add(task);
        }
        return admitted;
    }

    void release(QueueRow task) {
        copies--;
        bytes -= task.bytes();
        assert copies >= 0 && bytes >= 0 : "released twice: " + task;
    }

    boolean isFull() {
        return copies >= MOST_COPIES || bytes >= MOST_BYTES;
    }
}
