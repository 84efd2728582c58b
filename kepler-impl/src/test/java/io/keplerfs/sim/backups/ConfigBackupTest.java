package io.keplerfs.sim.backups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.mock;

import com.google.common.util.concurrent.MoreExecutors;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.LostHistory;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.BackupProgress;
import io.keplerfs.admin.ConfigBackup.Action;
import io.keplerfs.admin.ConfigBackup.ApplyOptions;
import io.keplerfs.admin.ConfigBackup.Difference;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import io.keplerfs.backup.config.ClusterConfig;
import io.keplerfs.backup.config.SavedConfig;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.mirror.ManualMirror;
import io.keplerfs.backup.recovery.RecoveryMarks;
import io.keplerfs.backup.restore.MirrorPromotion;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.rules.ObjectOwnership;
import io.keplerfs.base.rules.PublicAccessBlock;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.inner.Remark;
import io.keplerfs.restore.InnerConfig;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.plans.SeedRuns;
import io.keplerfs.sim.whole.World;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.Target;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Loses a cluster in virtual time, and brings it back from its configuration and its mirror. */
@Tag("long")
class ConfigBackupTest {
    private static final Target OFFSITE = Target.kepler("offsite", "http://offsite.invalid", "", "");
    private static final ApplyOptions PLAIN = ApplyOptions.defaults();
    private static final ApplyOptions RESTORE = PLAIN.withRestore(name -> OFFSITE);
    private static final List<String> FILES = List.of("a", "b", "c/d");

    /** Each attempt loses its connection a few calls later than the one before, before or after a call has taken effect. */
    @Test
    @Tag("seeds")
    void interruptedAppliesBringEverythingBackAndARepetitionChangesNothing() {
        Seeds.each(
                Seeds.count(5),
                seed -> tell(seed, story -> {
                    SavedConfig saved = story.export(story.old);
                    if (story.world.random.nextBoolean()) {
                        story.fresh.createBucket("photos");
                        story.fresh.createBucket("plain");
                    }
                    int attempts = 0;
                    for (int calls = 1;
                            !story.appliesWithin(saved, calls);
                            calls += 1 + story.world.random.nextInt(4)) {
                        assertThat(++attempts).isLessThan(300);
                    }
                    assertThat(attempts).isPositive();
                    story.assertHas(saved);
                    story.fresh.bucket("photos").delete("a");
                    assertThat(story.apply(saved, RESTORE)).isEmpty();
                    assertThat(story.apply(saved, PLAIN)).isEmpty();
                    assertThat(story.fresh.bucket("photos").find("a")).isEmpty();
                }));
    }

    @Test
    void aDryRunChangesNothingAndPredictsTheApply() {
        tell(1, story -> {
            SavedConfig saved = story.export(story.old);
            List<Difference> planned = saved.compare(story.fresh, RESTORE);
            assertThat(story.fresh.buckets()).isEmpty();
            assertThat(story.fresh.admin().accessKeys().list()).isEmpty();
            assertThat(story.apply(saved, RESTORE)).isEqualTo(planned).allMatch(one -> one.action() == Action.ADD);
            assertThat(planned.toString()).doesNotContain("the-secret");
        });
    }

    @Test
    void aMirroredBucketWaitsForItsFiles() {
        tell(2, story -> {
            SavedConfig saved = story.export(story.old);
            assertThat(subjects(story.apply(saved, PLAIN), Action.WAIT))
                    .containsExactly("bucket photos", "access key key-2", "access key key-1", "access key key-0");
            assertThat(story.fresh.admin().accessKeys().list()).isEmpty();
            assertThat(story.copy(story.fresh)
                            .restore(MirrorCopy.RestoreOptions.defaults(), any -> {})
                            .isClean())
                    .isTrue();
            story.apply(saved, PLAIN);
            story.assertHas(saved);
        });
    }

    @Test
    void anIncompleteRestoreIsNeverAdopted() {
        tell(3, story -> {
            story.offsite.bucket("photos").delete("b");
            SavedConfig saved = story.export(story.old);
            assertThat(subjects(story.apply(saved, RESTORE), Action.FAIL))
                    .containsExactly("file photos/b", "files of photos");
            assertThat(story.fresh.admin().accessKeys().list()).isEmpty();
            assertThat(story.copy(story.fresh).owner().orElseThrow().createdAt())
                    .isEqualTo(story.old.bucketInfo("photos").createdAt());
            story.copy(story.fresh).adopt(true, any -> {});
            assertThat(subjects(story.apply(saved, RESTORE), Action.ADD)).contains("mirror of photos to offsite");
            assertThat(story.fresh.admin().accessKeys().list()).hasSize(3);
        });
    }

    @Test
    void aPolicyThatWasRemovedAfterTheExportStaysAway() {
        tell(4, story -> {
            story.old.changeBucket("photos", settings -> settings.withNote(S3Notes.POLICY, policy("Allow", "photos")));
            SavedConfig saved = story.export(story.old);
            story.old.changeBucket("photos", settings -> settings.withoutNote(S3Notes.POLICY));
            story.mirror.send(FILES);
            assertThat(subjects(story.apply(saved, RESTORE), Action.KEEP)).containsExactly("policy of photos");
            assertThat(story.fresh.bucketInfo("photos").settings().notes()).doesNotContainKey(S3Notes.POLICY);
        });
    }

