package io.keplerfs.sim.platform;

import com.google.common.base.Throwables;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.backup.MirrorAdmin;
import io.keplerfs.backup.cluster.BackupEnvironment;
import io.keplerfs.backup.cluster.BackupPlan;
import io.keplerfs.backup.mirror.MirrorDelivery;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.backup.site.SourceNode;
import io.keplerfs.backup.site.StoredPlace;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.node.NodeParts;
import io.keplerfs.node.backup.NodeBackup;
import io.keplerfs.node.backup.NodeTargets;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.sim.whole.SimFollowers;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.Keyring;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/** Gives the threads of the simulation to the restore and the mirror of one instance. */
final class InstanceBackup {
    /** A closing node waits so long for its mirror to release the lease. */
    private static final Duration RELEASE_WITHIN = Duration.ofSeconds(2);

    /**
     * What the configuration of an instance says.
     *
     * @param bucketAtTarget where its backup is. Empty for {@code backup: none}
     * @param restoresFromProduction whether {@code restore-from} names the backup of production
     * @param secrets those that prove the backup. The gossip of the simulation has only one
     */
    record Settings(Optional<String> bucketAtTarget, boolean restoresFromProduction, List<String> secrets) {
        static final Settings PRODUCTION = new Settings(Optional.of(World.BUCKET), false, List.of("production"));
        static final Settings CLONE = PRODUCTION.withSecrets("staging");

        Settings withSecrets(String... others) {
            return new Settings(bucketAtTarget, restoresFromProduction, List.of(others));
        }
    }

    private static final Target OF_PRODUCTION =
            Target.kepler("production", "http://offsite:3000", "key", "secret").withBucket(World.BUCKET);

    static final Target RECEIVER =
            Target.webhook("receiver", "http://receiver/events", "a long secret of the receiver");

    private final World world;
    private final Offsite offsite;
    private final Instance instance;
    private final NodeParts parts;
    private final NodeBackup backup;
    private final SimFollowers followers;
    private Optional<BackupEnvironment> environment = Optional.empty();
    private CompletableFuture<?> keeper = CompletableFuture.completedFuture(true);

    InstanceBackup(PlatformRun run, Instance instance, NodeParts parts) {
        this.world = run.world;
        this.offsite = run.offsite();
        this.instance = instance;
        this.parts = parts;
        backup = parts.mirroring().backup().orElseThrow();
        followers = new SimFollowers(world.threads, World.BUCKET, this::failed);
        followers.ttl = Duration.ofSeconds(10);
        followers.releasesLeases = true;
        followers.followsAllBuckets = true;
        followers.awaited = Optional.of(parts.mirroring().awaitedAt(Offsite.TARGET.name()));
    }

    static NodeTargets targetsOf(Settings settings, List<String> restoreWithout, boolean hasReceiver) {
        BackupPlan plan = new BackupPlan(
                List.of(World.BUCKET),
                settings.bucketAtTarget.map(Offsite.TARGET::withBucket),
                Optional.of(OF_PRODUCTION).filter(any -> settings.restoresFromProduction),
                restoreWithout,
                "shop",
                () -> new Keyring(settings.secrets));
        Target offsite = plan.backup().orElse(Offsite.TARGET);
        return new NodeTargets(
                hasReceiver
                        ? Map.of(offsite.name(), offsite, RECEIVER.name(), RECEIVER)
                        : Map.of(offsite.name(), offsite),
                MirrorAdmin.Trials.NONE,
                Optional.of(plan));
    }

    private void failed(Throwable bug) {
        world.violation("the backup of " + instance + " has failed: " + Throwables.getStackTraceAsString(bug));
    }

    boolean isOpen() {
        return backup.gate().obstacle().isEmpty();
    }

    void start() {
        SimThreads threads = world.threads;
        EmbeddedCluster files = parts.cluster();
        SourceNode source = new SourceNode(
                world.random.nextLong(),
                () -> instance.lastOwnership()
                        .map(known -> known.newest().lineage())
                        .orElse(0L),
                new WrappingKeys(Optional.empty(), new SplittableRandom(1)),
                backup.owner());
        backup.plan()
                .backup()
                .ifPresent(target -> followers.start(
                        instance,
                        target,
                        (cluster, bucket, rule, link) -> new MirrorDelivery(
                                cluster,
                                bucket,
                                rule.mirrorOptions(),
                                offsite.open(instance, new StoredPlace(cluster, target, bucket.name()).read()),
                                link,
                                source)));
        BackupEnvironment own = new BackupEnvironment(
                threads.blocking(files),
                () -> threads.ended(files.quotasOfBuckets()),
                instance.name(),
                followers.clockOf(instance.life()),
                target -> followers.linkOf(instance.life(), target),
                (link, place) -> offsite.open(instance, place),
                followers::holdWhile);
        environment = Optional.of(own);
        setUp(own);
        keeper = onThread(() -> {
            backup.keeper().run(own);
            return true;
        });
    }

    private CompletableFuture<?> onThread(SimThreads.Work<Boolean> work) {
        return world.threads.start(instance.life(), work).whenComplete((done, failure) -> {
            if (failure instanceof Exception && !(failure instanceof InterruptedException)) {
                failed(failure);
            }
        });
    }

    private void setUp(BackupEnvironment environment) {
        world.threads.start(instance.life(), () -> backup.setUp(environment)).whenComplete((left, failure) -> {
            if (failure == null) {
                instance.life().when(left, (done, never) -> setUp(environment));
            } else if (failure instanceof Exception) {
                failed(failure);
            }
        });
    }

    /** Completes when the mirror has released its lease. */
    CompletableFuture<?> stop() {
        backup.keeper().end();
        return instance.life().awaitAtMost(RELEASE_WITHIN, CompletableFuture.allOf(followers.end(), keeper));
    }

    /** Completes when the last owner has released the lease at the target. */
    CompletableFuture<?> release() {
        return instance.life().awaitAtMost(Duration.ofSeconds(5), onThread(() -> {
            environment.ifPresent(backup.keeper()::release);
            return true;
        }));
    }

    /** Does what 0.1.0-M8 does at the end of its restore. It takes the claim at the root, and knows neither catalog nor lease. */
    boolean claimRoot() throws IOException {
        BackupEnvironment own = environment.orElseThrow();
        Target target = Offsite.TARGET.withBucket(World.BUCKET);
        try (TargetLink link = own.links().apply(target);
                SiteCopy copy = new SiteCopy(
                        own.cluster(),
                        World.BUCKET,
                        own.sites().open(link, SitePlace.root(target, World.BUCKET)),
                        link)) {
            copy.ownedBy(backup.plan().ownerTags()).adopt(InnerCopy.Adoption.COMPARED, finding -> {}, report -> {});
        }
        return true;
    }

    /** Does what the action {@code adopt} of the actuator does. */
    void orderAdoption() {
        try {
            backup.orderAdoption();
        } catch (PreconditionFailedException refused) {
            failed(refused);
        }
    }

    boolean keepsCatalog() {
        return backup.owner().orElseThrow().keepsCatalog().getAsBoolean();
    }
}
