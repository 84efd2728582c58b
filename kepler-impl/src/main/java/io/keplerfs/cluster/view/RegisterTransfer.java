package io.keplerfs.cluster.view;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.Acceptor;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies registers from their old owners to this node when a new view makes it an owner. It merges the rows of a
 * majority of the old owners <em>that have entered the transition</em>, page by page, and then reports that it is
 * ready. Confined to the loop.
 *
 * <p>A node that gains no partition pulls nothing as long as the nodes that gain its partitions can do the work alone. So in a
 * join only the new node pulls, and only from the owners of its partitions.
 *
 * <p>When the cluster ends because it joins another one, its owners do the same among themselves. So each has the newest
 * versions before it leaves.
 *
 * <p>This node takes an accepted value even if it has promised a newer ballot. Otherwise acknowledged writes would be
 * lost. See docs/internals/protocol.md#moving-registers.
 *
 * <pre>
 * pull:    u8 kind | long stage | bool has cursor | [ register cursor ]
 * answer:  bool in another stage | if not: list of rows | bool more | [ register cursor ] | list of long stamp
 * row:     register | ballot promised | ballot accepted | bytes value | bytes memory
 * </pre>
 */
public final class RegisterTransfer {
    private static final Duration PULL_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RETRY = Duration.ofMillis(500);

    /** After this time without a page, a node no longer counts on the others. They may be stuck or lost for good. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    /** By then anti-entropy has brought the registers to all new owners, and no rebuild misses the copy of a former one. */
    private static final Duration KEEP_FORMER_ROWS = Duration.ofMinutes(30);

    private static final Logger log = LoggerFactory.getLogger(RegisterTransfer.class);

    private final Loop loop;
    private final Rpc rpc;
    private final Store store;
    private final Views views;

    private long stage;
    /** One partition of each range that changes in this stage and that this node will own. */
    private int[] partitions = {};

    private final Set<NodeId> merged = new HashSet<>();
    private final Set<NodeId> pulling = new HashSet<>();
    /** Where to go on with each old owner, also after a pull has failed. */
    private final Map<NodeId, RegisterKey> cursors = new HashMap<>();
    /** When the last page came or went. */
    private volatile long lastPageNanos;

    /** @param stamps of the rows, so that a change feed does not take them for new ones. Earlier releases send none */
    private record Pulled(ShardPage page, List<Long> stamps) {}

    public RegisterTransfer(Loop loop, Rpc rpc, Store store, Views views) {

        this.loop = loop;
        this.rpc = rpc;
        this.store = store;
        this.views = views;
        rpc.answer(MessageKind.SYNC_PULL, (from, head, body) -> answerPull(from, head));
        views.onEnd(this::onOwnership);
    }

    /** Begins or continues the transition of the present stage. Call it on the loop. */
    public void resume() {
        views.ownership().ifPresent(this::onOwnership);
    }

    private void onOwnership(Ownership ownership) {
        if (ownership.stage() == stage) {
            return;
        }
        stage = ownership.stage();
        merged.clear();
        pulling.clear();
        cursors.clear();
        if (ownership.next().isPresent()) {
            partitions = ownership
                    .changedRanges()
                    .filter(partition -> movesTo(rpc.self(), ownership, partition))
                    .toArray();
            merged.add(rpc.self());
            lastPageNanos = loop.nanoTime();
            keepPulling(stage);
        } else if (ownership.current().owners().contains(rpc.self())) {
            loop.schedule(KEEP_FORMER_ROWS, () -> setAsideFormerRows(ownership, null));
        }
    }

    private static boolean movesTo(NodeId node, Ownership ownership, int partition) {
        return ownership.readers().ring().owners(partition).contains(node) && ownership.changes(partition);
    }

    /** Does ahead of time what would hold up the stage that brings a partition back. That stage does whatever is left. */
    private void setAsideFormerRows(Ownership settled, @Nullable RegisterKey cursor) {
        CompletableFuture<Optional<RegisterKey>> page = store.write(tables -> views.isIn(settled.stage(), tables)
                ? StoredOwnership.setAside(tables, settled, partition -> !settled.owns(rpc.self(), partition), cursor)
                : Optional.empty());
        loop.when(page, (next, failure) -> {
            if (next == null) {
                log.debug("registers of an earlier ownership stay: {}", String.valueOf(failure));
            } else {
                next.ifPresent(key -> setAsideFormerRows(settled, key));
            }
        });
    }

    private boolean isMine(Ownership ownership) {
        return ownership.next().isPresent()
                && ownership.readers().has(rpc.self())
                && !ownership.synced().contains(rpc.self());
    }

    private void keepPulling(long forStage) {
        Ownership ownership = views.known().orElse(null);
        if (stage != forStage || ownership == null) {
            return;
        }
        if (ownership.hasEnded() && hasLostPatience()) {
            views.move();
        } else if (ownership.hasEnded() || isMine(ownership)) {
            advance();
            loop.schedule(RETRY, () -> keepPulling(forStage));
        }
    }

    private boolean hasLostPatience() {
        return loop.nanoTime() - lastPageNanos > PATIENCE.toNanos();
    }

    private void advance() {
        Ownership ownership = views.known().orElse(null);
        if (ownership == null || ownership.stage() != stage || !isMine(ownership) || mayWait(ownership)) {
            return;
        }
        // The rows of this node count only where it was an owner.
        List<NodeId> sources = Arrays.stream(partitions)
                .mapToObj(ownership.current()::ownerSets)
                .flatMap(List::stream)
                .distinct()
                .filter(owners -> !Ownership.isMajority(owners, merged::contains))
                .flatMap(List::stream)
                .toList();
        if (sources.isEmpty()) {
            log.info("stage {}: merged registers from {} old owners", stage, merged.size());
            views.learn(ownership.withSynced(Set.of(rpc.self())));
        }
        for (NodeId old : sources) {
            if (!merged.contains(old) && pulling.add(old)) {
                pull(old, stage);
            }
        }
    }

