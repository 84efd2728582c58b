package io.keplerfs.sim.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.ExpiredHistory;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Quota;
import io.keplerfs.backup.mirror.LastReleaseClaim;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.VersionList;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.folder.FileResult;
import io.keplerfs.folder.FolderException;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.PastFolder;
import io.keplerfs.inner.TrashBucket;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.sim.platform.InstanceBackup.Settings;
import io.keplerfs.sim.platform.PlatformPlan.Step;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.sim.whole.World;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Proves that a backup covers its whole cluster, and that no second cluster takes it over. */
@Tag("long")
@Tag("busy")
class BackupCatalogTest {
    private static final String REPORTS = SiteKeys.BUCKETS + "reports/";
    private static final UploadPath UPLOADS = new UploadPath(World.BUCKET, "");

    private static PlatformPlan temporary(Step... steps) {
        PlatformPlan plan = new PlatformPlan(1, steps);
        plan.statesDisks = true;
        plan.hasBackup = true;
        return plan;
    }

    private static PlatformPlan lasting() {
        PlatformPlan plan = temporary();
        plan.keepsDisks = true;
        return plan;
    }

    private static Instance any(PlatformRun run) {
        return run.platform.wanted().get(0);
    }

    private static <T> T atTarget(PlatformRun run, AtTarget<T> call) {
        return run.offsite().ask(target -> call.on(target.bucket(World.BUCKET)));
    }

    private interface AtTarget<T> {
        T on(Bucket copies) throws IOException;
    }

    private static void addReportsAndAKey(PlatformRun run) {
        new CatalogScenes(run).ask(cluster -> {
            cluster.createBucket("reports").put("old", new byte[3]);
            cluster.admin().quotas().set("reports", Quota.NONE.withFiles(50));
            return cluster.admin()
                    .accessKeys()
                    .importKey("reporter", "made-up-secret-of-the-reporter", AccessKeyOptions.unchanged());
        });
        run.world.pass(CatalogScenes.SAVED_WITHIN);
    }

    /** Stops all instances, and starts an empty one in the changed world. It must wait, and fetch no file. */
    private static String reasonToWaitAfter(PlatformRun run, Runnable change) {
        BackupScenes scenes = new BackupScenes(run);
        scenes.stopAll(run.platform.wanted());
        change.run();
        int requests = run.offsite().requests.size();
        Instance empty = scenes.startEmpty(3).get(0);
        run.world.pass(Duration.ofSeconds(40));

        assertThat(run.platform.wanted()).noneMatch(Instance::isReady);
        assertThat(run.offsite().requests.stream().skip(requests))
                .noneMatch(request -> request.isWrite() || request.fetchesFile());
        return empty.askForHealth().reason();
    }

    @ParameterizedTest
    @EnumSource(names = {"CHANGED_BUCKETS", "STAGING_WHILE_DOWN", "RESTORED_DATABASE"})
    void temporaryDisksNeedNoCommand(Scene scene) {
        PlatformRun.check(temporary(Step.of(scene, 1)));
    }

