package io.keplerfs.cli.processes;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;

/** Three processes with S3 ports, and an access key that has no right but to create buckets. */
record S3Daemons(Daemons daemons, AccessKeys.Created key) implements AutoCloseable {
    static S3Daemons start(Path home) throws IOException {
        return start(Daemons.prepare(home, 3, Map.of()));
    }

    /** Starts nodes that are prepared. */
    static S3Daemons start(Daemons daemons) throws IOException {
        try {
            for (Daemon daemon : daemons.all()) {
                daemon.with("S3_PORT", Integer.toString(FreePorts.next()));
            }
            daemons.startAll();
            return new S3Daemons(daemons, createKey(daemons.a()));
        } catch (IOException | RuntimeException | AssertionError failure) {
            daemons.close();
            throw failure;
        }
    }

    private static AccessKeys.Created createKey(Daemon daemon) throws IOException {
        Rights rights = Rights.NONE.with(Right.BUCKETS, Rights.EVERY_BUCKET);
        try (KeplerCluster cluster = daemon.connect()) {
            return ClusterAdmin.of(cluster)
                    .accessKeys()
                    .create(AccessKeyOptions.named("clients").withRights(rights));
        }
    }

    S3Endpoint endpoint(Daemon daemon) {
        return new S3Endpoint(URI.create(daemon.url("S3_PORT")), key.key().id(), key.secret());
    }

    @Override
    public void close() {
        daemons.close();
    }
}
