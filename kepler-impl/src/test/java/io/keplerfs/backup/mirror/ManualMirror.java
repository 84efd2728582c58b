package io.keplerfs.backup.mirror;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SourceNode;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.KeyRefusedException;
import io.keplerfs.follow.targets.TargetLink;
import java.io.IOException;
import java.util.Collection;
import java.util.List;

/** Runs the production mirror of one bucket, with its index and its MACs. A test of any package takes the place of the follower. */
public final class ManualMirror {
    private final ManualPosition position = new ManualPosition();
    private final KeplerCluster cluster;
    private final String bucket;
    private final TargetLink link;
    private final MirrorDelivery mirror;

    private ManualMirror(
            KeplerCluster cluster, String bucket, Site site, TargetLink link, WrappingKeys keys, MirrorOptions options)
            throws IOException {
        this.cluster = cluster;
        this.bucket = bucket;
        this.link = link;
        this.mirror = new MirrorDelivery(
                cluster, cluster.bucketInfo(bucket), options, site, link, new SourceNode(1, () -> 0, keys));
    }

    /** Claims the site. */
    public static ManualMirror start(
            KeplerCluster cluster, String bucket, Site site, TargetLink link, WrappingKeys keys) throws IOException {
        return start(cluster, bucket, site, link, keys, MirrorOptions.defaults());
    }

    public static ManualMirror start(
            KeplerCluster cluster, String bucket, Site site, TargetLink link, WrappingKeys keys, MirrorOptions options)
            throws IOException {
        SystemBucket.create(cluster);
        ManualMirror started = new ManualMirror(cluster, bucket, site, link, keys, options);
        started.mirror.begin(started.position);
        return started;
    }

    /** Sends one key, which becomes a failed key if the mirror cannot copy it. */
    public void sendOrGiveUp(String key) throws IOException {
        try {
            send(List.of(key));
        } catch (KeyRefusedException failed) {
            mirror.afterChanges(true, true);
        }
    }

    /** Sends the settings of the bucket and the present state of these keys. Returns the bytes that it has sent. */
    public long send(Collection<String> keys) throws IOException {
        position.completeMillis = link.clock().clusterMillis();
        mirror.tick(cluster.bucketInfo(bucket));
        long bytes = TwoSites.deliver(mirror, keys.toArray(String[]::new));
        position.isAtStart = false;
        mirror.afterChanges(true, false);
        return bytes;
    }
}
