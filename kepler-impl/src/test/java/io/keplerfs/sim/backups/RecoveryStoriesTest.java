package io.keplerfs.sim.backups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.ImmutableList;
import com.google.common.hash.Hashing;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.MirrorCopy.Finding;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.admin.MirrorCopy.RestoreOptions;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.sim.plans.SeedRuns;
import io.keplerfs.sim.whole.World;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripted sequences of an operator's tools, in virtual time. */
@Tag("long")
class RecoveryStoriesTest {
    private static final String NAME = "photos";
    private static final String KEY = "d/a";
    private static final List<String> KEYS = List.of(KEY);
    private static final RestoreOptions PLAIN = RestoreOptions.defaults();
    private static final Notes PUBLIC = Notes.NONE.with(S3Notes.ACL, "READ:*all");

    private MirroredBucket scene;

    private interface Story {
        void tell() throws IOException;
    }

    @ParameterizedTest
    @CsvSource({"true, false", "true, true", "false, true"})
    void aRebuildDoesNotUndoARevocationOrALaterTag(boolean revokes, boolean tags) {
        simulate(() -> {
            // The id has no time, so the rebuild notes the very date that the copy has.
            scene.bucket.put(
                    KEY,
                    new byte[9],
                    PutOptions.defaults().withNotes(PUBLIC).withVersion(new VersionId(new UUID(1, 1))));
            var night = scene.image(KEYS);
            scene.bucket.annotate(KEY, Optional.empty(), notes -> revokes ? notes.without(S3Notes.ACL) : notes);
            scene.bucket.annotate(KEY, Optional.empty(), notes -> tags ? notes.with("day", "tuesday") : notes);
            send();
            KeplerCluster home = newCluster();
            scene.rebuild(night, home);

            assertThatThrownBy(() -> adopt(home)).isInstanceOf(PreconditionFailedException.class);
            assertThat(findingOf(home, PLAIN.withDryRun(true)).detail().contains("would lose the grants"))
                    .isEqualTo(revokes);
            assertThat(notesIn(home)).containsKey(S3Notes.ACL);
            Finding done = findingOf(home, PLAIN);
            assertThat(done.outcome()).isEqualTo(tags ? Outcome.KEPT : Outcome.EQUAL);
            assertThat(done.detail().contains("has lost the grants")).isEqualTo(revokes);
            assertThat(done.hasRemark()).isTrue();
            assertThat(findingOf(home, PLAIN).hasRemark()).isEqualTo(tags);
            assertThat(notesIn(home).containsKey(S3Notes.ACL)).isEqualTo(!revokes);
            restore(home, PLAIN.withOverwrite(true));
            assertThat(notesIn(home).containsKey("day")).isEqualTo(tags);
            adopt(home);
        });
    }

    /** A letter is a statement for that folder, and D denies. The ACL is public along with the statement b. */
    @ParameterizedTest
    @CsvSource({"'', b, ''", "b, b, b", "a, ab, a", "ab, a, a", "b, '', ''", "bD, b, ''", "a, abD, aD"})
    void aRestoreToATimeGivesALostBucketNoLaterGrant(String then, String later, String expected) {
        simulate(() -> {
            scene.source.changeBucket(NAME, now -> granting(then, now));
            RestoreOptions good = save("good");
            scene.source.changeBucket(NAME, now -> granting(later, now));
            save("bad");
            KeplerCluster home = newCluster();

            for (RestoreOptions options : List.of(good.withDryRun(true), good, good)) {
                var report = scene.copy(home, NAME, scene.site).restore(options, finding -> {});
                assertThat(report.differingSettings().containsKey("policy")).isEqualTo(!expected.equals(later));
            }
            BucketSettings restored = home.bucketInfo(NAME).settings();
            assertThat(restored).isEqualTo(granting(expected, restored));
            restore(home, good.withApplySettings(true));
            assertThat(home.bucketInfo(NAME).settings()).isEqualTo(granting(later, restored));
        });
    }

    @ParameterizedTest
    @CsvSource({"D, true", "aD, true", "a, false", "cD, false"})
    void anAdoptionAcceptsAPolicyThatLacksOnlyGrants(String policy, boolean isAccepted) {
        simulate(() -> {
            RestoreOptions good = save("good");
            scene.source.changeBucket(NAME, now -> granting("abD", now));
            save("bad");
            KeplerCluster home = newCluster();
            restore(home, good);
            home.changeBucket(NAME, now -> granting(policy, now));

            if (isAccepted) {
                adopt(home);
            } else {
                assertThatThrownBy(() -> adopt(home)).hasMessageContainingAll("stricter", "files public", "--to");
            }
        });
    }

