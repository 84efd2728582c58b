package io.keplerfs.folder;

import static io.keplerfs.folder.FileResult.Action.DELETED;
import static io.keplerfs.folder.FileResult.Action.FAILED;
import static io.keplerfs.folder.FileResult.Action.SKIPPED;
import static io.keplerfs.folder.FileResult.Action.TRANSFERRED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Maps;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.ExpiredHistory;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.LostHistory;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores to a time, through a remote client. */
class PastFolderTest extends FolderCase {
    private static final FolderOptions PLAIN = FolderOptions.defaults();

    @Override
    boolean isRemote() {
        return true;
    }

    @BeforeEach
    void keepVersions() throws IOException {
        cluster.changeBucket(bucket.name(), settings -> settings.withVersioning(Versioning.ON));
    }

    /** Returns a time that has all writes so far, and no later one. */
    private static Instant moment() {
        Instant now = Instant.now();
        await().pollInterval(Duration.ofMillis(1)).until(() -> System.currentTimeMillis() > now.toEpochMilli());
        return now;
    }

    private PastFolder past(String path, Instant time) {
        return PastFolder.of(cluster, bucket.name(), path, time);
    }

    private void overwrite(String key) throws IOException {
        bucket.put(key, "bad".getBytes(UTF_8));
    }

    private List<FileVersion> history() {
        List<FileVersion> all = new ArrayList<>();
        bucket.versions().list("").forEach(all::add);
        return all;
    }

    /** Returns the time before the accident. */
    private Instant accident() throws IOException {
        store("top/same", "top/changed", "top/deleted", "top/revived", "topmost");
        bucket.delete("top/revived");
        Instant before = moment();
        for (String key : List.of("top/changed", "top/changed", "top/revived", "top/new", "top/brief", "topmost")) {
            overwrite(key);
        }
        bucket.delete("top/deleted");
        bucket.delete("top/brief");
        return before;
    }

    @Test
    void eachKeyGetsTheStateOfThatTimeAndAnotherRestoreTakesItBack() throws IOException {
        Instant before = accident();
        Map<String, String> damaged = contents(Folder.of(bucket));
        Instant after = moment();

        past("top", before).restore(heard);

        assertThat(contents(folder))
                .containsOnly(
                        entry("same", "top/same"),
                        entry("changed", "top/changed"),
                        entry("deleted", "top/deleted"),
                        entry("new", "bad"));
        assertThat(bucket.get("topmost")).asString(UTF_8).isEqualTo("bad");
        assertThat(namesOf(SKIPPED)).containsExactly("new");

        assertThat(past("top/", before).restore(DELETE)).isEqualTo(new FolderReport(0, 0, 5, 1, 0, 0, List.of()));
        assertThat(bucket.exists("top/new")).isFalse();

        past("", after).restore(PLAIN);
        assertThat(contents(Folder.of(bucket))).isEqualTo(damaged);
    }

