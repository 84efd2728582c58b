package io.keplerfs.cli.admin;

import com.google.gson.JsonObject;
import io.keplerfs.KeplerException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.FollowerStatus.State;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.cli.commands.Conversions;
import io.keplerfs.cli.commands.FilePath;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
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
        description = "Keeps a copy of a bucket at another site, and shows the progress of mirrors and webhooks.",
        footer = {
            "",
            "TARGET is a name from the TARGETS_FILE of the nodes.",
            "The target has every change that is older than the time in the column LAG.",
            "",
            "  kepler mirror add photos offsite       copy all files, and then each change",
            "  kepler mirror list [BUCKET [TARGET]]   with --failed, the keys that targets have refused",
            "  kepler mirror pause photos offsite",
            "  kepler mirror resume photos offsite    continue, and retry the failed keys",
            "  kepler mirror remove photos offsite    the copy stays at the target",
            "",
            "These commands connect to the target directly, and exit with 1 if they report a problem with a file:",
            "  kepler mirror verify photos offsite    compare each file with its copy",
            "  kepler mirror restore offsite photos   fetch the files, into a new bucket or one that exists",
            "                                         photos/KEY or photos/FOLDER/ fetches only that",
            "  kepler mirror adopt photos offsite     after a restore: let this bucket write to the copy",
            "",
            "To continue at a KeplerFS target, run 'kepler mirror promote photos' there."
        })
public final class MirrorCommand extends FollowerCommand {
    /** A target that refuses the mirror does so within this time. */
    private static final int SECONDS_TO_WATCH = 5;

    private final MirrorCopyActions copies = new MirrorCopyActions();

    @Command(name = "add", description = "Copies all files, and then each change.")
    int add(
            @Mixin Names names,
            @Option(
                            names = "--no-deletes",
                            description =
                                    "Files that are deleted here stay at the target. A restore brings them back, and a public policy can then publish them.")
                    boolean noDeletes,
            @Option(
                            names = "--no-history",
                            description =
                                    "Accept a target that keeps no versions. A delete then destroys the copy too.")
                    boolean noHistory)
            throws IOException {
        MirrorOptions options = MirrorOptions.defaults().withDeletes(!noDeletes).withHistory(!noHistory);
        return exitCodeOf(cluster ->
                addAndWatch(ClusterAdmin.of(cluster), names, options, output()).code());
    }

    @Command(name = "verify", description = "Compares each file with its copy.")
    int verify(
            @Mixin Names names,
            @Mixin MirrorCopyActions.TargetsFlag targets,
            @Mixin MirrorCopyActions.TargetBucketFlag place,
            @Option(
                            names = "--bytes",
                            description =
                                    "Also read each copy, and make the checks of a restore: its SHA-256, its MAC, and that the nodes have the encryption keys.")
                    boolean bytes)
            throws IOException {
        return exitCodeOf(cluster -> copies.verify(
                cluster, names.bucket, place.applyTo(targets.find(names.target, environment())), bytes, output()));
    }

    @Command(name = "adopt", description = "After a restore: lets this bucket write to the copy.")
    int adopt(
            @Mixin Names names,
            @Mixin MirrorCopyActions.TargetsFlag targets,
            @Mixin MirrorCopyActions.TargetBucketFlag place,
            @Option(
                            names = "--force",
                            description =
                                    "Adopt the target even if it has files or stricter settings that the bucket lacks. They are lost.")
                    boolean force)
            throws IOException {
        return connected(cluster ->
                copies.adopt(cluster, names.bucket, targets.find(names.target, environment()), place, force, output()));
    }

    @Command(name = "restore", description = "Fetches the files, into a new bucket or one that exists.")
    int restore(
            @Parameters(paramLabel = "TARGET", description = "The name of the target.") String target,
            @Parameters(
                            converter = Conversions.BucketOrPath.class,
                            paramLabel = "BUCKET[/PATH]",
                            description = "The bucket of this cluster, or one file or folder in it.")
                    FilePath path,
            @Mixin MirrorCopyActions.TargetsFlag targets,
            @Mixin MirrorCopyActions.RestoreFlags flags)
            throws IOException {
        return exitCodeOf(cluster ->
                copies.restore(cluster, path, targets.find(target, environment()), targets, flags, output()));
    }

    @Command(
            name = "promote",
            description = "At a KeplerFS target: makes the copy the live bucket, with the settings of the original.")
    int promote(
            @Parameters(
                            converter = Conversions.BucketName.class,
                            paramLabel = "BUCKET",
                            description = "The bucket of this cluster.")
                    String bucket,
            @Option(
                            names = "--force",
                            description = "Go on even if copies are missing, outdated, changed or cannot be decrypted.")
                    boolean force)
            throws IOException {
        return exitCodeOf(cluster -> copies.promote(cluster, bucket, force, output()));
    }

    @Override
    public Optional<String> advice(Throwable failure) {
        return copies.advice(failure).or(() -> super.advice(failure));
    }

    /** It also watches the first attempt, because the node that sends may be another one than the one that has tried the target. */
    private ExitCode addAndWatch(ClusterAdmin admin, Names names, MirrorOptions options, Output output)
            throws IOException {
        Mirrors mirrors = admin.mirrors();
        FollowerStatus status = mirrors.add(names.bucket, names.target, options);
        output.changes().add("added the mirror");
        for (int i = 0; i < SECONDS_TO_WATCH && status.state() == State.STARTING && status.changes() == 0; i++) {
            pause();
            status = named(mirrors, names.bucket, names.target).stream()
                    .findAny()
                    .orElse(status);
        }
        show(status);
        MirrorText.noteFirstPasses(admin, List.of(status), output);
        if (status.state() == State.STOPPED) {
            output.note("The mirror is added, and begins when the cause is removed.");
            return ExitCode.FAILED;
        } else if (status.state() == State.RETRYING) {
            output.note("The mirror is added, and keeps trying the target. Until that succeeds, there is no backup.");
        } else {
            warnOfKey(mirrors, names, output);
        }
        return ExitCode.OK;
    }

    private static void warnOfKey(Mirrors mirrors, Names names, Output output) {
        try {
            mirrors.keyWarning(names.bucket, names.target).ifPresent(warning -> {
                output.note("warning: " + warning);
                JsonObject note = new JsonObject();
                note.addProperty("warning", warning);
                output.jsonNote(note);
            });
        } catch (KeplerException unknown) {
            // The mirror is added, so the command must not fail.
        }
    }

    @Override
    List<FollowerStatus> all(Mirrors mirrors) throws IOException {
        return mirrors.list();
    }

    @Override
    String text(List<FollowerStatus> followers) {
        return followers.isEmpty() ? "no mirrors and no webhooks" : MirrorText.table(followers);
    }

    @Override
    String removed(Names names) {
        return "bucket " + names.bucket + " sends nothing more to " + names.target + ". What is there stays";
    }
}
