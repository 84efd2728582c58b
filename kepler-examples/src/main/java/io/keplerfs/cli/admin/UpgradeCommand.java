package io.keplerfs.cli.admin;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Table;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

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
public final class UpgradeCommand extends ClientCommand {
    @Parameters(
            index = "0",
            paramLabel = "status|hold|resume|finish",
            defaultValue = "status",
            description = "Default: status.")
    private String action = "status";

    public UpgradeCommand(CommandEnvironment environment) {
        super(environment);
    }

    @Override
    public void check() {
        if (!List.of("status", "hold", "resume", "finish").contains(action)) {
            throw new IllegalArgumentException("the action must be status, hold, resume or finish");
        }
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        ClusterUpgrade upgrade = ClusterAdmin.of(cluster).upgrade();
        if (!action.equals("status")) {
            output.changes().beginOrder();
        }
        UpgradeStatus status = switch (action) {
            case "hold" -> upgrade.hold();
            case "resume" -> upgrade.resume();
            case "finish" -> upgrade.finish();
            default -> upgrade.status();
        };
        output.result(() -> text(status), () -> JsonShapes.upgrade(status));
        return ExitCode.OK;
    }

    private static String text(UpgradeStatus status) {
        if (status.level() == 0) {
            return "the answering node has not joined a cluster, so it knows no format level";
        }
        Table table = new Table("NODE", "RELEASE", "LEVELS", "ANSWERS");
        status.members()
                .forEach(member ->
                        table.row(member.label(), release(member), levels(member), member.answers() ? "yes" : "no"));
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
