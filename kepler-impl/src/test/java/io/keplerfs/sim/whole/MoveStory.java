package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.NodeHealth;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.base.async.Futures;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** One cluster of whole nodes on {@link TroubledStore}s, its files, and its operator. Nodes are named by their number from 0. */
public final class MoveStory {
    public final ClustersApart world;
    private final List<TroubledStore> stores = new ArrayList<>();
    private final Map<String, String> files = new TreeMap<>();

    public MoveStory(int size) {
        this(1, size);
    }

    public MoveStory(long seed, int size) {
        world = new ClustersApart(seed, List.of(size));
        for (WholeNode node : world.nodes) {
            node.crash();
            // No scrub finds damage before a move does.
            node.retention = RetentionTimes.of(Duration.ofHours(1), Duration.ofDays(1));
            stores.add(TroubledStore.start(world, node));
        }
        world.pass(Duration.ofSeconds(10));
    }

    public WholeNode node(int number) {
        return world.nodes.get(number);
    }

    public TroubledStore store(int number) {
        return stores.get(number);
    }

    /** Starts one more node, and returns its store before the others have heard of it. */
    public TroubledStore add() {
        return add(world.newNode(false));
    }

    public TroubledStore add(WholeNode node) {
        stores.add(TroubledStore.start(world, node));
        return stores.get(stores.size() - 1);
    }

    public void restart(int number) {
        node(number).crash();
        stores.set(number, TroubledStore.start(world, node(number)));
    }

    public void put(int through, String key, String content) {
        world.put(node(through), key, content);
        files.put(key, content);
    }

    public void putSmallFiles(int count) {
        List<String> keys =
                IntStream.range(0, count).mapToObj(i -> "small " + i).toList();
        keys.forEach(key -> files.put(key, key.repeat(6)));
        world.await(Futures.all(
                keys,
                key -> ClustersApart.files(node(0)).putAsync(key, key.repeat(6).getBytes(StandardCharsets.UTF_8))));
        world.pass(Duration.ofSeconds(5));
    }

    public void assertReadable(int through) {
        Map<String, CompletableFuture<String>> reads = new TreeMap<>();
        files.keySet().forEach(key -> reads.put(key, world.readAsync(node(through), key)));
        reads.forEach((key, read) ->
                assertThat(world.await(read.exceptionally(Throwable::toString))).isEqualTo(files.get(key)));
    }

    public ClusterViews views(int through) {
        return ClusterAdmin.of(node(through).cluster()).views();
    }

    public ViewStatus status(int through) {
        return world.await(views(through).statusAsync());
    }

    public NodeHealth health(int of) {
        return world.await(node(of).cluster().statusAsync()).health();
    }

    public void shrinkTo(int... kept) {
        world.await(views(0).drainAllButAsync(
                        IntStream.of(kept).mapToObj(number -> node(number).id()).toList()));
    }

    /** Waits until node 0 has a settled view with so many owners and members. */
    public void awaitSettled(int owners, int members) {
        within(Duration.ofMinutes(3), () -> {
            var known = node(0).ownership();
            return known != null
                    && known.next().isEmpty()
                    && known.current().owners().size() == owners
                    && known.current().members().size() == members;
        });
    }

    public void within(Duration limit, BooleanSupplier condition) {
        assertThat(world.loop.runUntil(condition, limit))
                .as(() -> "after " + limit + ": " + ClusterDescription.of(world.nodes))
                .isTrue();
    }
}
