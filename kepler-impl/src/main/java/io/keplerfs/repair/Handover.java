package io.keplerfs.repair;

import com.google.common.collect.Lists;
import io.keplerfs.loop.Loop;
import io.keplerfs.repair.DigestComparison.Topic;
import io.keplerfs.repair.DigestMessages.Lacking;
import io.keplerfs.repair.DigestMessages.ReferenceEntry;
import io.keplerfs.ring.Ring;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import io.keplerfs.view.Ownership;
import io.keplerfs.view.View;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the references and chunks of partitions that this node does not own, once their owners have them. Confined to the loop.
 *
 * <p>It begins with a partition when {@link AntiEntropy} has found its owners equal. It removes a reference when they confirm it,
 * and a chunk when they have hashed their copies or need none. Each time a majority of the owners must agree, and every owner that
 * can be reached. Damaged copies in quarantine are freed in the same way.
 */
public final class Handover {
    private static final Logger log = LoggerFactory.getLogger(Handover.class);

    private final RepairContext node;
    private final Loop loop;
    private final Store store;
    private final AntiEntropy antiEntropy;
    private final Supplier<UploadNeedCheck> needCheck;
    private final Duration keep;
    private final LongSupplier bytesPerSecond;
    private long changedNanos;
    private boolean running;

    /** When the owners may be asked again, so that their hashing stays below the limit. */
    private long hashedUntilNanos;

    /** @param bytesPerSecond limit for repair traffic, below which the owners stay when they hash */
    public Handover(
            RepairContext node,
            AntiEntropy antiEntropy,
            Supplier<UploadNeedCheck> needCheck,
            RetentionTimes retention,
            LongSupplier bytesPerSecond) {
        this.node = node;
        this.loop = node.loop();
        this.store = node.store();
        this.antiEntropy = antiEntropy;
        this.needCheck = needCheck;
        this.keep = retention.surplusCopy();
        this.bytesPerSecond = bytesPerSecond;
        this.changedNanos = loop.nanoTime();
        this.hashedUntilNanos = changedNanos;
    }

    /** Keeps all copies with a reference for {@link RetentionTimes#surplusCopy} from now on. */
    void postpone() {
        changedNanos = loop.nanoTime();
    }

    /**
     * Frees what it can in this settled stage, unless an earlier pass is still running.
     *
     * @param dueMillis chunks that have had no reference since then are freed too
     */
    void pass(Ownership settled, long dueMillis) {
        if (running) {
            return;
        }
        running = true;
        boolean waited = loop.nanoTime() - changedNanos >= keep.toNanos();
        List<Integer> ready = antiEntropy.heldForOthers().stream()
                .filter(partition -> waited && ownersAreEqual(settled.current(), partition))
                .boxed()
                .toList();
        CompletableFuture<Void> pass = freeUnreferenced(settled, dueMillis)
                .thenCompose(done -> loop.forEach(ready, partition -> giveUp(settled, partition)));
        loop.when(pass, (done, failure) -> {
            running = false;
            if (failure != null) {
                log.debug("freeing surplus copies ended early and will be repeated: {}", failure.toString());
            }
        });
    }

    private boolean ownersAreEqual(View view, int partition) {
        return agree(
                view.ring().owners(partition),
                owner -> antiEntropy.equalSince(Topic.GIVE_REFERENCES, partition, owner) != Pairing.NEVER);
    }

    private boolean agree(List<NodeId> owners, Predicate<NodeId> agrees) {
        boolean majority = owners.stream().filter(agrees).count() >= Ring.majority(owners.size());
        return (majority && owners.stream().filter(node.rpc()::reachable).allMatch(agrees))
                || antiEntropy.bug == PlantedRepairBug.FREE_WITHOUT_VERIFYING;
    }

    private CompletableFuture<Void> giveUp(Ownership settled, int partition) {
        return Pages.forEach(
                loop,
                DigestMessages.MAX_ROWS,
                ReferenceEntry::reference,
                cursor ->
                        store.read(tables -> antiEntropy.references.page(tables, usedCells(tables, partition), cursor)),
                page -> confirmed(settled, page, ReferenceEntry::chunk, DigestClient::offer)
                        .thenCompose(entries -> store.write(tables -> removeReferences(tables, settled, entries)))
                        .thenCompose(unreferenced -> free(settled, unreferenced)));
    }

    private static List<DigestCell> usedCells(Store.Snapshot tables, int partition) {
        List<Digest> sums = tables.digestCells(DigestKind.CHUNKS, partition);
        return IntStream.range(0, sums.size())
                .filter(number -> !sums.get(number).isZero())
                .mapToObj(number -> new DigestCell(DigestKind.CHUNKS, partition, number))
                .toList();
    }

