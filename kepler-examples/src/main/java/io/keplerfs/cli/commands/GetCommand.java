package io.keplerfs.cli.commands;

import com.google.gson.JsonObject;
import io.keplerfs.Bucket;
import io.keplerfs.Consistency;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileStream;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.FolderOutput.Verb;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Progress;
import io.keplerfs.folder.Folder;
import io.keplerfs.text.PathText;
import io.keplerfs.text.SystemText;
import io.keplerfs.values.VersionId;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Copies a file from the cluster to this machine: {@code kepler get}. */
@Command(
        name = "get",
        description = {
            "Copies a file or a folder from the cluster to this machine.",
            "The local file appears only when it is complete."
        },
        footer = {
            "",
            "Examples:",
            "  kepler get reports/2026/q3.pdf",
            "  kepler get reports/2026/q3.pdf /tmp/copy.pdf",
            "  kepler get -r reports/2026/ reports-2026",
            "  kepler get backup/src.tar - | tar x"
        })
public final class GetCommand extends ClientCommand {
    private static final String STANDARD_OUTPUT = "-";

    @Parameters(index = "0", paramLabel = "BUCKET/KEY", description = "The file to fetch.")
    private FilePath source = new FilePath("", "");

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "FILE",
            description =
                    "Local file or directory, or '-' for standard output. A name that ends with '/' is a directory, "
                            + "which is created if it is missing. Default: the current directory.")
    private Optional<String> named = Optional.empty();

    private String target = "";

    @Option(
            names = "--consistency",
            paramLabel = "LEVEL",
            description = "quorum (default) reads the newest acknowledged write. local reads what the answering node "
                    + "knows, which can be old.")
    private Consistency consistency = Consistency.QUORUM;

    @Option(names = "--verify", description = "Verify the SHA-256 of every chunk, in addition to its checksum.")
    private boolean verify;

    @Option(names = "--version", paramLabel = "ID", description = "An older version, as 'kepler versions' shows it.")
    private Optional<VersionId> version = Optional.empty();

    @Option(
            names = {"-r", "--recursive"},
            description = "Write the contents of a folder into the local directory.")
    private boolean recursive;

    @Mixin
    private final FolderFlags folder = new FolderFlags();

    @Mixin
    private final NoClobberFlag noClobber = new NoClobberFlag();

    @Override
    public void check() {
        target = named.orElse("");
        require(named.isEmpty() || !target.isEmpty(), "'' names no file or directory. The current directory is '.'");
        folder.check(recursive);
        if (recursive) {
            require(
                    version.isEmpty() && !target.equals(STANDARD_OUTPUT),
                    "--version and '-' are for one file, and do not go with -r");
            folder.checkGlobsIn(source);
            folder.checkGlobsIn(directory());
            return;
        } else if (source.isFolder() && (source.key().isEmpty() || targetIsDirectory())) {
            throw new IllegalArgumentException(
                    source.key().isEmpty()
                            ? "'" + source.bucket()
                                    + "' names a bucket, not a file. Write BUCKET/KEY, or add -r for all its files"
                            : source
                                    + " names a folder. To get its files, add -r. For a file with this key, say where to put it");
        }
        if (!target.equals(STANDARD_OUTPUT)) {
            FilePath.refuseAsLocalFile(target);
            targetFile();
        }
    }

    private Path directory() {
        return FolderFlags.directory(target.isEmpty() ? "." : target);
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        if (recursive) {
            Folder files = source.folderIn(cluster);
            Path directory = directory();
            return folder.run(
                    output,
                    Verb.DOWNLOAD,
                    directory,
                    options ->
                            files.download(directory, noClobber.applyTo(options).withGets(getOptions())));
        }
        FileStream file = open(cluster);
        FileInfo info = file.info();
        try (Progress progress = output.progress("get " + source.lastName(), info.sizeBytes());
                InputStream content = progress.watch(file)) {
            if (target.equals(STANDARD_OUTPUT)) {
                output.bytes(content);
                return ExitCode.OK;
            }
            if (targetIsDirectory() && !Files.isDirectory(PathText.argument(target))) {
                createDirectory(PathText.argument(target));
            }
            FileStream watched = new FileStream(info, content);
            if (!noClobber.isGiven()) {
                watched.saveTo(targetFile());
            } else if (!watched.saveIfAbsent(targetFile())) {
                NoClobberFlag.printSkipped(output, targetFile().toString());
                return ExitCode.OK;
            }
        }
        output.result(
                () -> source + "  " + Amounts.bytes(info.sizeBytes()) + "  -> " + targetFile(),
                () -> withFile(JsonShapes.file(info), targetFile()));
        return ExitCode.OK;
    }

    private FileStream open(KeplerCluster cluster) throws IOException {
        Bucket bucket = cluster.bucket(source.bucket());
        if (version.isEmpty()) {
            try {
                return bucket.open(source.key(), getOptions());
            } catch (NotFoundException missing) {
                throw source.explain(missing, cluster, "To get its files, add -r");
            }
        }
        FileSnapshot file = bucket.versions().snapshot(source.key(), version.get(), getOptions());
        return new FileStream(file.info(), file.stream());
    }

    private static JsonObject withFile(JsonObject object, Path file) {
        object.addProperty("file", file.toString());
        return object;
    }

    private static void createDirectory(Path directory) throws IOException {
        try {
            Files.createDirectories(directory);
        } catch (FileAlreadyExistsException inTheWay) {
            throw new IOException(inTheWay.getFile() + " is no directory", inTheWay);
        }
    }

    /** A path drops the slash at its end, so the text is asked. */
    private boolean targetIsDirectory() {
        return target.isEmpty()
                || target.endsWith("/")
                || target.endsWith("/.")
                || target.endsWith(File.separator)
                || Files.isDirectory(PathText.argument(target));
    }

    private Path targetFile() {
        if (!targetIsDirectory()) {
            return PathText.argument(target);
        }
        String name = source.lastName();
        SystemText.requireReachable(PathText.argument(target) + "/" + name);
        if (name.isEmpty() || name.equals(".") || name.equals("..") || name.indexOf('\0') >= 0 || isPath(name)) {
            throw new IllegalArgumentException(
                    "'" + name + "' is no name for a local file. Add the local file to say where to put  " + source);
        }
        return PathText.argument(target).resolve(name);
    }

    /** On Windows, a key with a backslash or a drive would lead out of the directory. */
    private static boolean isPath(String name) {
        return name.contains(File.separator) || Path.of(name).getRoot() != null;
    }

    private GetOptions getOptions() {
        GetOptions options = GetOptions.defaults().withConsistency(consistency);
        return verify ? options.withVerifySha256() : options;
    }
}
