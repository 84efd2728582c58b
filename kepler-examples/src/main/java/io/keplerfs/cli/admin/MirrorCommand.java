package io.keplerfs.cli.admin;

import com.google.gson.JsonObject;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.FollowerStatus.State;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.commands.Conversions;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ErrorReport;
import io.keplerfs.cli.console.ExitCode;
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

/** Adds, shows, pauses and removes the copies of buckets at other sites: {@code kepler mirror}. */
@Command(
        name = "mirror",
        description = "Keeps a copy of a bucket at another site, and shows how far mirrors and webhooks have come.",
        footer = {
            "",
            "TARGET is a name from the TARGETS_FILE of the nodes. LAG: the target has every change that is older.",
            "",
            "  kepler mirror add photos offsite       copy all files, and then each change",
            "  kepler mirror list [BUCKET [TARGET]]   with --failed, the keys that targets have refused",
            "  kepler mirror pause photos offsite",
            "  kepler mirror resume photos offsite    continue, and retry the failed keys",
            "  kepler mirror remove photos offsite    the copy stays at the target",
            "",
            "These talk to the target themselves, and exit with 1 if a file needs a look:",
            "  kepler mirror verify photos offsite    compare each file with its copy",
            "  kepler mirror restore offsite photos   fetch the files, into a new bucket or one that exists",
            "  kepler mirror adopt photos offsite     after a restore: let this bucket write to the copy"
        })
public final class MirrorCommand extends ClientCommand implements ErrorReport.WithAdvice {
    private static final List<String> ACTIONS =
            List.of("list", "add", "pause", "resume", "remove", "verify", "restore", "adopt");

    /** A target that refuses the mirror does so within this time. */
    private static final int SECONDS_TO_WATCH = 5;

    @Parameters(
            index = "0",
            paramLabel = "list|add|pause|resume|remove|verify|restore|adopt",
            defaultValue = "list",
            converter = Conversions.Keyword.class,
            description = "Default: list.")
    private String action = "list";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "BUCKET",
            description = "The bucket of this cluster. For restore, it comes last.")
    private String bucket = "";

    @Parameters(index = "2", arity = "0..1", paramLabel = "TARGET", description = "The name of the target.")
    private String target = "";

    @Option(names = "--no-deletes", description = "For add: files that are deleted here stay at the target.")
    private boolean noDeletes;

    @Option(
            names = "--no-history",
            description = "For add: accept a target that keeps no versions. A delete then destroys the copy too.")
    private boolean noHistory;

    @Option(names = "--failed", description = "For list: show the keys that targets have refused, and why.")
    private boolean failed;

    @Option(
            names = "--from",
            paramLabel = "all|now",
            description = "For resume: forget the position. Begin with every file, or a webhook with the next change.")
    private Optional<String> from = Optional.empty();

    @Mixin
    private final MirrorCopyActions copyActions = new MirrorCopyActions();

    public MirrorCommand(CommandEnvironment environment) {
        super(environment);
    }

    @Override
    public void check() {
        require(ACTIONS.contains(action), "is no action. Allowed are " + String.join(", ", ACTIONS));
        require(
                action.equals("list") || !target.isEmpty(),
                "needs a bucket and a target, as in 'kepler mirror " + action
                        + (action.equals("restore") ? " offsite photos'" : " photos offsite'"));
        require(action.equals("add") || !(noDeletes || noHistory), "takes neither --no-deletes nor --no-history");
        require(action.equals("list") || !failed, "takes no --failed");
        require(action.equals("resume") || from.isEmpty(), "takes no --from");
        require(from.isEmpty() || start().isPresent(), "needs all or now for --from");
        copyActions.checkFlags(action);
        if (action.equals("restore")) {
            // The files come from the first word, and go to the second.
            String first = bucket;
            bucket = target;
            target = first;
        }
        bucket = bucket.isEmpty() ? bucket : BucketAndKey.bucketOnly(bucket);
    }

    private void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException("'" + action + "' " + otherwise);
        }
    }

    private Optional<Mirrors.Start> start() {
        return from.flatMap(word -> Words.constant(Mirrors.Start.class, word));
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        if (MirrorCopyActions.ACTIONS.contains(action)) {
            return copyActions.run(action, cluster, bucket, target, this);
        }
        Mirrors mirrors = ClusterAdmin.of(cluster).mirrors();
        switch (action) {
            case "add" -> {
                return add(mirrors, output);
            }
            case "pause" -> show(mirrors.pause(bucket, target), output);
            case "resume" ->
                show(
                        start().isPresent()
                                ? mirrors.restart(bucket, target, start().orElseThrow())
                                : mirrors.resume(bucket, target),
                        output);
            case "remove" -> remove(mirrors, output);
            default -> list(mirrors, output);
        }
        return ExitCode.OK;
    }

    @Override
    public Optional<String> advice(Throwable failure) {
        return copyActions.advice(failure);
    }

    /** It also watches the first attempt, because the node that sends may be another one than the one that has tried the target. */
    private ExitCode add(Mirrors mirrors, Output output) throws IOException {
        FollowerStatus status = mirrors.add(
                bucket, target, MirrorOptions.defaults().withDeletes(!noDeletes).withHistory(!noHistory));
        output.changes().add("added the mirror");
        for (int i = 0; i < SECONDS_TO_WATCH && status.state() == State.STARTING && status.changes() == 0; i++) {
            pause();
            status = named(mirrors).stream().findAny().orElse(status);
        }
        show(status, output);
        if (status.state() == State.STOPPED) {
            output.note("The mirror is added, and begins when the cause is removed.");
            return ExitCode.FAILED;
        } else if (status.state() == State.RETRYING) {
            output.note("The mirror is added, and keeps trying the target. Until that succeeds, there is no backup.");
        }
        return ExitCode.OK;
    }

    private void remove(Mirrors mirrors, Output output) throws IOException {
        if (!mirrors.remove(bucket, target)) {
            throw new NotFoundException(
                    "bucket " + bucket + " has no mirror and no webhook to target '" + target + "'");
        }
        JsonObject json = names(bucket, target);
        json.addProperty("removed", true);
        output.result(
                () -> "bucket " + bucket + " sends nothing more to " + target + ". What is there stays", () -> json);
    }

    private void list(Mirrors mirrors, Output output) throws IOException {
        List<FollowerStatus> followers = named(mirrors);
        if (!failed) {
            output.result(
                    () -> followers.isEmpty() ? "no mirrors and no webhooks" : MirrorText.table(followers),
                    () -> MirrorText.json(followers));
            return;
        }
        listFailedKeys(mirrors, followers, output);
    }

    static void listFailedKeys(Mirrors mirrors, List<FollowerStatus> followers, Output output) throws IOException {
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

    private List<FollowerStatus> named(Mirrors mirrors) throws IOException {
        return mirrors.list().stream()
                .filter(one -> bucket.isEmpty() || one.bucket().equals(bucket))
                .filter(one -> target.isEmpty() || one.target().equals(target))
                .toList();
    }

    static JsonObject names(String bucket, String target) {
        JsonObject json = new JsonObject();
        json.addProperty("bucket", bucket);
        json.addProperty("target", target);
        return json;
    }

    private static void show(FollowerStatus status, Output output) {
        output.result(() -> MirrorText.table(List.of(status)), () -> MirrorText.json(status));
    }
}
