package io.keplerfs.backup.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.backup.cluster.BackupHome.Held;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * Notices that a waiting node has long run beside the owner of the backup. Such a node belongs to another environment, because the
 * instances of a deploy join that owner, or see it end soon. Thread-safe.
 */
@NullMarked
final class LeaseWatch {
    /** The old instances of a deploy renew the lease while they hand their data over, which gives up after ten minutes by default. */
    static final Duration LONGEST_OVERLAP = Duration.ofMinutes(15);

    /** The first renewal that this node has seen of the present holder. */
    @GuardedBy("this")
    private Optional<Held> first = Optional.empty();

    @GuardedBy("this")
    private Optional<UUID> neighbour = Optional.empty();

    synchronized void see(Held held) {
        UUID holder = held.lease().cluster();
        Held since = first.filter(seen -> seen.lease().cluster().equals(holder)).orElse(held);
        first = Optional.of(since);
        if (held.arrivedAt().isAfter(since.arrivedAt().plus(LONGEST_OVERLAP))) {
            neighbour = Optional.of(holder);
        }
    }

    /** The cluster that has gone on renewing the lease for longer than any deploy, while this node waited. */
    synchronized Optional<UUID> neighbour() {
        return neighbour;
    }

    /** A node that serves the cluster of the backup is of its environment. */
    synchronized void forget() {
        first = Optional.empty();
        neighbour = Optional.empty();
    }
}
