package io.keplerfs.sim.plans;

import com.google.common.primitives.Bytes;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.run.Run;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.Release;
import io.keplerfs.cluster.view.View;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.SmallFiles;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** Checks that nothing of a later format level reaches a node of an older release, or a disk that such a release can open. */
final class MixedLevels {
    /** The kinds of requests of release eb7be69e. */
    private static final Set<Integer> OLD_KINDS =
            Set.of(1, 2, 3, 4, 5, 11, 12, 13, 15, 20, 21, 22, 23, 24, 30, 31, 32, 33, 34, 35, 36, 37, 40, 44, 45, 46);

    /** The kinds of requests that release ded580ac adds. */
    private static final Set<Integer> KINDS_OF_LEVEL_TWO = Set.of(50, 60, 70, 71);

    /** The kinds of requests that release 9536aa84 adds. */
    private static final Set<Integer> KINDS_OF_LEVEL_THREE = Set.of(80, 81, 82);

    /** The kinds of requests that release c786ab62 adds. */
    private static final Set<Integer> KINDS_OF_LEVEL_FOUR = Set.of(90, 91);

    /** The kinds of requests that format level 5 adds. */
    private static final Set<Integer> KINDS_OF_LEVEL_FIVE = Set.of(110, 111, 112);

    /** The requests that no level announces. Their sender takes the refusal of an old node as "unknown", and changes nothing then. */
    private static final Set<Integer> MAY_BE_REFUSED = Set.of(
            MessageKind.LEVEL_PROMISE.code(),
            MessageKind.SURVEY.code(),
            MessageKind.SOLE_HOLDERS.code(),
            MessageKind.GIVE_WAY.code(),
            MessageKind.STOPPING.code(),
            MessageKind.LAST_WRITES.code(),
            MessageKind.FORCE_VIEW.code(),
            MessageKind.ID_SPENT.code(),
            MessageKind.RECALL.code(),
            MessageKind.PENDING_DELETE.code());

    private final World world;
    private final Release older;
    private final Set<UUID> clusters = new LinkedHashSet<>();

    MixedLevels(World world, Release older) {
        this.older = older;
        this.world = world;
        world.network().watcher = this::checkMessage;
    }

    private boolean isOld(WholeNode node) {
        return node.release.equals(older);
    }

    void check() {
        world.nodes.forEach(node -> Simulation.clusterOf(node).ifPresent(clusters::add));
        List<View> risen = world.nodes(any -> any.ownsData).stream()
                .flatMap(node -> Stream.ofNullable(node.ownership()))
                .map(Ownership::newest)
                .filter(view -> !older.knows(view.level().number()))
                .toList();
        for (WholeNode node : world.nodes(any -> any.ownsData)) {
            if (isOld(node) && risen.stream().anyMatch(view -> view.has(node.id()))) {
                world.violation(node.name() + " runs the old release, and is a member at a later level");
            }
            if (isOld(node) || older.knows(node.diskContent.formatLevel)) {
                checkDisk(node);
            }
        }
    }

    private void checkDisk(WholeNode node) {
        Stream<byte[]> settings = node
                .onDisk(tables -> Stream.of("ownership", "references", "former clusters")
                        .flatMap(name -> tables.setting(name).stream())
                        .toList())
                .stream();
        Stream<byte[]> votes = node.onDisk(tables -> tables.registersAfter(null, Integer.MAX_VALUE)).stream()
                .filter(row -> row.key().bucket().equals(OwnerLookup.VIEW_BUCKET))
                .map(RegisterRow::value);
        if (node.isServing() && Stream.concat(settings, votes).anyMatch(bytes -> isNews(bytes, node))) {
            world.violation(
                    "the old release can open the disk of " + node.name() + ", which has a view of a later level");
        }
        if (!older.knows(FormatLevel.THREE.number())
                && node.onDisk(tables -> tables.registersAfter(null, Integer.MAX_VALUE)).stream()
                        .anyMatch(MixedLevels::isCompressed)) {
            world.violation("the old release can open the disk of " + node.name() + ", which has a compressed file");
        }
        if (node.onDisk(tables -> tables.registersAfter(null, Integer.MAX_VALUE)).stream()
                .anyMatch(MixedLevels::hasInlineTail)) {
            world.violation("the old release can open the disk of " + node.name() + ", which has an inline tail");
        }
    }

