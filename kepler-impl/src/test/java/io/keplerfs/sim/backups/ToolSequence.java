package io.keplerfs.sim.backups;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PartUpload;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.files.lookup.SalvagedVersion;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.PastFolder;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Checks law 7. A bucket changes for some days, has a backup of its disk from each night, and a mirror that may be behind. Then the
 * tools run in a drawn order in a new cluster. After each, every file must have the newest state that a tool has brought.
 */
final class ToolSequence {
    private static final List<String> KEYS = List.of("a", "d/log", "d/log.parts", "z");
    private static final int DAYS = 3;
    private static final int MOST_STEPS = 7;
    private static final MirrorCopy.RestoreOptions PLAIN = MirrorCopy.RestoreOptions.defaults();

    private enum Step {
        REBUILD,
        MIRROR_RESTORE,
        MIRROR_RESTORE_TO_A_TIME,
        MIRROR_CATCHES_UP,
        RESTORE,
        USER_WRITES,
        ADOPT
    }

    /** The time of the new cluster, which the ids of its versions have. */
    private enum Clock {
        RIGHT,
        BEHIND
    }

    /**
     * @param number rises with each write of a user
     * @param isChosen whether a restore to a time has brought it, so that the user has given up the later copies
     */
    private record State(int number, String content, boolean isChosen) {
        State(int number, String content) {
            this(number, content, false);
        }
    }

    private record Moment(Instant time, Map<String, State> files) {
        Moment only(Predicate<String> isSelected) {
            return new Moment(time, Maps.filterKeys(files, isSelected::test));
        }
    }

    private enum Selection {
        ALL,
        KEY,
        PREFIX
    }

    private record Night(List<Iterable<SalvagedVersion>> image, Map<String, State> files) {}

    private final MirroredBucket scene;
    private final Map<String, State> atSource = new TreeMap<>();
    private final Map<String, State> expected = new TreeMap<>();
    private final List<Night> nights = new ArrayList<>();
    private final List<Moment> ofTarget = new ArrayList<>();
    private final List<Moment> ofHome = new ArrayList<>();
    private final Set<Step> taken = EnumSet.noneOf(Step.class);
    private int writes;
    private boolean hasAdopted;

    ToolSequence(MirroredBucket scene) {
        this.scene = scene;
    }

    void tell() throws IOException {
        int mirroredDays = scene.random.nextInt(1, DAYS + 1);
        for (int day = 0; day < DAYS; day++) {
            for (String key : KEYS) {
                if (atSource.isEmpty() || scene.random.nextInt(4) > 0) {
                    atSource.put(key, write(scene.bucket, key));
                }
            }
            nights.add(new Night(scene.image(atSource.keySet()), Map.copyOf(atSource)));
            if (day < mirroredDays) {
                send();
            }
            scene.clusters.pause(Duration.ofSeconds(scene.random.nextBoolean() ? 1 : 10));
        }
        World home = scene.draw(List.of(Clock.values())) == Clock.RIGHT
                ? scene.clusters.newCluster(1, true)
                : scene.clusters.newClusterBehind(Duration.ofSeconds(3));
        for (int steps = 0; steps < MOST_STEPS && !hasAdopted; steps++) {
            Step step =
                    scene.draw(Stream.of(Step.values()).filter(this::isPossible).toList());
            take(step, home);
            taken.add(step);
            requireExpected(scene.clusters.connect(home).bucket(scene.name));
            ofHome.add(now(expected));
        }
        restoreIntoAClusterFarBehind();
    }

    /** There, the id of a new write is older than its bucket and its copy, as that of a rebuilt file is. */
    private void restoreIntoAClusterFarBehind() throws IOException {
        KeplerCluster late = scene.clusters.connect(scene.clusters.newClusterBehind(Duration.ofHours(1)));
        late.createBucket(scene.name);
        String key = KEYS.get(0);
        VersionId written = late.bucket(scene.name).put(key, scene.content(20)).version();
        scene.restore(late, scene.name, scene.site, PLAIN.withKey(key));
        scene.require(
                7,
                late.bucket(scene.name).find(key).orElseThrow().version().equals(written),
                "a restore has replaced a newer write");
    }

    private boolean isPossible(Step step) {
        return switch (step) {
            case MIRROR_RESTORE -> true;
            // A rebuild leaves a version in its place if 'restore' has put another one on top of it.
            case REBUILD -> !taken.containsAll(Set.of(Step.REBUILD, Step.RESTORE));
            // An S3 server has the real clock.
            case MIRROR_RESTORE_TO_A_TIME -> scene.targetNodes.isPresent();
            case RESTORE -> scene.keepsVersions && ofHome.size() > 1;
            case MIRROR_CATCHES_UP, USER_WRITES -> !taken.isEmpty() && !taken.contains(step);
            case ADOPT -> !taken.isEmpty();
        };
    }

