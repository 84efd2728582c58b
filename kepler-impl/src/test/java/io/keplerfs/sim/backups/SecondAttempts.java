package io.keplerfs.sim.backups;

import com.google.common.util.concurrent.MoreExecutors;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ConfigBackup;
import io.keplerfs.admin.ConfigBackup.ApplyOptions;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorCopy.RestoreOptions;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.config.ClusterConfig;
import io.keplerfs.backup.config.SavedConfig;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.mirror.ManualMirror;
import io.keplerfs.backup.restore.MirrorPromotion;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.sim.whole.World;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.crypto.spec.SecretKeySpec;

/**
 * Checks law 11. An operator recovers a bucket with drawn commands, which can fail halfway, be repeated or come too early. Between them,
 * clients change files and settings at both sites, and the mirror stalls unless a step lets it send.
 */
final class SecondAttempts {
    private static final int STEPS = 7;
    private static final String ACCESS_KEY = "leaked";
    private static final Pattern AGE = Pattern.compile("as of (\\S+Z)");

    private enum Loss {
        SITE,
        SITE_AND_KEY_FILE,
        SOME_FILES,
        SWITCH
    }

    private enum Command {
        RESTORE,
        RESTORE_KEY,
        RESTORE_TO_A_TIME,
        APPLY_RESTORE,
        APPLY,
        APPLY_WITHOUT_FILES,
        ADOPT,
        ADOPT_FORCE,
        PROMOTE
    }

    private enum Event {
        FILE,
        SETTING,
        MIRROR_SENDS,
        EXPORT,
        VERIFY,
        REVOCATION
    }

    private final MirroredBucket scene;
    private final UserDecisions decisions;
    private final Loss loss;
    private final Set<World> revokedAt = new HashSet<>();
    private final StringBuilder transcript = new StringBuilder();
    private final List<ClusterConfig> exports = new ArrayList<>();
    private World from;
    private World home;
    private ManualMirror mirror;
    private Instant firstBackup = Instant.EPOCH;
    private Instant printedAge = Instant.MAX;
    private boolean lacksKeyFile;
    private boolean isPromoted;

    SecondAttempts(MirroredBucket scene) {
        this.scene = scene;
        this.decisions = new UserDecisions(scene);
        this.loss = scene.draw(Stream.of(Loss.values())
                .filter(one -> one != Loss.SWITCH || scene.targetNodes.isPresent())
                .toList());
        this.lacksKeyFile = loss == Loss.SITE_AND_KEY_FILE;
        this.mirror = scene.mirror;
        this.from = scene.sourceNodes;
        this.home = switch (loss) {
            case SOME_FILES -> from;
            case SWITCH -> scene.targetNodes.orElseThrow();
            default -> scene.clusters.newCluster(1, !lacksKeyFile);
        };
    }

    void tell() throws IOException {
        for (World site : List.of(from, home)) {
            // A lease proves that a node has the target.
            SystemBucket.create(at(site)).put(SystemBucket.lease(scene.target().name()), new byte[0]);
        }
        scene.source.admin().mirrors().add(scene.name, scene.target().name(), MirrorOptions.defaults());
        scene.source.admin().accessKeys().importKey(ACCESS_KEY, "the-secret-of-the-key", AccessKeyOptions.named("app"));
        for (String key : UserDecisions.FILES) {
            decisions.changeFile(scene.source, key, false);
            happen(Event.SETTING);
        }
        happen(Event.MIRROR_SENDS);
        firstBackup = scene.clusters.wall();
        happen(Event.EXPORT);
        recover();
        if (loss == Loss.SWITCH) {
            goBack();
            recover();
        }
    }

    private void recover() throws IOException {
        for (int step = 0; step < STEPS; step++) {
            for (int events = scene.random.nextInt(step == 0 ? 8 : 3); events > 0; events--) {
                if (hasClients()
                        && (loss == Loss.SOME_FILES ? scene.random.nextBoolean() : scene.random.nextInt(3) > 0)) {
                    changeAtHome();
                } else if (loss == Loss.SOME_FILES || !hasAdopted()) {
                    happen(scene.draw(List.of(Event.values())));
                }
            }
            run(scene.draw(commands()), scene.random.nextInt(4) == 0);
            if (lacksKeyFile && scene.random.nextBoolean()) {
                scene.clusters.setKeys(home, List.of(new SecretKeySpec(new byte[32], "AES")));
                lacksKeyFile = false;
            }
        }
    }

