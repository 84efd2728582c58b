package io.keplerfs.cli.admin;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ChunkReport;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Explains why a chunk is kept or when it is deleted: {@code kepler gc explain}. */
@Command(
        name = "gc",
        description = "Explains for each node why it keeps a chunk, or when it will delete it.",
        footer = {"", "Example:", "  kepler gc explain 2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"
        })
public final class GcCommand extends ClientCommand {
    /** Subcommands. */
    enum Action {
        explain
    }

    @Parameters(index = "0", paramLabel = "explain", description = "The only action.")
    private Action action = Action.explain;

    @Parameters(index = "1", paramLabel = "CHUNK", description = "SHA-256 of the chunk, 64 hexadecimal digits.")
    private String chunk = "";

    @Override
    public void check() {
        require(
                chunk.matches("[0-9a-fA-F]{64}"),
                "'" + chunk + "' is no chunk. Give its SHA-256, 64 hexadecimal digits");
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        return switch (action) {
            case explain -> explain(cluster, output);
        };
    }

    private ExitCode explain(KeplerCluster cluster, Output output) throws IOException {
        ChunkReport report = ClusterAdmin.of(cluster).chunk(ChunkId.parse(chunk));
        output.result(() -> text(report), () -> asJson(report));
        return ExitCode.OK;
    }

    private static String text(ChunkReport report) {
        StringBuilder text = new StringBuilder("chunk  " + report.id() + "\nview   " + report.epoch()
                + (report.settled() ? "" : ", ownership is moving"));
        for (ChunkReport.Copy copy : report.copies()) {
            text.append(String.format(
                    "%n%s  %s   %-10s  %s",
                    copy.node(), copy.owner() ? "owner" : "other", JsonShapes.word(copy.state()), copy.why()));
            for (ChunkReport.Need need : copy.references()) {
                text.append(String.format(
                        "%n    %-7s since %s  upload %s  %s/%s",
                        JsonShapes.word(need.state()),
                        need.since(),
                        need.upload(),
                        need.bucket(),
                        Visible.name(need.key())));
            }
        }
        return text.toString();
    }

    private static JsonObject asJson(ChunkReport report) {
        JsonObject json = new JsonObject();
        json.addProperty("id", report.id().toString());
        json.addProperty("epoch", report.epoch());
        json.addProperty("settled", report.settled());
        json.add("copies", JsonShapes.array(report.copies(), GcCommand::asJson));
        return json;
    }

    private static JsonObject asJson(ChunkReport.Copy copy) {
        JsonObject json = new JsonObject();
        json.addProperty("node", copy.node().toString());
        json.addProperty("owner", copy.owner());
        json.addProperty("state", JsonShapes.word(copy.state()));
        json.addProperty("why", copy.why());
        JsonArray needs = new JsonArray();
        for (ChunkReport.Need need : copy.references()) {
            JsonObject one = new JsonObject();
            one.addProperty("upload", need.upload().toString());
            one.addProperty("bucket", need.bucket());
            one.addProperty("key", need.key());
            one.addProperty("state", JsonShapes.word(need.state()));
            one.addProperty("since", need.since().toString());
            needs.add(one);
        }
        json.add("references", needs);
        return json;
    }
}
