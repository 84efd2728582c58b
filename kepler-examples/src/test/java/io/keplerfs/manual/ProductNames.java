package io.keplerfs.manual;

import static io.keplerfs.manual.ManualNames.groups;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Quota;
import io.keplerfs.cli.Terminal;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.spring.sweeps.SweepMeters;
import io.keplerfs.values.Target;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Asks today's product for its names outside Java. Routes and metrics come from a running cluster. */
final class ProductNames implements AutoCloseable {
    private static final String SECRET = "correct horse battery staple";

    /** Values for the parameters that a route parses before it looks for unknown ones. All others get 1. */
    private static final Map<String, String> VALUES = Map.of("upload", "0".repeat(32), "version", "1".repeat(32));

    private final HttpClient http = HttpClient.newHttpClient();
    private final KeplerNode node;
    private final KeplerNode other;

    /** Some metrics exist only with a certificate, a second member or a mirror. */
    ProductNames(Path folder) throws Exception {
        Process openssl = new ProcessBuilder(
                        ("openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -days 2"
                                        + " -subj /CN=node -addext subjectAltName=IP:127.0.0.1")
                                .split(" "))
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(openssl.getInputStream().readAllBytes(), UTF_8);
        assertThat(openssl.waitFor()).as(output).isZero();

        node = KeplerNode.start(options("a", folder).build());
        // A mirror has its metrics also while its target refuses the key.
        Target refusing = Target.s3("copy", node.s3Uri().orElseThrow().toString(), "unknown", "unknown");
        other = KeplerNode.start(options("b", folder)
                .seeds("127.0.0.1:" + node.address().gossipPort())
                .targets(List.of(refusing.withBucket("copy")))
                .build());
        assertThat(other.awaitReady(Stage.PATIENCE)).isTrue();
        other.cluster().createBucket("box");
        other.cluster().admin().quotas().set("box", Quota.NONE.withFiles(1));
        other.cluster().admin().mirrors().add("box", "copy", MirrorOptions.defaults());
    }

    private static KeplerOptions.Builder options(String label, Path folder) {
        Path certificate = folder.resolve("cert.pem");
        return KeplerOptions.local(label, folder.resolve(label))
                .httpPort(0)
                .fsync(false)
                .clusterSecret(SECRET)
                .nodeTls(certificate, folder.resolve("key.pem"), certificate)
                .s3(s3 -> s3.withPort(0));
    }

    static Set<String> commandsAndFlags() {
        Set<String> names = new HashSet<>();
        collect("kepler", Terminal.model(), names);
        return names;
    }

    private static void collect(String path, CommandLine command, Set<String> names) {
        names.add(path);
        command.getCommandSpec().optionsMap().keySet().forEach(flag -> names.add(path + " " + flag));
        command.getCommandSpec().negatedOptionsMap().keySet().forEach(flag -> names.add(path + " " + flag));
        command.getSubcommands().forEach((name, child) -> collect(path + " " + name, child, names));
    }

    static Set<String> exitCodes() {
        return Stream.of(ExitCode.values())
                .map(exit -> "exit code " + exit.code())
                .collect(Collectors.toSet());
    }

    static Set<String> nodeVariables() {
        return JsonParser.parseString(
                        new Terminal().run("node", "--print-config", "--json").out())
                .getAsJsonObject()
                .keySet();
    }

    static Set<String> properties() throws IOException {
        Set<String> names = new HashSet<>();
        ClassLoader loader = ProductNames.class.getClassLoader();
        for (URL file : Collections.list(loader.getResources("META-INF/spring-configuration-metadata.json"))) {
            try (InputStream in = file.openStream()) {
                groups("\"name\": \"(kepler\\.[^\"]+)\"", new String(in.readAllBytes(), UTF_8))
                        .forEach(names::add);
            }
        }
        return names;
    }

    /**
     * The string literals of the product's sources, and the variables that its launcher reads.
     *
     * @param tree a commit, or {@code --untracked} for today's files
     */
    static Set<String> words(String tree) throws IOException {
        String[] search = {
            "grep", "-ohIE", "-e", "\"[A-Za-z][A-Za-z0-9_.-]*\"|\\$\\{?[A-Z_]+", tree, "--", "*/src/main/*"
        };
        return new String(Manual.git(search), UTF_8)
                .lines()
                .map(word -> word.replaceAll("[\"${]", ""))
                .collect(Collectors.toSet());
    }

    /** Returns the routes that the gateway lists, and those of the wanted parameters that it takes. */
    Set<String> routes(Collection<String> wanted) throws Exception {
        Set<String> names = new HashSet<>();
        send("GET", "/").lines().skip(2).forEach(line -> {
            int path = line.indexOf('/');
            groups("(\\w+)", line.substring(0, path)).forEach(method -> names.add(method + " " + line.substring(path)));
        });
        for (String name : wanted) {
            String[] parts = name.split("[ ?]", -1);
            if (parts.length == 3 && names.contains(parts[0] + " " + parts[1]) && takes(parts[0], parts[1], parts[2])) {
                names.add(name);
            }
        }
        return names;
    }

    /** A second parameter that no route takes keeps the call from acting. The refusal lists all unknown ones. */
    private boolean takes(String method, String route, String parameter) throws Exception {
        String path = route.replace("{bucket}", "box").replaceAll("\\{\\w+}", "other");
        String answer =
                send(method, path + "?no-such-parameter=1&" + parameter + "=" + VALUES.getOrDefault(parameter, "1"));
        List<String> unknown = groups("unknown query parameter \\[(.*?)]", answer)
                .flatMap(list -> Stream.of(list.split(", ")))
                .toList();
        assertThat(unknown).as("%s %s answers: %s", method, route, answer).contains("no-such-parameter");
        return !unknown.contains(parameter);
    }

    Set<String> metrics() throws Exception {
        List<String> names = new ArrayList<>();
        for (String line : send("GET", "/metrics")
                .lines()
                .filter(line -> !line.startsWith("#"))
                .toList()) {
            String metric = line.split("[ {]", -1)[0];
            names.add(metric);
            groups("(\\w+)=\"", line).forEach(label -> names.add(metric + "{" + label + "}"));
        }
        try (UploadSweeper sweeper = UploadSweeper.of(node.cluster(), "box/uploads/", Stream::empty)) {
            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            new SweepMeters(() -> CompletableFuture.completedStage(List.of(sweeper))).bindTo(registry);
            registry.forEachMeter(meter -> names.add(meter.getId().getName()));
        }
        return Set.copyOf(names);
    }

    private String send(String method, String path) throws Exception {
        URI url = node.httpUri().orElseThrow().resolve(path);
        HttpRequest request = HttpRequest.newBuilder(url)
                .version(HttpClient.Version.HTTP_1_1)
                .header("Content-Type", "application/json")
                .header("Authorization", "Bearer " + Credentials.root(SECRET).bearerToken())
                .method(
                        method,
                        method.equals("GET")
                                ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofString("{}"))
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }

    @Override
    public void close() {
        other.close();
        node.close();
    }
}
