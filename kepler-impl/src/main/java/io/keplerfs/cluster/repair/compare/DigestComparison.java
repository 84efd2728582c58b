package io.keplerfs.cluster.repair.compare;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import com.google.common.collect.Sets;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Pages;
import io.keplerfs.cluster.repair.compare.DigestMessages.Item;
import io.keplerfs.cluster.repair.compare.DigestMessages.ReferenceEntry;
import io.keplerfs.cluster.repair.compare.DigestMessages.RegisterEntry;
import io.keplerfs.cluster.repair.compare.RegisterRepair.ImportResult;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.replication.CatchUpPace;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.spi.AcceptedBallot;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares some partitions with one peer, and brings the receiving side what it lacks. Runs one step at a time.
 *
 * <p>It goes from coarse to fine, as in a Merkle tree: first the roots of the partitions, then the cells of those that differ. Of
 * these cells it sends all references, because a cell has few. Of registers it compares the hashes first, and sends the missing rows.
 *
 * <p>Writes may go on meanwhile. A comparison meets every item that exists from its beginning to its end.
 */
public final class DigestComparison {
    /** At most 4,000 rows a second compete with requests. */
    static final Duration PAUSE_PER_ROW = Duration.ofNanos(250_000);

    /** Cells whose rows are summed in one snapshot. */
    private static final int CHECKED_CELLS = 16;

    private static final Logger log = LoggerFactory.getLogger(DigestComparison.class);

    /** What is compared, and in which direction. An owner takes, and any other node gives. */
    public enum Topic {
        TAKE_REFERENCES(DigestKind.CHUNKS, false),
        GIVE_REFERENCES(DigestKind.CHUNKS, true),
        TAKE_REGISTERS(DigestKind.REGISTERS, false),
        GIVE_REGISTERS(DigestKind.REGISTERS, true);

        final DigestKind kind;
        final boolean gives;

        Topic(DigestKind kind, boolean gives) {
            this.kind = kind;
            this.gives = gives;
        }
    }

    private final Loop loop;
    private final Store store;
    private final ChunkHandoff handoff;
    private final CatchUpPace pace;
    private final DigestClient client;
    private final RegisterRepair registers;
    private final ReferenceRepair references;
    private final Topic topic;
    private final int pageRows;
    private final int pageItems;
    private final BooleanSupplier goesOn;

    private final AtomicReference<ImportResult> imported = new AtomicReference<>(ImportResult.NOTHING);
    private final AtomicLong missing = new AtomicLong();
    private final Multiset<Integer> lacking = ConcurrentHashMultiset.create();
    private final Set<Integer> recounted = ConcurrentHashMap.newKeySet();
    private volatile @Nullable ChunkId lastLacking;

    /** @param goesOn whether the stage is still current and the comparison need not wait */
    DigestComparison(
            RepairContext node,
            DigestClient client,
            RegisterRepair registers,
            ReferenceRepair references,
            Topic topic,
            BooleanSupplier goesOn) {
        this.loop = node.loop();
        this.store = node.store();
        this.handoff = node.handoff();
        this.pace = node.queue().pace();
        this.client = client;
        this.registers = registers;
        this.references = references;
        this.topic = topic;
        this.pageRows = loop.thresholds().pageRows(DigestMessages.MAX_ROWS);
        this.pageItems = loop.thresholds().pageRows(DigestMessages.MAX_ITEMS);
        this.goesOn = goesOn;
    }

    ImportResult imported() {
        return Objects.requireNonNull(imported.get());
    }

    /** Number of items that the peer had and this node lacked. */
    long missing() {
        return missing.get();
    }

    /** The partition of each chunk and register that the peer was given and does not have yet. */
    Multiset<Integer> lacking() {
        return lacking;
    }

    /** The last chunk that the peer was given and does not have yet. */
    @Nullable
    ChunkId lastLacking() {
        return lastLacking;
    }

    long bytes() {
        return client.bytes();
    }

    /** Fails if the peer does not answer or the stage has ended. */
    CompletableFuture<Void> run(BitSet partitions) {
        return client.roots(topic.kind, partitions)
                .thenCombine(
                        store.read(tables -> DigestServer.roots(tables, topic.kind, partitions)),
                        DigestComparison::differing)
                .thenCompose(differing -> inBatches(differing, DigestMessages.MAX_PARTITIONS, this::compareCells));
    }

