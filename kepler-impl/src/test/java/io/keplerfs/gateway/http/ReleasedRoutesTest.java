package io.keplerfs.gateway.http;

import static io.keplerfs.gateway.http.RealGateways.ROOT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toCollection;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.keplerfs.Released;
import io.keplerfs.gateway.http.GatewayFixture.Answer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import okhttp3.HttpUrl;
import org.junit.jupiter.api.Test;

/** Compares the routes of a running node, their query parameters and the X-Kepler headers with the released ones. */
class ReleasedRoutesTest {
    private static final Pattern REFUSAL =
            Pattern.compile("unknown query parameter \\[(.*)]\\. This call allows (?:none|(.*))");

    private static final Pattern HEADER = Pattern.compile("X-Kepler-[A-Za-z-]+");

    /** Values for the parameters that a route parses before it looks for unknown ones. All others get 1. */
    private static final Map<String, String> VALUES =
            Map.of("key", ".", "upload", "0".repeat(32), "version", "1".repeat(32));

    @Test
    void theGatewayServesExactlyTheRecordedRoutes() throws Exception {
        List<String> served = new ArrayList<>(headers());
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            parametersOfLink(cluster).forEach(name -> served.add("link parameter " + name));
            for (ListedRoute route : ListedRoute.all(cluster)) {
                served.add(route.toString());
                // Routes outside /v1 ignore their query, and the refusal of a HEAD has no text.
                if (route.path().startsWith("/v1/") && !route.method().equals("HEAD")) {
                    parameters(cluster, route).forEach(name -> served.add(route + "?" + name));
                }
            }
        }

        Released.check("routes", served);
    }

    /** Sends all recorded parameters and an unknown one. The refusal tells which of them the route takes, and which others. */
    private static Set<String> parameters(RealGateways cluster, ListedRoute route) throws IOException {
        Set<String> all = Released.names("routes").stream()
                .filter(line -> line.contains("?"))
                .map(line -> line.substring(line.indexOf('?') + 1))
                .collect(toCollection(TreeSet::new));
        all.add("no-such-parameter");
        String url = cluster.url(0) + new ListedRoute("", route.path().replace("{key}", "")).example();
        Set<String> taken = new TreeSet<>();
        // A delete with a version takes other parameters than one without.
        for (Set<String> sent : List.of(all, Sets.difference(all, Set.of("version")))) {
            String query = sent.stream()
                    .map(name -> name + "=" + VALUES.getOrDefault(name, "1"))
                    .collect(joining("&"));
            String detail =
                    cluster.send(route.method(), url + "?" + query, ROOT, "{}").detail();
            Matcher refusal = REFUSAL.matcher(detail);
            assertThat(refusal.matches()).as("%s answers: %s", route, detail).isTrue();
            taken.addAll(Sets.difference(sent, Set.of(refusal.group(1).split(", "))));
            if (refusal.group(2) != null) {
                taken.addAll(List.of(refusal.group(2).split(", ")));
            }
        }
        return taken;
    }

    private static Set<String> parametersOfLink(RealGateways cluster) throws IOException {
        String version = cluster.nodes
                .get(0)
                .cluster()
                .bucket("box")
                .find("file")
                .orElseThrow()
                .etag();
        Answer made = cluster.send(
                "POST",
                cluster.url(0) + "/v1/links",
                ROOT,
                "{\"bucket\":\"box\",\"key\":\"file\",\"version\":\"" + version + "\"}");
        String path = made.json().get("path").getAsString();
        assertThat(cluster.call("GET", path).text()).isEqualTo("private");
        HttpUrl upload = HttpUrl.get(
                cluster.keys().signUpload("box", "file", 1, Duration.ofHours(1)).toString());
        return Sets.union(HttpUrl.get(cluster.url(0) + path).queryParameterNames(), upload.queryParameterNames());
    }

    /** Searches the class files of the gateway. They hold each constant that they use, wherever it is declared. */
    private static List<String> headers() throws Exception {
        Path classes = Path.of(
                        HttpGateway.class.getResource("HttpGateway.class").toURI())
                .getParent();
        List<String> headers = new ArrayList<>();
        try (Stream<Path> files = Files.walk(classes)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                HEADER.matcher(Files.readString(file, ISO_8859_1))
                        .results()
                        .forEach(name -> headers.add("header " + name.group()));
            }
        }
        return headers;
    }
}