    /** Whether other nodes will settle the view without this one. */
    private boolean mayWait(Ownership ownership) {
        Predicate<NodeId> willBeReady = node -> !node.equals(rpc.self())
                && (rpc.reachable(node) || ownership.synced().contains(node));
        boolean needed = !pulling.isEmpty() || (partitions.length > 0 && hasLostPatience());
        // A view that moves no registers is settled by the first node that reports.
        return !needed
                && Arrays.stream(partitions).allMatch(partition -> ownership.newcomersSuffice(partition, willBeReady))
                && !ownership.isSynced();
    }

    private void pull(NodeId old, long forStage) {
        WireWriter request = MessageKind.SYNC_PULL.request().int64(forStage);
        request.optional(Optional.ofNullable(cursors.get(old)), WireWriter::register);
        loop.when(rpc.ask(old, request, PULL_TIMEOUT, RegisterTransfer::readPage), (page, failure) -> {
            if (forStage != stage) {
                return;
            }
            if (page != null && page.isPresent()) {
                take(old, forStage, page.get());
                return;
            }
            pulling.remove(old);
            if (page != null) {
                views.gossip().exchange(old);
            } else if (failure instanceof MalformedMessageException) {
                log.warn("node {} sent registers that cannot be read: {}", old, failure.getMessage());
            }
        });
    }

    private void take(NodeId old, long forStage, Pulled pulled) {
        ShardPage page = pulled.page();
        lastPageNanos = loop.nanoTime();
        // A late page must not bring back a file that was deleted and forgotten since.
        loop.when(
                store.write(tables -> views.isIn(forStage, tables) && merge(tables, page.rows(), pulled.stamps())),
                (done, failure) -> {
                    if (forStage != stage) {
                        return;
                    }
                    if (!Boolean.TRUE.equals(done)) {
                        pulling.remove(old);
                    } else if (page.next().isPresent()) {
                        cursors.put(old, page.next().get());
                        pull(old, forStage);
                    } else {
                        merged.add(old);
                        advance();
                    }
                });
    }

    @SuppressWarnings("ReferenceEquality") // the row itself comes back when there is nothing to learn
    private static boolean merge(Store.Transaction tables, List<RegisterRow> rows, List<Long> stamps) {
        for (int i = 0; i < rows.size(); i++) {
            RegisterRow mine = tables.register(rows.get(i).key());
            RegisterRow merged = Acceptor.merge(mine, rows.get(i));
            if (merged != mine) {
                long stamp = tables.stampOf(mine.key());
                tables.putRegister(merged);
                if (i < stamps.size()) {
                    tables.restamp(mine.key(), Math.max(stamp, stamps.get(i)));
                }
            }
        }
        return true;
    }

    private CompletableFuture<Message> answerPull(NodeId from, WireReader head) {
        long asked = head.int64();
        RegisterKey cursor = head.optional(WireReader::register).orElse(null);
        // A pull often comes while this node still stores the stage. A refusal would cost both nodes more messages.
        return views.await(known -> known.stage() >= asked, RETRY)
                .thenCompose(entered -> answerPull(from, asked, cursor))
                .thenApply(WireWriter::toMessage);
    }

    private CompletableFuture<WireWriter> answerPull(NodeId from, long asked, @Nullable RegisterKey cursor) {
        Ownership ownership = views.known().orElse(null);
        if (ownership == null || ownership.stage() != asked) {
            return CompletableFuture.completedFuture(new WireWriter().bool(true));
        }
        // The pull of an owner that stays is no progress of the new ones. It may have lost its patience with them.
        if (ownership.hasEnded() || gainsPartitions(from, ownership)) {
            lastPageNanos = loop.nanoTime();
        }
        // This node has durably entered the stage. So every accept of the view before is in the snapshot or was
        // refused.
        return store.read(tables -> page(tables, ownership, from, cursor));
    }

    private static boolean gainsPartitions(NodeId node, Ownership ownership) {
        Ring before = ownership.current().ring();
        return ownership
                .changedRanges()
                .anyMatch(partition -> movesTo(node, ownership, partition)
                        && !before.owners(partition).contains(node));
    }

    private WireWriter page(Store.Snapshot tables, Ownership ownership, NodeId newOwner, @Nullable RegisterKey cursor) {
        if (!views.isIn(ownership.stage(), tables)) {
            return new WireWriter().bool(true);
        }
        Ring before = ownership.current().ring();
        ShardPage page = ShardPage.read(
                tables,
                cursor,
                before,
                partition -> before.owners(partition).contains(rpc.self()) && movesTo(newOwner, ownership, partition));
        WireWriter out = new WireWriter().bool(false).list(page.rows(), RegisterTransfer::writeRow);
        return out.optional(page.next(), WireWriter::register)
                .list(page.rows(), (to, row) -> to.int64(tables.stampOf(row.key())));
    }

    private static Optional<Pulled> readPage(WireReader in) {
        if (in.bool()) {
            return Optional.empty();
        }
        ShardPage page = new ShardPage(in.list(RegisterTransfer::readRow), in.optional(WireReader::register));
        return Optional.of(new Pulled(page, in.remaining() > 0 ? in.list(WireReader::int64) : List.of()));
    }

    static void writeRow(WireWriter out, RegisterRow row) {
        out.register(row.key()).ballot(row.promised()).ballot(row.accepted());
        out.bytes(row.value()).bytes(row.memory());
    }

    static RegisterRow readRow(WireReader in) {
        return new RegisterRow(in.register(), in.ballot(), in.ballot(), in.bytes(), in.bytes());
    }
}
