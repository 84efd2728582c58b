package io.keplerfs.backup.mirror;

import static io.keplerfs.backup.mirror.TwoSites.VERSIONED;
import static io.keplerfs.backup.mirror.TwoSites.deliver;
import static io.keplerfs.backup.mirror.TwoSites.newName;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.admin.MirrorCopy.Report;
import io.keplerfs.admin.MirrorCopy.RestoreOptions;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.site.SourceNode;
import io.keplerfs.restore.InnerCopy.Adoption;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The legal hold and the retention of a file reach the copy of an ordinary mirror, and come back from there. */
class HoldsOfCopiesTest {
    private static final Hold LEGAL = Hold.NONE.withLegal(true);
    private static final Hold RETAINED =
            Hold.NONE.withRetention(Hold.Mode.COMPLIANCE, Instant.parse("2999-01-01T00:00:00Z"));

    private final KeplerNode node = startNode();
    private final KeplerNode successor = startNode();
    private final TwoSites two = new TwoSites(node.cluster());
    private final String name = two.source.name();
    private final Bucket restored = successor.cluster().bucket(name);

    HoldsOfCopiesTest() throws IOException {}

    private static KeplerNode startNode() throws IOException {
        return KeplerNode.start(
                KeplerOptions.inMemory("a", InMemoryNetwork.create()).build());
    }

    @AfterEach
    void stop() {
        node.close();
        successor.close();
    }

    private void allowHolds() throws KeplerException {
        two.cluster.changeBucket(name, now -> VERSIONED.withHolds());
    }

    private static void setHold(Bucket bucket, String key, Hold hold) throws KeplerException {
        FileInfo file = bucket.find(key).orElseThrow();
        bucket.versions().replaceNotes(file, file.notes().withHold(hold), true);
    }

    private static Hold holdOf(Bucket bucket, String key) throws KeplerException {
        return bucket.find(key).orElseThrow().notes().hold();
    }

    private void backUp(Map<String, Hold> files) throws IOException {
        allowHolds();
        String[] keys = files.keySet().toArray(String[]::new);
        MirrorDelivery mirror = two.mirror(keys);
        for (String key : keys) {
            setHold(two.source, key, files.get(key));
        }
        deliver(mirror, keys);
        mirror.afterChanges(true, false);
    }

    private SiteCopy successorsCopy() {
        return new SiteCopy(successor.cluster(), name, two.site, two.link());
    }

    private Report restoreAfterLoss() throws IOException {
        return restoreAfterLoss(RestoreOptions.defaults());
    }

    private Report restoreAfterLoss(RestoreOptions options) throws IOException {
        return successorsCopy().restore(options, finding -> {});
    }

    private List<String> differingCopies() throws IOException {
        two.copyOf(name).verify(false, two.findings::add);
        return two.keys(Outcome.DIFFERENT);
    }

    @Test
    void aLostBucketGetsItsHoldsBack() throws IOException {
        Hold ended = Hold.NONE.withRetention(Hold.Mode.GOVERNANCE, Instant.now().minusSeconds(60));
        Map<String, Hold> files = Map.of("legal", LEGAL, "retained", RETAINED, "ended", ended, "free", Hold.NONE);
        backUp(files);

        Report report = restoreAfterLoss();

        assertThat(report.counts()).isEqualTo(Map.of(Outcome.RESTORED, 4L));
        assertThat(report.differingSettings()).isEmpty();
        for (String key : files.keySet()) {
            assertThat(holdOf(restored, key)).as(key).isEqualTo(files.get(key));
        }
    }

    /** A pass over all files takes hours, and the claim says all the time that the backup is whole. */
    @Test
    void theChangesBehindTheCursorOfTheLastReleaseAreSentBeforeThePassForHolds() throws IOException {
        two.mirror("a").close();
        two.owner = Optional.of(new SourceNode.BackupOwner(
                "offsite", List::of, Optional::empty, () -> true, (cluster, bucket) -> Set.of()));
        ManualPosition position = new ManualPosition();
        position.isAtStart = false;
        position.isExact = false;

        MirrorDelivery mirror = two.begin(two.source, MirrorOptions.defaults(), two.site, 2, position);
        assertThat(position.timesForgotten).isZero();
        assertThat(position.isExact).isFalse();
        assertThat(mirror.admitWriters(List.of())).isFalse();

        mirror.afterChanges(true, false);
        assertThat(position.timesForgotten).isOne();
        assertThat(position.isExact).isTrue();
        assertThat(mirror.admitWriters(List.of())).isTrue();

        position.isAtStart = false;
        position.isExact = false;
        MirrorDelivery late = two.begin(two.source, MirrorOptions.defaults(), two.site, 3, position);
        late.cursorExpired(true, "too old");
        assertThat(late.admitWriters(List.of()))
                .as("the pass after an expired cursor is exact")
                .isTrue();
        assertThat(position.isExact).isTrue();
    }