    private List<Command> commands() throws IOException {
        if (loss == Loss.SWITCH) {
            return List.of(Command.PROMOTE, Command.PROMOTE, Command.APPLY_WITHOUT_FILES, Command.APPLY, Command.ADOPT);
        }
        List<Command> all = new ArrayList<>(List.of(Command.values()));
        all.addAll(List.of(Command.RESTORE, Command.APPLY_RESTORE, Command.APPLY_RESTORE));
        if (!hasClients()) {
            // That would be the decision to begin without the backup.
            all.remove(Command.APPLY_WITHOUT_FILES);
        }
        if (scene.targetNodes.isEmpty()) {
            // An S3 server has the real clock.
            all.remove(Command.RESTORE_TO_A_TIME);
        }
        return all;
    }

    private void goBack() throws IOException {
        scene.require(11, run(Command.PROMOTE, false), "the promotion cannot be completed" + transcript);
        run(Command.APPLY_WITHOUT_FILES, false);
        at(from).changeBucket(
                        scene.name,
                        now -> FollowRule.removeFrom(now, scene.target().name())
                                .withVersioning(BucketSettings.Versioning.ON));
        run(Command.ADOPT_FORCE, false);
        mirror = scene.mirrorFrom(home, new KeplerSite(at(from), scene.name));
        home = from;
        from = scene.targetNodes.orElseThrow();
        isPromoted = false;
        printedAge = Instant.MAX;
        decisions.swapSites();
        happen(Event.MIRROR_SENDS);
        happen(Event.EXPORT);
    }

    private boolean hasClients() throws IOException {
        return loss == Loss.SWITCH
                ? isPromoted
                : !lacksKeyFile
                        && new RestoreDestination(at(home), scene.name).find().isPresent();
    }

    private boolean hasAdopted() throws IOException {
        try (InnerCopy copy = copyFor(at(home))) {
            Optional<Instant> owner = copy.owner().map(BucketInfo::createdAt);
            return owner.isPresent()
                    && owner.equals(
                            new RestoreDestination(at(home), scene.name).find().map(BucketInfo::createdAt));
        }
    }

    private void changeAtHome() throws IOException {
        scene.clusters.pause(Duration.ofMillis(100));
        if (scene.random.nextInt(3) == 0) {
            decisions.changeSetting(at(home), any(UserDecisions.NOTES), true);
        } else {
            decisions.changeFile(at(home), any(UserDecisions.FILES), true);
        }
    }

    /** At the site whose mirror has made the backup. */
    private void happen(Event event) throws IOException {
        scene.clusters.pause(Duration.ofMillis(event == Event.MIRROR_SENDS ? 1100 : 100));
        transcript.append("\n      ").append(event);
        switch (event) {
            case FILE -> decisions.changeFile(at(from), any(UserDecisions.FILES), loss == Loss.SOME_FILES);
            case SETTING -> decisions.changeSetting(at(from), any(UserDecisions.NOTES), loss == Loss.SOME_FILES);
            case EXPORT -> exports.add(ClusterConfig.of(at(from), scene.clusters.wall()));
            case MIRROR_SENDS -> send();
            case VERIFY -> verify();
            case REVOCATION -> {
                if (!at(from).admin().accessKeys().list().isEmpty()) {
                    at(from).admin().accessKeys().remove(ACCESS_KEY);
                    revokedAt.add(from);
                }
            }
        }
    }

    private void send() throws IOException {
        try {
            mirror.send(UserDecisions.FILES);
        } catch (OperatorNeededException | TargetDownException stopped) {
            transcript.append(" is refused");
        }
    }

    private void verify() throws IOException {
        try (InnerCopy copy = scene.openCopy(at(from), loss == Loss.SWITCH ? Optional.of(home) : scene.targetNodes)) {
            MirrorCopy.Report report = copy.verify(false, finding -> {});
            if (report.isClean()) {
                Map<String, String> saved =
                        copy.owner().orElseThrow().settings().notes();
                Map<String, String> own =
                        at(from).bucketInfo(scene.name).settings().notes();
                for (String note : UserDecisions.NOTES) {
                    scene.require(
                            11,
                            Objects.equals(saved.get(note), own.get(note))
                                    || report.differingSettings().containsKey(RestorePlan.nameOf(note)),
                            "verify passes a backup with another " + note);
                }
            }
        }
    }

