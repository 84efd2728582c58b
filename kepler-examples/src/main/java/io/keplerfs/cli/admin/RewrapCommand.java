package io.keplerfs.cli.admin;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.DataKeys;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import java.io.IOException;
import picocli.CommandLine.Command;

/** Rotates the keys of encrypted files: {@code kepler rewrap}. */
@Command(
        name = "rewrap",
        description = {
            "Wraps the data keys of all encrypted files with the newest keys, and tells whether the old keys can go.",
            "The newest key of a name is its first one in S3_KEY_FILE. Every node must have it first before you begin.",
            "The exit code is 4 if an old key is still needed. It needs the operate permission."
        },
        footer = {"", "Example:", "  kepler rewrap"})
public final class RewrapCommand extends ClientCommand {
    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        DataKeys.Report report = ClusterAdmin.of(cluster).dataKeys().rewrap(sums -> {});
        output.result(() -> text(report), () -> json(report));
        return report.oldKeysCanGo() ? ExitCode.OK : ExitCode.PRECONDITION;
    }

    private static String text(DataKeys.Report report) {
        DataKeys.Counts last = report.last();
        StringBuilder text = new StringBuilder("data keys: " + report.rewrapped() + " wrapped anew, " + last.left()
                + " left, " + last.unreadable() + " unreadable\n");
        last.examples()
                .forEach(example ->
                        text.append("  ").append(Visible.name(example)).append('\n'));
        return text
                + (report.oldKeysCanGo()
                        ? "The old keys can go from the nodes: keep the first key of each name.\n"
                                + "Keep a copy of the others for as long as you keep backups from before."
                        : "Keep the old keys. Finish or abort open uploads, resolve conflicts, give every node the same keys, and run this again.");
    }

    private static JsonObject json(DataKeys.Report report) {
        JsonObject json = new Gson().toJsonTree(report.last()).getAsJsonObject();
        json.addProperty("rewrapped", report.rewrapped());
        json.addProperty("oldKeysCanGo", report.oldKeysCanGo());
        return json;
    }
}