    @Test
    void bucketsQuotasMirrorOptionsAndKeysOutlastARotationOfTheSecretAndARestore() {
        PlatformRun.check(temporary(), run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            addReportsAndAKey(run);
            scenes.ask(cluster -> cluster.admin()
                    .mirrors()
                    .add("reports", "offsite", MirrorOptions.defaults().withDeletes(false)));
            for (Settings next : List.of(
                    Settings.PRODUCTION.withSecrets("production", "new"), Settings.PRODUCTION.withSecrets("new"))) {
                run.platform.backup = next;
                new Pipeline(run, Step.of(Scene.START_FIRST, 1)).play();
            }
            run.world.pass(CatalogScenes.SAVED_WITHIN);

            scenes.recreateAndCompare();

            assertThat(String.join("\n", scenes.ask(CatalogScenes::describe)))
                    .contains("reports/old 3", "deletes=false", "made-up-secret-of-the-reporter");
            assertThat(BackupCatalogTest.<byte[]>atTarget(run, copies -> copies.get(SiteKeys.CATALOG)))
                    .asString()
                    .doesNotContain("made-up-secret");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoredBucketKnowsWhichOfItsVersionsItHadLost(boolean endsRuleAfterRestore) {
        PlatformRun.check(temporary(), run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            Instant unversioned = scenes.ask(cluster ->
                    cluster.createBucket("reports").put("docs/a", new byte[1]).modifiedAt());
            run.world.pass(Duration.ofSeconds(1));
            FileInfo expired = scenes.ask(cluster -> {
                cluster.bucket("reports").delete("docs/a");
                cluster.changeBucket(
                        "reports",
                        settings -> settings.withVersioning(BucketSettings.Versioning.ON)
                                .withExpiry(ExpiryRule.oldVersions("logs/", Duration.ofMinutes(1))));
                return cluster.bucket("reports").put("logs/a", new byte[1]);
            });
            run.world.pass(Duration.ofSeconds(1));
            // The platform runs no rounds of expiry, so this does what a round would do.
            scenes.ask(cluster -> {
                Bucket reports = cluster.bucket("reports");
                Instant replaced = reports.put("logs/a", new byte[2]).modifiedAt();
                cluster.changeBucket("reports", new ExpiredHistory(Map.of("logs/", replaced), false, false)::addTo);
                return reports.versions().delete("logs/a", expired.version(), DeleteOptions.defaults());
            });
            Offsite.Call<?> endRule =
                    cluster -> cluster.changeBucket("reports", settings -> settings.withExpiryRules(List.of()));
            if (!endsRuleAfterRestore) {
                scenes.ask(endRule);
            }
            run.world.pass(CatalogScenes.SAVED_WITHIN);

            scenes.recreateAndCompare();
            scenes.ask(endRule);

            assertThat(failuresOfRestore(scenes, "docs/", unversioned)).containsExactly("*");
            assertThat(failuresOfRestore(scenes, "logs/", expired.modifiedAt()))
                    .containsExactlyInAnyOrderElementsOf(endsRuleAfterRestore ? List.of("a", "*") : List.of("a"));
        });
    }

    private static List<String> failuresOfRestore(CatalogScenes scenes, String folder, Instant time) {
        return scenes.ask(cluster -> {
            try {
                PastFolder.of(cluster, "reports", folder, time).restore(FolderOptions.defaults());
                return List.of();
            } catch (FolderException incomplete) {
                return incomplete.report().failures().stream()
                        .map(FileResult::name)
                        .toList();
            }
        });
    }

    /** The settings of a node ask this before they create their initial key. */
    @ParameterizedTest
    @ValueSource(strings = {SiteKeys.CATALOG, SiteKeys.CLAIM})
    void aRestoreHasTheLatestSettingsAlsoIfOneOfTheirTwoRecordsLacksThem(String outdated) {
        PlatformRun.check(temporary(), run -> {
            run.traffic.pause();
            CatalogScenes scenes = new CatalogScenes(run);
            scenes.ask(cluster -> cluster.changeBucket(World.BUCKET, now -> now.withNote("team", "first")));
            run.world.pass(CatalogScenes.SAVED_WITHIN);
            run.offsite().unwritable.add(outdated);
            scenes.ask(cluster -> cluster.changeBucket(World.BUCKET, now -> now.withNote("team", "second")));
            run.world.pass(Duration.ofSeconds(6));
            run.judge.beginOutage();
            run.platform.wanted().forEach(run.platform::loseMachine);
            run.traffic.excuseWritesSince(0);
            run.offsite().unwritable.clear();

            new BackupScenes(run).replaceCluster(3);

            assertThat(scenes.ask(cluster -> cluster.bucketInfo(World.BUCKET))
                            .settings()
                            .notes())
                    .containsEntry("team", "second");
        });
    }

    @Test
    void aRemovedKeyCountsAsRemovedAfterARestore() {
        PlatformRun.check(temporary(), run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            addReportsAndAKey(run);
            Instance old = run.platform.wanted().get(0);
            old.await(old.serve(cluster ->
                    cluster.admin().accessKeys().removeAsync("reporter").thenApply(removed -> true)));

            scenes.recreateAndCompare();

            Instance restored = run.platform.wanted().get(0);
            EmbeddedCluster embedded = (EmbeddedCluster) restored.cluster();
            assertThat(restored.await(embedded.wasKeyRemoved("reporter", Duration.ofSeconds(5))))
                    .isTrue();
        });
    }

