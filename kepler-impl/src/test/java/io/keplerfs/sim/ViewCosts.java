package io.keplerfs.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/** Counts what views cost in a simulated cluster of any size. The nodes begin with a settled view on their disks. */
final class ViewCosts implements ViewNode.World {
    static final int VALUE_BYTES = 1000;

    /**
     * Requests of all nodes together, with the comparison that each node makes every second.
     *
     * @param millis virtual time until all nodes knew the settled view
     */
    record Cost(long offers, long offerBytes, long pulls, long pullBytes, long millis) {}

    private final SimLoop loop = new SimLoop(1);
    private final SimNetwork network = new SimNetwork(loop, SimNetwork.Weather.FINE);
    private final List<ViewNode> nodes = new ArrayList<>();
    private final List<MemberInfo> members = new ArrayList<>();
    private final Map<MessageKind, Long> requests = new EnumMap<>(MessageKind.class);
    private final Set<NodeId> settled = new HashSet<>();
    private final List<RegisterKey> keys;
    private final View first;

    /** @param files number of registers, each in a shard of its own */
    ViewCosts(int size, int files) {
        keys = IntStream.range(0, files)
                .mapToObj(shard -> new RegisterKey("photos", shard, "sunset.jpg"))
                .toList();
        // At a lower level, a node would take its store for that of an older release, and learn no view before a lift.
        first = new View(
                        new UUID(7, 7),
                        ViewSimulation.REPLICATION,
                        1,
                        IntStream.range(0, size)
                                .mapToObj(ViewCosts::info)
                                .map(ViewMember::of)
                                .toList())
                .at(FormatLevel.NEWEST);
        WireWriter out = new WireWriter();
        first.write(out);
        byte[] ownership =
                out.bool(false).list(List.<NodeId>of(), WireWriter::node).toBytes();
        IntStream.range(0, size).forEach(number -> add(ownership));
        run(Duration.ofMillis(10));
        nodes.forEach(ViewNode::start);
        run(Duration.ofMillis(100));
        keys.forEach(key -> nodes.get(0)
                .registers()
                .change(
                        key,
                        new VersionId(new UUID(9, key.shard())),
                        false,
                        ChangeFunction.overwriteWith(new byte[VALUE_BYTES]),
                        false,
                        Duration.ofSeconds(5)));
        run(Duration.ofMillis(100));
        network.courier((from, to, kind) -> {
            requests.merge(kind, 1L, Long::sum);
            return 0;
        });
    }

    private static MemberInfo info(int number) {
        NodeAddress address = new NodeAddress("10.0." + number / 250 + "." + number % 250, 8080, 7946, 7947);
        return new MemberInfo(ViewScript.id(number), "node-" + number, "", 1, address, 1, MemberState.ALIVE);
    }

    private ViewNode add(byte[] ownership) {
        MemberInfo info = info(nodes.size());
        SimStore store = new SimStore(loop, info.id(), 5_000_000, Set.of(), row -> {});
        store.write(tables -> {
            tables.putSetting(
                    "cluster", new WireWriter().uuid(first.clusterId()).toBytes());
            tables.putSetting("ownership", ownership);
            return true;
        });
        members.add(info);
        nodes.add(new ViewNode(this, info, 0, false, store));
        return last();
    }

    private ViewNode last() {
        return nodes.get(nodes.size() - 1);
    }

    Cost idleSecond() {
        return measure(() -> run(Duration.ofSeconds(1)));
    }

    Cost join() {
        ViewNode joining = add(new byte[0]);
        run(Duration.ofMillis(10));
        joining.start();
        return change(nodes.size());
    }

    Cost evict() {
        last().crash();
        members.set(nodes.size() - 1, last().info().withState(MemberState.DEAD));
        nodes.get(1).viewAdmin().evict(last().id());
        return change(nodes.size() - 1);
    }

    /** Counts until the drained node owns nothing. */
    Cost drain() {
        nodes.get(1).viewAdmin().drain(last().id());
        return change(nodes.size());
    }

    /** Counts from the proposal until so many nodes know that the view is settled. */
    private Cost change(int alive) {
        assertThat(loop.runUntil(() -> requests.containsKey(MessageKind.PREPARE), Duration.ofSeconds(20)))
                .isTrue();
        return measure(() -> assertThat(loop.runUntil(() -> settled.size() == alive, Duration.ofSeconds(20)))
                .isTrue());
    }

    private Cost measure(Runnable work) {
        requests.clear();
        long began = loop.nowNanos();
        long offerBytes = network.bytes(MessageKind.VIEW_OFFER);
        work.run();
        return new Cost(
                requests.getOrDefault(MessageKind.VIEW_OFFER, 0L),
                network.bytes(MessageKind.VIEW_OFFER) - offerBytes,
                requests.getOrDefault(MessageKind.SYNC_PULL, 0L),
                network.bytes(MessageKind.SYNC_PULL) + network.bytes(MessageKind.SYNC_VALUES),
                (loop.nowNanos() - began) / 1_000_000);
    }

    long movedPartitions() {
        return IntStream.range(0, first.ring().partitions())
                .filter(this::hasMoved)
                .count();
    }

    long movedFiles() {
        return keys.stream()
                .filter(key -> hasMoved(first.ring().partitionOf(key.bucket(), key.shard())))
                .count();
    }

    private boolean hasMoved(int partition) {
        return !first.ring()
                .owners(partition)
                .containsAll(nodes.get(0).ownership().newest().ring().owners(partition));
    }

    private void run(Duration time) {
        loop.runUntil(() -> false, time);
    }

    @Override
    public SimLoop loop() {
        return loop;
    }

    @Override
    public SimNetwork network() {
        return network;
    }

    @Override
    public ViewNode.ViewBug bug() {
        return ViewNode.ViewBug.NONE;
    }

    @Override
    public Duration evictAfter() {
        return Duration.ofDays(1);
    }

    @Override
    public List<MemberInfo> membersAsSeenBy(ViewNode node) {
        return members;
    }

    @Override
    public void knows(ViewNode node, Ownership ownership) {
        if (ownership.current().epoch() > first.epoch()) {
            settled.add(node.id());
        }
    }

    @Override
    public boolean isOpen() {
        return true;
    }
}
