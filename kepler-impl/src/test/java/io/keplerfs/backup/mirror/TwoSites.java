package io.keplerfs.backup.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.SourceNode;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.OwnProxy;
import io.keplerfs.node.host.MachineClock;
import io.keplerfs.values.Target;
import io.keplerfs.values.VersionId;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** A source bucket and the bucket of its mirror, on one node in memory. The test takes the place of the follower. */
final class TwoSites {
    static final BucketSettings VERSIONED = BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON);

    private static final AtomicInteger NUMBERS = new AtomicInteger();

    final KeplerCluster cluster;
    final Bucket source;
    final Bucket copies;
    final Site site;
    final List<MirrorCopy.Finding> findings = new CopyOnWriteArrayList<>();
    final AtomicLong nanos = new AtomicLong();
    int timesForgotten;
    long forcedEpoch;

    /** Those of the node that runs the mirror. Without keys, it writes no MACs. */
    WrappingKeys wrappingKeys = new WrappingKeys(Optional.empty(), new Random(1));

    /** Present for a mirror of the setting {@code backup}. */
    Optional<SourceNode.BackupOwner> owner = Optional.empty();

    TwoSites(KeplerCluster cluster) throws KeplerException {
        this.cluster = cluster;
        SystemBucket.create(cluster);
        source = cluster.createBucket(newName());
        copies = cluster.bucket(cluster.createBucket(newName(), VERSIONED).name());
        site = new KeplerSite(cluster, copies.name());
    }

    static String newName() {
        return "mirror-test-" + NUMBERS.incrementAndGet();
    }

    /** Its pauses take no time. */
    static TargetLink linkTo(Target target) {
        return new TargetLink(target, new MachineClock(System::currentTimeMillis), Thread::new, new Random());
    }

    TargetLink link() {
        FollowClock clock = new FollowClock() {
            @Override
            public long nanoTime() {
                return nanos.get();
            }

            @Override
            public long clusterMillis() {
                return System.currentTimeMillis();
            }

            @Override
            public Instant wall() {
                return Instant.now();
            }

            @Override
            public void pause(Duration time) {
                nanos.addAndGet(time.toNanos());
            }
        };
        return new TargetLink(
                Target.kepler("offsite", "http://offsite.invalid", "", ""), clock, Thread::new, new Random());
    }

    /** @param start stands for one start of a node */
    MirrorDelivery begin(Bucket bucket, MirrorOptions options, Site to, long start) throws IOException {
        ManualPosition position = new ManualPosition();
        MirrorDelivery mirror = begin(bucket, options, to, start, position);
        timesForgotten += position.timesForgotten;
        return mirror;
    }

    MirrorDelivery begin(Bucket bucket, MirrorOptions options, Site to, long start, ManualPosition position)
            throws IOException {
        MirrorDelivery mirror = new MirrorDelivery(
                cluster,
                cluster.bucketInfo(bucket.name()),
                options,
                to,
                link(),
                new SourceNode(start, () -> forcedEpoch, wrappingKeys, owner));
        mirror.begin(position);
        return mirror;
    }

    MirrorDelivery begin(long start) throws IOException {
        return begin(source, MirrorOptions.defaults(), site, start);
    }

    /** Delivers one page, and returns the bytes that were sent. */
    static long deliver(MirrorDelivery mirror, String... keys) throws IOException {
        mirror.beforeChanges(Stream.of(keys)
                .map(key -> new Change(key, VersionId.NONE, false, "", Optional.empty(), false))
                .toList());
        long bytes = 0;
        for (String key : keys) {
            bytes += mirror.deliver(new Change(key, VersionId.NONE, false, "", Optional.empty(), false));
        }
        return bytes;
    }

    static List<String> compare(MirrorDelivery mirror) throws IOException {
        List<String> differing = new ArrayList<>();
        for (Optional<String> position = Optional.of(""); position.isPresent(); ) {
            position = mirror.compare(position.get(), differing::add);
        }
        return differing;
    }

    /** Writes files whose content is their key, and mirrors them. */
    MirrorDelivery mirror(String... keys) throws IOException {
        for (String key : keys) {
            put(source, key, key);
        }
        MirrorDelivery mirror = begin(1);
        deliver(mirror, keys);
        mirror.afterChanges(true, false);
        return mirror;
    }

    /** Rewrites the claim as level 2 had it, or as a forger would, so that readers ignore the index. */
    void promiseNoIndex() throws IOException {
        FileInfo claim = copies.find(SiteKeys.CLAIM).orElseThrow();
        String json = new String(copies.get(SiteKeys.CLAIM), StandardCharsets.UTF_8);
        copies.put(
                SiteKeys.CLAIM,
                json.replaceFirst(",\"indexSince\":\\d+", "").getBytes(StandardCharsets.UTF_8),
                PutOptions.defaults().withNotes(claim.notes()));
    }

    MirrorCopy copyOf(String bucket) {
        return copyOf(bucket, site);
    }

    MirrorCopy copyOf(String bucket, Site at) {
        findings.clear();
        return new SiteCopy(cluster, bucket, at, link());
    }

    MirrorCopy.Report restore(String bucket, MirrorCopy.RestoreOptions options) throws IOException {
        return copyOf(bucket).restore(options, findings::add);
    }

    List<String> keys(MirrorCopy.Outcome outcome) {
        return findings.stream()
                .filter(finding -> finding.outcome() == outcome)
                .map(MirrorCopy.Finding::key)
                .sorted()
                .toList();
    }

    /** The next write has a later date. */
    static FileInfo put(Bucket bucket, String key, String text) throws KeplerException {
        FileInfo file = bucket.put(key, text.getBytes(UTF_8));
        awaitLaterThan(file.modifiedAt());
        return file;
    }

    static void awaitLaterThan(Instant time) {
        while (System.currentTimeMillis() <= time.toEpochMilli()) {
            Thread.onSpinWait();
        }
    }

    static String text(Bucket bucket, String key) throws KeplerException {
        return new String(bucket.get(key), UTF_8);
    }

    static List<String> keys(Bucket bucket) {
        return bucket.stream("").map(FileInfo::key).toList();
    }

    /** Runs before a call of a site, and may fail it. */
    interface Hook {
        void before(String method, Object[] arguments) throws IOException;
    }

    /** A view of the cluster in which the bytes of one file cannot be read. */
    KeplerCluster withUnreadable(String key, KeplerException failure) {
        return failing(KeplerCluster.class, cluster, key, failure);
    }

    private static <T> T failing(Class<T> type, T real, String key, KeplerException failure) {
        return type.cast(OwnProxy.of(
                (self, method, arguments) -> {
                    if (real instanceof FileSnapshot file
                            && method.getName().equals("stream")
                            && file.info().key().equals(key)) {
                        return new FilterInputStream(InputStream.nullInputStream()) {
                            @Override
                            public int read(byte[] into, int offset, int length) throws IOException {
                                throw failure;
                            }
                        };
                    }
                    try {
                        Object result = method.invoke(real, arguments);
                        if (result instanceof FileSnapshot file) {
                            return failing(FileSnapshot.class, file, key, failure);
                        }
                        return result instanceof InnerBucket bucket
                                ? failing(InnerBucket.class, bucket, key, failure)
                                : result;
                    } catch (InvocationTargetException failed) {
                        throw Objects.requireNonNull(failed.getCause());
                    }
                },
                type));
    }

    Site siteWith(Hook hook) {
        return (Site) Proxy.newProxyInstance(
                Site.class.getClassLoader(), new Class<?>[] {Site.class}, (self, method, arguments) -> {
                    if (!method.getName().equals("close")) {
                        hook.before(method.getName(), arguments);
                    }
                    try {
                        return method.invoke(site, arguments);
                    } catch (InvocationTargetException failed) {
                        throw Objects.requireNonNull(failed.getCause());
                    }
                });
    }
}
