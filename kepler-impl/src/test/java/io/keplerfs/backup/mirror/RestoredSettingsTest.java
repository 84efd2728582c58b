package io.keplerfs.backup.mirror;

import static io.keplerfs.backup.mirror.TwoSites.VERSIONED;
import static io.keplerfs.backup.mirror.TwoSites.awaitLaterThan;
import static io.keplerfs.backup.mirror.TwoSites.deliver;
import static io.keplerfs.backup.mirror.TwoSites.keys;
import static io.keplerfs.backup.mirror.TwoSites.newName;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.admin.MirrorCopy.Report;
import io.keplerfs.admin.MirrorCopy.RestoreOptions;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.site.Site;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.folder.FileResult;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.PastFolder;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A restore brings back files, and takes no decision for the owner. */
class RestoredSettingsTest {
    static final String POLICY = """
            {"Statement": {"Effect": "Allow", "Principal": {"AWS": "bob"}, "Action": "s3:GetObject", "Resource": "*"}}""";

    private static final RestoreOptions KEEP = RestoreOptions.defaults();
    private static final RestoreOptions APPLY = KEEP.withApplySettings(true);
    private static final String PUBLIC = "FULL_CONTROL:ann,READ:bob,READ:*all";

    private static final BucketSettings OPEN = BucketSettings.DEFAULTS
            .withNote(S3Notes.POLICY, POLICY)
            .withNote(S3Notes.ACL, PUBLIC)
            .withNote("s3.cors", "<CORSConfiguration/>")
            .withNote("s3.website", "<WebsiteConfiguration/>")
            .withExpiry("tmp/", Duration.ofDays(1));

    private static KeplerNode node;

    private final TwoSites two = new TwoSites(node.cluster());
    private final String name = two.source.name();

    RestoredSettingsTest() throws KeplerException {}

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(
                KeplerOptions.inMemory("a", InMemoryNetwork.create()).build());
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private BucketSettings settingsOf(String bucket) throws KeplerException {
        return RestorePlan.portable(two.cluster.bucketInfo(bucket).settings()).withoutNote(RestorePlan.RESTORED_FROM);
    }

    private void putWithAcl(String key, int size, String acl) throws KeplerException {
        Notes notes = Notes.NONE.with(S3Notes.OWNER, "ann").with(S3Notes.ACL, acl);
        two.source.put(key, new byte[size], PutOptions.defaults().withNotes(notes));
    }

    private void backUp(BucketSettings settings, String... keys) throws IOException {
        two.cluster.changeBucket(name, now -> settings);
        for (String key : keys) {
            putWithAcl(key, 1, PUBLIC);
        }
        MirrorDelivery mirror = two.begin(1);
        deliver(mirror, keys);
        mirror.afterChanges(true, false);
    }

    private static String aclOf(Bucket bucket, String key) throws KeplerException {
        return bucket.find(key).orElseThrow().notes().pairs().getOrDefault(S3Notes.ACL, "");
    }

    @Test
    void aBucketKeepsWhatItHasAndWhatItLacksUntilTheFlagAppliesTheBackup() throws IOException {
        backUp(OPEN, "a");
        BucketSettings closed =
                BucketSettings.DEFAULTS.withNote("colour", "red").withNote("s3.cors", "<Other/>");
        FollowRule mirror = FollowRule.mirror("offsite", 1, MirrorOptions.defaults());
        two.cluster.changeBucket(name, now -> mirror.addTo(closed));
        two.source.delete("a");

        Report kept = two.restore(name, KEEP.withOverwrite(true));

        assertThat(kept.counts()).isEqualTo(Map.of(Outcome.RESTORED, 1L));
        assertThat(settingsOf(name)).isEqualTo(closed);
        assertThat(kept.differingSettings())
                .containsOnlyKeys("policy", "ACL", "CORS", "website", "expiry", "note colour", "ACL of files")
                .containsEntry("policy", "only the backup has this setting");
        assertThat(kept.appliedSettings()).isEmpty();

        Report applied = two.restore(name, APPLY);

        assertThat(settingsOf(name)).isEqualTo(RestorePlan.portable(OPEN));
        assertThat(FollowRule.allIn(two.cluster.bucketInfo(name).settings())).containsExactly(mirror);
        assertThat(applied.differingSettings()).isEmpty();
        assertThat(applied.appliedSettings()).containsOnly("policy", "ACL", "CORS", "website", "expiry", "note colour");
        assertThat(aclOf(two.source, "a")).isEqualTo(PUBLIC);
    }

    @Test
    void versioningAndHoldsAreTurnedOnOnlyByTheFlag() throws IOException {
        backUp(VERSIONED.withHolds());
        BucketSettings own = BucketSettings.DEFAULTS.withNote("colour", "red");
        String other = two.cluster.createBucket(newName(), own).name();

        assertThat(two.restore(other, KEEP).differingSettings()).containsOnlyKeys("versioning", "holds", "note colour");
        assertThat(settingsOf(other)).isEqualTo(own);

        two.restore(other, APPLY);
        assertThat(settingsOf(other)).isEqualTo(VERSIONED.withHolds());
    }