    private static boolean hasInlineTail(RegisterRow row) {
        return BucketRecord.holdsManifest(row.key())
                && StoredVersion.newest(RegisterValue.decode(row.value()))
                        .filter(version -> !version.manifest().tail().isEmpty())
                        .isPresent();
    }

    private static boolean isCompressed(RegisterRow row) {
        return BucketRecord.holdsManifest(row.key())
                && StoredVersion.newest(RegisterValue.decode(row.value()))
                        .filter(version -> SmallFiles.isCompressed(version.manifest()))
                        .isPresent();
    }

    /**
     * A node may have gone back since it announced its release. So it can get the request for a promise, which it refuses without a
     * word. An evicted node can read a vote on the next view, which it does not store.
     */
    private void checkMessage(NodeId to, int kind, boolean isAnswer, Message message) {
        WholeNode node = world.nodes.stream()
                .filter(one -> one.id().equals(to))
                .findFirst()
                .orElse(null);
        // The machine of a twin has no node of the cluster.
        if (node == null || !isOld(node) || (isAnswer && kind == MessageKind.PREPARE.code())) {
            return;
        }
        ByteBuffer head = message.head().duplicate();
        byte[] bytes = new byte[head.remaining()];
        head.get(bytes);
        boolean isNewQuery = kind == MessageKind.QUERY.code() && !isAnswer && asksForSummary(new WireReader(bytes));
        boolean knowsLevelTwo = older.knows(FormatLevel.TWO.number());
        boolean knowsLevelFive = older.knows(FormatLevel.FIVE.number());
        boolean knowsKind = OLD_KINDS.contains(kind)
                || (knowsLevelTwo && KINDS_OF_LEVEL_TWO.contains(kind))
                || (older.knows(FormatLevel.THREE.number()) && KINDS_OF_LEVEL_THREE.contains(kind))
                || (older.knows(FormatLevel.FOUR.number()) && KINDS_OF_LEVEL_FOUR.contains(kind))
                || (knowsLevelFive && KINDS_OF_LEVEL_FIVE.contains(kind));
        boolean isNewScan = kind == MessageKind.STAMPED.code() && !isAnswer && hasPrefixes(new WireReader(bytes));
        // A node that the level keeps out still gossips, and its refusal counts as silence.
        knowsKind |= kind == MessageKind.FIRST_KEYS.code() && isOutside(node);
        if ((isNewQuery && !knowsLevelTwo)
                || (isNewScan && !knowsLevelFive)
                || isNews(bytes, node)
                || (!knowsKind && !MAY_BE_REFUSED.contains(kind))) {
            world.violation(
                    node.name() + " runs the old release, and gets a message of a later level, of kind " + kind);
        }
    }

    /** The level does not wait for an owner that has yet to join, and keeps it out afterwards. */
    private static boolean isOutside(WholeNode node) {
        return node.ownership() == null
                || (node.ownsData && !node.ownership().allMembers().contains(node.id()));
    }

    private static boolean hasPrefixes(WireReader scan) {
        scan.u8();
        scan.int64();
        scan.text();
        scan.int64();
        if (scan.remaining() > 0) {
            scan.list(Run.Mark::read);
        }
        return scan.remaining() > Long.BYTES;
    }

    private static boolean asksForSummary(WireReader query) {
        query.u8();
        query.int64();
        query.register();
        query.bool();
        return query.remaining() > 0;
    }

    /** Whether the bytes have a view of a later level. A proposal that the node knows to have lost is never read, and does not count. */
    private boolean isNews(byte[] bytes, WholeNode node) {
        return clusters.stream().anyMatch(cluster -> isNews(bytes, node, cluster));
    }

    private static boolean isNews(byte[] bytes, WholeNode node, UUID clusterId) {
        int at = Bytes.indexOf(
                bytes,
                new WireWriter()
                        .uuid(clusterId)
                        .uint(0)
                        .uint(FormatLevel.NEWEST.number())
                        .uint(World.REPLICATION)
                        .toBytes());
        if (at < 0) {
            return false;
        }
        View view = View.fromBytes(Arrays.copyOfRange(bytes, at, bytes.length));
        Ownership known = node.ownership();
        return known == null
                || known.newest().epoch() < view.epoch()
                || known.newest().level() == view.level();
    }
}
