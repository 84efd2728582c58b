package io.keplerfs.sim.backups;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.util.concurrent.MoreExecutors;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.mirror.ManualMirror;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.s3.LoopbackS3Server;
import io.keplerfs.backup.s3.S3Site;
import io.keplerfs.backup.site.Site;
import io.keplerfs.files.lookup.SalvagedVersion;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.node.salvage.SimulatedSalvage;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;

/** A bucket with drawn settings and its mirror, for the stories in which time passes. The tools take one file at a time. */
final class MirroredBucket implements AutoCloseable {
    /** {@code restore} dates its ids by the real clock, which virtual time must not overtake. An S3 server allows this difference. */
    private static final Duration BEHIND = Duration.ofMinutes(7);

    final World world;
    final SplittableRandom random;
    final String name;
    final BackupClusters clusters;
    final World sourceNodes;
    final KeplerCluster source;
    final Bucket bucket;
    final boolean keepsVersions;
    /** Empty at an S3 server. */
    final Optional<World> targetNodes;

    final Site site;
    final ManualMirror mirror;
    final List<String> violations = new ArrayList<>();
    private final TargetLink link;
    private final List<Object> story = new ArrayList<>();

    /** Starts the clusters, so call it within a piece of {@code SimThreads} work. Without an S3 server, the target is KeplerFS. */
    MirroredBucket(World world, String name, Optional<LoopbackS3Server> s3) throws IOException {
        this.world = world;
        this.random = world.random.split();
        this.name = name;
        this.clusters = new BackupClusters(
                world,
                Duration.ofMillis(System.currentTimeMillis() - world.outside().wallMillis())
                        .minus(BEHIND));
        this.sourceNodes = clusters.newCluster(1, true);
        this.source = clusters.connect(sourceNodes);
        this.keepsVersions = random.nextBoolean();
        source.createBucket(name, drawSettings("source", keepsVersions));
        this.bucket = source.bucket(name);
        this.link = new TargetLink(
                s3.map(LoopbackS3Server::target).orElse(Target.kepler("offsite", "http://offsite.invalid", "", "")),
                clusters,
                Thread::new,
                count -> MoreExecutors.newDirectExecutorService(),
                new Random(random.nextLong()));
        this.targetNodes = s3.isPresent() ? Optional.empty() : Optional.of(clusters.newCluster(1, true));
        if (s3.isPresent()) {
            s3.get().createBucket(name);
            this.site = new S3Site(link, name);
        } else {
            KeplerCluster target = clusters.connect(targetNodes.orElseThrow());
            target.createBucket(name, drawSettings("target", true));
            this.site = new KeplerSite(target, name);
        }
        this.mirror = mirrorFrom(sourceNodes);
    }

    private BucketSettings drawSettings(String role, boolean isVersioned) {
        boolean encrypts = random.nextBoolean();
        story.add((encrypts ? "encrypted " : "plain ") + (isVersioned ? "versioned " : "") + role);
        BucketSettings settings = encrypts ? BucketSettings.DEFAULTS.withEncryption() : BucketSettings.DEFAULTS;
        return isVersioned ? settings.withVersioning(BucketSettings.Versioning.ON) : settings;
    }

    ManualMirror mirrorFrom(World nodes) throws IOException {
        return mirrorFrom(nodes, site);
    }

    ManualMirror mirrorFrom(World nodes, Site to) throws IOException {
        return ManualMirror.start(clusters.connect(nodes), name, to, link, BackupClusters.keysOf(nodes.nodes.get(0)));
    }

    MirrorCopy copy(KeplerCluster cluster, String into, Site shown) {
        return new SiteCopy(cluster, into, shown, link);
    }

    Target target() {
        return link.target();
    }

    /** The result has its own connection, which the caller closes. Without nodes, the site is the S3 server. */
    SiteCopy openCopy(KeplerCluster cluster, Optional<World> nodes) throws IOException {
        TargetLink own =
                new TargetLink(target(), clusters, Thread::new, link::newWorkers, new Random(random.nextLong()));
        return new SiteCopy(
                cluster,
                name,
                nodes.isPresent() ? new KeplerSite(clusters.connect(nodes.get()), name) : new S3Site(own, name),
                own);
    }

    /** Returns the findings that need a look. */
    List<MirrorCopy.Finding> restore(KeplerCluster cluster, String into, Site shown, MirrorCopy.RestoreOptions options)
            throws IOException {
        List<MirrorCopy.Finding> findings = new ArrayList<>();
        copy(cluster, into, shown).restore(options, findings::add);
        return findings.stream()
                .filter(finding -> finding.outcome().needsALook())
                .toList();
    }

    List<Iterable<SalvagedVersion>> image(Collection<String> keys) {
        clusters.pause(Duration.ofSeconds(1));
        return DiskImage.of(world, sourceNodes.nodes.get(0), name, keys, Set.of());
    }

    void rebuild(List<Iterable<SalvagedVersion>> image, KeplerCluster into) throws IOException {
        SimulatedSalvage.restore(
                source.bucketInfo(name), image, into, false, clusters::wall, result -> {}, world::violation);
    }

    byte[] content(int size) {
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        return bytes;
    }

    /** Empty text if the file is missing. */
    static String read(Bucket from, String key) throws IOException {
        return from.exists(key) ? new String(from.get(key), ISO_8859_1) : "";
    }

    /** Chooses one, and counts it. */
    <E extends Enum<E>> E draw(List<E> choices) {
        E choice = choices.get(random.nextInt(choices.size()));
        world.count(choice.getDeclaringClass().getSimpleName() + "." + choice);
        story.add(choice);
        return choice;
    }

    void require(int law, boolean holds, String otherwise) {
        if (!holds) {
            violations.add("law " + law + ": " + otherwise + "\n    in " + story);
        }
    }

    @Override
    public void close() {
        link.close();
        clusters.close();
    }
}