    private static List<Integer> differing(Map<Integer, Digest> theirs, Map<Integer, Digest> mine) {
        return Sets.union(theirs.keySet(), mine.keySet()).stream()
                .filter(at -> !Objects.equals(theirs.get(at), mine.get(at)))
                .sorted()
                .toList();
    }

    private CompletableFuture<Void> compareCells(List<Integer> partitions) {
        return client.cells(topic.kind, partitions)
                .thenCompose(theirs -> store.read(tables -> differingCells(tables, partitions, theirs)))
                .thenCompose(differing -> inBatches(differing, DigestMessages.MAX_CELLS, this::reconcile));
    }

    private CompletableFuture<Void> reconcile(List<DigestCell> cells) {
        return loop.forEach(
                        Lists.partition(cells, CHECKED_CELLS),
                        some -> pace.scan(() -> store.read(tables -> checkCells(tables, some)), rows -> rows))
                .thenCompose(checked -> topic.kind == DigestKind.CHUNKS
                        ? sendReferences(cells)
                        : compareItems(cells, new Item(cells.get(0), Digest.ZERO)));
    }

    private List<DigestCell> differingCells(
            Store.Snapshot tables, List<Integer> partitions, Map<Integer, Digest> theirs) {
        for (int partition : partitions) {
            Digest root = tables.digests(topic.kind, partition, partition + 1).getOrDefault(partition, Digest.ZERO);
            checkSum(partition, tables.digestCells(topic.kind, partition), root);
        }
        List<Integer> indexes = differing(theirs, DigestServer.cells(tables, topic.kind, partitions));
        return indexes.stream().map(index -> DigestCell.at(topic.kind, index)).toList();
    }

    /** Returns the number of rows that it has read. */
    private int checkCells(Store.Snapshot tables, List<DigestCell> cells) {
        return cells.stream().mapToInt(cell -> checkCell(tables, cell)).sum();
    }

    /** Leaves out the cells of content that very many files share. */
    private int checkCell(Store.Snapshot tables, DigestCell cell) {
        List<Digest> items = cell.kind() == DigestKind.REGISTERS
                ? Lists.transform(tables.registersIn(cell), AcceptedBallot::digest)
                : tables.referencesIn(cell, null, DigestMessages.MAX_ITEMS).stream()
                        .map(each -> Digest.of(each.chunk(), each.pin().upload(), tables.isLive(each.chunk())))
                        .toList();
        if (cell.kind() == DigestKind.REGISTERS || items.size() < DigestMessages.MAX_ITEMS) {
            checkSum(
                    cell.partition(),
                    items,
                    tables.digestCells(cell.kind(), cell.partition()).get(cell.number()));
        }
        return items.size();
    }

    /** Recounts the partition if a digest is not the sum of its parts. It would differ from that of the peer for ever. */
    private void checkSum(int partition, List<Digest> parts, Digest sum) {
        if (!parts.stream().reduce(Digest.ZERO, Digest::plus).equals(sum) && recounted.add(partition)) {
            log.warn(
                    "the digest of {} in partition {} is not the sum of its rows; recounting it",
                    topic.kind,
                    partition);
            loop.execute(() -> recount(new DigestCell(topic.kind, partition, 0)));
        }
    }

    /** Recounts one cell per transaction, so that other writes wait for one cell at most. */
    private void recount(DigestCell cell) {
        store.write(tables -> tables.recountDigests(cell)).whenComplete((wrong, failure) -> {
            if (failure != null) {
                log.warn("partition {} could not be recounted: {}", cell.partition(), failure.toString());
            } else if (cell.number() + 1 < DigestCell.PER_PARTITION) {
                recount(new DigestCell(cell.kind(), cell.partition(), cell.number() + 1));
            }
        });
    }

    private CompletableFuture<Void> sendReferences(List<DigestCell> cells) {
        return Pages.forEach(
                loop,
                pageRows,
                ReferenceEntry::reference,
                cursor -> topic.gives
                        ? store.read(tables -> references.page(tables, cells, cursor))
                        : client.references(cells, cursor),
                page -> (topic.gives ? giveReferences(page) : takeReferences(page))
                        .thenCompose(done -> pause(page.size())));
    }

    private CompletableFuture<Void> takeReferences(List<ReferenceEntry> page) {
        return references.take(client.peer(), page).thenAccept(done -> {
            count(done.counts());
            missing.addAndGet(Math.max(done.counts().taken(), done.lacking().size()));
        });
    }

