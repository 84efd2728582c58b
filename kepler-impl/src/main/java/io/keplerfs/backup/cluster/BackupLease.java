package io.keplerfs.backup.cluster;

import io.keplerfs.base.wire.Codec;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * Tells an empty cluster that the owner of a backup still runs, and where. It is the object {@code .kepler/lease/DATE}, because servers
 * limit the versions of one key:
 *
 * <pre>
 * {"format":1,"cluster":UUID,"released":false,"addresses":["10.0.0.7:7000"]}
 * </pre>
 *
 * @param addresses the gossip addresses of the running members
 */
record BackupLease(UUID cluster, boolean isReleased, List<String> addresses) {
    static final Duration RENEW_EVERY = Duration.ofMinutes(1);

    /** By the clock of the target. A cluster with temporary disks has refused writes for a minute by then. */
    static final Duration HOLDS = Duration.ofMinutes(3);

    private static final int FORMAT = 1;

    static final Codec<BackupLease> JSON = Codec.object(json -> {
        json.format(FORMAT);
        return new BackupLease(
                json.field("cluster", BackupLease::cluster, Catalog.ID),
                json.field("released", BackupLease::isReleased, Codec.BOOLEAN),
                json.field("addresses", BackupLease::addresses, Codec.TEXT.list()));
    });

    BackupLease {
        addresses = List.copyOf(addresses);
    }

    /** Says for an operator why an adoption waits. */
    String describe() {
        return "the cluster " + cluster + " holds the lease of the backup, and may still run"
                + (addresses.isEmpty() ? "" : " at " + String.join(", ", addresses))
                + ". The lease ends when that cluster stops, or has not renewed it for " + HOLDS.toMinutes()
                + " minutes";
    }
}
