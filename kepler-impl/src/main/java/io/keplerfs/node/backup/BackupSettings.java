package io.keplerfs.node.backup;

import io.keplerfs.KeplerOptions;
import io.keplerfs.SeedProvider;
import io.keplerfs.backup.MirrorAdmin;
import io.keplerfs.backup.cluster.BackupPlan;
import io.keplerfs.spi.Keyring;
import io.keplerfs.values.Disks;
import io.keplerfs.values.Target;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Reads the {@link NodeTargets} from the options of a node, and refuses a backup that cannot work. */
public record BackupSettings(KeplerOptions options, Map<String, Target> targets, Optional<SeedProvider> discovery) {
    /** @throws IllegalArgumentException if the settings contradict each other */
    public NodeTargets read(MirrorAdmin.Trials trials, Supplier<Keyring> secrets) {
        requireDiscoveryInUse();
        return new NodeTargets(targets, trials, plan(secrets));
    }

    /** Whether the options name a target to back up to or to restore from. */
    private boolean nameATarget() {
        return backupOf(options).or(options::restoreFrom).isPresent();
    }

    private static Optional<String> backupOf(KeplerOptions options) {
        return options.backup().filter(name -> !name.equals(KeplerOptions.NO_BACKUP));
    }

    /** A node that keeps away from its discovery cannot know whether its cluster runs elsewhere, or who takes its files. */
    private void requireDiscoveryInUse() {
        if (discovery.filter(provider -> provider.ignores(options)).isEmpty()) {
            return;
        }
        Optional<String> need = backupOf(options)
                .map(name -> "BACKUP (backup) is '" + name + "'")
                .or(() -> options.restoreFrom().map(name -> "RESTORE_FROM (restoreFrom) is '" + name + "'"))
                .or(() -> options.disks().filter(Disks.TEMPORARY::equals).map(kind -> "DISKS (disks) is temporary"));
        if (need.isPresent()) {
            throw new IllegalArgumentException(need.get()
                    + ", but this node is on loopback, so it does not use discovery. Set BIND_HOST (bindHost) to 0.0.0.0, and advertise no"
                    + " loopback address. For a cluster on one machine, set kepler.discovery-loopback=true, or use JdbcSeeds.withLoopback."
                    + " On a developer's machine, leave the backup and the temporary disks out");
        }
    }

    /**
     * Empty if the node neither backs up nor restores.
     *
     * @throws IllegalArgumentException if the settings contradict each other
     */
    private Optional<BackupPlan> plan(Supplier<Keyring> secrets) {
        if (!nameATarget()) {
            if (options.backup().isEmpty() && !options.backupBuckets().isEmpty()) {
                throw new IllegalArgumentException(
                        "BACKUP_BUCKETS (backupBuckets) names " + String.join(", ", options.backupBuckets())
                                + ", but nothing backs them up. Set BACKUP (backup) to a target, or to 'none'");
            }
            return Optional.empty();
        }
        Optional<Target> backup = backupOf(options).map(name -> target("BACKUP (backup)", name));
        Optional<Target> source = options.restoreFrom().map(name -> target("RESTORE_FROM (restoreFrom)", name));
        if (backup.isPresent() && secrets.get().isEmpty()) {
            throw new IllegalArgumentException(
                    "BACKUP (backup) needs a cluster secret, which proves after a loss that the backup"
                            + " is this cluster's own. Set one (CLUSTER_SECRET, clusterSecret)");
        }
        return Optional.of(new BackupPlan(
                named(),
                backup,
                source,
                options.restoreWithout(),
                discovery.map(SeedProvider::clusterName).orElse(""),
                secrets));
    }

    private List<String> named() {
        return Stream.concat(options.buckets().stream(), options.backupBuckets().stream())
                .distinct()
                .toList();
    }

    private Target target(String setting, String name) {
        Target target = targets.get(name);
        List<String> buckets = named();
        String start = setting + " is '" + name + "', but ";
        if (target == null) {
            throw new IllegalArgumentException(start + "this node has "
                    + (targets.isEmpty()
                            ? "no target"
                            : "only the targets " + String.join(", ", new TreeSet<>(targets.keySet())))
                    + ". Declare it as docs/operating/backup.md shows");
        } else if (target.kind() == Target.Kind.WEBHOOK) {
            throw new IllegalArgumentException(start + "that target is a webhook, which holds no files");
        } else if (buckets.isEmpty() && target.bucket().isEmpty()) {
            throw new IllegalArgumentException(
                    start + "that target names no bucket for the backup. Give it the field 'bucket'");
        } else if (!buckets.isEmpty() && buckets.stream().noneMatch(target::allows)) {
            throw new IllegalArgumentException(
                    start + "the field 'buckets' of that target lacks " + String.join(", ", buckets));
        }
        return target;
    }
}
