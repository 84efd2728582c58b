package io.keplerfs.cluster.repair.redundancy;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Pages;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.view.View;
import io.keplerfs.spi.ChunkRow;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Adds up the chunks that this node keeps for a while after it has given them to a new owner, for people who watch. It counts
 * only when it is asked, and nobody waits for a count. Confined to the loop.
 */
final class SurplusMeter {
    private static final int PAGE_ROWS = 1000;

    /** A count reads the rows of all chunks. It gets a twentieth of the time at most. */
    private static final int PAUSE_PER_COUNT = 20;

    private final RepairContext node;
    private volatile long bytes;
    private long countedEpoch;
    private long nextCountNanos;
    private boolean isCounting;

    SurplusMeter(RepairContext node) {
        this.node = node;
        this.nextCountNanos = node.loop().nanoTime();
    }

    /** The result of the last count. Thread-safe. */
    long bytes() {
        return bytes;
    }

    /** Counts once in each settled view, and then again until the surplus is freed. */
    void countIfDue() {
        node.settledView()
                .filter(view -> view.epoch() != countedEpoch || bytes > 0)
                .filter(view -> !isCounting && node.loop().nanoTime() - nextCountNanos >= 0)
                .ifPresent(this::count);
    }

    private void count(View view) {
        Loop loop = node.loop();
        long beganNanos = loop.nanoTime();
        AtomicLong found = new AtomicLong();
        isCounting = true;
        CompletableFuture<Void> pass = Pages.forEach(
                loop,
                PAGE_ROWS,
                ChunkRow::id,
                cursor -> node.store().read(tables -> tables.chunksAfter(cursor, PAGE_ROWS)),
                page -> CompletableFuture.completedFuture(found.addAndGet(surplusIn(page, view))));
        loop.when(pass, (done, failure) -> {
            isCounting = false;
            nextCountNanos = beganNanos + PAUSE_PER_COUNT * (loop.nanoTime() - beganNanos);
            if (failure == null) {
                bytes = found.get();
                countedEpoch = view.epoch();
            }
        });
    }

    private long surplusIn(List<ChunkRow> page, View view) {
        return page.stream()
                .filter(row -> row.state() == ChunkRow.State.LIVE)
                .filter(row ->
                        !view.ring().owners(view.ring().partitionOf(row.id())).contains(node.self()))
                .mapToLong(ChunkRow::sizeBytes)
                .sum();
    }
}
