package io.keplerfs.cluster.repair.space;

import static io.keplerfs.cluster.register.TombstoneRemovalRpc.shardOf;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Pages;
import io.keplerfs.base.async.Times;
import io.keplerfs.cluster.register.TombstoneRemovalRpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes old tombstones from all owners, in batches. Confined to the loop.
 *
 * <p>Each node scans its own tombstones. The first owner of a shard removes them, and the other owners what it leaves. A scan
 * ends when ownership moves.
 *
 * <p>Within a day a client may retry a write of unknown outcome under the same id. The owners forget such writes together with the
 * tombstone. Change feeds need it for a week.
 */
public record TombstoneSweep(Loop loop, Store store, Views views, TombstoneRemovalRpc tombstones) {
    /** Time in which a write may be retried under the same id. */
    public static final Duration AGE = Duration.ofHours(24);

    /** Between two scans. The first one starts after a random part of it, so that the nodes take turns. */
    private static final Duration PERIOD = Duration.ofHours(1);
    /** The other owners leave a tombstone to the first one for this long, so that the work is done once. */
    private static final Duration HEAD_START = PERIOD.multipliedBy(3);

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.cluster.repair.TombstoneSweep");

    /** Schedules the first scan. Call once, on the loop. */
    public void start() {
        Duration first = Duration.ofMillis(loop.random().nextLong(PERIOD.toMillis()));
        loop.jobs().withPause("tombstone-sweep", PERIOD, this::scan).startAfter(first);
    }

    private Duration age() {
        return Times.max(AGE, tombstones.keptForFeeds());
    }

    /** Scans once, and completes with the number of tombstones removed. Fails if it ends early. Call it on the loop. */
    public CompletableFuture<Long> scan() {
        Scan scan = new Scan();
        return Pages.forEach(loop, TombstoneRemovalRpc.MAX_BATCH, RegisterRow::key, scan::readAfter, scan::sweep)
                .whenComplete((done, endedEarly) -> {
                    if (scan.removed > 0) {
                        log.info("removed {} tombstones older than {} hours", scan.removed, age().toHours());
                    }
                })
                .thenApply(done -> scan.removed);
    }

    private final class Scan {

        private final long untilMillis = loop.time().millis() - age().toMillis();
        private final long stage = views.ownership().map(Ownership::stage).orElse(0L);
        /** The shard at which the last batch ended, with the members that have anything of it. */
        private Map<RegisterKey, List<NodeId>> concerned = Map.of();

        private long removed;
        private long batchBeganNanos;

        CompletableFuture<List<RegisterRow>> readAfter(@Nullable RegisterKey cursor) {
            batchBeganNanos = loop.nanoTime();
            return store.read(tables -> tables.tombstonesAfter(cursor, TombstoneRemovalRpc.MAX_BATCH));
        }

        /** The pause grows with the time that the batch took, so a busy cluster keeps time for its clients. */
        CompletableFuture<Void> sweep(List<RegisterRow> rows) {
            Ownership settled = views.ownership()
                    .filter(now -> now.next().isEmpty() && now.stage() == stage)
                    .orElseThrow(() -> new IllegalStateException("ownership has moved"));
            return remove(ripe(rows), settled)
                    .thenCompose(done -> loop.elapsed(Duration.ofNanos((loop.nanoTime() - batchBeganNanos) / 4)));
        }

        private List<RegisterRow> ripe(List<RegisterRow> rows) {
            Map<RegisterKey, Long> until = new HashMap<>();
            return rows.stream()
                    .filter(row -> TombstoneRemovalRpc.isRemovable(row, untilMillis)
                            && TombstoneRemovalRpc.isRemovable(
                                    row, until.computeIfAbsent(shardOf(row.key()), this::untilMillis)))
                    .toList();
        }

        private long untilMillis(RegisterKey shard) {
            boolean isFirst =
                    views.ownersOf(shard).sets().stream().anyMatch(owners -> owners.indexOf(store.nodeId()) == 0);
            return isFirst ? untilMillis : untilMillis - HEAD_START.toMillis();
        }

        private CompletableFuture<Void> remove(List<RegisterRow> ripe, Ownership ownership) {
            if (ripe.isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            // The rows are in order. So if this batch ends in the same shard as the last one, it has no other.
            RegisterKey shard = shardOf(ripe.get(ripe.size() - 1).key());
            Collection<NodeId> members = concerned.containsKey(shard) ? concerned.get(shard) : ownership.allMembers();
            return tombstones.remove(ripe, stage, members, TIMEOUT).thenAccept(batch -> {
                removed += batch.removed();
                concerned = Map.of(shard, batch.concerned());
            });
        }
    }
}
