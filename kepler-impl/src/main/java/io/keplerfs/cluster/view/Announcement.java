package io.keplerfs.cluster.view;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import java.time.Duration;

/**
 * What a node tells of its release. It ends each offer of {@link ViewGossip}, where release eb7be69e does not look. It has a
 * length, so a later release can add to it.
 *
 * <pre>
 * bytes of: text release | uint oldest level | uint newest level | uint level of the cluster | long milliseconds run | hold
 *           | bool knows shared uploads
 * </pre>
 *
 * @param clusterLevel the level of the newest view of the node, 0 if it knows none
 * @param ran see {@link ReleaseRecord#ran}
 * @param knowsSharedUploads whether it keeps the chunks of an upload that several versions share. Releases up to c786ab62 end before it
 */
record Announcement(Release release, int clusterLevel, Duration ran, LevelHold hold, boolean knowsSharedUploads) {
    private static final Announcement NONE = new Announcement(Release.FIRST, 0, Duration.ZERO, LevelHold.NONE, false);

    static Announcement read(WireReader offer) {
        if (offer.remaining() == 0) {
            return NONE;
        }
        WireReader in = new WireReader(offer.bytes());
        return new Announcement(
                in.value(() -> new Release(in.text(), in.uint(), in.uint())),
                in.uint(),
                Duration.ofMillis(in.int64()),
                LevelHold.read(in),
                in.remaining() > 0 && in.bool());
    }

    void write(WireWriter offer) {
        WireWriter out = new WireWriter().text(release.name());
        out.uint(release.oldestLevel()).uint(release.newestLevel());
        out.uint(clusterLevel).int64(ran.toMillis());
        offer.bytes(hold.write(out).bool(knowsSharedUploads).toBytes());
    }
}
