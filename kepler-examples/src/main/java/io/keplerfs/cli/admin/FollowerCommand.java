package io.keplerfs.cli.admin;

import com.google.gson.JsonObject;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.cli.commands.ClusterCommand;
import io.keplerfs.cli.commands.Conversions;
import io.keplerfs.cli.console.ErrorReport;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.text.BucketAndKey;
import io.keplerfs.text.Words;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The actions that mirrors and webhooks share. */
@Command
abstract class FollowerCommand extends ClusterCommand implements ErrorReport.WithAdvice {
    /** Names one follower. */
    static final class Names {
        @Parameters(
                index = "0",
                converter = Conversions.BucketName.class,
                paramLabel = "BUCKET",
                description = "The bucket of this cluster.")
        String bucket = "";

        @Parameters(index = "1", paramLabel = "TARGET", description = "The name of the target.")
        String target = "";
    }

    /** The followers that this command shows. */
    abstract List<FollowerStatus> all(Mirrors mirrors) throws IOException;

    abstract String text(List<FollowerStatus> followers);

    /** Returns the mirrors, if this command may change that follower. */
    Mirrors toChange(KeplerCluster cluster, Names names) throws IOException {
        return ClusterAdmin.of(cluster).mirrors();
    }

    @Command(name = "list", description = "Shows the state and the lag of each target.")
    int list(
            @Parameters(arity = "0..1", defaultValue = "", paramLabel = "BUCKET", description = "Default: all buckets.")
                    String bucket,
            @Parameters(arity = "0..1", defaultValue = "", paramLabel = "TARGET", description = "Default: all targets.")
                    String target,
            @Option(names = "--failed", description = "Show the keys that targets have refused, and why.")
                    boolean failed)
            throws IOException {
        String name = bucket.isEmpty() ? bucket : BucketAndKey.bucketOnly(bucket);
        return connected(cluster -> {
            Mirrors mirrors = ClusterAdmin.of(cluster).mirrors();
            List<FollowerStatus> followers = named(mirrors, name, target);
            if (failed) {
                listFailedKeys(mirrors, followers, output());
            } else {
                output().result(() -> text(followers), () -> MirrorText.json(followers));
                MirrorText.noteFirstPasses(ClusterAdmin.of(cluster), followers, output());
            }
        });
    }

    @Command(name = "pause", description = "Sends nothing until it is resumed.")
    int pause(@Mixin Names names) throws IOException {
        return connected(cluster -> show(toChange(cluster, names).pause(names.bucket, names.target)));
    }

    @Command(name = "resume", description = "Continues, and retries the failed keys.")
    int resume(
            @Mixin Names names,
            @Option(
                            names = "--from",
                            paramLabel = "all|now",
                            description =
                                    "Start again. 'all' begins with every existing file. 'now' skips to the next change, and is only for webhooks.")
                    Optional<String> from)
            throws IOException {
        Optional<Mirrors.Start> start = from.flatMap(word -> Words.constant(Mirrors.Start.class, word));
        require(from.isEmpty() || start.isPresent(), "'resume' needs all or now for --from");
        return connected(cluster -> show(
                start.isPresent()
                        ? toChange(cluster, names).restart(names.bucket, names.target, start.get())
                        : toChange(cluster, names).resume(names.bucket, names.target)));
    }

    @Command(name = "remove", description = "Sends nothing more. What is at the target stays.")
    int remove(@Mixin Names names) throws IOException {
        return connected(cluster -> {
            if (!toChange(cluster, names).remove(names.bucket, names.target)) {
                throw new NotFoundException(
                        "bucket " + names.bucket + " has no mirror and no webhook to target '" + names.target + "'");
            }
            JsonObject json = names(names.bucket, names.target);
            json.addProperty("removed", true);
            output().result(() -> removed(names), () -> json);
        });
    }

    abstract String removed(Names names);

    @Override
    public Optional<String> advice(Throwable failure) {
        return failure instanceof IndeterminateException
                ? Optional.of("It is safe to repeat the command.")
                : Optional.empty();
    }

    private static void listFailedKeys(Mirrors mirrors, List<FollowerStatus> followers, Output output)
            throws IOException {
        for (FollowerStatus one : followers) {
            for (FollowerStatus.FailedKey key : one.failedKeys() == 0
                    ? List.<FollowerStatus.FailedKey>of()
                    : mirrors.failedKeys(one.bucket(), one.target())) {
                JsonObject json = names(one.bucket(), one.target());
                json.addProperty("key", key.key());
                json.addProperty("reason", key.reason());
                output.item(
                        () -> Visible.name(
                                one.bucket() + "/" + key.key() + " to " + one.target() + ": " + key.reason()),
                        () -> json);
            }
        }
    }

    static JsonObject names(String bucket, String target) {
        JsonObject json = new JsonObject();
        json.addProperty("bucket", bucket);
        json.addProperty("target", target);
        return json;
    }

    /** An empty name stands for all. */
    List<FollowerStatus> named(Mirrors mirrors, String bucket, String target) throws IOException {
        return all(mirrors).stream()
                .filter(one -> bucket.isEmpty() || one.bucket().equals(bucket))
                .filter(one -> target.isEmpty() || one.target().equals(target))
                .toList();
    }

    void show(FollowerStatus status) {
        output().result(() -> text(List.of(status)), () -> MirrorText.json(status));
    }
}
