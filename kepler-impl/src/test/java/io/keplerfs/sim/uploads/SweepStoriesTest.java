package io.keplerfs.sim.uploads;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.ImmutableList;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Copy;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.OutboxNote;
import io.keplerfs.inner.PathChange;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.TrashEntry;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.inner.Variants;
import io.keplerfs.jdbc.SweepReport;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.jdbc.VirtualSweeper;
import io.keplerfs.restore.StateDate;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripts single cases of the sweep in virtual time: its table, its guards, its schedule and its races. */
@Tag("long")
@Tag("busy")
class SweepStoriesTest {
    private static final String PATH = "files/documents/";
    private static final Duration AFTER = ofMinutes(5);
    private static final Duration KEEP = ofMinutes(8);

    private final World world = new World(1);
    private final List<String> rows = new ArrayList<>();

    /** Each runs once, before the next request with its name. */
    private final Map<String, SimThreads.Work<?>> before = new HashMap<>();

    /** Each answers the next request with its name, in place of the node. */
    private final Map<String, SimThreads.Carrier> instead = new HashMap<>();

    private final List<String> argumentsOfRequests = new ArrayList<>();

    private WholeNode node;
    private KeplerCluster cluster;
    private Bucket files;
    private Bucket trash;
    private VirtualSweeper sweeper;
    private Duration skew = Duration.ZERO;
    private Runnable afterQuery = () -> {};
    private boolean isDatabaseDown;
    private boolean tellsWait = true;
    private Duration waitForPool = Duration.ZERO;
    private String query = "SELECT file_key FROM document";
    private int queries;

    @BeforeEach
    void startNode() {
        node = world.newNode(true);
        node.start();
        world.require(() -> node.ownership() != null, ofMinutes(1), "the node founds no cluster");
        cluster = world.threads.carried(node.cluster(), (target, method, arguments) -> {
            argumentsOfRequests.add(Arrays.toString(arguments));
            SimThreads.Work<?> hook = before.remove(method.getName());
            if (hook != null) {
                try {
                    hook.run();
                } catch (UnavailableException lost) {
                    return CompletableFuture.failedFuture(lost);
                }
            }
            SimThreads.Carrier other = instead.remove(method.getName());
            return other != null
                    ? other.send(target, method, arguments)
                    : world.threads.ended((CompletableFuture<?>) method.invoke(target, arguments));
        });
        files = call(() -> cluster.createBucket("files"));
        trash = cluster.bucket("kepler-trash.files");
        sweeper = newSweeper(PATH);
    }

    @AfterEach
    void endThreads() {
        world.threads.close();
    }

    private VirtualSweeper newSweeper(String path) {
        return newSweeper(path, AFTER);
    }

    private VirtualSweeper newSweeper(String path, Duration after) {
        return new VirtualSweeper(
                cluster,
                path,
                query,
                new VirtualSweeper.Keys() {
                    @Override
                    public void forEach(Consumer<String> keys) throws SQLException {
                        if (!waitForPool.isZero()) {
                            world.threads.sleep(waitForPool);
                        }
                        queries++;
                        List.copyOf(rows).forEach(keys);
                        afterQuery.run();
                        if (isDatabaseDown) {
                            throw tellsWait
                                    ? new SQLException("the database is down")
                                    : new SQLTransientConnectionException("the pool has no connection");
                        }
                    }

                    @Override
                    public Duration lastWait() {
                        return tellsWait ? waitForPool : Duration.ZERO;
                    }
                },
                after,
                KEEP,
                () -> Instant.ofEpochMilli(world.outside().wallMillis()).plus(skew),
                world.threads::sleep);
    }

    private VirtualSweeper running(VirtualSweeper one) {
        world.threads.start(world.outside(), () -> {
            while (true) {
                world.threads.sleep(one.step());
            }
        });
        return one;
    }

    private <T> T call(SimThreads.Work<T> work) {
        CompletableFuture<T> result = world.threads.start(world.outside(), work);
        world.failureOf(result);
        return result.join();
    }

    private void store(String... names) {
        for (String name : names) {
            call(() -> files.put("documents/" + name, name.getBytes(UTF_8)));
        }
    }

    /** Stores files whose transaction rolls back. */
    private void abandon(String... names) {
        store(names);
        call(() -> {
            newSweeper(PATH)
                    .addToLedger(
                            Stream.of(names).map(name -> "documents/" + name).toList());
            return true;
        });
    }

    private void name(String... names) {
        rows.clear();
        List.of(names).forEach(name -> rows.add("documents/" + name));
    }

    private List<String> in(Bucket bucket) {
        return call(() -> bucket.stream("documents/")
                .map(file -> file.key().substring("documents/".length()))
                .toList());
    }

    /** Leaves "used" with its row, and "unused" old enough to go. */
    private void oneFileLosesItsRow() {
        store("used");
        abandon("unused");
        name("used");
        world.pass(AFTER.plusSeconds(1));
    }

    @Test
    void aDryRunListsWhatTheSweepThenDoes() {
        abandon("used", "expires", "returns");
        name("used");
        world.pass(AFTER.plusSeconds(1));
        call(sweeper::sweep);
        abandon("unused");
        world.pass(KEEP.plusSeconds(1));
        store("young");
        name("used", "returns", "lost", "lost");

        SweepReport dry = call(sweeper::dryRun);
        assertThat(in(files)).containsExactly("unused", "used", "young");
        assertThat(in(trash)).containsExactly("expires", "returns");
        SweepReport real = call(sweeper::sweep);

        assertThat(in(files)).containsExactly("returns", "used", "young");
        assertThat(in(trash)).containsExactly("unused");
        assertThat(List.of(dry, real)).allSatisfy(report -> {
            assertThat(report.problem()).isEmpty();
            assertThat(report.unusedKeys()).containsExactly("documents/unused");
            assertThat(report.restoredKeys()).containsExactly("documents/returns");
            assertThat(report.deletedKeys()).containsExactly("documents/expires");
            assertThat(report.missingKeys()).containsExactly("documents/lost");
            assertThat(List.of(report.files(), report.trashed(), report.trashFiles(), report.trashBytes()))
                    .containsExactly(4L, 1L, 1L, 6L);
        });
    }

    @Test
    void aFirstDryRunCreatesNothing() {
        store("used", "unclaimed");
        name("used");
        world.pass(AFTER.plusSeconds(1));

        assertThat(call(sweeper::dryRun).unclaimedKeys()).containsExactly("documents/unclaimed");
        assertThat(call(cluster::buckets)).extracting(BucketInfo::name).containsExactly("files");
    }

    @ParameterizedTest
    @CsvSource({"10, 10, 0, 10", "9, 11, 0, 0", "1, 18, 0, 18", "0, 1, 0, 0", "1, 9, 30, 0"})
    void keysThatLookWrongRemoveNothingUntilTheyAreConfirmed(int used, int unused, int young, int trashed) {
        abandon(IntStream.range(0, used + unused).mapToObj(n -> "old" + n).toArray(String[]::new));
        name(IntStream.range(0, used).mapToObj(n -> "old" + n).toArray(String[]::new));
        rows.add("other/key");
        world.pass(AFTER.plusSeconds(1));
        store(IntStream.range(0, young).mapToObj(n -> "young" + n).toArray(String[]::new));

        SweepReport report = call(sweeper::sweep);

        assertThat(in(trash)).hasSize(trashed);
        assertThat(report.problem().orElse("").contains("confirm")).isEqualTo(trashed == 0);
        assertThat(call(sweeper::confirm).problem()).isEmpty();
        assertThat(in(trash)).hasSize(unused);
    }

    @Test
    void aFileThatTheQueryHasNeverReturnedStaysUntilASweepIsConfirmed() {
        store("used", "deleted", "invoice");
        name("used", "deleted");
        call(sweeper::sweep);
        name("used");
        world.pass(AFTER.plusSeconds(1));

        SweepReport report = call(sweeper::sweep);

        assertThat(report.problem()).isEmpty();
        assertThat(report.unclaimedKeys()).containsExactly("documents/invoice");
        assertThat(in(files)).containsExactly("invoice", "used");
        assertThat(sweeper.lastSweep().orElseThrow().unclaimed()).isEqualTo(1);
        assertThat(call(sweeper::confirm).unclaimed()).isZero();
        assertThat(in(trash)).containsExactly("deleted", "invoice");
    }