    @Test
    void aNamesakeGetsNoFileOfADeletedBucket() {
        PlatformRun.check(lasting(), run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            addReportsAndAKey(run);
            scenes.ask(cluster -> {
                cluster.admin().mirrors().pause("reports", "offsite");
                CatalogScenes.delete(cluster, "reports");
                return cluster.createBucket("reports").put("new", new byte[1]);
            });
            run.world.pass(CatalogScenes.SAVED_WITHIN);

            assertThat(BackupCatalogTest.<List<Boolean>>atTarget(
                            run, copies -> List.of(copies.exists(REPORTS + "old"), copies.exists(REPORTS + "new"))))
                    .containsExactly(false, true);
            assertThat(any(run).askForHealth().reason()).doesNotContain("stopped");
        });
    }

    @Test
    void aBucketBelowTheRootGetsItsMirrorWhenTheLastReleaseHasGone() {
        PlatformPlan plan = temporary();
        plan.release = OldFormats.LAST_RELEASE;
        PlatformRun.check(plan, run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            addReportsAndAKey(run);
            plan.release = Release.THIS;
            Instance added = run.platform.start();
            run.world.pass(CatalogScenes.SAVED_WITHIN);

            assertThat(mirroredBuckets(run)).containsExactly(World.BUCKET);
            assertThat(added.isReady()).as(added::describe).isTrue();
            assertThat(added.askForHealth().reason()).contains("the buckets [reports] have no backup until");
            added.await(added.serve(cluster -> cluster.bucket("reports").putAsync("new", new byte[1])));

            run.platform.stop(added);
            run.world.pass(CatalogScenes.SAVED_WITHIN);
            new Pipeline(run, Step.of(Scene.START_FIRST, 1)).play();
            run.world.pass(CatalogScenes.SAVED_WITHIN);

            assertThat(hasCopy(run, "old") && hasCopy(run, "new")).isTrue();
            assertThat(any(run).askForHealth().reason()).doesNotContain("no backup");
            scenes.recreateAndCompare();
        });
    }

    private static List<String> mirroredBuckets(PlatformRun run) {
        return new CatalogScenes(run)
                .ask(cluster -> cluster.admin().mirrors().list().stream()
                        .map(FollowerStatus::bucket)
                        .toList());
    }

    private static boolean hasCopy(PlatformRun run, String report) {
        return atTarget(run, copies -> copies.exists(REPORTS + report));
    }

    @Test
    void aDeletedBucketLeavesNoCurrentCopyAndNoStatus() {
        PlatformRun.check(lasting(), run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            addReportsAndAKey(run);
            scenes.ask(cluster -> {
                cluster.admin().mirrors().pause("reports", "offsite");
                CatalogScenes.delete(cluster, "reports");
                return true;
            });
            run.world.pass(CatalogScenes.SAVED_WITHIN);

            assertThat(hasCopy(run, "old")).isFalse();
            assertThat(mirroredBuckets(run)).containsExactly(World.BUCKET);

            scenes.ask(cluster -> cluster.createBucket("reports").put("new", new byte[1]));
            run.world.pass(CatalogScenes.SAVED_WITHIN);
            assertThat(hasCopy(run, "new")).isTrue();
        });
    }

    @Test
    void theCopiesOfAMirrorWithoutDeletesOutlastItsBucketAndEachNamesake() {
        PlatformRun.check(lasting(), run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            addReportsAndAKey(run);
            scenes.ask(cluster -> cluster.admin()
                    .mirrors()
                    .add("reports", "offsite", MirrorOptions.defaults().withDeletes(false)));
            for (int namesake = 0; namesake < 2; namesake++) {
                run.world.pass(CatalogScenes.SAVED_WITHIN);
                scenes.ask(cluster -> {
                    CatalogScenes.delete(cluster, "reports");
                    return true;
                });
                run.world.pass(CatalogScenes.SAVED_WITHIN);
                scenes.ask(cluster -> cluster.createBucket("reports"));
                run.world.pass(CatalogScenes.SAVED_WITHIN);

                assertThat(hasCopy(run, "old")).isTrue();
                assertThat(any(run).askForHealth().reason()).contains("the mirror of reports to offsite is stopped");
            }
        });
    }

    @ParameterizedTest
    @CsvSource({
        ".kepler/cluster,               false, lacks their catalog",
        ".kepler/cluster,               true,  is damaged",
        ".kepler/buckets/reports/.kepler/claim, false, the catalog lists bucket reports"
    })
    void aRestoreWaitsForACatalogOrAClaimThatIsLostOrDamaged(String key, boolean isDamaged, String expected) {
        PlatformRun.check(temporary(), run -> {
            addReportsAndAKey(run);
            run.world.pass(Duration.ofSeconds(50));

            String reason = reasonToWaitAfter(
                    run,
                    () -> atTarget(run, copies -> {
                        if (isDamaged) {
                            copies.put(key, new byte[] {'{'});
                        } else {
                            copies.delete(key);
                        }
                        return true;
                    }));
            assertThat(reason).contains(expected);

            run.platform.wanted().forEach(run.platform::kill);
            atTarget(run, copies -> {
                FileVersion newest =
                        copies.versions().find(key, Optional.empty()).orElseThrow();
                return copies.versions().delete(key, newest.file().version(), DeleteOptions.defaults());
            });
            run.platform.database.age(Duration.ofHours(1));
            new BackupScenes(run).replaceCluster(3);
        });
    }

    /** The root of the target has what an earlier release writes. */
    @Test
    void aBackupWithoutACatalogRestoresAndIsNotSentAgain() {
        PlatformRun.check(temporary(), run -> {
            String old = run.traffic.putOne();
            BackupScenes scenes = new BackupScenes(run);
            scenes.stopAll(run.platform.wanted());
            atTarget(run, copies -> {
                copies.delete(SiteKeys.CATALOG);
                return true;
            });
            run.platform.database.follow("DELETE FROM kepler_seeds WHERE cluster_name = '(backups)'");
            int requests = run.offsite().requests.size();

            scenes.replaceCluster(3);
            scenes.recreate(run.platform.wanted());

            assertThat(run.offsite().requests.stream().skip(requests).filter(Offsite.Request::isWrite))
                    .anyMatch(request -> request.key().equals(SiteKeys.CATALOG))
                    .noneMatch(request -> request.key().equals(old));
        });
    }

    @Test
    void aCatalogFromBeforeTheLastReleaseRanAgainNeedsAnOperatorAndBringsNoKeyBack() {
        PlatformRun.check(temporary(), run -> {
            addReportsAndAKey(run);
            new CatalogScenes(run).ask(cluster -> {
                TrashBucket.prepare(cluster, new UploadPath(World.BUCKET, ""));
                return true;
            });
            run.world.pass(Duration.ofSeconds(30));
            BackupScenes backups = new BackupScenes(run);
            backups.stopAll(run.platform.wanted());
            run.offsite().ask(target -> {
                LastReleaseClaim.write(
                        target,
                        World.BUCKET,
                        Instant.ofEpochMilli(run.world.outside().wallMillis()));
                return true;
            });

            String reason = WholeRestoreTest.reasonOfEmptyInstances(run);
            assertThat(reason)
                    .contains("since the backup last saved all of kepler-trash." + World.BUCKET + ", reports.");
            run.platform.restoreWithout = List.of(WholeRestoreTest.tokenIn(reason));
            WholeRestoreTest.stopUnready(run);
            backups.replaceCluster(3);

            assertThat(String.join("\n", new CatalogScenes(run).ask(CatalogScenes::describe)))
                    .contains("reports/old", "set-by=the last release")
                    .doesNotContain("reporter");
        });
    }

    @Test
    void listsOfVersionsFromBeforeTheLastReleaseRanAgainNeedAnOperator() {
        PlatformRun.check(temporary(), run -> {
            new BackupScenes(run).stopAll(run.platform.wanted());
            run.offsite().ask(target -> {
                target.bucket(World.BUCKET).put(VersionList.LISTS + "any", new byte[1]);
                LastReleaseClaim.write(
                        target,
                        World.BUCKET,
                        Instant.ofEpochMilli(run.world.outside().wallMillis()));
                return true;
            });

            assertThat(WholeRestoreTest.reasonOfEmptyInstances(run))
                    .contains("last saved all of " + World.BUCKET + ".");

            run.offsite().ask(target -> target.bucket(World.BUCKET).delete(VersionList.LISTS + "any"));
            new BackupScenes(run).awaitRestore();
        });
    }

    @Test
    void noClusterIsFoundedBesideSilentInstancesThatHaveNoLease() {
        PlatformPlan plan = temporary();
        plan.statesExpectedNodes = true;
        PlatformRun.check(plan, run -> {
            addReportsAndAKey(run);
            run.traffic.pause();
            run.judge.beginOutage();
            run.platform.wanted().forEach(run.platform::loseMachine);
            run.offsite().ask(target -> {
                Bucket copies = target.bucket(World.BUCKET);
                for (FileInfo lease : copies.stream(SiteKeys.LEASES).toList()) {
                    copies.delete(lease.key());
                }
                return true;
            });
            BackupScenes backups = new BackupScenes(run);

            List<Instance> next = backups.startEmpty(3);
            run.world.pass(Duration.ofSeconds(25));

            assertThat(next).allMatch(instance -> instance.lastOwnership().isEmpty());
            backups.awaitRestore();
        });
    }

    /** Leaves a cluster as 0.1.0-M8 restores it: it has only the bucket at the root, and a trash of its own. */
    private static void restoreAsLastRelease(PlatformRun run) {
        CatalogScenes scenes = new CatalogScenes(run);
        scenes.ask(cluster -> trashOf(cluster).put("before", new byte[1]));
        addReportsAndAKey(run);
        BackupScenes backups = new BackupScenes(run);
        backups.stopAll(run.platform.wanted());
        run.platform.backup = new Settings(Optional.empty(), true, List.of("production"));
        run.platform.database.follow("DELETE FROM kepler_seeds WHERE cluster_name <> '(backups)'");
        backups.startEmpty(3);
        run.judge.require(
                () -> run.platform.wanted().stream().allMatch(Instance::isReady), Duration.ofMinutes(5), "no restore");
        scenes.ask(cluster -> {
            CatalogScenes.delete(cluster, "reports");
            CatalogScenes.delete(cluster, UPLOADS.trash());
            trashOf(cluster).put("after", new byte[1]);
            return any(run).backup().claimRoot();
        });
        run.traffic.resume();
    }

    private static Bucket trashOf(KeplerCluster cluster) throws IOException {
        TrashBucket.prepare(cluster, UPLOADS);
        return cluster.bucket(UPLOADS.trash());
    }

    private static void deployWithBackup(PlatformRun run) {
        run.platform.backup = Settings.PRODUCTION;
        new Pipeline(run, Step.of(Scene.START_FIRST, 1)).play();
        run.world.pass(CatalogScenes.SAVED_WITHIN);
    }

    @Test
    void theUpdateAfterARestoreByTheLastReleaseTakesTheCatalogAndKeepsOutdatedCopiesForAnOperator() {
        PlatformRun.check(temporary(), run -> {
            restoreAsLastRelease(run);

            deployWithBackup(run);

            assertThat(any(run).askForHealth().reason()).doesNotContain("stopped");
            BackupScenes backups = new BackupScenes(run);
            backups.stopAll(run.platform.wanted());
            String reason = WholeRestoreTest.reasonOfEmptyInstances(run);
            assertThat(reason).contains("since the backup last saved all of reports.");
            run.platform.restoreWithout = List.of(WholeRestoreTest.tokenIn(reason));
            WholeRestoreTest.stopUnready(run);
            backups.replaceCluster(3);
            assertThat(String.join("\n", new CatalogScenes(run).ask(CatalogScenes::describe)))
                    .contains("reports/old", UPLOADS.trash() + "/before", UPLOADS.trash() + "/after")
                    .doesNotContain("reporter");
        });
    }

    @Test
    void aDowngradeShowsInTheClaimUntilTheCatalogIsUpToDateAgain() {
        PlatformRun.check(lasting(), run -> {
            run.traffic.pause();
            List<Instance> disks = run.platform.wanted();
            new BackupScenes(run).stopAll(disks);
            byte[] catalog = atTarget(run, copies -> copies.get(SiteKeys.CATALOG));
            run.offsite().ask(target -> {
                LastReleaseClaim.write(
                        target,
                        World.BUCKET,
                        Instant.ofEpochMilli(run.world.outside().wallMillis()));
                return target.bucket(World.BUCKET).put(SiteKeys.CATALOG, new byte[1]);
            });

            disks.forEach(disk -> run.platform.start(disk, true));
            run.world.pass(Duration.ofMinutes(2));
            assertThat(hasClaimOfLastRelease(run)).isTrue();

            atTarget(run, copies -> copies.put(SiteKeys.CATALOG, catalog));
            run.world.pass(CatalogScenes.SAVED_WITHIN);
            assertThat(hasClaimOfLastRelease(run)).isFalse();
            run.traffic.resume();
        });
    }

    /** Until then, its mirrors would keep the sign of a downgrade in the claims that they take over from the last release. */
    @Test
    void aNodeThatJoinsSoonKnowsThatTheCatalogIsUpToDate() {
        PlatformRun.check(temporary(), run -> {
            for (int added = 0; added < 3; added++) {
                Instance joiner = run.platform.start();
                run.world.require(joiner::isReady, Duration.ofMinutes(2), "the instance does not get ready");
                run.world.pass(Duration.ofSeconds(6));

                assertThat(joiner.backup().keepsCatalog()).isTrue();
            }
        });
    }

    private static boolean hasClaimOfLastRelease(PlatformRun run) {
        return run.offsite().ask(target -> LastReleaseClaim.isAt(target, World.BUCKET));
    }

    @Test
    void aCloneOfTheLastReleaseThatHasRunBesideProductionGetsNoCatalog() {
        PlatformRun.check(temporary(), run -> {
            restoreAsLastRelease(run);
            run.traffic.pause();
            run.world.pass(Duration.ofMinutes(16));
            atTarget(run, copies -> {
                String lease = copies.listPage(ListOptions.prefix(SiteKeys.LEASES))
                        .files()
                        .get(0)
                        .key();
                return copies.put(lease, copies.get(lease));
            });
            byte[] catalog = atTarget(run, copies -> copies.get(SiteKeys.CATALOG));

            run.platform.backup = Settings.PRODUCTION;
            Instance updated = run.platform.start();
            run.world.pass(CatalogScenes.SAVED_WITHIN);

            assertThat(updated.askForHealth().reason()).contains("holds the backup of the cluster");
            assertThat(BackupCatalogTest.<byte[]>atTarget(run, copies -> copies.get(SiteKeys.CATALOG)))
                    .isEqualTo(catalog);
            run.platform.stop(updated);
            atTarget(
                    run,
                    copies -> copies.delete(copies.listPage(ListOptions.prefix(SiteKeys.LEASES))
                            .files()
                            .get(0)
                            .key()));
            run.world.pass(CatalogScenes.SAVED_WITHIN);
            deployWithBackup(run);
            run.traffic.resume();
        });
    }

    @Test
    void aNewDatabaseNeedsTheActionAdopt() {
        PlatformRun.check(temporary(), run -> {
            assertThat(reasonToWaitAfter(run, run.platform.database::empty))
                    .contains("does not know", "kepler.restore-from", "'adopt'");

            run.platform.wanted().get(1).orderAdoption();

            new BackupScenes(run).awaitRestore();
        });
    }

    /** An instance with the settings and a copy of the database of production cannot reach it, and is still there when it stops. */
    private static void outlastProduction(Duration beside, BiConsumer<PlatformRun, Instance> then) {
        PlatformRun.check(temporary(), run -> {
            run.traffic.pause();
            run.platform.backupOfStaging = run.platform.backup;
            try (SeedDatabase copy = run.platform.database.copy()) {
                Instance clone = run.platform.startStranger(copy);
                for (Instance other : run.platform.wanted()) {
                    run.world.network().cut(clone.machine(), other.machine());
                    run.world.network().cut(other.machine(), clone.machine());
                }
                run.world.pass(beside);
                assertThat(clone.askForHealth().reason()).contains("holds the lease");
                new BackupScenes(run).stopAll(run.platform.wanted());
                then.accept(run, clone);
                run.platform.kill(clone);
                run.world.pass(Duration.ofMinutes(1));
                new BackupScenes(run).replaceCluster(3);
            }
        });
    }

    @Test
    void aCloneThatHasWaitedBesideProductionTakesNoBackupWhenThatStops() {
        outlastProduction(Duration.ofMinutes(17), (run, clone) -> {
            run.world.pass(Duration.ofMinutes(4));

            assertThat(run.offsite().requests)
                    .noneMatch(request -> request.sender() == clone && (request.isWrite() || request.fetchesFile()));
            assertThat(clone.askForHealth().reason()).contains("kepler.restore-from", "'adopt'");
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 17})
    void aSuccessorThatCannotReachTheOldInstancesNeedsAnOrderOnlyAfterALongWait(int minutes) {
        outlastProduction(Duration.ofMinutes(minutes), (run, successor) -> {
            if (minutes > 15) {
                successor.orderAdoption();
            }

            assertThat(run.world.becomesTrue(successor::isReady, Duration.ofMinutes(5)))
                    .as(successor::describe)
                    .isTrue();
            run.platform.stop(successor);
            run.world.becomesTrue(() -> !successor.isUp(), Duration.ofMinutes(1));
        });
    }

    @Test
    void aRollbackToTheFormerTargetRestoresNoOutdatedBackup() {
        PlatformRun.check(temporary(), run -> {
            run.platform.backup = new Settings(Optional.of(Offsite.OTHER_BUCKET), false, List.of("production"));
            new Pipeline(run, Step.of(Scene.START_FIRST, 1)).play();
            run.world.pass(Duration.ofSeconds(50));
            Settings newer = run.platform.backup;

            assertThat(reasonToWaitAfter(run, () -> run.platform.backup = Settings.PRODUCTION))
                    .contains("another backup than the one that was last written with this database");

            run.platform.wanted().forEach(run.platform::kill);
            run.platform.backup = newer;
            new BackupScenes(run).replaceCluster(3);
        });
    }

    @Test
    void aRestoredDatabaseRaisesNoAlarm() {
        PlatformRun.check(temporary(), run -> {
            run.world.pass(Duration.ofSeconds(35));
            try (SeedDatabase dump = run.platform.database.copy()) {
                new BackupScenes(run).recreate(run.platform.wanted());
                new BackupScenes(run).recreate(run.platform.wanted());
                run.platform.database.restore(dump, Duration.ofHours(1));
            }
            for (int look = 0; look < 8; look++) {
                run.world.pass(Duration.ofSeconds(5));
                assertThat(any(run).askForHealth().reason()).doesNotContain("remembers");
            }
        });
    }

    @Test
    void stagingWithLastingDisksGetsAllBucketsButNoKeyAndNeedsNoStatement() {
        PlatformRun.check(lasting(), run -> {
            addReportsAndAKey(run);
            run.judge.law = Law.OWN_BACKUP;
            run.platform.backupOfStaging = new Settings(Optional.empty(), true, List.of("staging"));
            try (SeedDatabase copy = run.platform.database.copy()) {
                copy.follow("DELETE FROM kepler_seeds WHERE cluster_name = 'shop'");
                Instance staging = run.platform.startStranger(copy);
                assertThat(run.world.becomesTrue(staging::isReady, Duration.ofMinutes(2)))
                        .as(staging::describe)
                        .isTrue();

                byte[] report = staging.await(
                        staging.serve(cluster -> cluster.bucket("reports").getAsync("old")));
                List<AccessKeys.Created> keys = staging.await(
                        staging.serve(cluster -> cluster.admin().accessKeys().exportAsync()));
                assertThat(report).hasSize(3);
                assertThat(keys).isEmpty();
                run.platform.kill(staging);
            }
        });
    }
}
