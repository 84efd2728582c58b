package io.keplerfs.cli.commands;

import com.google.gson.JsonObject;
import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Deletes files: {@code kepler rm}. */
@Command(
        name = "rm",
        description = {
            "Deletes files. Succeeds for files that do not exist.",
            "They are gone for good, unless their bucket keeps versions."
        },
        footer = {"", "Example:", "  kepler rm reports/2026/draft.pdf"})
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
            description = "Remove this version or marker for good, as 'kepler versions' shows it.")
    private Optional<VersionId> version = Optional.empty();

    @Option(
            names = "--override-hold",
            description = "Remove the --version in spite of a retention of the mode governance.")
    private boolean overrideHold;

    public RmCommand(CommandEnvironment environment) {
        super(environment);
    }

    @Override
    public void check() {
        files.forEach(FilePath::requireKey);
        deleteOptions();
        if (files.size() > 1 && (ifMatch.isPresent() || retried.isPresent() || version.isPresent())) {
            throw new IllegalArgumentException(
                    "--version, --if-match and --retry-of need one file, but " + files.size() + " are given");
        } else if (overrideHold && version.isEmpty()) {
            throw new IllegalArgumentException("--override-hold needs --version");
        }
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        for (FilePath file : files) {
            Bucket bucket = cluster.bucket(file.bucket());
            boolean existed = version.isPresent()
                    ? bucket.versions()
                            .delete(file.key(), version.get(), deleteOptions())
                            .isPresent()
                    : bucket.delete(file.key(), deleteOptions());
            String name = version.map(id -> "version " + id + " of ").orElse("") + file;
            output.result(() -> existed ? "deleted " + name : name + " was not there", () -> asJson(file, existed));
        }
        return ExitCode.OK;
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
