package io.keplerfs.admin;

import io.keplerfs.text.Description;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The format level of the cluster, the releases of its members, and what keeps the level from rising.
 *
 * @param level the level of the cluster, 0 if the answering node has not joined one
 * @param targetLevel the highest level that a member knows. It equals {@code level} if no rise is waiting
 * @param held whether an operator {@linkplain ClusterUpgrade#hold holds} the level
 * @param risesIn time until the level rises by itself, exact to a minute. Empty if no rise is waiting, if the level is held, or if
 *     members hold it up
 * @param obstacle why the level is below the target, and what to do. Empty if it is not
 * @param members members of the view, by label, then by id
 */
public record UpgradeStatus(
        int level, int targetLevel, boolean held, Optional<Duration> risesIn, String obstacle, List<Member> members) {
    public UpgradeStatus {
        members = List.copyOf(members);
    }

    /**
     * One member of the view.
     *
     * @param id identity of its data directory
     * @param label its configured name
     * @param release name of the release that it has announced last. Empty if the answering node has not heard from it
     * @param oldestLevel lowest level at which that release works, 0 if the release is unknown
     * @param newestLevel highest level that the release knows, 0 if the release is unknown
     * @param answers whether it has just answered. A silent member holds the level up, because it may come back with any release
     */
    public record Member(NodeId id, String label, String release, int oldestLevel, int newestLevel, boolean answers) {}

    @Override
    public String toString() {
        return new Description("UpgradeStatus")
                .with("level", level)
                .with("targetLevel", targetLevel)
                .with("held", held)
                .with("members", members)
                .with("obstacle", obstacle)
                .toString();
    }
}
