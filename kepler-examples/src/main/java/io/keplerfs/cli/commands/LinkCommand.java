package io.keplerfs.cli.commands;

import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints a signed link to one file: {@code kepler link}. */
@Command(
        name = "link",
        description = "Prints a signed link at which anybody can read one file for a while, without a key.",
        footer = {
            "",
            "The link ends early if the key that made it is revoked.",
            "",
            "Example:",
            "  kepler link reports/2026/q3.pdf --expires 2d"
        })
public final class LinkCommand extends ClientCommand {
    @Parameters(paramLabel = "BUCKET/KEY", description = "The file.")
    private FilePath path = new FilePath("", "");

    @Option(names = "--expires", paramLabel = "TIME", description = "Lifetime of the link, up to 7d. Default: 1h.")
    private Duration lifetime = Duration.ofHours(1);

    @Option(
            names = "--this-version",
            description =
                    "Link to the present version. Unless the bucket keeps versions, the link ends when the file is replaced.")
    private boolean thisVersion;

    @Override
    public void check() {
        path.requireKey();
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        VersionId current = cluster.bucket(path.bucket())
                .head(path.key(), GetOptions.defaults())
                .version();
        String url = ClusterAdmin.of(cluster)
                .accessKeys()
                .signLink(path.bucket(), path.key(), thisVersion ? Optional.of(current) : Optional.empty(), lifetime)
                .toString();
        output.result(() -> url, () -> BucketsCommand.named("url", url));
        return ExitCode.OK;
    }
}
