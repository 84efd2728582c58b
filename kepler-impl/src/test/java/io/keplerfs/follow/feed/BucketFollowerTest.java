package io.keplerfs.follow.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.BackupProgress;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.FollowerStatus.FailedKey;
import io.keplerfs.admin.FollowerStatus.State;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.backup.MirrorAdmin;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.KeyRefusedException;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Takes the steps of a follower by hand, on a whole node. Its pauses take no time. */
class BucketFollowerTest {
    private static final Target TARGET = Target.kepler("offsite", "http://127.0.0.1:1", "", "");

    private final Clock clock = new Clock();
    private final Receiver receiver = new Receiver();
    private KeplerNode node;
    private KeplerCluster cluster;
    private Bucket box;
    private Bucket system;
    private Mirrors mirrors;
    private BucketFollower follower;

    private static final class Clock implements FollowClock {
        private long nanos;

        @Override
        public long nanoTime() {
            return nanos;
        }

        @Override
        public long clusterMillis() {
            return System.currentTimeMillis() + nanos / 1_000_000;
        }

        @Override
        public Instant wall() {
            return Instant.ofEpochMilli(clusterMillis());
        }

        @Override
        public void pause(Duration time) {
            nanos += time.toNanos();
        }
    }

    private final class Receiver implements Delivery {
        final List<String> delivered = new ArrayList<>();
        final List<Long> attemptSeconds = new ArrayList<>();
        Predicate<String> isDown = key -> false;
        Predicate<String> refuses = key -> false;
        List<String> differences = List.of();
        boolean canList = true;
        boolean acceptsExpiry = true;
        int comparisons;
        final List<Integer> pageSizes = new ArrayList<>();
        Duration timeOfPage = Duration.ZERO;

        @Override
        public void beforeChanges(List<Change> changes) {
            pageSizes.add(changes.size());
            clock.pause(timeOfPage);
        }

        @Override
        public long deliver(Change change) throws IOException {
            if (isDown.test(change.key())) {
                attemptSeconds.add(clock.nanos / 1_000_000_000);
                throw new TargetDownException("the disk there is full");
            } else if (refuses.test(change.key())) {
                throw new KeyRefusedException("the name is too long");
            }
            delivered.add((change.deleted() ? "-" : "") + change.key());
            return 10;
        }

        @Override
        public Optional<String> compare(String position, Consumer<String> differing) throws IOException {
            if (!canList) {
                throw new TargetDownException("the key may not list");
            } else if (position.isEmpty()) {
                return Optional.of("second page");
            }
            comparisons++;
            differences.forEach(differing);
            return Optional.empty();
        }

        @Override
        public void cursorExpired(boolean isOnlyOld, String why) throws IOException {
            if (!acceptsExpiry) {
                throw new OperatorNeededException("choose where to go on");
            }
        }
    }

