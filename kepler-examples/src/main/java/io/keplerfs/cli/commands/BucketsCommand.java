package io.keplerfs.cli.commands;

import com.google.gson.JsonObject;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketPage;
import io.keplerfs.BucketSettings;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.BucketUsage;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.UsageShapes;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.text.KeyNames;
import io.keplerfs.text.Words;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Lists, creates, limits and deletes buckets: {@code kepler buckets}. */
@Command(
        name = "buckets",
        description = {
            "Lists buckets with their usage, creates or deletes them, or sets versioning, quotas and expiry.",
            "The usage includes older versions and unfinished uploads. It shows the result of the last count."
        },
        footer = {
            "",
            "Examples:",
            "  kepler buckets",
            "  kepler buckets --create photos --create reports   (the same as: kepler mb photos reports)",
            "  kepler buckets --keep-versions reports            (see: kepler versions --help)",
            "  kepler buckets --set-quota photos --max-size 50GB --max-files 100000",
            "  kepler buckets --expire photos/tmp/ --after 2h --dry-run",
            "  kepler buckets --count photos                     (the usage of this moment)",
            "  kepler buckets --delete photos                    (which must be empty)"
        })
public final class BucketsCommand extends ClientCommand {
    @Option(
            names = "--create",
            paramLabel = "BUCKET",
            converter = Conversions.BucketName.class,
            description = "Create this bucket if it does not exist.")
    private List<String> toCreate = new ArrayList<>();

    @Option(
            names = "--delete",
            paramLabel = "BUCKET",
            converter = Conversions.BucketName.class,
            description = "Delete this bucket. It must be empty, otherwise the exit code is 4.")
    private List<String> toDelete = new ArrayList<>();

    @Option(
            names = "--keep-versions",
            paramLabel = "BUCKET",
            converter = Conversions.BucketName.class,
            description = "Keep the files that are replaced or deleted in this bucket from now on.")
    private List<String> toKeep = new ArrayList<>();

    @Option(
            names = "--suspend-versions",
            paramLabel = "BUCKET",
            converter = Conversions.BucketName.class,
            description = "Stop keeping new versions in this bucket. Existing versions stay.")
    private List<String> toSuspend = new ArrayList<>();

    @Option(
            names = "--encrypt",
            paramLabel = "BUCKET",
            converter = Conversions.BucketName.class,
            description = "Encrypt the new files of this bucket. The nodes need the key in S3_KEY_FILE.")
    private List<String> toEncrypt = new ArrayList<>();

    @Option(
            names = "--encryption-key",
            paramLabel = "NAME",
            description = "The name of the key for --encrypt. Default: default.")
    private Optional<String> encryptionKey = Optional.empty();

    @Option(
            names = "--stop-encrypting",
            paramLabel = "BUCKET",
            converter = Conversions.BucketName.class,
            description = "Store the new files of this bucket unencrypted. Encrypted files stay readable.")
    private List<String> toLeavePlain = new ArrayList<>();

    @Option(
            names = "--set-quota",
            paramLabel = "BUCKET",
            converter = Conversions.BucketName.class,
            description =
                    "Replace the quota of this bucket by --max-size and --max-files. It needs the operate permission.")
    private List<String> toLimit = new ArrayList<>();

    @Option(
            names = "--max-size",
            paramLabel = "SIZE",
            description = "Maximum size for --set-quota, such as 500MB or 2TiB.")
    private @Nullable String maxSize;

    @Option(
            names = "--max-files",
            paramLabel = "N",
            description = "Maximum number of files for --set-quota, including older versions.")
    private @Nullable Long maxFiles;

    @Option(
            names = "--clear-quota",
            paramLabel = "BUCKET",
            converter = Conversions.BucketName.class,
            description = "Remove the quota of this bucket. It needs the operate permission.")
    private List<String> toFree = new ArrayList<>();

    @Option(
            names = "--count",
            paramLabel = "BUCKET",
            converter = Conversions.BucketName.class,
            description = "Count this bucket now, which lists all its versions.")
    private List<String> toCount = new ArrayList<>();

    @Mixin
    private final ExpiryFlags expiry = new ExpiryFlags();

    @Override
    public void check() {
        expiry.check(hasWork());
        if (encryptionKey.isPresent() && toEncrypt.isEmpty()) {
            throw new IllegalArgumentException("--encryption-key needs --encrypt BUCKET");
        } else if (!Collections.disjoint(toEncrypt, toLeavePlain)) {
            throw new IllegalArgumentException("give --encrypt or --stop-encrypting for a bucket, not both");
        }
        Words.named("--encryption-key", () -> encrypted(BucketSettings.DEFAULTS));
        if (toLimit.isEmpty() != quota().isNone()) {
            throw new IllegalArgumentException(
                    toLimit.isEmpty()
                            ? "--max-size and --max-files need --set-quota BUCKET"
                            : "--set-quota needs --max-size, --max-files or both");
        } else if (!Collections.disjoint(toLimit, toFree)) {
            throw new IllegalArgumentException("give --set-quota or --clear-quota for a bucket, not both");
        }
    }

    private BucketSettings encrypted(BucketSettings settings) {
        return encryptionKey.map(settings::withEncryption).orElseGet(settings::withEncryption);
    }

