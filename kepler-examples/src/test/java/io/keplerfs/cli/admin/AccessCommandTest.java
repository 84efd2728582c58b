package io.keplerfs.cli.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cli.Terminal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the commands against a real node. */
@Tag("long")
class AccessCommandTest {
    private static final String SECRET = "correct horse battery staple";

    private final KeplerNode node;
    private final Terminal root;

    AccessCommandTest() throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("node-a", InMemoryNetwork.create())
                .httpPort(0)
                .clusterSecret(SECRET)
                .build());
        node.cluster().createBucket("logs-1").put("a", "text".getBytes(UTF_8));
        root = new Terminal().calling(node).with("CLUSTER_SECRET", SECRET);
    }

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void aKeyWhoseSecretCannotBePrintedIsRemovedAgain() throws IOException {
        OutputStream closed = OutputStream.nullOutputStream();
        closed.close();

        Terminal.Result result = root.withOutput(closed).run("access", "new", "app");

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err()).contains("nobody has seen the secret", "removed again");
        assertThat(ClusterAdmin.of(node.cluster()).accessKeys().list()).isEmpty();
    }

    @Test
    void aKeyIsMadeChangedAndRemoved() throws IOException {
        String token = root.run("access", "new", "app", "--read", "logs-*", "--write", "uploads", "--operate")
                .out()
                .strip();
        String id = token.split("_")[1];
        Terminal app = new Terminal().calling(node).with("KEPLER_KEY", token);
        try (InputStream linked = URI.create(
                        app.run("link", "logs-1/a", "--expires", "2d").out().strip())
                .toURL()
                .openStream()) {
            assertThat(linked).hasContent("text");
        }
        assertThat(app.run("rm", "logs-1/a").err()).contains("lacks the right 'write' for bucket 'logs-1'");
        assertThat(root.run("access").out()).endsWith("read=logs-* write=uploads operate\n");

        assertThat(root.run("access", "change", id, "--write", "logs-1,other", "--no-operate")
                        .out())
                .endsWith("read=logs-* write=logs-1,other\n");
        assertThat(app.run("rm", "logs-1/a").exitCode()).isZero();
        assertThat(root.run("access", "change", id, "--write", "").out()).endsWith("read=logs-*\n");
        assertThat(root.run("access", "remove", id, "--read", "logs-*").exitCode())
                .isEqualTo(2);
        assertThat(root.run("access", "remove", id).exitCode()).isZero();
        assertThat(app.run("ls").exitCode()).isEqualTo(8);
    }

    @Test
    void anUploadLinkTakesAFileOfUpToItsSize() throws Exception {
        URI link = URI.create(
                root.run("link", "logs-1/new", "--upload", "1kB").out().strip());

        assertThat(statusOfPut(link, 1001)).isEqualTo(413);
        assertThat(statusOfPut(link, 1000)).isEqualTo(200);
        assertThat(root.run("link", "logs-1/new", "--upload", "much").exitCode())
                .isEqualTo(2);
        assertThat(root.run("link", "logs-1/a", "--upload", "1kB", "--this-version")
                        .exitCode())
                .isEqualTo(2);
    }

    private static int statusOfPut(URI link, int bytes) throws Exception {
        HttpRequest put = HttpRequest.newBuilder(link)
                .PUT(HttpRequest.BodyPublishers.ofByteArray(new byte[bytes]))
                .build();
        return HttpClient.newHttpClient()
                .send(put, HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    @Test
    void anImportedKeyKeepsItsIdAndSecret() {
        root.withInput("wJalr_XUtn/K7MDENG+bPx:Rfi\n")
                .run("access", "import", "AKIA123", "--read", "*", "--expires", "90d");
        assertThat(new Terminal()
                        .calling(node)
                        .with("KEPLER_KEY", "kfs_AKIA123_wJalr_XUtn/K7MDENG+bPx:Rfi")
                        .run("ls")
                        .lines())
                .containsExactly("logs-1");
    }

    @Test
    void aChangeKeepsThePartsOfTheUserThatItDoesNotName() {
        root.withInput("0123456789abcdef\n")
                .run("access", "import", "AKIA123", "--create", "*", "--user-id", "alice", "--display-name", "Alice");

        assertThat(root.run("access", "change", "AKIA123", "--email", "a@example.com", "--json")
                        .out())
                .contains("\"user\":{\"id\":\"alice\",\"displayName\":\"Alice\",\"email\":\"a@example.com\"}");
        assertThat(root.run("access", "change", "AKIA123", "--user-id", "bob", "--json")
                        .out())
                .contains("\"user\":{\"id\":\"bob\",\"displayName\":\"bob\"}");
    }

    @Test
    void noCommandSendsTheControlCharactersOfANameToTheTerminal() throws IOException {
        String name = "x\033[2J\u009b\u202e\r";
        node.cluster()
                .bucket("logs-1")
                .put(name, new byte[1], PutOptions.defaults().withMetadata(Map.of("a", name)));
        for (String command :
                List.of("ls", "ls --json", "stat", "owners --json", "rm", "stat", "stat --json", "stat -v")) {
            Terminal.Result result = root.run((command + " logs-1/" + name).split(" "));
            String shown = "x\\u001b[2J\\u009b\\u202e";
            // The message of an error has these escapes itself, and JSON quotes their backslashes.
            boolean isErrorAsJson = command.equals("stat --json");
            assertThat(result.out() + result.err())
                    .as(command)
                    .contains(isErrorAsJson ? shown.replace("\\", "\\\\") : shown)
                    .doesNotContain("\033", "\r");
        }
    }
}