    /** The mirror of a writer who waits does not learn whether the write was a delete, or was refused. */
    @Test
    void theCopyOfAFileThatARestoreHasLeftOutGoesOnlyWithItsDelete() throws IOException {
        two.mirror("deleted", "refused", "other");
        restoreAfterLoss(RestoreOptions.defaults().withKey("other"));
        successorsCopy().adopt(true, finding -> {});
        MirrorDelivery mirror = new MirrorDelivery(
                successor.cluster(),
                successor.cluster().bucketInfo(name),
                MirrorOptions.defaults(),
                two.site,
                two.link(),
                new SourceNode(
                        2,
                        () -> 0,
                        two.wrappingKeys,
                        Optional.of(new SourceNode.BackupOwner(
                                "offsite",
                                List::of,
                                Optional::empty,
                                () -> true,
                                (cluster, bucket) -> Set.of("deleted", "refused")))));
        mirror.begin(new ManualPosition());
        mirror.beforeChanges(List.of());

        restored.delete("deleted");
        assertThatThrownBy(() -> restored.put("refused", new byte[1], PutOptions.ifMatch("*")))
                .isInstanceOf(KeplerException.class);
        mirror.deliverNow("deleted");
        mirror.deliverNow("refused");

        assertThat(two.copies.exists("deleted")).isFalse();
        assertThat(two.copies.exists("refused")).isTrue();
    }

    @Test
    void anAdoptionGivesUpOlderVersionsOnlyByForce() throws IOException {
        two.owner = Optional.of(new SourceNode.BackupOwner(
                "offsite", List::of, Optional::empty, () -> true, (cluster, bucket) -> Set.of()));
        allowHolds();
        for (String key : List.of("held", "deleted", "replaced")) {
            TwoSites.put(two.source, key, "first");
        }
        setHold(two.source, "held", LEGAL);
        two.source.delete("deleted");
        MirrorDelivery mirror = two.mirror("held", "replaced", "single");
        deliver(mirror, "deleted");
        mirror.afterChanges(true, false);
        two.copyOf(name).adopt(false, two.findings::add);
        assertThat(restoreAfterLoss()).matches(Report::isClean);

        assertThatThrownBy(() -> successorsCopy().adopt(false, two.findings::add))
                .isInstanceOf(PreconditionFailedException.class);

        assertThat(two.keys(Outcome.EXTRA)).containsExactly("deleted", "held", "replaced");
        assertThat(two.findings)
                .filteredOn(finding -> finding.detail().contains("under a hold"))
                .extracting(finding -> finding.key())
                .containsExactly("held");
        successorsCopy().adopt(true, finding -> {});
    }

    @Test
    void aFileThatHasComeBackAnotherWayGetsItsHoldAndKeepsItsOwn() throws IOException {
        backUp(Map.of("a", RETAINED));
        successor.cluster().createBucket(name, VERSIONED.withHolds());
        TwoSites.put(restored, "a", "a");
        setHold(restored, "a", LEGAL);

        assertThat(restoreAfterLoss().counts()).isEqualTo(Map.of(Outcome.EQUAL, 1L));
        assertThat(holdOf(restored, "a")).isEqualTo(RETAINED.withLegal(true));
    }

    @Test
    void theOriginalBucketGetsAHoldThatItHasLostButNoneOfAnEarlierTime() throws IOException {
        backUp(Map.of("a", LEGAL));
        Instant time = Instant.now().plusMillis(50);
        TwoSites.awaitLaterThan(time);
        setHold(two.source, "a", Hold.NONE);

        two.restore(name, RestoreOptions.defaults().withTime(time));
        assertThat(holdOf(two.source, "a")).isEqualTo(Hold.NONE);

        two.restore(name, RestoreOptions.defaults().withKey("a"));
        assertThat(holdOf(two.source, "a")).isEqualTo(LEGAL);
    }