    /** The second release has moved a key to its new table, which the first one lacks. */
    @Test
    void aReleaseThatIsRolledBackBeginsAnEmptyLedger() {
        store("used", "moved", "invoice");
        name("used", "moved");
        call(sweeper::sweep);
        query += " UNION ALL SELECT file_key FROM invoice";
        name("used", "moved", "invoice");
        call(newSweeper(PATH)::sweep);
        name("used");
        world.pass(AFTER.plusSeconds(1));

        assertThat(call(sweeper::sweep).unclaimedKeys()).containsExactly("documents/invoice", "documents/moved");
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void aKeyThatTheLedgerLearnsDuringAReadingHasNotGoneOutOfUse() {
        store("used", "late");
        name("used");
        world.pass(AFTER.plusSeconds(1));
        afterQuery = () -> {
            afterQuery = () -> {};
            world.threads.sleep(ofSeconds(61));
            name("used", "late");
            world.threads.await(world.threads.start(world.outside(), newSweeper(PATH)::sweep));
        };

        call(sweeper::sweep);

        assertThat(in(files)).containsExactly("late", "used");
    }

    @Test
    void aStoreLetsTheLedgerLearnOfARowThatLivesForMinutes() {
        store("used");
        name("used");
        running(sweeper);
        world.pass(ofSeconds(5));
        store("brief");
        sweeper.requestReading();
        world.pass(ofSeconds(30));
        name("used", "brief");
        world.pass(ofMinutes(1));
        name("used");
        world.pass(ofMinutes(1));
        int afterReadings = queries;
        world.pass(ofMinutes(2));
        assertThat(queries).as("the readings end").isEqualTo(afterReadings);

        world.pass(AFTER.multipliedBy(2));

        assertThat(in(trash)).containsExactly("brief");
    }

    @ParameterizedTest
    @CsvSource({"0, 45, 60", "3, 11, 12", "100, 1, 1"})
    void theReadingsOfAllInstancesAreAMinuteApartAndTakeOnePercentOfTheTime(int seconds, int fewest, int most) {
        name("used");
        store("used");
        List<VirtualSweeper> three = Stream.generate(() -> running(newSweeper(PATH, Duration.ofDays(1))))
                .limit(3)
                .toList();
        world.pass(ofMinutes(2));
        afterQuery = () -> world.threads.sleep(ofSeconds(seconds));
        queries = 0;

        for (int upload = 0; upload < 360; upload++) {
            rows.add("documents/" + upload);
            three.forEach(VirtualSweeper::requestReading);
            world.pass(ofSeconds(10));
        }

        assertThat(queries).isBetween(fewest, most);
        assertThat(piecesOfTheLedger()).hasSizeLessThan(36);
    }

    @ParameterizedTest
    @CsvSource({"false, true", "true, true", "true, false"})
    void aWaitForAConnectionDoesNotDelayTheNextReading(boolean fails, boolean isWaitKnown) {
        name("used");
        store("used");
        VirtualSweeper daily = running(newSweeper(PATH, Duration.ofDays(1)));
        world.pass(ofMinutes(2));
        waitForPool = ofSeconds(30);
        isDatabaseDown = fails;
        tellsWait = isWaitKnown;
        daily.requestReading();
        world.pass(ofSeconds(50));
        queries = 0;

        waitForPool = Duration.ZERO;
        isDatabaseDown = false;
        daily.requestReading();
        world.pass(ofMinutes(2));

        assertThat(queries).isPositive();
    }

    private List<FileInfo> piecesOfTheLedger() {
        return call(() ->
                trash.stream(UploadPath.parse(PATH).stateKey() + "/ledger/").toList());
    }

    @Test
    void aNotedRowPutsItsKeyIntoTheLedgerOnlyOfAClusterWithFiles() {
        name("used");
        running(sweeper).noteRow("documents/used");
        world.pass(ofSeconds(20));
        assertThat(call(newSweeper(PATH)::lacksAllFiles)).isTrue();

        store("used", "brief", "unclaimed");
        sweeper.noteRow("documents/brief");
        world.pass(AFTER.plusSeconds(1));
        call(sweeper::sweep);

        assertThat(in(trash)).containsExactly("brief");
    }

    @Test
    void aSweepCompactsTheLedgerToTheKeysThatHaveARowOrAFile() {
        abandon("expires");
        oneFileLosesItsRow();
        call(sweeper::sweep);
        assertThat(piecesOfTheLedger()).extracting(FileInfo::sizeBytes).containsExactly(24L);
        world.pass(KEEP.plusSeconds(1));

        call(sweeper::sweep);
        call(sweeper::sweep);

        assertThat(piecesOfTheLedger()).extracting(FileInfo::sizeBytes).containsExactly(8L);
    }

    @Test
    void aDownloadIsAnsweredByAQueryThatBeganAfterIt() {
        oneFileLosesItsRow();
        running(sweeper);
        world.pass(ofSeconds(140));
        Duration timeout = ofSeconds(30);

        assertThat(call(() -> sweeper.awaitReturn("documents/unused", timeout))).isFalse();
        world.pass(ofSeconds(1));
        assertThat(sweeper.lastSweep().orElseThrow().askedFor()).isEqualTo(1);
        assertThat(call(sweeper::dryRun).askedForKeys()).containsExactly("documents/unused");

        assertThat(call(() -> sweeper.awaitReturn("documents/unused", timeout))).isFalse();

        name("used", "unused");
        assertThat(in(trash)).containsExactly("unused");
        assertThat(call(() -> sweeper.awaitReturn("documents/unused", timeout))).isTrue();
        world.pass(ofSeconds(1));
        assertThat(sweeper.lastSweep().orElseThrow().askedFor()).isZero();
    }

    @Test
    void aDownloadIsUnavailableAtOnceWhileASlowQueryRests() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        VirtualSweeper daily = running(newSweeper(PATH, Duration.ofDays(1)));
        world.pass(ofSeconds(140));
        afterQuery = () -> world.threads.sleep(ofSeconds(2));
        assertThat(call(() -> daily.awaitReturn("documents/unused", ofSeconds(30))))
                .isFalse();
        name("used", "unused");

        long before = world.loop.nowNanos();
        assertThatThrownBy(() -> call(() -> daily.awaitReturn("documents/unused", ofSeconds(30))))
                .hasCauseInstanceOf(UnavailableException.class);
        assertThat(Duration.ofNanos(world.loop.nowNanos() - before)).isLessThan(ofSeconds(1));

        world.pass(ofMinutes(4));
        assertThat(in(files)).containsExactly("unused", "used");
    }

    @Test
    void aDownloadThatMayNotWaitIsUnavailableAndBringsItsFileBack() {
        oneFileLosesItsRow();
        running(sweeper);
        world.pass(ofSeconds(140));

        assertThatThrownBy(() -> call(() -> sweeper.awaitReturn("documents/unused", Duration.ZERO)))
                .hasCauseInstanceOf(UnavailableException.class);
        world.pass(ofSeconds(16));
        name("used", "unused");
        assertThatThrownBy(() -> call(() -> sweeper.awaitReturn("documents/unused", Duration.ZERO)))
                .hasCauseInstanceOf(UnavailableException.class);
        world.pass(ofSeconds(30));

        assertThat(call(() -> sweeper.awaitReturn("documents/unused", Duration.ZERO)))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDownloadIsUnavailableIfTheQueryIsLateOrFails(boolean fails) {
        oneFileLosesItsRow();
        running(sweeper);
        world.pass(ofSeconds(140));
        isDatabaseDown = fails;
        waitForPool = ofSeconds(fails ? 0 : 45);

        assertThatThrownBy(() -> call(() -> sweeper.awaitReturn("documents/unused", ofSeconds(30))))
                .hasCauseInstanceOf(UnavailableException.class);
    }

    @Test
    void aDownloadIsUnavailableIfItsPassFailsBesideTheQuery() {
        oneFileLosesItsRow();
        running(sweeper);
        world.pass(ofSeconds(140));
        name("used", "unused");
        afterQuery = () -> before.put("listPageAsync", () -> {
            throw new UnavailableException("the owners do not answer");
        });

        assertThatThrownBy(() -> call(() -> sweeper.awaitReturn("documents/unused", ofSeconds(30))))
                .hasCauseInstanceOf(UnavailableException.class);
    }

    @Test
    void aDownloadIsUnavailableAfterAFailedReading() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        VirtualSweeper daily = running(newSweeper(PATH, Duration.ofDays(1)));
        world.pass(ofSeconds(140));
        isDatabaseDown = true;
        afterQuery = () -> world.threads.sleep(ofSeconds(30));
        daily.requestReading();
        world.pass(ofSeconds(100));

        assertThatThrownBy(() -> call(() -> daily.awaitReturn("documents/unused", ofSeconds(30))))
                .hasCauseInstanceOf(UnavailableException.class);
    }

    @Test
    void aDownloadGetsItsAnswerWhileTheSweepWaitsForAConfirmation() {
        oneFileIsInTheTrash();
        name();
        world.pass(AFTER.multipliedBy(2));
        assertThat(sweeper.lastSweep().orElseThrow().problem()).isPresent();

        assertThat(call(() -> sweeper.awaitReturn("documents/unused", ofSeconds(30))))
                .isFalse();
    }

