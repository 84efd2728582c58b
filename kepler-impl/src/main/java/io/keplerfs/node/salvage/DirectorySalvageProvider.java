package io.keplerfs.node.salvage;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.BucketImport;
import io.keplerfs.admin.ConfigBackup;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.Salvage;
import io.keplerfs.admin.SalvageProvider;
import io.keplerfs.backend.disk.DirectoryReset;
import io.keplerfs.backend.disk.SetAsideDiscard;
import io.keplerfs.backup.Sites;
import io.keplerfs.backup.config.ClusterConfig;
import io.keplerfs.backup.config.SavedConfig;
import io.keplerfs.backup.imports.ImportRun;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.follow.targets.TargetsFile;
import io.keplerfs.node.host.MachineClock;
import io.keplerfs.node.host.NodeThreads;
import io.keplerfs.node.host.OptionalLibrary;
import io.keplerfs.node.host.RequiredLibraries;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/** Opens data directories for {@link Salvage}, and the copies of mirrors. {@link java.util.ServiceLoader} finds this class. */
public final class DirectorySalvageProvider implements SalvageProvider {
    @Override
    public Salvage open(List<Path> sources) throws IOException {
        RequiredLibraries.check();
        return DirectorySalvage.open(sources, System.currentTimeMillis());
    }

    @Override
    public Salvage openSetAside(List<Path> sources) throws IOException {
        RequiredLibraries.check();
        return DirectorySalvage.openSetAside(sources, System.currentTimeMillis());
    }

    @Override
    public long discardSetAside(Path directory) throws IOException {
        RequiredLibraries.check();
        return SetAsideDiscard.run(directory, System.currentTimeMillis());
    }

    @Override
    public Salvage.Renewed renew(Path directory, IntConsumer progress) throws IOException {
        RequiredLibraries.check();
        DirectoryReset.refuseComplete(directory);
        SecureRandom random = new SecureRandom();
        return new DirectoryReset(
                        new NodeThreads("rebuild").of("disk"),
                        () -> new UUID(random.nextLong(), random.nextLong()),
                        System::currentTimeMillis)
                .reset(directory, progress);
    }

    @Override
    public MirrorCopy openCopy(KeplerCluster cluster, String bucket, Target target) throws IOException {
        return openCopy(cluster, bucket, List.of(), target);
    }

    private static InnerCopy openCopy(KeplerCluster cluster, String bucket, List<String> neighbours, Target target)
            throws IOException {
        RequiredLibraries.check();
        return Sites.copyOf(cluster, bucket, neighbours, linkTo(target, "mirror"));
    }

    @Override
    public BucketImport.Report runImport(BucketImport options, KeplerCluster cluster, String bucket)
            throws IOException {
        RequiredLibraries.check();
        try (TargetLink link = linkTo(options.source(), "import")) {
            return new ImportRun(options, cluster, bucket, link).run();
        }
    }

    @Override
    public MirrorCopy.Report promote(
            KeplerCluster cluster, String bucket, boolean force, Consumer<MirrorCopy.Finding> listener)
            throws IOException {
        RequiredLibraries.check();
        ThreadFactory threads = new NodeThreads("mirror").of("copy");
        return Sites.promote(
                cluster,
                bucket,
                force,
                new MachineClock(System::currentTimeMillis),
                count -> Executors.newFixedThreadPool(count, threads),
                listener);
    }

    private static TargetLink linkTo(Target target, String label) throws IOException {
        try {
            OptionalLibrary.requireFor(target);
        } catch (IllegalStateException missing) {
            throw new IOException(missing.getMessage(), missing);
        }
        FollowClock clock = new MachineClock(System::currentTimeMillis);
        return new TargetLink(target, clock, new NodeThreads(label).of("copy"), new SecureRandom());
    }

    @Override
    public Target target(Path file, String name) {
        RequiredLibraries.check();
        Map<String, Target> all = TargetsFile.merge(Optional.of(file), List.of());
        Target target = all.get(name);
        if (target == null) {
            throw new IllegalArgumentException(file + " has no target '" + Excerpt.of(name) + "'. It has "
                    + (all.isEmpty() ? "none" : String.join(", ", all.keySet())));
        }
        return target;
    }

    @Override
    public ConfigBackup configOf(KeplerCluster cluster) throws IOException {
        RequiredLibraries.check();
        return backupOf(ClusterConfig.of(cluster, Instant.now()));
    }

    @Override
    public ConfigBackup readConfig(Path file, String passphrase) throws IOException {
        RequiredLibraries.check();
        return backupOf(SavedConfig.load(file, passphrase));
    }

    private ConfigBackup backupOf(ClusterConfig config) {
        return new SavedConfig(
                config,
                (cluster, bucket, target) -> openCopy(cluster, bucket, config.bucketsMirroredTo(target.name()), target),
                new MachineClock(System::currentTimeMillis),
                new SecureRandom());
    }
}
