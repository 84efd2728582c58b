package io.keplerfs.view;

import io.keplerfs.loop.Loop;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.Store;

/** Makes views with a planted bug, for the simulation. The bug is the name of a {@link PlantedViewBug}. */
public final class PlantedViews {
    private PlantedViews() {}

    public static Views views(Loop loop, Rpc rpc, Store store, String plantedBug) {
        return new Views(loop, rpc, store, PlantedViewBug.valueOf(plantedBug));
    }
}
