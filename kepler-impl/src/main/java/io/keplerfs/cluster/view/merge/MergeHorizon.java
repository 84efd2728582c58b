package io.keplerfs.cluster.view.merge;

import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Keeps the time of the last merge of clusters. An earlier request may have run in the other cluster, and its file may not have arrived
 * yet. So a node that has moved tells that time to the members, until a majority of the owners of every partition has stored it. They pass
 * it on in their promises, and to each new owner that copies their registers. Thread-safe.
 *
 * <p>A restore of the whole cluster counts as a merge, because it brings the files of another cluster without their ledgers.
 *
 * <p>A member in a later stage may have handed its registers over already. So it counts only once the announcing node knows that stage.
 *
 * <pre>
 * MERGED             long time of the cluster, in milliseconds since 1970      answer: long stage of the member
 * setting "merged"   the same
 * </pre>
 */
public final class MergeHorizon {
    private static final String SETTING = "merged";
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final Loop loop;
    private final Rpc rpc;
    private final Store store;
    private final LongSupplier stage;
    private final Supplier<Set<NodeId>> members;
    private final Predicate<Set<NodeId>> areEnough;
    private final AtomicLong millis = new AtomicLong();

    /** The last time that this node has begun to announce. Only the loop changes it. */
    private volatile long begunMillis;

    /** The last time that enough members have stored. Only the loop changes it. */
    private volatile long announcedMillis;

    /** @param areEnough whether these nodes are a majority of the owners of every partition */
    public MergeHorizon(
            Loop loop,
            Rpc rpc,
            Store store,
            LongSupplier stage,
            Supplier<Set<NodeId>> members,
            Predicate<Set<NodeId>> areEnough) {
        this.loop = loop;
        this.rpc = rpc;
        this.store = store;
        this.stage = stage;
        this.members = members;
        this.areEnough = areEnough;
        rpc.answer(
                MessageKind.MERGED,
                (from, head, body) -> raise(head.int64())
                        .thenApply(stored ->
                                new WireWriter().int64(stage.getAsLong()).toMessage()));
    }

    /** Reads what earlier runs have stored. Call it once, and not on the loop. */
    public void load() {
        millis.accumulateAndGet(store.read(MergeHorizon::read).join(), Math::max);
    }

    private static long read(Store.Snapshot tables) {
        return tables.setting(SETTING)
                .map(bytes -> new WireReader(bytes).int64())
                .orElse(0L);
    }

    /** It is 0 if this node knows of no merge. */
    public long millis() {
        return millis.get();
    }

    public boolean isAnnouncing() {
        return announcedMillis < begunMillis;
    }

    /** Whether enough members have stored this time, or a later one that this node has announced. */
    public boolean hasAnnounced(long mergedMillis) {
        return announcedMillis >= mergedMillis;
    }

    /** Does nothing if this run has begun to announce that time already. Call it on the loop. */
    public void announce(long mergedMillis) {
        if (mergedMillis > begunMillis) {
            begunMillis = mergedMillis;
            millis.accumulateAndGet(mergedMillis, Math::max);
            tell(mergedMillis, ConcurrentHashMap.newKeySet());
        }
    }

    /** Completes when a new owner has stored the time, which it must before it can form a majority without the old owners. */
    public CompletableFuture<Boolean> passOn(NodeId newOwner) {
        long mergedMillis = millis.get();
        return mergedMillis == 0
                ? CompletableFuture.completedFuture(true)
                : rpc.ask(newOwner, MessageKind.MERGED.request().int64(mergedMillis), TIMEOUT, answer -> true);
    }

    private void tell(long mergedMillis, Set<NodeId> told) {
        List<NodeId> untold =
                members.get().stream().filter(member -> !told.contains(member)).toList();
        WireWriter message = MessageKind.MERGED.request().int64(mergedMillis);
        CompletableFuture<?> asked = Futures.all(
                untold,
                member -> rpc.ask(
                                member,
                                message,
                                TIMEOUT,
                                answer -> answer.int64() <= stage.getAsLong() && told.add(member))
                        .exceptionally(silent -> false));
        loop.when(asked, (done, never) -> {
            if (areEnough.test(told)) {
                announcedMillis = Math.max(announcedMillis, mergedMillis);
            } else {
                loop.schedule(PAUSE, () -> tell(mergedMillis, told));
            }
        });
    }

    /** The time of the other cluster may be ahead, and new requests must not look older than the merge. */
    private CompletableFuture<Boolean> raise(long mergedMillis) {
        loop.time().advanceTo(mergedMillis);
        millis.accumulateAndGet(mergedMillis, Math::max);
        return store.write(tables -> {
            tables.putSetting(
                    SETTING,
                    new WireWriter().int64(Math.max(mergedMillis, read(tables))).toBytes());
            return true;
        });
    }
}
