package io.keplerfs.cluster.repair.ownership;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Lists;
import io.keplerfs.base.async.Futures;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.compare.DigestMessages;
import io.keplerfs.cluster.repair.compare.DigestServer;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.space.Handover;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Has the owners read their replicas of all that a draining node holds, page by page. Confined to the loop.
 *
 * <p>They hash each chunk, and check each register against its checksum, which covers the content of small files. An owner that
 * finds damage repairs it from this node or another one, and the page is checked again. See
 * docs/internals/protocol.md#giving-up-a-replica.
 */
final class ReplicaCheck {
    private static final int END_OF_CELLS = DigestCell.PARTITIONS * DigestCell.PER_PARTITION;

    private final RepairContext node;
    private final AntiEntropy antiEntropy;
    private final Handover handover;

    private int nextCellToCount;
    private long registersLeft;
    private @Nullable ChunkId lastChunk;
    private long checkedChunks;
    private boolean hasCheckedChunks;
    private int nextCell;

    /** The registers of some whole cells. */
    private record Page(List<RegisterKey> keys, int nextCell) {}

    ReplicaCheck(RepairContext node, AntiEntropy antiEntropy, Handover handover) {
        this.node = node;
        this.antiEntropy = antiEntropy;
        this.handover = handover;
    }

    boolean isComplete() {
        return nextCell == END_OF_CELLS;
    }

    /** About how many chunks and registers the owners have yet to read. 0 only when the check is complete. */
    long left() {
        long chunks = hasCheckedChunks ? 0 : Math.max(0, node.store().usage().chunks() - checkedChunks);
        return isComplete() ? 0 : Math.max(1, chunks + registersLeft);
    }

    /** Checks the next page. Completes with false, or fails, if an owner has no good replica of something in it. */
    CompletableFuture<Boolean> advance(Ownership settled) {
        if (nextCellToCount < END_OF_CELLS) {
            return readPage(nextCellToCount).thenApply(page -> {
                registersLeft += page.keys().size();
                nextCellToCount = page.nextCell();
                return true;
            });
        }
        return hasCheckedChunks ? checkRegisters(settled) : checkChunks(settled);
    }

    private CompletableFuture<Boolean> checkChunks(Ownership settled) {
        ChunkId cursor = lastChunk;
        return node.loop()
                .onLoop(node.store().read(tables -> tables.chunksAfter(cursor, DigestMessages.MAX_VERIFIED)))
                .thenCompose(rows -> {
                    hasCheckedChunks = rows.isEmpty();
                    return rows.isEmpty() ? CompletableFuture.completedFuture(true) : checkChunks(settled, rows);
                });
    }

    private CompletableFuture<Boolean> checkChunks(Ownership settled, List<ChunkRow> rows) {
        List<ChunkRow> live =
                rows.stream().filter(row -> row.state() == ChunkRow.State.LIVE).toList();
        return handover.verified(settled, live).thenApply(good -> {
            if (live.equals(good)) {
                lastChunk = rows.get(rows.size() - 1).id();
                checkedChunks += live.size();
            }
            return live.equals(good);
        });
    }

    private CompletableFuture<Boolean> checkRegisters(Ownership settled) {
        return readPage(nextCell)
                .thenCompose(page -> node.loop()
                        .onLoop(readAtOwners(settled, page.keys()))
                        .thenApply(read -> {
                            registersLeft -= page.keys().size();
                            nextCell = page.nextCell();
                            return true;
                        }));
    }

    /** The comparison has shown that the owners have these values or later ones. So it is enough that they can read them. */
    private CompletableFuture<Void> readAtOwners(Ownership settled, List<RegisterKey> keys) {
        Ring ring = settled.current().ring();
        ListMultimap<NodeId, RegisterKey> shares =
                RepairContext.byNode(keys, key -> ring.owners(ring.partitionOf(key.bucket(), key.shard())));
        return Futures.all(
                shares.keySet(),
                owner -> node.loop()
                        .forEach(
                                requests(shares.get(owner)), some -> antiEntropy.readAt(owner, settled.stage(), some)));
    }

    /** A request names registers of one bucket. */
    private static List<List<RegisterKey>> requests(List<RegisterKey> keys) {
        return keys.stream()
                .collect(Collectors.groupingBy(RegisterKey::bucket, TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .flatMap(ofBucket -> Lists.partition(ofBucket, DigestMessages.MAX_ROWS).stream())
                .toList();
    }

    private CompletableFuture<Page> readPage(int firstCell) {
        return node.loop().onLoop(node.store().read(tables -> page(tables, firstCell)));
    }

    /** Reads no value, so damage on this node does not keep it from leaving. */
    private Page page(Store.Snapshot tables, int firstCell) {
        List<RegisterKey> keys = new ArrayList<>();
        int firstPartition = DigestCell.at(DigestKind.REGISTERS, firstCell).partition();
        for (int partition : tables.digests(DigestKind.REGISTERS, firstPartition, DigestCell.PARTITIONS)
                .keySet()) {
            for (int cell : DigestServer.cells(tables, DigestKind.REGISTERS, List.of(partition))
                    .tailMap(firstCell)
                    .keySet()) {
                tables.registersIn(DigestCell.at(DigestKind.REGISTERS, cell)).forEach(found -> keys.add(found.key()));
                if (keys.size() >= node.loop().thresholds().pageRows(DigestMessages.MAX_ROWS)) {
                    return new Page(keys, cell + 1);
                }
            }
        }
        return new Page(keys, END_OF_CELLS);
    }
}
