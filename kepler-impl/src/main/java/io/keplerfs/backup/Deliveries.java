package io.keplerfs.backup;

import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.backup.mirror.MirrorDelivery;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.backup.site.SourceNode;
import io.keplerfs.backup.site.StoredPlace;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.feed.Delivery;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.follow.webhook.WebhookDelivery;
import java.io.IOException;

/** Chooses the delivery for each kind of rule. A node has one. Thread-safe. */
record Deliveries(SourceNode node) implements Delivery.Factory {
    @Override
    public Delivery open(KeplerCluster cluster, BucketInfo source, FollowRule rule, TargetLink link)
            throws IOException {
        if (rule.kind() == FollowerStatus.Kind.WEBHOOK) {
            return new WebhookDelivery(cluster, source, rule, link);
        }
        SitePlace place = new StoredPlace(cluster, link.target(), source.name()).read();
        return new MirrorDelivery(cluster, source, rule.mirrorOptions(), Sites.open(link, place), link, node);
    }
}
