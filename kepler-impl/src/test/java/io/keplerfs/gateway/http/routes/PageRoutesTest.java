package io.keplerfs.gateway.http.routes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.gateway.http.GatewayFixture;
import io.keplerfs.gateway.http.GatewayFixture.Answer;
import io.keplerfs.gateway.http.RealGateways;
import java.io.IOException;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import okhttp3.Request;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class PageRoutesTest {
    @Test
    void aBrowserGetsThePageAndEveryAssetThatItNames() throws IOException {
        try (GatewayFixture http = new GatewayFixture()) {
            Answer page = http.send(http.to("/").header("Accept", "text/html,*/*"));
            List<String> assets = Pattern.compile("/ui/[^\"]+")
                    .matcher(page.text())
                    .results()
                    .map(MatchResult::group)
                    .toList();

            assertThat(page.header("Cache-Control")).isEqualTo("no-cache");
            assertThat(page.header("Content-Security-Policy"))
                    .startsWith("default-src 'none'")
                    .doesNotContain("unsafe");
            assertThat(assets).anyMatch(path -> path.endsWith("/preact.module.js"));
            for (String path : assets) {
                Answer plain = http.send(http.to(path).header("Accept-Encoding", "gzip;q=0"));
                assertThat(plain.header("Cache-Control")).as(path).contains("immutable");
                assertThat(http.get(path).body()).as("unzipped %s", path).isEqualTo(plain.body());
            }
            assertThat(http.get("/ui/000000000000/main.js").status()).isEqualTo(404);
            assertThat(http.get(assets.get(0).replace("logo.svg", "..%2Fmodule-info.class"))
                            .status())
                    .isEqualTo(404);
        }
    }

    @Test
    void onlyAPageFromTheAddressOfAMemberLearnsTheOthers() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(3);
                GatewayFixture http = new GatewayFixture()) {
            Request.Builder page = new Request.Builder().url(cluster.url(0)).header("Accept", "text/html");

            Request.Builder session =
                    new Request.Builder().url(cluster.url(0) + "/v1/session").header("X-Kepler-Page", "none");

            assertThat(http.send(page).header("Content-Security-Policy")).contains("connect-src 'self' http:;");
            assertThat(http.send(session).text())
                    .contains(cluster.url(1), cluster.url(2))
                    .doesNotContain(cluster.url(0));
            for (Request.Builder request : List.of(page, session)) {
                Answer throughProxy = http.send(request.header("Host", "files.example"));
                assertThat(throughProxy.text() + throughProxy.headers()).doesNotContain("127.0.0.1", "http:", "pass");
            }
        }
    }
}