    @Test
    void aBucketOfAnotherNameGetsHoldsOnlyWithTheSettings() throws IOException {
        backUp(Map.of("a", RETAINED));
        String drill = newName();

        assertThat(two.restore(drill, RestoreOptions.defaults()).differingSettings())
                .isEmpty();
        assertThat(holdOf(two.cluster.bucket(drill), "a")).isEqualTo(Hold.NONE);

        two.restore(drill, RestoreOptions.defaults().withApplySettings(true));
        assertThat(holdOf(two.cluster.bucket(drill), "a")).isEqualTo(RETAINED);
    }

    @Test
    void aBucketThatAllowsNoHoldsGetsTheFilesAndSaysWhatTheyLack() throws IOException {
        backUp(Map.of("a", LEGAL));
        successor.cluster().createBucket(name, BucketSettings.DEFAULTS.withNote("colour", "red"));

        assertThat(restoreAfterLoss().differingSettings()).containsKey("hold of files");
        assertThat(TwoSites.text(restored, "a")).isEqualTo("a");
        assertThat(restoreAfterLoss().differingSettings()).containsKey("hold of files");

        assertThat(restoreAfterLoss(RestoreOptions.defaults().withApplySettings(true))
                        .differingSettings())
                .isEmpty();
        assertThat(holdOf(restored, "a")).isEqualTo(LEGAL);
    }

    @ParameterizedTest
    @EnumSource(names = {"CHECKED", "FURTHER"})
    void anAdoptionDoesNotEraseAHoldThatOnlyTheCopyHas(Adoption how) throws IOException {
        backUp(Map.of("a", LEGAL));
        restoreAfterLoss();
        setHold(restored, "a", Hold.NONE);

        assertThatThrownBy(() -> successorsCopy().adopt(how, two.findings::add, report -> {}))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(two.keys(Outcome.DIFFERENT)).containsExactly("a");

        restoreAfterLoss();
        assertThat(holdOf(restored, "a")).isEqualTo(LEGAL);
        successorsCopy().adopt(how, finding -> {}, report -> {});
    }

    @Test
    void aKeptFileTellsThatItsCopyHasAHoldAndStopsAnAdoption() throws IOException {
        backUp(Map.of("a", LEGAL));
        TwoSites.awaitLaterThan(Instant.now());
        successor.cluster().createBucket(name, VERSIONED.withHolds());
        TwoSites.put(restored, "a", "newer");

        successorsCopy().restore(RestoreOptions.defaults(), two.findings::add);

        assertThat(two.findings)
                .singleElement()
                .matches(kept -> kept.detail().endsWith("its copy has a legal hold or retention that it lacks"));
        assertThatThrownBy(() -> successorsCopy().adopt(false, finding -> {}))
                .isInstanceOf(PreconditionFailedException.class);
    }

    @Test
    void aRestoreToATimeSaysThatItLacksLaterHolds() throws IOException {
        allowHolds();
        MirrorDelivery mirror = two.mirror("a");
        Instant time = Instant.now().plusMillis(50);
        TwoSites.awaitLaterThan(time.plusMillis(50));
        setHold(two.source, "a", LEGAL);
        two.source.annotate("a", Optional.empty(), notes -> notes.with("case", "123"));
        deliver(mirror, "a");

        RestoreOptions then = RestoreOptions.defaults().withTime(time);
        assertThat(restoreAfterLoss(then).differingSettings()).containsKey("hold of files");
        assertThat(two.restore(newName(), then.withApplySettings(true)).differingSettings())
                .containsKey("hold of files");
        assertThatThrownBy(() -> successorsCopy().adopt(false, two.findings::add))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(two.findings).anyMatch(found -> found.detail().startsWith("its copy has a legal hold"));
    }

    @Test
    void aCopyThatDoesNotTellItsHoldIsReported() throws IOException {
        two.mirror("a");
        allowHolds();
        two.begin(2).afterChanges(true, false);

        assertThat(restoreAfterLoss().differingSettings()).containsOnlyKeys("hold of files");
    }

    @Test
    void aVerificationComparesTheHoldsAndTheMirrorFollowsThem() throws IOException {
        MirrorDelivery mirror = two.mirror("a");
        allowHolds();
        for (Hold hold : List.of(LEGAL, Hold.NONE, RETAINED)) {
            setHold(two.source, "a", hold);
            assertThat(differingCopies()).containsExactly("a");
            deliver(mirror, "a");
            assertThat(differingCopies()).isEmpty();
        }
    }
}
