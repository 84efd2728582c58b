package io.keplerfs.gateway.http;

import static io.keplerfs.gateway.http.RealGateways.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Credentials;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.gateway.http.GatewayFixture.Answer;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class SignedLinksTest {
    private static String link(
            RealGateways cluster, Credentials maker, String key, Optional<VersionId> version, int seconds)
            throws IOException {
        try (KeplerCluster client = KeplerCluster.connect(cluster.url(0), maker)) {
            return ClusterAdmin.of(client)
                    .accessKeys()
                    .signLink("box", key, version, Duration.ofSeconds(seconds))
                    .toString()
                    .replace(cluster.url(0), "");
        }
    }

    @Test
    void aLinkReadsOneFileOnEveryNodeAndNothingElse() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(3)) {
            AccessKeys.Created maker = cluster.key(Right.READ, "*");
            String link = link(cluster, maker.credentials(), "file", Optional.empty(), 600);

            assertThat(cluster.get(2, link + "&utm_source=mail", Credentials.NONE)
                            .text())
                    .isEqualTo("private");
            Answer embedded = cluster.call("GET", link, "Sec-Fetch-Site", "cross-site", "Range", "bytes=0-3");
            assertThat(embedded.text()).isEqualTo("priv");
            assertThat(embedded.header("Cross-Origin-Resource-Policy")).isEqualTo("cross-origin");
            assertThat(cluster.call("GET", link, "Origin", "https://blog.example")
                            .header("Access-Control-Allow-Origin"))
                    .isEqualTo("*");
            for (String forged : List.of(
                    link.replace("/file?", "/other?"),
                    link.replace("/box/", "/bag/"),
                    link.replaceAll("&.*", ""),
                    link.replace("expires=", "expires=1"),
                    link.replace(maker.key().id(), "root"),
                    link.replaceAll("signature=.*", "signature="))) {
                assertThat(cluster.call("GET", forged).status()).as(forged).isEqualTo(403);
            }
            assertThat(cluster.call("PUT", link).status()).isEqualTo(401);
            assertThat(cluster.call("DELETE", link).status()).isEqualTo(401);
            assertThat(cluster.call("GET", link.replace("/files/", "/owners/")).status())
                    .isEqualTo(401);
        }
    }

    @Test
    void aLinkEndsWithItsBucket() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1);
                KeplerCluster root = KeplerCluster.connect(cluster.url(0), ROOT)) {
            for (int namesake = 0; namesake < 2; namesake++) {
                String old = link(cluster, ROOT, "file", Optional.empty(), 600);
                for (FileInfo file : root.bucket("box").list("")) {
                    root.bucket("box").delete(file.key());
                }
                root.deleteBucket("box");
                root.createBucket("box").put("file", "of the next tenant".getBytes(UTF_8));
                String link = link(cluster, ROOT, "file", Optional.empty(), 600);

                assertThat(cluster.call("GET", link).text()).isEqualTo("of the next tenant");
                assertThat(cluster.call("GET", old).status()).isEqualTo(404);
                String since = link.replaceAll(".*(since=\\d+&).*", "$1");
                assertThat(cluster.call("GET", old.replaceAll("\\?(since=\\d+&)?", "?" + since))
                                .status())
                        .isEqualTo(403);
            }
        }
    }

    @Test
    void aLinkEndsWithItsTimeItsVersionOrTheRightOfItsMaker() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1);
                KeplerCluster root = KeplerCluster.connect(cluster.url(0), ROOT)) {
            AccessKeys.Created maker = cluster.key(Right.READ, "box");
            String brief = link(cluster, ROOT, "file", Optional.empty(), 1);
            String pinned = link(
                    cluster,
                    ROOT,
                    "file",
                    Optional.of(root.bucket("box")
                            .head("file", GetOptions.defaults())
                            .version()),
                    600);
            String link = link(cluster, maker.credentials(), "file", Optional.empty(), 600);
            assertThat(cluster.call("GET", pinned).text()).isEqualTo("private");

            root.bucket("box").put("file", "newer".getBytes(UTF_8));
            assertThat(cluster.call("GET", pinned).status()).isEqualTo(404);
            assertThat(cluster.call("GET", pinned.replaceAll("version=\\w+&", ""))
                            .status())
                    .isEqualTo(403);
            assertThat(cluster.call("GET", link).text()).isEqualTo("newer");

            AccessKeys keys = ClusterAdmin.of(root).accessKeys();
            keys.change(maker.key().id(), AccessKeyOptions.unchanged().withRights(Rights.NONE));
            assertThat(cluster.call("GET", link).status()).isEqualTo(403);
            keys.remove(maker.key().id());
            keys.importKey(
                    maker.key().id(),
                    "a-secret-of-another-one",
                    AccessKeyOptions.named("next").withRights(maker.key().rights()));
            assertThat(cluster.call("GET", link).status()).isEqualTo(403);

            await().atMost(Duration.ofSeconds(10))
                    .until(() -> cluster.call("GET", brief).status() == 403);
            assertThatThrownBy(() -> link(cluster, ROOT, "file", Optional.empty(), 604_801))
                    .isInstanceOf(InvalidRequestException.class);
        }
    }

    @Test
    void everyKeyHasALinkAlsoWithoutASecret() throws Exception {
        try (RealGateways cluster = new RealGateways(1, options -> options)) {
            for (String key : List.of("..", "a/../b", "a b+c?d#e&f%", "//\u00e9\n")) {
                cluster.nodes.get(0).cluster().bucket("box").put(key, key.getBytes(UTF_8));
                assertThat(cluster.call(
                                        "GET",
                                        link(cluster, Credentials.NONE, key, Optional.empty(), 600),
                                        "Sec-Fetch-Site",
                                        "cross-site")
                                .text())
                        .isEqualTo(key);
            }
        }
    }
}
