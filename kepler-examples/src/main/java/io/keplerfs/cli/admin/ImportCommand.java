package io.keplerfs.cli.admin;

import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.BucketImport;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.commands.Conversions;
import io.keplerfs.cli.console.ErrorReport;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.ExpiryWarning;
import io.keplerfs.cli.console.Output;
import io.keplerfs.text.Words;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Copies a bucket of another S3 server into the cluster: {@code kepler import}. */
@Command(
        name = "import",
        description = "Copies a bucket from MinIO or any S3 server, with content types, metadata and tags. "
                + "Repeat it to copy what has changed. It never writes to the source.",
        footer = {
            "",
            "With a URL, it reads AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN, AWS_REGION and",
            "AWS_CA_BUNDLE. It exits with 1 if an object has failed, or a file that differs was kept.",
            "",
            "Examples:",
            "  kepler import http://minio.example:9000/photos photos",
            "  kepler import http://minio.example:9000/photos photos --delete --dry-run"
        })
public final class ImportCommand extends ClientCommand implements ErrorReport.WithAdvice {
    /** The groups are the server, the bucket, and what follows it. */
    private static final Pattern URL = Pattern.compile("(?is)(https?://[^/]*)/?([^/]*)/?(.*)");

    private static final Map<String, String> FIELDS_OF_VARIABLES = Map.of(
            "AWS_ACCESS_KEY_ID", "accessKeyId",
            "AWS_SECRET_ACCESS_KEY", "secretAccessKey",
            "AWS_SESSION_TOKEN", "sessionToken",
            "AWS_REGION", "region",
            "AWS_CA_BUNDLE", "caFile");

    @Parameters(
            index = "0",
            paramLabel = "SOURCE",
            description = "The URL of the server with the bucket as its path, or the name of a target of the kind s3.")
    private String source = "";

    @Parameters(
            index = "1",
            converter = Conversions.BucketName.class,
            paramLabel = "BUCKET",
            description = "The bucket of this cluster. It is created if it is missing.")
    private String bucket = "";

    @Mixin
    private final MirrorCopyActions.TargetsFlag targets = new MirrorCopyActions.TargetsFlag();

    @Option(
            names = "--source-bucket",
            paramLabel = "BUCKET",
            description = "The bucket at the source. Default: the one that SOURCE names, else BUCKET.")
    private Optional<String> sourceBucket = Optional.empty();

    @Option(names = "--prefix", paramLabel = "PREFIX", description = "Only the keys that begin with this.")
    private String prefix = "";

    @Option(names = "--delete", description = "Delete the imported files that the source has deleted since.")
    private boolean delete;

    @Option(names = "--overwrite", description = "Also replace files that were written or changed in this cluster.")
    private boolean overwrite;

    @Option(
            names = "--existing",
            description = "Skip the keys that have no file here, so that no deleted file comes back.")
    private boolean existing;

    @Option(names = "--dry-run", description = "List what would happen, and change nothing.")
    private boolean dryRun;

    @Option(
            names = "--tags",
            paramLabel = "all|new|none",
            description =
                    "The objects whose tags are read. 'new' saves a request for each unchanged object, and misses changes of its tags. Default: all.")
    private BucketImport.Tags tags = BucketImport.Tags.ALL;

    @Option(
            names = "--no-checksums",
            description = "Do not compare the bytes with the ETag, for a server whose ETags are no MD5.")
    private boolean noChecksums;

    @Option(
            names = "--no-holds",
            description = "Do not read retentions and legal holds. The copy of a locked object can then be deleted.")
    private boolean noHolds;

    @Option(
            names = "--parallel",
            paramLabel = "N",
            description = "Objects at a time. Default: " + BucketImport.DEFAULT_PARALLELISM + ".")
    private int parallel = BucketImport.DEFAULT_PARALLELISM;

    /** The source, once the node has answered. */
    private Optional<Target> called = Optional.empty();

    @Override
    public void check() {
        options();
    }

    private BucketImport options() {
        Target named = source.contains("://") ? atUrl() : targets.find(source, environment());
        BucketImport options = BucketImport.from(
                        sourceBucket.map(named::withBucket).orElse(named))
                .withPrefix(prefix)
                .withDelete(delete)
                .withOverwrite(overwrite)
                .withExistingOnly(existing)
                .withDryRun(dryRun)
                .withTags(tags)
                .withHolds(!noHolds)
                .withChecksums(!noChecksums);
        return Words.named("--parallel", () -> options.withParallelism(parallel));
    }

    private Target atUrl() {
        Matcher url = URL.matcher(source);
        if (!url.matches()) {
            throw new IllegalArgumentException(
                    "SOURCE must name the server, as in https://s3.eu-central-1.amazonaws.com/photos");
        } else if (!url.group(3).isEmpty()) {
            throw new IllegalArgumentException(
                    "the path of SOURCE names only the bucket. Choose a folder with --prefix");
        }
        Map<String, String> fields = new HashMap<>(Map.of("kind", "s3", "url", url.group(1)));
        FIELDS_OF_VARIABLES.forEach((variable, field) -> {
            String value = environment().variables().getOrDefault(variable, "");
            if (!Words.clean(value).isEmpty()) {
                fields.put(field, value);
            }
        });
        if (!fields.containsKey("accessKeyId") || !fields.containsKey("secretAccessKey")) {
            throw new IllegalArgumentException(
                    "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to an access key that may read the source");
        }
        Target server = Target.of("s3", fields);
        return url.group(2).isEmpty() ? server : server.withBucket(url.group(2));
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        BucketImport options = options();
        try {
            cluster.bucketInfo(bucket); // a wrong address or key of the node fails here, and gets the usual advice
        } catch (NotFoundException absent) {
            // The import creates it.
        }
        called = Optional.of(options.source());
        BucketImport.Report report = new ImportOutput(output, bucket, dryRun).show(options, cluster);
        if (report.copiedBytes() > 0 && !dryRun) {
            ExpiryWarning.print(cluster, bucket, "imported", output);
        }
        return report.isComplete() ? ExitCode.OK : ExitCode.FAILED;
    }

    @Override
    public Optional<String> advice(Throwable failure) {
        if (failure instanceof UnavailableException
                || (failure instanceof ForbiddenException forbidden && !forbidden.isQuotaExceeded())) {
            return called.map(target ->
                    "The command talks to the node and to the source " + target + ". It is safe to repeat it.");
        }
        return failure instanceof NotFoundException ? called.map(target -> "") : Optional.empty();
    }
}
