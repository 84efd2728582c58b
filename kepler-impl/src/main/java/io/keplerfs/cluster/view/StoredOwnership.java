package io.keplerfs.cluster.view;

import io.keplerfs.base.async.Thresholds;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterOutline;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps what a node knows of views in its store, and tells in which stage the node answers as an owner. Thread-safe.
 *
 * <p>A node that becomes an owner again may have registers of the earlier ownership. In the meantime a file may have been
 * deleted and its tombstone removed, and the old row would bring the file back. So the node sets such registers aside, page
 * by page, and enters the stage with the last page. See docs/internals/protocol.md#members-that-return.
 *
 * <ul>
 *   <li>A node whose membership was interrupted ({@link ViewMember#joinedEpoch} differs) sets all its registers aside. From
 *       the first page on it answers in no earlier stage, not even after a restart.
 *   <li>A member keeps all its registers in a forced view, when its drain is cancelled, when another member is lost and when
 *       it has missed a move, because their owners may be gone.
 *   <li>Any other node removes the registers of the partitions that it gains. Its present stage needs none of them, and their
 *       owners have them since the view settled that moved them. A node that was no member before sets them aside. A member keeps its
 *       {@linkplain OwnerLookup#BUCKET_RECORDS records of buckets}, whose tombstones are never removed.
 * </ul>
 *
 * <pre>
 * setting "cluster"          uuid of the cluster that this node is in or joins
 * setting "ownership"        ownership. Empty after the node has left an empty cluster of one node for another
 * setting "member since"     long epoch in which the membership began for which the rows of registers count
 * setting "lowest stage"     long stage below which the node does not answer, because it sets those registers aside
 * setting "former clusters"  list of (last ownership | long time of leaving | long time of handing over the files, or 0)
 * </pre>
 */
final class StoredOwnership {
    /** The stage of a node that answers no request, because it knows no view or is between two stages. */
    private static final long NO_STAGE = 0;

    static final String OWNERSHIP = "ownership";
    private static final String CLUSTER = "cluster";
    private static final String MEMBER_SINCE = "member since";
    private static final String LOWEST_STAGE = "lowest stage";
    private static final String HISTORY_BEGAN = "history began";
    private static final Logger log = LoggerFactory.getLogger(StoredOwnership.class);

    private final NodeId self;
    private final Thresholds thresholds;

    private volatile long openStage = NO_STAGE;
    /** This node may have set aside registers that it owns in stages below this one. */
    private volatile long lowestStage;

    StoredOwnership(NodeId self, Thresholds thresholds) {
        this.self = self;
        this.thresholds = thresholds;
    }

    /** Reads what was stored before the restart, and answers in its stage. */
    Optional<Ownership> load(Store.Snapshot tables) {
        lowestStage = setting(tables, LOWEST_STAGE).map(WireReader::int64).orElse(0L);
        Optional<Ownership> stored = setting(tables, OWNERSHIP).map(Ownership::read);
        stored.ifPresent(this::open);
        return stored;
    }

    /** Returns the level that is stored with the newest view, which may be below the oldest one. 0 if there is no view. */
    static int level(Store.Snapshot tables) {
        return tables.setting(OWNERSHIP)
                .filter(bytes -> bytes.length > 0)
                .map(Ownership::writtenLevel)
                .orElse(0);
    }

    /** Stores the ownership again, with the levels that its views get when they are read. */
    static boolean lift(Store.Transaction tables) {
        setting(tables, OWNERSHIP).map(Ownership::read).ifPresent(lifted -> put(tables, lifted));
        return true;
    }

    private static void put(Store.Transaction tables, Ownership ownership) {
        WireWriter out = new WireWriter();
        ownership.write(out);
        tables.putSetting(OWNERSHIP, out.toBytes());
    }

    static Optional<UUID> cluster(Store.Snapshot tables) {
        return setting(tables, CLUSTER).map(WireReader::uuid);
    }

    /** Returns the epoch in which the membership began that the registers belong to. 0 if there was none. */
    static long memberSince(Store.Snapshot tables) {
        return setting(tables, MEMBER_SINCE).map(WireReader::int64).orElse(0L);
    }

    /** See {@link io.keplerfs.cluster.register.OwnerLookup#historyBeganMillis}. */
    static long historyBeganMillis(Store.Snapshot tables) {
        return setting(tables, HISTORY_BEGAN).map(WireReader::int64).orElse(0L);
    }

    static void beginHistory(Store.Transaction tables, long nowMillis) {
        tables.putSetting(HISTORY_BEGAN, new WireWriter().int64(nowMillis).toBytes());
    }

    private static Optional<WireReader> setting(Store.Snapshot tables, String name) {
        return tables.setting(name).filter(bytes -> bytes.length > 0).map(WireReader::new);
    }

    /** Returns the stage whose requests this node answers. */
    long openStage() {
        return openStage;
    }

    /** Answers in the stage of this ownership, which must be the last one that has become durable. */
    void open(Ownership durable) {
        openStage = durable.stage() < lowestStage ? NO_STAGE : durable.stage();
    }

    /**
     * Sets one page of old registers aside, and stores the ownership if it was the last. If that changes the stage, later
     * transactions see no stage until {@link #open}, because the commit may still fail.
     *
     * @param cursor what the call before has returned for this ownership, null at the start
     * @return the cursor for the next call, empty if the ownership is stored
     */
    Optional<RegisterKey> enter(
            Store.Transaction tables, @Nullable Ownership before, Ownership after, @Nullable RegisterKey cursor) {
        if (before == null || before.stage() != after.stage()) {
            Optional<ViewMember> me = after.member(self);
            Optional<Ownership> asMember = me.filter(member -> member.joinedEpoch() == memberSince(tables))
                    .flatMap(member -> Optional.ofNullable(before));
            boolean keepsAll = keepsAll(asMember, after);
            Optional<RegisterKey> next = me.filter(member -> wasInterrupted(tables, member) || !keepsAll)
                    .flatMap(member -> outdated(tables, member, before, after))
                    .flatMap(partitions -> clear(tables, after, partitions, asMember.isEmpty(), cursor));
            if (next.isPresent()) {
                return next;
            }
            me.ifPresent(member -> putLong(tables, MEMBER_SINCE, member.joinedEpoch()));
            openStage = NO_STAGE;
        }
        put(tables, after);
        // Stored together with the view. A founder that knew only its cluster would wait for ever for a view.
        putCluster(tables, Optional.of(after.current().clusterId()));
        return Optional.empty();
    }

    private static boolean wasInterrupted(Store.Snapshot tables, ViewMember me) {
        long since = memberSince(tables);
        return since != 0 && since != me.joinedEpoch();
    }

    /**
     * Whether this node keeps its registers of the partitions that it gains, because they may be the only good replicas. None of them
     * outlives a tombstone, because a member removes its row when it agrees to a sweep.
     *
     * @param before the last stage of this node, if it has been a member ever since
     */
    private boolean keepsAll(Optional<Ownership> before, Ownership after) {
        return after.current().isBridge()
                || cancelsDrain(after)
                || before.filter(known -> mayHaveLostMember(known, after)).isPresent();
    }

    /** The owners have not confirmed the registers of a draining node. They may be damaged, or be lost before it has them again. */
    private boolean cancelsDrain(Ownership after) {
        return after.current().isDraining(self);
    }

    /** Returns the partitions whose registers must go, and stops answering if this node owns some of them now. */
    private Optional<IntPredicate> outdated(
            Store.Transaction tables, ViewMember me, @Nullable Ownership before, Ownership after) {
        if (wasInterrupted(tables, me)) {
            // An attempt to enter a later stage may have failed, and that stage may never come.
            long lowest = after.stage();
            openStage = NO_STAGE;
            lowestStage = lowest;
            putLong(tables, LOWEST_STAGE, lowest);
            return Optional.of(partition -> true);
        }
        return Optional.ofNullable(before)
                .<IntPredicate>map(old -> partition -> after.owns(self, partition) && !old.owns(self, partition))
                .filter(gained -> after.partitions().anyMatch(gained));
    }

    /** Whether a member has left without a drain, or a view has settled that this node has never seen. */
    private static boolean mayHaveLostMember(Ownership before, Ownership after) {
        View now = after.newest();
        return after.current().epoch() > before.newest().epoch()
                || before.allMembers().stream()
                        .anyMatch(member -> !now.has(member) && !now.departed().contains(member));
    }

    /** Whether this node has ever set all its registers aside, because its membership was interrupted. */
    static boolean hasLostMembership(Store.Snapshot tables) {
        return setting(tables, LOWEST_STAGE).map(WireReader::int64).orElse(0L) > 0;
    }

    /** Takes away one page of the registers in these partitions. Returns the next cursor, empty after the last page. */
    private Optional<RegisterKey> clear(
            Store.Transaction tables,
            Ownership ownership,
            IntPredicate partitions,
            boolean setsAside,
            @Nullable RegisterKey cursor) {
        ShardPage page = ShardPage.read(tables, cursor, ownership.newest().ring(), partitions, thresholds);
        if (setsAside && cursor == null && !page.rows().isEmpty()) {
            log.info("stage {}: setting aside the registers of an earlier ownership", ownership.stage());
        }
        page.rows().stream()
                .map(RegisterOutline::key)
                .filter(key -> setsAside || !key.bucket().equals(OwnerLookup.BUCKET_RECORDS))
                .forEach(setsAside ? tables::setAsideRegister : tables::removeRegister);
        return page.next();
    }

    /** Forgets the own cluster for another one, or for none. False if the store has registers. */
    boolean dissolve(Store.Transaction tables, Optional<UUID> otherCluster) {
        if (!tables.hasNoRegisters()) {
            return false;
        }
        openStage = NO_STAGE;
        lowestStage = 0;
        putLong(tables, LOWEST_STAGE, 0);
        tables.putSetting(OWNERSHIP, new byte[0]);
        putCluster(tables, otherCluster);
        return true;
    }

    private static void putCluster(Store.Transaction tables, Optional<UUID> cluster) {
        tables.putSetting(
                CLUSTER, cluster.map(id -> new WireWriter().uuid(id).toBytes()).orElse(new byte[0]));
    }

    private static void putLong(Store.Transaction tables, String name, long value) {
        tables.putSetting(name, new WireWriter().int64(value).toBytes());
    }

    /**
     * The share of the keys that had no owner among the survivors of a forced view. No search can find these files, because their names are
     * gone too. So each survivor keeps this record in a setting of its store, and its health mentions the loss for a week.
     *
     * <pre>
     * uint percent, rounded up | long time of the cluster
     * </pre>
     */
    record ForcedLoss(int percent, long atMillis) {
        private static final String SETTING = "forced-loss";
        private static final Duration MENTIONED_FOR = Duration.ofDays(7);

        /** Empty if each key has an owner in the bridge of the forced view. */
        static Optional<ForcedLoss> between(Ownership before, Ownership after, long nowMillis) {
            if (!before.current().clusterId().equals(after.current().clusterId())) {
                return Optional.empty();
            }
            long lost = before.partitions()
                    .filter(partition ->
                            before.current().ring().owners(partition).stream().noneMatch(after.current()::has)
                                    && before.newest().ring().owners(partition).stream()
                                            .filter(before.synced()::contains)
                                            .noneMatch(after.current()::has))
                    .count();
            int percent = (int) Math.ceil(100.0 * lost / before.current().ring().partitions());
            return lost == 0 ? Optional.empty() : Optional.of(new ForcedLoss(percent, nowMillis));
        }

        static Optional<ForcedLoss> read(Store.Snapshot tables) {
            return tables.setting(SETTING)
                    .map(bytes -> new WireReader(ByteBuffer.wrap(bytes)))
                    .map(in -> new ForcedLoss(in.uint(), in.int64()));
        }

        void write(Store.Transaction tables) {
            tables.putSetting(
                    SETTING, new WireWriter().uint(percent).int64(atMillis).toBytes());
        }

        boolean isRecent(long nowMillis) {
            return nowMillis - atMillis < MENTIONED_FOR.toMillis();
        }

        String describe() {
            return "about " + percent
                    + "% of the keys had no surviving owner when a view was forced. No node can list the files that were lost with them. Restore them from a backup, or from the disks of the lost nodes";
        }
    }
}
