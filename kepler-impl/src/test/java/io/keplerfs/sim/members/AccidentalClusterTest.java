package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Conflict;
import io.keplerfs.Conflicts;
import io.keplerfs.ListOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.base.rules.PublicAccessBlock;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.text.S3Notes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Merges a cluster in use with one that was founded by accident. Either may be the larger one, which survives. */
class AccidentalClusterTest {
    private static final String LOG = "an old line. ".repeat(100);
    private static final String POLICY = """
        {"Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::*"}%s]}""";
    private static final String GRANT = """
        ,{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::*"}""";

    private final ClustersApart apart = new ClustersApart(1, List.of(2, 1));

    private WholeNode in(int cluster) {
        return apart.clusters.get(cluster).get(0);
    }

    private BucketInfo bucketAt(WholeNode node) {
        return apart.await(node.cluster().bucketInfoAsync(World.BUCKET));
    }

    private void set(WholeNode node, BucketSettings settings) {
        apart.await(node.cluster().replaceSettingsAsync(bucketAt(node), settings));
    }

    private String health() {
        return apart.await(in(0).cluster().statusAsync()).health().reason();
    }

    private void merge() {
        apart.meet();
        apart.awaitOne(apart.nodes);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void theBucketKeepsItsProtectionsAndFilesBeyondItsQuota(int real) {
        for (WholeNode node : apart.nodes) {
            node.crash();
            node.hasKeys = true;
            node.start();
        }
        apart.pass(Duration.ofSeconds(10));
        BucketSettings settings = BucketSettings.DEFAULTS
                .withEncryption()
                .withNote(S3Notes.POLICY, POLICY.formatted(""))
                .withNote(
                        S3Notes.BLOCK,
                        "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>");
        Quota quota = Quota.NONE.withFiles(1);
        set(in(real), settings);
        apart.put(in(real), "old", LOG);
        apart.await(ClusterAdmin.of(in(real).cluster()).quotas().setAsync(World.BUCKET, quota));
        apart.put(in(1 - real), "new", LOG);

        merge();

        for (WholeNode node : apart.nodes) {
            assertThat(bucketAt(node).settings().notes()).containsAllEntriesOf(settings.notes());
            assertThat(apart.await(ClusterAdmin.of(node.cluster()).quotas().usageAsync(World.BUCKET))
                            .quota())
                    .isEqualTo(quota);
            assertThat(List.of(apart.read(node, "old"), apart.read(node, "new")))
                    .containsOnly(LOG);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyTheDenialsOfAPolicyReachTheFilesOfTheLargerCluster(boolean bothHaveOne) {
        if (bothHaveOne) {
            set(
                    in(0),
                    BucketSettings.DEFAULTS.withNote(
                            S3Notes.POLICY, POLICY.formatted("").replace("DeleteObject", "PutObjectAcl")));
        }
        set(in(1), BucketSettings.DEFAULTS.withNote(S3Notes.POLICY, POLICY.formatted(GRANT)));
        apart.put(in(0), "large", LOG);
        apart.put(in(1), "small", LOG);

        merge();

        String policy = bucketAt(in(0)).settings().notes().getOrDefault(S3Notes.POLICY, "");
        assertThat(policy).contains("s3:DeleteObject").doesNotContain("Allow");
        assertThat(policy.contains("s3:PutObjectAcl")).isEqualTo(bothHaveOne);
    }

    @Test
    void theBucketBlocksWhatEitherHasBlocked() {
        set(in(0), blocking(new PublicAccessBlock(true, true, false, false)));
        set(in(1), blocking(new PublicAccessBlock(false, false, true, true)));

        merge();

        assertThat(BucketRules.of(bucketAt(in(0)).settings()).block())
                .isEqualTo(new PublicAccessBlock(true, true, true, true));
    }

    private static BucketSettings blocking(PublicAccessBlock block) {
        return BucketSettings.DEFAULTS.withNote(S3Notes.BLOCK, block.toXml().toString());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void theLoserStaysAndIsCountedUntilSomebodyDropsIt(int real) {
        Conflicts conflicts = in(0).openToApplication().bucket(World.BUCKET).conflicts();
        apart.put(in(real), "log", LOG);
        apart.put(in(1 - real), "log", "a new line");

        merge();
        apart.skip(Duration.ofDays(30));

        assertThat(apart.conflicts(in(0))).isEqualTo(Map.of("log", Set.of(LOG)));
        assertThat(health()).contains("1 version that lost when two clusters merged");
        Conflict conflict = apart.await(conflicts.listPageAsync(ListOptions.prefix("")))
                .conflicts()
                .get(0);
        apart.await(conflicts.dropAsync("log", conflict.loser().version()));
        apart.pass(Duration.ofSeconds(30));
        assertThat(health()).doesNotContain("merged");
    }
}
