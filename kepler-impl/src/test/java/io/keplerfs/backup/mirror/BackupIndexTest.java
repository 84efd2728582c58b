package io.keplerfs.backup.mirror;

import static io.keplerfs.admin.MirrorCopy.Outcome.DIFFERENT;
import static io.keplerfs.admin.MirrorCopy.Outcome.EQUAL;
import static io.keplerfs.admin.MirrorCopy.Outcome.EXTRA;
import static io.keplerfs.admin.MirrorCopy.Outcome.LATER;
import static io.keplerfs.admin.MirrorCopy.Outcome.MISSING;
import static io.keplerfs.admin.MirrorCopy.Outcome.RESTORED;
import static io.keplerfs.backup.mirror.TwoSites.keys;
import static io.keplerfs.backup.mirror.TwoSites.newName;
import static io.keplerfs.backup.mirror.TwoSites.put;
import static io.keplerfs.backup.mirror.TwoSites.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorCopy.Report;
import io.keplerfs.admin.MirrorCopy.RestoreOptions;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.index.IndexFormat;
import io.keplerfs.backup.restore.BackupProof;
import io.keplerfs.backup.restore.FileWalk;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.follow.targets.KeyRefusedException;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A restore that reports success has all files, whatever has happened to the target. */
@Tag("long")
@Tag("promise")
class BackupIndexTest {
    private static final RestoreOptions CURRENT = RestoreOptions.defaults();

    private static KeplerNode node;

