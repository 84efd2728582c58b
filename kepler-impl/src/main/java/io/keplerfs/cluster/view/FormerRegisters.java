package io.keplerfs.cluster.view;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Times;
import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterOutline;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the registers of partitions that this node no longer owns, and the rows that it has set aside. The
 * {@linkplain OwnerLookup#BUCKET_RECORDS records of buckets} stay. Confined to the loop.
 *
 * <p>A register goes when a majority of its owners, and each one that can be reached, shows its accepted ballot or a later one. If all
 * owners answer and none does, no comparison will ever bring it to them. It is a write that never happened, or the owners have lost
 * it. Such a register is set aside. See docs/internals/protocol.md#members-that-return.
 */
public final class FormerRegisters {
    /**
     * Time for an operator to look at rows that were set aside, although the cluster lacks none of their data. Some may be of files
     * that were deleted since, and those must leave the disk within two days.
     */
    public static final Duration KEEP_ASIDE = Duration.ofHours(12);

    /** Leaves time for the space to come back within the hour for which a node keeps surplus chunks. */
    private static final Duration LONGEST_WAIT = Duration.ofMinutes(30);

    private static final Duration SHORTEST_WAIT = Duration.ofSeconds(1);
    private static final Duration LOOK_AT_DISK_EVERY = Duration.ofSeconds(30);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Logger log = LoggerFactory.getLogger(FormerRegisters.class);

    private final Loop loop;
    private final Store store;
    private final Views views;
    private final Registers registers;
    private final SetAsideFiles setAside;
    private final Duration wait;

    private long stage;
    private long enteredNanos;
    private long dueNanos;

    /** The last stage in which this node was found to have no register of others. */
    private long cleanStage;

    private enum Verdict {
        KEEP,
        REMOVE,
        SET_ASIDE
    }

    /** @param surplusCopy how long a node keeps a chunk that it no longer owns */
    public FormerRegisters(
            Loop loop, Store store, Views views, Registers registers, SetAsideFiles setAside, Duration surplusCopy) {
        this.loop = loop;
        this.store = store;
        this.views = views;
        this.registers = registers;
        this.setAside = setAside;
        this.wait = Times.max(SHORTEST_WAIT, Times.min(LONGEST_WAIT, surplusCopy));
    }

    /** Begins to wait anew in each stage. The first call starts the job. */
    public void follow(Ownership now) {
        boolean isFirst = stage == 0;
        if (now.stage() != stage) {
            stage = now.stage();
            enteredNanos = loop.nanoTime();
        }
        if (isFirst) {
            dueNanos = enteredNanos + wait.toNanos();
            loop.jobs()
                    .selfPaced("register-handover", failures -> wait, this::look)
                    .startAfter(untilNextLook(wait));
        }
    }

    /** A nearly full disk does not wait. */
    private CompletableFuture<Duration> look() {
        Duration left = Duration.ofNanos(dueNanos - loop.nanoTime());
        boolean isUrgent = store.usage().isNearlyFull() && cleanStage != stage;
        if (left.toNanos() > 0 && !isUrgent) {
            return completedFuture(untilNextLook(left));
        }
        return runIfDue().thenApply(pause -> {
            dueNanos = loop.nanoTime() + pause.toNanos();
            return untilNextLook(pause);
        });
    }

    private static Duration untilNextLook(Duration untilDue) {
        return Times.min(untilDue, LOOK_AT_DISK_EVERY);
    }

    private CompletableFuture<Duration> runIfDue() {
        Duration left = wait.minusNanos(loop.nanoTime() - enteredNanos);
        Ownership now = views.ownership().orElse(null);
        if (left.toNanos() > 0 && !store.usage().isNearlyFull()) {
            return completedFuture(left);
        } else if (now == null || now.next().isPresent() || !now.current().has(store.nodeId())) {
            return completedFuture(wait);
        }
        View view = now.current();
        // A draining node gives its registers to the owners, and then leaves with its disk.
        boolean hasNone = cleanStage == now.stage()
                || view.isDraining(store.nodeId())
                || view.owners().size() <= view.replication();
        CompletableFuture<Void> freed = hasNone ? completedFuture(null) : new Pass(now).start();
        CompletableFuture<Duration> done = new CompletableFuture<>();
        loop.when(freed, (passed, failure) -> {
            if (failure != null) {
                log.debug("freeing registers ended early and will be repeated: {}", failure.toString());
            }
            purgeAside(view, done);
        });
        return done;
    }

    /** Earlier releases set every former register aside. Only after a loss can one of these be missing at its owners. */
    private void purgeAside(View view, CompletableFuture<Duration> done) {
        if (!setAside.mayPurge()) {
            done.complete(wait);
            return;
        }
        boolean isFirstHistory = view.lineage() == 0 && views.former().latest().isEmpty();
        CompletableFuture<Integer> page = store.write(tables ->
                tables.purgeSetAside(KEEP_ASIDE, isFirstHistory && !StoredOwnership.hasLostMembership(tables)));
        loop.when(page, (purged, failure) -> {
            if (failure != null) {
                done.completeExceptionally(failure);
            } else if (purged != null && purged > 0) {
                purgeAside(view, done);
            } else {
                done.complete(wait);
            }
        });
    }

    /** One walk over the shards of other nodes, in one settled stage. */
    private final class Pass {
        private final Ownership settled;
        private final Ring ring;
        private final CompletableFuture<Void> ended = new CompletableFuture<>();
        private long freed;
        private long kept;

        Pass(Ownership settled) {
            this.settled = settled;
            this.ring = settled.current().ring();
        }

        CompletableFuture<Void> start() {
            step(null);
            return ended.whenComplete((done, failure) -> {
                if (freed > 0) {
                    log.info("freed {} registers that other nodes own now; {} wait for their owners", freed, kept);
                    store.compact();
                }
            });
        }

        private void step(@Nullable RegisterKey cursor) {
            long beganNanos = loop.nanoTime();
            CompletableFuture<ShardPage> read = store.read(tables ->
                    ShardPage.read(tables, cursor, ring, at -> !settled.owns(store.nodeId(), at), loop.thresholds()));
            loop.when(
                    loop.onLoop(read).thenCompose(page -> free(page.rows()).thenApply(done -> page.next())),
                    (next, failure) -> {
                        if (failure != null) {
                            ended.completeExceptionally(failure);
                        } else if (next != null && next.isPresent()) {
                            // Clients have the disks for at least half of the time.
                            loop.schedule(Duration.ofNanos(loop.nanoTime() - beganNanos), () -> step(next.get()));
                        } else {
                            cleanStage = kept == 0 ? settled.stage() : cleanStage;
                            ended.complete(null);
                        }
                    });
        }

        private CompletableFuture<Void> free(List<RegisterOutline> rows) {
            Map<String, List<RegisterRow>> byBucket = rows.stream()
                    .map(RegisterOutline::cut)
                    .filter(row -> !row.key().bucket().equals(OwnerLookup.BUCKET_RECORDS))
                    .collect(Collectors.groupingBy(row -> row.key().bucket(), TreeMap::new, Collectors.toList()));
            return loop.forEach(
                    List.copyOf(byBucket.values()),
                    ofBucket -> loop.onLoop(ask(ofBucket)).thenCompose(shown -> apply(ofBucket, shown)));
        }

        private List<NodeId> owners(RegisterRow row) {
            return ring.owners(ring.partitionOf(row.key().bucket(), row.key().shard()));
        }

        /** Completes with the accepted ballots of each owner that has answered. */
        private CompletableFuture<Map<NodeId, Map<RegisterKey, Ballot>>> ask(List<RegisterRow> rows) {
            Map<NodeId, List<RegisterKey>> shares = new TreeMap<>();
            rows.forEach(row -> owners(row).stream()
                    .filter(registers::canReach)
                    .forEach(owner -> shares.computeIfAbsent(owner, first -> new ArrayList<>())
                            .add(row.key())));
            Map<NodeId, Map<RegisterKey, Ballot>> shown = new ConcurrentHashMap<>();
            return Futures.all(
                            shares.entrySet(),
                            share -> registers
                                    .acceptedAt(share.getKey(), settled.stage(), share.getValue(), TIMEOUT)
                                    .thenAccept(ballots -> {
                                        Map<RegisterKey, Ballot> byKey = new HashMap<>();
                                        for (int i = 0; i < ballots.size(); i++) {
                                            byKey.put(share.getValue().get(i), ballots.get(i));
                                        }
                                        shown.put(share.getKey(), byKey);
                                    }))
                    .handle((all, someAreSilent) -> shown);
        }

        private Verdict judge(RegisterRow row, Map<NodeId, Map<RegisterKey, Ballot>> shown) {
            List<NodeId> owners = owners(row);
            Set<NodeId> having = new TreeSet<>();
            for (NodeId owner : owners) {
                Ballot theirs = shown.getOrDefault(owner, Map.of()).get(row.key());
                if (theirs != null && theirs.compareTo(row.accepted()) >= 0) {
                    having.add(owner);
                }
            }
            if (Ownership.isMajority(owners, having::contains)
                    && owners.stream().filter(registers::canReach).allMatch(having::contains)) {
                return Verdict.REMOVE;
            }
            return having.isEmpty() && shown.keySet().containsAll(owners) ? Verdict.SET_ASIDE : Verdict.KEEP;
        }

        private CompletableFuture<Void> apply(List<RegisterRow> rows, Map<NodeId, Map<RegisterKey, Ballot>> shown) {
            Map<RegisterKey, Verdict> going = new TreeMap<>();
            rows.forEach(row -> going.put(row.key(), judge(row, shown)));
            going.values().removeIf(Verdict.KEEP::equals);
            kept += rows.size() - going.size();
            return loop.onLoop(store.write(tables -> {
                        // In a later stage this node may own the registers again.
                        if (!views.isIn(settled.stage(), tables)) {
                            throw new IllegalStateException("stage " + settled.stage() + " has ended");
                        }
                        going.forEach((key, verdict) -> {
                            if (verdict == Verdict.REMOVE) {
                                tables.removeRegister(key);
                            } else {
                                setAside.addUnknownToOwners(tables, key);
                            }
                        });
                        return going.size();
                    }))
                    .thenAccept(count -> freed += count);
        }
    }
}