    @ParameterizedTest
    @CsvSource({"selection, a, 1", "full, a, 1", "live, a, 1", "flag, a, 1", "live, ab, 0", "new, a, 0"})
    void aRestoreToATimeWarnsOfLaterGrantsBeforeItWrites(String way, String then, int warnings) {
        simulate(() -> {
            scene.source.changeBucket(NAME, now -> granting(then, now));
            RestoreOptions good = save("good").withOverwrite(true).withApplySettings(way.equals("flag"));
            scene.source.changeBucket(NAME, now -> granting("ab", now));
            save("bad");
            KeplerCluster home = way.equals("live") ? scene.source : newCluster();
            if (way.equals("selection") || way.equals("full")) {
                restore(home, way.equals("full") ? PLAIN : PLAIN.withKey(KEY));
            }

            for (RestoreOptions options : List.of(good.withDryRun(true), good)) {
                List<Finding> findings = new ArrayList<>();
                List<String> heard = new ArrayList<>();
                var report = ((InnerCopy) scene.copy(home, NAME, scene.site))
                        .restoreWithAdvice(options, findings::add, warning -> {
                            assertThat(findings).isEmpty();
                            heard.add(warning);
                        })
                        .report();
                assertThat(findings).extracting(Finding::key).containsExactly(KEY);
                assertThat(heard).hasSize(warnings).allMatch(warning -> warning.contains("files public"));
                assertThat(report.isClean()).isTrue();
                assertThat(report.count(Outcome.RESTORED)).isOne();
                assertThat(report.count(Outcome.EQUAL)).isZero();
            }
        });
    }

    @Test
    void aProgramFindsTheWarningOfLaterGrantsInItsLog() {
        ByteArrayOutputStream logged = new ByteArrayOutputStream();
        StreamHandler handler = new StreamHandler(logged, new SimpleFormatter());
        handler.setLevel(Level.WARNING);
        Logger log = Logger.getLogger("io.keplerfs.admin.MirrorCopy");
        log.addHandler(handler);
        // A simulation turns the log of the parent off.
        log.setLevel(Level.WARNING);
        try {
            simulate(() -> {
                RestoreOptions good = save("good").withOverwrite(true);
                scene.source.changeBucket(NAME, now -> granting("a", now));
                restore(scene.source, good);
            });
        } finally {
            log.setLevel(null);
            log.removeHandler(handler);
            handler.close();
        }
        assertThat(logged.toString(Charset.defaultCharset())).contains("can make private files public");
    }

    private static BucketSettings granting(String folders, BucketSettings settings) {
        List<String> statements = folders.chars()
                .mapToObj(folder -> """
                        {"Effect":"%s","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/%c/*"}""".formatted(folder == 'D' ? "Deny" : "Allow", folder))
                .toList();
        BucketSettings next =
                folders.contains("b") ? settings.withNote(S3Notes.ACL, "READ:*all") : settings.withoutNote(S3Notes.ACL);
        return folders.isEmpty()
                ? next.withoutNote(S3Notes.POLICY)
                : next.withNote(S3Notes.POLICY, "{\"Statement\":[" + String.join(",", statements) + "]}");
    }

    private Finding findingOf(KeplerCluster cluster, RestoreOptions options) throws IOException {
        List<Finding> findings = new ArrayList<>();
        scene.copy(cluster, NAME, scene.site).restore(options, findings::add);
        assertThat(findings).hasSize(1);
        return findings.get(0);
    }

