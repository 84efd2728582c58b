package io.keplerfs.backup.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.DeleteOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SourceNode;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.feed.Delivery;
import io.keplerfs.follow.targets.KeyRefusedException;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.SimFollowers;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.Target;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a follower and its mirror beside a log, in virtual time. */
@Tag("long")
class PacedMirrorTest {
    private static final Target OFFSITE = Target.kepler("offsite", "http://offsite.invalid", "", "");
    private static final int LOG_BYTES = 1_100_000;

    private final ClustersApart apart = new ClustersApart(0, List.of(1));
    private final WholeNode node = apart.nodes.get(0);
    private final Random random = new Random(1);
    private final SimFollowers followers = new SimFollowers(apart.world.threads, World.BUCKET, bug -> {
        throw new AssertionError(bug);
    });

    private boolean sharesSpace;

    /** False stands for 0.1.0-M8. */
    private boolean notesUnwrittenLines = true;

    private final Map<String, IOException> failures = new HashMap<>();
    private Callable<?> afterDelivery = () -> true;

    private <T> T call(Callable<T> call) {
        var result = apart.world.threads.start(apart.world.outside(), call::call);
        apart.loop.runUntil(result::isDone, Duration.ofMinutes(1));
        assertThat(result).isDone();
        return result.join();
    }

    private KeplerCluster cluster() {
        return apart.world.threads.blocking(node.cluster());
    }

    private Bucket source() {
        return cluster().bucket(World.BUCKET);
    }

    private Bucket copies() {
        return cluster().bucket("copy");
    }

    private FollowerStatus status() {
        return call(() -> cluster().admin().mirrors().list().get(0));
    }

    private void follow() {
        SourceNode start = new SourceNode(random.nextLong(), () -> 0);
        followers.start(
                node,
                OFFSITE,
                (cluster, bucket, rule, link) -> watched(
                        new MirrorDelivery(cluster, bucket, rule.mirrorOptions(), siteAt(cluster), link, start)));
    }

    private Delivery watched(Delivery real) {
        return Reflection.newProxy(Delivery.class, (self, method, arguments) -> {
            if (method.getName().equals("positionMoved") && !notesUnwrittenLines) {
                return null;
            } else if (method.getName().equals("deliver") && failures.containsKey(((Change) arguments[0]).key())) {
                throw failures.get(((Change) arguments[0]).key());
            }
            try {
                Object result = method.invoke(real, arguments);
                if (method.getName().equals("deliver")) {
                    afterDelivery.call();
                }
                return result;
            } catch (InvocationTargetException failure) {
                throw failure.getCause();
            }
        });
    }

    /** Unless the test wants shared space, the site reports that it stores each copy in full, as an S3 server does. */
    private Site siteAt(KeplerCluster cluster) {
        Site real = new KeplerSite(cluster, "copy");
        return sharesSpace
                ? real
                : Reflection.newProxy(Site.class, (self, method, arguments) -> {
                    try {
                        Object result = method.invoke(real, arguments);
                        return result instanceof Optional<?> answer
                                        && answer.orElse(null) instanceof Site.Extension done
                                ? Optional.of(new Site.Extension(done.sentBytes(), false))
                                : result;
                    } catch (InvocationTargetException failure) {
                        throw failure.getCause();
                    }
                });
    }

    private void mirror(int logBytes, MirrorOptions options) {
        call(() -> cluster().createBucket("copy", TwoSites.VERSIONED));
        call(() -> cluster().changeBucket(World.BUCKET, FollowRule.mirror("offsite", 1, options)::addTo));
        append(logBytes, 0);
        follow();
        pass(20);
    }

    /** Returns when the file counts as a log, and a change waits. */
    private void begin(int logBytes) {
        mirror(logBytes, MirrorOptions.defaults());
        for (int growth = 0; growth < Pacing.GROWTHS_OF_A_LOG; growth++) {
            append(100, 3);
            assertThat(unsentBytes()).as("the first changes do not wait").isZero();
        }
        append(100, 2);
        assertThat(unsentBytes()).isEqualTo(100);
    }

    @AfterEach
    void end() {
        followers.isOver = true;
        pass(10);
        node.crash();
    }

    private void append(int bytes, int pauseSeconds) {
        byte[] lines = new byte[bytes];
        random.nextBytes(lines);
        // A blocking view would append by a join, as for an old gateway.
        AsyncAppends bucket = (AsyncAppends) ClustersApart.files(node);
        call(() -> apart.world
                .threads
                .ended(bucket.appendAsync(
                        "log", new ByteArrayInputStream(lines), PutOptions.defaults(), AsyncAppends.Guard.OPEN))
                .join());
        pass(pauseSeconds);
    }

