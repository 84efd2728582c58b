package io.keplerfs.micrometer.observed;

import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.admin.MetadataBackup;
import io.keplerfs.admin.NodeMaintenance;
import java.io.IOException;
import java.nio.file.Path;

/** Observes the administration of a remote client, which also maintains the node that it calls. */
final class ObservedNodeMaintenance extends ObservedClusterAdmin implements NodeMaintenance {
    private final NodeMaintenance maintenance;

    ObservedNodeMaintenance(ClusterAdmin admin, NodeMaintenance maintenance, Observer observer) {
        super(admin, observer);
        this.maintenance = maintenance;
    }

    @Override
    public ClusterKeys keys() {
        return maintenance.keys();
    }

    @Override
    public MetadataBackup backup(Path to) throws IOException {
        return observer.call("nodeMaintenance.backup", () -> maintenance.backup(to));
    }
}
