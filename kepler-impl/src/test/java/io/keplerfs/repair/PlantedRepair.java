package io.keplerfs.repair;

import io.keplerfs.register.Registers;
import io.keplerfs.replication.ReplicationQueue;
import java.util.function.Supplier;

/** Plants a mistake, which it finds by name, for tests of whole nodes. */
public final class PlantedRepair {
    private PlantedRepair() {}

    /** The collector and the handover that rely on it make the mistake too. */
    public static AntiEntropy antiEntropy(
            RepairContext node,
            Registers registers,
            Supplier<UploadNeedCheck> needCheck,
            RetentionTimes retention,
            String bug) {
        return new AntiEntropy(
                node, registers, needCheck, retention, ReplicationQueue.LONG_QUEUE, PlantedRepairBug.valueOf(bug));
    }
}