    private void pass(int seconds) {
        apart.pass(Duration.ofSeconds(seconds));
    }

    private long unsentBytes() {
        return call(() -> source().find("log").orElseThrow().sizeBytes()
                - copies().find("log").orElseThrow().sizeBytes());
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 30})
    void aLogThatNeverRestsIsSentRarelyAndItsWaitIsTheLag(int pauseSeconds) {
        begin(LOG_BYTES);
        Duration longestLag = Duration.ZERO;
        for (int second = 0; second < 300; second += pauseSeconds) {
            append(100, pauseSeconds);
            FollowerStatus status = status();
            Duration lag = status.lag().orElseThrow();
            assertThat(status.warning()).isEmpty();
            assertThat(lag.toSeconds()).isGreaterThanOrEqualTo((unsentBytes() / 100 - 1) * pauseSeconds);
            longestLag = lag.compareTo(longestLag) > 0 ? lag : longestLag;
        }
        pass(2 * pauseSeconds + 10);

        assertThat(longestLag).isBetween(Duration.ofMinutes(3), Pacing.LONGEST_WAIT.plusSeconds(20));
        byte[] log = call(() -> source().get("log"));
        assertThat(call(() -> copies().get("log"))).isEqualTo(log);
        assertThat(status().bytes()).isEqualTo(log.length);
        assertThat(call(() -> copies().versions().listPage(ListOptions.prefix("log"), Optional.empty()))
                        .versions())
                .hasSizeLessThanOrEqualTo(Pacing.GROWTHS_OF_A_LOG + 4);
    }

    @Test
    void otherFilesAnOperatorManyNewBytesGrantsAndADeleteDoNotWait() {
        begin(LOG_BYTES);
        pass(30);
        append(100, 2);
        call(() -> source().put("other", new byte[5000]));
        pass(5);
        assertThat(call(() -> copies().exists("other"))).isTrue();

        for (Runnable reason : List.<Runnable>of(
                () -> call(() -> cluster().admin().mirrors().resume(World.BUCKET, "offsite")),
                () -> append(2 * LOG_BYTES, 0),
                () -> call(() ->
                        source().annotate("log", Optional.empty(), notes -> notes.with(S3Notes.ACL, "READ:ann"))))) {
            assertThat(unsentBytes()).isPositive();
            reason.run();
            pass(8);
            assertThat(unsentBytes()).isZero();
            append(100, 2);
        }
        call(() -> source().delete("log"));
        pass(3);
        assertThat(call(() -> copies().exists("log"))).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"true, true, 1100000", "false, false, 1100000", "false, true, 100000"})
    void aLogDoesNotWaitIfItsCopiesShareSpaceOrAreArchivedOrSmall(boolean shares, boolean deletes, int logBytes) {
        sharesSpace = shares;
        mirror(logBytes, MirrorOptions.defaults().withDeletes(deletes));
        for (int line = 0; line < 8; line++) {
            append(100, 3);
            assertThat(unsentBytes()).isZero();
        }
    }

    @Test
    void aCrashLosesNoChangeThatWaits() {
        begin(LOG_BYTES);
        pass(40);
        append(100, 50);
        assertThat(unsentBytes()).isEqualTo(100);

        node.crash();
        node.start();
        apart.until(node::isServing);
        follow();
        pass(40);

        assertThat(unsentBytes()).isZero();
        assertThat(call(() -> IndexCheck.faultsAt(new KeplerSite(cluster(), "copy"))))
                .isEmpty();
    }

    @Test
    void theIndexGetsAPageAfterWhoseLastFileTheMirrorWasPausedAndItsNodeCrashed() {
        pauseAfterAPageAndCrash();

        assertThat(call(() -> IndexCheck.faultsAt(new KeplerSite(cluster(), "copy"))))
                .isEmpty();
    }

    @Test
    void aVerificationFindsACopyThatTheIndexLacksUntilTheMirrorBeginsAgain() {
        notesUnwrittenLines = false;
        pauseAfterAPageAndCrash();
        assertThat(verifyBytes().count(MirrorCopy.Outcome.DIFFERENT)).isOne();

        call(() -> cluster().admin().mirrors().restart(World.BUCKET, "offsite", Mirrors.Start.ALL));
        pass(60);

        assertThat(verifyBytes().isClean()).isTrue();
    }

    @Test
    void aVerificationFindsThatTheKeptCopyOfADeletedFileIsAnOlderOne() {
        mirror(100, MirrorOptions.defaults().withDeletes(false));
        for (int size = 1; size <= 2; size++) {
            byte[] content = new byte[size];
            call(() -> source().put("kept", content));
            pass(20);
        }
        call(() -> source().delete("kept"));
        pass(20);
        assertThat(verifyBytes().isClean()).isTrue();

        call(() -> copies().versions()
                .delete("kept", copies().find("kept").orElseThrow().version(), DeleteOptions.defaults()));

        assertThat(verifyBytes().count(MirrorCopy.Outcome.DIFFERENT)).isOne();
    }

    private MirrorCopy.Report verifyBytes() {
        return call(() -> new SiteCopy(
                        cluster(),
                        World.BUCKET,
                        new KeplerSite(cluster(), "copy"),
                        followers.linkOf(apart.world.outside(), OFFSITE))
                .verify(true, finding -> {}));
    }

    @Test
    void theIndexGetsAFailedKeyThatHasSucceededBeforeAnOutageAndACrash() {
        mirror(100, MirrorOptions.defaults());
        for (String key : List.of("a", "b")) {
            failures.put(key, new KeyRefusedException("refused", new IOException()));
            call(() -> source().put(key, new byte[1]));
        }
        pass(20);
        failures.remove("a");
        failures.put("b", new IOException("the target is down"));
        call(() -> cluster().admin().mirrors().resume(World.BUCKET, "offsite"));
        pass(20);
        assertThat(call(() -> copies().exists("a"))).isTrue();
        failures.clear();

        crashAndGoOn();

        assertThat(call(() -> IndexCheck.faultsAt(new KeplerSite(cluster(), "copy"))))
                .isEmpty();
    }

    private void pauseAfterAPageAndCrash() {
        mirror(100, MirrorOptions.defaults());
        afterDelivery = () -> {
            afterDelivery = () -> true;
            var unused = apart.world.threads.start(
                    apart.world.outside(), () -> cluster().admin().mirrors().pause(World.BUCKET, "offsite"));
            apart.world.threads.sleep(Duration.ofSeconds(2));
            return true;
        };
        call(() -> source().put("last of its page", new byte[1]));
        pass(20);
        assertThat(call(() -> copies().exists("last of its page"))).isTrue();
        crashAndGoOn();
    }

    private void crashAndGoOn() {
        node.crash();
        node.start();
        apart.until(node::isServing);
        follow();
        call(() -> cluster().admin().mirrors().resume(World.BUCKET, "offsite"));
        pass(60);
        call(() -> source().put("next", new byte[1]));
        pass(60);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFileWithNewContentDoesNotWaitUntilItBecomesALog(boolean encrypts) {
        node.crash();
        node.hasKeys = true;
        node.start();
        apart.until(node::isServing);
        begin(LOG_BYTES);
        call(() -> cluster().changeBucket(World.BUCKET, settings -> encrypts ? settings.withEncryption() : settings));
        for (int save = 0; save < Pacing.GROWTHS_OF_A_LOG + 3; save++) {
            byte[] document = new byte[LOG_BYTES - 1000 + save];
            random.nextBytes(document);
            call(() -> source().put("log", document));
            pass(3);
            assertThat(unsentBytes()).isZero();
        }
        for (int growth = 0; growth <= Pacing.GROWTHS_OF_A_LOG; growth++) {
            append(100, 3);
        }
        assertThat(unsentBytes()).isEqualTo(100);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aVerificationSucceedsOnlyWhenTheWaitingFileHasArrived(boolean isStuck) {
        begin(LOG_BYTES);
        pass(40);
        append(100, 2);
        if (isStuck) {
            call(() -> cluster()
                    .changeBucket("copy", settings -> settings.withVersioning(BucketSettings.Versioning.SUSPENDED)));
        }

        MirrorCopy.Report report = call(() -> new SiteCopy(
                        cluster(),
                        World.BUCKET,
                        new KeplerSite(cluster(), "copy"),
                        followers.linkOf(apart.world.outside(), OFFSITE))
                .verify(false, finding -> {}));
        call(() -> cluster().admin().mirrors().pause(World.BUCKET, "offsite"));

        assertThat(unsentBytes()).isEqualTo(isStuck ? 100 : 0);
        assertThat(report.isClean()).isEqualTo(!isStuck);
    }
}
