package io.keplerfs.gateway.http.call;

import static io.keplerfs.gateway.http.RealGateways.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.keplerfs.gateway.http.GatewayFixture.Answer;
import io.keplerfs.gateway.http.RealGateways;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class BrowserGuardTest {
    private static final String FILE = "/v1/files/box/file";

    @Test
    void aForeignPageIsRefusedEvenWithAKeyThatTheBrowserRemembers() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            String url = cluster.url(0) + FILE;
            for (String origin : List.of(
                    "null",
                    "http://127.0.0.1",
                    "http://evil.example",
                    cluster.url(0) + "0",
                    cluster.url(0).replace("http:", "https:"))) {
                Answer answer = cluster.send("GET", url, ROOT, "", "Origin", origin);
                assertThat(answer.problem()).as(origin).isEqualTo("foreign-page");
                assertThat(answer.headers().get("Access-Control-Allow-Origin")).isNull();
            }
            for (String site : List.of("same-site", "cross-site")) {
                assertThat(cluster.send("GET", url, ROOT, "", "Sec-Fetch-Site", site)
                                .status())
                        .isEqualTo(403);
            }
            Answer own = cluster.send("GET", url, ROOT, "", "Host", "any.example", "Origin", "http://any.example");
            assertThat(own.status()).isEqualTo(200);
            assertThat(own.header("Cross-Origin-Resource-Policy")).isEqualTo("same-origin");
        }
    }

    @Test
    void thePassOfTheConsoleLetsNoOtherPageIn() throws Exception {
        try (RealGateways cluster = new RealGateways(1, options -> options)) {
            String foreign = "http://other.example";
            String pass = JsonParser.parseString(cluster.call("GET", "/v1/session", "X-Kepler-Page", "none")
                            .text())
                    .getAsJsonObject()
                    .getAsJsonObject("page")
                    .get("pass")
                    .getAsString();

            for (String shown : List.of(pass, "none", "")) {
                for (String path : List.of(FILE, "/v1/session")) {
                    Answer answer = cluster.call("GET", path, "Origin", foreign, "X-Kepler-Page", shown);
                    assertThat(answer.problem()).isEqualTo("foreign-page");
                    assertThat(answer.headers().get("Access-Control-Allow-Origin"))
                            .isNull();
                }
            }
        }
    }

    @Test
    void anOpenGatewayAnswersOnlyToItsNames() throws Exception {
        try (RealGateways cluster = new RealGateways(
                1, options -> options.httpAccess(access -> access.withHosts(List.of("Files.example"))))) {
            for (String host :
                    List.of("localhost:1", "a.localhost", "[::1]", "[::1]:80", "10.0.0.1:3", "files.EXAMPLE:3")) {
                assertThat(cluster.call("GET", FILE, "Host", host).status())
                        .as(host)
                        .isEqualTo(200);
            }
            for (String host : List.of("evil.example", "127.0.0.1.evil.example", "evillocalhost:3")) {
                assertThat(cluster.call("GET", FILE, "Host", host).status())
                        .as(host)
                        .isEqualTo(421);
                assertThat(cluster.call("GET", "/health/live", "Host", host).status())
                        .isEqualTo(200);
            }
        }
    }

    @Test
    void listedOriginsAndMembersGetCors() throws Exception {
        try (RealGateways cluster = new RealGateways(
                3,
                options -> options.clusterSecret(RealGateways.SECRET)
                        .httpAccess(access -> access.withOrigins(List.of("https://app.example:443"))))) {
            for (String origin : List.of("https://app.example", cluster.url(2))) {
                Answer preflight =
                        cluster.call("OPTIONS", FILE, "Origin", origin, "Access-Control-Request-Method", "PUT");
                assertThat(preflight.status()).isEqualTo(204);
                assertThat(preflight.header("Access-Control-Allow-Methods")).contains("PUT");
                Answer withoutKey = cluster.call("GET", FILE, "Origin", origin, "Sec-Fetch-Site", "cross-site");
                assertThat(withoutKey.status()).isEqualTo(401);
                assertThat(withoutKey.header("Access-Control-Allow-Origin")).isEqualTo(origin);
            }
            assertThat(cluster.call(
                                    "OPTIONS",
                                    FILE,
                                    "Origin",
                                    "https://evil.example",
                                    "Access-Control-Request-Method",
                                    "PUT")
                            .status())
                    .isEqualTo(403);
        }
    }
}
