package io.keplerfs.cli.commands;

import com.google.gson.JsonObject;
import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.FolderOutput;
import io.keplerfs.cli.console.FolderOutput.Verb;
import io.keplerfs.cli.console.Output;
import io.keplerfs.folder.Folder;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.FolderReport;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Deletes files: {@code kepler rm}. */
@Command(
        name = "rm",
        description = {
            "Deletes files or folders. Succeeds for files that do not exist.",
            "They are gone permanently, unless their bucket keeps versions."
        },
        footer = {"", "Examples:", "  kepler rm reports/2026/draft.pdf", "  kepler rm -r reports/2025/ --dry-run"})
public final class RmCommand extends ClientCommand {
    @Parameters(arity = "1..*", paramLabel = "BUCKET/KEY", description = "Files to delete.")
    private List<FilePath> files = new ArrayList<>();

    @Option(
            names = "--durability",
            paramLabel = "LEVEL",
            description = "Where the delete must be on disk: quorum (default), all or fast. See 'kepler put --help'.")
    private Durability durability = Durability.QUORUM;

    @Option(
            names = "--if-match",
            paramLabel = "ETAG",
            description = "Delete only if the current version has this etag.")
    private Optional<String> ifMatch = Optional.empty();

    @Option(
            names = "--fencing-token",
            paramLabel = "N",
            description = "Delete with this token of a lock. Refused if the file was written with a higher token.")
    private Optional<Long> fencingToken = Optional.empty();

    @Option(
            names = "--retry-of",
            paramLabel = "ID",
            description = "Retry a delete with unknown outcome (exit code 6). The message of that delete shows the id.")
    private Optional<VersionId> retried = Optional.empty();

    @Option(
            names = "--version",
            paramLabel = "ID",
            description =
                    "Remove this version or delete marker permanently, as 'kepler versions' shows it. A restore to its time then takes the next older version.")
    private Optional<VersionId> version = Optional.empty();

    @Option(
            names = "--override-hold",
            description = "With --version or --versions: also remove versions that are retained in governance mode.")
    private boolean overrideHold;

    @Option(
            names = {"-r", "--recursive"},
            description = "Delete all files of each folder. A bucket itself stays: see 'kepler rb'.")
    private boolean recursive;

    @Mixin
    private final FolderFlags folder = new FolderFlags();

    @Mixin
    private final MaxDeleteFlag maxDelete = new MaxDeleteFlag();

    private long deletedFiles;

    @Option(
            names = "--versions",
            description = "With -r, also remove older versions, delete markers, conflicts and unfinished uploads.")
    private boolean versions;

    @Override
    public void check() {
        folder.check(recursive);
        if (!recursive) {
            files.forEach(FilePath::requireKey);
        }
        files.forEach(folder::checkGlobsIn);
        deleteOptions();
        maxDelete.check();
        require(maxDelete.limit().isEmpty() || recursive, "--max-delete is for folders. Add -r");
        if (recursive && namesOneVersion()) {
            throw new IllegalArgumentException(
                    "--version, --if-match and --retry-of are for one file, and do not go with -r");
        } else if (versions && !recursive) {
            throw new IllegalArgumentException("--versions needs -r. For one version, give --version ID");
        } else if (files.size() > 1 && namesOneVersion()) {
            throw new IllegalArgumentException(
                    "--version, --if-match and --retry-of need one file, but " + files.size() + " are given");
        } else if (overrideHold && version.isEmpty() && !versions) {
            throw new IllegalArgumentException("--override-hold needs --version or --versions");
        }
    }

    private boolean namesOneVersion() {
        return ifMatch.isPresent() || retried.isPresent() || version.isPresent();
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        if (files.size() > 1 && maxDelete.limit().isPresent()) {
            checkLimitOfAll(maxDelete.limit().get(), cluster);
        }
        for (FilePath file : files) {
            if (recursive) {
                deleteAll(file, cluster, output);
            } else {
                deleteOne(file, cluster, output);
            }
        }
        return ExitCode.OK;
    }

