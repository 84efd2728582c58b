package io.keplerfs.gateway.http;

import static io.keplerfs.gateway.http.RealGateways.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryPage;
import io.keplerfs.ExpiryRule;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.Right;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Expiry rules over HTTP and through the remote client. */
class ExpiryRoutesTest {
    private static final ExpiryRule RULE = ExpiryRule.files("", Duration.ofMinutes(90));

    @Test
    void rulesAreSetReadAndTriedAndBadOnesChangeNothing() throws Exception {
        try (RealGateways gateways = RealGateways.withSecret(1);
                KeplerCluster remote = KeplerCluster.connect(gateways.url(0), ROOT)) {
            String url = gateways.url(0) + "/v1/buckets/box/expiry";
            String good = "{\"prefix\":\"\",\"age\":\"90m\"}";
            assertThat(gateways.send("PUT", url, ROOT, "{\"rules\":[" + good + "]}")
                            .status())
                    .isEqualTo(200);

            for (String bad : List.of(
                    "{'age':'2h'}",
                    "{'prefix':'a','age':'7'}",
                    "{'prefix':'a','age':'1s'}",
                    "{'prefix':'a','age':'1d6M'}",
                    "{'prefix':'a','age':'1h','of':'all'}",
                    "7",
                    good + "," + good)) {
                assertThat(gateways.send("PUT", url, ROOT, "{\"rules\":[" + bad.replace('\'', '"') + "]}")
                                .status())
                        .as(bad)
                        .isEqualTo(400);
            }
            assertThat(gateways.send("PUT", url, ROOT, "{}").status()).isEqualTo(400);
            assertThat(gateways.send("GET", url + "/dry-run?age=1s", ROOT, "").status())
                    .isEqualTo(400);

            assertThat(new String(gateways.send("GET", url, ROOT, "").body(), UTF_8))
                    .isEqualToIgnoringWhitespace("{\"rules\":[{\"prefix\":\"\",\"of\":\"files\",\"age\":\"1h30m\"}]}");
            assertThat(new String(
                            gateways.send("GET", url + "/dry-run?age=1h", ROOT, "")
                                    .body(),
                            UTF_8))
                    .isEqualToIgnoringWhitespace("{\"expired\":[]}");
            assertThat(remote.changeBucket("box", settings -> settings.withExpiry("z", RULE.age()))
                            .settings()
                            .expiry())
                    .hasSize(2)
                    .startsWith(RULE);
            assertThat(remote.bucket("box").dryRunExpiry(RULE, Instant.now().plus(Duration.ofHours(2))))
                    .map(ExpiryPage.Item::key)
                    .containsExactly("file");
        }
    }

    @Test
    void theRightToCreateBucketsIsNotEnoughForRules() throws Exception {
        try (RealGateways gateways = RealGateways.withSecret(1);
                KeplerCluster creator = KeplerCluster.connect(
                        gateways.url(0), gateways.key(Right.BUCKETS, "*").credentials())) {
            assertThatThrownBy(() -> creator.createBucket("trap", BucketSettings.DEFAULTS.withExpiry(RULE)))
                    .isInstanceOf(ForbiddenException.class)
                    .hasMessageContaining("expiry rules");
        }
    }
}