    @Test
    void anAdoptionKeepsTheRecordOfStricterSettingsUnlessItIsForced() throws IOException {
        backUp(VERSIONED.withHolds());
        two.cluster.deleteBucket(name);
        TwoSites.put(two.cluster.createBucket(name), "written-at-the-start", "");
        assertThat(two.restore(name, KEEP).differingSettings()).containsOnlyKeys("versioning", "holds");

        assertThatThrownBy(() -> two.copyOf(name).adopt(false, file -> {}))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContainingAll("holds, versioning", "--apply-settings", "--force");
        assertThat(MirrorClaim.at(two.site).map(MirrorClaim::settings)).hasValue(VERSIONED.withHolds());

        two.copyOf(name).adopt(true, file -> {});
        assertThat(MirrorClaim.at(two.site).map(MirrorClaim::settings)).hasValue(BucketSettings.DEFAULTS);
    }

    @Test
    void whatEvenTheFlagLeavesIsNamedWithItsReason() throws IOException {
        backUp(OPEN);
        Instant then = Instant.now();
        awaitLaterThan(then);
        String other = two.cluster.createBucket(newName(), VERSIONED).name();

        Map<String, String> left = two.restore(other, APPLY.withTime(then)).differingSettings();

        assertThat(left).containsOnlyKeys("policy", "expiry", "versioning");
        assertThat(left.get("policy")).contains("another name");
        assertThat(left.get("expiry")).contains("point-in-time");
        assertThat(left.get("versioning")).contains("cannot be undone");
        assertThat(wouldFlagHelp(other, KEEP.withTime(then))).isFalse();
        two.cluster.changeBucket(other, settings -> settings.withNote("shape", "round"));
        assertThat(wouldFlagHelp(other, KEEP.withTime(then))).isTrue();
    }

    private boolean wouldFlagHelp(String bucket, RestoreOptions options) throws IOException {
        return ((InnerCopy) two.copyOf(bucket))
                .restoreWithAdvice(options, finding -> {})
                .canApplySettings();
    }

    @Test
    void noFileGetsAGrantBackThatItsOwnerMayHaveRevoked() throws IOException {
        backUp(BucketSettings.DEFAULTS, "closed", "replaced", "deleted", "damaged");
        two.source.annotate("closed", Optional.empty(), notes -> notes.without(S3Notes.ACL));
        putWithAcl("replaced", 2, "FULL_CONTROL:ann,READ:cy");
        two.source.delete("deleted");
        putWithAcl("damaged", 2, PUBLIC);

        Report report = two.restore(name, KEEP.withOverwrite(true));

        assertThat(two.keys(Outcome.EQUAL)).containsExactly("closed");
        assertThat(aclOf(two.source, "closed")).isEmpty();
        assertThat(aclOf(two.source, "replaced")).isEqualTo("FULL_CONTROL:ann");
        assertThat(aclOf(two.source, "deleted")).isEqualTo("FULL_CONTROL:ann,READ:bob");
        assertThat(aclOf(two.source, "damaged")).isEqualTo(PUBLIC);
        assertThat(report.differingSettings().get("ACL of files")).endsWith("and 2 more");
    }

    @Test
    void aRestoreFromOlderVersionsReopensNoFileEither() throws IOException {
        two.cluster.changeBucket(name, now -> VERSIONED);
        putWithAcl("a", 1, PUBLIC);
        Instant then = Instant.now();
        awaitLaterThan(then);
        putWithAcl("a", 2, "READ:bob");
        PastFolder past = PastFolder.of(two.cluster, name, "", then);
        List<FileResult> results = new CopyOnWriteArrayList<>();

        past.restore(FolderOptions.defaults().withResults(results::add));

        assertThat(two.source.get("a")).hasSize(1);
        assertThat(aclOf(two.source, "a")).isEqualTo("FULL_CONTROL:ann,READ:bob");
        assertThat(results)
                .singleElement()
                .extracting(FileResult::reason)
                .asString()
                .contains("ACL");
        assertThat(past.restore(FolderOptions.defaults()).unchanged()).isOne();

        past.restore(FolderOptions.defaults().withApplySettings());
        assertThat(aclOf(two.source, "a")).isEqualTo(PUBLIC);
    }

    @Test
    void aDrillOpensNothingASecondTime() throws IOException {
        backUp(OPEN, "a");
        String drill = newName();

        two.restore(drill, KEEP);

        assertThat(aclOf(two.cluster.bucket(drill), "a")).doesNotContain("*");
        assertThat(settingsOf(drill).notes().get(S3Notes.ACL)).doesNotContain("*");
    }

    @Test
    void aLostBucketComesBackWholeEvenIfItsRestoreIsInterrupted() throws IOException {
        backUp(OPEN, "a");
        two.source.delete("a");
        two.cluster.deleteBucket(name);
        Site failing = two.siteWith((method, arguments) -> {
            if (method.equals("list")) {
                throw new ForbiddenException("not now");
            }
        });
        assertThatThrownBy(() -> two.copyOf(name, failing).restore(KEEP, file -> {}))
                .hasMessage("not now");
        assertThat(keys(two.source)).isEmpty();

        assertThat(two.restore(name, KEEP).differingSettings()).isEmpty();

        assertThat(settingsOf(name)).isEqualTo(RestorePlan.portable(OPEN));
        assertThat(two.cluster.bucketInfo(name).settings().notes()).doesNotContainKey(RestorePlan.RESTORING);
        assertThat(aclOf(two.source, "a")).isEqualTo(PUBLIC);
    }
}
