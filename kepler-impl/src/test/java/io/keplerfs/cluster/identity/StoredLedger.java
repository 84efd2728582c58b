package io.keplerfs.cluster.identity;

import io.keplerfs.backend.memory.DiskTables;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.cluster.run.Run;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Optional;

/** Shows simulations what a disk knows of the runs of another node. */
public final class StoredLedger {
    private StoredLedger() {}

    /** Replaces the durable ledger of a disk by that of another one. */
    public static void copy(DiskTables from, DiskTables to) {
        byte[] ledger = from.read(tables -> tables.setting("ledger")).orElseThrow();
        DiskTables.Changes changes = new DiskTables.Changes(0);
        to.change(
                tables -> {
                    tables.putSetting("ledger", ledger);
                    return true;
                },
                changes);
        to.persist(changes);
    }

    /** Whether the witness has stored a mark of the node that the copy of its disk lacks. */
    public static boolean knowsMore(Store.Snapshot witness, NodeId node, Store.Snapshot copy) {
        Optional<Run.Mark> copied = copy.setting("run").map(WireReader::new).map(Run.Mark::read);
        return copied.isPresent()
                && witness.setting("ledger")
                        .map(WireReader::new)
                        .flatMap(in -> {
                            in.uuid();
                            return RunLedger.read(in).find(node);
                        })
                        .filter(known -> known.latest().number() >= copied.get().number()
                                && !known.latest().isReachedBy(List.of(copied.get())))
                        .isPresent();
    }
}