    @Test
    void aDryRunTellsWhatARestoreDoesAndARepetitionWritesNothing() throws IOException {
        PastFolder past = past("top/", accident());
        List<FileVersion> damaged = history();

        FolderReport planned = past.restore(heard.withDelete().withDryRun());

        assertThat(history()).isEqualTo(damaged);
        assertThat(namesOf(TRANSFERRED)).containsExactly("changed", "deleted");
        assertThat(namesOf(DELETED)).containsExactly("new", "revived");
        assertThat(past.restore(DELETE)).isEqualTo(planned);
        List<FileVersion> restored = history();
        assertThat(past.restore(DELETE).unchanged()).isEqualTo(6);
        assertThat(history()).isEqualTo(restored);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100, 40_000, 65_536, 300_000})
    void aFileComesBackWholeWithoutANewChunk(int size) throws IOException {
        byte[] content = new byte[size];
        new Random(size).nextBytes(content);
        FileInfo old = bucket.put(
                "top/file",
                content,
                PutOptions.defaults()
                        .withContentType("image/png")
                        .withMetadata("by", "ann")
                        .withNotes(Notes.NONE.withTag("tag").with("seen", "yes")));
        moment();
        overwrite("top/file");
        store("top/file.sig");
        // The overwrite moves an inline version of 64 KiB into a page of the history, in the background.
        await().until(() -> size < 65_536 || cluster.members().get(0).chunks() > 0);
        long chunks = cluster.members().get(0).chunks();

        FolderReport report = past("top/file", old.modifiedAt()).restore(DELETE);

        assertThat(report).isEqualTo(new FolderReport(1, size, 0, 0, 0, 0, List.of()));
        assertThat(bucket.get("top/file")).isEqualTo(content);
        assertThat(bucket.find("top/file").orElseThrow())
                .extracting(FileInfo::contentType, FileInfo::metadata, FileInfo::notes)
                .containsExactly(old.contentType(), old.metadata(), old.notes());
        assertThat(cluster.members().get(0).chunks()).isEqualTo(chunks);
    }

    @Test
    void otherBytesOfTheSameSizeAndOtherNotesAreNoRestoredFile() throws IOException {
        bucket.put("a", "old".getBytes(UTF_8));
        PastFolder past = past("a", moment());
        overwrite("a");

        assertThat(past.restore(PLAIN).transferred()).isOne();
        bucket.annotate("a", Optional.empty(), notes -> notes.with("wrong", "yes"));
        assertThat(past.restore(PLAIN).transferred()).isOne();
    }

    @Test
    void theIdOfARestoredVersionKeepsItsFormat() {
        VersionId original = VersionId.parse("0123456789ab84b98000000000000001");

        assertThat(CopyIds.isCopyOf(VersionId.parse("01a3185c500084b9804dfb0ec8708e81"), original))
                .isTrue();
    }

    @Test
    void putsThatReplaceNothingBringBackOnlyTheDeletedFiles() throws IOException {
        past("top/", accident()).restore(heard.withPuts(PutOptions.ifAbsent()));

        assertThat(namesOf(TRANSFERRED)).containsExactly("deleted");
        assertThat(namesOf(SKIPPED)).containsExactly("changed", "new", "revived");
    }

    @Test
    void aWriteAfterTheListingStays() throws IOException {
        store("a", "b", "c", "d");
        bucket.delete("d");
        Instant before = moment();
        for (String key : List.of("a", "b", "d")) {
            overwrite(key);
        }
        bucket.delete("c");
        AtomicBoolean first = new AtomicBoolean(true);
        FolderOptions disturbed = PLAIN.withParallelism(1).withResults(result -> {
            try {
                if (first.getAndSet(false)) {
                    store("b", "c", "d");
                }
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        });

        assertThat(failedNames(() -> past("", before).restore(disturbed))).containsExactly("b", "c", "d");
        assertThat(keys()).containsExactly("a", "b", "c", "d");
    }

    private void remove(FileInfo version) throws IOException {
        bucket.versions().delete(version.key(), version.version(), DeleteOptions.defaults());
    }

    /** Notes what a round of lifecycle rules notes. */
    private void expiredUpToNow(String prefix, boolean removesKeys, boolean leavesGaps) throws IOException {
        ExpiredHistory expired = new ExpiredHistory(Map.of(prefix, moment()), removesKeys, leavesGaps);
        cluster.changeBucket(bucket.name(), expired::addTo);
    }

    @Test
    void filesBeyondRetentionFailAndStayWhileTheOthersAreRestored() throws IOException {
        FileInfo deleted = bucket.put("logs/deleted", new byte[1]);
        FileInfo changed = bucket.put("logs/changed", new byte[1]);
        store("logs/same", "logs/lately", "other");
        Instant before = moment();
        bucket.delete("logs/deleted");
        overwrite("logs/changed");
        store("new");
        remove(deleted);
        remove(changed);
        expiredUpToNow("logs/", false, false);
        overwrite("logs/lately");
        store("logs/new");

        assertThat(failedNames(() -> past("", before).restore(DELETE))).containsExactly("logs/changed", "logs/deleted");

        assertThat(keys()).containsExactly("logs/changed", "logs/lately", "logs/same", "other");
        assertThat(bucket.get("logs/lately")).asString(UTF_8).isEqualTo("logs/lately");
    }

    /** So it is with a bucket that an empty cluster has restored. */
    @Test
    void aTimeBeforeTheCreationOfTheBucketCanBeBeyondRetention() throws IOException {
        Instant before = cluster.bucketInfo(bucket.name()).createdAt().minusSeconds(60);
        store("edited");
        expiredUpToNow("", true, false);

        assertThat(failedNames(() -> past("", before).restore(DELETE))).containsExactlyInAnyOrder("edited", "*");

        assertThat(keys()).containsExactly("edited");
    }

    @Test
    void rulesThatHaveNotRunYetMayHaveRemovedAnyVersionFromBeforeTheBucket() {
        Instant created = Instant.parse("2027-01-01T00:00:00Z");
        BucketSettings rules = BucketSettings.DEFAULTS.withExpiry(ExpiryRule.oldVersions("", Duration.ofDays(1)));
        BucketInfo restored = new BucketInfo("files", created, rules);

        assertThat(new HistoryGaps(restored, created.minusSeconds(1)).ofVanishedKeys(""))
                .isPresent();
        assertThat(new HistoryGaps(restored, created.plusSeconds(1)).ofVanishedKeys(""))
                .isEmpty();
    }

    @Test
    void theNoteOfTheHorizonsKeepsItsFormat() {
        ExpiredHistory expired =
                new ExpiredHistory(Map.of("", Instant.ofEpochMilli(5), "a b/", Instant.ofEpochMilli(7)), true, false);
        BucketSettings stored = BucketSettings.DEFAULTS.withNote("kepler.expired", "1 1 0 5: 7:a+b%2F");

        assertThat(expired.addTo(BucketSettings.DEFAULTS)).isEqualTo(stored);
        assertThat(ExpiredHistory.of(stored)).isEqualTo(expired);
    }

    @Test
    void theNoteOfTheLostHistoryKeepsItsFormat() {
        ExpiredHistory expired = new ExpiredHistory(Map.of("a b/", Instant.ofEpochMilli(7)), true, false);
        BucketSettings before = expired.addTo(BucketSettings.DEFAULTS.withExpiry("a b/", Duration.ofDays(1)));
        BucketSettings on = BucketSettings.DEFAULTS.withVersioning(Versioning.ON);

        BucketSettings begun =
                LostHistory.recordedIn(on, new BucketInfo("any", Instant.EPOCH, before), Instant.ofEpochMilli(7));
        BucketSettings first = LostHistory.startedIn(begun, before, on, Optional.of(Instant.ofEpochMilli(8)));
        BucketSettings second = LostHistory.recordedIn(
                on.withVersioning(Versioning.SUSPENDED),
                new BucketInfo("any", Instant.EPOCH, first),
                Instant.ofEpochMilli(9));

        assertThat(begun.notes()).containsOnly(entry("kepler.lost-history", "lost/1 999999999999999 - 1 1 0 7:a+b%2F"));
        assertThat(first.notes()).containsOnly(entry("kepler.lost-history", "lost/1 8 - 1 1 0 7:a+b%2F"));
        assertThat(second.notes()).containsOnly(entry("kepler.lost-history", "lost/1 8 9 1 1 0 7:a+b%2F"));
    }

    @Test
    void aVersionThatHasOutlastedANewerOneReplacesNoFile() throws IOException {
        store("a");
        FileInfo wanted = bucket.put("a", new byte[1]);
        Instant before = moment();
        overwrite("a");
        remove(wanted);
        expiredUpToNow("", false, true);

        assertThat(failedNames(() -> past("", before).restore(PLAIN))).containsExactly("a");
        assertThat(bucket.get("a")).asString(UTF_8).isEqualTo("bad");
    }

    @Test
    void filesThatMayHaveLeftNoTraceFailTheRestoreOfTheirFolderOnly() throws IOException {
        store("logs/kept", "docs/a");
        Instant before = moment();
        moment();
        expiredUpToNow("logs/", true, false);

        assertThat(failedNames(() -> past("", before).restore(PLAIN))).containsExactly("*");
        assertThat(past("docs", before).restore(PLAIN).unchanged()).isOne();
        assertThat(past("logs/kept", before).restore(PLAIN).unchanged()).isOne();
        assertThat(past("", moment()).restore(PLAIN).unchanged()).isEqualTo(2);
    }

    @Test
    void aFileThatWasOverwrittenBeforeVersioningIsNotTakenForANewOne() throws IOException {
        Bucket plain = newBucket();
        plain.put("a", new byte[1]);
        Instant before = moment();
        plain.put("a", new byte[2]);
        cluster.changeBucket(plain.name(), settings -> settings.withVersioning(Versioning.ON));

        assertThat(failedNames(
                        () -> PastFolder.of(cluster, plain.name(), "", before).restore(DELETE)))
                .containsExactly("*", "a");
        assertThat(plain.get("a")).hasSize(2);
    }

    private void setVersioning(Versioning versioning) throws IOException {
        cluster.changeBucket(bucket.name(), settings -> settings.withVersioning(versioning));
    }

    @Test
    void filesThatWereDeletedBeforeVersioningFailTheRestore() throws IOException {
        bucket = newBucket();
        store("top/deleted", "top/again", "top/same", "gone/deleted");
        Instant before = moment();
        for (String key : List.of("top/deleted", "top/again", "gone/deleted")) {
            bucket.delete(key);
        }
        setVersioning(Versioning.ON);
        Instant since = moment();
        overwrite("top/again");
        overwrite("top/same");

        assertThat(failedNames(() -> past("top", before).restore(DELETE))).containsExactly("*", "again");
        assertThat(failedNames(() -> past("gone", before).restore(PLAIN))).containsExactly("*");

        assertThat(contents(Folder.of(bucket))).containsOnly(entry("top/again", "bad"), entry("top/same", "top/same"));
        assertThat(past("top/same", before).restore(PLAIN).unchanged()).isOne();
        assertThat(past("", since).restore(DELETE).deleted()).isOne();
    }

    @Test
    void aBucketThatWasEmptiedBeforeVersioningIsNotTakenForANewOne() throws IOException {
        bucket = newBucket();
        store("a");
        Instant before = moment();
        bucket.delete("a");
        setVersioning(Versioning.ON);
        cluster.changeBucket(bucket.name(), settings -> BucketSettings.DEFAULTS.withVersioning(Versioning.ON));

        assertThat(failedNames(() -> past("", before).restore(PLAIN))).containsExactly("*");
    }

    /** An unversioned file and no note are what an earlier release leaves when it turns versioning on. */
    @Test
    void aStartOfVersioningThatNobodyHasRecordedFailsTheTimesThatMayPrecedeIt() throws IOException {
        Instant before = moment();
        node.cluster()
                .bucket(bucket.name())
                .put("old/plain", new byte[1], PutOptions.defaults().withRestored(before, false));
        store("top/again");
        Instant since = moment();
        bucket.delete("old/plain");

        assertThat(failedNames(() -> past("", before).restore(DELETE))).containsExactly("*", "top/again");
        assertThat(failedNames(() -> past("top", before).restore(DELETE))).containsExactly("*", "again");

        assertThat(keys()).containsExactly("old/plain", "top/again");
        assertThat(past("old", since).restore(DELETE).unchanged()).isOne();
    }

    @Test
    void anUnconfirmedStartNeedsAVersionFromWellBeforeTheTime() throws IOException {
        Instant early = moment().minusSeconds(3600);
        node.cluster()
                .bucket(bucket.name())
                .put("a", new byte[1], PutOptions.defaults().withRestored(early, true));
        cluster.changeBucket(bucket.name(), now -> now.withNote(LostHistory.NOTE, "lost/1 999999999999999 - 1 0 0"));

        assertThat(failedNames(() -> past("", early.plusSeconds(10)).restore(PLAIN)))
                .containsExactly("*");
        assertThat(past("", early.plusSeconds(20)).restore(PLAIN).unchanged()).isOne();
    }

    @Test
    void theFilesOfASuspensionAreNoSignOfAnUnrecordedStart() throws IOException {
        setVersioning(Versioning.SUSPENDED);
        store("imported");
        setVersioning(Versioning.ON);
        Instant before = moment();
        store("added");

        past("", before).restore(DELETE);

        assertThat(keys()).containsExactly("imported");
    }

    @Test
    void aVersionThatWasRemovedByItsIdCountsAsNeverWrittenAndTheRestoreCanBeTakenBack() throws IOException {
        store("older");
        FileInfo second = bucket.put("older", new byte[1]);
        FileInfo only = bucket.put("none", new byte[1]);
        Instant before = moment();
        overwrite("older");
        overwrite("none");
        remove(second);
        remove(only);
        List<FileVersion> left = history();
        Instant after = moment();

        past("", before).restore(DELETE);

        assertThat(contents(Folder.of(bucket))).containsOnly(entry("older", "older"));
        assertThat(history().stream().map(version -> version.file().version()))
                .containsAll(
                        left.stream().map(version -> version.file().version()).toList());
        past("", after).restore(DELETE);
        assertThat(contents(Folder.of(bucket))).containsOnly(entry("older", "bad"), entry("none", "bad"));
    }

    @Test
    void theLostHistoryTakesNoRoomFromTheNotesOfTheUser() throws IOException {
        bucket = newBucket();
        store("a");
        String full = "x".repeat(BucketSettings.MAX_NOTES_BYTES - "mine".length() - 2);
        cluster.changeBucket(bucket.name(), settings -> settings.withNote("mine", full));
        setVersioning(Versioning.ON);

        setVersioning(Versioning.SUSPENDED);

        assertThat(cluster.bucketInfo(bucket.name()).settings().notes()).containsOnlyKeys("mine", LostHistory.NOTE);
        assertThatThrownBy(() -> cluster.changeBucket(bucket.name(), settings -> settings.withNote("mine", full + "x")))
                .isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void aBucketWithVersionsFromItsFirstFileOnKnowsAllEarlierTimes() throws IOException {
        bucket = newBucket();
        Instant empty = moment();
        setVersioning(Versioning.ON);
        store("a");

        assertThat(past("", empty).restore(DELETE).deleted()).isOne();
        assertThat(past("", Instant.EPOCH).restore(DELETE).unchanged()).isOne();
        assertThat(cluster.bucketInfo(bucket.name()).settings().notes()).isEmpty();
    }

    @Test
    void aVersionThatASuspensionHasOverwrittenIsNotTakenForAnOlderOne() throws IOException {
        store("changed", "deleted", "later", "same");
        Instant kept = moment();
        setVersioning(Versioning.SUSPENDED);
        bucket.put("changed", new byte[1]);
        bucket.put("deleted", new byte[1]);
        Instant suspended = moment();
        setVersioning(Versioning.ON);
        Instant between = moment();
        overwrite("changed");
        overwrite("later");
        setVersioning(Versioning.SUSPENDED);
        overwrite("changed");
        bucket.delete("deleted");
        setVersioning(Versioning.ON);

        for (Instant time : List.of(suspended, between)) {
            assertThat(failedNames(() -> past("", time).restore(DELETE))).containsExactly("changed", "deleted");
        }

        assertThat(contents(Folder.of(bucket)))
                .containsOnly(entry("changed", "bad"), entry("later", "later"), entry("same", "same"));
        assertThat(past("", kept).restore(DELETE).transferred()).isEqualTo(2);
    }

    @Test
    void aFileFromBeforeVersioningThatASuspensionHasOverwrittenIsNotTakenForANewOne() throws IOException {
        bucket = newBucket();
        store("a");
        setVersioning(Versioning.ON);
        Instant before = moment();
        overwrite("a");
        setVersioning(Versioning.SUSPENDED);
        overwrite("a");
        setVersioning(Versioning.ON);

        assertThat(failedNames(() -> past("", before).restore(DELETE))).containsExactly("a");
        assertThat(keys()).containsExactly("a");
    }

    /** Draws puts, deletes and changes of the versioning. A restore must give each file its content of that time, or report it. */
    @Test
    void noDrawnHistoryRestoresAWrongFileWithoutAFailure() throws IOException {
        for (int seed = 0; seed < 15; seed++) {
            bucket = newBucket();
            Map<Instant, Map<String, String>> pasts = drawHistory(new SplittableRandom(seed));
            setVersioning(Versioning.ON);
            for (Map.Entry<Instant, Map<String, String>> then : pasts.entrySet()) {
                results.clear();
                var unused = catchThrowableOfType(
                        FolderException.class, () -> past("", then.getKey()).restore(heard.withDelete()));

                List<String> failed = namesOf(FAILED);
                Map<String, String> now = contents(Folder.of(bucket));
                assertThat(Maps.difference(then.getValue(), now))
                        .as("seed %d, with the failures %s", seed, failed)
                        .satisfies(wrong -> {
                            assertThat(failed)
                                    .containsAll(wrong.entriesDiffering().keySet());
                            assertThat(failed)
                                    .containsAll(wrong.entriesOnlyOnRight().keySet());
                            assertThat(wrong.entriesOnlyOnLeft().keySet())
                                    .allMatch(key -> failed.contains(key) || failed.contains("*"));
                        });
            }
        }
    }

    /** Returns the files at some times. */
    private Map<Instant, Map<String, String>> drawHistory(SplittableRandom random) throws IOException {
        Map<Instant, Map<String, String>> pasts = new TreeMap<>();
        for (int step = 0; step < 16; step++) {
            String key = "file-" + random.nextInt(2);
            switch (random.nextInt(6)) {
                case 0 -> setVersioning(Versioning.ON);
                case 1 -> setVersioning(Versioning.SUSPENDED);
                case 2 -> bucket.delete(key);
                default -> bucket.put(key, ("step " + step).getBytes(UTF_8));
            }
            if (step % 3 == 0) {
                pasts.put(moment(), contents(Folder.of(bucket)));
            }
        }
        return pasts;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theSettingsOfABackupTellWhatAFormerRuleHasRemoved(boolean isLengthened) throws IOException {
        Instant before = moment().minus(Duration.ofDays(2));
        ExpiryRule rule = ExpiryRule.oldVersions("logs/", Duration.ofDays(1));
        ExpiredHistory expired = new ExpiredHistory(Map.of("logs/", before.plusSeconds(1)), true, false);
        cluster.changeBucket(bucket.name(), settings -> expired.addTo(settings.withExpiry(rule)));
        List<ExpiryRule> rules =
                isLengthened ? List.of(ExpiryRule.oldVersions("logs/", Duration.ofDays(30))) : List.of();
        BucketInfo changed = cluster.changeBucket(bucket.name(), settings -> settings.withExpiryRules(rules));

        BucketSettings afterRound = RestorePlan.portable(changed.settings()).withNote(ExpiryNote.ROUND, "1 2");
        HistoryGaps gaps = new HistoryGaps(new BucketInfo("files", moment(), afterRound), before);

        assertThat(gaps.ofVanishedKeys("logs/")).isPresent();
        assertThat(gaps.ofVanishedKeys("docs/")).isEmpty();
    }

    @Test
    void aQuotaDoesNotAdviseToDeleteTheVersionsThatARestoreNeeds() throws IOException {
        bucket.put("a", new byte[100]);
        Instant before = moment();
        overwrite("a");
        ClusterAdmin.of(cluster).quotas().set(bucket.name(), Quota.NONE.withBytes(150));

        assertThatThrownBy(() -> past("", before).restore(PLAIN))
                .hasMessageContaining("raise the quota, or restore into another bucket")
                .hasMessageNotContaining("Delete");
    }

    @Test
    void anotherBucketGetsTheFilesAndLosesNone() throws IOException {
        PastFolder past = past("top", accident());
        List<FileVersion> damaged = history();
        String made = bucket.name() + "-then";
        Bucket plain = newBucket();
        plain.put("top/changed", "mine".getBytes(UTF_8));

        assertThat(past.restoreInto(made, PLAIN.withDryRun()).transferred()).isEqualTo(3);
        assertThatThrownBy(() -> cluster.bucketInfo(made)).isInstanceOf(NotFoundException.class);
        past.restoreInto(made, PLAIN);

        assertThat(contents(Folder.of(cluster.bucket(made), "top")))
                .containsOnly(
                        entry("same", "top/same"), entry("changed", "top/changed"), entry("deleted", "top/deleted"));
        assertThat(past.restoreInto(made, PLAIN).transferred()).isZero();
        assertThat(failedNames(() -> past.restoreInto(plain.name(), PLAIN))).containsExactly("changed");
        assertThat(plain.get("top/changed")).asString(UTF_8).isEqualTo("mine");
        assertThat(history()).isEqualTo(damaged);
    }

    @Test
    void aRestoreThatCouldNotBeTakenBackOrNamesNothingIsRefused() throws IOException {
        store("topmost");
        Bucket plain = newBucket();
        plain.put("a", new byte[1]);

        assertThatThrownBy(() ->
                        PastFolder.of(cluster, plain.name(), "", Instant.EPOCH).restore(DELETE))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("keeps no versions");
        assertThatThrownBy(() -> past("top", Instant.EPOCH).restore(DELETE)).isInstanceOf(NotFoundException.class);
        cluster.changeBucket(bucket.name(), settings -> settings.withVersioning(Versioning.SUSPENDED));
        assertThatThrownBy(() -> past("", Instant.EPOCH).restore(DELETE)).hasMessageContaining("suspended");
        assertThat(keys()).containsExactly("topmost");
    }
}
