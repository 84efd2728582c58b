package io.keplerfs.sim.whole;

import io.keplerfs.Bucket;
import io.keplerfs.Conflict;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.SimLoop;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;

/** Founds clusters of whole simulated nodes that cannot see each other, and lets them meet. */
public final class ClustersApart {
    /** What {@link #read} returns for a file that does not exist. */
    public static final String MISSING = "missing";

    private static final Duration PATIENCE = Duration.ofHours(1);

    public final World world;
    public final SimLoop loop;
    public final List<List<WholeNode>> clusters = new ArrayList<>();
    public final List<WholeNode> nodes;

    /** @param sizes number of nodes of each cluster */
    public ClustersApart(long seed, List<Integer> sizes) {
        this(seed, sizes, Duration.ofDays(100));
    }

    public ClustersApart(long seed, List<Integer> sizes, Duration evictAfter) {
        this(seed, sizes, evictAfter, node -> Release.THIS);
    }

    /** @param releases the release with which each node begins, by its number from 0 */
    public ClustersApart(long seed, List<Integer> sizes, Duration evictAfter, IntFunction<Release> releases) {
        world = new World(seed);
        world.evictAfter = evictAfter;
        loop = world.loop;
        nodes = world.nodes;
        for (int size : sizes) {
            List<WholeNode> cluster = new ArrayList<>();
            for (int i = 0; i < size; i++) {
                cluster.add(newNode(i == 0));
            }
            clusters.add(cluster);
        }
        for (WholeNode one : nodes) {
            for (WholeNode other : nodes) {
                if (clusters.stream().noneMatch(cluster -> cluster.contains(one) && cluster.contains(other))) {
                    world.network().cut(one.id(), other.id());
                }
            }
        }
        nodes.forEach(node -> node.release = releases.apply(nodes.indexOf(node)));
        nodes.forEach(WholeNode::start);
        until(() -> clusters.stream().allMatch(ClustersApart::isOne));
        clusters.forEach(cluster -> await(cluster.get(0).cluster().createBucketAsync(World.BUCKET)));
    }

    public WholeNode newNode(boolean founds) {
        return world.newNode(founds);
    }

    public void meet() {
        world.trace().note("the clusters meet");
        world.network().heal();
    }

    /** Waits until these nodes are one cluster, and nothing is left to hand over. */
    public void awaitOne(List<WholeNode> members) {
        until(() -> isOne(members) && members.stream().allMatch(ClustersApart::isQuiet));
    }

    /** Whether all these nodes are the members of one cluster, and no others. */
    public static boolean isOne(List<WholeNode> members) {
        Set<Ownership> known = new HashSet<>();
        for (WholeNode node : members) {
            Ownership own = node.ownership();
            if (own == null || own.next().isPresent()) {
                return false;
            }
            known.add(own);
        }
        return known.size() == 1
                && known.iterator()
                        .next()
                        .allMembers()
                        .equals(new HashSet<>(
                                members.stream().map(WholeNode::id).toList()));
    }

    private static boolean isQuiet(WholeNode node) {
        return !node.isHandingOver()
                && node.onDisk(tables -> tables.queued() == 0
                        && tables.pendingWrites((String) null).isEmpty());
    }

    public void pass(Duration time) {
        loop.runUntil(() -> false, time);
    }

    /** Lets all clusters age, and gives the nodes a while to notice. */
    public void skip(Duration time) {
        nodes.forEach(node -> node.life().age(time));
        pass(Duration.ofMinutes(20));
    }

    public void until(BooleanSupplier condition) {
        long end = loop.nowNanos() + PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            if (loop.nowNanos() >= end) {
                throw new AssertionError("nothing happens any more: " + ClusterDescription.of(nodes));
            }
            pass(Duration.ofSeconds(1));
        }
    }

    public <T> T await(CompletableFuture<T> call) {
        until(call::isDone);
        return call.join();
    }

    public static Bucket files(WholeNode node) {
        return node.cluster().bucket(World.BUCKET);
    }

    public void put(WholeNode node, String key, String content) {
        await(files(node).putAsync(key, content.getBytes(StandardCharsets.UTF_8)));
    }

    /** The content of a file, or {@link #MISSING}. */
    public String read(WholeNode node, String key) {
        return await(readAsync(node, key));
    }

    public CompletableFuture<String> readAsync(WholeNode node, String key) {
        return files(node)
                .snapshotAsync(key, GetOptions.defaults())
                .thenCompose(ClustersApart::text)
                .exceptionallyCompose(failure -> CompletionFailures.unwrap(failure) instanceof NotFoundException
                        ? CompletableFuture.completedFuture(MISSING)
                        : CompletableFuture.failedFuture(failure));
    }

    /** The contents of the versions that have lost, by key. */
    public Map<String, Set<String>> conflicts(WholeNode node) {
        Map<String, Set<String>> found = new TreeMap<>();
        for (Conflict conflict : await(files(node).conflicts().listPageAsync(ListOptions.prefix("")))
                .conflicts()) {
            String key = conflict.loser().key();
            String content = await(files(node)
                    .conflicts()
                    .snapshotAsync(key, conflict.loser().version(), GetOptions.defaults())
                    .thenCompose(ClustersApart::text));
            found.computeIfAbsent(key, name -> new HashSet<>()).add(content);
        }
        return found;
    }

    private static CompletableFuture<String> text(FileSnapshot file) {
        return file.readAsync(0, (int) file.info().sizeBytes())
                .thenApply(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }
}
