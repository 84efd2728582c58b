package io.keplerfs.repair;

import io.keplerfs.register.Registers;
import io.keplerfs.replication.ReplicationQueue;

/** Plants a mistake, which it finds by name, for tests of whole nodes. */
public final class PlantedRepair {
    private PlantedRepair() {}

    /** The collector and the handover that rely on it make the mistake too. */
    public static AntiEntropy antiEntropy(RepairContext node, Registers registers, String bug) {

        return new AntiEntropy(node, registers, ReplicationQueue.LONG_QUEUE, PlantedRepairBug.valueOf(bug));
    }
}