    private static void setEncryption(
            KeplerCluster cluster, List<String> names, UnaryOperator<BucketSettings> change, Output output)
            throws IOException {
        for (String name : names) {
            BucketInfo bucket = cluster.changeBucket(name, change);
            output.changes().add("set the encryption of " + name);
            output.result(() -> line(bucket, true), () -> JsonShapes.bucket(bucket));
        }
    }

    /** Only some nodes may have the key. */
    private static void warnOfKeys(KeplerCluster cluster, Output output) throws IOException {
        try {
            String problem = cluster.status().health().keyProblem();
            if (!problem.isEmpty()) {
                output.note("warning: puts may fail, because " + problem);
            }
        } catch (ForbiddenException | UnavailableException unknown) {
            // The change is made, and the nodes log each difference.
        }
    }

    private Quota quota() {
        Quota size = maxSize == null ? Quota.NONE : Quota.NONE.withBytes(Conversions.size("--max-size", maxSize));
        Long files = maxFiles;
        return files == null ? size : Words.named("--max-files", () -> size.withFiles(files));
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        for (String name : toCreate) {
            // A bucket that is to encrypt never exists without that setting, whatever fails afterwards.
            MbCommand.create(
                    cluster,
                    name,
                    toEncrypt.contains(name) ? Optional.of(encrypted(BucketSettings.DEFAULTS)) : Optional.empty(),
                    output);
        }
        setVersioning(cluster, toKeep, BucketSettings.Versioning.ON, output);
        setVersioning(cluster, toSuspend, BucketSettings.Versioning.SUSPENDED, output);
        setEncryption(cluster, toEncrypt, this::encrypted, output);
        if (!toEncrypt.isEmpty()) {
            warnOfKeys(cluster, output);
        }
        setEncryption(cluster, toLeavePlain, BucketSettings::withoutEncryption, output);
        expiry.run(cluster, environment(), output);
        for (String name : toLimit) {
            show(ClusterAdmin.of(cluster).quotas().set(name, quota()), output);
            output.changes().add("set the quota of " + name);
        }
        for (String name : toFree) {
            show(ClusterAdmin.of(cluster).quotas().set(name, Quota.NONE), output);
            output.changes().add("removed the quota of " + name);
        }
        for (String name : toCount) {
            show(ClusterAdmin.of(cluster).quotas().count(name), output);
        }
        for (String name : toDelete) {
            cluster.deleteBucket(name);
            output.changes().add("deleted bucket " + name);
            output.result(() -> "deleted " + name, () -> named("deleted", name));
        }
        if (!hasWork() && expiry.isEmpty()) {
            list(cluster, output);
        }
        return ExitCode.OK;
    }

    private boolean hasWork() {
        return !Stream.of(toEncrypt, toLeavePlain, toCreate, toKeep, toSuspend, toLimit, toFree, toCount, toDelete)
                .allMatch(List::isEmpty);
    }

    private static void list(KeplerCluster cluster, Output output) throws IOException {
        Optional<ListOptions> next = Optional.of(ListOptions.prefix(""));
        while (next.isPresent()) {
            BucketPage page = cluster.bucketPage(next.get());
            Map<String, BucketUsage> usage = usageOf(cluster, next.get());
            for (BucketInfo bucket : page.buckets()) {
                show(ExpiryFlags.withRules(cluster, bucket), Optional.ofNullable(usage.get(bucket.name())), output);
            }
            next = page.next().map(next.get()::withAfter);
        }
    }

    private static Map<String, BucketUsage> usageOf(KeplerCluster cluster, ListOptions page) throws IOException {
        return ClusterAdmin.of(cluster).quotas().usagePage(page).buckets().stream()
                .collect(Collectors.toMap(BucketUsage::bucket, usage -> usage));
    }

    private static void show(BucketUsage usage, Output output) {
        output.result(
                () -> usage.bucket() + "  " + UsageShapes.text(usage),
                () -> UsageShapes.addTo(named("bucket", usage.bucket()), usage));
    }

    private static void show(BucketInfo bucket, Optional<BucketUsage> usage, Output output) {
        output.result(
                () -> line(bucket, true)
                        + usage.map(known -> "  " + UsageShapes.text(known)).orElse("")
                        + ExpiryFlags.lines(bucket),
                () -> usage.map(known -> UsageShapes.addTo(JsonShapes.bucket(bucket), known))
                        .orElseGet(() -> JsonShapes.bucket(bucket)));
    }

    private static void setVersioning(
            KeplerCluster cluster, List<String> names, BucketSettings.Versioning versioning, Output output)
            throws IOException {
        for (String name : names) {
            BucketInfo bucket = cluster.changeBucket(name, settings -> settings.withVersioning(versioning));
            output.changes().add("set the versioning of " + name);
            output.result(() -> line(bucket, true), () -> JsonShapes.bucket(bucket));
        }
    }

    static String line(BucketInfo bucket, boolean detailed) {
        BucketSettings.Versioning versioning = bucket.settings().versioning();
        String remark =
                versioning == BucketSettings.Versioning.OFF ? "" : "  versioning " + JsonShapes.word(versioning);
        remark += bucket.settings()
                .encryptionKey()
                .map(key -> "  encrypted with key " + Visible.name(KeyNames.withoutKeys(key)))
                .orElse("");
        return detailed ? String.format("%-24s  %s%s", bucket.createdAt(), bucket.name(), remark) : bucket.name();
    }

    public static JsonObject named(String what, String bucket) {
        JsonObject object = new JsonObject();
        object.addProperty(what, bucket);
        return object;
    }
}
