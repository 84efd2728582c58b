package io.keplerfs.cli.commands;

import io.keplerfs.Durability;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.FolderOutput;
import io.keplerfs.cli.console.FolderOutput.Verb;
import io.keplerfs.cli.console.Output;
import io.keplerfs.folder.Folder;
import io.keplerfs.folder.FolderOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Makes one folder like another: {@code kepler sync}. */
@Command(
        name = "sync",
        description = {
            "Sends the files of a directory or folder that are missing in the target, or that differ there.",
            "A folder of the cluster begins with kepler:// or s3://."
        },
        footer = {
            "",
            "Examples:",
            "  kepler sync public kepler://site/ --delete --exclude '*.tmp'",
            "  kepler sync kepler://photos/2026/ photos --dry-run",
            "  kepler sync kepler://photos/ kepler://archive/photos/"
        })
public final class SyncCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "FROM", description = "A local directory, or kepler://BUCKET/PREFIX/.")
    private String from = "";

    @Parameters(index = "1", paramLabel = "TO", description = "A local directory, or kepler://BUCKET/PREFIX/.")
    private String to = "";

    @Option(
            names = "--delete",
            description = "Delete the files of the target that the source lacks, except for excluded ones.")
    private boolean delete;

    @Option(
            names = "--trust-times",
            description =
                    "Do not read a local file that has the stored size and time. Faster, but misses a change that keeps both.")
    private boolean trustTimes;

    @Option(names = "--follow-links", description = "Send what local links point to. Without this, they are skipped.")
    private boolean followLinks;

    @Option(names = "--create-bucket", description = "Create the bucket of the target first if it is missing.")
    private boolean createBucket;

    @Option(
            names = "--durability",
            paramLabel = "LEVEL",
            description =
                    "Where each stored file must be on disk: quorum (default), all or fast. See 'kepler put --help'.")
    private Durability durability = Durability.QUORUM;

    @Mixin
    private final FolderFlags folder = new FolderFlags();

    @Mixin
    private final MaxDeleteFlag maxDelete = new MaxDeleteFlag();

    @Mixin
    private final NoClobberFlag noClobber = new NoClobberFlag();

    @Mixin
    private final ConfirmationFlag confirmation = new ConfirmationFlag();

    @Override
    public void check() {
        require(
                FilePath.hasScheme(from) || FilePath.hasScheme(to),
                "'" + from + "' and '" + to
                        + "' are both local. Write the folder of the cluster as kepler://BUCKET/PREFIX/");
        require(
                !delete || folder.hasIncludes() || !(from.equals("/") || to.equals("/")),
                "'/' is what an unset variable leaves of \"$DIR/\". To sync the whole machine with --delete, write '/.'");
        folder.check(true);
        maxDelete.check();
        if (FilePath.hasScheme(from)) {
            folder.checkGlobsIn(FilePath.parseFolder(from));
        } else {
            folder.checkGlobsIn(FolderFlags.directory(from));
        }
        if (FilePath.hasScheme(to)) {
            folder.checkTarget(FilePath.parseFolder(to));
        } else {
            folder.checkGlobsIn(FolderFlags.directory(to));
        }
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        for (String text : List.of(from, to)) {
            if (FilePath.hasScheme(text)) {
                FilePath.refuseAmbiguousFolder(text, cluster);
            }
        }
        if (!FilePath.hasScheme(to)) {
            Folder source = FilePath.parseFolder(from).folderIn(cluster);
            Path target = FolderFlags.directory(to);
            return folder.run(output, Verb.DOWNLOAD, target, options -> source.syncTo(target, refined(options)));
        }
        Folder target = FilePath.parseFolder(to).folderIn(cluster);
        if (createBucket && !folder.dryRun()) {
            MbCommand.ensure(cluster, target.bucket().name(), output);
        }
        return FilePath.hasScheme(from)
                ? folder.run(
                        output,
                        Verb.COPY,
                        target,
                        options -> FilePath.parseFolder(from).folderIn(cluster).syncTo(target, refined(options)))
                : folder.run(
                        output,
                        Verb.UPLOAD,
                        target,
                        options -> target.syncFrom(FolderFlags.directory(from), refined(options)));
    }

    private FolderOptions refined(FolderOptions common) {
        FolderOptions options = common.withPuts(PutOptions.defaults().withDurability(durability));
        options = delete ? FolderOutput.warningOfUnmatchedGlobs(options.withDelete(), output()) : options;
        options = confirmation.applyTo(noClobber.applyTo(maxDelete.applyTo(options)), environment(), from, to);
        options = trustTimes ? options.withTimesTrusted() : options;
        return followLinks ? options.withLinksFollowed() : options;
    }
}
