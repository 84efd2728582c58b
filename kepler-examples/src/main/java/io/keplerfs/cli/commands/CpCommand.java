package io.keplerfs.cli.commands;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.FolderOutput.Verb;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.folder.Folder;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.FolderReport;
import io.keplerfs.text.BucketAndKey;
import io.keplerfs.text.PathText;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Copies a file within the cluster: {@code kepler cp}. */
@Command(
        name = "cp",
        description = "Copies a file or a folder within the cluster. The copy of a large file takes no space.",
        footer = {
            "",
            "Examples:",
            "  kepler cp reports/q3.pdf archive/2026/",
            "  kepler cp -r reports/2026/ archive/2026/",
            "  kepler cp reports/q3.pdf reports/ --version ID"
        })
public class CpCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "FROM", description = "BUCKET/KEY of the file.")
    private FilePath from = new FilePath("", "");

    @Parameters(
            index = "1",
            paramLabel = "TO",
            description = "BUCKET/KEY. If it is a bucket or ends with '/', the name of the file is appended.")
    private FilePath to = new FilePath("", "");

    @Option(names = "--if-absent", description = "Do not replace a file.")
    private boolean ifAbsent;

    @Option(
            names = "--version",
            paramLabel = "ID",
            description =
                    "Only for cp: copy this version, as 'kepler versions' shows it. TO may then be the same file.")
    Optional<VersionId> version = Optional.empty();

    @Option(
            names = {"-r", "--recursive"},
            description = "Copy or move the contents of the folder FROM into the folder TO.")
    private boolean recursive;

    @Mixin
    private final FolderFlags folder = new FolderFlags();

    @Mixin
    private final NoClobberFlag noClobber = new NoClobberFlag();

    @Override
    public void check() {
        folder.check(recursive);
        if (isAlsoLocal() && !BucketAndKey.isBucketName(from.bucket())) {
            throw new IllegalArgumentException("'" + from.bucket() + "' is not a bucket name" + hintAtPut());
        } else if (recursive) {
            require(version.isEmpty(), "--version is for one file, and does not go with -r");
            folder.checkGlobsIn(from);
            folder.checkTarget(to);
        } else if (from.isFolder()) {
            throw new IllegalArgumentException(from + " names a folder. To take its files, add -r" + hintAtPut());
        } else if (from.equals(target()) && version.isEmpty()) {
            throw new IllegalArgumentException("source and target are the same file, " + from);
        }
    }

    private boolean isAlsoLocal() {
        return PathText.exists(from.key().isEmpty() ? from.bucket() : from.bucket() + "/" + from.key());
    }

    private String hintAtPut() {
        return isAlsoLocal()
                ? ". A local file or directory has the name of the source. To store it, use 'kepler put'"
                : "";
    }

    private FilePath target() {
        return to.isFolder() ? new FilePath(to.bucket(), to.key() + from.lastName()) : to;
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        try {
            return copy(cluster, output);
        } catch (NotFoundException missing) {
            throw isAlsoLocal() ? new NotFoundException(missing.getMessage() + hintAtPut(), missing) : missing;
        }
    }

    private ExitCode copy(KeplerCluster cluster, Output output) throws IOException {
        PutOptions options = ifAbsent || noClobber.isGiven() ? PutOptions.ifAbsent() : PutOptions.defaults();
        if (recursive) {
            Folder target = to.folderIn(cluster);
            return folder.run(
                    output,
                    verb(),
                    target,
                    common -> transfer(from.folderIn(cluster), target, common.withPuts(options)));
        }
        Bucket bucket = cluster.bucket(from.bucket());
        FileInfo source = source(cluster);
        FileInfo copy;
        try {
            copy = cluster.bucket(to.bucket()).join(target().key(), List.of(Piece.of(source)), options);
        } catch (PreconditionFailedException refused) {
            if (!noClobber.isGiven() || !cluster.bucket(to.bucket()).exists(target().key())) {
                throw refused;
            }
            NoClobberFlag.printSkipped(output, to.bucket() + "/" + target().key());
            return ExitCode.OK;
        }
        output.changes().add("written " + target());
        output.result(() -> PutCommand.receiptOf(copy), () -> JsonShapes.file(copy));
        afterCopy(bucket, source);
        if (!to.isFolder() && !to.equals(from) && to.hasFilesIn(cluster)) {
            output.note("Warning: " + to + " is a file beside the folder " + to
                    + "/. To put a file into the folder, end the target with '/'");
        }
        target().downloadProblem().ifPresent(problem -> output.note("Warning: " + problem));
        return ExitCode.OK;
    }

    private FileInfo source(KeplerCluster cluster) throws IOException {
        Bucket bucket = cluster.bucket(from.bucket());
        if (version.isPresent()) {
            return bucket.versions()
                    .snapshot(from.key(), version.get(), GetOptions.defaults().withStoredBytes())
                    .info();
        }
        try {
            return bucket.head(from.key(), GetOptions.defaults());
        } catch (NotFoundException missing) {
            throw from.explain(missing, cluster, "To take its files, add -r");
        }
    }

    Verb verb() {
        return Verb.COPY;
    }

    FolderReport transfer(Folder source, Folder target, FolderOptions options) throws IOException {
        return source.copyTo(target, options);
    }

    void afterCopy(Bucket bucket, FileInfo source) throws KeplerException {}
}
