package io.keplerfs.cli.commands;

import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.text.SizeText;
import io.keplerfs.text.Words;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints a signed link to one file: {@code kepler link}. */
@Command(
        name = "link",
        description = "Prints a signed link at which anybody can read or upload one file for a while, without a key.",
        footer = {
            "",
            "The link ends early if the key that made it is revoked.",
            "",
            "Examples:",
            "  kepler link reports/2026/q3.pdf --expires 2d",
            "  kepler link reports/inbox/scan.pdf --upload 20MB"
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

    @Option(
            names = "--upload",
            paramLabel = "SIZE",
            description = "Sign a link that takes a PUT of at most this size, and reads nothing.")
    private @Nullable String upload;

    private OptionalLong maxBytes = OptionalLong.empty();

    @Override
    public void check() {
        path.requireKey();
        String size = upload;
        if (size != null) {
            if (thisVersion) {
                throw new IllegalArgumentException(
                        "--this-version and --upload exclude each other: an upload makes a new version");
            }
            maxBytes = OptionalLong.of(Words.named("--upload", () -> SizeText.DECIMAL.bytes(size)));
        }
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        String url = sign(cluster).toString();
        output.result(() -> url, () -> BucketsCommand.named("url", url));
        return ExitCode.OK;
    }

    private URI sign(KeplerCluster cluster) throws IOException {
        AccessKeys keys = ClusterAdmin.of(cluster).accessKeys();
        if (maxBytes.isPresent()) {
            return keys.signUpload(path.bucket(), path.key(), maxBytes.getAsLong(), lifetime);
        }
        VersionId current = cluster.bucket(path.bucket())
                .head(path.key(), GetOptions.defaults())
                .version();
        return keys.signLink(
                path.bucket(), path.key(), thisVersion ? Optional.of(current) : Optional.empty(), lifetime);
    }
}