    private void deleteOne(FilePath file, KeplerCluster cluster, Output output) throws IOException {
        if (file.isFolder()) {
            refuseFolder(file, cluster);
        }
        Bucket bucket = cluster.bucket(file.bucket());
        boolean existed = version.isPresent()
                ? bucket.versions()
                        .delete(file.key(), version.get(), deleteOptions())
                        .isPresent()
                : bucket.delete(file.key(), deleteOptions());
        if (!existed && !file.isFolder()) {
            refuseFolder(file, cluster);
        }
        String name = version.map(id -> "version " + id + " of ").orElse("") + file;
        // A delete of a missing file still stores its token.
        if (existed || fencingToken.isPresent()) {
            output.changes().add("deleted " + name);
        }
        output.result(() -> existed ? "deleted " + name : name + " was not there", () -> asJson(file, existed));
        if (!existed && looksLikePattern(file)) {
            hintAtPattern(file, output);
        }
    }

    /** As on a disk, a name that is no folder may be a file. */
    private void deleteAll(FilePath name, KeplerCluster cluster, Output output) throws IOException {
        Folder below = name.folderIn(cluster);
        boolean isFile = isFile(name, cluster);
        if (!isFile && looksLikePattern(name) && !name.hasFilesIn(cluster)) {
            hintAtPattern(name, output);
        }
        require(!isFile || !versions, name + " is a file, not a folder. Remove its versions with --version");
        folder.run(output, Verb.DELETE, isFile ? name : below, common -> {
            FolderOptions options = maxDelete
                    .limit()
                    .map(limit -> common.withMaxDelete(Math.max(0, limit - deletedFiles)))
                    .orElse(common);
            FolderReport report = delete(name, isFile, below, FolderOutput.warningOfUnmatchedGlobs(options, output));
            deletedFiles += report.deleted();
            return report;
        });
    }

    private static boolean isFile(FilePath name, KeplerCluster cluster) throws IOException {
        return !name.isFolder()
                && !name.hasFilesIn(cluster)
                && cluster.bucket(name.bucket()).exists(name.key());
    }

    private FolderReport delete(FilePath name, boolean isFile, Folder below, FolderOptions common) throws IOException {
        FolderOptions options = common.withDeletes(deleteOptions());
        if (isFile) {
            return Folder.of(below.bucket()).delete(List.of(name.key()), options);
        }
        return versions ? below.purge(options) : below.delete(options);
    }

    /** The limit holds for the whole command, so all folders are counted before the first is deleted. */
    private void checkLimitOfAll(long limit, KeplerCluster cluster) throws IOException {
        long count = 0;
        for (FilePath name : files) {
            count += delete(
                            name,
                            isFile(name, cluster),
                            name.folderIn(cluster),
                            folder.options().withDryRun())
                    .deleted();
        }
        if (count > limit) {
            throw new PreconditionFailedException("this would delete " + count + " files, and the limit is " + limit
                    + ". Check the list of a dry run without the limit, and raise it if the list is right");
        }
    }

    /** To remove nothing, or only the marker, must not pass for the removal of a folder. */
    private void refuseFolder(FilePath name, KeplerCluster cluster) {
        if (!namesOneVersion() && name.hasFilesIn(cluster)) {
            throw new IllegalArgumentException(
                    name.folderIn(cluster) + " is a folder with files. To delete them, add -r");
        }
    }

    private static void hintAtPattern(FilePath name, Output output) {
        output.note("Names are literal, so " + name
                + " is no pattern. For a pattern, write: kepler rm -r FOLDER --include 'GLOB'");
    }

    private static boolean looksLikePattern(FilePath name) {
        return name.key().chars().anyMatch(character -> "*?[{".indexOf(character) >= 0);
    }

    private static JsonObject asJson(FilePath file, boolean existed) {
        JsonObject object = new JsonObject();
        object.addProperty("bucket", file.bucket());
        object.addProperty("key", file.key());
        object.addProperty("existed", existed);
        return object;
    }

    private DeleteOptions deleteOptions() {
        DeleteOptions options = DeleteOptions.defaults().withDurability(durability);
        options = ifMatch.map(options::withIfMatch).orElse(options);
        options = retried.map(options::retryOf).orElse(options);
        options = overrideHold ? options.withHoldOverridden() : options;
        return fencingToken.map(options::withFencingToken).orElse(options);
    }
}
