package io.keplerfs.register;

import io.keplerfs.loop.Loop;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.Store;
import java.time.Duration;

/** Makes registers with a planted bug, for the simulation. */
public final class PlantedRegisters {
    private PlantedRegisters() {}

    /** @param plantedBug name of a {@link PlantedRegisterBug} */
    public static TombstoneRemovalRpc tombstones(
            Loop loop, Rpc rpc, Store store, OwnerLookup ownerLookup, OwnershipStageGate gate, String plantedBug) {
        return new TombstoneRemovalRpc(
                loop, rpc, store, ownerLookup, gate, Duration.ZERO, PlantedRegisterBug.valueOf(plantedBug));
    }

    /** @param plantedBug name of a {@link PlantedRegisterBug} */
    public static Registers open(
            Loop loop, Rpc rpc, HybridClock clock, OwnerLookup ownerLookup, Duration roundTimeout, String plantedBug) {
        return new Registers(loop, rpc, clock, ownerLookup, roundTimeout, PlantedRegisterBug.valueOf(plantedBug));
    }
}
