package io.keplerfs.cluster.repair.compare;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.compare.DigestMessages.Item;
import io.keplerfs.cluster.repair.compare.DigestMessages.Lacking;
import io.keplerfs.cluster.repair.compare.DigestMessages.Question;
import io.keplerfs.cluster.repair.compare.DigestMessages.ReferenceEntry;
import io.keplerfs.cluster.repair.compare.DigestMessages.RegisterEntry;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Reference;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Requests digests and rows from one other node. Thread-safe.
 *
 * <p>A request fails with {@link ComparisonStoppedException} if that node is in another stage, or wants its hints to arrive first.
 */
public final class DigestClient {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** Time to hash the chunks of one request, or to ask the registers of its references. */
    private static final Duration SLOW_TIMEOUT = Duration.ofSeconds(30);

    private final Rpc rpc;
    private final NodeId peer;
    private final long stage;
    private final AtomicLong bytes = new AtomicLong();
    private final Set<Long> informedEpochs = ConcurrentHashMap.newKeySet();

    public DigestClient(Rpc rpc, NodeId peer, long stage) {
        this.rpc = rpc;
        this.peer = peer;
        this.stage = stage;
    }

    /** Bytes of all requests and answers so far. */
    long bytes() {
        return bytes.get();
    }

    NodeId peer() {
        return peer;
    }

    long stage() {
        return stage;
    }

    /** Whether the peer gave all its answers with the references of the owners before it, for the view of this stage. */
    boolean wasInformed() {
        return informedEpochs.equals(Set.of(stage / 2));
    }

    /** The last view in which the peer had been informed when it gave its first answer. */
    long lowestInformedEpoch() {
        return Collections.min(informedEpochs);
    }

    public <T> T requireInformed(T answer) {
        if (!wasInformed()) {
            throw new ComparisonStoppedException(peer + " is not informed in stage " + stage);
        }
        return answer;
    }

    CompletableFuture<Map<Integer, Digest>> roots(DigestKind kind, BitSet partitions) {
        return ask(
                DigestMessages.writePartitions(question(Question.ROOTS, kind), partitions), DigestMessages::readSums);
    }

    CompletableFuture<Map<Integer, Digest>> cells(DigestKind kind, List<Integer> partitions) {
        return ask(question(Question.CELLS, kind).list(partitions, WireWriter::uint), DigestMessages::readSums);
    }

    CompletableFuture<List<Item>> items(List<DigestCell> cells, Item after) {
        WireWriter out = question(Question.ITEMS, DigestKind.REGISTERS);
        after.write(out.list(cells, (writer, cell) -> writer.uint(cell.index())));
        return ask(out, in -> in.list(Item::read));
    }

    CompletableFuture<List<RegisterEntry>> registers(List<Item> wanted) {
        WireWriter out = question(Question.REGISTERS, DigestKind.REGISTERS);
        return ask(out.list(wanted, (writer, each) -> each.write(writer)), in -> in.list(RegisterEntry::read));
    }

    CompletableFuture<List<ReferenceEntry>> references(List<DigestCell> cells, @Nullable Reference cursor) {
        WireWriter out = question(Question.REFERENCES, DigestKind.CHUNKS);
        out.list(cells, (writer, cell) -> writer.uint(cell.index()));
        out.optional(Optional.ofNullable(cursor), DigestMessages::writeReference);
        return ask(out, in -> in.list(ReferenceEntry::read));
    }

    /** Has an owner {@linkplain ReferenceRepair#take take} these references. */
    public CompletableFuture<Lacking> offer(List<ReferenceEntry> entries) {
        WireWriter out = question(Question.OFFER, DigestKind.CHUNKS);
        return ask(out.list(entries, (writer, each) -> each.write(writer)), Lane.CONTROL, SLOW_TIMEOUT, Lacking::read);
    }

    /** Has an owner {@linkplain ReferenceRepair#verify verify} its copies. */
    public CompletableFuture<Lacking> verify(List<ChunkRow> chunks, boolean hash) {
        return verify(chunks, hash, chunk -> true);
    }

    /** @param offers accepts the chunks that the owner may fetch from this node. The others get the size 0 */
    public CompletableFuture<Lacking> verify(List<ChunkRow> chunks, boolean hash, Predicate<ChunkRow> offers) {
        WireWriter out = question(Question.VERIFY, DigestKind.CHUNKS).bool(hash);
        out.list(chunks, (writer, chunk) -> writer.chunk(chunk.id()).uint(offers.test(chunk) ? chunk.sizeBytes() : 0));
        return ask(out, Lane.BULK, SLOW_TIMEOUT, Lacking::read);
    }

    private WireWriter question(Question question, DigestKind kind) {
        return MessageKind.COMPARE.request().constant(question).int64(stage).constant(kind);
    }

    private <T> CompletableFuture<T> ask(WireWriter question, Function<WireReader, T> answer) {
        return ask(question, Lane.CONTROL, TIMEOUT, answer);
    }

    private <T> CompletableFuture<T> ask(
            WireWriter question, Lane lane, Duration timeout, Function<WireReader, T> answer) {
        ByteBuffer head = question.toBuffer();
        bytes.addAndGet(head.remaining());
        return rpc.call(peer, lane, Message.of(head), timeout).thenApply(message -> {
            bytes.addAndGet(message.head().remaining());
            WireReader in = new WireReader(message.head());
            if (in.u8() == DigestMessages.OTHER_STAGE) {
                throw new ComparisonStoppedException(peer + " does not compare in stage " + stage + " now");
            }
            informedEpochs.add(in.int64());
            T read = answer.apply(in);
            in.end();
            return read;
        });
    }
}
