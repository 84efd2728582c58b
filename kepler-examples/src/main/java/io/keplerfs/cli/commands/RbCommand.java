package io.keplerfs.cli.commands;

import io.keplerfs.DeleteOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.FolderOutput;
import io.keplerfs.cli.console.Output;
import io.keplerfs.folder.Folder;
import io.keplerfs.folder.FolderOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Deletes buckets: {@code kepler rb}. */
@Command(
        name = "rb",
        description = "Deletes buckets. They must be empty, unless you give --force.",
        footer = {"", "Example:", "  kepler rb --force scratch"})
public final class RbCommand extends ClientCommand {
    @Parameters(arity = "1..*", paramLabel = "BUCKET", description = "Buckets to delete.")
    private List<FilePath> buckets = new ArrayList<>();

    @Option(
            names = "--force",
            description = "First remove all files, versions, conflicts and unfinished uploads permanently.")
    private boolean force;

    @Option(
            names = "--override-hold",
            description = "With --force, also remove versions with a retention of the mode governance.")
    private boolean overrideHold;

    @Override
    public void check() {
        for (FilePath bucket : buckets) {
            require(bucket.key().isEmpty(), bucket + " is no bucket. 'kepler rm -r' deletes a folder");
        }
        require(!overrideHold || force, "--override-hold needs --force");
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        for (FilePath bucket : buckets) {
            delete(cluster, bucket, output);
            output.changes().add("deleted bucket " + bucket.bucket());
            output.result(() -> "deleted " + bucket.bucket(), () -> BucketsCommand.named("deleted", bucket.bucket()));
        }
        return ExitCode.OK;
    }

    /** The first attempt shows a missing right to delete the bucket, before any file is gone. */
    private void delete(KeplerCluster cluster, FilePath bucket, Output output) throws IOException {
        try {
            cluster.deleteBucket(bucket.bucket());
        } catch (PreconditionFailedException notEmpty) {
            if (!force) {
                throw new PreconditionFailedException(
                        notEmpty.getMessage() + ". --force deletes the files of " + bucket.bucket(), notEmpty);
            }
            Folder all = bucket.folderIn(cluster);
            DeleteOptions deletes =
                    overrideHold ? DeleteOptions.defaults().withHoldOverridden() : DeleteOptions.defaults();
            new FolderOutput(output, FolderOutput.Verb.DELETE, all.toString(), false)
                    .show(FolderOptions.defaults().withDeletes(deletes), all::purge);
            cluster.deleteBucket(bucket.bucket());
        }
    }
}
