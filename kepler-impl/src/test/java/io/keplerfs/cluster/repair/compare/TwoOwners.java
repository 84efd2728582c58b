package io.keplerfs.cluster.repair.compare;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Thresholds;
import io.keplerfs.cluster.register.OwnersInProcess;
import io.keplerfs.cluster.repair.UploadsElsewhere;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeAddress;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Connects two owners of every partition in one process. Their stores and messages are real, the network is not. */
final class TwoOwners implements AutoCloseable {
    private final Ownership ownership;
    private final OwnersInProcess owners;

    TwoOwners(Store a, Store b) {
        List<ViewMember> members = List.of(member(a, 1), member(b, 2));
        ownership = new Ownership(new View(new UUID(0, 7), 2, 1, members), Optional.empty(), Set.of());
        owners = new OwnersInProcess(List.of(a.nodeId(), b.nodeId()), List.of(a, b), ownership.stage());
        for (Store store : List.of(a, b)) {
            owners.rpc(store.nodeId())
                    .answer(
                            MessageKind.COMPARE,
                            new DigestServer(
                                    store,
                                    owners.gate(),
                                    references(store),
                                    () -> 1,
                                    references(store).node().queue().pace(),
                                    Thresholds.PRODUCTION));
        }
    }

    private static ViewMember member(Store store, int number) {
        return new ViewMember(store.nodeId(), "n" + number, new NodeAddress("h", 0, 1, number), "", 1, false, 1);
    }

    /** Compares all partitions of one owner with the other. */
    DigestComparison compare(Store mine, Store theirs, DigestComparison.Topic topic) {
        DigestComparison comparison = new DigestComparison(
                context(mine),
                client(mine, theirs, ownership.stage()),
                new RegisterRepair(owners.newLoop(), mine, owners.registers(mine.nodeId()), owners.gate()),
                references(mine),
                topic,
                () -> true);
        BitSet all = new BitSet();
        all.set(0, DigestCell.PARTITIONS);
        comparison.run(all).join();
        return comparison;
    }

    private RepairContext context(Store store) {
        Loop loop = owners.newLoop();
        Rpc port = owners.rpc(store.nodeId());
        Views views = new Views(loop, port, store, Release.THIS, true);
        ReplicationQueue queue = new ReplicationQueue(loop, port, store, Set::of, Long.MAX_VALUE);
        Bandwidth bandwidth = new Bandwidth(loop, Bandwidth.MOST);
        return new RepairContext(
                loop,
                port,
                store,
                views,
                new ChunkHandoff(loop, port, store, queue, views, bandwidth),
                queue,
                bandwidth,
                RetentionTimes.of(Duration.ofHours(1), Duration.ofDays(1)),
                UploadsElsewhere::new);
    }

    private ReferenceRepair references(Store store) {
        return new ReferenceRepair(context(store), chunk -> Optional.empty(), () -> false, ReplicationQueue.LONG_QUEUE);
    }

    DigestClient client(Store mine, Store theirs, long stage) {
        return new DigestClient(owners.rpc(mine.nodeId()), theirs.nodeId(), stage);
    }

    @Override
    public void close() {
        owners.close();
    }
}
