package io.keplerfs.sim.whole;

import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Injects the faults of a {@link MembersSimulation} around its orders. They end by themselves, and damage only what another owner
 * has, so that every loss is a bug.
 */
final class MemberFaults {
    private static final long MOST_SKEW_MILLIS = Duration.ofDays(3_650).toMillis();

    private final MembersSimulation world;
    private final Map<WholeNode, Long> sizesOfSmallDisks = new HashMap<>();
    private final Set<String> damagedFiles = new HashSet<>();
    private long calmFromNanos;

    /** Set while an order needs a calm cluster, as when it takes a node away. */
    boolean areSuspended;

    MemberFaults(MembersSimulation world) {
        this.world = world;
    }

    /** Pauses a coordinator now, and lets other faults begin within the next seconds. */
    void disturb() {
        if (!world.oneIn(4)) {
            pauseCoordinator();
        }
        for (int left = world.random.nextInt(3); left > 0; left--) {
            lasting(world.upTo(3_000), this::injectOne);
        }
        world.client.burst();
    }

    private void injectOne() {
        WholeNode node = world.someNode();
        switch (world.random.nextInt(6)) {
            case 0, 4 -> crash(node);
            case 1 -> pause(node, world.upTo(4_000));
            case 2 -> cut(node, world.someNode(), world.upTo(5_000));
            case 3 -> slowDown(node);
            default -> jumpClock();
        }
    }

    /** Pauses a node in the middle of some calls, often until the order has ended. */
    void pauseCoordinator() {
        List<WholeNode> withoutData = world.running(node -> !node.ownsData);
        WholeNode node = withoutData.isEmpty() || world.oneIn(3) ? world.someNode() : world.anyOf(withoutData);
        for (int left = 4; left > 0; left--) {
            world.loop.after(world.upTo(6), () -> world.client.write(node));
        }
        world.loop.after(world.upTo(2).plusMillis(4), () -> world.client.get(node, world.anyOf(world.ledger.names())));
        world.pass(Duration.ofMillis(6));
        world.count(node.ownsData ? "paused coordinator with data" : "paused coordinator without data");
        pause(node, world.upTo(10_000).plusSeconds(3));
    }

    void pause(WholeNode node, Duration time) {
        if (!node.isPaused()) {
            world.note("pause", node.name() + " for " + time.toMillis() + " ms");
            node.life().pause(time);
            lasting(time, () -> {});
        }
    }

    /** A node that has left is not restarted, because that asks the cluster to take it back. */
    private void crash(WholeNode node) {
        Ownership known = node.ownership();
        if (known == null || known.newest().departed().contains(node.id())) {
            return;
        }
        if (node.ownsData) {
            world.note("crash", node.name());
            world.crash(node);
            lasting(world.upTo(3_000), node::start);
        } else {
            world.wipe(node);
            world.startNode(next -> next.ownsData = false);
        }
    }

    void cut(WholeNode from, WholeNode to, Duration time) {
        if (from != to) {
            world.note("cut", from.name() + " > " + to.name() + " for " + time.toMillis() + " ms");
            world.machines.world.network().cut(from.id(), to.id());
            lasting(time, () -> world.machines.world.network().mend(from.id(), to.id()));
        }
    }

    private void slowDown(WholeNode node) {
        world.note("slow", node.name());
        world.machines.world.network().slow(node.id(), world.random.nextDouble(50, 1_500));
        lasting(world.upTo(5_000), () -> world.machines.world.network().slow(node.id(), 0));
    }

    /**
     * Sets a wall clock wrong by up to ten years, and now and then all of them. The node writes under that clock, and the rules of expiry
     * are applied before and after it is right again.
     */
    void jumpClock() {
        WholeNode node = world.someNode();
        List<WholeNode> wrong = world.oneIn(4) ? world.nodes(any -> true) : List.of(node);
        Duration ahead = Duration.ofMillis(world.random.nextLong(-MOST_SKEW_MILLIS, MOST_SKEW_MILLIS));
        world.note("clock jump", MembersSimulation.names(wrong) + " by " + ahead.toDays() + " days");
        wrong.forEach(each -> each.setSkew(ahead));
        world.client.write(node);
        world.client.putInParts(node);
        world.buckets.expire(node);
        lasting(world.upTo(3_000), () -> {
            wrong.forEach(each -> each.setSkew(Duration.ZERO));
            world.buckets.expire(world.someNode());
        });
    }