    /** Leaves "unused" in the trash, and a sweeper that runs. */
    private void oneFileIsInTheTrash() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        running(sweeper);
    }

    private void downloadFor(Duration time) {
        for (long minute = 0; minute < time.toMinutes(); minute += 4) {
            sweeper.miss("documents/unused");
            world.pass(ofMinutes(4));
        }
    }

    @Test
    void aFileThatDownloadsAskForOutlastsKeepAndComesBackForItsRow() {
        oneFileIsInTheTrash();
        downloadFor(KEEP.multipliedBy(3));
        world.pass(KEEP.minusMinutes(5));
        assertThat(call(sweeper::dryRun).deletedKeys()).isEmpty();
        assertThat(call(sweeper::sweep).askedFor()).isOne();

        name("used", "unused");
        call(sweeper::sweep);

        assertThat(in(files)).containsExactly("unused", "used");
    }

    @Test
    void aFileExpiresWhenDownloadsHaveStoppedAskingForIt() {
        oneFileIsInTheTrash();
        downloadFor(ofMinutes(4));
        world.pass(KEEP.multipliedBy(2));

        assertThat(call(sweeper::sweep).askedFor()).isZero();
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void aStaleLinkKeepsNoFileForEver() {
        oneFileIsInTheTrash();
        downloadFor(KEEP.multipliedBy(11));
        assertThat(in(trash)).containsExactly("unused");

        downloadFor(KEEP.multipliedBy(2));

        assertThat(in(trash)).isEmpty();
    }

    @Test
    void anErasureTakesAFileThatDownloadsAskFor() {
        oneFileIsInTheTrash();
        downloadFor(KEEP.multipliedBy(2));

        assertThat(call(() -> sweeper.erase("documents/unused")).erased()).isOne();
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void anOlderVersionInTheTrashDoesNotReplaceAFileThatHasGone() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        name("used", "unused");
        world.pass(ofSeconds(1));
        FileInfo later = call(() -> files.put("documents/unused", new byte[1]));
        call(sweeper::sweep);
        call(() -> files.delete(later.key(), DeleteOptions.ifMatch(later.etag())));

        assertThat(call(sweeper::sweep).missingKeys()).containsExactly("documents/unused");
        assertThat(in(files)).containsExactly("used");
        assertThat(in(trash)).containsExactly("unused");
        assertThat(call(() -> sweeper.awaitReturn(later.key(), Duration.ZERO))).isFalse();
        world.pass(KEEP);
        call(sweeper::sweep);
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void anErasureAbortsTheEarlierUploadsOfItsFolderThatNoRowNames() {
        oldRows("4/photo");
        for (String name : List.of("4/video", "4/needed", "42/video")) {
            call(() -> files.beginParts("documents/" + name, PutOptions.defaults()));
        }
        name("other", "4/needed");
        world.pass(ofSeconds(1));
        end(call(() -> sweeper.orderErasure("documents/4")), true);
        world.pass(ofSeconds(1));
        call(() -> files.beginParts("documents/4/later", PutOptions.defaults()));
        assertThat(call(sweeper::dryRun).erasedKeys()).containsExactly("documents/4/video");

        assertThat(call(sweeper::carryOutErasures).erasedKeys()).containsExactly("documents/4/video");

        assertThat(keysOfUploads()).containsExactly("documents/4/later", "documents/4/needed", "documents/42/video");
        assertThat(secondPass().sparedKeys()).containsExactly("documents/4/needed");
        assertThat(keysOfUploads()).containsExactly("documents/4/needed", "documents/42/video");
    }

    @Test
    void anErasureLeavesTheUploadOfAnOutboxWhileItsTransactionMayBeOpen() {
        oldRows("4/photo");
        PutOptions ofOutbox =
                PutOptions.defaults().withoutExpiry().withNotes(Notes.NONE.with(OutboxNote.NAME, "table"));
        for (String name : List.of("4/commits", "4/rolls-back")) {
            call(() -> files.beginParts("documents/" + name, ofOutbox));
        }
        name("other");
        world.pass(ofSeconds(1));

        call(() -> sweeper.erase("documents/4/"));
        name("other", "4/commits");
        secondPass();

        assertThat(keysOfUploads()).containsExactly("documents/4/commits");
    }

    @Test
    void anErasureTakesTheFileOfAnOutboxWhoseRelayIsLate() {
        oldRows("4/photo");
        PutOptions ofOutbox =
                PutOptions.defaults().withoutExpiry().withNotes(Notes.NONE.with(OutboxNote.NAME, "table"));
        PartUpload upload = call(() -> files.beginParts("documents/4/late", ofOutbox));
        call(() -> upload.put(1, new byte[1]));
        name("other");
        world.pass(ofSeconds(1));
        call(() -> sweeper.erase("documents/4/"));

        call(() -> upload.complete(PutOptions.defaults()));

        assertThat(secondPass().openErasures()).isOne();
        assertThat(secondPass().openErasures()).isZero();
        assertThat(in(files)).containsExactly("other");
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void aLateFileOfAnOutboxStaysForItsRowAndItsPredecessorGoes() {
        oldRows("4/photo");
        PutOptions ofOutbox =
                PutOptions.defaults().withoutExpiry().withNotes(Notes.NONE.with(OutboxNote.NAME, "table"));
        PartUpload upload = call(() -> files.beginParts("documents/4/photo", ofOutbox));
        call(() -> upload.put(1, new byte[1]));
        name("other");
        world.pass(ofSeconds(1));
        call(() -> sweeper.erase("documents/4/"));
        world.pass(ofSeconds(1));
        call(() -> upload.complete(PutOptions.defaults()));
        name("other", "4/photo");

        assertThat(secondPass().openErasures()).isZero();

        assertThat(in(files)).containsExactly("4/photo", "other");
        assertThat(in(trash)).isEmpty();
    }

    private PartUpload handToOutbox(String name) {
        PutOptions ofOutbox =
                PutOptions.defaults().withoutExpiry().withNotes(Notes.NONE.with(OutboxNote.NAME, "table"));
        PartUpload upload = call(() -> files.beginParts("documents/" + name, ofOutbox));
        call(() -> upload.put(1, new byte[1]));
        return upload;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, -30, 30})
    void anErasureTakesTheFileThatAnOutboxRelaysBeforeItsFirstPass(int skewSeconds) {
        oldRows("4/photo");
        PartUpload earlier = handToOutbox("4/earlier");
        name("other");
        world.pass(ofSeconds(1));
        node.setSkew(ofSeconds(skewSeconds));
        end(call(() -> sweeper.orderErasure("documents/4/")), true);
        node.setSkew(Duration.ZERO);
        world.pass(ofSeconds(1));
        PartUpload later = handToOutbox("4/later");
        FileInfo relayed = call(() -> earlier.complete(PutOptions.defaults()));
        call(() -> later.complete(PutOptions.defaults()));
        call(() -> files.join("documents/4/copy", List.of(Piece.of(relayed)), PutOptions.defaults()));

        call(sweeper::carryOutErasures);

        assertThat(secondPass().openErasures()).isZero();
        assertThat(in(files)).containsExactly("4/copy", "4/later", "other");
        assertThat(in(trash)).isEmpty();
    }

    /** Leaves "4/photo" in the trash, with a row, and so old that an erasure deletes it at once. */
    private void anOldEntryGetsARow() {
        abandon("4/photo");
        oldRows();
        world.pass(AFTER.plusSeconds(1));
        name("other", "4/photo");
    }

    /** The sweep stalls until its claim has ended. Its node then reads the entry, and the result commits the copy. The instance is dead. */
    private SimThreads.Work<FileInfo> stallReturn() {
        CompletableFuture<Copy> sent = new CompletableFuture<>();
        instead.put("copyBatchAsync", (target, method, arguments) -> {
            sent.complete((Copy) ((List<?>) arguments[0]).get(0));
            world.threads.await(new CompletableFuture<>());
            throw new AssertionError("the instance is dead");
        });
        world.threads.start(world.outside(), newSweeper(PATH)::sweep);
        world.pass(ofSeconds(61));
        Copy copy = sent.getNow(null);
        byte[] content = call(() -> trash.get(copy.key()));
        return () -> files.put(copy.key(), content, copy.options());
    }

    private void assertThatTheErasureEndsWithoutThePhoto() {
        for (int pass = 0; pass < 3; pass++) {
            if (secondPass().openErasures() == 0) {
                assertThat(in(files)).as("files after the erasure").containsExactly("other");
                assertThat(in(trash)).isEmpty();
                assertThat(call(() -> trash.stream("")
                                .map(file -> file.key() + file.notes().pairs())
                                .toList()))
                        .noneMatch(file -> file.contains("photo"));
                return;
            }
        }
        throw new AssertionError("the erasure stays open");
    }

    /** A node of 0.1.0-M8 leaves the note of the upload on the file. */
    @Test
    void anErasureLeavesTheLaterCopyOfAFileThatHasTheNoteOfItsOutbox() {
        oldRows("4/photo");
        PutOptions ofOutbox = PutOptions.defaults().withNotes(Notes.NONE.with(OutboxNote.NAME, "table"));
        FileInfo relayed = call(() -> files.put("template", new byte[1], ofOutbox));
        name("other");
        end(call(() -> sweeper.orderErasure("documents/4/")), true);
        world.pass(ofSeconds(1));
        call(() -> files.join("documents/4/copy", List.of(Piece.of(relayed)), PutOptions.defaults()));

        call(sweeper::carryOutErasures);

        assertThat(secondPass().openErasures()).isZero();
        assertThat(in(files)).containsExactly("4/copy", "other");
    }

    /** The commit 83da6b772 marks the key in the order, and completes the upload without the time of its put. */
    @Test
    void anErasureTakesTheFileOfAKeyThatItsOrderMarksAsBegun() {
        keepVersionsAndHolds();
        oldRows("4/photo");
        name("other");
        end(call(() -> sweeper.orderErasure("documents/4/")), true);
        call(() -> {
            FileInfo order = trash.stream(UploadPath.STATES)
                    .filter(file -> file.key().contains("/erase/"))
                    .findAny()
                    .orElseThrow();
            byte[] keys =
                    VirtualSweeper.storedKeys(List.of("documents/4/photo", "\1documents/4/late", "documents/4/gone"));
            return trash.put(
                    order.key(),
                    keys,
                    PutOptions.defaults().withNotes(order.notes().with("spared", "0")));
        });
        world.pass(ofSeconds(1));
        FileInfo late = call(() -> files.put("documents/4/late", new byte[1]));
        call(() -> files.annotate(late.key(), Optional.empty(), notes -> notes.withHold(Hold.NONE.withLegal(true))));

        assertThat(secondPass().heldKeys()).containsExactly(late.key());
        call(() -> files.annotate(late.key(), Optional.empty(), notes -> notes.withHold(Hold.NONE)));
        call(sweeper::sweep);

        assertThat(secondPass().openErasures()).isZero();
        assertThat(in(files)).containsExactly("other");
        assertThat(in(trash)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFileThatReturnsJustBeforeItsEntryIsErasedGoesToo(boolean erasureStopsThere) {
        anOldEntryGetsARow();
        SimThreads.Work<FileInfo> commit = stallReturn();
        name("other");
        instead.put("deleteBatchAsync", (target, method, arguments) -> {
            world.threads.sleep(ofSeconds(1));
            commit.run();
            CompletableFuture<?> answer = world.threads.ended((CompletableFuture<?>) method.invoke(target, arguments));
            return erasureStopsThere
                    ? CompletableFuture.failedFuture(new UnavailableException("the instance stops"))
                    : answer;
        });

        call(() -> sweeper.erase("documents/4/"));

        assertThat(sweeper.lastSweep().orElseThrow().openErasures()).isOne();
        secondPass();
        assertThat(secondPass().openErasures()).isZero();
        assertThat(in(files)).containsExactly("other");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anErasureOutlastsTheReturnOfADeadSweep(boolean arrives) {
        anOldEntryGetsARow();
        SimThreads.Work<FileInfo> commit = stallReturn();
        name("other");

        assertThat(call(() -> sweeper.erase("documents/4/")).openErasures())
                .as("open erasures while the file may still return")
                .isOne();
        assertThat(in(trash)).isEmpty();
        world.pass(ofSeconds(10));
        assertThat(call(sweeper::carryOutErasures).openErasures()).isOne();
        if (arrives) {
            call(commit);
        }

        assertThatTheErasureEndsWithoutThePhoto();
    }

    @Test
    void aLaterUploadStaysBesideTheReturnOfADeadSweep() {
        anOldEntryGetsARow();
        stallReturn();
        name("other");
        call(() -> sweeper.erase("documents/4/"));
        world.pass(ofSeconds(1));
        store("4/photo");

        assertThat(secondPass().openErasures()).isZero();

        assertThat(in(files)).containsExactly("4/photo", "other");
    }

    private void assertThatNoFormerFileReturns() {
        name("used", "unused");
        SweepReport report = call(sweeper::sweep);
        assertThat(in(files)).as("files after the removal").containsExactly("used");
        assertThat(report.missingKeys()).containsExactly("documents/unused");
    }

    private FileInfo reuseKey() throws KeplerException {
        return files.put("documents/unused", new byte[1], PutOptions.defaults().withNotes(Notes.NONE.withTag("later")));
    }

    /** A file system lets the node delete or move a file. */
    private VersionId changePath(String key, PathChange change) throws KeplerException {
        files.put("documents/", new byte[0]);
        VersionId id = InnerBucket.require(files).changePath(key, change, PutOptions.defaults());
        files.delete("documents/");
        return id;
    }

    private boolean removeByEtag(FileInfo file) throws KeplerException {
        return files.delete(file.key(), DeleteOptions.ifMatch(file.etag()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"etag", "tag", "version", "old version", "move", "path delete", "path move", "policy"})
    void aReusedKeyDoesNotGetItsFormerFile(String removal) {
        if (removal.equals("old version")) {
            keepVersionsAndHolds();
        }
        oneFileLosesItsRow();
        call(sweeper::sweep);
        if (removal.equals("policy")) {
            call(() -> cluster.changeBucket(trash.name(), now -> now.withNote(S3Notes.POLICY, "{\"Statement\":[]}")));
        }
        FileInfo later = call(this::reuseKey);

        call(() -> switch (removal) {
            case "etag" -> removeByEtag(later);
            case "tag" -> files.delete(later.key(), DeleteOptions.defaults().withIfTag("later"));
            case "move" -> files.move(later.key(), "elsewhere", PutOptions.defaults());
            case "path delete" -> changePath(later.key(), new PathChange.Delete());
            case "path move" -> changePath(later.key(), new PathChange.Move("documents-old", false));
            case "policy" -> files.delete(later.key());
            default -> files.versions().delete(later.key(), later.version(), DeleteOptions.defaults());
        });

        assertThatNoFormerFileReturns();
        assertThat(in(trash)).containsExactly("unused");
    }

    /** The removal of the marker stands for a node that dies before the second step of the delete. */
    @Test
    void aPlainDeleteMarksTheFormerFileBeforeItDeletesAnything() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        call(() -> cluster.changeBucket(trash.name(), now -> now.withVersioning(BucketSettings.Versioning.ON)));
        String key = call(this::reuseKey).key();

        call(() -> files.delete(key));
        call(() -> {
            FileInfo marker = trash.versions().list(key).iterator().next().file();
            return trash.versions().delete(key, marker.version(), DeleteOptions.defaults());
        });

        assertThatNoFormerFileReturns();
    }

    /** The commit 83da6b772 lets a rescued copy inherit the mark of its entry, and gives its own entries ordinary ids. */
    @Test
    void aFileThatHasInheritedAMarkComesBack() {
        oldRows("photo");
        FileInfo file = call(() -> files.find("documents/photo")).orElseThrow();
        Notes inherited = Notes.NONE.with("superseded-in-trash", file.etag());
        call(() -> trash.put(file.key(), new byte[1], PutOptions.defaults().withNotes(inherited)));
        call(() -> removeByEtag(file));

        assertThat(call(sweeper::sweep).restoredKeys()).containsExactly("documents/photo");
    }

    @Test
    void aFormerFileStaysInTheTrashAfterARestoreThatGivesItAnOrdinaryId() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        call(() -> removeByEtag(reuseKey()));
        FileInfo lost = call(() -> trash.find("documents/unused")).orElseThrow();

        call(() -> trash.put(lost.key(), new byte[1], PutOptions.defaults().withNotes(lost.notes())));

        assertThatNoFormerFileReturns();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSparedFileKeepsItsOrderOpenAlthoughItHasComeBackFromTheTrash(boolean isSparedFirst) {
        oldRows("4/photo");
        if (isSparedFirst) {
            end(call(() -> sweeper.orderErasure("documents/4/")), true);
            call(sweeper::carryOutErasures);
        }
        name("other");
        call(sweeper::sweep);
        assertThat(in(trash)).containsExactly("4/photo");
        name("other", "4/photo");
        if (!isSparedFirst) {
            end(call(() -> sweeper.orderErasure("documents/4/")), true);
        }
        world.pass(ofSeconds(1));

        for (int sweep = 0; sweep < 3; sweep++) {
            SweepReport report = call(sweeper::sweep);
            assertThat(report.sparedKeys()).containsExactly("documents/4/photo");
            assertThat(report.openErasures()).isOne();
        }
        assertThat(in(files)).contains("4/photo");
    }

    /** A sweep of the commit 83da6b772 stores no notice, and may stop before it erases the entry. */
    @Test
    void anErasureTakesAFileWhoseReturnHasLeftOnlyItsEntry() {
        oldRows("4/photo");
        name("other");
        call(sweeper::sweep);
        end(call(() -> sweeper.orderErasure("documents/4/")), true);
        world.pass(AFTER.plusSeconds(1));
        call(() -> {
            FileInfo entry = trash.find("documents/4/photo").orElseThrow();
            long nowMillis = files.put("clock", new byte[1]).modifiedAt().toEpochMilli();
            VersionId id = StateDate.idOfCopy(entry.version(), nowMillis, 0);
            return files.join(
                    entry.key(), List.of(Piece.of(entry)), PutOptions.ifAbsent().withVersion(id));
        });

        call(sweeper::carryOutErasures);

        assertThat(secondPass().openErasures()).isZero();
        assertThat(in(files)).containsExactly("other");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSweepReportsAFormerPathThatStillHasRowsOrTrash(boolean hasRow) {
        oldRows("photo");
        if (!hasRow) {
            name("other");
            call(sweeper::sweep);
            name();
        }
        call(() -> files.put("docs/new", new byte[1]));
        rows.add("docs/new");
        VirtualSweeper next = newSweeper("files/docs/");
        assertThat(call(next::sweep).problem()).isEmpty();
        world.pass(AFTER.multipliedBy(3));

        assertThat(call(next::sweep).problem().orElseThrow())
                .contains("nobody sweeps the former path files/documents/");

        call(sweeper::sweep);
        assertThat(call(next::sweep).problem()).isEmpty();
    }

    @Test
    void aCopyOfAFormerFileDoesNotGetItsMark() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        call(() -> removeByEtag(reuseKey()));
        FileInfo entry = call(() -> trash.find("documents/unused")).orElseThrow();

        FileInfo copy = call(() -> files.join("documents/rescued", List.of(Piece.of(entry)), PutOptions.defaults()));

        assertThat(entry.notes().pairs()).isNotEmpty();
        assertThat(copy.notes().pairs()).isEmpty();
    }

    @Test
    void aFormerFileStaysInTheTrashAfterARestoreByHand() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        call(() -> removeByEtag(reuseKey()));

        call(() -> {
            FileInfo lost = trash.find("documents/unused").orElseThrow();
            world.threads.sleep(ofMinutes(2));
            long nowMillis = trash.put(lost.key(), new byte[1]).modifiedAt().toEpochMilli();
            VersionId id = StateDate.idOfRestored(trash.name(), lost.key(), lost.modifiedAt(), nowMillis, false);
            return trash.put(
                    lost.key(),
                    new byte[1],
                    PutOptions.defaults().withVersion(id).withNotes(lost.notes()));
        });

        assertThatNoFormerFileReturns();
    }

    /** The restore comes before any sweep has marked the entry, and brings the trash back last. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFormerFileStaysInTheTrashAlthoughItWasRestoredWithoutAMark(boolean isByHand) {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        FileInfo lost = call(() -> trash.find("documents/unused")).orElseThrow();
        world.pass(ofMinutes(2));
        FileInfo later = call(this::reuseKey);
        world.pass(ofMinutes(2));

        call(() -> {
            long nowMillis = trash.put("other", new byte[1]).modifiedAt().toEpochMilli();
            trash.delete("other");
            trash.delete(lost.key());
            return trash.put(
                    lost.key(),
                    new byte[1],
                    isByHand
                            ? PutOptions.defaults()
                                    .withVersion(StateDate.idOfRestored(
                                            trash.name(), lost.key(), lost.modifiedAt(), nowMillis, false))
                            : PutOptions.defaults()
                                    .withVersion(VersionId.notBefore(
                                            lost.modifiedAt().toEpochMilli(), 7))
                                    .withRestored(lost.modifiedAt(), false));
        });
        call(() -> removeByEtag(later));

        assertThatNoFormerFileReturns();
    }

    /** The copy in the trash is then younger than the file that has replaced its original. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aKeyThatIsReusedDuringAMoveDoesNotGetItsFormerFile(boolean isRemovedBeforeTheCopy) {
        keepVersionsAndHolds();
        oneFileLosesItsRow();
        before.put("copyBatchAsync", () -> {
            FileInfo later = reuseKey();
            world.threads.sleep(ofSeconds(1));
            return isRemovedBeforeTheCopy && removeByEtag(later);
        });
        call(sweeper::sweep);
        if (!isRemovedBeforeTheCopy) {
            call(() -> removeByEtag(files.find("documents/unused").orElseThrow()));
        }

        assertThatNoFormerFileReturns();
    }

    /** The entry that the copy would replace has its mark already. */
    @Test
    void aKeyThatIsReusedDuringItsSecondMoveDoesNotGetAFormerFile() {
        keepVersionsAndHolds();
        oneFileLosesItsRow();
        call(sweeper::sweep);
        call(this::reuseKey);
        name("used", "unused");
        call(sweeper::sweep);
        name("used");
        world.pass(AFTER.plusSeconds(1));
        assertThat(call(() -> trash.find("documents/unused")).filter(entry -> TrashEntry.isSuperseded(entry, false)))
                .isPresent();

        before.put("copyBatchAsync", () -> removeByEtag(reuseKey()));
        call(sweeper::sweep);

        assertThat(before).isEmpty();
        assertThatNoFormerFileReturns();
    }

    @Test
    void aKeyThatIsReusedDuringAReturnDoesNotGetItsFormerFile() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        name("used", "unused");
        before.put("copyBatchAsync", () -> removeByEtag(reuseKey()));
        call(sweeper::sweep);

        assertThatNoFormerFileReturns();
    }

    /** Such a sweep gives its copy any id, and ends the move with a delete that names only the etag. */
    @Test
    void aFileThatAnEarlierReleaseHasMovedComesBack() {
        oldRows("photo");
        FileInfo file = call(() -> files.find("documents/photo")).orElseThrow();
        call(() -> trash.join(file.key(), List.of(Piece.of(file)), PutOptions.defaults()));
        call(() -> removeByEtag(file));

        assertThat(call(sweeper::sweep).restoredKeys()).containsExactly("documents/photo");
    }

    private List<String> keysOfUploads() {
        return call(() -> files.partUploads().listPage(ListOptions.prefix(""))).uploads().stream()
                .map(PartUploadInfo::key)
                .toList();
    }

    @Test
    void anErasureThatCannotAbortAnUploadTakesTheFilesAndStaysOpen() {
        oldRows("4/photo");
        call(() -> files.beginParts("documents/4/refused", PutOptions.defaults()));
        call(() -> files.beginParts("documents/4/video", PutOptions.defaults()));
        name("other");
        world.pass(ofSeconds(1));
        before.put("abortAsync", () -> {
            throw new UnavailableException("the owners do not answer");
        });

        assertThat(call(() -> sweeper.erase("documents/4/")).problem()).isPresent();

        assertThat(in(trash)).containsExactly("4/photo");
        assertThat(keysOfUploads()).containsExactly("documents/4/refused");
        assertThat(secondPass().openErasures()).isZero();
        assertThat(keysOfUploads()).isEmpty();
    }

    @Test
    void aFileWhoseNotesChangeBetweenItsCopyAndItsDeleteStays() {
        oneFileLosesItsRow();
        before.put(
                "deleteBatchAsync",
                () -> files.annotate("documents/unused", Optional.empty(), notes -> notes.with("reviewed", "yes")));

        SweepReport report = call(sweeper::sweep);

        assertThat(report.problem()).isEmpty();
        assertThat(in(files)).containsExactly("unused", "used");
        assertThat(call(sweeper::sweep).trashed()).isEqualTo(1);
        assertThat(call(() -> trash.find("documents/unused"))
                        .orElseThrow()
                        .notes()
                        .pairs())
                .containsEntry("reviewed", "yes");
    }

    @ParameterizedTest
    @CsvSource({"QUORUM, false", "QUORUM, true", "FAST, false", "FAST, true"})
    void aDeleteTakesItsKeyFromTheTrashToo(Durability durability, boolean isWrittenAgain) {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        if (isWrittenAgain) {
            store("unused");
        }
        DeleteOptions options = DeleteOptions.defaults().withDurability(durability);

        assertThat(call(() -> files.delete("documents/unused", options))).isEqualTo(isWrittenAgain);

        world.pass(ofSeconds(5));
        assertThat(in(trash)).isEmpty();
        assertThat(in(files)).containsExactly("used");
    }

    /** A sweep of 0.1.0-M8 ends its move with such a delete. */
    @Test
    void aDeleteOfOneVersionOrOfAKeyOfTheSweepLeavesTheTrashAlone() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        String etag = call(() -> files.put("documents/unused", new byte[1])).etag();
        String state = UploadPath.parse(PATH).stateKey();

        call(() -> files.delete("documents/unused", DeleteOptions.ifMatch(etag)));
        call(() -> files.delete(state));

        assertThat(in(trash)).containsExactly("unused");
        assertThat(call(() -> trash.exists(state))).isTrue();
    }

    private List<String> versionsIn(Bucket bucket) {
        return call(() -> bucket.versions().listPage(ListOptions.prefix("documents/"), Optional.empty()))
                .versions()
                .stream()
                .map(version -> version.file().key().substring("documents/".length()))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anErasureTakesEveryVersionOfTheFilesInItsFolderThatNoRowNames(boolean keepsVersions) {
        if (keepsVersions) {
            call(() -> cluster.changeBucket("files", now -> now.withVersioning(BucketSettings.Versioning.ON)));
        }
        store("4/unclaimed", "4/needed", "42/other", "4/photo", "4/photo");
        abandon("4/former");
        name("4/needed", "4/photo", "42/other");
        world.pass(AFTER.plusSeconds(1));
        call(sweeper::sweep);
        assertThat(in(trash)).containsExactly("4/former");
        name("4/needed");
        world.pass(AFTER.plusSeconds(1));

        assertThat(call(() -> sweeper.erase("documents/4/")).erasedKeys()).containsExactly("documents/4/former");
        assertThat(in(trash)).containsExactly("4/photo", "4/unclaimed");
        SweepReport report = secondPass();

        assertThat(report.erasedKeys()).containsExactly("documents/4/photo", "documents/4/unclaimed");
        assertThat(report.sparedKeys()).containsExactly("documents/4/needed");
        assertThat(versionsIn(files)).containsExactly("4/needed", "42/other");
        assertThat(versionsIn(trash)).isEmpty();
        name("42/other");
        call(sweeper::sweep);
        assertThat(secondPass().erased()).as("the order no longer acts").isZero();
    }

    /** Stores files with rows, and lets them get old. The row of "other" keeps the sweep from doubting its keys. */
    private void oldRows(String... names) {
        store("other");
        store(names);
        name(names);
        rows.add("documents/other");
        world.pass(AFTER.plusSeconds(1));
        call(sweeper::sweep);
    }

    private SweepReport secondPass() {
        world.pass(AFTER.plusSeconds(1));
        return call(sweeper::carryOutErasures);
    }

    private void end(SweptPath.Erasure order, boolean isCommit) {
        call(() -> {
            order.end(isCommit);
            return true;
        });
    }

    private void keepVersionsAndHolds() {
        call(() -> cluster.changeBucket(
                "files", now -> now.withVersioning(BucketSettings.Versioning.ON).withHolds()));
    }

    @Test
    void anErasureStaysOpenAfterAChangeOfTheFolder() {
        oldRows("4/photo");
        name("other");
        call(() -> sweeper.erase("documents/4/"));
        VirtualSweeper renamed = running(newSweeper("files/papers/"));
        world.pass(ofMinutes(1));
        assertThat(renamed.lastSweep().orElseThrow().openErasures()).isOne();
        assertThat(call(renamed::sweep).unconfirmedErasures()).isEmpty();

        world.pass(AFTER.multipliedBy(3));

        assertThat(call(renamed::sweep).unconfirmedErasures()).containsExactly("documents/4/");
        assertThat(secondPass().erased()).isOne();
        assertThat(call(renamed::sweep).openErasures()).isZero();
    }

    @Test
    void aWiderPathCompletesTheErasuresOfTheFormerOne() {
        oldRows("in/4/photo", "in/5/photo");
        name("other", "in/5/photo");
        call(() -> newSweeper(PATH + "in/").erase("documents/in/4/"));

        assertThat(call(sweeper::sweep).openErasures()).isOne();
        world.pass(AFTER.multipliedBy(3));
        call(sweeper::sweep);
        SweepReport report = secondPass();

        assertThat(report.erasedKeys()).containsExactly("documents/in/4/photo");
        assertThat(report.openErasures()).isZero();
    }

    @Test
    void aNarrowerPathReportsTheErasuresOutsideItAndErasesNothingThere() {
        oldRows("in/5/photo", "out/4/photo");
        name("other", "in/5/photo");
        call(() -> sweeper.erase("documents/out/4/"));
        world.pass(AFTER.multipliedBy(3));

        SweepReport report = call(newSweeper(PATH + "in/")::sweep);

        assertThat(report.unconfirmedErasures()).containsExactly("documents/out/4/");
        assertThat(report.openErasures()).isOne();
        assertThat(in(trash)).containsExactly("out/4/photo");
    }

    @Test
    void anErasureStaysOpenUntilTheRowsHaveGoneAndItIsRepeated() {
        oldRows("4/photo");
        call(() -> sweeper.erase("documents/4/"));
        world.pass(ofSeconds(1));
        store("4/later");
        name("other", "4/photo", "4/later");

        assertThat(secondPass().openErasures()).isOne();
        assertThat(call(sweeper::dryRun).sparedKeys()).containsExactly("documents/4/photo");
        assertThat(sweeper.lastSweep().orElseThrow().spared()).isOne();

        name("other", "4/later");
        call(sweeper::sweep);
        assertThat(call(sweeper::sweep).sparedKeys()).as("in the trash").containsExactly("documents/4/photo");
        world.pass(AFTER.plusSeconds(1));
        SweepReport repeated = call(() -> sweeper.erase("documents/4/photo"));

        assertThat(repeated.erasedKeys()).containsExactly("documents/4/photo");
        assertThat(repeated.openErasures()).isZero();
        assertThat(in(files)).containsExactly("4/later", "other");
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void aConfirmedSweepEndsNoErasureThatWaitsForRows() {
        store("unclaimed");
        oldRows("4/photo", "5/photo");
        call(() -> sweeper.erase("documents/4/"));
        end(call(() -> sweeper.orderErasure("documents/5/")), /* isCommit= */ true);

        SweepReport report = call(sweeper::confirm);

        assertThat(report.sparedKeys()).containsExactlyInAnyOrder("documents/4/photo", "documents/5/photo");
        assertThat(report.openErasures()).isEqualTo(2);
        assertThat(report.unconfirmedErasures()).isEmpty();
        assertThat(in(files)).containsExactly("4/photo", "5/photo", "other");
    }

    @Test
    void aSparedFileThatLosesItsRowLaterStaysInTheTrashForKeep() {
        oldRows("4/invoice");
        call(() -> sweeper.erase("documents/4/"));
        name("other");
        call(sweeper::sweep);
        world.pass(AFTER.plusSeconds(1));

        assertThat(call(sweeper::sweep).openErasures()).isOne();
        assertThat(in(trash)).containsExactly("4/invoice");

        world.pass(KEEP);
        assertThat(call(sweeper::sweep).deleted()).isOne();
        assertThat(call(sweeper::sweep).openErasures()).isZero();
    }

    @Test
    void sparedFilesThatLoseTheirRowsLaterAreAReasonForDoubt() {
        oldRows(IntStream.range(0, 20).mapToObj(n -> "4/invoice" + n).toArray(String[]::new));
        call(() -> sweeper.erase("documents/4/"));
        name("other");

        assertThat(call(sweeper::sweep).problem()).get().asString().contains("20 of 21 files would be unused");
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void anErasureDoesNotWalkEarlierOrdersThatHaveOnlySparedFiles() {
        oldRows("4/invoice", "5/photo");
        name("other", "4/invoice");
        call(() -> sweeper.erase("documents/4/"));
        argumentsOfRequests.clear();

        assertThat(call(() -> sweeper.erase("documents/5/")).openErasures()).isEqualTo(2);

        assertThat(argumentsOfRequests)
                .anyMatch(arguments -> arguments.contains("documents/5/"))
                .noneMatch(arguments -> arguments.contains("documents/4/"));
        assertThat(sweeper.lastSweep().orElseThrow().spared()).isOne();
    }

    @Test
    void anOrderThatHasOnlySparedFilesIsNeverDue() {
        oldRows("4/invoice");
        call(() -> sweeper.erase("documents/4/"));
        world.pass(AFTER.plusSeconds(1));
        VirtualSweeper started = newSweeper(PATH);
        world.pass(ofSeconds(1));
        call(sweeper::sweep);
        queries = 0;

        running(started);
        world.pass(ofMinutes(2));

        assertThat(queries).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"documents/4", "documents/4/"})
    void aRepeatedErasureTakesThePlaceOfOneThatHasOnlySparedFiles(String target) {
        oldRows("4/invoice");
        call(() -> sweeper.erase(target));
        world.pass(ofSeconds(1));

        SweepReport report = call(() -> sweeper.erase("documents/4/"));

        assertThat(report.openErasures()).isOne();
        assertThat(report.sparedKeys()).containsExactly("documents/4/invoice");
    }

    @Test
    void anErasureThatWaitsForRowsOutlastsAChangeOfTheQuery() {
        oldRows("4/photo");
        call(() -> sweeper.erase("documents/4/"));
        query += " WHERE size > 0";
        world.pass(AFTER.plusSeconds(1));

        SweepReport report = call(newSweeper(PATH)::sweep);

        assertThat(report.openErasures()).isOne();
        assertThat(report.sparedKeys()).containsExactly("documents/4/photo");
    }

    /** The rows are the same after a rollback, and after the commit of a soft delete. */
    @Test
    void anOrderWithoutANotedCommitIsReportedWhileRowsNameItsFiles() {
        oldRows("4/photo");
        call(() -> newSweeper(PATH).orderErasure("documents/4"));

        assertThat(secondPass().unconfirmedErasures()).containsExactly("documents/4");
        assertThat(call(sweeper::confirm).openErasures()).isOne();

        SweepReport repeated = call(() -> sweeper.erase("documents/4/"));
        assertThat(repeated.unconfirmedErasures()).isEmpty();
        assertThat(repeated.openErasures()).isOne();
        assertThat(in(files)).containsExactly("4/photo", "other");
    }

    @Test
    void aFileThatReturnsForAHiddenRowKeepsANewErasureOpen() {
        abandon("4/photo");
        oldRows();
        name("other", "4/photo");

        assertThat(call(() -> sweeper.erase("documents/4/")).restored()).isOne();

        assertThat(secondPass().openErasures()).isOne();
    }

    @Test
    void aTargetWithoutASlashIsTheKeyAndTheFolderOfThatName() {
        oldRows("4", "4.png", "4/photo", "42/photo");
        name("other");

        call(() -> sweeper.erase("documents/4"));

        assertThat(secondPass().erasedKeys()).containsExactly("documents/4", "documents/4/photo");

        assertThat(in(files)).containsExactly("4.png", "42/photo", "other");
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void anUploadThatRacesWithAnErasureWaitsInTheTrashForItsRow() {
        oldRows("4/reused");
        name("other");
        store("4/gets-none", "4/reused");
        assertThat(call(() -> sweeper.erase("documents/4/")).openErasures()).isEqualTo(1);
        assertThat(in(files)).containsExactly("other");
        name("other", "4/reused");

        running(sweeper);
        world.pass(AFTER.plusSeconds(30));

        assertThat(in(files)).containsExactly("4/reused", "other");
        assertThat(in(trash)).isEmpty();
        assertThat(sweeper.lastSweep().orElseThrow().openErasures()).isZero();
    }

    @Test
    void anOpenOrderSparesLaterUploadsAndTheFilesThatHadRows() {
        keepVersionsAndHolds();
        oldRows("4/held", "4/kept");
        call(() -> files.annotate(
                "documents/4/held", Optional.empty(), notes -> notes.withHold(Hold.NONE.withLegal(true))));
        name("other", "4/kept");
        assertThat(call(() -> sweeper.erase("documents/4/")).heldKeys()).containsExactly("documents/4/held");
        world.pass(ofSeconds(1));
        store("4/of-another-table");
        abandon("4/later");
        name("other");

        for (int sweeps = 0; sweeps < 2; sweeps++) {
            world.pass(AFTER.plusSeconds(1));
            assertThat(call(sweeper::sweep).openErasures()).isEqualTo(1);
        }

        assertThat(in(files)).containsExactly("4/held", "4/of-another-table", "other");
        assertThat(in(trash)).containsExactly("4/kept", "4/later");
    }

    @Test
    void aSharedFileWhoseSecondRowCommitsAfterTheErasureKeepsAllVersions() {
        keepVersionsAndHolds();
        oldRows("4/shared", "4/shared");
        name("other");
        call(() -> sweeper.erase("documents/4/"));
        call(sweeper::sweep);

        name("other", "4/shared");

        assertThat(secondPass().sparedKeys()).containsExactly("documents/4/shared");
        assertThat(secondPass().sparedKeys()).as("no pass looks at it again").isEmpty();
        assertThat(in(files)).containsExactly("4/shared", "other");
        assertThat(versionsIn(files))
                .as("two uploads, the move and the return")
                .filteredOn("4/shared"::equals)
                .hasSize(4);
    }

    @Test
    void aLaterUploadUnderAnErasedKeyDoesNotSaveTheFormerFile() {
        keepVersionsAndHolds();
        oldRows("4/avatar");
        name("other");
        call(() -> sweeper.erase("documents/4/"));
        world.pass(ofSeconds(1));

        store("4/avatar");
        name("other", "4/avatar");

        assertThat(secondPass().openErasures()).isZero();
        assertThat(call(() -> ImmutableList.copyOf(files.versions().list("documents/4/"))))
                .extracting(FileVersion::marker)
                .as("the later upload, and the marker of the move")
                .containsExactly(false, true);
        assertThat(in(files)).containsExactly("4/avatar", "other");
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void aSweeperWaitsForALongRestoreWithoutAWarning() {
        oneFileLosesItsRow();
        List<LogRecord> lines = new ArrayList<>();
        Logger log = Logger.getLogger(UploadSweeper.class.getName());
        Level level = log.getLevel();
        Thread[] own = new Thread[1];
        log.setLevel(Level.INFO);
        log.setFilter(line -> Thread.currentThread().equals(own[0]) && lines.add(line));
        try {
            call(() -> {
                own[0] = Thread.currentThread();
                for (int step = 0; step < 90; step++) {
                    before.put("findAsync", () -> {
                        throw new UnavailableException("this node serves no files until the restore has ended");
                    });
                    world.threads.sleep(sweeper.step().dividedBy(2));
                }
                return true;
            });
        } finally {
            log.setFilter(null);
            log.setLevel(level);
        }

        assertThat(lines).extracting(LogRecord::getLevel).containsExactly(Level.INFO);
        call(sweeper::step);
        assertThat(in(trash)).containsExactly("unused");
    }

    @Test
    void aQueryThatOnlyAddsATableGoesOnWithTheErasuresAndTheLedger() {
        oldRows("4/photo", "gone");
        name("other");
        end(call(() -> sweeper.orderErasure("documents/4/")), /* isCommit= */ true);
        VirtualSweeper former = sweeper;
        query += " UNION ALL SELECT file_key FROM invoice";
        sweeper = newSweeper(PATH);

        call(sweeper::carryOutErasures);
        call(former::carryOutErasures);
        assertThat(call(sweeper::sweep).unclaimedKeys()).isEmpty();

        assertThat(secondPass().openErasures()).isZero();
        assertThat(in(files)).containsExactly("other");
        assertThat(in(trash)).containsExactly("gone");
    }

    @Test
    void onlyTheQueryOfAnOrderCarriesItOut() {
        store("4/invoice");
        oldRows("4/photo");
        query += " UNION ALL SELECT file_key FROM invoice";
        VirtualSweeper newer = newSweeper(PATH);
        end(call(() -> newer.orderErasure("documents/4/")), /* isCommit= */ true);
        world.pass(ofSeconds(1));
        abandon("4/later");
        name("other");

        call(sweeper::confirm);
        assertThat(secondPass().unconfirmedErasures()).containsExactly("documents/4/");
        call(sweeper::confirm);
        assertThat(in(trash)).containsExactly("4/invoice", "4/photo");
        name("other", "4/invoice");

        assertThat(call(newer::carryOutErasures).erasedKeys()).containsExactly("documents/4/photo");
        assertThat(in(files)).containsExactly("4/invoice", "4/later", "other");
    }

    @Test
    void anOrderThatIsOlderThanARestoreIsReportedUntilItIsRepeated() {
        oldRows("4/photo");
        name("other");
        end(call(() -> sweeper.orderErasure("documents/4/")), /* isCommit= */ true);
        call(() -> {
            files.delete("documents/4/photo");
            files.delete("documents/other");
            cluster.deleteBucket("files");
            world.threads.sleep(ofMinutes(2));
            return cluster.createBucket("files");
        });
        store("4/photo", "other");

        assertThat(secondPass().unconfirmedErasures()).containsExactly("documents/4/");

        call(() -> sweeper.erase("documents/4/"));
        assertThat(secondPass().openErasures()).isZero();
        assertThat(in(files)).containsExactly("other");
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void anOrderGoesOnAfterARestoreThatKeepsTheDates() {
        oldRows("4/photo");
        name("other");
        end(call(() -> sweeper.orderErasure("documents/4/")), /* isCommit= */ true);
        call(() -> restoreWithDates(files));
        call(() -> restoreWithDates(trash));

        assertThat(call(sweeper::sweep).unconfirmedErasures()).isEmpty();

        assertThat(secondPass().openErasures()).isZero();
        assertThat(in(files)).containsExactly("other");
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void anOrderCoversTheFilesOfARestoreByHandAfterARestoreThatKeepsTheDates() {
        oldRows("4/photo");
        name("other");
        end(call(() -> sweeper.orderErasure("documents/4/")), /* isCommit= */ true);
        call(() -> {
            FileInfo lost = files.find("documents/4/photo").orElseThrow();
            world.threads.sleep(ofMinutes(2));
            long nowMillis = files.put(lost.key(), new byte[1]).modifiedAt().toEpochMilli();
            VersionId id = StateDate.idOfRestored(files.name(), lost.key(), lost.modifiedAt(), nowMillis, false);
            return files.put(lost.key(), new byte[1], PutOptions.defaults().withVersion(id));
        });
        call(() -> restoreWithDates(files));
        call(() -> restoreWithDates(trash));

        call(sweeper::sweep);

        assertThat(secondPass().openErasures()).isZero();
        assertThat(in(files)).containsExactly("other");
        assertThat(in(trash)).isEmpty();
    }

    private boolean restoreWithDates(Bucket bucket) throws KeplerException {
        BucketSettings settings = cluster.bucketInfo(bucket.name()).settings();
        Map<FileInfo, byte[]> saved = new LinkedHashMap<>();
        for (FileInfo file : bucket.list("")) {
            saved.put(file, bucket.get(file.key()));
            bucket.delete(file.key());
        }
        cluster.deleteBucket(bucket.name());
        world.threads.sleep(ofMinutes(2));
        cluster.createBucket(bucket.name(), settings);
        for (Map.Entry<FileInfo, byte[]> copy : saved.entrySet()) {
            FileInfo file = copy.getKey();
            bucket.put(
                    file.key(),
                    copy.getValue(),
                    PutOptions.defaults()
                            .withNotes(file.notes())
                            .withVersion(file.version())
                            .withRestored(file.modifiedAt(), false));
        }
        return true;
    }

    @Test
    void aRollbackWithdrawsTheOrder() {
        store("4/of-another-table");
        abandon("4/former");
        oldRows();

        end(call(() -> sweeper.orderErasure("documents/4/")), /* isCommit= */ false);

        assertThat(call(sweeper::sweep).openErasures()).isZero();
        assertThat(in(files)).containsExactly("4/of-another-table", "other");
        assertThat(in(trash)).containsExactly("4/former");
    }

    @Test
    void anOrderWithoutANotedCommitErasesNothingAndIsReportedUntilItIsRepeated() {
        store("4/of-another-table");
        oldRows("4/photo", "5/photo");
        call(() -> newSweeper(PATH).orderErasure("documents/4/"));
        call(() -> newSweeper(PATH).orderErasure("documents/6/"));
        name("other", "5/photo");
        world.pass(AFTER.plusSeconds(1));

        SweepReport report = call(sweeper::sweep);

        assertThat(report.unconfirmedErasures()).containsExactly("documents/4/");
        assertThat(report.openErasures()).isEqualTo(1);
        assertThat(in(files)).containsExactly("4/of-another-table", "5/photo", "other");
        assertThat(in(trash)).containsExactly("4/photo");
        world.pass(AFTER.plusSeconds(1));
        assertThat(call(() -> sweeper.erase("documents/4/")).unconfirmedErasures())
                .isEmpty();
        assertThat(secondPass().openErasures()).isZero();
        assertThat(in(files)).containsExactly("5/photo", "other");
        assertThat(in(trash)).isEmpty();
    }

    /** The release that has ordered the erasure is rolled back, and the query of the former one lacks the invoices. */
    @Test
    void anOrderWaitsWhileTheQueryLacksOneOfItsTables() {
        VirtualSweeper former = sweeper;
        query += " UNION ALL SELECT file_key FROM invoice";
        sweeper = newSweeper(PATH);
        oldRows("4/invoice", "4/photo");
        end(call(() -> sweeper.orderErasure("documents/4/")), /* isCommit= */ true);
        name("other");

        call(former::sweep);
        world.pass(AFTER.plusSeconds(1));
        SweepReport report = call(former::sweep);

        assertThat(in(files)).as("files after the rollback").containsExactly("4/invoice", "4/photo", "other");
        assertThat(report.unconfirmedErasures()).containsExactly("documents/4/");
        name("other", "4/invoice");
        call(sweeper::sweep);
        assertThat(secondPass().erasedKeys()).containsExactly("documents/4/photo");
        assertThat(in(files)).containsExactly("4/invoice", "other");
    }

    private boolean storeVariant(String name) throws KeplerException {
        FileInfo original = files.find("documents/" + name).orElseThrow();
        new Variants(cluster, files.name()).store(original, "small", new byte[1], PutOptions.defaults());
        return true;
    }

    private List<String> originalsOfVariants() {
        return call(() -> trash.stream(Variants.FOLDER)
                .map(entry -> entry.notes().pairs().get("original"))
                .toList());
    }

    @Test
    void anErasureTakesTheVariantsBeforeItEnds() {
        oldRows("4/photo");
        call(() -> storeVariant("4/photo"));
        call(() -> storeVariant("other"));
        name("other");

        call(() -> sweeper.erase("documents/4/"));

        assertThat(secondPass().openErasures()).isZero();
        assertThat(originalsOfVariants()).as("variants after the erasure").containsExactly("documents/other");
    }

    /** The first put of the maker is its reservation. It then finds the original current, and stalls before the second put. */
    @Test
    void aMakerThatStallsDuringAnErasureStoresNoVariant() {
        eraseWhileAMakerStalls(/* hasReserved= */ true);
    }

    @Test
    void aMakerThatReservesItsPlaceAfterAnErasureStoresNoVariant() {
        eraseWhileAMakerStalls(/* hasReserved= */ false);
    }

    private void eraseWhileAMakerStalls(boolean hasReserved) {
        oldRows("4/photo");
        name("other");
        CompletableFuture<Boolean> wakesUp = new CompletableFuture<>();
        SimThreads.Work<?> stall = () -> {
            world.threads.await(wakesUp);
            return true;
        };
        SimThreads.Work<?> stallAtNext = () -> before.put("putAsync", stall);
        before.put("putAsync", hasReserved ? stallAtNext : stall);
        CompletableFuture<Boolean> maker = world.threads.start(world.outside(), () -> storeVariant("4/photo"));
        world.require(before::isEmpty, ofSeconds(1), "the maker has not stalled");

        call(() -> sweeper.erase("documents/4/"));
        assertThat(secondPass().openErasures()).isZero();
        assertThat(maker).isNotDone();
        wakesUp.complete(true);

        assertThat(world.failureOf(maker)).isEmpty();
        assertThat(originalsOfVariants()).as("variants after the erasure").isEmpty();
    }

    @Test
    void aCommittedOrderCountsAtOnceAndOutlastsAFailedQueryAndACrash() {
        oldRows("4/photo");
        name("other");
        end(call(() -> sweeper.orderErasure("documents/4/")), /* isCommit= */ true);
        assertThat(sweeper.lastSweep().orElseThrow().openErasures()).isEqualTo(1);
        isDatabaseDown = true;
        assertThat(call(sweeper::sweep).openErasures()).isEqualTo(1);
        isDatabaseDown = false;

        running(newSweeper(PATH));
        world.pass(ofSeconds(5));

        assertThat(in(files)).containsExactly("other");
        world.pass(AFTER.plusSeconds(30));
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void aCommitThatTheClusterHasNotTakenIsNotedLaterAndKeepsItsTime() {
        oldRows("4/photo");
        name("other");
        SweptPath.Erasure order = call(() -> sweeper.orderErasure("documents/4/"));
        before.put("putAsync", () -> {
            throw new UnavailableException("the test has lost a request");
        });
        assertThatThrownBy(() -> end(order, /* isCommit= */ true)).hasMessageContaining("lost a request");
        world.pass(ofSeconds(1));
        store("4/later");

        running(sweeper);
        world.pass(ofSeconds(5));

        assertThat(in(files)).containsExactly("4/later", "other");
        world.pass(AFTER.plusSeconds(30));
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void anErasureWaitsWhileTheSweepDoubtsTheKeys() {
        oldRows("4/photo");
        name();

        SweepReport report = call(() -> sweeper.erase("documents/4/"));

        assertThat(report.problem().orElseThrow()).contains("no key in use");
        assertThat(report.openErasures()).isEqualTo(1);
        assertThat(in(files)).containsExactly("4/photo", "other");
        call(sweeper::confirm);
        world.pass(AFTER.plusSeconds(1));
        assertThat(call(sweeper::confirm).erasedKeys()).containsExactly("documents/4/photo");
    }

    @Test
    void theErasureOfTheOnlyOwnerIsNoReasonForDoubt() {
        oldRows();
        name();

        call(() -> sweeper.erase("documents/other"));

        assertThat(secondPass().erased()).isEqualTo(1);
    }

    @Test
    void aFileThatAPassWithOlderKeysBringsBackIsErasedToo() {
        abandon("4/photo");
        oldRows();
        name("other", "4/photo");
        before.put("copyBatchAsync", () -> {
            name("other");
            newSweeper(PATH).orderErasure("documents/4/").end(/* isCommit= */ true);
            world.threads.sleep(ofSeconds(1));
            return true;
        });
        assertThat(call(sweeper::sweep).restored()).isEqualTo(1);
        call(sweeper::sweep);

        assertThat(secondPass().openErasures()).isZero();

        assertThat(in(files)).containsExactly("other");
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void aFileThatReturnsIsErasedAlsoIfItsSweepStopsThere() {
        abandon("4/photo");
        oldRows();
        name("other", "4/photo");
        before.put("copyBatchAsync", () -> {
            name("other");
            newSweeper(PATH).orderErasure("documents/4/").end(/* isCommit= */ true);
            world.threads.sleep(ofSeconds(1));
            before.put("listPageAsync", () -> {
                throw new UnavailableException("the instance stops");
            });
            return true;
        });
        assertThat(call(sweeper::sweep).problem()).isPresent();
        assertThat(in(files)).contains("4/photo");
        call(sweeper::sweep);

        assertThat(secondPass().openErasures()).isZero();

        assertThat(in(files)).containsExactly("other");
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void aFileThatReturnsIsErasedAlsoIfTheCommitIsNotedAfterIt() {
        abandon("4/photo");
        oldRows();
        name("other", "4/photo");
        VirtualSweeper orderer = newSweeper(PATH);
        before.put("copyBatchAsync", () -> {
            name("other");
            SweptPath.Erasure order = orderer.orderErasure("documents/4/");
            before.put("putAsync", () -> {
                throw new UnavailableException("the note of the commit is lost");
            });
            assertThatThrownBy(() -> order.end(/* isCommit= */ true)).isInstanceOf(UnavailableException.class);
            world.threads.sleep(ofSeconds(1));
            return true;
        });
        assertThat(call(sweeper::sweep).restored()).isOne();
        call(orderer::step);
        call(sweeper::sweep);

        assertThat(secondPass().openErasures()).isZero();

        assertThat(in(files)).containsExactly("other");
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void anInstanceThatHasNotListedTheOrdersForLongGivesNoAllClear() {
        oldRows("4/photo");
        running(sweeper);
        world.pass(ofMinutes(2));
        assertThat(sweeper.lastSweep().orElseThrow().openErasures()).isZero();
        afterQuery = () -> world.threads.sleep(ofMinutes(2));
        sweeper.requestReading();
        world.pass(ofSeconds(70));
        afterQuery = () -> {};

        assertThat(sweeper.lastSweep().orElseThrow().openErasures()).isOne();

        world.pass(ofMinutes(2));
        assertThat(sweeper.lastSweep().orElseThrow().openErasures()).isZero();
    }

    @Test
    void nothingKeepsTheNameInAnEarlierKeyOfStoreAfterItsErasure() {
        String name = "4/0b9e6f0c-7c55-4b0e-9d0e-0d6c3f6b1a11-ann smith.pdf";
        oldRows(name);
        name("other");
        call(() -> sweeper.erase("documents/" + name));
        before.put("deleteBatchAsync", () -> {
            throw new UnavailableException("the test has lost a request");
        });
        assertThat(secondPass().problem().orElseThrow())
                .contains("0d6c3f6b1a11...): a bulk delete")
                .doesNotContain("smith");

        assertThat(call(sweeper::sweep).erased()).isEqualTo(1);

        assertThat(call(() -> trash.stream("").toList()).toString()).doesNotContain("smith");
    }

    @Test
    void theReportNamesWhatAHoldKeepsAndASweepErasesItAfterTheHold() {
        keepVersionsAndHolds();
        Instant until = Instant.ofEpochMilli(world.outside().wallMillis()).plus(KEEP);
        Notes retained = Notes.NONE.withHold(new Hold(Hold.Mode.COMPLIANCE, until, false));
        call(() ->
                files.put("documents/4/held", new byte[1], PutOptions.defaults().withNotes(retained)));
        call(() -> files.delete("documents/4/held"));

        assertThat(call(() -> sweeper.erase("documents/4/")).heldKeys()).containsExactly("documents/4/held");
        assertThat(in(files)).isEmpty();
        world.pass(KEEP.plusSeconds(1));
        assertThat(call(sweeper::dryRun).erased()).isEqualTo(1);
        assertThat(versionsIn(files)).hasSize(2);

        assertThat(call(sweeper::sweep).openErasures()).isZero();
        assertThat(versionsIn(files)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "documents/", "documents", "other/4/", "files/documents/4/"})
    void anErasureMustBeBelowThePath(String target) {
        assertThatThrownBy(() -> sweeper.orderErasure(target)).hasMessageContaining("below files/documents/");
    }

    @ParameterizedTest
    @ValueSource(strings = {"findAsync", "copyBatchAsync", "deleteBatchAsync"})
    void aDeleteThatRacesWithAMoveLeavesNothingInTheTrash(String request) {
        keepVersionsAndHolds();
        oneFileLosesItsRow();
        afterQuery = () -> before.put(request, () -> files.delete("documents/unused"));

        assertThat(call(sweeper::sweep).trashed()).isZero();

        assertThat(in(files)).containsExactly("used");
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void theReservationOfAnInterruptedMoveNeverBecomesAFile() {
        oneFileLosesItsRow();
        before.put("copyBatchAsync", () -> {
            throw new UnavailableException("the test has lost a request");
        });
        call(sweeper::sweep);
        assertThat(in(trash)).containsExactly("unused");
        FileInfo file = call(() -> files.find("documents/unused")).orElseThrow();
        call(() -> files.delete(file.key(), DeleteOptions.ifMatch(file.etag())));
        name("used", "unused");

        assertThat(call(sweeper::sweep).missingKeys()).containsExactly("documents/unused");

        assertThat(in(trash)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNodeThatHasJustStartedDeletesFromTheTrashToo(boolean isStoredAgain) {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        if (isStoredAgain) {
            store("unused");
        }
        node.crash();
        node.start();
        world.require(node::isServing, ofMinutes(1), "the node does not return");
        world.pass(ofSeconds(20));
        KeplerCluster restarted = world.threads.blocking(node.cluster());

        call(() -> restarted.bucket("files").delete("documents/unused"));

        assertThat(in(restarted.bucket(trash.name()))).isEmpty();
    }

    @Test
    void onlyAClusterThatHasNeverHadAFileOfTheRowsLacksThem() {
        assertThat(call(sweeper::lacksAllFiles)).as("without rows").isFalse();
        name("a");
        call(sweeper::sweep);
        assertThat(call(sweeper::lacksAllFiles)).as("after a sweep").isTrue();
        call(() -> trash.put("documents/a", new byte[1]));
        assertThat(call(sweeper::lacksAllFiles)).as("with a file in the trash").isFalse();
        call(sweeper::sweep);
        call(() -> files.delete("documents/a"));
        query += " -- another text";
        assertThat(call(newSweeper(PATH)::lacksAllFiles)).as("with a ledger").isFalse();
    }

    @Test
    void aFailedQueryDoesNotClearAnEmptyCluster() {
        isDatabaseDown = true;

        assertThatThrownBy(() -> call(sweeper::lacksAllFiles)).hasCauseInstanceOf(UnavailableException.class);
    }

    @Test
    void anEmptyApplicationHasNoProblem() {
        assertThat(call(sweeper::sweep).problem()).isEmpty();
    }

    @Test
    void nothingExpiresWhileTheQueryFailsOrLooksWrong() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        world.pass(KEEP.plusSeconds(1));

        isDatabaseDown = true;
        assertThat(call(sweeper::confirm).problem()).get().asString().contains("the database is down");
        isDatabaseDown = false;
        name();
        assertThat(call(sweeper::sweep).problem()).get().asString().contains("no key in use");
        assertThat(in(trash)).containsExactly("unused");
    }

    @Test
    void aSweepThatDoubtsItsKeysStillBringsFilesBack() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        store(IntStream.range(0, 20).mapToObj(n -> "later" + n).toArray(String[]::new));
        world.pass(AFTER.plusSeconds(1));
        name("unused");

        assertThat(call(sweeper::sweep).problem()).isPresent();
        assertThat(in(files)).hasSize(22).contains("unused");
    }

    /** Immich deleted originals because it acted on a report that was older than their rows (immich-app/immich#30933). */
    @Test
    void aRowThatReturnsDuringTheSweepKeepsItsExpiredFile() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        world.pass(KEEP.plusSeconds(1));
        assertThat(call(sweeper::dryRun).deleted()).isEqualTo(1);
        afterQuery = () -> name("used", "unused");

        assertThat(call(sweeper::sweep).deleted()).isZero();
        assertThat(call(sweeper::sweep).restored()).isEqualTo(1);
    }

    @Test
    void anotherInstanceReadsTheKeysAgainAMinuteAfterFilesHaveMoved() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        VirtualSweeper other = running(newSweeper(PATH));
        world.pass(ofSeconds(1));
        abandon("unused-too");
        world.pass(AFTER.plusSeconds(70));
        world.require(() -> other.lastSweep().orElseThrow().trashed() == 1, AFTER, "no sweep moves the file");
        name("used", "unused-too");

        world.pass(ofSeconds(76));
        assertThat(in(files)).containsExactly("unused-too", "used");
        int afterSecondLook = queries;
        world.pass(ofMinutes(2));
        assertThat(queries).isEqualTo(afterSecondLook);
    }

    @Test
    void aMissInTheTrashBringsTheFileBackAndAsksTheDatabaseEveryTenSeconds() {
        oneFileLosesItsRow();
        running(sweeper);
        world.pass(ofMinutes(2));
        int atRest = queries;
        sweeper.miss("documents/never-stored");
        world.pass(ofSeconds(20));
        assertThat(queries).isEqualTo(atRest);

        for (int second = 0; second < 55; second++) {
            sweeper.miss("documents/unused");
            world.pass(ofSeconds(1));
        }
        assertThat(queries - atRest).isBetween(3, 6);
        name("used", "unused");
        sweeper.miss("documents/unused");
        world.pass(ofSeconds(30));

        assertThat(in(files)).containsExactly("unused", "used");
        assertThat(sweeper.lastSweep().orElseThrow().restored()).isEqualTo(1);
    }

    @Test
    void aStartBringsFilesBackAtOnceAndThenSweeps() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        world.pass(ofSeconds(5));
        name("used", "unused", "lost");

        VirtualSweeper restarted = running(newSweeper(PATH));
        world.pass(ofSeconds(1));
        assertThat(in(files)).containsExactly("unused", "used");
        world.pass(ofSeconds(75));
        assertThat(restarted.lastSweep().orElseThrow().missing()).isEqualTo(1);
    }

    @Test
    void threeInstancesSweepOnceInEachPeriodAndAllKnowIt() {
        store("used");
        name("used");
        List<VirtualSweeper> three = List.of(running(sweeper), running(newSweeper(PATH)), running(newSweeper(PATH)));
        world.pass(ofMinutes(2));
        int atStart = queries;

        world.pass(AFTER.multipliedBy(2).plusSeconds(30));

        assertThat(queries).isEqualTo(atStart + 2);
        assertThat(three.stream().map(one -> one.lastSweep().orElseThrow().time()))
                .containsOnly(sweeper.lastSweep().orElseThrow().time());
    }

    @Test
    void aFailedSweepIsRepeatedAfterAMinuteAndThenLessOften() {
        isDatabaseDown = true;
        running(sweeper);
        world.pass(ofSeconds(80));
        assertThat(queries).isEqualTo(2);
        world.pass(ofSeconds(90));
        assertThat(queries).isEqualTo(2);

        isDatabaseDown = false;
        world.pass(ofSeconds(45));
        assertThat(sweeper.lastSweep().orElseThrow().problem()).isEmpty();
    }

    /** Each instance of a rolling deploy begins with a restore pass, and the query may be one that burdens the database. */
    @Test
    void aFailedRestorePassIsRepeatedLessAndLessOften() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        name("used", "unused");
        isDatabaseDown = true;
        queries = 0;
        running(newSweeper(PATH, Duration.ofDays(1)));

        world.pass(ofMinutes(30));
        assertThat(queries).isBetween(4, 12);

        isDatabaseDown = false;
        world.pass(ofMinutes(30));
        assertThat(in(files)).containsExactly("unused", "used");
    }

    @Test
    void aFileThatIsWrittenAgainAfterItsCopyToTheTrashStays() {
        oneFileLosesItsRow();
        before.put("deleteBatchAsync", () -> files.put("documents/unused", "later".getBytes(UTF_8)));

        call(sweeper::sweep);

        assertThat(in(files)).as("files after the sweep").containsExactly("unused", "used");
        assertThat(call(() -> files.get("documents/unused"))).asString(UTF_8).isEqualTo("later");
    }

    @Test
    void aSweepWithOldKeysAndOneWithNewKeysLoseNothingTogether() {
        oneFileLosesItsRow();
        before.put("deleteBatchAsync", () -> {
            world.threads.sleep(ofSeconds(61));
            name("used", "unused");
            return newSweeper(PATH).sweep();
        });

        assertThat(call(sweeper::sweep).trashed()).isEqualTo(1);
        call(sweeper::sweep);

        assertThat(in(files)).containsExactly("unused", "used");
    }

    @Test
    void aQueryThatOutlastsTheClaimDoesNotKeepTwoInstancesFromSweeping() {
        oneFileLosesItsRow();
        afterQuery = () -> world.threads.sleep(ofSeconds(100));
        running(sweeper);
        running(newSweeper(PATH));

        world.pass(ofMinutes(4));

        assertThat(in(trash)).containsExactly("unused");
    }

    @Test
    void theProblemOfARestorePassLeavesHealthWhenTheDatabaseIsBack() {
        oneFileLosesItsRow();
        running(sweeper);
        world.pass(ofSeconds(10));
        isDatabaseDown = true;
        world.pass(ofSeconds(70));
        assertThat(sweeper.lastSweep().orElseThrow().problem()).isPresent();

        isDatabaseDown = false;
        world.pass(ofMinutes(3));

        assertThat(sweeper.lastSweep().orElseThrow().problem()).isEmpty();
    }

    @Test
    void aFileThatGetsAHoldAfterTheListingStays() {
        call(() -> cluster.changeBucket(
                "files", now -> now.withVersioning(BucketSettings.Versioning.ON).withHolds()));
        oneFileLosesItsRow();
        before.put(
                "findAsync",
                () -> before.put(
                        "findAsync",
                        () -> files.annotate(
                                "documents/unused",
                                Optional.empty(),
                                notes -> notes.withHold(Hold.NONE.withLegal(true)))));

        assertThat(call(sweeper::sweep).unused()).isEqualTo(1);
        assertThat(in(files)).containsExactly("unused", "used");
    }

    @Test
    void aSweeperWhoseClockIsAheadRemovesNothingEarly() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        abandon("young");
        skew = Duration.ofDays(40);

        call(sweeper::sweep);

        assertThat(in(files)).containsExactly("used", "young");
        assertThat(in(trash)).containsExactly("unused");
        skew = Duration.ZERO;
        running(newSweeper(PATH));
        world.pass(AFTER.multipliedBy(3));
        assertThat(in(files)).containsExactly("used");
    }

    @Test
    void anotherApplicationWithAnOverlappingPathRemovesNothing() {
        store("used");
        name("used");
        call(sweeper::sweep);
        world.pass(AFTER.plusSeconds(1));
        rows.set(0, "other/key");
        VirtualSweeper whole = newSweeper("files");

        assertThat(call(whole::confirm).problem()).get().asString().contains("files/documents/ and files/ overlap");
        assertThat(in(files)).containsExactly("used");

        world.pass(AFTER.plusMinutes(1));
        assertThat(call(whole::confirm).trashed()).isEqualTo(1);
    }

    /** The state of the former path looks like that of another application for a while. */
    @Test
    void aSweepWhosePathHasChangedStillBringsFilesBackAndReportsMissingOnes() {
        oneFileLosesItsRow();
        call(sweeper::sweep);
        name("unused", "lost");

        SweepReport report = call(newSweeper("files")::confirm);

        assertThat(in(files)).containsExactly("unused", "used");
        assertThat(report.problem()).get().asString().contains("overlap");
        assertThat(report.missingKeys()).containsExactly("documents/lost");
    }

    @Test
    void aFileWhoseRetentionHasEndedGoesAndReturns() {
        call(() -> cluster.changeBucket(
                "files", now -> now.withVersioning(BucketSettings.Versioning.ON).withHolds()));
        Instant until = Instant.ofEpochMilli(world.outside().wallMillis()).plus(KEEP);
        Notes retained = Notes.NONE.withHold(new Hold(Hold.Mode.COMPLIANCE, until, false));
        call(() ->
                files.put("documents/held", new byte[1], PutOptions.defaults().withNotes(retained)));
        name("held");
        call(sweeper::sweep);
        oneFileLosesItsRow();
        assertThat(call(sweeper::sweep).unusedKeys()).containsExactly("documents/unused");

        world.pass(AFTER);
        assertThat(call(sweeper::sweep).trashed()).isEqualTo(1);
        name("used", "held");

        assertThat(call(sweeper::sweep).restoredKeys()).containsExactly("documents/held");
    }

    @Test
    void aMissingBucketShowsAsTheProblemAndGetsNoTrash() {
        VirtualSweeper wrong = running(newSweeper("filez/documents/"));
        world.pass(ofSeconds(5));

        assertThat(wrong.lastSweep().flatMap(SweepReport::problem))
                .get()
                .asString()
                .contains("filez");
        assertThat(call(cluster::buckets)).hasSize(1);
    }

    @Test
    void trailingBlanksAndImpossibleKeysOfRowsDoNoHarm() {
        store("padded", "stripped ");
        name("padded   ", "stripped", "x".repeat(2000), "\ud800");
        world.pass(AFTER.plusSeconds(1));

        SweepReport report = call(sweeper::sweep);

        assertThat(report.problem()).isEmpty();
        assertThat(report.missing()).isEqualTo(2);
        assertThat(call(() -> files.stream("").map(FileInfo::key).toList())).hasSize(2);
    }
}
