package io.keplerfs.cli.commands;

import com.google.gson.JsonObject;
import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.folder.FolderUsage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Sums up files and bytes: {@code kepler du}. */
@Command(
        name = "du",
        description = {
            "Shows how many files and bytes folders hold.",
            "It counts the current version of each file once, whatever its replicas take on the disks."
        },
        footer = {
            "",
            "Examples:",
            "  kepler du                     every bucket, and their total",
            "  kepler du -d 1 reports/2026/  a folder, and each folder in it"
        })
public final class DuCommand extends ClientCommand {
    @Parameters(arity = "0..*", paramLabel = "BUCKET[/FOLDER]", description = "Default: all buckets.")
    private List<FilePath> paths = new ArrayList<>();

    @Option(
            names = {"-d", "--depth", "--max-depth"},
            paramLabel = "N",
            description = "Also show the folders down to this level. Default: 0.")
    private int depth;

    @Option(
            names = {"-s", "--summarize"},
            description = "One line for each argument, which is the default.")
    private boolean summarize;

    @Option(
            names = {"-b", "--bytes"},
            description = "Show exact numbers of bytes.")
    private boolean exact;

    @Override
    public void check() {
        require(depth >= 0, "--depth must be 0 or more");
        require(!summarize || depth == 0, "give --summarize or --depth, not both");
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        FolderUsage total = new FolderUsage("", 0, 0);
        for (FilePath path : FilePath.orAllBuckets(paths, cluster)) {
            Consumer<FolderUsage> print = usage -> output.item(
                    () -> line(usage, path.bucket() + "/" + usage.prefix()), () -> json(path.bucket(), usage));
            FolderUsage whole = path.folderIn(cluster).usage(depth, print);
            print.accept(whole);
            total = total.plus(whole);
        }
        // Arguments may overlap, and buckets cannot.
        if (paths.isEmpty()) {
            output.line(line(total, "total"));
        }
        return ExitCode.OK;
    }

    private String line(FolderUsage usage, String name) {
        String size = exact ? Long.toString(usage.sizeBytes()) : Amounts.bytes(usage.sizeBytes());
        return String.format("%10s  %14s  %s", size, Amounts.of(usage.files(), "file ", "files"), Visible.name(name));
    }

    private static JsonObject json(String bucket, FolderUsage usage) {
        JsonObject object = JsonShapes.prefix(bucket, usage.prefix());
        object.addProperty("files", usage.files());
        object.addProperty("sizeBytes", usage.sizeBytes());
        return object;
    }
}
