package io.keplerfs.cluster.repair.compare;

import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Thresholds;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.OwnershipStageGate;
import io.keplerfs.cluster.repair.compare.DigestMessages.Item;
import io.keplerfs.cluster.repair.compare.DigestMessages.Lacking;
import io.keplerfs.cluster.repair.compare.DigestMessages.Question;
import io.keplerfs.cluster.repair.compare.DigestMessages.ReferenceEntry;
import io.keplerfs.cluster.repair.compare.DigestMessages.RegisterEntry;
import io.keplerfs.cluster.replication.CatchUpPace;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.AcceptedBallot;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Answers the requests of a {@link DigestClient} from this node's store. Thread-safe. */
public record DigestServer(
        Store store,
        OwnershipStageGate gate,
        ReferenceRepair references,
        LongSupplier informedEpoch,
        CatchUpPace pace,
        Thresholds thresholds)
        implements Rpc.AsyncServer {
    /** A question whose head is read, and its answer so far. */
    private record Request(Question question, long stage, DigestKind kind, WireReader in, WireWriter out) {
        List<DigestCell> cells() {
            return list(each -> DigestMessages.readCell(each, kind), DigestMessages.MAX_CELLS);
        }

        <T> List<T> list(Function<WireReader, T> item, int most) {
            return DigestMessages.atMost(most, in.list(item));
        }
    }

    @Override
    public CompletableFuture<Message> answer(NodeId from, WireReader in, ByteBuffer body) {
        // Read before the tables: an epoch that is too low only makes the caller more careful.
        WireWriter out = new WireWriter().u8(DigestMessages.FOLLOWS).int64(informedEpoch.getAsLong());
        Message refusal = new WireWriter().u8(DigestMessages.OTHER_STAGE).toMessage();
        return answer(
                        from,
                        new Request(in.constant(Question.class), in.int64(), in.constant(DigestKind.class), in, out))
                .thenApply(written -> out.toMessage())
                .exceptionallyCompose(Futures.fallback(ComparisonStoppedException.class, refusal));
    }

    /** One case for each method of {@link DigestClient}. */
    private CompletableFuture<Void> answer(NodeId from, Request request) {
        if (request.kind == DigestKind.REGISTERS && pace.hintsFlowTo(from)) {
            return CompletableFuture.failedFuture(new ComparisonStoppedException("hints go first"));
        }
        WireReader in = request.in;
        return switch (request.question) {
            case ROOTS -> answerRoots(request, DigestMessages.readPartitions(in));
            case CELLS -> answerCells(request, request.list(DigestMessages::partition, DigestMessages.MAX_PARTITIONS));
            case ITEMS -> answerItems(request, request.cells(), Item.read(in));
            case REGISTERS -> answerRegisters(request, request.list(Item::read, DigestMessages.MAX_ROWS));
            case REFERENCES -> answerReferences(request, request.cells(), in.optional(DigestMessages::readReference));
            case OFFER -> answerOffer(request, from, request.list(ReferenceEntry::read, DigestMessages.MAX_ROWS));
            case VERIFY -> answerVerify(request, in.bool());
        };
    }

    private CompletableFuture<Void> answerRoots(Request request, BitSet partitions) {
        return read(request, tables -> roots(tables, request.kind, partitions), DigestMessages::writeSums);
    }

    private CompletableFuture<Void> answerCells(Request request, List<Integer> partitions) {
        return read(request, tables -> cells(tables, request.kind, partitions), DigestMessages::writeSums);
    }

    private CompletableFuture<Void> answerItems(Request request, List<DigestCell> cells, Item after) {
        int pageItems = thresholds.pageRows(DigestMessages.MAX_ITEMS);
        return pace.scan(() -> read(request, tables -> items(tables, cells, after, pageItems)), List::size)
                .thenAccept(items -> request.out.list(items, (out, each) -> each.write(out)));
    }

    private CompletableFuture<Void> answerRegisters(Request request, List<Item> wanted) {
        // The other node asks again when it has this response, and cannot know how busy this one is.
        return pace.afterScan(DigestComparison.PAUSE_PER_ROW.multipliedBy(wanted.size()))
                .thenCompose(turn -> readList(request, tables -> registers(tables, wanted), RegisterEntry::write));
    }

    private CompletableFuture<Void> answerReferences(
            Request request, List<DigestCell> cells, Optional<Reference> last) {
        return readList(request, tables -> references.page(tables, cells, last.orElse(null)), ReferenceEntry::write);
    }

    private CompletableFuture<Void> answerOffer(Request request, NodeId from, List<ReferenceEntry> entries) {
        return asOwner(request, () -> references.take(from, entries).thenApply(done -> new Lacking(done.lacking(), 0)));
    }

    private CompletableFuture<Void> answerVerify(Request request, boolean hash) {
        List<ChunkRef> chunks = request.list(in -> new ChunkRef(in.chunk(), in.uint()), DigestMessages.MAX_VERIFIED);
        return asOwner(request, () -> references.verify(chunks, hash));
    }

    /** The caller gives its copy up after this answer. So this node must be an owner from the start of the work to its end. */
    private CompletableFuture<Void> asOwner(Request request, Supplier<CompletableFuture<Lacking>> work) {
        request.in.end();
        Function<Store.Snapshot, Boolean> check = tables -> requireStage(request.stage, tables);
        return store.read(check)
                .thenCompose(same -> work.get())
                .thenCompose(lacking -> store.read(check).thenRun(() -> lacking.write(request.out)));
    }

    private <T> CompletableFuture<Void> readList(
            Request request, Function<Store.Snapshot, List<T>> query, BiConsumer<T, WireWriter> write) {
        return read(request, query, (out, all) -> out.list(all, (same, each) -> write.accept(each, out)));
    }

    private <T> CompletableFuture<Void> read(
            Request request, Function<Store.Snapshot, T> query, BiConsumer<WireWriter, T> write) {
        return read(request, query).thenAccept(result -> write.accept(request.out, result));
    }

    private <T> CompletableFuture<T> read(Request request, Function<Store.Snapshot, T> query) {
        request.in.end();
        return store.read(tables -> {
            if (request.kind == DigestKind.REGISTERS) {
                requireStage(request.stage, tables);
            }
            return query.apply(tables);
        });
    }

    private boolean requireStage(long stage, Store.Snapshot tables) {
        if (gate.stage(tables) != stage) {
            throw new ComparisonStoppedException("this node is not in stage " + stage);
        }
        return true;
    }

    /** The sums of those cells of the partitions that are not empty, by their index. */
    public static SortedMap<Integer, Digest> cells(Store.Snapshot tables, DigestKind kind, List<Integer> partitions) {
        SortedMap<Integer, Digest> cells = new TreeMap<>();
        for (int partition : partitions) {
            List<Digest> sums = tables.digestCells(kind, partition);
            IntStream.range(0, sums.size())
                    .filter(number -> !sums.get(number).isZero())
                    .forEach(number -> cells.put(new DigestCell(kind, partition, number).index(), sums.get(number)));
        }
        return cells;
    }

    /** The roots of those of the partitions that are not empty. */
    static SortedMap<Integer, Digest> roots(Store.Snapshot tables, DigestKind kind, BitSet partitions) {
        SortedMap<Integer, Digest> roots =
                tables.digests(kind, Math.max(0, partitions.nextSetBit(0)), partitions.length());
        roots.keySet().removeIf(partition -> !partitions.get(partition));
        return roots;
    }

    /** The next items in these cells of registers. Fewer than a full page are the last ones. */
    static List<Item> items(Store.Snapshot tables, List<DigestCell> ascending, Item after, int pageItems) {
        return ascending.stream()
                .filter(cell -> cell.index() >= after.cell().index())
                .flatMap(cell -> tables.registersIn(cell).stream()
                        .map(register -> new Item(cell, register.digest()))
                        .sorted(Item.ORDER))
                .filter(item -> Item.ORDER.compare(item, after) > 0)
                .limit(pageItems)
                .toList();
    }

    /** The rows of those items that are still there, as far as they fit into one answer. */
    static List<RegisterEntry> registers(Store.Snapshot tables, List<Item> wanted) {
        List<RegisterEntry> rows = new ArrayList<>();
        int bytes = 0;
        Set<Item> items = Set.copyOf(wanted);
        for (DigestCell cell : wanted.stream().map(Item::cell).distinct().toList()) {
            for (AcceptedBallot item : tables.registersIn(cell)) {
                if (bytes < DigestMessages.MAX_VALUE_BYTES && items.contains(new Item(cell, item.digest()))) {
                    RegisterRow row = tables.register(item.key());
                    rows.add(new RegisterEntry(row.key(), row.accepted(), row.value()));
                    bytes += row.value().length;
                }
            }
        }
        return rows;
    }
}
