package io.keplerfs.cli.commands;

import com.google.gson.JsonObject;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Lists the versions of files: {@code kepler versions}. */
@Command(
        name = "versions",
        description = "Lists all versions and delete markers below a prefix, the newest of each file first.",
        footer = {
            "",
            "Examples:",
            "  kepler buckets --keep-versions reports   from now on, keep what is replaced or deleted",
            "  kepler versions reports/2026/",
            "  kepler get reports/2026/q3.pdf --version ID",
            "  kepler rm reports/2026/q3.pdf --version ID   remove a version, or a delete marker to undo a delete"
        })
public final class VersionsCommand extends ClientCommand {
    @Parameters(paramLabel = "BUCKET[/PREFIX]", description = "Bucket, and optionally the start of the keys.")
    private FilePath path = new FilePath("", "");

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) {
        for (FileVersion version : cluster.bucket(path.bucket()).versions().list(path.key())) {
            output.result(() -> line(version), () -> asJson(version));
        }
        return ExitCode.OK;
    }

    private static String line(FileVersion version) {
        FileInfo file = version.file();
        return String.format(
                "%10s  %-24s  %s  %-6s  %s",
                version.marker() ? "deleted" : Amounts.bytes(file.sizeBytes()),
                file.modifiedAt(),
                file.version(),
                version.newest() ? "newest" : "",
                Visible.name(file.key()));
    }

    private static JsonObject asJson(FileVersion version) {
        JsonObject object = JsonShapes.file(version.file());
        object.addProperty("marker", version.marker());
        object.addProperty("newest", version.newest());
        return object;
    }
}
