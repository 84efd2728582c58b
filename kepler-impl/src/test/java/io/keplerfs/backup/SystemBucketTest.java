package io.keplerfs.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.Salvage;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.gateway.http.RealGateways;
import io.keplerfs.gateway.s3.S3Client;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tries each way to the cluster's own bucket and to the rules, with a key that has every right but {@code operate}. */
class SystemBucketTest {
    private static final FollowRule RULE = FollowRule.mirror("offsite", 1, MirrorOptions.defaults());
    private static final String FILE = "{\"bucket\":\"kepler-system\",\"key\":\"file\"}";
    private static final String OWN = "{\"bucket\":\"box\",\"key\":\"file\"}";

    private RealGateways gateways;
    private KeplerCluster cluster;
    private Credentials user;
    private S3Client s3;

    @BeforeEach
    void start() throws Exception {
        gateways = new RealGateways(
                1, options -> options.clusterSecret(RealGateways.SECRET).s3(endpoint -> endpoint.withPort(0)));
        cluster = gateways.nodes.get(0).cluster();
        Rights rights = Rights.NONE.with(Right.READ, "*").with(Right.WRITE, "*").with(Right.BUCKETS, "*");
        AccessKeys.Created key =
                gateways.keys().create(AccessKeyOptions.named("user").withRights(rights));
        user = key.credentials();
        s3 = new S3Client(gateways.nodes.get(0).s3Uri().orElseThrow(), key.key().id(), key.secret());
    }

    @AfterEach
    void stop() {
        gateways.close();
    }

    private int status(Credentials key, String method, String path, String body) throws IOException {
        return gateways.send(method, gateways.url(0) + path, key, body).status();
    }

    private List<Integer> statusOfEachWay(Credentials key, S3Client overS3) throws IOException {
        return List.of(
                status(key, "GET", "/v1/files/kepler-system/file", ""),
                status(key, "PUT", "/v1/files/kepler-system/other", "content"),
                status(key, "GET", "/v1/files/kepler-system", ""),
                status(key, "GET", "/v1/changes/kepler-system", ""),
                status(key, "GET", "/v1/versions/kepler-system", ""),
                status(key, "GET", "/v1/buckets/kepler-system/settings", ""),
                status(key, "POST", "/v1/links", FILE),
                status(key, "POST", "/v1/upload-links", FILE.replace("}", ",\"maxBytes\":1}")),
                status(key, "POST", "/v1/copies", "{\"from\":" + FILE + ",\"to\":" + OWN + "}"),
                status(key, "POST", "/v1/copies", "{\"from\":" + OWN + ",\"to\":" + FILE + "}"),
                status(key, "POST", "/v1/copies/box", "{\"from\":\"kepler-system\",\"files\":[{\"key\":\"file\"}]}"),
                overS3.get("kepler-system/file").send().status(),
                overS3.get("kepler-system").send().status(),
                overS3.put("kepler-system/other").body("content").send().status(),
                overS3.put("box/copy")
                        .header("x-amz-copy-source", "kepler-system/file")
                        .send()
                        .status());
    }

    @Test
    void onlyAnOperatorUsesItAndNoPolicyOpensIt() throws IOException {
        assertThat(status(user, "PUT", "/v1/buckets/kepler-system", "")).isEqualTo(403);
        s3.put("kepler-system").send().hasStatus(403);
        SystemBucket.create(cluster).put("file", new byte[1]);
        S3Client root = s3.withKey("root", RealGateways.ROOT.bearerToken().substring("kfs_root_".length()));
        root.put("kepler-system?policy")
                .body("{\"Statement\":[{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:*\","
                        + "\"Resource\":[\"arn:aws:s3:::kepler-system\",\"arn:aws:s3:::kepler-system/*\"]}]}")
                .send()
                .hasStatus(204);

        assertThat(statusOfEachWay(user, s3)).containsOnly(403);
        assertThat(status(user, "DELETE", "/v1/buckets/kepler-system", "")).isEqualTo(403);
        assertThat(statusOfEachWay(RealGateways.ROOT, root)).allMatch(status -> status / 100 == 2);
        assertThat(cluster.buckets()).extracting(BucketInfo::name).containsExactly("box");
        cluster.createBucket("last");
        assertThat(cluster.listBuckets(ListOptions.prefix("").withPageSize(1)))
                .extracting(BucketInfo::name)
                .containsExactly("box", "last");
        root.get("").send().has("Buckets/Bucket/Name", "box", "last");
    }

    @Test
    void aUsersBucketWithItsNameStaysTheUsers() throws IOException {
        Bucket own = cluster.createBucket("kepler-system");
        own.put("file", new byte[1]);

        assertThat(statusOfEachWay(user, s3)).allMatch(status -> status / 100 == 2);
        assertThat(cluster.buckets()).extracting(BucketInfo::name).contains("kepler-system");
        assertThatThrownBy(() -> SystemBucket.create(cluster))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("a user has made a bucket with this name");
        cluster.changeBucket("box", RULE::addTo);
        assertThat(ClusterAdmin.of(cluster).mirrors().list().get(0).problem()).isEqualTo(SystemBucket.TAKEN);
    }

    @Test
    void onlyAnOperatorChangesRulesAndAUsersOwnNoteIsKept() throws IOException {
        try (KeplerCluster client = KeplerCluster.connect(gateways.url(0), user)) {
            assertThatThrownBy(() -> client.changeBucket("box", RULE::addTo)).isInstanceOf(ForbiddenException.class);
            assertThatThrownBy(() -> client.createBucket("new", RULE.addTo(BucketSettings.DEFAULTS)))
                    .isInstanceOf(ForbiddenException.class);
            cluster.changeBucket("box", RULE::addTo);
            assertThatThrownBy(() -> client.changeBucket("box", settings -> BucketSettings.DEFAULTS))
                    .isInstanceOf(ForbiddenException.class);
            assertThat(FollowRule.allIn(client.changeBucket("box", settings -> settings.withNote("a", "b"))
                            .settings()))
                    .containsExactly(RULE);

            client.createBucket("noted", BucketSettings.DEFAULTS.withNote(ReservedNotes.FOLLOWERS, "ann, bob"));
            assertThatThrownBy(() -> cluster.changeBucket("noted", RULE::addTo))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContaining("Give that one another name first");
        }
    }

    @Test
    void salvagedFilesComeBackWithoutItAndWithoutRules(@TempDir Path directory) throws IOException {
        try (KeplerNode lost = KeplerNode.start(KeplerOptions.local("lost", directory)
                .httpPort(KeplerOptions.NO_HTTP)
                .fsync(false)
                .build())) {
            SystemBucket.create(lost.cluster()).put("state", new byte[5]);
            lost.cluster().createBucket("photos", RULE.addTo(BucketSettings.DEFAULTS.withNote("a", "b")));
            lost.cluster().bucket("photos").put("file", new byte[1]);
        }

        try (Salvage salvage = Salvage.open(List.of(directory))) {
            assertThat(salvage.summary().buckets()).containsExactly("photos");
            salvage.restoreInto(cluster, result -> {});
        }

        assertThat(cluster.bucketInfo("photos").settings().notes()).containsOnlyKeys("a");
        assertThat(cluster.bucket("photos").get("file")).hasSize(1);
    }
}
