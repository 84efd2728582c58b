package io.keplerfs.node.salvage;

import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.Salvage;
import io.keplerfs.files.lookup.SalvagedVersion;
import java.io.IOException;
import java.time.InstantSource;
import java.util.function.Consumer;

/** Runs the part of {@code kepler rebuild} that writes, with versions that a test has read from a simulated disk. */
public final class SimulatedSalvage {
    private SimulatedSalvage() {}

    public static void restore(
            BucketInfo bucket,
            Iterable<Iterable<SalvagedVersion>> files,
            KeplerCluster into,
            boolean appliesSettings,
            InstantSource clock,
            Consumer<Salvage.Result> listener,
            Consumer<String> losses)
            throws IOException {
        new BucketRestore(
                        into,
                        bucket.name(),
                        bucket.settings(),
                        true,
                        appliesSettings,
                        false,
                        Replacement.NEVER,
                        file -> false,
                        clock,
                        listener,
                        losses)
                .run(files);
    }
}
