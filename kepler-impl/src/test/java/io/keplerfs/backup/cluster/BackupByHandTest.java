package io.keplerfs.backup.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryRule;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ConfigBackup;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.mirror.LastReleaseClaim;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the commands of an operator against the backup that the setting of a real node writes. */
@Tag("long")
class BackupByHandTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private static final ExpiryRule KEPT_RULE = ExpiryRule.files("tmp/", Duration.ofDays(7));

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anExportIsAppliedAtThePlacesOfItsBucketsAndTheSettingThenContinues(boolean namesBucket) throws Exception {
        try (KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1)) {
            offsite.cluster()
                    .createBucket("files", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
            Target plain = Target.s3(
                    "offsite",
                    offsite.s3().endpoint().toString(),
                    offsite.s3().keyId(),
                    offsite.s3().secret());
            Target target = namesBucket ? plain.withBucket("files") : plain;
            ConfigBackup export;
            try (KeplerNode first = start("first", target, "offsite")) {
                first.cluster().bucket("files").put("a", new byte[1]);
                first.cluster().createBucket("exports").put("b", new byte[2]);
                awaitMirrors(first);
                export = ConfigBackup.of(first.cluster());
            }

            try (KeplerNode byHand = start("second", target, KeplerOptions.NO_BACKUP)) {
                export.apply(
                        byHand.cluster(), ConfigBackup.ApplyOptions.defaults().withRestore(name -> target), line -> {});
                assertThat(byHand.cluster().bucket("exports").get("b")).hasSize(2);
                byHand.cluster().bucket("exports").put("c", new byte[3]);
                await().atMost(PATIENCE)
                        .until(() -> offsite.cluster().bucket("files").exists(".kepler/buckets/exports/c"));
                awaitMirrors(byHand);
            }

            try (KeplerNode third = start("third", target, "offsite")) {
                assertThat(third.cluster().bucket("files").get("a")).hasSize(1);
                assertThat(third.cluster().bucket("exports").get("c")).hasSize(3);
            }
        }
    }

    @Test
    void anAdoptionWaitsForTheLeaseOfARunningClusterUnlessItIsForced() throws Exception {
        try (KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1)) {
            offsite.cluster()
                    .createBucket("copy", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
            Target target = Target.s3(
                            "offsite",
                            offsite.s3().endpoint().toString(),
                            offsite.s3().keyId(),
                            offsite.s3().secret())
                    .withBucket("copy");
            try (KeplerNode production = start("production", target, "offsite");
                    KeplerNode other = start("other", target, KeplerOptions.NO_BACKUP);
                    MirrorCopy copy = MirrorCopy.open(other.cluster(), "exports", target)) {
                production.cluster().createBucket("exports").put("b", new byte[2]);
                awaitMirrors(production);
                assertThat(copy.restore(MirrorCopy.RestoreOptions.defaults(), finding -> {})
                                .isClean())
                        .isTrue();
                Bucket copies = offsite.cluster().bucket("copy");
                String lease = copies.list(".kepler/lease/").iterator().next().key();

                FutureTask<Boolean> adoption = new FutureTask<>(() -> {
                    copy.adopt(false, finding -> {});
                    return true;
                });
                new Thread(adoption).start();
                // The renewals of a minute, in a few seconds.
                await().atMost(PATIENCE).pollInterval(Duration.ofSeconds(1)).until(() -> {
                    copies.put(lease, copies.get(lease));
                    return adoption.isDone();
                });
                assertThatThrownBy(adoption::get).hasMessageContaining("renews the lease of this backup");

                copy.adopt(true, finding -> {});
                production.cluster().createBucket("later");
                await().atMost(PATIENCE)
                        .until(() -> production
                                .health()
                                .reason()
                                .contains("has restored and adopted the backup of this one"));
            }
        }
    }

    @Test
    void aNewBucketKeepsTheCopiesOfANamesakeThatThisClusterNeverHad() throws Exception {
        try (KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1)) {
            Target target = targetWith(offsite, "copy").withBucket("copy");
            try (KeplerNode lost = start("lost", target, "offsite")) {
                lost.cluster().createBucket("exports").put("b", new byte[2]);
                awaitCopy(offsite, "copy", ".kepler/buckets/exports/b");
                awaitMirrors(lost);
            }
            try (KeplerNode byHand = start("next", target, KeplerOptions.NO_BACKUP);
                    MirrorCopy copy = MirrorCopy.open(byHand.cluster(), "files", target)) {
                copy.adopt(true, finding -> {});
                byHand.cluster().bucket("files").put("a", new byte[1]);
            }

            try (KeplerNode next = start("next", target, "offsite")) {
                next.cluster().createBucket("exports");
                await().atMost(PATIENCE)
                        .until(() -> next.health().reason().matches(".*exports to offsite is (stopped|following).*"));
                assertThat(offsite.cluster().bucket("copy").exists(".kepler/buckets/exports/b"))
                        .isTrue();
            }
        }
    }

    @Test
    void aRepeatedDrillNeverReadsTheBackupOfTheEarlierDrill() throws Exception {
        try (KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1)) {
            Target target = targetWith(offsite, "copy").withBucket("copy");
            MirrorCopy.RestoreOptions all = MirrorCopy.RestoreOptions.defaults();
            try (KeplerNode node = start("production", target, "offsite")) {
                node.cluster().bucket("files").put("a", new byte[1]);
                awaitCopy(offsite, "copy", "a");
                awaitMirrors(node, 1);
                restore(node, "files-drill", target, all);
                awaitCopy(offsite, "copy", ".kepler/buckets/files-drill/a");
                awaitMirrors(node);
            }

            try (KeplerNode next = start("next", target, "offsite")) {
                next.cluster().bucket("files").put("b", new byte[2]);
                next.cluster().bucket("files-drill").put("c", new byte[3]);
                awaitCopy(offsite, "copy", "b");
                awaitCopy(offsite, "copy", ".kepler/buckets/files-drill/c");
                awaitMirrors(next);

                assertThatThrownBy(() -> restore(next, "files-drill", target, all))
                        .hasMessageContaining("--from files");
                assertThatThrownBy(() -> restore(next, "files-drill-2", target, all))
                        .hasMessageContaining("fits the backups of [files-drill, files]");
                for (String original : List.of("files", "files-drill")) {
                    try (InnerCopy copy =
                            ((InnerCopy) MirrorCopy.open(next.cluster(), "files-drill", target)).ofOriginal(original)) {
                        assertThat(copy.restoreWithAdvice(all, finding -> {}).original())
                                .isEqualTo(original);
                    }
                }
                Bucket drill = next.cluster().bucket("files-drill");
                assertThat(drill.get("b")).hasSize(2);

                for (String key : List.of("a", "b", "c")) {
                    drill.delete(key);
                }
                next.cluster().deleteBucket("files-drill");
                assertThatThrownBy(() -> restore(next, "files-drill", target, all))
                        .hasMessageContaining("--from files");
            }
        }
    }

    @Test
    void aDrillDoesNotPassWithTheEmptyBackupOfItsOwnBucket() throws Exception {
        try (KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1)) {
            Target target = targetWith(offsite, "copy").withBucket("copy");
            try (KeplerNode node = start("production", target, "offsite")) {
                node.cluster().createBucket("spare");
                awaitMirrors(node);

                assertThatThrownBy(() -> restore(node, "spare", target, MirrorCopy.RestoreOptions.defaults()))
                        .hasMessageContaining("has never had a file");
            }
        }
    }

    @Test
    void aRestoreBringsABucketThatTheLastReleaseHasAddedAfterADowngrade() throws Exception {
        try (KeplerNode offsite = KeplerNode.start(KeplerOptions.inMemory("offsite", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            Target target =
                    Target.kepler("offsite", offsite.httpUri().orElseThrow().toString(), "", "");
            for (String bucket : List.of("files", "invoices")) {
                offsite.cluster()
                        .createBucket(bucket, BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
                try (KeplerNode node = start(bucket, target, "offsite", List.of(bucket))) {
                    node.cluster().bucket(bucket).put("a", new byte[1]);
                    await().atMost(PATIENCE)
                            .until(() -> offsite.cluster().bucket(bucket).exists("a"));
                    awaitMirrors(node, 1);
                }
            }
            offsite.cluster().bucket("invoices").delete(SiteKeys.CATALOG);
            LastReleaseClaim.write(offsite.cluster(), "invoices", Instant.now());

            try (KeplerNode next = start("next", target, "offsite", List.of("files", "invoices"))) {
                assertThat(next.cluster().bucket("files").get("a")).hasSize(1);
                assertThat(next.cluster().bucket("invoices").get("a")).hasSize(1);
                awaitMirrors(next, 2);
            }
        }
    }

    @Test
    void copiesThatTheLastReleaseHasNotKeptUpComeBackOnlyAsOfTheirDate() throws Exception {
        try (KeplerNode offsite = KeplerNode.start(KeplerOptions.inMemory("offsite", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            Target target = Target.kepler(
                            "offsite", offsite.httpUri().orElseThrow().toString(), "", "")
                    .withBucket("copy");
            offsite.cluster()
                    .createBucket("copy", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
            try (KeplerNode lost = start("lost", target, "offsite")) {
                lost.cluster().createBucket("exports").put("b", new byte[2]);
                await().atMost(PATIENCE)
                        .until(() -> offsite.cluster().bucket("copy").exists(".kepler/buckets/exports/b"));
                awaitMirrors(lost);
            }
            Instant dayAfter = Instant.now().plus(Duration.ofDays(1));
            LastReleaseClaim.write(offsite.cluster(), "copy", dayAfter);

            try (KeplerNode next = start("next", target, KeplerOptions.NO_BACKUP)) {
                MirrorCopy.RestoreOptions current = MirrorCopy.RestoreOptions.defaults();
                assertThatThrownBy(() -> restore(next, "exports", target, current.withTime(dayAfter)))
                        .hasMessageContaining("an earlier release has run");
                restoreAndAdopt(next, "files", target);
                String refusal = assertThatThrownBy(() -> restore(next, "exports", target, current))
                        .hasMessageContaining("an earlier release has run")
                        .actual()
                        .getMessage();

                Instant advised = Instant.parse(refusal.substring(refusal.lastIndexOf(' ') + 1));
                restore(next, "exports", target, current.withTime(advised));
                assertThat(next.cluster().bucket("exports").get("b")).hasSize(2);
            }

            try (KeplerNode empty = startUnready("empty", target, "offsite", List.of("files"))) {
                await().atMost(PATIENCE)
                        .until(() -> empty.health().reason().contains("since the backup last saved all of exports"));
            }
        }
    }

    private static BucketSettings withPolicy(BucketSettings settings, String effect) {
        return settings.withNote(S3Notes.POLICY, """
                {"Statement":[{"Effect":"%s","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::exports/*"}]}""".formatted(effect));
    }

    /** Loses a cluster in which a paused mirror has missed a new Deny and the end of a grant and of an expiry rule. */
    private ConfigBackup loseWithOutdatedClaim(KeplerTestCluster offsite, Target target) throws Exception {
        try (KeplerNode lost = start("lost", target, "offsite")) {
            BucketSettings open = withPolicy(BucketSettings.DEFAULTS, "Allow")
                    .withExpiry("", Duration.ofDays(1))
                    .withExpiry(KEPT_RULE);
            lost.cluster().createBucket("exports", open);
            lost.cluster().bucket("exports").put("a", new byte[1]);
            awaitCopy(offsite, "copy", ".kepler/buckets/exports/a");
            awaitMirrors(lost);
            lost.cluster().admin().mirrors().pause("exports", "offsite");
            lost.cluster()
                    .changeBucket("exports", now -> withPolicy(now, "Deny").withExpiryRules(List.of(KEPT_RULE)));
            Bucket copies = offsite.cluster().bucket("copy");
            await().atMost(PATIENCE).until(() -> new String(copies.get(SiteKeys.CATALOG), UTF_8).contains("Deny"));
            return ConfigBackup.of(lost.cluster());
        }
    }

    private static void assertHasLatestSettings(KeplerNode node) throws IOException {
        BucketSettings settings = node.cluster().bucketInfo("exports").settings();
        assertThat(settings.notes().get(S3Notes.POLICY)).contains("Deny").doesNotContain("Allow");
        assertThat(settings.expiry()).containsExactly(KEPT_RULE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoreHasTheSettingsThatOnlyTheCatalogHasGot(boolean hasNamesakes) throws Exception {
        try (KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1)) {
            Target target = targetWith(offsite, "copy").withBucket("copy");
            loseWithOutdatedClaim(offsite, target);

            try (KeplerNode next = start("next", target, KeplerOptions.NO_BACKUP)) {
                if (hasNamesakes) {
                    restoreAndAdopt(next, "files", target);
                    replaceDateOfEntries(offsite);
                }
                restoreAndAdopt(next, "exports", target);

                assertHasLatestSettings(next);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLaterExportEndsTheExpiryRulesOfItsBackup(boolean hasApplicationStarted) throws Exception {
        try (KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1)) {
            Target target = targetWith(offsite, "copy").withBucket("copy");
            ConfigBackup export = loseWithOutdatedClaim(offsite, target);
            replaceDateOfEntries(offsite);

            try (KeplerNode next = start("next", target, KeplerOptions.NO_BACKUP)) {
                if (hasApplicationStarted) {
                    next.cluster().createBucket("exports", BucketSettings.DEFAULTS.withExpiry(KEPT_RULE));
                }
                export.apply(
                        next.cluster(), ConfigBackup.ApplyOptions.defaults().withRestore(name -> target), line -> {});

                assertThat(next.cluster().bucket("exports").exists("a")).isTrue();
                assertHasLatestSettings(next);
            }
        }
    }

    /** Lets the catalog list namesakes of its buckets, so that it says nothing about the lost ones. */
    private static void replaceDateOfEntries(KeplerTestCluster offsite) throws IOException {
        Bucket copies = offsite.cluster().bucket("copy");
        String catalog = new String(copies.get(SiteKeys.CATALOG), UTF_8);
        copies.put(
                SiteKeys.CATALOG,
                catalog.replaceAll("\"createdAt\":\"[^\"]*\"", "\"createdAt\":\"" + Instant.now() + "\"")
                        .getBytes(UTF_8));
    }

    private static void restoreAndAdopt(KeplerNode node, String bucket, Target target) throws IOException {
        restore(node, bucket, target, MirrorCopy.RestoreOptions.defaults());
        try (MirrorCopy copy = MirrorCopy.open(node.cluster(), bucket, target)) {
            copy.adopt(false, finding -> {});
        }
    }

    @Test
    void commandsFindTheFolderOfABucketAndAdoptNoOtherCopies() throws Exception {
        try (KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1)) {
            Target target = targetWith(offsite, "files", "photos");
            ConfigBackup export;
            try (KeplerNode former = start("former", target, KeplerOptions.NO_BACKUP)) {
                former.cluster().createBucket("photos").put("a", new byte[1]);
                former.cluster().admin().mirrors().add("photos", "offsite", MirrorOptions.defaults());
                awaitCopy(offsite, "photos", "a");
                awaitMirrors(former, 1);
                export = ConfigBackup.of(former.cluster());
            }

            try (KeplerNode node = start("next", target, "offsite")) {
                node.cluster().createBucket("exports").put("b", new byte[2]);
                restore(node, "photos", target, MirrorCopy.RestoreOptions.defaults());
                awaitCopy(offsite, "files", ".kepler/buckets/exports/b");
                awaitCopy(offsite, "files", ".kepler/buckets/photos/a");

                try (MirrorCopy exports = MirrorCopy.open(node.cluster(), "exports", target);
                        MirrorCopy either = MirrorCopy.open(node.cluster(), "photos", target);
                        MirrorCopy earlier = MirrorCopy.open(node.cluster(), "photos", target.withBucket("photos"))) {
                    assertThat(exports.verify(true, finding -> {}).count(MirrorCopy.Outcome.EQUAL))
                            .isOne();
                    assertThatThrownBy(() -> either.adopt(false, finding -> {})).hasMessageContaining("two backups");
                    assertThat(((InnerCopy) exports).hasCatalog()).isTrue();
                    assertThat(((InnerCopy) earlier).hasCatalog()).isFalse();
                    assertThat(((InnerCopy) earlier).isSuperseded()).isTrue();
                    assertThatThrownBy(() -> earlier.adopt(true, finding -> {})).hasMessageContaining("need not be");
                }
                assertThat(export.apply(
                                node.cluster(),
                                ConfigBackup.ApplyOptions.defaults().withRestore(name -> target.withBucket("photos")),
                                step -> {}))
                        .anyMatch(step -> step.action() == ConfigBackup.Action.KEEP
                                && step.toString().contains("these copies are not adopted"))
                        .noneMatch(step -> step.action() == ConfigBackup.Action.FAIL);
            }
        }
    }

    @Test
    void aDrillReadsItsOwnBucketAndATimeBringsADeletedBucketBack() throws Exception {
        try (KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1)) {
            Target target = targetWith(offsite, "copy").withBucket("copy");
            try (KeplerNode node = start("production", target, "offsite");
                    KeplerNode spare = start("spare", target, KeplerOptions.NO_BACKUP)) {
                Bucket exports = node.cluster().createBucket("exports");
                exports.put("b", new byte[2]);
                awaitCopy(offsite, "copy", ".kepler/buckets/exports/b");
                awaitMirrors(node);
                MirrorCopy.RestoreOptions all = MirrorCopy.RestoreOptions.defaults();

                restore(spare, "exports-drill", target, all);
                assertThat(spare.cluster().bucket("exports-drill").get("b")).hasSize(2);
                try (InnerCopy copy =
                        ((InnerCopy) MirrorCopy.open(spare.cluster(), "any", target)).ofOriginal("exports")) {
                    assertThat(copy.restoreWithAdvice(all, finding -> {}).original())
                            .isEqualTo("exports");
                }
                try (InnerCopy copy =
                        ((InnerCopy) MirrorCopy.open(spare.cluster(), "none", target)).ofOriginal("typo")) {
                    assertThatThrownBy(() -> copy.restore(all, finding -> {}))
                            .hasMessageContaining("has no backup of typo");
                }

                node.cluster().admin().mirrors().pause("exports", "offsite");
                exports.delete("b");
                node.cluster().deleteBucket("exports");
                await().atMost(PATIENCE)
                        .until(() -> node.cluster().admin().mirrors().list().size() == 1);

                Matcher advice = Pattern.compile("--to (\\S+) brings back 1 file")
                        .matcher(restore(node, "exports", target, all));
                assertThat(advice.find()).isTrue();
                restore(node, "exports", target, all.withTime(Instant.parse(advice.group(1))));
                assertThat(exports.get("b")).hasSize(2);
            }
        }
    }

    @Test
    void theFilesOfADeletedBucketKeepItsDenialInANamesake() throws Exception {
        String policy = """
                {"Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::exports/hr/*"}]}""";
        try (KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1)) {
            Target target = targetWith(offsite, "copy").withBucket("copy");
            try (KeplerNode node = start("production", target, "offsite")) {
                node.cluster().createBucket("exports", BucketSettings.DEFAULTS.withNote(S3Notes.POLICY, policy));
                Bucket exports = node.cluster().bucket("exports");
                exports.put("hr/pay", new byte[2]);
                awaitCopy(offsite, "copy", ".kepler/buckets/exports/hr/pay");
                awaitMirrors(node);
                Instant then = Instant.now().plusSeconds(1);
                await().until(() -> Instant.now().isAfter(then.plusSeconds(1)));
                exports.delete("hr/pay");
                node.cluster().deleteBucket("exports");
                node.cluster().createBucket("exports").put("new", new byte[1]);
                awaitCopy(offsite, "copy", ".kepler/buckets/exports/new");
                MirrorCopy.RestoreOptions past =
                        MirrorCopy.RestoreOptions.defaults().withTime(then);

                assertThatThrownBy(() -> restore(node, "exports", target, past)).hasMessageContaining("Deny of reads");
                restore(node, "exports", target, past.withApplySettings(true));

                assertThat(exports.get("hr/pay")).hasSize(2);
                assertThat(node.cluster()
                                .bucketInfo("exports")
                                .settings()
                                .notes()
                                .get(S3Notes.POLICY))
                        .contains("exports/hr/*");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyRootLeadsToTheCatalog(boolean beganWithoutOne) throws Exception {
        try (KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1)) {
            Target target = targetWith(offsite, "files", "docs");
            try (KeplerNode first = start("first", target, "offsite", List.of("files", "docs"))) {
                first.cluster().bucket("files").put("a", new byte[1]);
                first.cluster().bucket("docs").put("b", new byte[2]);
                awaitCopy(offsite, "files", "a");
                awaitCopy(offsite, "docs", "b");
                awaitMirrors(first);
            }

            if (beganWithoutOne) {
                offsite.cluster().bucket("files").delete(".kepler/cluster");
                offsite.cluster().bucket("docs").delete(".kepler/cluster");
                try (KeplerNode adopter = start("adopter", target, "offsite", List.of("files", "docs"))) {
                    awaitCopy(offsite, "docs", ".kepler/cluster");
                    awaitMirrors(adopter);
                }
            }

            try (KeplerNode second = start("second", target, "offsite", List.of("docs"))) {
                assertThat(second.cluster().bucket("files").get("a")).hasSize(1);
                restore(second, "docs-drill", target.withBucket("files"), MirrorCopy.RestoreOptions.defaults());
                assertThat(second.cluster().bucket("docs-drill").get("b")).hasSize(2);
            }
        }
    }

    /** Returns the warnings of a restore that must be clean. */
    private static String restore(KeplerNode node, String bucket, Target target, MirrorCopy.RestoreOptions options)
            throws IOException {
        List<String> warnings = new ArrayList<>();
        List<MirrorCopy.Finding> findings = new ArrayList<>();
        try (InnerCopy copy = (InnerCopy) MirrorCopy.open(node.cluster(), bucket, target)) {
            MirrorCopy.Report report = copy.restoreWithAdvice(options, findings::add, warnings::add)
                    .report();
            assertThat(report.isClean()).as("%s", findings).isTrue();
        }
        return warnings.toString();
    }

    private static Target targetWith(KeplerTestCluster offsite, String... buckets) throws IOException {
        for (String bucket : buckets) {
            offsite.cluster()
                    .createBucket(bucket, BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
        }
        return Target.s3(
                "offsite",
                offsite.s3().endpoint().toString(),
                offsite.s3().keyId(),
                offsite.s3().secret());
    }

    private static void awaitCopy(KeplerTestCluster offsite, String bucket, String key) {
        await().atMost(PATIENCE).until(() -> offsite.cluster().bucket(bucket).exists(key));
    }

    private static void awaitMirrors(KeplerNode node) {
        awaitMirrors(node, 2);
    }

    private static void awaitMirrors(KeplerNode node, int count) {
        await().atMost(PATIENCE)
                .until(() -> node.cluster().admin().mirrors().list().stream()
                                .filter(mirror -> mirror.lag().isPresent())
                                .count()
                        == count);
    }

    private KeplerNode start(String name, Target target, String backup) throws Exception {
        return start(name, target, backup, List.of("files"));
    }

    private KeplerNode start(String name, Target target, String backup, List<String> buckets) throws Exception {
        KeplerNode node = startUnready(name, target, backup, buckets);
        assertThat(node.awaitReady(PATIENCE)).as(node.health().reason()).isTrue();
        return node;
    }

    private KeplerNode startUnready(String name, Target target, String backup, List<String> buckets) throws Exception {
        return KeplerNode.start(KeplerOptions.builder()
                .dataDirectory(directory.resolve(name))
                .gossipPort(0)
                .transferPort(0)
                .clusterSecret("5b1d0c9e7f3a48b6a2c4d8e0f1739a6b5c7d2e90")
                .buckets(buckets)
                .targets(List.of(target))
                .backup(backup)
                .build());
    }
}
