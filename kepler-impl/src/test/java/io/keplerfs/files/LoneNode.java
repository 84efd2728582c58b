package io.keplerfs.files;

import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.cluster.replication.ChunkWriter;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.TestCalls;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/** Makes the file services of a node that has joined no cluster, under virtual time. It can use its own disk only. */
public final class LoneNode {
    private LoneNode() {}

    public static FileServices services(SimLoop world, Store store) {
        SimProcess loop = new SimProcess(world, 0).founding();
        Rpc rpc = new SimNetwork(world, SimNetwork.Weather.FINE).attach(store.nodeId(), loop);
        CompletableFuture<HybridClock> clock = HybridClock.open(loop, store, store.nodeId());
        world.runUntil(clock::isDone, Duration.ofSeconds(1));
        Views views = new Views(loop, rpc, store, Release.THIS, true);
        ReplicationQueue queue = new ReplicationQueue(loop, rpc, store, Set::of, Long.MAX_VALUE);
        Bandwidth bandwidth = new Bandwidth(loop, Bandwidth.MOST);
        NodeContext node = new NodeContext(
                loop,
                rpc,
                store,
                views,
                new Registers(loop, rpc, clock.join(), views),
                new ChunkWriter(loop, rpc, bandwidth),
                new ChunkHandoff(loop, rpc, store, queue, views, bandwidth),
                queue,
                new NodeContext.Workers(loop::execute, loop::execute, loop::execute),
                new NodeContext.Limits(
                        10,
                        10,
                        10,
                        OptionalInt.empty(),
                        TestCalls.budget(VirtualCluster.CHUNK, 1),
                        VirtualCluster.DAY,
                        VirtualCluster.DAY,
                        VirtualCluster.DAY,
                        VirtualCluster.WEEK),
                new WrappingKeys(Optional.empty(), new SplittableRandom(1)));
        return new FileServices(node, clock.join(), event -> {}, Set::of);
    }
}