    @Test
    void aBucketInUseOnlyGainsProtection() {
        tell(5, story -> {
            BucketSettings strict = new BucketSettings(
                            Versioning.ON, true, Map.of(S3Notes.POLICY, policy("Deny", "used")))
                    .withEncryption();
            story.old.createBucket(
                    "used",
                    strict.withExpiry("", Duration.ofDays(1))
                            .withNote(S3Notes.ACL, "READ:*all")
                            .withNote("team", "old"));
            story.old.createBucket("versions", BucketSettings.DEFAULTS.withVersioning(Versioning.SUSPENDED));
            story.fresh.createBucket("versions", BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
            story.fresh.createBucket("used", BucketSettings.DEFAULTS.withNote("team", "new"));
            story.fresh.bucket("used").put("private", new byte[1]);
            assertThat(subjects(story.apply(story.export(story.old), RESTORE), Action.KEEP))
                    .containsExactly("ACL of used", "expiry of used", "note team of used", "versioning of versions");
            assertThat(story.fresh.bucketInfo("used").settings().withoutNote(LostHistory.NOTE))
                    .isEqualTo(strict.withNote("team", "new"));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void laterDecisionsStay(boolean atTheOldSite) {
        tell(6, story -> {
            SavedConfig saved = story.export(story.old);
            KeplerCluster cluster = atTheOldSite ? story.old : story.fresh;
            saved.apply(cluster, RESTORE, any -> {});
            cluster.admin().accessKeys().remove("key-0");
            cluster.admin()
                    .accessKeys()
                    .change("key-1", AccessKeyOptions.unchanged().withRights(Rights.NONE));
            cluster.admin().quotas().set("photos", Quota.NONE.withFiles(9));
            cluster.changeBucket("photos", settings -> FollowRule.removeFrom(settings, "offsite"));
            cluster.deleteBucket("plain");
            assertThat(saved.apply(cluster, RESTORE, any -> {}))
                    .hasSize(6)
                    .anyMatch(one -> one.detail().contains("no mirror that runs"))
                    .allMatch(one -> one.action() == Action.KEEP);
            assertThat(subjects(saved.apply(cluster, PLAIN.withBringBack(true), any -> {}), Action.ADD))
                    .containsExactly("mirror of photos to offsite", "bucket plain", "access key key-0");
            assertThat(FollowRule.in(cluster.bucketInfo("photos").settings(), "offsite")
                            .orElseThrow()
                            .paused())
                    .isTrue();
        });
    }

    @Test
    void aTargetThatNoNodeHasCostsOnlyItsWebhook() {
        tell(7, story -> {
            story.fresh.bucket(SystemBucket.NAME).delete(SystemBucket.lease("hook"));
            SavedConfig saved = story.export(story.old);
            assertThat(saved.compare(story.fresh, RESTORE))
                    .noneMatch(Difference::needsALook)
                    .anyMatch(one -> one.detail().contains("no node has the target 'hook'"));
            assertThat(subjects(story.apply(saved, RESTORE), Action.FAIL)).containsExactly("webhook of photos to hook");
            assertThat(saved.compare(story.fresh, RESTORE))
                    .as("the dry run on a node that lacks only the target")
                    .noneMatch(Difference::needsALook)
                    .anyMatch(one -> one.detail().contains("no node has the target 'hook'"));
            Story.giveTargets(story.fresh);
            assertThat(story.apply(saved, RESTORE)).hasSize(1);
            story.assertHas(saved);
        });
    }

    @Test
    void anApplySaysOnceThatTheCopiesDoNotTellTheirHolds() {
        tell(8, Optional.of(BucketSettings.DEFAULTS.withVersioning(Versioning.ON)), story -> {
            story.old.changeBucket("photos", BucketSettings::withHolds);
            story.mirror.send(List.of());
            SavedConfig saved = story.export(story.old);
            assertThat(subjects(saved.compare(story.fresh, RESTORE), Action.KEEP))
                    .contains("hold of files in photos");
            assertThat(subjects(story.apply(saved, RESTORE), Action.WAIT)).containsExactly("hold of files in photos");
            story.assertHas(saved);
            assertThat(story.apply(saved, RESTORE)).isEmpty();
        });
    }

    @Test
    void noFileIsRestoredIntoABucketThatLacksItsProtection() {
        tell(8, story -> {
            story.old.changeBucket("photos", settings -> settings.withNote(S3Notes.POLICY, policy("Deny", "photos")));
            story.mirror.send(FILES);
            SavedConfig saved = story.export(story.old);
            story.fresh.createBucket("photos").put("early", new byte[1]);
            assertThat(subjects(story.apply(saved, RESTORE), Action.WAIT)).contains("bucket photos");
            assertThat(story.fresh.bucket("photos").find("a")).isEmpty();
            assertThat(story.fresh.admin().accessKeys().list()).isEmpty();

            story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults().withApplySettings(true), any -> {});
            assertThat(story.apply(saved, RESTORE)).noneMatch(Difference::needsALook);
            story.assertHas(saved);
        });
    }

    @Test
    void aBucketInUseGetsTheDenialsOfAPolicyThatAlsoAllows() {
        tell(9, story -> {
            String denial = policy("Deny", "used");
            String both = denial.replace("[", "[" + policy("Allow", "used").replaceAll(".*\\[|].*", "") + ",");
            story.old.createBucket("used", BucketSettings.DEFAULTS.withNote(S3Notes.POLICY, both));
            story.fresh.createBucket("used").put("early", new byte[1]);
            SavedConfig saved = story.export(story.old);
            assertThat(subjects(story.apply(saved, RESTORE), Action.KEEP)).containsExactly("policy of used");
            assertThat(story.fresh.bucketInfo("used").settings().notes()).containsEntry(S3Notes.POLICY, denial);
            assertThat(subjects(story.apply(saved, RESTORE), Action.ADD)).isEmpty();
        });
    }

    @Test
    void aKeyThatTheOtherSiteHasRevokedIsNamed() {
        tell(10, story -> {
            story.old
                    .admin()
                    .accessKeys()
                    .change("key-0", AccessKeyOptions.unchanged().withDisabled(false));
            story.apply(story.export(story.old), RESTORE);
            story.old.admin().accessKeys().remove("key-0");
            assertThat(subjects(story.apply(story.export(story.old), PLAIN), Action.KEEP))
                    .containsExactly("access key key-0");
        });
    }

    @Test
    void eachPromotionBringsTheWebhooksAndAPausedMirrorButNoRemovedKey() {
        tell(11, story -> {
            KeplerCluster second = story.offsite;
            Story.giveTargets(second);
            SavedConfig saved = story.export(story.old);
            for (int round = 0; round < 2; round++) {
                new MirrorPromotion(second, "photos", story.clusters, story.link()::newWorkers, any -> {}).run(true);
                assertThat(subjects(saved.apply(second, PLAIN.withoutFiles(), any -> {}), Action.ADD))
                        .contains("mirror of photos to offsite", "webhook of photos to hook");
                assertThat(FollowRule.in(second.bucketInfo("photos").settings(), "offsite"))
                        .map(FollowRule::paused)
                        .contains(true);
                assertThat(second.admin().accessKeys().list()).hasSize(3 - round);

                second.admin().accessKeys().remove("key-" + round);
                second.admin().quotas().set("photos", Quota.NONE);
                second.changeBucket(
                        "photos", now -> FollowRule.removeFrom(FollowRule.removeFrom(now, "hook"), "offsite"));
                story.copy(story.old).adopt(true, any -> {});
                story.clusters.pause(Duration.ofSeconds(1));
            }
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFileThatWasWrittenBeforeTheRestoreWaitsForADecision(boolean takesTheBackup) {
        tell(12, story -> {
            SavedConfig saved = story.export(story.old);
            story.clusters.pause(Duration.ofMinutes(5));
            story.fresh.createBucket(
                    "photos",
                    RestorePlan.portable(story.old.bucketInfo("photos").settings()));
            story.fresh.bucket("photos").append("a", new byte[2]);
            assertThat(subjects(story.apply(saved, RESTORE), Action.WAIT))
                    .contains("file photos/a", "access key key-0");
            assertThat(story.copy(story.fresh).owner().orElseThrow().createdAt())
                    .isEqualTo(story.old.bucketInfo("photos").createdAt());
            if (takesTheBackup) {
                story.copy(story.fresh)
                        .restore(
                                MirrorCopy.RestoreOptions.defaults()
                                        .withKey("a")
                                        .withOverwrite(true),
                                any -> {});
            } else {
                story.copy(story.fresh).adopt(true, any -> {});
            }
            assertThat(story.apply(saved, RESTORE)).noneMatch(Difference::needsALook);
            assertThat(story.fresh.bucket("photos").get("a")).hasSize(takesTheBackup ? 1 : 2);
        });
    }

    @Test
    void theKeysWaitForABucketThatGotNoFile() {
        tell(13, story -> {
            for (String key : FILES) {
                story.offsite.bucket("photos").delete(key);
            }
            story.apply(story.export(story.old), RESTORE);
            assertThat(story.fresh.admin().accessKeys().list()).isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void furtherFilesAtASecondTargetStopOnlyAMirrorThatWouldDeleteThem(boolean deletes) {
        tell(14, story -> {
            story.offsite.createBucket("archive");
            KeplerSite archive = new KeplerSite(story.offsite, "archive");
            new SiteCopy(story.old, "photos", archive, story.link()).adopt(true, any -> {});
            story.offsite.bucket("archive").put("deleted", new byte[1]);
            story.old.changeBucket(
                    "photos",
                    FollowRule.mirror("second", 1, MirrorOptions.defaults().withDeletes(deletes))::addTo);
            SystemBucket.create(story.fresh).put(SystemBucket.lease("second"), new byte[0]);
            SavedConfig saved = new SavedConfig(
                    story.export(story.old).config(),
                    (into, bucket, target) -> target.name().equals("second")
                            ? new SiteCopy(into, bucket, archive, story.link())
                            : story.copy(into),
                    story.clusters,
                    new Random(1));
            List<Difference> done = story.apply(
                    saved, PLAIN.withRestore(name -> Target.kepler(name, "http://offsite.invalid", "", "")));
            assertThat(subjects(done, deletes ? Action.FAIL : Action.ADD)).contains("claim of photos at second");
            assertThat(subjects(done, Action.KEEP)).hasSize(deletes ? 0 : 1);
            List<Difference> again = saved.compare(
                    story.fresh, PLAIN.withRestore(name -> Target.kepler(name, "http://offsite.invalid", "", "")));
            assertThat(subjects(again, Action.FAIL)).isEqualTo(subjects(done, Action.FAIL));
        });
    }

    @Test
    void aQuotaThatOldCopiesFillWaitsAfterAPromotion() {
        tell(15, story -> {
            Story.giveTargets(story.offsite);
            story.old.admin().quotas().set("photos", Quota.NONE.withFiles(FILES.size() + 1));
            new MirrorPromotion(story.offsite, "photos", story.clusters, story.link()::newWorkers, any -> {})
                    .run(false);
            assertThat(subjects(
                            story.export(story.old).apply(story.offsite, PLAIN.withoutFiles(), any -> {}), Action.WAIT))
                    .containsExactly("quota of photos");
            assertThat(story.offsite.admin().quotas().usage("photos").quota()).isEqualTo(Quota.NONE);
        });
    }

    @Test
    void onceABucketIsMadeAnewAtTheOldSiteItIsRestored() {
        tell(17, story -> {
            SavedConfig saved = story.export(story.old);
            story.fresh.createBucket("photos");
            ClusterConfig own = new ClusterConfig(
                    story.export(story.fresh).config().clusterId(),
                    saved.config().createdAt(),
                    saved.config().buckets(),
                    List.of());
            story.apply(
                    new SavedConfig(own, (into, bucket, target) -> story.copy(into), story.clusters, new Random(1)),
                    RESTORE.withBringBack(true));
            assertThat(story.fresh.bucket("photos").find("a")).isPresent();
        });
    }

    @Test
    void onceClientsHaveComeARepetitionWritesNoFile() {
        tell(16, story -> {
            SavedConfig saved = story.export(story.old);
            story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults(), any -> {});
            story.apply(saved, PLAIN);
            story.clusters.pause(Duration.ofMinutes(5));
            story.fresh.bucket("photos").delete("a");
            story.fresh.bucket("photos").put("c/d", new byte[9]);

            List<Difference> again = story.apply(saved, RESTORE);
            assertThat(story.fresh.bucket("photos").find("a")).isEmpty();
            assertThat(subjects(again, Action.WAIT))
                    .containsExactlyInAnyOrder("file photos/a", "file photos/c/d", "bucket photos");
            assertThat(again.toString()).doesNotContain("--overwrite", "it was not restored");
            story.copy(story.fresh).adopt(true, any -> {});
            assertThat(story.apply(saved, RESTORE)).noneMatch(Difference::needsALook);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoreToAnEarlierTimeStaysUntilTheOperatorDecides(boolean keepsIt) {
        tell(18, story -> {
            MirrorCopy.RestoreOptions latest = MirrorCopy.RestoreOptions.defaults();
            MirrorCopy.RestoreOptions earlier = story.writeLater("a");
            SavedConfig saved = story.export(story.old);
            story.copy(story.fresh).restore(earlier, any -> {});

            assertThat(subjects(story.apply(saved, RESTORE), Action.WAIT)).contains("bucket photos");
            assertThat(story.fresh.bucket("photos").get("a")).asString(UTF_8).isEqualTo("a");
            assertThat(story.fresh.admin().accessKeys().list()).isEmpty();

            if (keepsIt) {
                story.copy(story.fresh).adopt(false, any -> {});
            } else {
                story.copy(story.fresh).restore(latest, any -> {});
            }
            assertThat(story.apply(saved, RESTORE)).noneMatch(Difference::needsALook);
            assertThat(story.fresh.bucket("photos").get("a")).asString(UTF_8).isEqualTo(keepsIt ? "a" : "later");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"further", "a"})
    void aCopyWithoutProofFillsNoGapAfterARestoreToAnEarlierTime(String key) {
        tell(19, story -> {
            story.clusters.pause(Duration.ofSeconds(10));
            MirrorCopy.RestoreOptions earlier =
                    MirrorCopy.RestoreOptions.defaults().withTime(story.clusters.wall());
            story.clusters.pause(Duration.ofSeconds(10));
            SavedConfig saved = story.export(story.old);
            story.copy(story.fresh).restore(earlier, any -> {});
            story.offsite.bucket("photos").put(key, "foreign".getBytes(UTF_8));

            List<Difference> steps = story.apply(saved, RESTORE);

            assertThat(story.fresh.bucket("photos").find("further")).isEmpty();
            assertThat(story.fresh.bucket("photos").get("a")).asString(UTF_8).isEqualTo("a");
            assertThat(subjects(steps, Action.WAIT)).contains("bucket photos", "file photos/" + key);
        });
    }

    @Test
    void aCopyThatCannotBeComparedDoesNotUndoARestoreToAnEarlierTime() {
        tell(20, story -> {
            MirrorCopy.RestoreOptions earlier = story.writeLater("a");
            story.copy(story.fresh).restore(earlier, any -> {});
            Site real = new KeplerSite(story.offsite, "photos");
            Site site = mock(Site.class, delegatesTo(real));
            doThrow(new ForbiddenException("not now"))
                    .doAnswer(delegatesTo(real))
                    .when(site)
                    .stat(eq("a"), any());
            SavedConfig saved = new SavedConfig(
                    story.export(story.old).config(),
                    (into, bucket, target) -> new SiteCopy(into, bucket, site, story.link()),
                    story.clusters,
                    new Random(1));

            assertThat(subjects(story.apply(saved, RESTORE), Action.WAIT)).contains("bucket photos");
            assertThat(story.fresh.bucket("photos").get("a")).asString(UTF_8).isEqualTo("a");
        });
    }

    @Test
    void theAdviceAfterAPartialRestoreToAnEarlierTimeKeepsAllFilesOfThatTime() {
        tell(21, story -> {
            MirrorCopy.RestoreOptions earlier = story.writeLater("further");
            SavedConfig saved = story.export(story.old);
            story.copy(story.fresh).restore(earlier.withPrefix("c/"), any -> {});

            assertThat(story.apply(saved, RESTORE).toString())
                    .containsSubsequence(
                            "every folder that you need, with the same --to",
                            "mirror adopt photos offsite",
                            "later copies",
                            "--force");
            story.copy(story.fresh).restore(earlier, any -> {});
            story.copy(story.fresh).adopt(true, any -> {});

            assertThat(story.apply(saved, RESTORE)).noneMatch(Difference::needsALook);
            for (String key : FILES) {
                assertThat(story.fresh.bucket("photos").get(key))
                        .asString(UTF_8)
                        .isEqualTo(key);
            }
            assertThat(story.fresh.bucket("photos").find("further")).isEmpty();
        });
    }

    @Test
    void aLaterExportClosesTheRestoredBucket() {
        tell(22, story -> {
            story.old.changeBucket("photos", settings -> settings.withNote(S3Notes.POLICY, policy("Allow", "photos")));
            story.mirror.send(FILES);
            story.clusters.pause(Duration.ofSeconds(1));
            story.old.changeBucket("photos", settings -> settings.withoutNote(S3Notes.POLICY));
            SavedConfig saved = story.export(story.old);
            assertThat(subjects(story.apply(saved, RESTORE), Action.KEEP)).containsExactly("policy of photos");
            story.assertHas(saved);
        });
    }

    @Test
    void aDryRunFindsThatTheKeyFileIsMissing() {
        tell(23, story -> {
            story.old.admin().quotas().set("photos", Quota.NONE);
            for (int i = 0; i < 40; i++) {
                story.old.bucket("photos").put("plain" + i, new byte[1]);
                story.mirror.send(List.of("plain" + i));
            }
            story.old.changeBucket("photos", BucketSettings::withEncryption);
            story.writeLater("z");
            KeplerCluster keyless = story.clusters.connect(story.clusters.newCluster(1, false));
            assertThat(subjects(story.export(story.old).compare(keyless, RESTORE), Action.FAIL))
                    .containsExactly("file photos/z", "files of photos");
            assertThat(keyless.buckets()).isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void aBucketStaysClosedAndRestoringIfAnyFileHasFailed(int encrypted) {
        tell(23, story -> {
            story.old.admin().quotas().set("photos", Quota.NONE);
            BucketSettings unencrypted = story.old.bucketInfo("photos").settings();
            story.old.changeBucket("photos", BucketSettings::withEncryption);
            for (int i = 0; i < encrypted; i++) {
                story.writeLater("z" + i);
            }
            story.old.changeBucket("photos", any -> unencrypted);
            story.writeLater("a");
            KeplerCluster keyless = story.clusters.connect(story.clusters.newCluster(1, false));
            SavedConfig saved = story.export(story.old);
            saved.apply(keyless, RESTORE, any -> {});

            assertThat(keyless.admin().accessKeys().list()).isEmpty();
            assertThat(subjects(saved.apply(keyless, RESTORE, any -> {}), Action.FAIL))
                    .contains("file photos/z0");
        });
    }

    @Test
    void aClusterThatHasGoneBackIsOnlyCompared() {
        tell(24, story -> {
            story.writeLater("a");
            story.old.bucket("photos").put("deleted", new byte[1]);
            story.writeLater("b");
            story.forgetWhatWasSent();
            List<Difference> steps = story.export(story.old).apply(story.old, RESTORE, any -> {});
            assertThat(story.copy(story.old).summary().orElseThrow().isCurrent())
                    .isFalse();
            assertThat(subjects(steps, Action.WAIT)).containsExactly("bucket photos");
            assertThat(subjects(steps, Action.KEEP)).containsExactly("file photos/deleted");
        });
    }

    @Test
    void anEarlyFileThatIsMovedAwayMakesRoomForItsCopy() {
        tell(12, story -> {
            SavedConfig saved = story.export(story.old);
            story.clusters.pause(Duration.ofMinutes(5));
            story.fresh.createBucket(
                    "photos",
                    RestorePlan.portable(story.old.bucketInfo("photos").settings()));
            story.fresh.bucket("photos").put("a", new byte[2]);
            assertThat(subjects(story.apply(saved, RESTORE), Action.WAIT)).contains("file photos/a");
            story.fresh.bucket("photos").move("a", "early");
            assertThat(subjects(story.apply(saved, RESTORE), Action.WAIT)).contains("file photos/a");
            story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults().withKey("a"), any -> {});
            assertThat(story.apply(saved, RESTORE)).noneMatch(Difference::needsALook);
            story.assertHas(saved);
        });
    }

    @Test
    void aLaterExportTightensProtectionsAndKeepsCommonGrants() {
        tell(25, story -> {
            String grant = policy("Allow", "photos");
            String both = grant.replace("[", "[" + policy("Deny", "photos/c").replaceAll(".*\\[|].*", "") + ",");
            story.old.changeBucket(
                    "photos",
                    now -> now.withNote(S3Notes.POLICY, grant)
                            .withNote(
                                    S3Notes.BLOCK,
                                    new PublicAccessBlock(true, false, false, false)
                                            .toXml()
                                            .toString())
                            .withNote(
                                    S3Notes.OWNERSHIP,
                                    ObjectOwnership.OBJECT_WRITER.toXml().toString()));
            story.mirror.send(FILES);
            story.clusters.pause(Duration.ofSeconds(1));
            story.old.changeBucket(
                    "photos",
                    now -> now.withNote(S3Notes.POLICY, both)
                            .withNote(
                                    S3Notes.BLOCK,
                                    new PublicAccessBlock(true, true, false, false)
                                            .toXml()
                                            .toString())
                            .withNote(
                                    S3Notes.OWNERSHIP,
                                    ObjectOwnership.BUCKET_OWNER_ENFORCED
                                            .toXml()
                                            .toString()));
            SavedConfig saved = story.export(story.old);
            assertThat(story.apply(saved, RESTORE)).noneMatch(Difference::needsALook);
            story.assertHas(saved);
        });
    }

    @Test
    void aBucketThatAnApplicationHasSetUpGetsItsFilesAndOnlyTheAdoptionWaits() {
        tell(26, story -> {
            story.fresh.createBucket(
                    "photos",
                    RestorePlan.portable(story.old.bucketInfo("photos").settings()));
            story.old.changeBucket("photos", now -> now.withNote("s3.cors", "<CORSConfiguration/>"));
            story.mirror.send(FILES);
            SavedConfig saved = story.export(story.old);
            assertThat(subjects(saved.compare(story.fresh, RESTORE), Action.WAIT))
                    .containsExactly("bucket photos");
            assertThat(subjects(story.apply(saved, RESTORE), Action.WAIT)).containsExactly("bucket photos");
            assertThat(story.fresh.bucket("photos").exists("a")).isTrue();
            assertThat(story.fresh.admin().accessKeys().list()).hasSize(3);
            assertThat(story.copy(story.old).summary().orElseThrow().isCurrent())
                    .isTrue();
        });
    }

    @Test
    void theKeysWaitForAnIncompleteRestoreThatHasLeftNoMark() {
        tell(27, story -> {
            story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults(), any -> {});
            story.fresh.bucket("photos").delete("a");
            for (String mark : RecoveryMarks.keysBelow(story.fresh, "applied/")) {
                story.fresh.bucket(SystemBucket.NAME).delete(mark);
            }
            assertThat(subjects(story.apply(story.export(story.old), RESTORE), Action.WAIT))
                    .contains("file photos/a", "access key key-0");
        });
    }

    @Test
    void anUndoneDeleteDoesNotLetAnAdoptionEraseASetting() {
        tell(28, story -> {
            MirrorCopy.RestoreOptions earlier = story.writeLater("b");
            story.old.bucket("photos").delete("a");
            story.copy(story.old).restore(earlier.withKey("a"), any -> {});
            story.old.changeBucket("photos", now -> now.withoutNote("not in listings"));
            story.forgetWhatWasSent();
            assertThatThrownBy(() -> story.copy(story.old).adopt(false, any -> {}))
                    .hasMessageContaining("not in listings");
        });
    }

    @Test
    void aRestoreThatFollowsAFailedOneUndoesADeleteOnlyIfItNamesTheFile() {
        tell(29, story -> {
            story.offsite.bucket("photos").delete("b");
            MirrorCopy unversioned = story.copy(story.fresh).withSettings(BucketSettings.DEFAULTS);
            unversioned.restore(MirrorCopy.RestoreOptions.defaults(), any -> {});
            story.fresh.bucket("photos").delete("a");
            List<MirrorCopy.Finding> findings = new ArrayList<>();
            unversioned.restore(MirrorCopy.RestoreOptions.defaults(), findings::add);
            assertThat(story.fresh.bucket("photos").exists("a")).isFalse();
            assertThat(findings)
                    .filteredOn(one -> one.outcome() == MirrorCopy.Outcome.KEPT)
                    .extracting(MirrorCopy.Finding::key)
                    .containsExactly("a");

            unversioned.restore(MirrorCopy.RestoreOptions.defaults().withKey("a"), findings::add);
            assertThat(story.fresh.bucket("photos").exists("a")).isTrue();
            assertThat(findings)
                    .filteredOn(one -> Remark.UNDONE_DELETE.isIn(one.detail()))
                    .extracting(MirrorCopy.Finding::key)
                    .containsExactly("a");
        });
    }

    @Test
    void aRestoreThatFollowsACompleteOneUndoesNoDelete() {
        tell(27, story -> {
            story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults(), any -> {});
            story.fresh.bucket("photos").delete("a");

            story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults(), any -> {});

            assertThat(story.fresh.bucket("photos").exists("a")).isFalse();
        });
    }

    @Test
    void aSecondRestoreUndoesNoDeleteIfTheBackupHasLostItsClaim() {
        tell(27, story -> {
            story.offsite.bucket("photos").delete(SiteKeys.CLAIM);
            story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults(), any -> {});
            Bucket photos = story.fresh.bucket("photos");
            assertThat(photos.exists("a")).isTrue();
            photos.delete("a");

            story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults(), any -> {});
            assertThat(photos.exists("a")).isFalse();

            story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults().withKey("a"), any -> {});
            assertThat(photos.exists("a")).isTrue();
        });
    }

    @Test
    void aSecondRestoreKnowsTheRemovalOfAllVersions() {
        tell(27, Optional.of(BucketSettings.DEFAULTS.withVersioning(Versioning.ON)), story -> {
            story.offsite.bucket("photos").delete("b");
            story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults(), any -> {});
            Bucket photos = story.fresh.bucket("photos");
            photos.versions().delete("a", photos.find("a").orElseThrow().version(), DeleteOptions.defaults());

            story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults(), any -> {});
            assertThat(photos.exists("a")).isFalse();

            List<MirrorCopy.Finding> findings = new ArrayList<>();
            story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults().withKey("a"), findings::add);
            assertThat(photos.exists("a")).isTrue();
            assertThat(findings).anyMatch(one -> Remark.UNDONE_DELETE.isIn(one.detail()));
        });
    }

    @Test
    void aRebuiltMarkerHidesNoLaterCopy() {
        BucketSettings versioned = BucketSettings.DEFAULTS.withVersioning(Versioning.ON);
        tell(27, Optional.of(versioned), story -> {
            story.fresh.createBucket("photos", versioned);
            Bucket rebuilt = story.fresh.bucket("photos");
            rebuilt.put("other", new byte[1]);
            rebuilt.put("a", new byte[1]);
            VersionId ofLongAgo = VersionId.notBefore(1_000, 1);
            rebuilt.delete("a", DeleteOptions.defaults().withVersion(ofLongAgo));

            story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults(), any -> {});

            assertThat(rebuilt.exists("a")).isTrue();
        });
    }

    @Test
    void aRepeatedApplyCountsItsFilesAndNamesOnlyTheOneThatAClientHasDeleted() {
        tell(35, Optional.of(BucketSettings.DEFAULTS), story -> {
            assertThatThrownBy(() -> story.copy(story.fresh).restore(MirrorCopy.RestoreOptions.defaults(), first -> {
                        throw new IllegalStateException("killed");
                    }))
                    .hasMessage("killed");
            story.fresh.bucket("photos").delete("a");
            List<Difference> lines = new ArrayList<>();

            InnerConfig.Applied applied = story.export(story.old).run(story.fresh, RESTORE, false, lines::add);

            assertThat(story.fresh.bucket("photos").exists("a")).isFalse();
            assertThat(applied.files().orElseThrow().counts())
                    .isEqualTo(Map.of(MirrorCopy.Outcome.RESTORED, 2L, MirrorCopy.Outcome.KEPT, 1L));
            lines.removeAll(applied.ofSettings());
            assertThat(lines).extracting(Difference::subject).containsExactly("file photos/a");
        });
    }

    @Test
    void anApplyTellsTheProgressOfItsRestoreAndOfItsAdoption() {
        tell(36, story -> {
            List<BackupProgress> heard = new ArrayList<>();
            story.apply(story.export(story.old), PLAIN.withProgress(heard::add).withRestore(name -> OFFSITE));
            assertThat(heard)
                    .map(BackupProgress::toString)
                    .containsSubsequence(
                            "restore of photos: 0 of 3 files",
                            "restore of photos: 1 of 3 files",
                            "restore of photos: 3 of 3 files",
                            "comparison of photos: 0 of 3 files",
                            "comparison of photos: 3 of 3 files");
        });
    }

    @Test
    void anEmptiedBucketHoldsNoApplyUpAndGetsTheTimeOfItsFiles() {
        tell(37, story -> {
            story.clusters.pause(Duration.ofSeconds(1));
            for (String key : FILES) {
                story.old.bucket("photos").delete(key);
            }
            story.mirror.send(FILES);
            SavedConfig saved = story.export(story.old);
            assertThat(story.apply(saved, RESTORE))
                    .noneMatch(Difference::needsALook)
                    .anyMatch(one -> one.detail().matches(".*--to \\S+ brings back 3 files.*"));
        });
    }

    @Test
    void aRestoredBucketWhoseMirrorIsPausedGetsAWarning() {
        tell(30, story -> {
            story.old.changeBucket(
                    "photos",
                    now -> FollowRule.in(now, "offsite").orElseThrow().pause().addTo(now));
            assertThat(story.apply(story.export(story.old), RESTORE).toString())
                    .containsOnlyOnce("no mirror that runs");
        });
    }

    /** The mirror hears of the policy before it hears of the first delete. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFileThatWasDeletedWhilePrivateDoesNotReturnUnderALaterPolicy(boolean restarts) {
        tell(31, story -> {
            story.old.admin().quotas().set("photos", Quota.NONE);
            story.old.changeBucket("photos", now -> now.withoutNote(S3Notes.POLICY));
            ManualMirror archive = story.mirrorWithoutDeletes();
            archive.send(FILES);
            story.old.bucket("photos").delete("a");
            story.old.changeBucket("photos", now -> now.withNote(S3Notes.POLICY, policy("Allow", "photos")));
            archive = restarts ? story.mirrorWithoutDeletes() : archive;
            archive.send(FILES);
            story.old.bucket("photos").delete("b");
            archive.send(List.of("b"));

            MirrorCopy.RestoreOptions latest = MirrorCopy.RestoreOptions.defaults();
            for (KeplerCluster into : List.of(story.fresh, story.old)) {
                assertThat(story.copy(into).restore(latest, any -> {}).count(Outcome.FAILED))
                        .isOne();
                assertThat(into.bucket("photos").exists("a")).isFalse();
                assertThat(into.bucket("photos").exists("b")).isTrue();
                story.copy(into).restore(latest.withApplySettings(true), any -> {});
                assertThat(into.bucket("photos").exists("a")).isTrue();
            }
            List<String> named = new ArrayList<>();
            MirrorPromotion promotion = new MirrorPromotion(
                    story.offsite, "photos", story.clusters, story.link()::newWorkers, one -> named.add(one.key()));
            assertThatThrownBy(() -> promotion.run(false))
                    .hasMessageContainingAll("was not promoted", "--force would publish them");
            assertThat(named).containsExactly("a");
        });
    }

    @Test
    void anApplyWarnsThatGrantsCoverTheDeletedFilesOfAnArchive() {
        tell(34, story -> {
            story.old.admin().quotas().set("photos", Quota.NONE);
            story.old.changeBucket("photos", now -> now.withNote(S3Notes.POLICY, policy("Allow", "photos")));
            story.mirrorWithoutDeletes().send(FILES);
            assertThat(story.apply(story.export(story.old), RESTORE).toString())
                    .containsOnlyOnce("the backup keeps deleted files");
        });
    }

    @Test
    void theListenerOfAnAdoptionHearsOfNoHarmlessDifference() {
        tell(32, story -> {
            story.copy(story.fresh).restore(story.writeLater("a").withApplySettings(true), any -> {});
            List<MirrorCopy.Finding> heard = new ArrayList<>();
            story.copy(story.fresh).adopt(false, heard::add);
            assertThat(heard).isEmpty();
        });
    }

    @Test
    void aRestoreNamesTheRestoredFileThatItReplaces() {
        tell(34, story -> {
            MirrorCopy.RestoreOptions one = MirrorCopy.RestoreOptions.defaults().withKey("a");
            story.copy(story.fresh).restore(one, any -> {});
            story.writeLater("a");
            List<MirrorCopy.Finding> findings = new ArrayList<>();
            story.copy(story.fresh).restore(one, findings::add);
            assertThat(findings).singleElement().matches(MirrorCopy.Finding::hasRemark);
        });
    }

    @Test
    void theMarkOfARemovedKeyShowsInNoListing() {
        tell(33, story -> {
            KeplerCluster plain = story.clusters.connect(story.clusters.newCluster(1, false));
            plain.admin().accessKeys().importKey("gone", "the-secret-of-the-key", AccessKeyOptions.named("app"));
            plain.admin().accessKeys().remove("gone");
            assertThat(RecoveryMarks.keysBelow(plain, "applied/")).hasSize(1);
            assertThat(plain.buckets()).isEmpty();
            assertThat(plain.admin().quotas().usagePage(ListOptions.prefix("")).buckets())
                    .isEmpty();
            assertThat(plain.admin().mirrors().list()).isEmpty();
            assertThat(story.export(plain).buckets()).isEmpty();
        });
    }

    private static String policy(String effect, String bucket) {
        return "{\"Version\":\"2012-10-17\",\"Statement\":[{\"Effect\":\"" + effect
                + "\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\",\"Resource\":\"arn:aws:s3:::" + bucket
                + "/*\"}]}";
    }

    private static List<String> subjects(List<Difference> all, Action action) {
        return all.stream()
                .filter(one -> one.action() == action)
                .map(Difference::subject)
                .toList();
    }

    private interface Script {
        void run(Story story) throws IOException;
    }

    private static void tell(long seed, Script script) {
        tell(seed, Optional.empty(), script);
    }

    /** @param ofPhotos replaces the drawn settings of the mirrored bucket */
    private static void tell(long seed, Optional<BucketSettings> ofPhotos, Script script) {
        World world = new World(seed);
        SeedRuns.quietly(() -> {
            try (world.threads) {
                CompletableFuture<Boolean> told = world.threads.start(world.outside(), () -> {
                    try (BackupClusters clusters = new BackupClusters(world, Duration.ZERO)) {
                        script.run(new Story(world, clusters, ofPhotos));
                    }
                    return true;
                });
                world.loop.runUntil(told::isDone, Duration.ofHours(5));
                assertThat(told).isDone();
                told.join();
            }
        });
    }

    /** An old cluster with a drawn configuration, the target of its mirror, and an empty cluster. */
    private static final class Story {
        final World world;
        final BackupClusters clusters;
        final World oldNodes;
        final World freshNodes;
        final KeplerCluster old;
        final KeplerCluster offsite;
        final KeplerCluster fresh;
        final ManualMirror mirror;

        Story(World world, BackupClusters clusters, Optional<BucketSettings> ofPhotos) throws IOException {
            this.world = world;
            this.clusters = clusters;
            oldNodes = clusters.newCluster(1, true);
            old = clusters.connect(oldNodes);
            offsite = clusters.connect(clusters.newCluster(1, true));
            freshNodes = clusters.newCluster(1, true);
            fresh = clusters.connect(freshNodes);
            giveTargets(old);
            giveTargets(fresh);
            offsite.createBucket("photos", BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
            configure(ofPhotos);
            mirror = ManualMirror.start(
                    old,
                    "photos",
                    new KeplerSite(offsite, "photos"),
                    link(),
                    BackupClusters.keysOf(oldNodes.nodes.get(0)));
            mirror.send(FILES);
        }

        /** A lease proves that a node has the target. */
        static void giveTargets(KeplerCluster cluster) throws IOException {
            for (String target : List.of("offsite", "hook")) {
                SystemBucket.create(cluster).put(SystemBucket.lease(target), new byte[0]);
            }
        }

        private void configure(Optional<BucketSettings> ofPhotos) throws IOException {
            old.createBucket("plain", drawSettings("plain"));
            old.createBucket("photos", ofPhotos.orElseGet(() -> drawSettings("photos")));
            for (String key : FILES) {
                old.bucket("photos").put(key, key.getBytes(UTF_8));
            }
            // The bucket is above its quota, so the quota must come after the files.
            old.admin().quotas().set("photos", Quota.NONE.withFiles(1));
            old.admin()
                    .mirrors()
                    .add("photos", "offsite", MirrorOptions.defaults().withHistory(world.random.nextBoolean()));
            FollowRule hook = FollowRule.webhook(
                    "hook",
                    1,
                    "of the old cluster",
                    Map.of("0.events", "s3:ObjectCreated:*", "0.s3", "0 QueueConfiguration arn:aws:sqs:::hook"));
            old.changeBucket("photos", (world.random.nextBoolean() ? hook.pause() : hook)::addTo);
            for (int i = 2; i >= 0; i--) {
                clusters.pause(Duration.ofMillis(5));
                old.admin()
                        .accessKeys()
                        .importKey(
                                "key-" + i,
                                "the-secret-of-key-" + i,
                                AccessKeyOptions.named("number " + i)
                                        .withRights(Rights.NONE.with(
                                                List.of(Right.values()).get(world.random.nextInt(4)), "*"))
                                        .withDisabled(world.random.nextBoolean())
                                        .withExpiresAt(
                                                world.random.nextBoolean()
                                                        ? AccessKeyOptions.NEVER
                                                        : Instant.parse("2001-01-01T00:00:00Z"))
                                        .withUser(User.of("key-" + world.random.nextInt(3))));
            }
        }

        private BucketSettings drawSettings(String bucket) {
            Versioning versioning = List.of(Versioning.values()).get(world.random.nextInt(3));
            BucketSettings settings = new BucketSettings(
                    versioning,
                    versioning == Versioning.ON && world.random.nextBoolean(),
                    Map.of("not in listings", "x".repeat(3000)));
            settings = world.random.nextBoolean() ? settings.withEncryption() : settings;
            settings = world.random.nextBoolean() ? settings.withExpiry("tmp/", Duration.ofDays(1)) : settings;
            return world.random.nextBoolean() ? settings.withNote(S3Notes.POLICY, policy("Allow", bucket)) : settings;
        }

        private TargetLink link() {
            return new TargetLink(
                    OFFSITE,
                    clusters,
                    Thread::new,
                    count -> MoreExecutors.newDirectExecutorService(),
                    new Random(world.random.nextLong()));
        }

        /** Writes and mirrors a file. Returns the options that restore the state before it. */
        MirrorCopy.RestoreOptions writeLater(String key) throws IOException {
            clusters.pause(Duration.ofSeconds(10));
            Instant before = clusters.wall();
            clusters.pause(Duration.ofSeconds(10));
            old.admin().quotas().set("photos", Quota.NONE);
            old.bucket("photos").put(key, "later".getBytes(UTF_8));
            mirror.send(List.of(key));
            return MirrorCopy.RestoreOptions.defaults().withTime(before);
        }

        /** The old cluster then looks like one that was put back to a snapshot. */
        void forgetWhatWasSent() throws IOException {
            old.bucket(SystemBucket.NAME).delete("claims/offsite/photos");
        }

        ManualMirror mirrorWithoutDeletes() throws IOException {
            return ManualMirror.start(
                    old,
                    "photos",
                    new KeplerSite(offsite, "photos"),
                    link(),
                    BackupClusters.keysOf(oldNodes.nodes.get(0)),
                    MirrorOptions.defaults().withDeletes(false));
        }

        SiteCopy copy(KeplerCluster cluster) {
            return new SiteCopy(cluster, "photos", new KeplerSite(offsite, "photos"), link());
        }

        SavedConfig export(KeplerCluster cluster) throws IOException {
            return new SavedConfig(
                    ClusterConfig.of(cluster, clusters.wall()),
                    (into, bucket, target) -> copy(into),
                    clusters,
                    new Random(1));
        }

        List<Difference> apply(SavedConfig saved, ApplyOptions options) throws IOException {
            return saved.apply(fresh, options, any -> {});
        }

        boolean appliesWithin(SavedConfig saved, int calls) throws IOException {
            AtomicInteger left = new AtomicInteger(calls);
            KeplerCluster failing =
                    world.threads.blocking(freshNodes.nodes.get(0).cluster(), call -> {
                        if (left.decrementAndGet() >= 0) {
                            return call.call();
                        } else if (left.get() == -1 && world.random.nextBoolean()) {
                            CompletableFuture<?> unused = call.call();
                        }
                        return CompletableFuture.failedFuture(new UnavailableException("the connection is lost"));
                    });
            try {
                return saved.apply(failing, RESTORE, any -> {}).stream().noneMatch(Difference::needsALook);
            } catch (UnavailableException lost) {
                return false;
            }
        }

        void assertHas(SavedConfig saved) throws IOException {
            assertThat(export(fresh).config())
                    .usingRecursiveComparison()
                    .ignoringCollectionOrder()
                    .ignoringFieldsMatchingRegexes("clusterId", ".*createdAt")
                    .isEqualTo(saved.config());
            for (String bucket : List.of("photos", "plain")) {
                assertThat(RestorePlan.portable(fresh.bucketInfo(bucket).settings())
                                .withoutNote(LostHistory.NOTE))
                        .isEqualTo(RestorePlan.portable(old.bucketInfo(bucket).settings())
                                .withoutNote(LostHistory.NOTE));
            }
            for (String key : FILES) {
                assertThat(fresh.bucket("photos").get(key)).isEqualTo(key.getBytes(UTF_8));
            }
        }
    }
}
