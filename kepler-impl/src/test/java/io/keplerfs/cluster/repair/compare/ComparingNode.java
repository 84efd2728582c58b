package io.keplerfs.cluster.repair.compare;

import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.repair.UploadsElsewhere;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.repair.control.ChunkExplainer;
import io.keplerfs.cluster.repair.control.RepairControlServerTest;
import io.keplerfs.cluster.repair.space.GarbageCollector;
import io.keplerfs.cluster.repair.space.Handover;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Store;
import java.util.List;
import java.util.Set;

/** A node in view 5 that compares and collects, under virtual time. Its queue delivers nothing. */
public final class ComparingNode {
    public final RepairContext context;
    public final AntiEntropy antiEntropy;
    public final ChunkExplainer explainer;

    public ComparingNode(
            SimNetwork network, SimProcess loop, Store store, List<Long> members, RetentionTimes ages, long maxQueued) {

        Rpc rpc = network.attach(store.nodeId(), loop);
        Views views = RepairControlServerTest.views(loop, rpc, store, members);
        ReplicationQueue queue = new ReplicationQueue(loop, rpc, store, Set::of, Long.MAX_VALUE);
        Bandwidth bandwidth = new Bandwidth(loop, Bandwidth.LEAST);
        context = new RepairContext(
                loop,
                rpc,
                store,
                views,
                new ChunkHandoff(loop, rpc, store, queue, views, bandwidth),
                queue,
                bandwidth,
                ages,
                UploadsElsewhere::new);
        // These nodes have no registers, so they need no clock for ballots.
        Registers registers = new Registers(loop, rpc, null, views);
        antiEntropy = new AntiEntropy(context, registers, maxQueued);
        explainer = new ChunkExplainer(context, antiEntropy);
    }

    public static ComparingNode start(
            SimNetwork network, SimProcess loop, Store store, List<Long> members, RetentionTimes ages) {
        ComparingNode node = new ComparingNode(network, loop, store, members, ages, ReplicationQueue.LONG_QUEUE);
        node.antiEntropy.start();
        return node;
    }

    public void collect(long bytesPerSecond) {
        context.bandwidth().throttle(bytesPerSecond);
        Handover handover = new Handover(context, antiEntropy, context.store()::collect);
        new GarbageCollector(context, antiEntropy, handover, context.store()::collect).start();
    }
}
