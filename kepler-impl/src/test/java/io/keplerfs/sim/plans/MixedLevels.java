package io.keplerfs.sim.plans;

import com.google.common.primitives.Bytes;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.whole.OldFormats;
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
    /** The kinds of requests that the last release knows. */
    private static final Set<Integer> OLD_KINDS = Set.of(
            1, 2, 3, 4, 5, 11, 12, 13, 15, 20, 21, 22, 23, 24, 30, 31, 32, 33, 34, 35, 36, 37, 40, 44, 45, 46, 47, 50,
            60, 70, 71, 80, 81, 82, 90, 91, 100, 101, 102, 110, 111, 112, 113, 114, 120, 121, 125);

    private final World world;
    private final Release older = OldFormats.LAST_RELEASE;
    private final Set<UUID> clusters = new LinkedHashSet<>();

    MixedLevels(World world) {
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
    }

    /**
     * A node may have gone back since it announced its release. So it can get the request for a promise, which it refuses without a
     * word. An evicted node can read a vote on the next view, which it does not store. The release of a node of another
     * cluster may be unknown, so it can be asked about a merge, and its refusal counts as no order.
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
        if (isNews(bytes, node) || !(OLD_KINDS.contains(kind) || kind == MessageKind.MERGE_ORDER.code())) {
            world.violation(
                    node.name() + " runs the old release, and gets a message of a later level, of kind " + kind);
        }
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
