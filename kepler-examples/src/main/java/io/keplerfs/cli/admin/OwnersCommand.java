package io.keplerfs.cli.admin;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Member;
import io.keplerfs.admin.ChunkReport;
import io.keplerfs.admin.ChunkReport.Copy;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.commands.FilePath;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Table;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows which nodes should store a file, and which do: {@code kepler owners}. */
@Command(
        name = "owners",
        description = "Shows which nodes own a file and its chunks, and which of them have a replica.",
        footer = {
            "",
            "LACKS: owners without a good replica. SILENT: unreachable owners. ALSO ON: other nodes with a replica.",
            "",
            "Example:",
            "  kepler owners reports/2026/q3.pdf"
        })
public final class OwnersCommand extends ClientCommand {
    private static final int MAX_LIMIT = 1000;

    @Parameters(paramLabel = "BUCKET/KEY", description = "The file.")
    private FilePath path = new FilePath("", "");

    @Option(names = "--from", paramLabel = "INDEX", description = "Index of the first chunk to show. Default: 0.")
    private long from;

    @Option(
            names = "--limit",
            paramLabel = "COUNT",
            description = "Maximum number of chunks to show, up to 1000. Default: 100.")
    private int limit = 100;

    @Override
    public void check() {
        path.requireKey();
        require(
                from >= 0 && limit >= 1 && limit <= MAX_LIMIT,
                "--from is " + from + " and --limit is " + limit + ". Allowed are 0 or more, and 1 to " + MAX_LIMIT);
    }

    /** @param members labels of the nodes by id */
    private record Found(List<Member> owners, List<ChunkReport> chunks, Map<NodeId, String> members) {}

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        ClusterAdmin admin = ClusterAdmin.of(cluster);
        List<ChunkReport> chunks = new ArrayList<>();
        List<ChunkId> ids = admin.chunks(path.bucket(), path.key(), from, limit);
        for (ChunkId id : ids) {
            chunks.add(admin.chunk(id));
        }
        ClusterStatus status = cluster.status();
        Found found = new Found(
                admin.manifestOwners(path.bucket(), path.key()),
                chunks,
                status.members().stream().collect(Collectors.toMap(Member::id, Member::label)));
        output.result(() -> text(found), () -> asJson(found));
        return ExitCode.OK;
    }

    private String text(Found found) {
        String manifest =
                "manifest  " + found.owners().stream().map(Member::label).collect(Collectors.joining(", "));
        if (found.chunks().isEmpty()) {
            return manifest
                    + (from == 0 ? "\nno chunks, because the manifest contains the whole file" : "\nno more chunks");
        }
        Table table = new Table("CHUNK", "HASH", "HELD BY", "LACKS", "SILENT", "ALSO ON");
        for (int i = 0; i < found.chunks().size(); i++) {
            ChunkReport chunk = found.chunks().get(i);
            table.row(
                    Long.toString(from + i),
                    chunk.id().toString().substring(0, 16),
                    names(found, chunk, copy -> copy.owner() && copy.state() == Copy.State.LIVE),
                    names(found, chunk, copy -> copy.owner() && !isLiveOrSilent(copy)),
                    names(found, chunk, copy -> copy.owner() && copy.state() == Copy.State.UNKNOWN),
                    names(found, chunk, copy -> !copy.owner() && copy.state() == Copy.State.LIVE));
        }
        String more = found.chunks().size() < limit ? "" : "\nthere may be more chunks: --from " + (from + limit);
        return manifest + "\n" + table + more;
    }

    private static boolean isLiveOrSilent(Copy copy) {
        return copy.state() == Copy.State.LIVE || copy.state() == Copy.State.UNKNOWN;
    }

    private static String names(Found found, ChunkReport chunk, Predicate<Copy> wanted) {
        String names = chunk.copies().stream()
                .filter(wanted)
                .map(copy ->
                        found.members().getOrDefault(copy.node(), copy.node().toString()))
                .collect(Collectors.joining(", "));
        return names.isEmpty() ? "-" : names;
    }

    private JsonObject asJson(Found found) {
        JsonObject json = new JsonObject();
        json.addProperty("bucket", path.bucket());
        json.addProperty("key", path.key());
        json.add("owners", JsonShapes.array(found.owners(), JsonShapes::member));
        json.add("chunks", JsonShapes.array(found.chunks(), OwnersCommand::asJson));
        return json;
    }

    private static JsonObject asJson(ChunkReport chunk) {
        JsonObject json = new JsonObject();
        json.addProperty("id", chunk.id().toString());
        JsonArray copies = new JsonArray();
        for (Copy copy : chunk.copies()) {
            JsonObject one = new JsonObject();
            one.addProperty("node", copy.node().toString());
            one.addProperty("owner", copy.owner());
            one.addProperty("state", copy.state().name().toLowerCase(Locale.ROOT));
            copies.add(one);
        }
        json.add("copies", copies);
        return json;
    }
}
