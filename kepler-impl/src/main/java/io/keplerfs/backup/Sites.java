package io.keplerfs.backup;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.backup.cluster.PlacedCopy;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.restore.MirrorPromotion;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.s3.S3Site;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/** Chooses the site for each kind of target. */
public final class Sites {
    private Sites() {}

    /** Opens the site of a bucket of this cluster. It sends no request yet. */
    static Site open(TargetLink link, String source) throws IOException {
        return open(link, SitePlace.root(link.target(), source));
    }

    /** Opens the site at this place. It sends no request yet. */
    public static Site open(TargetLink link, SitePlace place) throws IOException {
        Target target = link.target();
        return switch (target.kind()) {
            case KEPLER -> KeplerSite.connect(link, place);
            case S3 -> new S3Site(link, place);
            case WEBHOOK -> throw holdsNoFiles(target);
        };
    }

    /** See {@link MirrorCopy#promote}. The site is a bucket of this cluster. */
    public static MirrorCopy.Report promote(
            KeplerCluster cluster,
            String bucket,
            boolean force,
            FollowClock clock,
            IntFunction<ExecutorService> workers,
            Consumer<MirrorCopy.Finding> listener)
            throws IOException {
        return new MirrorPromotion(cluster, bucket, clock, workers, listener).run(force);
    }

    /** The result closes the link. */
    public static MirrorCopy copyOf(KeplerCluster cluster, String bucket, TargetLink link) throws IOException {
        return copyOf(cluster, bucket, List.of(), link);
    }

    /** See {@link PlacedCopy#of}. */
    public static InnerCopy copyOf(KeplerCluster cluster, String bucket, List<String> neighbours, TargetLink link) {
        if (link.target().kind() == Target.Kind.WEBHOOK) {
            throw holdsNoFiles(link.target());
        }
        return PlacedCopy.of(
                cluster, bucket, neighbours, link, Sites::open, place -> copyOf(cluster, bucket, link, place));
    }

    private static IllegalArgumentException holdsNoFiles(Target target) {
        return new IllegalArgumentException("target '" + target.name() + "' is a webhook, which holds no files");
    }

    /** The result closes the link. */
    public static InnerCopy copyOf(KeplerCluster cluster, String bucket, TargetLink link, SitePlace place)
            throws IOException {
        Site site = link.target().kind() == Target.Kind.S3 ? S3Site.forReading(link, place) : open(link, place);
        return new SiteCopy(cluster, bucket, site, link);
    }
}