    private CompletableFuture<Void> giveReferences(List<ReferenceEntry> page) {
        return client.offer(page).thenAccept(answer -> {
            for (ChunkId chunk : answer.chunks()) {
                lacking.add(DigestCell.of(chunk).partition());
                lastLacking = chunk;
            }
        });
    }

    private CompletableFuture<Void> compareItems(List<DigestCell> cells, Item after) {
        return client.items(cells, after)
                .thenCompose(theirs -> pace.scan(
                                () -> store.read(tables -> DigestServer.items(tables, cells, after, pageItems)),
                                List::size)
                        .thenCompose(mine ->
                                topic.gives ? sendMissing(cells, mine, theirs) : sendMissing(cells, theirs, mine)));
    }

    /** Compares two pages of items as far as both reach, and goes on from there. */
    private CompletableFuture<Void> sendMissing(List<DigestCell> cells, List<Item> ofSender, List<Item> ofReceiver) {
        Optional<Item> end = Stream.of(ofSender, ofReceiver)
                .filter(page -> page.size() == pageItems)
                .map(page -> page.get(page.size() - 1))
                .min(Item.ORDER);
        Set<Item> known = new HashSet<>(ofReceiver);
        List<Item> items = ofSender.stream()
                .filter(item -> !known.contains(item) && Item.ORDER.compare(item, end.orElse(item)) <= 0)
                .toList();
        missing.addAndGet(topic.gives ? 0 : items.size());
        return inBatches(items, pageRows, this::sendRegisters)
                .thenCompose(sent -> inBatches(end.stream().toList(), 1, last -> compareItems(cells, last.get(0))));
    }

    private CompletableFuture<Void> sendRegisters(List<Item> items) {
        CompletableFuture<List<RegisterEntry>> read =
                topic.gives ? store.read(tables -> DigestServer.registers(tables, items)) : client.registers(items);
        Set<Digest> asked = items.stream().map(Item::digest).collect(Collectors.toSet());
        return loop.onLoop(read).thenCompose(this::withinLimit).thenCompose(rows -> {
            Map<Digest, RegisterEntry> sent =
                    Maps.filterKeys(Maps.uniqueIndex(rows, RegisterEntry::digest), asked::contains);
            // Some values did not fit into the answer. If none came, all have changed meanwhile.
            List<Item> rest = items.stream()
                    .filter(item -> !sent.isEmpty() && !sent.containsKey(item.digest()))
                    .toList();
            return Futures.all(sent.values(), topic.gives ? this::giveRegister : this::takeRegister)
                    .thenCompose(stored -> pause(rows.size()))
                    .thenCompose(over -> inBatches(rest, pageRows, this::sendRegisters));
        });
    }

    /** Values hold the content of small files. Deletes and leases need not wait for the copies of chunks. */
    private CompletableFuture<List<RegisterEntry>> withinLimit(List<RegisterEntry> rows) {
        long bytes = rows.stream().mapToLong(row -> row.value().length).sum();
        if (rows.stream().allMatch(row -> row.value().length <= ChunkHandoff.UNLIMITED_VALUE_BYTES)) {
            return CompletableFuture.completedFuture(rows);
        }
        return (topic.gives ? handoff.turnToSend(client.peer(), bytes) : handoff.turnToFetch(client.peer(), bytes))
                .thenApply(turn -> rows);
    }

    private CompletableFuture<Void> takeRegister(RegisterEntry row) {
        return registers.take(client.stage(), row).thenAccept(this::count);
    }

    private void count(ImportResult more) {
        imported.accumulateAndGet(more, ImportResult::plus);
    }

    private CompletableFuture<Void> giveRegister(RegisterEntry row) {
        return registers
                .give(client.stage(), row, client.peer())
                .thenAccept(has -> lacking.add(DigestCell.of(row.key()).partition(), has ? 0 : 1));
    }

    private <T> CompletableFuture<Void> inBatches(
            List<T> items, int size, Function<List<T>, CompletableFuture<Void>> work) {
        return loop.forEach(Lists.partition(items, size), batch -> {
            requireGoingOn();
            return work.apply(batch);
        });
    }

    private CompletableFuture<Void> pause(int rows) {
        return loop.elapsed(PAUSE_PER_ROW.multipliedBy(rows)).thenRunAsync(this::requireGoingOn, loop::execute);
    }

    private void requireGoingOn() {
        if (!goesOn.getAsBoolean()) {
            throw new ComparisonStoppedException("stage " + client.stage() + " has ended, or the comparison must wait");
        }
    }
}
