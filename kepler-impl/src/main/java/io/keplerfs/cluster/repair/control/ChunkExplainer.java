package io.keplerfs.cluster.repair.control;

import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ChunkReport;
import io.keplerfs.admin.ChunkReport.Copy;
import io.keplerfs.admin.ChunkReport.Need;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.compare.DigestMessages;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Explains to an operator which nodes hold a chunk, why, and for how long. Thread-safe.
 *
 * <pre>
 * request  u8 kind | chunk
 * answer   long informed epoch | text state of the copy | long unreferenced since, else 0 | list of reference, live ones first
 * </pre>
 *
 * <p>An answer has at most 1,000 references.
 */
public final class ChunkExplainer {
    /** Content that many files share has a million references. The longest keys make these 1.2 MB long. */
    private static final int MAX_REFERENCES = 1_000;

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final RepairContext node;

    /** What one node holds of the chunk. */
    private record Holding(
            long informedEpoch, Copy.State state, long unreferencedSinceMillis, List<Reference> references) {
        static Holding read(WireReader in) {
            return new Holding(
                    in.int64(),
                    in.value(() -> Copy.State.valueOf(in.text())),
                    in.int64(),
                    in.list(DigestMessages::readReference));
        }

        boolean isNeeded() {
            return references.stream().anyMatch(Reference::isLive);
        }
    }

    /** Must be called before any message can arrive. */
    public ChunkExplainer(RepairContext node, AntiEntropy antiEntropy) {
        this.node = node;
        node.rpc().answer(MessageKind.EXPLAIN_CHUNK, (from, head, body) -> {
            ChunkId id = head.chunk();
            return node.store().read(tables -> answer(tables, id, antiEntropy.informedEpoch()));
        });
    }

    private static Message answer(Store.Snapshot tables, ChunkId id, long informedEpoch) {
        return new WireWriter()
                .int64(informedEpoch)
                .text(tables.chunk(id).map(row -> row.state().name()).orElse("NONE"))
                .int64(tables.unreferencedSince(id).orElse(0))
                .list(tables.references(id, MAX_REFERENCES), DigestMessages::writeReference)
                .toMessage();
    }

    /** Asks every member. Fails with {@link UnavailableException} before this node has joined a cluster. */
    public CompletableFuture<ChunkReport> report(ChunkId id) {
        Optional<Ownership> known = node.views().ownership();
        if (known.isEmpty()) {
            return CompletableFuture.failedFuture(new UnavailableException(
                    "this node has not joined a cluster yet, so it does not know the owners of chunk " + id));
        }
        Ownership ownership = known.get();
        Set<NodeId> owners = new LinkedHashSet<>();
        ownership.ownerSets(ownership.current().ring().partitionOf(id)).forEach(owners::addAll);
        Set<NodeId> all = new LinkedHashSet<>(owners);
        all.addAll(ownership.allMembers());
        WireWriter request = MessageKind.EXPLAIN_CHUNK.request().chunk(id);
        return node.askEach(all, peer -> node.rpc().ask(peer, request, TIMEOUT, Holding::read))
                .thenApply(answers -> all.stream()
                        .map(peer -> describe(peer, owners.contains(peer), answers.get(peer), ownership))
                        .filter(copy -> copy.owner()
                                || copy.state() != Copy.State.NONE
                                || !copy.references().isEmpty())
                        .toList())
                .thenApply(copies -> new ChunkReport(
                        id, ownership.newest().epoch(), ownership.next().isEmpty(), copies));
    }

    private Copy describe(NodeId peer, boolean owner, @Nullable Holding held, Ownership ownership) {
        if (held == null) {
            String why = "the node does not answer; a chunk is deleted only if a majority of the owners agree";
            return new Copy(peer, owner, Copy.State.UNKNOWN, why, List.of());
        }
        List<Need> needs = new ArrayList<>();
        for (Reference reference : held.references()) {
            needs.add(new Need(
                    reference.pin().upload(),
                    BucketNames.bucketOf(reference.pin().bucket()),
                    reference.pin().key(),
                    Need.State.valueOf(reference.state().name()),
                    node.loop().dateOf(reference.sinceMillis())));
        }
        return new Copy(peer, owner, held.state(), why(owner, held, ownership), needs);
    }

    private String why(boolean owner, Holding held, Ownership ownership) {
        boolean live = held.state() == Copy.State.LIVE;
        boolean damaged = held.state() == Copy.State.QUARANTINE;
        if (held.isNeeded() && !live && (owner || !damaged)) {
            return "needed but missing here; a copy is on its way";
        } else if (held.isNeeded()) {
            return owner
                    ? "kept for " + firstNeed(held)
                    : "kept until a majority of the owners hold verified copies, and for at least "
                            + node.retention().surplusCopy().toMinutes() + " min after the view settled";
        } else if (held.state() == Copy.State.TRASH) {
            return "in the trash; deleted " + node.retention().trash().toMinutes()
                    + " min after it was put there, or sooner if the disk is nearly full, unless it is read or stored again";
        } else if (!live && !damaged) {
            return "no copy and no reference here";
        } else if (ownership.next().isPresent()) {
            return "no file needs it; kept while ownership is moving";
        } else if (held.informedEpoch() != ownership.current().epoch()) {
            return "no file needs it as far as this node knows; kept until the node has read the references of earlier owners";
        }
        Instant earliest = node.loop()
                .dateOf(held.unreferencedSinceMillis())
                .plus(node.retention().unreferenced());
        return "no file needs it; " + (damaged ? "forgotten after " : "moved to the trash after ") + earliest
                + " if the next comparison shows that a majority of the owners know no reference either";
    }

    private static String firstNeed(Holding held) {
        List<Reference> live =
                held.references().stream().filter(Reference::isLive).toList();
        Reference first = live.get(0);
        String more = live.size() == 1 ? "" : " and " + (live.size() - 1) + " more";
        return BucketNames.bucketOf(first.pin().bucket()) + "/" + first.pin().key() + more;
    }
}
