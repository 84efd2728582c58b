package io.keplerfs.repair;

import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ChunkReport;
import io.keplerfs.admin.ChunkReport.Copy;
import io.keplerfs.admin.ChunkReport.Need;
import io.keplerfs.loop.Loop;
import io.keplerfs.rpc.MessageKind;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.view.Ownership;
import io.keplerfs.view.Views;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Explains to an operator which nodes hold a chunk, why, and for how long. Thread-safe.
 *
 * <pre>
 * request  u8 kind | chunk
 * answer   long informed epoch | text state of the copy | long unreferenced since, else 0 | list of reference, live ones first
 * </pre>
 */
public final class ChunkExplainer {
    /** Content that many files share has a million references. The longest keys make these 1.2 MB long. */
    private static final int MAX_REFERENCES = 1_000;

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Rpc rpc;
    private final Views views;
    private final RetentionTimes retention;
    private final Loop loop;

    /** What one node holds of the chunk. */
    private record Holding(
            long informedEpoch, Copy.State state, long unreferencedSinceMillis, List<Reference> references) {
        static Holding read(WireReader in) {
            return new Holding(
                    in.int64(), Copy.State.valueOf(in.text()), in.int64(), in.list(DigestMessages::readReference));
        }

        boolean isNeeded() {
            return references.stream().anyMatch(Reference::isLive);
        }
    }

    /** Must be called before any message can arrive. */
    public ChunkExplainer(RepairContext node, AntiEntropy antiEntropy, RetentionTimes retention) {
        this.loop = node.loop();
        this.rpc = node.rpc();
        this.views = node.views();
        this.retention = retention;
        rpc.serve(MessageKind.EXPLAIN_CHUNK, (from, head, body, responder) -> {
            ChunkId id = head.chunk();
            node.store()
                    .read(tables -> answer(tables, id, antiEntropy.informedEpoch()))
                    .whenComplete((answer, failure) -> {
                        if (failure != null) {
                            responder.fail("cannot read what this node holds: " + failure.getMessage());
                        } else {
                            responder.respond(answer);
                        }
                    });
        });
    }

    private static Message answer(Store.Snapshot tables, ChunkId id, long informedEpoch) {
        return Message.of(new WireWriter()
                .int64(informedEpoch)
                .text(tables.chunk(id).map(row -> row.state().name()).orElse("NONE"))
                .int64(tables.unreferencedSince(id).orElse(0))
                .list(tables.references(id, MAX_REFERENCES), DigestMessages::writeReference)
                .toBuffer());
    }

    /** Asks every member. Fails with {@link UnavailableException} before this node has joined a cluster. */
    public CompletableFuture<ChunkReport> report(ChunkId id) {
        Optional<Ownership> known = views.ownership();
        if (known.isEmpty()) {
            return CompletableFuture.failedFuture(new UnavailableException(
                    "this node has not joined a cluster yet, so it does not know the owners of chunk " + id));
        }
        Ownership ownership = known.get();
        Set<NodeId> owners = new LinkedHashSet<>();
        ownership.ownerSets(ownership.current().ring().partitionOf(id)).forEach(owners::addAll);
        Set<NodeId> all = new LinkedHashSet<>(owners);
        all.addAll(ownership.allMembers());
        List<CompletableFuture<Optional<Copy>>> reports = all.stream()
                .map(node -> ask(node, owners.contains(node), id, ownership))
                .toList();
        return CompletableFuture.allOf(reports.toArray(CompletableFuture[]::new))
                .thenApply(done -> new ChunkReport(
                        id,
                        ownership.newest().epoch(),
                        ownership.next().isEmpty(),
                        reports.stream()
                                .map(CompletableFuture::join)
                                .flatMap(Optional::stream)
                                .toList()));
    }

    private CompletableFuture<Optional<Copy>> ask(NodeId node, boolean owner, ChunkId id, Ownership ownership) {
        Message request = Message.of(
                new WireWriter().u8(MessageKind.EXPLAIN_CHUNK.code()).chunk(id).toBuffer());
        return rpc.call(node, Lane.CONTROL, request, TIMEOUT).handle((held, failure) -> {
            if (held == null) {
                return Optional.of(new Copy(
                        node,
                        owner,
                        Copy.State.UNKNOWN,
                        "the node does not answer; a chunk is deleted only if a majority of the owners agree",
                        List.of()));
            }
            Holding holding = Holding.read(new WireReader(held.head()));
            boolean nothing =
                    holding.state() == Copy.State.NONE && holding.references().isEmpty();
            return !owner && nothing ? Optional.empty() : Optional.of(describe(node, owner, holding, ownership));
        });
    }

    private Copy describe(NodeId node, boolean owner, Holding held, Ownership ownership) {
        List<Need> needs = new ArrayList<>();
        for (Reference reference : held.references()) {
            needs.add(new Need(
                    reference.pin().upload(),
                    reference.pin().bucket(),
                    reference.pin().key(),
                    Need.State.valueOf(reference.state().name()),
                    loop.dateOf(reference.sinceMillis())));
        }
        return new Copy(node, owner, held.state(), why(owner, held, ownership), needs);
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
                            + retention.surplusCopy().toMinutes() + " min after the view settled";
        } else if (held.state() == Copy.State.TRASH) {
            return "in the trash; deleted " + retention.trash().toMinutes()
                    + " min after it was put there, or sooner if the disk is nearly full, unless it is read or stored again";
        } else if (!live && !damaged) {
            return "no copy and no reference here";
        } else if (ownership.next().isPresent()) {
            return "no file needs it; kept while ownership is moving";
        } else if (held.informedEpoch() != ownership.current().epoch()) {
            return "no file needs it as far as this node knows; kept until the node has read the references of earlier owners";
        }
        Instant earliest = loop.dateOf(held.unreferencedSinceMillis()).plus(retention.unreferenced());
        return "no file needs it; " + (damaged ? "forgotten after " : "moved to the trash after ") + earliest
                + " if the next comparison shows that a majority of the owners know no reference either";
    }

    private static String firstNeed(Holding held) {
        List<Reference> live =
                held.references().stream().filter(Reference::isLive).toList();
        Reference first = live.get(0);
        String more = live.size() == 1 ? "" : " and " + (live.size() - 1) + " more";
        return first.pin().bucket() + "/" + first.pin().key() + more;
    }
}