    @BeforeEach
    void start() throws IOException {
        node = KeplerNode.start(
                KeplerOptions.inMemory("a", InMemoryNetwork.create()).build());
        cluster = node.cluster();
        box = cluster.createBucket("box");
        system = SystemBucket.create(cluster);
        system.put(SystemBucket.lease("offsite"), new byte[0]);
        mirrors = ClusterAdmin.of(cluster).mirrors();
        mirrors.add("box", "offsite", MirrorOptions.defaults());
        follower = follower(TARGET, 1);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private BucketFollower follower(Target target, long token) {
        TargetLink link = new TargetLink(target, clock, Thread::new, new Random(1));
        return new BucketFollower(
                new BucketFollower.Setup(
                        cluster,
                        cluster::bucketInfoAsync,
                        "a",
                        link,
                        (from, source, rule, to) -> receiver,
                        tasks -> tasks.forEach(Runnable::run),
                        token,
                        new AwaitedWrites()),
                "box");
    }

    private void runFor(int seconds) throws InterruptedException {
        long end = clock.nanos + Duration.ofSeconds(seconds).toNanos();
        while (clock.nanos < end) {
            clock.pause(follower.step().orElseThrow());
        }
    }

    private void put(String... keys) throws IOException {
        for (String key : keys) {
            box.put(key, new byte[1]);
        }
    }

    private static String[] keys(int count) {
        return IntStream.range(0, count).mapToObj(number -> "key-" + number).toArray(String[]::new);
    }

    private FollowerStatus status() throws IOException {
        assertThat(mirrors.list()).hasSize(1);
        return mirrors.list().get(0);
    }

    @Test
    void itSendsWhatExistsAndThenEachChangeAndAnotherNodeGoesOnBehindThem() throws Exception {
        put(keys(200));
        follower.step();
        assertThat(status().state()).isEqualTo(State.STARTING);
        assertThat(status().lag()).isEmpty();
        assertThat(status().warning()).get().asString().contains("has not ended its first pass");
        runFor(2);
        assertThat(receiver.delivered).containsExactlyInAnyOrder(keys(200));

        receiver.delivered.clear();
        box.delete("key-1");
        put("new");
        follower = follower(TARGET, 2);
        runFor(2);

        assertThat(receiver.delivered).containsExactlyInAnyOrder("-key-1", "new");
        assertThat(status())
                .extracting(
                        FollowerStatus::state, FollowerStatus::changes, FollowerStatus::bytes, FollowerStatus::warning)
                .containsExactly(State.FOLLOWING, 202L, 2020L, Optional.empty());
    }

    @Test
    void inAQuietBucketTheStoredTimeMovesAtLeastEveryTenSeconds() throws Exception {
        runFor(2);
        for (int round = 0; round < 3; round++) {
            long before = complete();
            await().pollDelay(Duration.ofMillis(5)).until(() -> System.currentTimeMillis() > before);
            runFor(10);
            assertThat(complete()).isGreaterThan(before);
        }
    }

    private long complete() throws IOException {
        return FollowerState.fromBytes(system.get(SystemBucket.state("offsite", "box")))
                .flatMap(FollowerState::completeMillis)
                .orElseThrow();
    }

    @Test
    void withoutAFollowerTheLagGrowsAndTheStatusSaysWhy() throws Exception {
        runFor(2);
        clock.pause(Duration.ofMinutes(10));
        Mirrors later = new MirrorAdmin(
                cluster,
                () -> CompletableFuture.completedFuture(Set.of("box")),
                cluster::bucketInfoAsync,
                Map.of(),
                MirrorAdmin.Trials.NONE,
                clock::clusterMillis,
                new SimProcess(new SimLoop(0), 0));

        FollowerStatus status = later.list().get(0);

        assertThat(status.state()).isEqualTo(State.UNATTENDED);
        assertThat(status.warning()).get().asString().contains("10 min behind", "no running node has the target");
    }

    @Test
    void aNodeThatHasTheTargetDoesNotBlameTheTargetsFileAfterAnOutage() throws Exception {
        runFor(2);
        clock.pause(Duration.ofSeconds(35));
        Mirrors restarted = new MirrorAdmin(
                cluster,
                () -> CompletableFuture.completedFuture(Set.of("box")),
                cluster::bucketInfoAsync,
                Map.of("offsite", TARGET),
                MirrorAdmin.Trials.NONE,
                clock::clusterMillis,
                new SimProcess(new SimLoop(0), 0));

        FollowerStatus status = restarted.list().get(0);

        assertThat(status.state()).isEqualTo(State.RETRYING);
        assertThat(status.problem()).contains("no node has taken over yet").doesNotContain("TARGETS_FILE");
        cluster.createBucket("new");
        assertThat(restarted.add("new", "offsite", MirrorOptions.defaults()).state())
                .as("a mirror that is added meanwhile has not failed")
                .isEqualTo(State.STARTING);
    }

    @Test
    void aFirstPassTellsHowFarItIsUntilItEnds() throws Exception {
        put("a", "b", "c");
        cluster.admin().quotas().count("box");
        receiver.isDown = "c"::equals;
        runFor(20);
        assertThat(BackupProgress.ofFirstPass(cluster.admin(), mirrors.list().get(0)))
                .hasValueSatisfying(pass -> assertThat(pass.totalFiles()).hasValue(3))
                .hasValueSatisfying(pass -> assertThat(pass.doneFiles()).isEqualTo(2));

        receiver.isDown = key -> false;
        runFor(120);
        assertThat(BackupProgress.ofFirstPass(cluster.admin(), mirrors.list().get(0)))
                .isEmpty();
    }

    @Test
    void aFirstPassJoinsPagesOnlyWhileTheyEndSoon() throws Exception {
        put(keys(800));
        runFor(5);
        assertThat(receiver.delivered).containsExactlyInAnyOrder(keys(800));
        int joinedPages = receiver.pageSizes.size();

        receiver.pageSizes.clear();
        receiver.delivered.clear();
        receiver.timeOfPage = Duration.ofSeconds(5);
        mirrors.restart("box", "offsite", Mirrors.Start.ALL);
        runFor(120);
        assertThat(receiver.delivered).containsExactlyInAnyOrder(keys(800));
        assertThat(receiver.pageSizes).hasSizeGreaterThanOrEqualTo(2 * joinedPages);
    }

    @Test
    void aTargetThatIsDownIsAskedEverMoreSeldomAndLosesNothing() throws Exception {
        put("a", "b");
        receiver.isDown = key -> true;
        runFor(190);
        assertThat(receiver.attemptSeconds).containsExactly(0L, 1L, 3L, 7L, 15L, 31L, 63L, 123L, 183L);
        assertThat(status().warning()).hasValue("the mirror of box to offsite is retrying: the disk there is full");

        receiver.isDown = key -> false;
        follower = follower(TARGET, 2);
        runFor(2);

        assertThat(receiver.delivered).containsExactlyInAnyOrder("a", "b");
        assertThat(status().warning()).isEmpty();
    }

    @Test
    void aTargetThatFailsOftenGetsEachChangeOnce() throws Exception {
        put(keys(20));
        int[] calls = {0};
        receiver.isDown = key -> ++calls[0] % 3 == 0;

        runFor(15);

        assertThat(receiver.delivered).containsExactlyInAnyOrder(keys(20));
    }

    @Test
    void aRefusedKeyIsRecordedWhileOthersGoOnAndIsTriedAfterAnHour() throws Exception {
        receiver.refuses = "odd"::equals;
        put("odd", "fine");
        runFor(2);
        assertThat(mirrors.failedKeys("box", "offsite")).containsExactly(new FailedKey("odd", "the name is too long"));
        assertThat(status().warning()).get().asString().contains("lacks 1 key that the target has refused");

        receiver.refuses = key -> false;
        follower = follower(TARGET, 2);
        runFor(2);
        assertThat(receiver.delivered).containsExactly("fine");
        clock.pause(Duration.ofHours(1));
        runFor(2);

        assertThat(receiver.delivered).containsExactly("fine", "odd");
        assertThat(status().failedKeys()).isZero();
    }

    @Test
    void aKeyThatHasSucceededLeavesTheStoredListOnlyAfterTheState() throws Exception {
        receiver.refuses = "odd"::equals;
        put("odd");
        runFor(10);
        receiver.refuses = key -> false;
        mirrors.resume("box", "offsite");

        while (!mirrors.failedKeys("box", "offsite").isEmpty()) {
            clock.pause(follower.step().orElseThrow());
        }

        assertThat(system.changePage(Optional.empty()).changes())
                .extracting(Change::key)
                .containsSubsequence(SystemBucket.state("offsite", "box"), SystemBucket.failed("offsite", "box"));
    }

    @Test
    void aListOfFailuresThatACrashHasLeftTooLongIsTriedAtOnce() throws Exception {
        receiver.refuses = key -> true;
        put("mended", "odd");
        runFor(10);
        byte[] longer = system.get(SystemBucket.failed("offsite", "box"));
        receiver.refuses = "odd"::equals;
        mirrors.resume("box", "offsite");
        runFor(10);
        system.put(
                SystemBucket.failed("offsite", "box"),
                longer,
                PutOptions.defaults().withFencingToken(1));

        follower = follower(TARGET, 2);
        runFor(10);

        assertThat(mirrors.failedKeys("box", "offsite"))
                .extracting(FailedKey::key)
                .containsExactly("odd");
    }

    @Test
    void aThousandRefusedKeysStopItUntilTheyAreResumed() throws Exception {
        receiver.differences = List.of(keys(FailedChanges.MAX_KEYS));
        receiver.refuses = key -> key.startsWith("key-");
        runFor(2);
        put("later");
        runFor(40);
        assertThat(status().state()).isEqualTo(State.STOPPED);
        assertThat(receiver.delivered).isEmpty();

        receiver.refuses = key -> false;
        mirrors.resume("box", "offsite");
        runFor(2);

        assertThat(receiver.delivered).hasSize(1001).contains("later");
        assertThat(status().warning()).isEmpty();
    }

    @Test
    void itComparesAfterTheFirstPassAndEachWeekAndAFailedComparisonHoldsNoChangeUp() throws Exception {
        receiver.differences = List.of("stray");
        runFor(20);
        assertThat(receiver.delivered).containsExactly("stray");

        receiver.canList = false;
        clock.pause(Duration.ofDays(7));
        runFor(2);
        put("new");
        runFor(2);
        assertThat(receiver.delivered).containsExactly("stray", "new");
        assertThat(status().problem()).isEqualTo("the comparison has failed: the key may not list");

        receiver.canList = true;
        runFor(70);
        assertThat(receiver.comparisons).isEqualTo(2);
        assertThat(status().problem()).isEmpty();
    }

    @Test
    void aFormerHolderOfTheLeaseCannotStoreItsCursor() throws Exception {
        runFor(2);
        follower(TARGET, 2).step();
        put("late");
        clock.pause(Duration.ofSeconds(1));

        assertThat(follower.step()).isEmpty();
        assertThat(follower.isFenced()).isTrue();
        assertThat(status().changes()).isZero();
    }

    @Test
    void anExpiredCursorStopsItOrBeginsAnotherPassAsTheDeliveryDecides() throws Exception {
        String ofNamesake =
                cluster.createBucket("other").changePage(Optional.empty()).cursor();
        put("a");
        cluster.changeBucket(
                "box",
                settings -> FollowRule.in(settings, "offsite")
                        .orElseThrow()
                        .restart(0, Optional.of(ofNamesake))
                        .addTo(settings));
        receiver.acceptsExpiry = false;
        runFor(2);
        assertThat(status().warning()).hasValue("the mirror of box to offsite is stopped: choose where to go on");

        receiver.acceptsExpiry = true;
        runFor(40);

        assertThat(receiver.delivered).containsExactly("a");
        assertThat(receiver.comparisons).isEqualTo(1);
    }

    @Test
    void aPauseOutlastsAnotherAddAndARestartBeginsWithAllFiles() throws Exception {
        put("a");
        runFor(2);
        mirrors.pause("box", "offsite");
        put("b");
        assertThat(mirrors.add("box", "offsite", MirrorOptions.defaults()).state())
                .isEqualTo(State.PAUSED);
        runFor(5);
        assertThat(receiver.delivered).containsExactly("a");

        mirrors.resume("box", "offsite");
        runFor(2);
        mirrors.restart("box", "offsite", Mirrors.Start.ALL);
        runFor(2);

        assertThat(receiver.delivered).containsExactlyInAnyOrder("a", "b", "a", "b");
    }

    @Test
    void aRemovedMirrorLeavesNothing() throws Exception {
        runFor(2);

        assertThat(mirrors.remove("box", "offsite")).isTrue();

        assertThat(follower.step()).isEmpty();
        assertThat(mirrors.remove("box", "offsite")).isFalse();
        assertThat(cluster.bucketInfo("box").settings().notes()).isEmpty();
        assertThat(system.list(SystemBucket.STATES)).isEmpty();
    }

    @Test
    void theMirrorOfADeletedBucketWarnsAndDoesNotServeANamesake() throws Exception {
        runFor(2);
        cluster.deleteBucket("box");
        assertThat(follower.step()).isEmpty();
        assertThat(status().problem()).contains("the bucket was deleted");

        cluster.createBucket("box");
        put("new");
        assertThat(follower.step()).isEmpty();
        assertThat(status().problem()).contains("the new one has no mirror");

        assertThat(mirrors.remove("box", "offsite")).isTrue();
        assertThat(mirrors.list()).isEmpty();
    }

    @Test
    void aTargetThatIsNotForThisBucketGetsNothing() throws Exception {
        put("a");
        follower = follower(TARGET.withBuckets(List.of("logs-*")), 1);

        runFor(2);

        assertThat(receiver.delivered).isEmpty();
        assertThat(status().problem()).contains("only for the buckets logs-*");
    }
}
