package io.keplerfs.repair;

import io.keplerfs.register.Registers;
import io.keplerfs.replication.Bandwidth;
import io.keplerfs.replication.ChunkHandoff;
import io.keplerfs.replication.ReplicationQueue;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Store;
import io.keplerfs.view.Views;
import java.util.List;
import java.util.Set;

/** A node in view 5 that compares and collects, under virtual time. Its queue delivers nothing. */
final class ComparingNode {
    final RepairContext context;
    final AntiEntropy antiEntropy;
    final ChunkExplainer explainer;

    ComparingNode(
            SimNetwork network, SimProcess loop, Store store, List<Long> members, RetentionTimes ages, long maxQueued) {

        Rpc rpc = network.attach(store.nodeId(), loop);
        Views views = RepairControlServerTest.views(loop, rpc, store, members);
        ReplicationQueue queue = new ReplicationQueue(loop, rpc, store, Set::of);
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

    static ComparingNode start(
            SimNetwork network, SimProcess loop, Store store, List<Long> members, RetentionTimes ages) {
        ComparingNode node = new ComparingNode(network, loop, store, members, ages, ReplicationQueue.LONG_QUEUE);
        node.antiEntropy.start();
        return node;
    }

    void collect(long bytesPerSecond) {
        context.bandwidth().throttle(bytesPerSecond);
        Handover handover = new Handover(context, antiEntropy);
        new GarbageCollector(context, antiEntropy, handover).start();
    }
}
