package io.keplerfs.gateway.http;

import static io.keplerfs.gateway.http.RealGateways.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.BucketUsage;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Quotas;
import io.keplerfs.admin.Right;
import io.keplerfs.gateway.http.GatewayFixture.Answer;
import io.keplerfs.nio.KeplerFileSystems;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shows usage and sets quotas over HTTP and through the remote client. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class QuotaRoutesTest {
    private RealGateways gateways;
    private KeplerCluster remote;
    private Quotas quotas;

    @BeforeAll
    void start() throws Exception {
        gateways = RealGateways.withSecret(1);
        remote = KeplerCluster.connect(gateways.url(0), ROOT);
        quotas = ClusterAdmin.of(remote).quotas();
    }

    @AfterAll
    void stop() {
        remote.close();
        gateways.close();
    }

    private Answer send(String method, String path, String json) throws IOException {
        return gateways.send(method, gateways.url(0) + path, ROOT, json);
    }

    private static void assertRefused(ThrowingCallable write) {
        assertThatThrownBy(write)
                .isInstanceOfSatisfying(
                        ForbiddenException.class,
                        refusal -> assertThat(refusal.isQuotaExceeded()).isTrue())
                .hasMessageContaining("has a quota of");
    }

    @Test
    void theRemoteClientSetsCountsAndIsRefused() throws IOException {
        Bucket bucket = remote.createBucket("remote");
        bucket.put("a", new byte[60]);
        Quota quota = Quota.NONE.withBytes(100).withFiles(5);

        assertThat(quotas.set("remote", quota).quota()).isEqualTo(quota);

        assertRefused(() -> bucket.put("b", new byte[41]));
        assertRefused(() -> bucket.put("b", new ByteArrayInputStream(new byte[20 << 20]), PutOptions.defaults()));
        assertRefused(() -> bucket.copy("a", "b", PutOptions.defaults()));
        assertRefused(() -> gateways.nodes.get(0).cluster().bucket("remote").put("b", new byte[41]));
        assertThat(quotas.count("remote").count().orElseThrow().bytes()).isEqualTo(60);
        assertThat(quotas.usagePage(ListOptions.prefix("remote")).buckets())
                .extracting(BucketUsage::quota)
                .containsExactly(quota);

        quotas.set("remote", Quota.NONE);
        bucket.put("b", new byte[41]);
        assertThat(quotas.usage("remote").quota()).isEqualTo(Quota.NONE);
    }

    @Test
    void aRetryInPartsIsNotRefusedForTheRoomThatItsFirstAttemptHasTaken(@TempDir Path directory) throws IOException {
        remote.createBucket("retries", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
        Bucket bucket = remote.bucket("retries");
        Path large = Files.write(directory.resolve("large"), new byte[65 << 20]);
        FileInfo first = bucket.put("a", large);
        quotas.set("retries", Quota.NONE.withBytes(66 << 20));
        PutOptions retry = PutOptions.defaults().retryOf(first.version());

        assertThat(bucket.put("a", large, retry).version()).isEqualTo(first.version());
        assertThatThrownBy(() -> bucket.write("a", retry, out -> Files.copy(large, out)))
                .isInstanceOf(IndeterminateException.class)
                .hasMessageContaining("has a quota of");
        assertRefused(() -> bucket.put("a", large));
        assertRefused(() -> bucket.write("a", out -> Files.copy(large, out)));
    }

    @Test
    void theFileSystemIsRefusedToo() throws IOException {
        remote.createBucket("paths");
        quotas.set("paths", Quota.NONE.withBytes(10));

        try (FileSystem files = KeplerFileSystems.of(remote.bucket("paths"))) {
            assertThatThrownBy(() -> Files.write(files.getPath("a"), new byte[11]))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("has a quota of 10 bytes");
        }
    }

    @Test
    void theAnswersHaveTheDocumentedFields() throws IOException {
        remote.createBucket("plain").put("a", new byte[3]);

        assertThat(send("PUT", "/v1/buckets/plain/quota", "{\"bytes\":\"1.5 kB\",\"files\":1}")
                        .text())
                .startsWith("{\"bucket\":\"plain\",\"quota\":{\"bytes\":1500,\"files\":1}");
        assertThat(send("POST", "/v1/buckets/plain/usage", "").text())
                .contains(
                        "\"count\":{\"bytes\":3,\"files\":1,\"olderBytes\":0,\"olderVersions\":0,\"partBytes\":0,\"countedAt\":\"20");
        Answer refused = send("PUT", "/v1/files/plain/b", "x");
        assertThat(refused.status()).isEqualTo(403);
        assertThat(refused.text()).contains("urn:keplerfs:problem:quota-exceeded", "a quota of 1 files, and holds 1");
        assertThat(send("GET", "/v1/buckets/missing/usage", "").status()).isEqualTo(404);
        assertThat(send("PUT", "/v1/buckets/missing/quota", "{\"files\":1}").status())
                .isEqualTo(404);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{}",
                "{\"size\":1}",
                "{\"bytes\":-1}",
                "{\"bytes\":\"much\"}",
                "{\"bytes\":1.5}",
                "{\"files\":-1}",
                "{\"files\":[1]}",
                "{\"files\":99999999999999999999}"
            })
    void aBadQuotaChangesNothing(String json) throws IOException {
        assertThat(send("PUT", "/v1/buckets/box/quota", json).status()).isEqualTo(400);
        assertThat(quotas.usage("box").quota()).isEqualTo(Quota.NONE);
    }

    @Test
    void aKeyLearnsOnlyOfItsOwnBuckets() throws IOException {
        for (String name : List.of("own-1", "own-2", "own-3", "secret")) {
            remote.createBucket(name);
            quotas.set(name, Quota.NONE.withFiles(7));
        }
        Credentials own = gateways.key(Right.READ, "own-*").credentials();
        Credentials monitor =
                gateways.keys().create(AccessKeyOptions.named("monitor")).credentials();

        assertThat(gateways.get(0, "/v1/usage?limit=2", own).text())
                .contains("own-1", "\"next\":\"own-2\"")
                .doesNotContain("own-3");
        assertThat(gateways.get(0, "/v1/usage?after=own-2", own).text())
                .contains("own-3")
                .doesNotContain("secret", "next");
        assertThat(gateways.get(0, "/metrics", monitor).text())
                .contains("kepler_bucket_quota_files{bucket=\"secret\"} 7");
        assertThat(gateways.get(0, "/metrics", own).text())
                .contains("{bucket=\"own-1\"}")
                .doesNotContain("{bucket=\"secret\"}");
    }
}