    private TwoSites two;
    private ManualPosition position = new ManualPosition();
    private MirrorDelivery mirror;
    private TwoSites.Hook hook = (method, arguments) -> {};
    private int starts;

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(
                KeplerOptions.inMemory("one", InMemoryNetwork.create()).build());
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
    }

    @BeforeEach
    void begin() throws IOException {
        two = new TwoSites(node.cluster());
    }

    private void open(MirrorOptions options) throws IOException {
        Site site = two.siteWith((method, arguments) -> hook.before(method, arguments));
        mirror = two.begin(two.source, options, site, ++starts, position);
    }

    private void takeOver() throws IOException {
        position = position.stored();
        open(MirrorOptions.defaults());
    }

    private void page(String... keys) throws IOException {
        if (mirror == null) {
            open(MirrorOptions.defaults());
        }
        if (keys.length > 0) {
            TwoSites.deliver(mirror, keys);
        }
        position.isAtStart = false;
        mirror.afterChanges(true, false);
    }

    private void write(String... keys) throws IOException {
        for (String key : keys) {
            put(two.source, key, key);
        }
        page(keys);
    }

    private void compareIfAsked() throws IOException {
        assertThat(position.isComparing).as("a comparison was asked for").isTrue();
        String[] keys = TwoSites.compare(mirror).toArray(String[]::new);
        position.isComparing = false;
        page(keys);
    }

    private Report restore() throws IOException {
        return two.restore(newName(), CURRENT);
    }

    private Instant moment() {
        TwoSites.awaitLaterThan(Instant.now());
        Instant now = Instant.now();
        TwoSites.awaitLaterThan(now);
        return now;
    }

    private List<String> indexObjects() {
        return two.copies.stream(IndexFormat.PREFIX).map(FileInfo::key).toList();
    }

    /** The newest first. */
    private List<VersionId> versionsOf(String key) throws IOException {
        return two.copies.versions().listPage(ListOptions.prefix(key), Optional.empty()).versions().stream()
                .map(version -> version.file().version())
                .toList();
    }

    private void expire(String key, int place) throws IOException {
        two.copies.versions().delete(key, versionsOf(key).get(place), DeleteOptions.defaults());
    }

    private void pass(Duration time) {
        two.nanos.addAndGet(time.toNanos());
    }

    @Test
    void aWholeBackupRestoresCleanlyAndTellsItsAge() throws IOException {
        write("a", "line\nbreak \" \u2028", ".kepler/index/head-000000000000000009", "gone");
        two.source.delete("gone");
        page("gone");

        Report report = restore();

        assertThat(report.counts()).isEqualTo(Map.of(RESTORED, 3L));
        assertThat(report.completeAt()).contains(Instant.ofEpochMilli(position.completeMillis));
    }

    @Test
    void aFileWhoseEntryCannotBeReadIsReportedOnce() throws IOException {
        write("a", "b");
        Site site = two.siteWith((method, arguments) -> {
            if (method.equals("stat") && arguments[0].equals("a")) {
                throw new UnavailableException("busy");
            }
        });

        for (RestoreOptions options : List.of(CURRENT, CURRENT.withTime(moment()))) {
            Report report = two.copyOf(newName(), site).restore(options, two.findings::add);
            assertThat(report.counts()).isEqualTo(Map.of(RESTORED, 1L, MirrorCopy.Outcome.FAILED, 1L));
        }
    }

    @Test
    void aCopyThatVanishesBetweenTwoAttemptsIsMissing() throws IOException {
        write("a", "b");
        Site site = two.siteWith((method, arguments) -> {
            if (method.equals("stat") && arguments[0].equals("a") && two.copies.exists("a")) {
                two.copies.delete("a");
                throw new UnavailableException("busy");
            }
        });

        Report report = two.copyOf(newName(), site).restore(CURRENT, two.findings::add);

        assertThat(report.counts()).isEqualTo(Map.of(RESTORED, 1L, MISSING, 1L));
    }

    @Test
    void copiesThatHaveVanishedAreNamed() throws IOException {
        write("a", "b", "c");
        two.copies.delete("a");
        expire("c", 0);

        assertThat(restore().isClean()).isFalse();
        assertThat(two.keys(MISSING)).containsExactly("a", "c");
        assertThat(two.keys(RESTORED)).containsExactly("b");
    }

    @Test
    void anOlderVersionThatHasComeBackFillsAGapAndReplacesNoFile() throws IOException {
        write("a");
        put(two.source, "a", "second");
        page("a");
        expire("a", 0);

        two.restore(two.source.name(), CURRENT.withOverwrite(true));
        assertThat(two.keys(DIFFERENT)).containsExactly("a");
        assertThat(text(two.source, "a")).isEqualTo("second");

        String anew = newName();
        assertThat(two.restore(anew, CURRENT).counts()).isEqualTo(Map.of(DIFFERENT, 1L));
        assertThat(text(two.cluster.bucket(anew), "a")).isEqualTo("a");
    }

    @Test
    void aDeletedFileThatHasComeBackIsNamed() throws IOException {
        write("a", "b");
        two.source.delete("a");
        page("a");
        expire("a", 0);

        restore();

        assertThat(two.keys(EXTRA)).containsExactly("a");
    }

    /** While two clusters merge, each has a holder of the lease. */
    @Test
    void aHolderThatStaysNoticesThatAnotherOneHasWrittenTheIndex() throws IOException {
        write("a");
        ManualPosition stays = position;
        takeOver();
        write("b");

        position = stays;
        open(MirrorOptions.defaults());
        write("c");
        pass(Duration.ofMinutes(1));
        page();
        compareIfAsked();

        assertThat(IndexCheck.faultsAt(two.siteWith(hook))).isEmpty();
    }

    @Test
    void aHolderWhoseDeliveryNeverFailsNoticesTheOtherIndexWithinAnHour() throws IOException {
        write("a");
        MirrorDelivery stays = mirror;
        ManualPosition ofStaying = position;
        position.isComparing = false;
        takeOver();
        write("b");

        mirror = stays;
        position = ofStaying;
        write("c");
        assertThat(restore().counts()).isEqualTo(Map.of(RESTORED, 3L));
        pass(Duration.ofHours(1));
        page();
        pass(Duration.ofMinutes(1));
        page();
        compareIfAsked();

        assertThat(IndexCheck.faultsAt(two.site)).isEmpty();
    }

    @Test
    void copiesThatAreNewerThanTheIndexAreInOrderAlsoAfterATakeover() throws IOException {
        write("a");
        write("b");
        write("c");
        takeOver();
        put(two.source, "c", "second");
        put(two.source, "d", "d");
        TwoSites.deliver(mirror, "c", "d");

        assertThat(restore().counts()).isEqualTo(Map.of(RESTORED, 4L));
    }

    @Test
    void aClusterThatIsLostInTheMiddleOfDeletesLeavesACleanBackup() throws IOException {
        write("a", "b", "c", "d");
        for (String key : List.of("a", "b", "c")) {
            two.source.delete(key);
        }
        List<Change> page = List.of(
                new Change("a", VersionId.NONE, true, "", Optional.empty(), false),
                new Change("b", VersionId.NONE, false, "", Optional.empty(), false),
                new Change("c", VersionId.NONE, true, "", Optional.empty(), false));

        mirror.beforeChanges(page);
        mirror.deliver(page.get(0));
        mirror.deliver(page.get(1));

        assertThat(restore().counts()).isEqualTo(Map.of(RESTORED, 2L));
    }

    @Test
    void aFileThatTheMirrorDeletesDuringARestoreIsNotMissing() throws IOException {
        write("a", "b");
        two.source.delete("a");
        Site site = two.siteWith((method, arguments) -> {
            if (method.equals("list")) {
                page("a");
            }
        });

        assertThat(two.copyOf(newName(), site).restore(CURRENT, found -> {}).counts())
                .isEqualTo(Map.of(RESTORED, 1L));
    }

    @Test
    void filesThatTheMirrorDeletesOneAfterTheOtherAreNotMissing() throws IOException {
        write("a", "b", "lost");
        two.copies.delete("lost");

        FileWalk.execute(two.link(), 1, found -> {}, walk -> {
            try (BackupProof proof = new BackupProof(two.site, walk, Optional.empty())) {
                for (String key : List.of("a", "b")) {
                    two.source.delete(key);
                    page(key);
                    assertThat(proof.isLost(key)).as(key).isFalse();
                }
                return assertThat(proof.isLost("lost")).isTrue();
            }
        });
    }

    @Test
    void anOutageOfTheIndexProvesNoLoss() throws IOException {
        write("a", "b");
        AtomicInteger failuresLeft = new AtomicInteger();
        Site site = two.siteWith((method, arguments) -> {
            if (method.equals("listBelow") && failuresLeft.getAndDecrement() > 0) {
                throw new UnavailableException("503");
            }
        });

        FileWalk.execute(two.link(), 1, found -> {}, walk -> {
            try (BackupProof proof = new BackupProof(site, walk, Optional.empty())) {
                // The outage hits the read for all keys, and then the read for one key.
                for (String key : List.of("a", "b")) {
                    two.source.delete(key);
                    page(key);
                    failuresLeft.set(100);
                    assertThatThrownBy(() -> proof.isLost(key)).hasMessageContaining("503");
                    failuresLeft.set(0);
                    assertThat(proof.isLost(key)).isFalse();
                }
                return true;
            }
        });
    }

    @Test
    void aFolderThatIsDeletedLateCostsNoRequestsForEachFile() throws IOException {
        String[] keys = IntStream.range(0, 41).mapToObj(number -> "k" + number).toArray(String[]::new);
        write(keys);
        AtomicInteger calls = new AtomicInteger();
        Site site = two.siteWith((method, arguments) -> calls.incrementAndGet());

        FileWalk.execute(two.link(), 1, found -> {}, walk -> {
            try (BackupProof proof = new BackupProof(site, walk, Optional.empty())) {
                assertThat(proof.isLost("gone")).isFalse();
                for (String key : keys) {
                    two.source.delete(key);
                }
                page(keys);
                calls.set(0);
                for (String key : keys) {
                    assertThat(proof.isLost(key)).isFalse();
                }
                return assertThat(calls).hasValueLessThanOrEqualTo(6);
            }
        });
    }

    @Test
    void aFileThatIsGoneAtEachLookAndBackInEachIndexIsNotMissing() throws IOException {
        write("a", "b");
        Site site = two.siteWith((method, arguments) -> {
            if (method.equals("stat") && arguments[0].equals("a")) {
                two.source.delete("a");
                page("a");
            } else if (method.equals("listBelow")) {
                write("a");
            }
        });

        assertThat(two.copyOf(newName(), site).restore(CURRENT, found -> {}).counts())
                .isEqualTo(Map.of(RESTORED, 1L));
    }

    @Test
    void anIndexThatChangesBeforeEachReadStillProvesTheBackup() throws IOException {
        write("a");
        Site site = two.siteWith((method, arguments) -> {
            if (method.equals("open") && ((Site.Entry) arguments[0]).key().startsWith(IndexFormat.PREFIX)) {
                write("a");
            }
        });

        assertThat(two.copyOf(newName(), site).restore(CURRENT, found -> {}).counts())
                .isEqualTo(Map.of(RESTORED, 1L));
    }

    @Test
    void aMirrorWithoutDeletesKeepsItsFilesInTheIndex() throws IOException {
        open(MirrorOptions.defaults().withDeletes(false));
        write("a", "b");
        two.source.delete("a");
        two.source.delete("b");
        two.copies.delete("b");
        page("a", "b");

        restore();

        assertThat(two.keys(RESTORED)).containsExactly("a");
        assertThat(two.keys(MISSING)).containsExactly("b");
    }

    @Test
    void aRefusedFileIsNamed() throws IOException {
        write("a");
        put(two.source, "b", "b");
        hook = (method, arguments) -> {
            if (method.equals("putNew")) {
                throw new InvalidRequestException("no");
            }
        };
        assertThatThrownBy(() -> TwoSites.deliver(mirror, "b")).isInstanceOf(KeyRefusedException.class);
        page();

        restore();

        assertThat(two.findings).contains(new MirrorCopy.Finding("b", MISSING, 0, "the mirror could not copy it"));
    }

    @Test
    void aLostOrDamagedIndexFailsRestoreAndVerifyAndTheFilesComeBack() throws IOException {
        write("a");
        String head = indexObjects().get(0);

        put(two.copies, head, "no gzip");
        assertThat(restore().counts()).isEqualTo(Map.of(RESTORED, 1L, MISSING, 1L));
        assertThat(two.findings.get(0).detail()).contains(head + " is damaged");

        two.copies.delete(head);
        assertThat(restore().counts()).isEqualTo(Map.of(RESTORED, 1L, MISSING, 1L));
        assertThat(two.copyOf(two.source.name()).verify(false, found -> {}).counts())
                .isEqualTo(Map.of(EQUAL, 1L, MISSING, 1L));
    }

    @Test
    void aMirrorNoticesALostPartWithinAnHourAndMakesTheIndexAnew() throws IOException {
        write(IntStream.range(0, 120).mapToObj(Integer::toString).toArray(String[]::new));
        two.copies.delete(indexObjects().get(1));
        assertThat(restore().count(MISSING)).isEqualTo(1);

        position.isComparing = false;
        pass(Duration.ofHours(1));
        page();
        assertThat(mirror.problem()).contains("part-").contains("is missing");
        pass(Duration.ofSeconds(1));
        page();
        compareIfAsked();

        assertThat(mirror.problem()).isEmpty();
        assertThat(restore().counts()).isEqualTo(Map.of(RESTORED, 120L));
    }

    @Test
    void aBackupOfLevelTwoRestoresWithoutProofAndGetsItsIndexAfterTheUpdate() throws IOException {
        write("a", "b");
        for (String object : indexObjects()) {
            two.copies.delete(object);
        }
        two.promiseNoIndex();
        assertThat(restore()).isEqualTo(new Report(Map.of(RESTORED, 2L), 2, Optional.empty(), Map.of(), List.of()));
        assertThat(two.restore(newName(), CURRENT.withMaxAge(Duration.ofDays(1)))
                        .isClean())
                .isFalse();

        position = new ManualPosition();
        position.isAtStart = false;
        open(MirrorOptions.defaults());
        page();
        assertThat(restore()).isEqualTo(new Report(Map.of(RESTORED, 2L), 2, Optional.empty(), Map.of(), List.of()));
        compareIfAsked();
        two.copies.delete("a");

        restore();
        assertThat(two.keys(MISSING)).containsExactly("a");
    }

    @Test
    void anIndexThatAClusterOfLevelTwoHasLeftBehindDoesNotCount() throws IOException {
        write("a", "b");
        two.promiseNoIndex();
        two.copies.delete("a");

        assertThat(restore()).isEqualTo(new Report(Map.of(RESTORED, 1L), 1, Optional.empty(), Map.of(), List.of()));
    }

    @Test
    void filesArriveWhileTheTargetRefusesTheIndexAndNoLineIsLost() throws IOException {
        write("a");
        hook = (method, arguments) -> {
            if (method.equals("overwrite")) {
                throw new ForbiddenException("PutObject is denied");
            }
        };
        write("b");
        write("c");
        assertThat(mirror.problem()).contains("PutObject is denied");
        assertThat(keys(two.copies)).contains("b", "c");

        hook = (method, arguments) -> {};
        open(MirrorOptions.defaults());
        pass(Duration.ofMinutes(1));
        page();

        assertThat(mirror.problem()).isEmpty();
        assertThat(IndexCheck.faultsAt(two.site)).isEmpty();
    }

    @Test
    void aHolderThatDiesWithUnwrittenLinesLeavesTheOldIndexUntilANewOneIsWhole() throws IOException {
        write("a");
        hook = (method, arguments) -> {
            if (method.equals("overwrite")) {
                throw new UnavailableException("down");
            }
        };
        write("b");
        hook = (method, arguments) -> {};
        position.isComparing = false;

        takeOver();
        page();
        assertThat(restore().completeAt()).isPresent();
        compareIfAsked();

        assertThat(IndexCheck.faultsAt(two.site)).isEmpty();
        assertThat(indexObjects()).hasSize(1);
    }

    @Test
    void aHolderThatHasLostItsLeaseCannotSpoilTheIndex() throws IOException {
        write("a");
        MirrorDelivery former = mirror;
        ManualPosition ofFormer = position;
        position.isComparing = false;
        takeOver();
        ofFormer.isFenced = true;
        write("b");
        write("c");

        put(two.source, "b", "b");
        TwoSites.deliver(former, "a");
        pass(Duration.ofHours(1));
        former.afterChanges(true, false);
        pass(Duration.ofMinutes(1));
        assertThatThrownBy(() -> former.afterChanges(true, false)).isInstanceOf(PreconditionFailedException.class);

        assertThat(position.isComparing)
                .as("the successor has gone on with the index")
                .isFalse();
        assertThat(IndexCheck.faultsAt(two.site)).isEmpty();
    }

    @Test
    void aRestoreToATimeNamesWhatIsBeyondRetention() throws IOException {
        write("kept", "overwritten", "deleted", "gone before");
        two.source.delete("gone before");
        page("gone before");
        Instant then = moment();
        put(two.source, "overwritten", "second");
        two.source.delete("deleted");
        page("overwritten", "deleted");
        write("later");
        assertThat(two.restore(newName(), CURRENT.withTime(then)).counts()).isEqualTo(Map.of(RESTORED, 3L, LATER, 1L));

        expire("overwritten", 1);
        expire("deleted", 1);
        expire("deleted", 0);
        two.restore(newName(), CURRENT.withTime(then));
        assertThat(two.keys(MISSING)).containsExactly("deleted", "overwritten");
        assertThat(two.findings)
                .filteredOn(found -> found.outcome() == MISSING)
                .allMatch(found -> found.detail().startsWith("beyond retention"));

        String head = indexObjects().get(0);
        while (versionsOf(head).size() > 1) {
            expire(head, 1);
        }
        two.restore(newName(), CURRENT.withTime(then));
        assertThat(two.findings.get(0).detail()).startsWith("the backup of that time is beyond retention");
    }

    @Test
    void theIndexOfATimeProvesItAlsoIfTheClaimWasMadeAnew() throws IOException {
        write("a");
        Instant then = moment();
        two.copies.delete(SiteKeys.CLAIM);
        two.copyOf(two.source.name()).adopt(false, found -> {});
        takeOver();
        page("a");

        assertThat(two.restore(newName(), CURRENT.withTime(then)).counts()).isEqualTo(Map.of(RESTORED, 1L));
    }

    @Test
    void aTimeBetweenADeleteAndItsIndexIsInOrderAndADeleteByOthersIsNot() throws IOException {
        write("a", "b");
        two.source.delete("a");
        TwoSites.deliver(mirror, "a");
        two.copies.delete("b");
        Instant then = moment();
        page();

        assertThat(two.restore(newName(), CURRENT.withTime(then)).counts()).isEqualTo(Map.of(MISSING, 1L));
        assertThat(two.keys(MISSING)).containsExactly("b");
    }

    @Test
    void aBackupThatIsTooOldFailsAndAQuietMirrorKeepsItYoung() throws IOException {
        position.completeMillis -= Duration.ofDays(2).toMillis();
        write("a");
        RestoreOptions young = CURRENT.withMaxAge(Duration.ofDays(1));
        assertThat(two.restore(newName(), young).counts()).isEqualTo(Map.of(RESTORED, 1L, MISSING, 1L));

        position.completeMillis = System.currentTimeMillis();
        pass(Duration.ofHours(1));
        page();

        assertThat(two.restore(newName(), young).isClean()).isTrue();
    }

    @Test
    void anArchivedClaimEndsNoRestore() throws IOException {
        write("a");
        Site site = two.siteWith((method, arguments) -> {
            if (method.startsWith("open")
                    && (arguments[0] instanceof Site.Entry entry ? entry.key() : arguments[0]).equals(SiteKeys.CLAIM)) {
                throw new InvalidRequestException("the object is archived");
            }
        });

        assertThat(two.copyOf(newName(), site)
                        .restore(CURRENT, two.findings::add)
                        .count(RESTORED))
                .isEqualTo(1);
        assertThat(two.findings.get(0).detail())
                .contains("the claim cannot be read")
                .contains("archived");
    }

    @Test
    void aRestoredFileIsNoMorePublicThanItsOriginal() throws IOException {
        String block =
                "<PublicAccessBlockConfiguration><IgnorePublicAcls>%s</IgnorePublicAcls></PublicAccessBlockConfiguration>";
        two.cluster.changeBucket(
                two.source.name(),
                settings -> settings.withNote("s3.publicAccessBlock", block.formatted(true))
                        .withNote("s3.policy", RestoredSettingsTest.POLICY));
        two.source.put(
                "a", new byte[1], PutOptions.defaults().withNotes(Notes.NONE.with("s3.acl", "READ:*all,READ:ann")));
        page("a");
        String open = two.cluster
                .createBucket(
                        newName(), BucketSettings.DEFAULTS.withNote("s3.publicAccessBlock", block.formatted(false)))
                .name();

        assertThat(two.restore(open, CURRENT).isClean()).isTrue();

        assertThat(two.cluster.bucket(open).find("a").orElseThrow().notes().pairs())
                .containsEntry("s3.acl", "READ:ann");
        assertThat(two.cluster.bucketInfo(open).settings().notes()).doesNotContainKey("s3.policy");
        assertThat(two.restore(open, CURRENT).counts()).isEqualTo(Map.of(EQUAL, 1L));
    }

    @Test
    void aLoneChangeReplacesNothingAtATargetThatAnotherBucketHasAdopted() throws IOException {
        write("a");
        two.copyOf(two.cluster.createBucket(newName()).name()).adopt(true, found -> {});
        put(two.source, "a", "second");

        assertThatThrownBy(() -> TwoSites.deliver(mirror, "a")).isInstanceOf(OperatorNeededException.class);
        assertThat(text(two.copies, "a")).isEqualTo("a");
    }

    @Test
    void aHeadThatASecondHolderWritesLateHidesTheIndexForAMinuteAtMost() throws IOException {
        write("a");
        MirrorDelivery second = two.begin(two.source, MirrorOptions.defaults(), two.site, 99, position.stored());
        TwoSites.deliver(second, "a");
        write("b");
        second.afterChanges(true, false);
        write("c");
        position.isComparing = false;
        assertThat(IndexCheck.faultsAt(two.site)).isNotEmpty();

        pass(Duration.ofMinutes(1));
        page();
        pass(Duration.ofSeconds(5));
        page();
        compareIfAsked();

        assertThat(IndexCheck.faultsAt(two.site)).isEmpty();
    }
}
