package io.keplerfs.repair;

import io.keplerfs.loop.CompletionFailures;
import io.keplerfs.register.OwnershipStageGate;
import io.keplerfs.repair.DigestMessages.Item;
import io.keplerfs.repair.DigestMessages.Lacking;
import io.keplerfs.repair.DigestMessages.ReferenceEntry;
import io.keplerfs.repair.DigestMessages.RegisterEntry;
import io.keplerfs.replication.ChunkRef;
import io.keplerfs.rpc.MessageKind;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.AcceptedBallot;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.NodeId;
import io.keplerfs.wire.MalformedMessageException;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Answers the requests of a {@link DigestClient} from this node's store. Thread-safe. */
final class DigestServer {
    private final Store store;
    private final OwnershipStageGate gate;
    private final ReferenceRepair references;
    private final LongSupplier informedEpoch;

    DigestServer(
            Rpc rpc, Store store, OwnershipStageGate gate, ReferenceRepair references, LongSupplier informedEpoch) {
        this.store = store;
        this.gate = gate;
        this.references = references;
        this.informedEpoch = informedEpoch;
        rpc.serve(MessageKind.COMPARE, (from, head, body, responder) -> answer(from, head, responder));
    }

    private void answer(NodeId from, WireReader in, Transport.Responder responder) {
        // Read before the tables: an epoch that is too low only makes the caller more careful.
        WireWriter out = new WireWriter().u8(DigestMessages.FOLLOWS).int64(informedEpoch.getAsLong());
        new Request(from, in, out).answer().whenComplete((done, failure) -> {
            if (failure == null) {
                responder.respond(Message.of(out.toBuffer()));
            } else if (CompletionFailures.unwrap(failure) instanceof ComparisonStoppedException) {
                responder.respond(Message.of(
                        new WireWriter().u8(DigestMessages.OTHER_STAGE).toBuffer()));
            } else {
                responder.fail("cannot compare: " + failure.getMessage());
            }
        });
    }

    /** Reads one question and writes its answer. */
    private final class Request {
        private final NodeId from;
        private final WireReader in;
        private final WireWriter out;
        private final int question;
        private final long stage;
        private final DigestKind kind;

        Request(NodeId from, WireReader in, WireWriter out) {
            this.from = from;
            this.in = in;
            this.out = out;
            this.question = in.u8();
            this.stage = in.int64();
            this.kind = in.constant(DigestKind.class);
        }

        CompletableFuture<Void> answer() {
            return switch (question) {
                case DigestMessages.ROOTS -> answerRoots(DigestMessages.readPartitions(in));
                case DigestMessages.CELLS ->
                    answerCells(list(DigestMessages::partition, DigestMessages.MAX_PARTITIONS));
                case DigestMessages.ITEMS -> answerItems(cells(), Item.read(in));
                case DigestMessages.REGISTERS -> answerRegisters(list(Item::read, DigestMessages.MAX_ROWS));
                case DigestMessages.REFERENCES ->
                    answerReferences(cells(), in.bool() ? DigestMessages.readReference(in) : null);
                case DigestMessages.OFFER -> answerOffer(list(ReferenceEntry::read, DigestMessages.MAX_ROWS));
                case DigestMessages.VERIFY -> answerVerify(in.bool());
                default -> throw new MalformedMessageException("no question has the number " + question);
            };
        }

        private CompletableFuture<Void> answerRoots(BitSet partitions) {
            return read(tables -> roots(tables, kind, partitions))
                    .thenAccept(roots -> DigestMessages.writeSums(out, roots));
        }

        private CompletableFuture<Void> answerCells(List<Integer> partitions) {
            return read(tables -> partitions.stream()
                            .map(partition -> tables.digestCells(kind, partition))
                            .toList())
                    .thenAccept(all -> all.forEach(cells -> DigestMessages.writeCells(out, cells)));
        }

        private CompletableFuture<Void> answerItems(List<DigestCell> cells, Item after) {
            return read(tables -> items(tables, cells, after))
                    .thenAccept(items -> out.list(items, (writer, item) -> item.write(writer)));
        }

        private CompletableFuture<Void> answerRegisters(List<Item> wanted) {

            return read(tables -> registers(tables, wanted))
                    .thenAccept(rows -> out.list(rows, (writer, row) -> row.write(writer)));
        }

        private CompletableFuture<Void> answerReferences(List<DigestCell> cells, @Nullable Reference cursor) {
            return read(tables -> references.page(tables, cells, cursor))
                    .thenAccept(page -> out.list(page, (writer, entry) -> entry.write(writer)));
        }

        private CompletableFuture<Void> answerOffer(List<ReferenceEntry> entries) {
            return asOwner(
                    () -> references.take(from, entries).thenApply(imported -> new Lacking(imported.lacking(), 0)));
        }

        private CompletableFuture<Void> answerVerify(boolean hash) {
            List<ChunkRef> chunks = list(each -> new ChunkRef(each.chunk(), each.uint()), DigestMessages.MAX_VERIFIED);
            return asOwner(() -> references.verify(chunks, hash));
        }

        /** The caller gives its copy up after this answer. So this node must be an owner from the start of the work to its end. */
        private CompletableFuture<Void> asOwner(Supplier<CompletableFuture<Lacking>> work) {
            in.end();
            return store.read(this::requireStage)
                    .thenCompose(same -> work.get())
                    .thenCompose(lacking -> store.read(this::requireStage).thenRun(() -> lacking.write(out)));
        }

        private <T> CompletableFuture<T> read(Function<Store.Snapshot, T> query) {
            in.end();
            return store.read(tables -> {
                if (kind == DigestKind.REGISTERS) {
                    requireStage(tables);
                }
                return query.apply(tables);
            });
        }

        private boolean requireStage(Store.Snapshot tables) {
            if (gate.stage(tables) != stage) {
                throw new ComparisonStoppedException("this node is not in stage " + stage);
            }
            return true;
        }

        private List<DigestCell> cells() {
            return list(each -> DigestMessages.readCell(each, kind), DigestMessages.MAX_CELLS);
        }

        private <T> List<T> list(Function<WireReader, T> item, int most) {
            List<T> items = in.list(item);
            if (items.size() > most) {
                throw new MalformedMessageException("asked about " + items.size() + " items, the limit is " + most);
            }
            return items;
        }
    }

    /** The roots of those of the partitions that are not empty. */
    static SortedMap<Integer, Digest> roots(Store.Snapshot tables, DigestKind kind, BitSet partitions) {
        SortedMap<Integer, Digest> roots =
                tables.digests(kind, Math.max(0, partitions.nextSetBit(0)), partitions.length());
        roots.keySet().removeIf(partition -> !partitions.get(partition));
        return roots;
    }

    /** The next items in these cells of registers. Fewer than a full page are the last ones. */
    static List<Item> items(Store.Snapshot tables, List<DigestCell> ascending, Item after) {
        return ascending.stream()
                .filter(cell -> cell.index() >= after.cell().index())
                .flatMap(cell -> tables.registersIn(cell).stream()
                        .map(register -> new Item(cell, register.digest()))
                        .sorted(Item.ORDER))
                .filter(item -> Item.ORDER.compare(item, after) > 0)
                .limit(DigestMessages.MAX_ITEMS)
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
