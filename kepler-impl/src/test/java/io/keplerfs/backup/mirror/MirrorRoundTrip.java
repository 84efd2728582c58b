package io.keplerfs.backup.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.Credentials;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.values.Target;
import java.io.IOException;

/** Sends the files of a bucket over HTTP to another cluster, and restores them from there. */
public final class MirrorRoundTrip {
    private static final String SECRET = "the secret of the other cluster";

    private MirrorRoundTrip() {}

    /** Returns the name of the restored bucket. */
    public static String of(KeplerCluster cluster, String bucket) throws IOException {
        try (KeplerNode other = KeplerNode.start(KeplerOptions.inMemory("other", InMemoryNetwork.create())
                .clusterSecret(SECRET)
                .httpPort(0)
                .build())) {
            other.cluster().createBucket("copy", TwoSites.VERSIONED);
            String secret = Credentials.root(SECRET).bearerToken().substring("kfs_root_".length());
            Target target = Target.kepler(
                            "offsite", other.httpUri().orElseThrow().toString(), "root", secret)
                    .withBucket("copy");
            TwoSites two = new TwoSites(cluster);
            Bucket source = cluster.bucket(bucket);
            try (MirrorDelivery mirror = two.begin(
                    source, MirrorOptions.defaults(), KeplerSite.connect(TwoSites.linkTo(target), "copy"), 1)) {
                TwoSites.deliver(mirror, TwoSites.keys(source).toArray(String[]::new));
                mirror.afterChanges(true, false);
            }
            String restored = TwoSites.newName();
            try (MirrorCopy copy = MirrorCopy.open(cluster, restored, target)) {
                copy.restore(MirrorCopy.RestoreOptions.defaults(), two.findings::add);
            }
            assertThat(two.findings).allMatch(finding -> finding.outcome() == MirrorCopy.Outcome.RESTORED);
            return restored;
        }
    }
}
