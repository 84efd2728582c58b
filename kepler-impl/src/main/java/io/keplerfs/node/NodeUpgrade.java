package io.keplerfs.node;

import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.cluster.view.LevelAdmin;
import io.keplerfs.cluster.view.Releases;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.cluster.view.release.LevelStatus;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.values.Measure;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Shows and changes the format level of the cluster for operators of this node. Thread-safe. */
record NodeUpgrade(Views views, LevelAdmin levels) implements ClusterUpgrade {
    private static final UpgradeStatus NOT_JOINED = new UpgradeStatus(0, 0, false, Optional.empty(), "", List.of());

    @Override
    public CompletableFuture<UpgradeStatus> statusAsync() {
        return views.ownership().isEmpty()
                ? CompletableFuture.completedFuture(NOT_JOINED)
                : levels.status().thenApply(NodeUpgrade::describe);
    }

    @Override
    public CompletableFuture<UpgradeStatus> holdAsync() {
        return levels.hold().thenApply(NodeUpgrade::describe);
    }

    @Override
    public CompletableFuture<UpgradeStatus> resumeAsync() {
        return levels.resume().thenApply(NodeUpgrade::describe);
    }

    @Override
    public CompletableFuture<UpgradeStatus> finishAsync() {
        return levels.finish().thenApply(NodeUpgrade::describe);
    }

    private static UpgradeStatus describe(LevelStatus status) {
        return new UpgradeStatus(
                status.level(),
                status.target(),
                status.held(),
                status.risesIn(),
                status.target() > status.level() ? status.obstacle(status.target()) : "",
                status.members().stream().map(NodeUpgrade::describe).toList());
    }

    private static UpgradeStatus.Member describe(LevelStatus.Member member) {
        return new UpgradeStatus.Member(
                member.id(),
                member.label(),
                member.release().map(Release::name).orElse(""),
                member.release().map(Release::oldestLevel).orElse(0),
                member.release().map(Release::newestLevel).orElse(0),
                member.answers());
    }

    /** Reports what this node has heard last, and asks no other. */
    List<Measure> measures() {
        Releases releases = views.releases();
        Optional<View> view = views.ownership().map(known -> known.newest());
        List<Measure> measures = new ArrayList<>();
        measures.add(Measure.gauge(
                "kepler_format_level",
                "format level of the cluster, 0 before the node has joined",
                "",
                view.map(newest -> newest.level().number()).orElse(0)));
        measures.add(Measure.gauge(
                "kepler_format_level_held", "1 while an operator holds the level", "", releases.isHeld() ? 1 : 0));
        measures.add(Measure.gauge(
                "kepler_newest_level",
                "highest format level that the release of this node knows",
                label(releases.own()),
                releases.own().newestLevel()));
        for (NodeId member : view.map(View::ids).orElse(List.of())) {
            releases.of(member)
                    .ifPresent(release -> measures.add(Measure.gauge(
                            "kepler_member_newest_level",
                            "highest format level that the release of each member knows",
                            "id=\"" + member + "\"," + label(release),
                            release.newestLevel())));
        }
        return measures;
    }

    /** The manifest of a shaded jar can give a release any name. */
    private static String label(Release release) {
        return "release=\"" + release.name().replaceAll("[^\\w.+-]", "_") + "\"";
    }
}
