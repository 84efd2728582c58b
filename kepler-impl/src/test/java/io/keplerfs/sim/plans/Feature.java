package io.keplerfs.sim.plans;

import io.keplerfs.sim.backups.BackupLaws;
import io.keplerfs.sim.backups.MirrorWorkload;
import io.keplerfs.sim.paths.PlannedPaths;
import io.keplerfs.sim.uploads.UploadsWorkload;
import io.keplerfs.sim.whole.Workload;
import io.keplerfs.sim.workloads.ExpiryWorkload;
import io.keplerfs.sim.workloads.NamesakeWorkload;
import io.keplerfs.sim.workloads.SettingsWorkload;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What a {@link Plan} uses of the product beside plain puts, gets, deletes and listings. A new workload is one line here. */
@SuppressWarnings("ImmutableEnumChecker") // The factories have no state.
public enum Feature {
    /** Conditional puts and fencing tokens. */
    CONDITIONS,
    FAST_WRITES,
    PARTS,
    COPIES,
    VERSIONS,
    ENCRYPTION,
    EXPIRY(ExpiryWorkload::new),
    /** Changes of versioning, encryption and expiry rules. */
    SETTINGS(SettingsWorkload::new),
    /** Deletes a bucket and makes it anew. */
    NAMESAKES(NamesakeWorkload::new),
    /** A mirror and a webhook. */
    MIRRORS(MirrorWorkload::new),
    /** Restores and rebuilds into the cluster. */
    BACKUPS(BackupLaws::new),
    /** File systems that race in a directory. */
    PATHS(PlannedPaths::new),
    /** Members without data. */
    NON_OWNERS,
    ZONES,
    /** Two of three nodes compress small files. */
    COMPRESSION,
    CHUNK_COMPRESSION,
    /** The cluster begins with an earlier release, and so at a lower format level. */
    OLD_RELEASE,
    /** Appends to the files of the pool, in half of the plans also without rest. */
    APPENDS,
    /** An application whose rows name files, and two instances that sweep. */
    UPLOADS(UploadsWorkload::new),
    // No plan chooses the following ones. A run reaches them if its thresholds are low.
    BACKLOG,
    MEDIUM_FILES,
    INDEX_CHUNKS;

    private final @Nullable Function<Simulation, Workload> workload;

    Feature() {
        this(null);
    }

    Feature(@Nullable Function<Simulation, Workload> workload) {
        this.workload = workload;
    }

    Optional<Workload> workload(Simulation run) {
        return Optional.ofNullable(workload).map(factory -> factory.apply(run));
    }

    /** Whether its workload blocks in threads, and takes longer than the rest of a run. Half as many plans have it. */
    boolean isSlow() {
        return workload != null && this != EXPIRY && this != SETTINGS;
    }

    boolean comesFromThresholds() {
        return compareTo(BACKLOG) >= 0;
    }
}
