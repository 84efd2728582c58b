package io.keplerfs.sim.backups;

import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.files.lookup.SalvagedVersion;
import io.keplerfs.files.lookup.SalvagedVersionReader;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.RegisterKey;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads files from the disk of a simulated node, as {@code kepler rebuild} reads them from a backup of that moment. */
final class DiskImage {
    private DiskImage() {}

    /** @param damaged the keys whose chunks the image lacks */
    static List<Iterable<SalvagedVersion>> of(
            World world, WholeNode node, String bucket, Collection<String> keys, Set<String> damaged) {
        var chunks = Map.copyOf(node.diskContent.files);
        List<Iterable<SalvagedVersion>> files = new ArrayList<>();
        for (String key : keys) {
            RegisterKey register = world.threads
                    .ended(((EmbeddedCluster) node.cluster()).registerOf(bucket, key))
                    .join();
            SalvagedVersionReader value = SalvagedVersionReader.of(
                    new RegisterKey(bucket, 0, key),
                    node.onDisk(tables -> tables.register(register).value()));
            if (!value.isDeleted()) {
                files.add(value.versions(
                        chunk -> Optional.ofNullable(damaged.contains(key) ? null : chunks.get(chunk))
                                .map(ByteBuffer::wrap),
                        world::violation));
            }
        }
        return files;
    }
}