    private void take(Step step, World nodes) throws IOException {
        KeplerCluster home = scene.clusters.connect(nodes);
        switch (step) {
            case REBUILD -> {
                Night night = any(nights);
                scene.rebuild(night.image, home);
                expectNewest(night.files);
            }
            case MIRROR_RESTORE -> restore(home, Iterables.getLast(ofTarget), PLAIN);
            case MIRROR_RESTORE_TO_A_TIME -> {
                Moment then = any(ofTarget);
                restore(home, then, PLAIN.withTime(then.time));
            }
            case MIRROR_CATCHES_UP -> send();
            case RESTORE -> {
                Moment then = any(ofHome);
                PastFolder.of(home, scene.name, "", then.time).restore(FolderOptions.defaults());
                expected.putAll(then.files);
            }
            case USER_WRITES -> {
                String key = any(KEYS);
                expected.put(key, write(home.bucket(scene.name), key));
            }
            case ADOPT -> adopt(nodes);
        }
    }

    private void restore(KeplerCluster home, Moment backup, MirrorCopy.RestoreOptions options) throws IOException {
        String key = any(backup.files.keySet().stream().sorted().toList());
        String prefix = key.substring(0, 1);
        switch (scene.draw(List.of(Selection.ALL, Selection.ALL, Selection.KEY, Selection.PREFIX))) {
            case ALL -> restoreSelected(home, backup, options);
            case KEY -> restoreSelected(home, backup.only(key::equals), options.withKey(key));
            case PREFIX ->
                restoreSelected(home, backup.only(other -> other.startsWith(prefix)), options.withPrefix(prefix));
        }
    }

    private void restoreSelected(KeplerCluster home, Moment backup, MirrorCopy.RestoreOptions options)
            throws IOException {
        BucketState before = BucketState.of(home, scene.name);
        List<MirrorCopy.Finding> predicted = scene.restore(home, scene.name, scene.site, options.withDryRun(true));
        scene.require(2, BucketState.of(home, scene.name).equals(before), "a dry run has changed the bucket");
        Map<String, MirrorCopy.Outcome> named = new TreeMap<>();
        List<MirrorCopy.Finding> findings = scene.restore(home, scene.name, scene.site, options);
        findings.forEach(finding -> named.put(finding.key(), finding.outcome()));
        scene.require(2, findings.equals(predicted), "a dry run says " + predicted + ", and the restore " + findings);
        expectNewest(Maps.transformValues(
                backup.files,
                state -> new State(state.number, state.content, options.time().isPresent())));
        Set<String> newer =
                Sets.filter(backup.files.keySet(), key -> backup.files.get(key).number != expected.get(key).number);
        scene.require(
                7,
                named.equals(Maps.asMap(newer, key -> MirrorCopy.Outcome.KEPT)),
                newer + " are newer, and the restore says " + findings);
    }

    private void adopt(World nodes) throws IOException {
        KeplerCluster home = scene.clusters.connect(nodes);
        boolean wouldLose = Iterables.getLast(ofTarget).files.entrySet().stream()
                .anyMatch(copy -> !expected.containsKey(copy.getKey())
                        || (expected.get(copy.getKey()).number < copy.getValue().number
                                && !expected.get(copy.getKey()).isChosen));
        try {
            scene.copy(home, scene.name, scene.site).adopt(false, finding -> {});
        } catch (PreconditionFailedException refused) {
            scene.require(7, wouldLose, "adopt refuses without a cause: " + refused.getMessage());
            return;
        }
        hasAdopted = true;
        scene.require(7, !wouldLose, "adopt lets the mirror replace a newer copy");
        scene.mirrorFrom(nodes).send(expected.keySet());
        List<MirrorCopy.Finding> findings = scene.restore(home, "drill", scene.site, PLAIN);
        scene.require(7, findings.isEmpty(), "the adopted backup has " + findings);
        requireExpected(home.bucket("drill"));
    }

    private void expectNewest(Map<String, State> brought) {
        brought.forEach(
                (key, state) -> expected.merge(key, state, (one, other) -> one.number >= other.number ? one : other));
    }

    private void requireExpected(Bucket bucket) throws IOException {
        for (String key : KEYS) {
            State state = expected.getOrDefault(key, new State(0, ""));
            scene.require(
                    7,
                    MirroredBucket.read(bucket, key).equals(state.content),
                    bucket.name() + "/" + key + " does not have write " + state.number);
        }
    }

    private State write(Bucket bucket, String key) throws IOException {
        byte[] bytes = scene.content(scene.random.nextBoolean() ? 20 : WholeNode.CHUNK + 20);
        if (key.endsWith("log")) {
            bucket.append(key, bytes);
        } else if (key.endsWith("parts")) {
            PartUpload upload = bucket.beginParts(key, PutOptions.defaults());
            upload.complete(List.of(upload.put(1, bytes).choice()), PutOptions.defaults());
        } else {
            // The first write of a remote client has an id without a time.
            VersionId timeless = new VersionId(new UUID(1, scene.random.nextLong()));
            bucket.put(
                    key,
                    bytes,
                    scene.random.nextInt(3) == 0 ? PutOptions.defaults().withVersion(timeless) : PutOptions.defaults());
        }
        return new State(++writes, MirroredBucket.read(bucket, key));
    }

    private void send() throws IOException {
        scene.mirror.send(atSource.keySet());
        ofTarget.add(now(atSource));
    }

    private Moment now(Map<String, State> files) {
        scene.clusters.pause(Duration.ofMillis(50));
        Moment now = new Moment(scene.clusters.wall(), Map.copyOf(files));
        scene.clusters.pause(Duration.ofMillis(50));
        return now;
    }

    private <T> T any(List<T> values) {
        return values.get(scene.random.nextInt(values.size()));
    }
}
