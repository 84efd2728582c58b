package io.keplerfs.cluster.view;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves this node out of a cluster that has joined another one, and remembers how each such cluster has ended, for members
 * that were away. Confined to the loop, except where a method says otherwise.
 */
public final class FormerClusters {
    static final String SETTING = "former clusters";
    private static final Duration RETRY = Duration.ofSeconds(1);
    /** The nodes of a cluster agree on its time within seconds. */
    private static final Duration CLOCKS_AGREE = Duration.ofMinutes(1);

    private static final Logger log = LoggerFactory.getLogger(FormerClusters.class);

    private final Loop loop;
    private final Store store;
    private final NodeId self;
    private final Runnable afterHandover;
    /** The latest last. */
    private volatile List<FormerCluster> clusters = List.of();

    /**
     * A cluster that this node has left.
     *
     * @param leftMillis when the node left it, by the time of that cluster
     * @param handedOverMillis when it had handed over all its files, by the time of the next cluster. 0 before
     */
    private record FormerCluster(Ownership end, long leftMillis, long handedOverMillis) {
        static FormerCluster read(WireReader in) {
            return new FormerCluster(Ownership.read(in), in.int64(), in.int64());
        }

        void write(WireWriter out) {
            end.write(out);
            out.int64(leftMillis).int64(handedOverMillis);
        }
    }

    /** @param afterHandover runs on the loop when this node has handed over all its files */
    FormerClusters(Loop loop, Store store, NodeId self, Runnable afterHandover) {
        this.afterHandover = afterHandover;
        this.loop = loop;
        this.store = store;
        this.self = self;
    }

    /** Reads what earlier runs have stored. Call it once, before any message arrives, and not on the loop. */
    void load() {
        clusters = store.read(FormerClusters::read).join();
    }

    /**
     * Whether this node may still have files of a former cluster that the present one lacks. Then a missing file proves
     * nothing. Thread-safe.
     */
    public boolean isHandingOver() {
        return clusters.stream().anyMatch(cluster -> cluster.handedOverMillis() == 0);
    }

    /** Is told that no file of a former cluster is left to hand over. */
    public void handedOver() {
        long now = loop.time().millis();
        clusters = clusters.stream()
                .map(cluster -> cluster.handedOverMillis() == 0
                        ? new FormerCluster(cluster.end(), cluster.leftMillis(), now)
                        : cluster)
                .toList();
        List<FormerCluster> known = clusters;
        loop.when(store.write(tables -> store(tables, known)), (stored, failure) -> {
            if (failure != null) {
                log.debug("a restart will look again for files of a former cluster: {}", failure.toString());
            }
            afterHandover.run();
        });
    }

    /**
     * Whether a file of a former cluster may need what was made at this time, in milliseconds since 1970. Thread-safe.
     *
     * @param kept how long it is kept after this node has handed over its own files, because other nodes may not have
     */
    public boolean mayNeed(long madeMillis, Duration kept) {
        long now = loop.time().millis();
        return clusters.stream()
                .anyMatch(cluster -> madeMillis <= cluster.leftMillis() + CLOCKS_AGREE.toMillis()
                        && (cluster.handedOverMillis() == 0 || now - cluster.handedOverMillis() < kept.toMillis()));
    }

    /** The cluster that this node was in at this time, if it has left that one since. Thread-safe. */
    public Optional<UUID> at(long millis) {
        return clusters.stream()
                .filter(cluster -> millis < cluster.leftMillis())
                .map(cluster -> cluster.end().current().clusterId())
                .findFirst();
    }

    /** The cluster that this node has left last. Thread-safe. */
    public Optional<UUID> latest() {
        return clusters.stream()
                .map(cluster -> cluster.end().current().clusterId())
                .reduce((earlier, later) -> later);
    }

    /** Whether this node has left that cluster in a merge. Thread-safe. */
    public boolean contains(UUID cluster) {
        return endOf(cluster).isPresent();
    }

    Optional<Ownership> endOf(UUID cluster) {
        return clusters.stream()
                .map(FormerCluster::end)
                .filter(end -> end.current().clusterId().equals(cluster))
                .findFirst();
    }

    /** Whether this node has begun to move its registers out of the cluster. */
    static boolean isLeaving(Store.Snapshot tables, @Nullable UUID cluster) {
        return read(tables).stream()
                .anyMatch(former -> former.end().current().clusterId().equals(cluster));
    }

    private static List<FormerCluster> read(Store.Snapshot tables) {
        return tables.setting(SETTING)
                .map(bytes -> new WireReader(bytes).list(FormerCluster::read))
                .orElse(List.of());
    }

    /**
     * Moves the registers of the cluster aside, and then enters the other cluster in one transaction.
     *
     * @param enter stores the view of the other cluster in this transaction
     * @param entered runs when that is durable
     */
    void leave(Ownership end, Consumer<Store.Transaction> enter, Runnable entered) {
        List<FormerCluster> more = new ArrayList<>(clusters);
        if (endOf(end.current().clusterId()).isEmpty()) {
            more.add(new FormerCluster(end, loop.time().millis(), 0));
        }
        // Stored first. From then on no other owner reads the registers here, because some are missing.
        write(tables -> store(tables, more), stored -> {
            clusters = List.copyOf(more);
            moveRegisters(
                    end,
                    FormerClusterRows.Progress.NONE,
                    () -> write(tables -> enter(tables, enter), done -> entered.run()));
        });
    }

    private void moveRegisters(Ownership end, FormerClusterRows.Progress from, Runnable done) {
        write(
                tables -> FormerClusterRows.moveSome(tables, self, end, from, loop.thresholds()),
                next -> next.ifPresentOrElse(progress -> moveRegisters(end, progress, done), done));
    }

    /** Repeats the transaction until it is durable. */
    private <T> void write(Function<Store.Transaction, T> transaction, Consumer<T> then) {
        loop.when(store.write(transaction), (result, failure) -> {
            if (result == null) {
                log.warn("this node cannot move to another cluster yet. Check its disk: {}", String.valueOf(failure));
                loop.schedule(RETRY, () -> write(transaction, then));
            } else {
                then.accept(result);
            }
        });
    }

    private static boolean enter(Store.Transaction tables, Consumer<Store.Transaction> enter) {
        // Only votes on views are left. The numbers of these views mean others in the new cluster.
        tables.registersAfter(null, Integer.MAX_VALUE).stream()
                .map(RegisterRow::key)
                .filter(key -> key.bucket().equals(OwnerLookup.VIEW_BUCKET))
                .forEach(tables::removeRegister);
        enter.accept(tables);
        return true;
    }

    private static boolean store(Store.Transaction tables, List<FormerCluster> clusters) {
        WireWriter out = new WireWriter().list(clusters, (writer, cluster) -> cluster.write(writer));
        tables.putSetting(SETTING, out.toBytes());
        return true;
    }
}
