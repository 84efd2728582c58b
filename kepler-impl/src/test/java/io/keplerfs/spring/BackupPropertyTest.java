package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.inner.Variants;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.node.Provisioning;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Starts real nodes that name a backup. The platform simulation has the deploys. */
class BackupPropertyTest {
    private static final String SECRET = "5b1d0c9e7f3a48b6a2c4d8e0f1739a6b5c7d2e90";
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            backup=elsewhere                      | kepler.backup is 'elsewhere', but this node has only the targets offsite
            backup=off site                       | is not the name of a target
            buckets=                              | that target names no bucket for the backup
            cluster-secret=                       | kepler.backup needs a cluster secret
            restore-from=offsite                  | both name 'offsite'
            restore-from=production               | kepler.restore-from is 'production', but this node has only
            targets.offsite.buckets=logs          | the field 'buckets' of that target lacks files
            """)
    void aBackupThatCannotWorkFailsTheStart(String property, String message) {
        application("http://127.0.0.1:9", "key", "secret")
                .withPropertyValues(property.equals("buckets=") ? "kepler.buckets=" : "kepler.expiry.files=exports/=1d")
                .withPropertyValues("kepler." + property)
                .run(context -> assertThat(Applications.analysis(context.getStartupFailure()))
                        .contains(message));
    }

    @Test
    void bucketsForABackupNeedOne(@TempDir Path own) {
        KeplerOptions options =
                KeplerOptions.local("a", own).backupBuckets(List.of("files")).build();

        assertThatThrownBy(() -> KeplerNode.start(options).close()).hasMessageContaining("nothing backs them up");
    }

    @ParameterizedTest
    @CsvSource({
        "lasting, backup=offsite, kepler.backup is 'offsite'",
        "lasting, restore-from=offsite, kepler.restore-from is 'offsite'",
        "temporary, backup=none, kepler.disks is temporary"
    })
    void aNodeThatIgnoresItsDiscoveryDoesNotStartWithWhatNeedsIt(String disks, String property, String message) {
        application("http://127.0.0.1:9", "key", "secret")
                .withBean(DataSource.class, BackupPropertyTest::database)
                .withPropertyValues("kepler.discovery=jdbc", "kepler.discovery-name=shop", "kepler.backup=none")
                .withPropertyValues("kepler.disks=" + disks, "kepler." + property, "kepler.bind-host=127.0.0.1")
                .run(context -> assertThat(Applications.analysis(context.getStartupFailure()))
                        .contains(message, "kepler.bind-host", "kepler.discovery-loopback"));
    }

    @Test
    @Tag("long")
    void anInstanceWithANewDatabaseRestoresOnlyAfterTheActuatorsAdopt() throws Exception {
        try (KeplerTestCluster offsite = offsite("files")) {
            for (boolean isFirst : List.of(true, false)) {
                application(
                                offsite.s3().endpoint().toString(),
                                offsite.s3().keyId(),
                                offsite.s3().secret())
                        .withBean(DataSource.class, BackupPropertyTest::database)
                        .withPropertyValues(
                                "kepler.discovery=jdbc",
                                "kepler.discovery-name=shop",
                                "kepler.discovery-loopback=true",
                                "kepler.discovery-create-table=true")
                        .withPropertyValues(
                                "management.endpoints.web.exposure.include=kepler",
                                "management.endpoint.kepler.access=unrestricted")
                        .run(context -> {
                            KeplerNode node = context.getBean(KeplerNode.class);
                            if (!isFirst) {
                                await().atMost(PATIENCE)
                                        .until(() -> node.health().reason().contains("adopt"));
                                assertThat(context.getBean(KeplerEndpoint.class)
                                                .change("backup", "adopt", null, null, null, null, null)
                                                .getStatus())
                                        .isEqualTo(200);
                            }
                            assertThat(node.awaitReady(PATIENCE)).isTrue();
                            Bucket files = node.cluster().bucket("files");
                            if (isFirst) {
                                files.put("a", new byte[2]);
                            }
                            assertThat(files.get("a")).hasSize(2);
                        });
            }
        }
    }

    @Test
    @Tag("long")
    void theFilesTheirSettingsAndANamedTrashOutlastTheirDisk() throws Exception {
        try (KeplerTestCluster offsite = offsite("files", "exports", "kepler-trash.files")) {
            DataSource database = database();
            try (var connection = database.getConnection();
                    var statement = connection.createStatement()) {
                statement.execute("CREATE TABLE document (file_key VARCHAR(100))");
            }
            for (int start = 1; start <= 2; start++) {
                boolean isFirst = start == 1;
                application(
                                offsite.s3().endpoint().toString(),
                                offsite.s3().keyId(),
                                offsite.s3().secret())
                        .withBean(DataSource.class, () -> database)
                        .withPropertyValues(
                                "kepler.buckets=kepler-trash.files",
                                "kepler.expiry.files=exports/=1d",
                                "kepler.uploads.documents.path=files/documents/",
                                "kepler.uploads.documents.keys=SELECT file_key FROM document")
                        .run(context -> {
                            KeplerCluster cluster = context.getBean(KeplerCluster.class);
                            await().atMost(PATIENCE)
                                    .until(() -> HealthReport.readiness(
                                                    context.getBean(KeplerNode.class),
                                                    context.getBean(Provisioning.class))
                                            .status()
                                            .equals(HealthReport.UP));
                            if (isFirst) {
                                try (var connection = database.getConnection();
                                        var statement = connection.createStatement()) {
                                    statement.execute("INSERT INTO document VALUES ('documents/a')");
                                }
                                assertThat(cluster.buckets())
                                        .extracting(BucketInfo::name)
                                        .containsExactly("kepler-trash.files");
                                cluster.createBucket(
                                        "files", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
                                cluster.createBucket("exports").put("report", new byte[7]);
                                await().atMost(PATIENCE)
                                        .until(() ->
                                                cluster.admin().mirrors().list().size() == 3
                                                        && !cluster.bucketInfo("exports")
                                                                .settings()
                                                                .expiry()
                                                                .isEmpty());
                                cluster.changeBucket("files", settings -> settings.withNote("team", "billing"));
                                cluster.bucket("kepler-trash.files").put("documents/b", new byte[3]);
                                cluster.bucket("files").put("documents/a", new byte[2]);
                            }

                            assertThat(cluster.bucket("exports").get("report")).hasSize(7);
                            assertThat(cluster.bucket("files").get("documents/a"))
                                    .hasSize(2);
                            assertThat(cluster.bucket("kepler-trash.files").get("documents/b"))
                                    .hasSize(3);
                            assertThat(cluster.bucketInfo("files").settings().notes())
                                    .containsEntry("team", "billing");
                            assertThat(cluster.bucketInfo("exports").settings().expiry())
                                    .hasSize(1);
                            assertThat(cluster.bucketInfo("kepler-trash.files")
                                            .settings()
                                            .notes())
                                    .containsEntry("kepler.trash", "files");
                        });
            }
        }
    }

    @Test
    @Tag("long")
    void aRestoreBringsBackOnlyTheVariantsOfPresentVersions() throws Exception {
        AtomicInteger makings = new AtomicInteger();
        KeplerTemplate.VariantWriter copy = (in, out) -> {
            makings.incrementAndGet();
            in.transferTo(out);
        };
        try (KeplerTestCluster offsite = offsite("files", "kepler-trash.files")) {
            for (boolean isFirst : List.of(true, false)) {
                application(
                                offsite.s3().endpoint().toString(),
                                offsite.s3().keyId(),
                                offsite.s3().secret())
                        .run(context -> {
                            KeplerNode node = context.getBean(KeplerNode.class);
                            assertThat(node.awaitReady(PATIENCE)).isTrue();
                            KeplerTemplate kepler = new KeplerTemplate(node.cluster());
                            Bucket files = kepler.bucket("files");
                            if (isFirst) {
                                for (String key : List.of("kept", "replaced", "deleted")) {
                                    files.put(key, new byte[] {1});
                                    kepler.variant(files, key, "copy", copy);
                                }
                                files.put("replaced", new byte[] {2});
                                files.delete("deleted");
                                return;
                            }
                            Bucket trash = kepler.bucket("kepler-trash.files");
                            assertThat(trash.list(Variants.FOLDER)).hasSize(3);
                            assertThat(kepler.variant(files, "kept", "copy", copy).stream())
                                    .hasBinaryContent(new byte[] {1});
                            assertThat(makings).hasValue(3);
                            assertThat(kepler.variant(files, "replaced", "copy", copy).stream())
                                    .hasBinaryContent(new byte[] {2});
                            assertThatThrownBy(() -> kepler.variant(files, "deleted", "copy", copy))
                                    .isInstanceOf(NotFoundException.class);

                            assertThat(UploadSweeper.of(node.cluster(), "files", () -> Stream.of("kept", "replaced"))
                                            .sweep()
                                            .problem())
                                    .isEmpty();
                            assertThat(trash.list(Variants.FOLDER))
                                    .extracting(
                                            variant -> variant.notes().pairs().get("original"))
                                    .containsExactly("kept", "replaced");
                        });
            }
        }
    }

    @Test
    @Tag("long")
    void aWrongKeyKeepsAnEmptyNodeFromServingAndLeavesTheTargetAlone() throws Exception {
        try (KeplerTestCluster offsite = offsite("files")) {
            Target wrong = Target.s3(
                    "offsite", offsite.s3().endpoint().toString(), offsite.s3().keyId(), "wrong");
            try (KeplerNode node =
                    KeplerNode.start(options(wrong).backup("offsite").build())) {
                await().atMost(PATIENCE).until(() -> node.health().reason().contains("of target 'offsite'"));

                assertThat(node.health().ready()).isFalse();
                assertThat(node.health().reason()).containsIgnoringCase("signature");
                assertThatThrownBy(() -> node.cluster()
                                .bucket("files")
                                .snapshot("a", GetOptions.defaults().withTimeout(Duration.ofMillis(500))))
                        .isInstanceOf(UnavailableException.class)
                        .hasMessageContaining("serves no files");
                assertThat(get(node, "/health/ready").statusCode()).isEqualTo(503);
            }
            assertThat(offsite.cluster()
                            .bucket("files")
                            .changePage(Optional.empty())
                            .changes())
                    .isEmpty();
        }
    }

    @Test
    @Tag("long")
    void healthTellsOfAMirrorWithoutTheSettingAndKeepsItsStatus() throws Exception {
        try (KeplerTestCluster offsite = offsite()) {
            Target target = Target.s3(
                    "offsite",
                    offsite.s3().endpoint().toString(),
                    offsite.s3().keyId(),
                    offsite.s3().secret());
            try (KeplerNode node =
                    KeplerNode.start(options(target).clusterSecrets(List.of()).build())) {
                FollowerStatus added =
                        node.cluster().admin().mirrors().add("files", "offsite", MirrorOptions.defaults());
                await().atMost(PATIENCE)
                        .until(() -> node.health().reason().matches(".*to offsite is (stopped|retrying).*"));
                HealthReport actuator = HealthReport.readiness(node, new Provisioning());
                HttpResponse<String> probe = get(node, "/health/ready");

                assertThat(actuator.status()).isEqualTo(HealthReport.UP);
                assertThat(actuator.details().get("reason"))
                        .asString()
                        .contains("the mirror of files to offsite is", added.problem());
                assertThat(probe.statusCode()).isEqualTo(200);
                assertThat(probe.body())
                        .contains("the mirror of files to offsite is")
                        .doesNotContain("127.0.0.1");
            }
        }
    }

    private static HttpResponse<String> get(KeplerNode node, String path) throws IOException, InterruptedException {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(node.httpUri().orElseThrow().resolve(path))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    private static KeplerTestCluster offsite(String... buckets) throws IOException, InterruptedException {
        KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1);
        for (String bucket : buckets) {
            offsite.cluster()
                    .createBucket(bucket, BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
        }
        return offsite;
    }

    private KeplerOptions.Builder options(Target target) {
        return KeplerOptions.builder()
                .dataDirectory(directory)
                .httpPort(0)
                .gossipPort(0)
                .transferPort(0)
                .clusterSecret(SECRET)
                .buckets(List.of("files"))
                .targets(List.of(target));
    }

    private ApplicationContextRunner application(String url, String key, String secret) {
        return Applications.plain()
                .withPropertyValues(
                        "kepler.data-directory="
                                + directory.resolve(UUID.randomUUID().toString()),
                        "kepler.gossip-port=0",
                        "kepler.transfer-port=0",
                        "kepler.buckets=files",
                        "kepler.disks=temporary",
                        "kepler.cluster-secret=" + SECRET,
                        "kepler.backup=offsite",
                        "kepler.targets.offsite.kind=s3",
                        "kepler.targets.offsite.url=" + url,
                        "kepler.targets.offsite.access-key-id=" + key,
                        "kepler.targets.offsite.secret-access-key=" + secret);
    }

    private static DataSource database() {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
        return database;
    }
}
