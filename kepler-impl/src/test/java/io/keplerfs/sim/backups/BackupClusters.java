package io.keplerfs.sim.backups;

import static com.google.common.base.Preconditions.checkState;

import io.keplerfs.KeplerCluster;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.EncryptionKeyProvider;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import javax.crypto.SecretKey;

/**
 * Holds the clusters of one {@link BackupStory} that no fault reaches. They share the virtual time of a world.
 *
 * <p>Use it within one piece of {@link SimThreads} work. The tools may have threads of their own, so the lock of this object lets one
 * thread at a time act for that piece.
 */
final class BackupClusters implements FollowClock, SimThreads.Gate, AutoCloseable {
    private final World world;
    private final Duration skew;
    private final List<WholeNode> nodes = new ArrayList<>();

    /** @param skew how far the wall clocks are ahead of the world's */
    BackupClusters(World world, Duration skew) {
        this.world = world;
        this.skew = skew;
    }

    /** Starts nodes, and waits until they are one cluster. */
    World newCluster(int size, boolean hasKeys) {
        return newCluster(size, hasKeys, skew);
    }

    /** Starts a node whose wall clock is corrected afterwards, so that the time of its cluster stays behind. */
    World newClusterBehind(Duration lag) {
        World cluster = newCluster(1, true, skew.minus(lag));
        cluster.nodes.get(0).setSkew(skew);
        return cluster;
    }

    private World newCluster(int size, boolean hasKeys, Duration firstSkew) {
        World cluster = world.elsewhere();
        for (int i = 0; i < size; i++) {
            WholeNode node = cluster.newNode(i == 0);
            node.hasKeys = hasKeys;
            node.setSkew(firstSkew);
            node.start();
            nodes.add(node);
        }
        long deadline = after(Duration.ofMinutes(2));
        while (!cluster.nodes.stream()
                .map(WholeNode::ownership)
                .allMatch(view -> view != null
                        && view.next().isEmpty()
                        && view.allMembers().size() == size)) {
            checkState(!isDue(deadline), "the nodes found no cluster");
            pause(Duration.ofMillis(100));
        }
        return cluster;
    }

    /** Replaces the key file of each node, and lets the nodes compare their keys. */
    void setKeys(World cluster, List<SecretKey> keys) throws IOException {
        EncryptionKeyProvider file = () -> Map.of("default", keys);
        for (WholeNode node : cluster.nodes) {
            try {
                opened(WrappingKeys.class, "provider").set(keysOf(node), Optional.of(file));
            } catch (ReflectiveOperationException renamed) {
                throw new LinkageError("cannot replace the keys of a node", renamed);
            }
            keysOf(node).load();
        }
        if (cluster.nodes.size() > 1) {
            pause(Duration.ofSeconds(15));
        }
    }

    /** A simulated node starts with one fixed key or none, and does not give its keys out. */
    static WrappingKeys keysOf(WholeNode node) {
        try {
            return ((NodeContext) opened(EmbeddedCluster.class, "node").get(node.cluster())).wrappingKeys();
        } catch (ReflectiveOperationException renamed) {
            throw new LinkageError("cannot reach the keys of a node", renamed);
        }
    }

    private static Field opened(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /** A view of the first node of a world, whose blocking calls wait in virtual time. */
    KeplerCluster connect(World cluster) {
        return world.threads.carried(cluster.nodes.get(0).cluster(), new SimThreads.Carrier() {
            @Override
            public CompletableFuture<?> send(Object target, Method method, Object[] arguments) throws Exception {
                return pass(() -> world.threads.ended((CompletableFuture<?>) method.invoke(target, arguments)));
            }
        });
    }

    @Override
    public synchronized CompletableFuture<?> pass(Callable<CompletableFuture<?>> call) throws Exception {
        return call.call();
    }

    @Override
    public synchronized long nanoTime() {
        return world.loop.nowNanos();
    }

    @Override
    public long clusterMillis() {
        return wall().toEpochMilli();
    }

    @Override
    public synchronized Instant wall() {
        return Instant.ofEpochMilli(world.outside().wallMillis() + skew.toMillis());
    }

    @Override
    public synchronized void pause(Duration time) {
        world.threads.sleep(time);
    }

    @Override
    public void close() {
        nodes.forEach(WholeNode::crash);
    }
}
