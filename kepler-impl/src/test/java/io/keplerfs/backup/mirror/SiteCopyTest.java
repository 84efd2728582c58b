package io.keplerfs.backup.mirror;

import static io.keplerfs.backup.mirror.TwoSites.VERSIONED;
import static io.keplerfs.backup.mirror.TwoSites.awaitLaterThan;
import static io.keplerfs.backup.mirror.TwoSites.deliver;
import static io.keplerfs.backup.mirror.TwoSites.keys;
import static io.keplerfs.backup.mirror.TwoSites.newName;
import static io.keplerfs.backup.mirror.TwoSites.put;
import static io.keplerfs.backup.mirror.TwoSites.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.CorruptFileException;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.admin.MirrorCopy.RestoreOptions;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.values.Target;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class SiteCopyTest {
    private static KeplerNode node;

    private final TwoSites two = new TwoSites(node.cluster());

    SiteCopyTest() throws KeplerException {}

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(
                KeplerOptions.inMemory("a", InMemoryNetwork.create()).build());
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private final Bucket restored = node.cluster().bucket(newName());

    private MirrorCopy.Report restore() throws IOException {
        return two.restore(restored.name(), RestoreOptions.defaults());
    }

    /** Restores the source while it has no files. */
    private void beginRestore() throws IOException {
        two.mirror();
        restore();
    }

    @Test
    void theCopyOfAnotherBucketJoinsOwnFilesOnlyWithOverwrite() throws IOException {
        two.mirror("a");
        two.cluster.changeBucket(two.source.name(), now -> VERSIONED);
        two.begin(2).beforeChanges(List.of());
        put(two.cluster.createBucket(restored.name()), "own", "own");

        assertThatThrownBy(this::restore)
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("the backup of " + two.source.name());
        assertThat(keys(restored)).containsExactly("own");
        assertThat(two.cluster.bucketInfo(restored.name()).settings()).isEqualTo(BucketSettings.DEFAULTS);

        two.restore(restored.name(), RestoreOptions.defaults().withOverwrite(true));
        restored.delete("a");
        assertThat(restore().counts()).as("a repetition").isEqualTo(Map.of(Outcome.RESTORED, 1L));
        assertThat(RestorePlan.portable(two.cluster.bucketInfo(restored.name()).settings()))
                .isEqualTo(BucketSettings.DEFAULTS.withNote(RestorePlan.RESTORED_FROM, two.source.name()));

        String empty = two.cluster.createBucket(newName()).name();
        assertThat(two.restore(empty, RestoreOptions.defaults()).counts()).isEqualTo(Map.of(Outcome.RESTORED, 1L));
    }

    @Test
    void noBucketAdoptsTheCopyOfAnotherOneThatHasItsMirror() throws IOException {
        MirrorDelivery mirror = two.mirror("a");
        restore();
        two.cluster.changeBucket(two.source.name(), FollowRule.mirror("offsite", 1, MirrorOptions.defaults())::addTo);
        TargetLink link = two.link();
        TargetLink twin = new TargetLink(
                Target.kepler("twin", "http://offsite.invalid", "", ""), link.clock(), Thread::new, link.random());

        for (TargetLink through : List.of(link, twin)) {
            for (boolean force : List.of(false, true)) {
                assertThatThrownBy(() ->
                                new SiteCopy(two.cluster, restored.name(), two.site, through).adopt(force, file -> {}))
                        .isInstanceOf(PreconditionFailedException.class)
                        .hasMessageContaining("kepler mirror remove " + two.source.name() + " offsite");
            }
        }
        mirror.beforeChanges(List.of());

        two.source.delete("a");
        two.cluster.deleteBucket(two.source.name());
        two.copyOf(restored.name()).adopt(false, file -> {});
        assertThat(MirrorClaim.at(two.site).map(MirrorClaim::bucket)).hasValue(restored.name());
    }

    @Test
    void theProblemOfATargetShowsNoPathAndNoQuery() {
        for (String rest : List.of("/hidden", "?token=hidden")) {
            Target target = Target.kepler("offsite", "http://127.0.0.1:1" + rest, "", "");
            assertThatThrownBy(() -> KeplerSite.connect(TwoSites.linkTo(target), "copy"))
                    .hasMessageContaining("http://127.0.0.1:1")
                    .hasMessageNotContaining("hidden");
        }
    }

    @Test
    void aRestoreBringsBackTheBucketAndAllOfEachFile() throws IOException {
        BucketSettings settings =
                VERSIONED.withHolds().withNote("colour", "red").withNote("s3.lifecycle", "<LifecycleConfiguration/>");
        FollowRule rule = FollowRule.mirror("offsite", 1, MirrorOptions.defaults());
        two.cluster.changeBucket(two.source.name(), now -> rule.addTo(settings));
        PutOptions described = PutOptions.defaults()
                .withContentType("text/x; a=\"b\"")
                .withMetadata("käse", " ä ")
                .withNotes(Notes.NONE.withTag("tag").with("kepler.origin", "my\nown"));
        two.source.put("empty", new byte[0], described);
        PartUpload upload = two.source.beginParts("parts", described);
        PartInfo third = upload.put(3, new byte[300_000]);
        PartInfo seventh = upload.put(7, new ByteArrayInputStream(new byte[] {7}), described);
        upload.complete(List.of(third.choice(), seventh.choice()), PutOptions.defaults());
        deliver(two.mirror(".kepler/claim", ".kepler/files/x", ".kepler/notes/y"), "empty", "parts");
        List<Boolean> hadRules = new CopyOnWriteArrayList<>();
        Site watching = two.siteWith((method, arguments) -> {
            if (method.equals("stat") && arguments[0].equals("parts")) {
                hadRules.add(two.cluster
                        .bucketInfo(restored.name())
                        .settings()
                        .notes()
                        .containsKey("s3.lifecycle"));
            }
        });

        MirrorCopy.Report report = two.copyOf(restored.name(), watching).restore(RestoreOptions.defaults(), file -> {});

        assertThat(report.counts()).isEqualTo(Map.of(Outcome.RESTORED, 5L));
        assertThat(hadRules).containsExactly(false);
        assertThat(two.cluster.bucketInfo(restored.name()).settings())
                .isEqualTo(settings.withNote("kepler.restored-from", two.source.name())
                        .withNote("kepler.spare-of", two.source.name()));
        assertThat(keys(restored)).isEqualTo(keys(two.source));
        for (String key : keys(two.source)) {
            assertThat(restored.get(key)).isEqualTo(two.source.get(key));
            assertThat(describe(restored, key)).isEqualTo(describe(two.source, key));
        }
        assertThat(describe(restored, "parts").parts())
                .extracting(Site.Part::number)
                .containsExactly(3, 7);
        assertThat(restore().counts()).isEqualTo(Map.of(Outcome.EQUAL, 5L));
    }

    @Test
    void httpChangesNothingOfAFile() throws IOException {
        PutOptions odd = PutOptions.defaults()
                .withMetadata(Map.of("käse %41", " ä\n+ ", "empty", ""))
                .withNotes(Notes.NONE.with("long", "ü".repeat(10_000)));
        Map<String, String> types = Map.of(
                "../a//b/",
                "Text/X;  a=\"b\"",
                "%2F +?#\n",
                "text/html",
                ".",
                "no type",
                "a.html",
                FileInfo.DEFAULT_CONTENT_TYPE);
        for (String key : types.keySet()) {
            two.source.put(key, new byte[300_000], odd.withContentType(types.get(key)));
        }
        two.source.put("blanks", new byte[1], odd.withContentType(" a/b "));
        two.source.put("blank", new byte[1], odd.withContentType(" "));

        Bucket back = two.cluster.bucket(MirrorRoundTrip.of(two.cluster, two.source.name()));

        assertThat(keys(back)).isEqualTo(keys(two.source));
        for (String key : types.keySet()) {
            assertThat(describe(back, key)).isEqualTo(describe(two.source, key));
        }
    }

    private static Site.Description describe(Bucket bucket, String key) throws KeplerException {
        return StoredContent.of(bucket.snapshot(key, GetOptions.defaults())).description();
    }

    /** Replaces the bytes of a copy, and keeps all else. */
    private void damage(String key, String text) throws KeplerException {
        Notes notes = two.copies.find(key).orElseThrow().notes();
        two.copies.put(key, text.getBytes(UTF_8), PutOptions.defaults().withNotes(notes));
    }

    @Test
    void aDamagedCopyIsNotWrittenAndTheOthersAre() throws IOException {
        two.mirror("a", "b", "c", "d", "e");
        damage("a", "x");
        damage("c", "");
        two.copies.annotate("d", Optional.empty(), notes -> notes.with("other", "note"));

        assertThat(restore().isClean()).isFalse();

        assertThat(two.keys(Outcome.FAILED)).containsExactly("a", "c", "d");
        assertThat(keys(restored)).containsExactly("b", "e");
    }

    @Test
    void aRestoreReplacesAnOlderFileKeepsANewerOneAndDeletesNothing() throws IOException {
        beginRestore();
        put(restored, "older", "own");
        two.mirror("older", "newer");
        put(restored, "newer", "own!!");
        put(restored, "own", "own");

        restore();
        assertThat(two.keys(Outcome.RESTORED)).containsExactly("older");
        assertThat(two.keys(Outcome.KEPT)).containsExactly("newer");

        two.restore(restored.name(), RestoreOptions.defaults().withOverwrite(true));
        assertThat(text(restored, "newer")).isEqualTo("newer");
        assertThat(keys(restored)).containsExactly("newer", "older", "own");
    }

    @Test
    void anObjectThatNoMirrorWroteReplacesNoFileAndFailsTheRestore() throws IOException {
        two.mirror("a");
        put(two.copies, "a", "junk");
        put(two.copies, "b", "junk");

        MirrorCopy.Report report =
                two.restore(two.source.name(), RestoreOptions.defaults().withOverwrite(true));

        assertThat(text(two.source, "a")).isEqualTo("a");
        assertThat(text(two.source, "b")).isEqualTo("junk");
        assertThat(two.keys(Outcome.DIFFERENT)).containsExactly("a", "b");
        assertThat(report.isClean()).isFalse();
    }

    @Test
    void aRestoreReplacesAFileWhoseBytesAreLost() throws IOException {
        two.mirror("a", "b");
        for (KeplerException loss :
                List.of(new UnavailableException("no node has it"), new CorruptFileException("it is damaged"))) {
            MirrorCopy copy = new SiteCopy(two.withUnreadable("a", loss), two.source.name(), two.site, two.link());

            assertThat(copy.restore(RestoreOptions.defaults(), file -> {}).counts())
                    .isEqualTo(Map.of(Outcome.RESTORED, 1L, Outcome.EQUAL, 1L));
        }
    }

    @Test
    void aRestoreTellsIfTheBackupMayLackFiles() throws IOException {
        MirrorDelivery mirror = two.begin(1);
        mirror.afterChanges(false, false);
        assertThat(restore().isClean()).as("during the first pass").isFalse();
        mirror.afterChanges(true, true);
        assertThat(restore().isClean()).as("with failed keys").isFalse();
        mirror.afterChanges(true, false);
        mirror.afterChanges(false, false);
        assertThat(restore().isClean()).as("during a later pass").isTrue();

        two.restore(
                restored.name(),
                RestoreOptions.defaults().withTime(Instant.now().minusSeconds(3600)));
        assertThat(two.findings).singleElement().asString().contains("did not have all of them before");
    }

    @Test
    void aRestoreToATimeTakesWhatTheTargetHadThen() throws IOException {
        MirrorDelivery mirror = two.mirror("changed", "deleted-later", "deleted-before");
        two.source.delete("deleted-before");
        deliver(mirror, "deleted-before");
        Instant then = Instant.now();
        awaitLaterThan(then);
        put(two.source, "changed", "later");
        put(two.source, "new", "later");
        two.source.delete("deleted-later");
        deliver(mirror, "changed", "new", "deleted-later");

        two.restore(restored.name(), RestoreOptions.defaults().withTime(then));

        assertThat(keys(restored)).containsExactly("changed", "deleted-later");
        assertThat(text(restored, "changed")).isEqualTo("changed");
        assertThat(two.keys(Outcome.LATER)).containsExactly("new");
        assertThat(two.keys(Outcome.MISSING)).isEmpty();
    }

    @Test
    void aRestoreToATimeSetsNoRuleThatCouldDeleteTheFilesAgain() throws IOException {
        two.mirror("tmp/a");
        Instant then = Instant.now();
        awaitLaterThan(then);
        two.cluster.changeBucket(
                two.source.name(),
                now -> now.withExpiry(ExpiryRule.files("tmp/", Duration.ofMinutes(1)))
                        .withNote("s3.lifecycle", "<LifecycleConfiguration/>")
                        .withNote("colour", "red"));
        two.begin(2).beforeChanges(List.of());

        two.restore(restored.name(), RestoreOptions.defaults().withTime(then));

        assertThat(keys(restored)).containsExactly("tmp/a");
        assertThat(two.cluster.bucketInfo(restored.name()).settings().notes())
                .containsOnlyKeys("colour", "kepler.restored-from", "kepler.spare-of");
    }

    @Test
    void aRestoreRepeatsACallAndStopsWhenTheTargetStaysDown() throws IOException {
        two.mirror(IntStream.range(0, 60).mapToObj(number -> "file-" + number).toArray(String[]::new));
        Site down = two.siteWith((method, arguments) -> {
            if (method.equals("stat") && !arguments[0].equals(".kepler/claim")) {
                throw new UnavailableException("it is down");
            }
        });
        assertThatThrownBy(
                        () -> two.copyOf(restored.name(), down).restore(RestoreOptions.defaults(), two.findings::add))
                .hasMessageContaining("16 files in a row have failed");

        Set<String> tried = ConcurrentHashMap.newKeySet();
        Site busy = two.siteWith((method, arguments) -> {
            if (method.equals("stat") && tried.add((String) arguments[0])) {
                throw new UnavailableException("it is busy");
            }
        });
        assertThat(two.copyOf(restored.name(), busy)
                        .restore(RestoreOptions.defaults(), file -> {})
                        .counts())
                .isEqualTo(Map.of(Outcome.RESTORED, 60L));
    }

    @Test
    void anEmptyTargetIsAnErrorAndOneWithoutAClaimGivesItsFiles() throws IOException {
        assertThatThrownBy(this::restore).isInstanceOf(NotFoundException.class);

        put(two.copies, "foreign", "text");
        restore();
        assertThat(two.keys(Outcome.FAILED)).containsExactly(".kepler/claim");
        assertThat(text(restored, "foreign")).isEqualTo("text");
        restore();
        assertThat(two.keys(Outcome.EQUAL)).containsExactly("foreign");
    }

    @Test
    void aHalfDoneRestoreCannotAdoptAndAWholeOneSendsNothingAgain() throws IOException {
        beginRestore();
        put(restored, "b", "older");
        MirrorDelivery former = two.mirror("a", "b", "c");
        put(restored, "c", "newer");

        assertThatThrownBy(() -> two.copyOf(restored.name()).adopt(false, two.findings::add))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("kepler mirror restore");
        assertThat(two.keys(Outcome.EXTRA)).containsExactly("a");
        assertThat(two.keys(Outcome.DIFFERENT)).containsExactly("b");
        former.beforeChanges(List.of());

        restore();
        two.copyOf(restored.name()).adopt(false, two.findings::add);
        MirrorDelivery mirror = two.begin(restored, MirrorOptions.defaults(), two.site, 2);
        assertThat(deliver(mirror, "a", "b")).isZero();
        assertThat(deliver(mirror, "c")).isEqualTo(5);
        assertThatThrownBy(() -> former.beforeChanges(List.of())).isInstanceOf(OperatorNeededException.class);
    }

    @Test
    void verifyNamesEachDifferenceAndReadsBytesIfAsked() throws IOException {
        two.mirror("equal", "same-size", "extra", "damaged");
        put(two.source, "same-size", "SAME-SIZE");
        put(two.source, "missing", "text");
        two.source.delete("extra");
        damage("damaged", "DAMAGED");

        two.copyOf(two.source.name()).verify(false, two.findings::add);
        assertThat(two.keys(Outcome.EQUAL)).containsExactly("damaged", "equal");

        MirrorCopy.Report report = two.copyOf(two.source.name()).verify(true, two.findings::add);
        assertThat(two.findings)
                .extracting(finding -> finding.outcome() + " " + finding.key())
                .containsExactlyInAnyOrder(
                        "EQUAL equal", "DIFFERENT same-size", "EXTRA extra", "MISSING missing", "FAILED damaged");
        assertThat(report.bytes()).isEqualTo(5);
    }

    @Test
    void verifyGivesARunningMirrorTimeForAChange() throws IOException {
        MirrorDelivery mirror = two.mirror();
        two.cluster.changeBucket(two.source.name(), FollowRule.mirror("offsite", 1, MirrorOptions.defaults())::addTo);
        put(two.source, "late", "text");
        AtomicInteger looks = new AtomicInteger();
        Site lagging = two.siteWith((method, arguments) -> {
            if (method.equals("stat") && arguments[0].equals("late") && looks.incrementAndGet() == 3) {
                deliver(mirror, "late");
            }
        });

        assertThat(two.copyOf(two.source.name(), lagging)
                        .verify(false, file -> {})
                        .counts())
                .isEqualTo(Map.of(Outcome.EQUAL, 1L));
    }
}