    /** Returns the chunks that have no reference left. A chunk waits for the next pass if a new reference has come in between. */
    private List<ChunkRow> removeReferences(
            Store.Transaction tables, Ownership settled, List<ReferenceEntry> confirmed) {
        if (node.views().stage(tables) != settled.stage()) {
            return List.of();
        }
        Predicate<VersionId> pending = needCheck.get().neededHere(tables);
        Map<ChunkId, Set<VersionId>> uploads = new TreeMap<>();
        confirmed.stream()
                .filter(entry -> !pending.test(entry.upload()))
                .forEach(entry -> uploads.computeIfAbsent(entry.chunk(), first -> new HashSet<>())
                        .add(entry.upload()));
        uploads.forEach((chunk, safe) -> {
            if (tables.references(chunk, safe.size()).stream()
                    .allMatch(first -> safe.contains(first.pin().upload()))) {
                tables.removeReferences(chunk, safe.size());
            }
        });
        return uploads.keySet().stream()
                .filter(chunk -> tables.unreferencedSince(chunk).isPresent())
                .flatMap(chunk -> tables.chunk(chunk).stream())
                .toList();
    }

    /** No digest counts these chunks. A read has brought them back from the trash, or an earlier pass has not freed them. */
    private CompletableFuture<Void> freeUnreferenced(Ownership settled, long dueMillis) {
        return Pages.forEach(
                loop,
                GarbageCollector.PAGE,
                ChunkRow::id,
                cursor -> store.read(tables -> tables.unreferenced(dueMillis, cursor, GarbageCollector.PAGE)),
                rows -> free(
                        settled,
                        rows.stream()
                                .filter(row -> !RepairContext.owners(settled.current(), row.id())
                                        .contains(node.self()))
                                .toList()));
    }

    private CompletableFuture<Void> free(Ownership settled, List<ChunkRow> unreferenced) {
        return loop.forEach(
                Lists.partition(unreferenced, DigestMessages.MAX_VERIFIED),
                rows -> verified(settled, rows, true)
                        .thenCompose(safe ->
                                store.collect(safe.stream().map(ChunkRow::id).toList())));
    }

    /** Those of the chunks of which the owners have good copies, or need none. Fails if the stage has ended. */
    CompletableFuture<List<ChunkRow>> verified(Ownership settled, List<ChunkRow> rows, boolean hash) {
        return confirmed(settled, rows, ChunkRow::id, (owner, owned) -> owner.verify(owned, hash));
    }

    /** Asks each owner about its share of the items, and returns those that the owners do not lack. */
    private <T> CompletableFuture<List<T>> confirmed(
            Ownership settled,
            List<T> items,
            Function<T, ChunkId> chunkOf,
            BiFunction<DigestClient, List<T>, CompletableFuture<Lacking>> question) {
        Function<T, List<NodeId>> owners = item -> RepairContext.owners(settled.current(), chunkOf.apply(item));
        Map<NodeId, List<T>> shares = new TreeMap<>();
        items.forEach(item -> owners.apply(item).stream()
                .filter(node.rpc()::reachable)
                .forEach(owner -> shares.computeIfAbsent(owner, first -> new ArrayList<>())
                        .add(item)));
        return loop.elapsed(Duration.ofNanos(Math.max(0, hashedUntilNanos - loop.nanoTime())))
                .thenCompose(rested -> ask(settled.stage(), shares, question))
                .thenApply(answers -> items.stream()
                        .filter(item -> agree(owners.apply(item), owner -> {
                            Lacking answer = answers.get(owner);
                            return answer != null && !answer.chunks().contains(chunkOf.apply(item));
                        }))
                        .toList());
    }

    /** Returns the answers of the owners that are informed. */
    private <T> CompletableFuture<Map<NodeId, Lacking>> ask(
            long stage, Map<NodeId, T> shares, BiFunction<DigestClient, T, CompletableFuture<Lacking>> question) {
        Map<NodeId, Lacking> answers = new ConcurrentHashMap<>();
        List<CompletableFuture<?>> asked = new ArrayList<>();
        shares.forEach((owner, share) -> {
            DigestClient client = new DigestClient(node.rpc(), owner, stage);
            asked.add(question.apply(client, share).thenAccept(answer -> {
                if (client.wasInformed()) {
                    answers.put(owner, answer);
                }
            }));
        });
        return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
                .handleAsync(
                        (all, someAreSilent) -> {
                            if (!node.isIn(stage)) {
                                throw new ComparisonStoppedException("stage " + stage + " has ended");
                            }
                            long bytes = answers.values().stream()
                                    .mapToLong(Lacking::hashedBytes)
                                    .sum();
                            hashedUntilNanos = loop.nanoTime() + (long) (bytes * 1e9 / bytesPerSecond.getAsLong());
                            return answers;
                        },
                        loop::execute);
    }
}
