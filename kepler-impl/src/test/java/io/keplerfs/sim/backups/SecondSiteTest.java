package io.keplerfs.sim.backups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import com.google.common.util.concurrent.MoreExecutors;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorCopy.RestoreOptions;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.mirror.ManualMirror;
import io.keplerfs.backup.restore.MirrorPromotion;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.base.encryption.CopyNotes;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.sim.plans.SeedRuns;
import io.keplerfs.sim.whole.World;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Mirrors drawn files to a second cluster in virtual time. It then restores selections from there, or promotes the copy. */
@Tag("long")
class SecondSiteTest {
    private static final String NAME = "photos";
    private static final List<String> KEYS = List.of("a", "a/", "a/b", "a/b/c", "ab", "d/e", ".kepler/own");
    private static final String DENIAL =
            "{\"Statement\":[{\"Effect\":\"Deny\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\",\"Resource\":\"arn:aws:s3:::photos/d/*\"}]}";

    private Random random;
    private BackupClusters clusters;
    private KeplerCluster first;
    private KeplerCluster second;
    private Site site;
    private TargetLink link;
    private ManualMirror mirror;
    private Story startMirror;

    private interface Story {
        void tell() throws IOException;
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, 10);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aSelectionChangesOnlyItsFilesAndItsDryRunPredictsThat(long seed) {
        simulate(seed, NAME, true, () -> {
            Map<String, String> earlier = files(first);
            RestoreOptions then =
                    RestoreOptions.defaults().withTime(clusters.wall()).withOverwrite(true);
            for (String path : KEYS) {
                change();
                boolean isKey = random.nextBoolean();
                RestoreOptions options = isKey ? then.withKey(path) : then.withPrefix(path);
                Map<String, String> selected =
                        Maps.filterKeys(earlier, key -> isKey ? key.equals(path) : key.startsWith(path));
                Map<String, String> expected = files(first);
                if (selected.isEmpty()) {
                    assertThatThrownBy(() -> restore(options)).isInstanceOf(NotFoundException.class);
                } else {
                    BucketState before = BucketState.of(first, NAME);
                    MirrorCopy.Report predicted = restore(options.withDryRun(true));
                    assertThat(BucketState.of(first, NAME).histories()).isEqualTo(before.histories());
                    assertThat(restore(options)).isEqualTo(predicted).matches(MirrorCopy.Report::isClean);
                }
                expected.putAll(selected);
                assertThat(files(first)).isEqualTo(expected);
            }
        });
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aPromotedBucketEqualsTheOriginalAlsoAfterAnInterruption(long seed) {
        simulate(seed, NAME, true, () -> {
            change();
            second.bucket(NAME).annotate("stays", Optional.empty(), CopyNotes::withInactiveAcl);
            if (seed % 3 == 0) {
                second.bucket(NAME).delete(SiteKeys.CLAIM);
            }
            if (seed % 2 == 0) {
                assertThatThrownBy(() -> promote(NAME, false, finding -> {
                            throw new IllegalStateException("killed");
                        }))
                        .hasMessageContaining("killed");
                assertThatThrownBy(() -> mirror.send(KEYS)).hasMessageContaining("holds the mirror of");
            }
            assertThat(promote(NAME, false, finding -> {}).isClean()).isTrue();
            Map<String, String> promoted = files(second);
            assertThat(promoted).isEqualTo(files(first));
            assertThat(RestorePlan.portable(second.bucketInfo(NAME).settings()).notes())
                    .isEqualTo(RestorePlan.portable(first.bucketInfo(NAME).settings())
                            .notes());
            assertThat(second.bucket(NAME).find("stays").orElseThrow().notes().pairs())
                    .doesNotContainKeys(CopyNotes.ORIGIN, S3Notes.ACL);

            assertThatThrownBy(this::change).hasMessageContaining(SiteKeys.CLAIM);
            second.changeBucket(NAME, now -> now.withoutNote(S3Notes.POLICY));
            promote(NAME, false, finding -> {});
            assertThat(second.bucketInfo(NAME).settings().notes()).doesNotContainKey(S3Notes.POLICY);
            assertThat(files(second)).isEqualTo(promoted);
            assertThat(second.bucket(NAME).put("new", new byte[1]).isEncrypted())
                    .isTrue();
        });
    }

    @Test
    void aBucketThatHasVersionsOnlyAsATargetKeepsItsRuleForThem() {
        simulate(1, NAME, true, () -> {
            ExpiryRule ofTarget = ExpiryRule.oldVersions("", Duration.ofDays(30));
            second.changeBucket(NAME, now -> now.withExpiry(ofTarget));
            assertThat(first.bucketInfo(NAME).settings().versioning()).isEqualTo(BucketSettings.Versioning.OFF);

            assertThat(promote(NAME, false, finding -> {}).isClean()).isTrue();

            assertThat(second.bucketInfo(NAME).settings().expiry()).contains(ofTarget);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLostCopyOrAMissingKeyStopsThePromotionBeforeAnyChange(boolean hasKeys) {
        simulate(1, NAME, hasKeys, () -> {
            if (hasKeys) {
                second.bucket(NAME).delete("stays");
            }
            BucketState before = BucketState.of(second, NAME);
            List<String> named = new ArrayList<>();
            assertThatThrownBy(() -> promote(NAME, false, finding -> named.add(finding.key())))
                    .isInstanceOf(PreconditionFailedException.class);
            assertThat(named).contains("stays");
            assertThat(BucketState.of(second, NAME)).isEqualTo(before);
            if (hasKeys) {
                promote(NAME, true, finding -> {});
                assertThat(second.bucket(NAME).find(SiteKeys.CLAIM)).isEmpty();
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"put", "append", "append to a plain copy"})
    void aCopyThatAClientHasChangedStopsThePromotionUntilItsVersionsAreRemoved(String call) {
        simulate(1, NAME, true, () -> {
            if (call.endsWith("plain copy")) {
                first.changeBucket(NAME, now -> now.withoutNote(S3Notes.ENCRYPTION));
                first.bucket(NAME).put("stays", new byte[1]);
                mirror.send(List.of("stays"));
            }
            Bucket copies = second.bucket(NAME);
            List<FileInfo> stray = new ArrayList<>();
            for (int i = 0; i < 2; i++) {
                stray.add(call.equals("put") ? copies.put("stays", new byte[9]) : copies.append("stays", new byte[9]));
            }
            List<MirrorCopy.Finding> findings = new ArrayList<>();
            assertThatThrownBy(() -> promote(NAME, false, findings::add))
                    .isInstanceOf(PreconditionFailedException.class);
            assertThat(findings).isNotEmpty().allMatch(one -> one.key().equals("stays"));

            for (FileInfo version : stray) {
                copies.versions().delete("stays", version.version(), DeleteOptions.defaults());
            }
            assertThat(promote(NAME, false, finding -> {}).isClean()).isTrue();
            assertThat(files(second)).isEqualTo(files(first));
        });
    }

    @Test
    void aPromotionNamesAFileThatAClientHasAddedAndGoesOn() {
        simulate(1, NAME, true, () -> {
            second.bucket(NAME).put("stray", new byte[1]);
            List<MirrorCopy.Finding> findings = new ArrayList<>();
            assertThat(promote(NAME, false, findings::add).isClean()).isTrue();
            assertThat(findings)
                    .filteredOn(MirrorCopy.Finding::hasRemark)
                    .extracting(MirrorCopy.Finding::key)
                    .containsExactly("stray");
        });
    }

    @Test
    void theOldMirrorAddsNoLoneFileToAPromotedBucket() {
        simulate(1, NAME, true, () -> {
            mirror.send(KEYS);
            promote(NAME, false, finding -> {});
            Map<String, String> promoted = files(second);
            first.bucket(NAME).put("late", new byte[1]);
            assertThatThrownBy(() -> mirror.send(List.of("late"))).hasMessageContaining(SiteKeys.CLAIM);
            assertThat(files(second)).isEqualTo(promoted);
        });
    }

    @Test
    void theOldMirrorLeavesAPromotedBucketAloneThatIsEmpty() {
        simulate(1, NAME, true, () -> {
            promote(NAME, false, finding -> {});
            for (String key : files(second).keySet()) {
                second.bucket(NAME).delete(key);
            }
            assertThatThrownBy(startMirror::tell).hasMessageContaining("was promoted");
            assertThat(files(second)).isEmpty();

            new SiteCopy(first, NAME, site, link).adopt(true, finding -> {});
            startMirror.tell();
            mirror.send(List.of("stays"));
            assertThat(second.bucket(NAME).find("stays")).isPresent();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPromotionBringsTheHoldsAndSaysIfACopyDoesNotTellItsOwn(boolean sendsAll) {
        simulate(1, NAME, true, () -> {
            Hold hold = new Hold(Hold.Mode.COMPLIANCE, clusters.wall().plus(Duration.ofDays(1)), true);
            first.changeBucket(
                    NAME,
                    now -> now.withVersioning(BucketSettings.Versioning.ON).withHolds());
            change();
            List<String> held = List.of("a", ".kepler/own");
            for (String key : held) {
                first.bucket(NAME).put(key, new byte[1], PutOptions.defaults().withNotes(Notes.NONE.withHold(hold)));
            }
            mirror.send(held);
            mirror.send(sendsAll ? List.of("stays") : List.of());

            assertThat(promote(NAME, false, finding -> {}).differingSettings().keySet())
                    .isEqualTo(sendsAll ? Set.of() : Set.of("hold of files"));
            for (String key : held) {
                assertThat(second.bucket(NAME).find(key).orElseThrow().notes().hold())
                        .isEqualTo(hold);
            }
        });
    }

    @Test
    void aBucketWithAnotherNameGoesOnIgnoringTheGrantsThatThePolicyDenied() {
        simulate(1, "copy", true, () -> {
            assertThat(promote("copy", false, finding -> {}).differingSettings())
                    .containsKey("policy");
            assertThat(BucketRules.of(second.bucketInfo("copy").settings())
                            .ownership()
                            .aclsCount())
                    .isFalse();
            second.createBucket("other");
            assertThatThrownBy(() -> promote("other", true, finding -> {}))
                    .hasMessageContaining("no mirror has written");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLiveBucketThatBecomesATargetGrantsNothing(boolean isFirst) {
        simulate(1, NAME, true, () -> {
            promote(NAME, false, finding -> {});
            KeplerCluster standby = isFirst ? first : second;
            String both =
                    DENIAL.replace("[", "[" + DENIAL.replaceAll(".*\\[|].*", "").replace("Deny", "Allow") + ",");
            standby.changeBucket(
                    NAME,
                    now -> now.withVersioning(BucketSettings.Versioning.ON)
                            .withNote(S3Notes.POLICY, both)
                            .withNote(S3Notes.ACL, "READ:*all"));
            standby.bucket(NAME)
                    .put(
                            "gone",
                            new byte[1],
                            PutOptions.defaults().withNotes(Notes.NONE.with(S3Notes.ACL, "READ:*all")));
            standby.bucket(NAME).delete("gone");

            new SiteCopy(isFirst ? second : first, NAME, new KeplerSite(standby, NAME), link)
                    .adopt(true, finding -> {});
            assertThat(standby.bucket(NAME)
                            .versions()
                            .listPage(ListOptions.prefix(""), Optional.empty())
                            .versions())
                    .noneMatch(version -> version.file().notes().pairs().containsKey(S3Notes.ACL));
            assertThat(standby.bucketInfo(NAME).settings().notes())
                    .containsEntry(S3Notes.POLICY, DENIAL)
                    .doesNotContainKey(S3Notes.ACL);
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void aTimeBeforeThePromotionCanStillBeRestored(long seed) {
        simulate(seed, NAME, true, () -> {
            Map<String, String> earlier = files(first);
            RestoreOptions options = RestoreOptions.defaults().withOverwrite(true);
            RestoreOptions then = options.withTime(clusters.wall());
            clusters.pause(Duration.ofSeconds(1));
            second.bucket(NAME).put("stays", new byte[] {9});
            clusters.pause(Duration.ofSeconds(1));
            RestoreOptions ofForeign = options.withTime(clusters.wall());
            clusters.pause(Duration.ofSeconds(1));
            promote(NAME, true, finding -> {});
            new SiteCopy(first, NAME, site, link).adopt(true, finding -> {});
            startMirror.tell();
            change();

            assertThat(restore(then)).matches(MirrorCopy.Report::isClean);
            assertThat(restore(ofForeign).count(MirrorCopy.Outcome.DIFFERENT)).isOne();
            assertThat(files(first)).containsAllEntriesOf(earlier);
        });
    }

    @Test
    void onlyTheSiteThatWasPromotedLastAdoptsWithoutForce() {
        simulate(1, NAME, true, () -> {
            promote(NAME, false, finding -> {});
            BucketState before = BucketState.of(second, NAME);
            assertThatThrownBy(() -> new SiteCopy(first, NAME, site, link).adopt(false, finding -> {}))
                    .hasMessageContaining("is the live bucket");
            assertThat(BucketState.of(second, NAME)).isEqualTo(before);

            abandonGoingBack(finding -> {});
            assertThatThrownBy(() ->
                            new SiteCopy(second, NAME, new KeplerSite(first, NAME), link).adopt(false, finding -> {}))
                    .hasMessageContaining("is the live bucket");
        });
    }

    @Test
    void onlyFilesThatAnAdoptionMadePrivateAreNamedByThePromotion() {
        simulate(1, NAME, true, () -> {
            promote(NAME, false, finding -> {});
            List<MirrorCopy.Finding> findings = new ArrayList<>();
            abandonGoingBack(findings::add);
            assertThat(findings)
                    .filteredOn(one -> one.detail().contains("private"))
                    .noneMatch(MirrorCopy.Finding::ofBackup)
                    .extracting(MirrorCopy.Finding::key)
                    .containsExactly(SiteKeys.CLAIM, "stays");
        });
    }

    @Test
    void onlyAnEarlierTimeIsRestoredCleanlyFromALiveTarget() {
        simulate(1, NAME, true, () -> {
            Map<String, String> earlier = files(first);
            RestoreOptions then = RestoreOptions.defaults().withTime(clusters.wall());
            clusters.pause(Duration.ofSeconds(1));
            promote(NAME, false, finding -> {});
            KeplerCluster third = clusters.connect(clusters.newCluster(1, true));
            assertThat(new SiteCopy(third, NAME, site, link).restore(then, finding -> {}))
                    .matches(MirrorCopy.Report::isClean);
            assertThat(files(third)).isEqualTo(earlier);
            assertThat(third.bucketInfo(NAME).settings().notes()).containsEntry(S3Notes.POLICY, DENIAL);
            assertThat(restore(RestoreOptions.defaults()).isClean()).isFalse();
        });
    }

    private void abandonGoingBack(Consumer<MirrorCopy.Finding> listener) throws IOException {
        clusters.pause(Duration.ofSeconds(1));
        first.changeBucket(NAME, now -> now.withVersioning(BucketSettings.Versioning.ON));
        new SiteCopy(second, NAME, new KeplerSite(first, NAME), link).adopt(true, listener);
        new MirrorPromotion(first, NAME, clusters, link::newWorkers, listener).run(true);
    }

    private MirrorCopy.Report restore(RestoreOptions options) throws IOException {
        return new SiteCopy(first, NAME, site, link).restore(options, finding -> {});
    }

    private MirrorCopy.Report promote(String bucket, boolean force, Consumer<MirrorCopy.Finding> listener)
            throws IOException {
        return new MirrorPromotion(second, bucket, clusters, link::newWorkers, listener).run(force);
    }

    private static Map<String, String> files(KeplerCluster cluster) throws IOException {
        Map<String, String> files = new TreeMap<>();
        for (FileInfo file : cluster.bucket(NAME).list("")) {
            files.put(file.key(), new String(cluster.bucket(NAME).get(file.key()), UTF_8));
        }
        return files;
    }

    private void change() throws IOException {
        clusters.pause(Duration.ofSeconds(1));
        for (String key : KEYS) {
            byte[] content = Long.toString(random.nextLong()).getBytes(UTF_8);
            switch (random.nextInt(4)) {
                case 0 -> first.bucket(NAME).delete(key);
                case 1 -> first.bucket(NAME).append(key, content);
                default -> first.bucket(NAME).put(key, content);
            }
        }
        mirror.send(KEYS);
        clusters.pause(Duration.ofSeconds(1));
    }

    private void startSites(String copy, boolean hasKeys) throws IOException {
        World nodes = clusters.newCluster(1, true);
        first = clusters.connect(nodes);
        first.createBucket(
                NAME,
                BucketSettings.DEFAULTS
                        .withEncryption()
                        .withExpiry("tmp/", Duration.ofDays(1))
                        .withNote(S3Notes.POLICY, DENIAL));
        first.bucket(NAME)
                .put("stays", new byte[1], PutOptions.defaults().withNotes(Notes.NONE.with(S3Notes.ACL, "READ:*all")));
        second = clusters.connect(clusters.newCluster(1, hasKeys));
        second.createBucket(copy, BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
        site = new KeplerSite(second, copy);
        startMirror =
                () -> mirror = ManualMirror.start(first, NAME, site, link, BackupClusters.keysOf(nodes.nodes.get(0)));
        startMirror.tell();
        mirror.send(List.of("stays"));
        change();
    }

    /**
     * @param copy the name of the bucket at the second site
     * @param hasKeys whether that site has the key file
     */
    private void simulate(long seed, String copy, boolean hasKeys, Story story) {
        World world = new World(seed);
        random = new Random(world.random.nextLong());
        SeedRuns.quietly(() -> {
            try (world.threads) {
                CompletableFuture<Boolean> told = world.threads.start(world.outside(), () -> {
                    try (BackupClusters sites = new BackupClusters(world, Duration.ZERO);
                            TargetLink opened = new TargetLink(
                                    Target.kepler("offsite", "http://offsite.invalid", "", ""),
                                    sites,
                                    Thread::new,
                                    count -> MoreExecutors.newDirectExecutorService(),
                                    random)) {
                        clusters = sites;
                        link = opened;
                        startSites(copy, hasKeys);
                        story.tell();
                        return true;
                    }
                });
                world.loop.runUntil(told::isDone, Duration.ofHours(1));
                assertThat(told.getNow(false)).isTrue();
            }
        });
        assertThat(world.violations).isEmpty();
    }
}