    /** Returns whether the command would exit with 0. */
    private boolean run(Command command, boolean failsHalfway) throws IOException {
        scene.clusters.pause(Duration.ofMillis(100));
        Map<String, String> before = decisions.observe(at(home));
        boolean hadAdopted = hasAdopted();
        int start = transcript.append("\n      ").append(command).append(": ").length();
        boolean succeeds;
        try {
            succeeds = execute(command, failsHalfway ? failingAfter(scene.random.nextInt(45)) : at(home));
        } catch (IOException failure) {
            transcript.append(failure);
            succeeds = false;
        }
        String printed = transcript.substring(start);
        AGE.matcher(printed).results().forEach(age -> printedAge = Instant.parse(age.group(1)));
        Map<String, String> after = decisions.observe(at(home));
        // The lines of a failed command count only for what it has changed.
        boolean counts = succeeds || hadAdopted != hasAdopted();
        decisions.excuse(
                after,
                subject -> printed.contains(subject)
                        && (counts || !before.getOrDefault(subject, "").equals(after.getOrDefault(subject, ""))));
        Instant age = command == Command.RESTORE_TO_A_TIME ? firstBackup : printedAge;
        decisions.excuse(after, subject -> decisions.isNewerElsewhere(subject, age));
        scene.world.count("Command." + command + (succeeds ? " succeeds" : " fails"));
        if (succeeds) {
            isPromoted |= command == Command.PROMOTE;
            boolean isPartial = Set.of(
                            Command.RESTORE_KEY, Command.RESTORE_TO_A_TIME, Command.APPLY, Command.APPLY_WITHOUT_FILES)
                    .contains(command);
            decisions.judge(after, !isPartial, transcript);
        }
        scene.require(
                11,
                !revokedAt.contains(home)
                        || at(home).admin().accessKeys().list().isEmpty(),
                "a revoked key is back");
        return succeeds;
    }

    private boolean execute(Command command, KeplerCluster cluster) throws IOException {
        return switch (command) {
            case RESTORE -> restore(cluster, RestoreOptions.defaults());
            case RESTORE_KEY -> restore(cluster, RestoreOptions.defaults().withKey(any(UserDecisions.FILES)));
            case RESTORE_TO_A_TIME -> restore(cluster, RestoreOptions.defaults().withTime(firstBackup));
            case APPLY_RESTORE -> apply(cluster, ApplyOptions.defaults().withRestore(name -> scene.target()));
            case APPLY -> apply(cluster, ApplyOptions.defaults());
            case APPLY_WITHOUT_FILES -> apply(cluster, ApplyOptions.defaults().withoutFiles());
            case ADOPT, ADOPT_FORCE -> adopt(cluster, command == Command.ADOPT_FORCE);
            case PROMOTE ->
                printReport(new MirrorPromotion(
                                cluster,
                                scene.name,
                                scene.clusters,
                                count -> MoreExecutors.newDirectExecutorService(),
                                this::print)
                        .run(false));
        };
    }

    private boolean restore(KeplerCluster cluster, RestoreOptions options) throws IOException {
        try (InnerCopy copy = copyFor(cluster)) {
            return printReport(copy.restoreWithAdvice(options, this::print, transcript::append)
                    .report());
        }
    }

    private boolean adopt(KeplerCluster cluster, boolean force) throws IOException {
        try (InnerCopy copy = copyFor(cluster)) {
            copy.adopt(force ? InnerCopy.Adoption.FORCED : InnerCopy.Adoption.CHECKED, this::print, this::printReport);
            return true;
        }
    }

    private boolean apply(KeplerCluster cluster, ApplyOptions options) throws IOException {
        return new SavedConfig(any(exports), (into, bucket, target) -> copyFor(into), scene.clusters, new Random(1))
                        .apply(
                                cluster,
                                options,
                                line -> transcript.append(
                                        line.action() + " " + line.subject() + ": " + line.detail() + "; "))
                        .stream()
                        .noneMatch(ConfigBackup.Difference::needsALook);
    }

    private void print(MirrorCopy.Finding finding) {
        if (finding.outcome().needsALook() || finding.hasRemark()) {
            transcript.append(finding.outcome() + " " + finding.key() + ": " + finding.detail() + "; ");
        }
    }

    /** A backup whose age is unknown may lack any change. */
    private boolean printReport(MirrorCopy.Report report) {
        transcript.append(report.differingSettings().keySet());
        report.completeAt()
                .or(() -> Optional.of(Instant.EPOCH).filter(unknown -> printedAge.equals(Instant.MAX)))
                .ifPresent(age -> transcript.append(" as of " + age + " "));
        return report.isClean();
    }

    private KeplerCluster failingAfter(int calls) {
        AtomicInteger left = new AtomicInteger(calls);
        return scene.world.threads.blocking(home.nodes.get(0).cluster(), call -> {
            if (left.decrementAndGet() >= 0) {
                return call.call();
            } else if (left.get() == -1 && scene.random.nextBoolean()) {
                CompletableFuture<?> unused = call.call();
            }
            return CompletableFuture.failedFuture(new UnavailableException("the connection is lost"));
        });
    }

    private InnerCopy copyFor(KeplerCluster cluster) throws IOException {
        return scene.openCopy(cluster, loss == Loss.SWITCH ? Optional.of(from) : scene.targetNodes);
    }

    private KeplerCluster at(World site) {
        return scene.clusters.connect(site);
    }

    private <T> T any(List<T> values) {
        return values.get(scene.random.nextInt(values.size()));
    }
}