    @Test
    void aRestoreToATimeGivesUpOnlyTheCopiesThatExistedThen() {
        simulate(() -> {
            RestoreOptions good = save("good");
            KeplerCluster early = newCluster();
            restore(early, good);
            scene.clusters.pause(Duration.ofSeconds(1));
            save("bad");
            KeplerCluster home = newCluster();
            restore(home, good);

            assertThatThrownBy(() -> adopt(early)).isInstanceOf(PreconditionFailedException.class);
            adopt(home);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRescuedFileIsNewerThanTheSpoiledOne(boolean rescuesIntoNewCluster) {
        simulate(() -> {
            RestoreOptions good = save("good");
            save("spoiled");
            var night = scene.image(KEYS);
            scene.bucket.delete(KEY);
            send();
            if (rescuesIntoNewCluster) {
                World interim = scene.clusters.newCluster(1, true);
                restore(scene.clusters.connect(interim), good);
                adopt(scene.clusters.connect(interim));
                scene.mirrorFrom(interim, scene.site).send(KEYS);
            } else {
                restore(scene.source, good);
                send();
            }
            KeplerCluster home = newCluster();
            scene.rebuild(night, home);

            assertThatThrownBy(() -> adopt(home)).isInstanceOf(PreconditionFailedException.class);
            restore(home, PLAIN);
            assertThat(MirroredBucket.read(home.bucket(NAME), KEY)).isEqualTo("good");
        });
    }

    @Test
    void aRollbackIsUndoneOnlyWithOverwrite() {
        simulate(() -> {
            RestoreOptions good = save("good");
            RestoreOptions bad = save("bad");
            restore(scene.source, good.withOverwrite(true));

            assertThat(restore(scene.source, bad)).containsExactly(Outcome.KEPT);
            assertThat(MirroredBucket.read(scene.bucket, KEY)).isEqualTo("good");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecoveredFileKeepsItsDateAtAnotherTarget(boolean rebuilds) {
        simulate(() -> {
            RestoreOptions monday = save("monday");
            var night = scene.image(KEYS);
            save("tuesday");
            World interim = scene.clusters.newCluster(1, true);
            if (rebuilds) {
                scene.rebuild(night, scene.clusters.connect(interim));
            } else {
                restore(scene.clusters.connect(interim), monday);
            }
            Site other = otherSite();
            scene.mirrorFrom(interim, other).send(KEYS);
            assertThat(scene.copy(scene.clusters.connect(interim), NAME, other)
                            .verify(true, finding -> {})
                            .isClean())
                    .isTrue();
            KeplerCluster home = newCluster();

            restore(home, PLAIN);
            scene.restore(home, NAME, other, PLAIN);

            assertThat(MirroredBucket.read(home.bucket(NAME), KEY)).isEqualTo("tuesday");
        });
    }

    @Test
    void aDeletedFolderWithoutItsSlashTellsTheTimeOfTheDelete() {
        simulate(() -> {
            save("text");
            scene.bucket.delete(KEY);
            send();

            assertThatThrownBy(() -> restore(scene.source, PLAIN.withKey("d")))
                    .hasMessageContaining("The last delete reached the target at");
        });
    }

    @Test
    void aTailThatACrashHasLeftDoesNotStayCurrent() {
        simulate(() -> {
            scene.source.changeBucket(NAME, BucketSettings::withoutEncryption);
            Site other = otherSite();
            var mirror = scene.mirrorFrom(scene.sourceNodes, other);
            scene.bucket.put(KEY, new byte[17_000]);
            mirror.send(KEYS);
            scene.bucket.put(KEY, new byte[17_010]);
            other.overwrite(Site.OWN_PREFIX + "tail-" + Hashing.sha256().hashString(KEY, UTF_8), new byte[10]);

            assertThat(mirror.send(KEYS)).isEqualTo(10);
            assertThat(other.listBelow(Site.OWN_PREFIX, false, Optional.empty()).files())
                    .isEmpty();
        });
    }

    @Test
    void aNoncurrentCopyHasNoActiveAcl() {
        simulate(() -> {
            var mirror = scene.mirrorFrom(scene.sourceNodes, otherSite());
            scene.bucket.put(KEY, new byte[1], PutOptions.defaults().withNotes(PUBLIC));
            mirror.send(KEYS);
            scene.bucket.put(KEY, new byte[2]);
            mirror.send(KEYS);

            assertThat(target().bucket("other").versions().list(KEY))
                    .filteredOn(version -> version.file().notes().pairs().containsKey(S3Notes.ACL))
                    .isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPrivateFileBecomesPublicOnlyWithConsent(boolean wasPublic) {
        simulate(() -> {
            scene.source.changeBucket(NAME, now -> granting(wasPublic ? "d" : "", now));
            RestoreOptions then = save("text");
            scene.bucket.delete(KEY);
            scene.source.changeBucket(NAME, now -> granting("ad", now));
            send();

            assertThat(findingOf(scene.source, then).outcome())
                    .isEqualTo(wasPublic ? Outcome.RESTORED : Outcome.FAILED);
            assertThat(scene.bucket.exists(KEY)).isEqualTo(wasPublic);
            assertThat(restore(scene.source, then.withApplySettings(true))).isEmpty();
            assertThat(scene.bucket.exists(KEY)).isTrue();
        });
    }

    @Test
    void anAdoptionThatAnotherOneOvertakesLeavesTheMirrorRunning() {
        simulate(() -> {
            save("text");
            AtomicInteger callsLeft = new AtomicInteger();
            Site overtaken = WatchedSite.of(scene.site, (call, key) -> {
                if (key.equals(SiteKeys.CLAIM) && callsLeft.decrementAndGet() == 0) {
                    adopt(scene.source);
                }
            });
            for (int calls = 1; callsLeft.get() <= 0; calls++) {
                callsLeft.set(calls);
                scene.copy(scene.source, NAME, overtaken).adopt(false, finding -> {});
                scene.bucket.put(KEY, new byte[calls]);
                assertThat(scene.mirrorFrom(scene.sourceNodes).send(KEYS)).isEqualTo(calls);
            }
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theOldestClaimStandsInForOneThatHasExpired(boolean wasPublic) {
        simulate(() -> {
            scene.source.changeBucket(NAME, now -> granting(wasPublic ? "d" : "", now));
            RestoreOptions then = save("text");
            var expiring = ImmutableList.copyOf(target().bucket(NAME).versions().list(SiteKeys.CLAIM));
            scene.source.changeBucket(NAME, now -> now.withNote("team", "new"));
            send();
            scene.bucket.delete(KEY);
            scene.source.changeBucket(NAME, now -> granting("ad", now));
            send();
            for (var claim : expiring) {
                target().bucket(NAME)
                        .versions()
                        .delete(SiteKeys.CLAIM, claim.file().version(), DeleteOptions.defaults());
            }

            assertThat(findingOf(scene.source, then).outcome())
                    .isEqualTo(wasPublic ? Outcome.RESTORED : Outcome.FAILED);
        });
    }

    @Test
    void aForcedAdoptionInJavaLooksAtNoFile() {
        simulate(() -> {
            save("text");
            scene.bucket.delete(KEY);
            List<String> keys = new ArrayList<>();
            scene.copy(scene.source, NAME, WatchedSite.of(scene.site, (call, key) -> keys.add(key)))
                    .adopt(true, finding -> keys.add(finding.key()));

            assertThat(keys).contains(SiteKeys.CLAIM).doesNotContain(KEY);
        });
    }

    private KeplerCluster target() throws IOException {
        return scene.clusters.connect(scene.targetNodes.orElseThrow());
    }

    private Site otherSite() throws IOException {
        target().createBucket("other", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
        return new KeplerSite(target(), "other");
    }

    private KeplerCluster newCluster() throws IOException {
        return scene.clusters.connect(scene.clusters.newCluster(1, true));
    }

    private static Map<String, String> notesIn(KeplerCluster cluster) throws IOException {
        return cluster.bucket(NAME).find(KEY).orElseThrow().notes().pairs();
    }

    private void adopt(KeplerCluster home) throws IOException {
        scene.copy(home, NAME, scene.site).adopt(false, finding -> {});
    }

    private List<Outcome> restore(KeplerCluster into, RestoreOptions options) throws IOException {
        return scene.restore(into, NAME, scene.site, options).stream()
                .map(Finding::outcome)
                .toList();
    }

    /** Returns the options that restore this state. */
    private RestoreOptions save(String text) throws IOException {
        scene.bucket.put(KEY, text.getBytes(UTF_8));
        send();
        return PLAIN.withTime(scene.clusters.wall().minusSeconds(1));
    }

    private void send() throws IOException {
        scene.mirror.send(KEYS);
        scene.clusters.pause(Duration.ofSeconds(10));
    }

    private void simulate(Story story) {
        World world = new World(1);
        SeedRuns.quietly(() -> {
            try (world.threads) {
                var told = world.threads.start(world.outside(), () -> {
                    try (MirroredBucket opened = new MirroredBucket(world, NAME, Optional.empty())) {
                        scene = opened;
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
