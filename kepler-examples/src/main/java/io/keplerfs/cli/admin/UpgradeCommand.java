package io.keplerfs.cli.admin;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.cli.commands.ClusterCommand;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.ReleaseNames;
import io.keplerfs.cli.console.Table;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;

/** Shows, holds and raises the format level of the cluster: {@code kepler upgrade}. */
@Command(
        name = "upgrade",
        description = "Shows the release of each node, and holds or raises the format level of the cluster.",
        footer = {
            "",
            "You can downgrade to the older release until the level rises. It rises automatically when every node has run",
            "a newer release for a day.",
            "",
            "  kepler upgrade status   show the level, and what it waits for",
            "  kepler upgrade hold     keep the level from rising automatically",
            "  kepler upgrade resume   lift the hold",
            "  kepler upgrade finish   raise the level now, which rules out a downgrade"
        })
public final class UpgradeCommand extends ClusterCommand {
    @Command(name = "status", description = "Shows the level, and what it waits for.")
    int status() throws IOException {
        return connected(cluster -> show(ClusterAdmin.of(cluster).upgrade().status()));
    }

    @Command(name = "hold", description = "Keeps the level from rising automatically.")
    int hold() throws IOException {
        return connected(cluster -> show(order(cluster).hold()));
    }

    @Command(name = "resume", description = "Lifts the hold.")
    int resume() throws IOException {
        return connected(cluster -> show(order(cluster).resume()));
    }

    @Command(name = "finish", description = "Raises the level now, which rules out a downgrade.")
    int finish() throws IOException {
        return connected(cluster -> show(order(cluster).finish()));
    }

    private ClusterUpgrade order(KeplerCluster cluster) {
        output().changes().beginOrder();
        return ClusterAdmin.of(cluster).upgrade();
    }

    private void show(UpgradeStatus status) {
        output().result(() -> text(status), () -> JsonShapes.upgrade(status));
    }

    private String text(UpgradeStatus status) {
        if (status.level() == 0) {
            return "the answering node has not joined a cluster, so it knows no format level";
        }
        Table table = new Table("NODE", "RELEASE", "LEVELS", "ANSWERS");
        status.members()
                .forEach(member -> table.row(
                        member.label(), namedRelease(member), levels(member), member.answers() ? "yes" : "no"));
        return level(status) + "\n" + table;
    }

    /** Says in one line where the level stands. */
    static String level(UpgradeStatus status) {
        String level = "format level " + status.level() + (status.held() ? " (held)" : "");
        if (status.targetLevel() == status.level()) {
            return level;
        }
        return level
                + status.risesIn()
                        .map(left -> ", rises to " + status.targetLevel() + " in " + time(left)
                                + ". 'kepler upgrade hold' prevents that, and 'kepler upgrade finish' raises it now")
                        .orElse(", level " + status.targetLevel() + " waits. " + status.obstacle());
    }

    private static String time(Duration left) {
        return (left.toHours() > 0 ? left.toHours() + " h " : "") + left.toMinutesPart() + " min";
    }

    /** Scripts count the words of a row, so only a terminal gets the name. */
    private String namedRelease(UpgradeStatus.Member member) {
        return environment().terminal() ? ReleaseNames.describe(release(member)) : release(member);
    }

    static String release(UpgradeStatus.Member member) {
        return member.release().isEmpty() ? "-" : member.release();
    }

    private static String levels(UpgradeStatus.Member member) {
        if (member.newestLevel() == 0) {
            return "-";
        }
        return member.oldestLevel()
                + (member.newestLevel() > member.oldestLevel() ? " to " + member.newestLevel() : "");
    }
}