    private void lasting(Duration time, Runnable end) {
        calmFromNanos = Math.max(calmFromNanos, world.loop.nowNanos() + time.toNanos());
        world.loop.after(time, end);
    }

    boolean isCalmSince(long nanos) {
        return calmFromNanos < nanos;
    }

    void awaitCalm() {
        world.require(
                () -> isCalmSince(world.loop.nowNanos())
                        && world.running(node -> node.ownsData).equals(world.nodes(node -> node.ownsData)),
                Duration.ofMinutes(5),
                "a node does not start");
    }

    /** In every other case, damages a few chunks and small files on one of these nodes. All their owners had a good replica. */
    void flipBits(List<WholeNode> nodes) {
        Optional<View> settled =
                world.ownership().filter(known -> known.next().isEmpty()).map(Ownership::current);
        WholeNode node = world.anyOf(nodes);
        if (settled.isEmpty() || !node.isServing() || world.oneIn(2)) {
            return;
        }
        Ring ring = settled.get().ring();
        node.diskContent.files.keySet().stream()
                .filter(id -> allHave(ring.owners(ring.partitionOf(id)), owner -> owner.diskContent.hasGood(id)))
                .limit(world.random.nextInt(4))
                .toList()
                .forEach(id -> {
                    world.note("flipped chunk", id + " on " + node.name());
                    node.diskContent.rot(id, world.random.nextInt(8 * WholeNode.CHUNK));
                });
        node.onDisk(tables -> tables.registersAfter(null, Integer.MAX_VALUE)).stream()
                .filter(row -> LedgerClient.isWrittenOnce(row.key()) && row.live())
                .filter(row -> !damagedFiles.contains(row.key().key()))
                .filter(row -> allHave(
                        ring.owners(
                                ring.partitionOf(row.key().bucket(), row.key().shard())),
                        owner -> has(owner, row)))
                .limit(world.random.nextInt(3))
                .toList()
                .forEach(row -> {
                    world.note("flipped register", row.key().key() + " on " + node.name());
                    damagedFiles.add(row.key().key());
                    world.storeOf(node).damage(row.key().key());
                });
    }

    private boolean allHave(List<NodeId> owners, Predicate<WholeNode> has) {
        return owners.size() > 1
                && world.nodes(has.and(node -> owners.contains(node.id()))).size() == owners.size();
    }

    private static boolean has(WholeNode node, RegisterRow row) {
        return node.onDisk(tables -> tables.register(row.key())).accepted().equals(row.accepted());
    }

    /** Whether a replica is still damaged, so that the loss of a disk would be one fault too many. */
    boolean hasDamage() {
        return world.nodes(node -> node.ownsData).stream()
                .anyMatch(node -> world.storeOf(node).isDamaged()
                        || node.diskContent.files.entrySet().stream()
                                .anyMatch(file -> !ChunkId.of(ByteBuffer.wrap(file.getValue()))
                                        .equals(file.getKey())));
    }

    /** Leaves room for a few more replicas, or mostly for none. */
    void shrinkDisk(WholeNode node) {
        if (node.isServing()) {
            world.note("small disk", node.name());
            TroubledStore store = world.storeOf(node);
            Store.Usage usage = store.usage();
            long room = world.oneIn(3) ? world.random.nextInt(2 * WholeNode.CHUNK) : -1 - world.random.nextInt(100);
            long needed = Math.max(1, usage.usedBytes() + TroubledStore.BYTE * room);
            sizesOfSmallDisks.putIfAbsent(node, store.totalBytes);
            store.totalBytes = needed + Store.Usage.reserveBytes(needed);
        }
    }

    boolean hasSmallDisk() {
        return !sizesOfSmallDisks.isEmpty();
    }

    void enlargeDisks() {
        sizesOfSmallDisks.forEach((node, bytes) -> world.storeOf(node).totalBytes = bytes);
        sizesOfSmallDisks.clear();
    }
}
