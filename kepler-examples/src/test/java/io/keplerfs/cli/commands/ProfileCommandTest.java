package io.keplerfs.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keplerfs.Credentials;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.Terminal;
import io.keplerfs.profile.Profile;
import io.keplerfs.profile.Profiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The home directory is a temporary one. */
@Tag("long")
class ProfileCommandTest {
    private static final String KEY = "kfs_id_hush";

    @TempDir
    private Path home;

    private Terminal terminal() {
        return new Terminal().with("HOME", home.toString());
    }

    private Profiles profiles() {
        return Profiles.ofUser(Map.of("HOME", home.toString()));
    }

    @Test
    void aSecretWithoutItsIdIsNoKey() {
        Terminal.Result result = terminal().withInput("hush\n").run("profile", "set", "--url", "a:1", "--key-stdin");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.err()).contains("kfs_ID_SECRET").doesNotContain("hush");
        assertThat(run("profile list").out()).isEmpty();
    }

    private Terminal.Result run(String line) {
        Terminal.Result result = terminal().withInput(KEY + "\r\n").run(line.split(" "));
        assertThat(result.out() + result.err()).doesNotContain("hush");
        return result;
    }

    @Test
    void setsListsAndRemoves() throws IOException {
        assertThat(run("profile list").out()).isEmpty();
        assertThat(run("profile set Prod --url a:1 --key-stdin").exitCode()).isZero();
        assertThat(run("profile set --url b:2").exitCode()).isZero();
        assertThat(run("profile set prod --url a:1,c:3").exitCode()).isZero();

        assertThat(profiles().get("prod"))
                .isEqualTo(new Profile("prod", "http://a:1,http://c:3", new Credentials(KEY)));
        assertThat(run("profile list --json").lines())
                .containsExactly(
                        "{\"name\":\"prod\",\"url\":\"http://a:1,http://c:3\",\"hasKey\":true}",
                        "{\"name\":\"default\",\"url\":\"http://b:2\",\"hasKey\":false}");
        assertThat(run("profile remove prod").exitCode()).isZero();
        assertThat(Files.readString(home.resolve(".config/kepler/profiles")))
                .contains("b:2")
                .doesNotContain("hush");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "profile set prod --url elsewhere:1",
                "profile set new",
                "profile set new a:1 " + KEY,
                "profile set new --url a:1 --key " + KEY,
                "profile set new --url " + KEY,
                "profile set " + KEY + " --url a:1",
                "profile set prod --ca-file missing.pem",
                "profile remove other",
                "profile remove",
                "ls --profile other"
            })
    void aRefusalChangesNothing(String line) throws IOException {
        run("profile set prod --url a:1 --key-stdin");
        String before = Files.readString(profiles().file());

        assertThat(run(line).exitCode()).isEqualTo(2);
        assertThat(profiles().file()).hasContent(before);
    }

    /** The last column is the profile that is used, the address without one, or empty for a refusal. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ls                             |                                    | default http://d:1
            --profile prod ls              | KEPLER_URL=x:1 KEPLER_PROFILE=none | prod http://a:1,http://b:1
            ls --profile prod --url b:1/   |                                    | prod http://b:1
            ls --profile prod --url b:1,x:1|                                    |
            ls --url x:1                   | KEPLER_PROFILE=prod                | x:1
            ls                             | KEPLER_PROFILE=PROD KEPLER_KEY=k   | prod http://a:1,http://b:1
            ls                             | KEPLER_PROFILE=prod KEPLER_URL=x:1 |
            ls                             | KEPLER_URL=x:1                     | x:1
            ls                             | CLUSTER_SECRET=s                   | http://127.0.0.1:3000
            ls                             | HTTP_PORT=9                        | http://127.0.0.1:9
            """)
    void flagsComeBeforeVariablesAndAKeyStaysWithItsAddresses(String line, String variables, String expected)
            throws IOException {
        profiles().set(new Profile("default", "d:1", new Credentials(KEY)));
        profiles().set(new Profile("prod", "a:1,b:1", new Credentials(KEY)));
        Terminal terminal = terminal();
        for (String variable : variables == null ? new String[0] : variables.split(" ")) {
            terminal.with(variable.split("=")[0], variable.split("=")[1]);
        }

        assertThat(terminal.run(line.split(" ")).exitCode()).isEqualTo(expected == null ? 2 : 0);
        assertThat(terminal.connectedTo()).isEqualTo(expected == null ? List.of() : List.of(expected));
    }

    @Test
    void readsAFileAsPeopleSaveItAndKeepsTheirComments() throws IOException {
        Path file = Files.createTempFile(home, "profiles", "");
        Files.writeString(
                file,
                "\ufeff; ours\r\n[ profile Prod ] # live\r\n  URL: \"A:1\" # first\r\n# rotated\r\nKEPLER_KEY = '" + KEY
                        + "'\r\nca_file=ca.pem\r\n\r\n# the other\r\n[test]\r\nurl=t:1");
        Profiles profiles = Profiles.in(file);

        assertThat(profiles.get("prod"))
                .isEqualTo(new Profile("prod", "http://a:1", new Credentials(KEY).trusting(home.resolve("ca.pem"))));

        profiles.set(new Profile("prod", "b:1", Credentials.NONE));
        assertThat(Files.readString(file))
                .contains("; ours", "# rotated", "# the other")
                .doesNotContain("hush");
        assertThat(profiles.list()).map(Profile::urls).containsExactly("http://b:1", "http://t:1");
    }

    @ParameterizedTest
    @CsvSource({
        "hush, 1",
        "[a]/url=a:1/hush=, 3",
        "[a]/url=a:1/key=hush/key=hush, 4",
        "[a]/key=hush, 1",
        "[a]/url=a:1/[A]/url=b:1, 3"
    })
    void aBadLineIsToldByItsNumber(String lines, int number) throws IOException {
        run("profile set --url a:1");
        Files.writeString(profiles().file(), lines.replace('/', '\n'));

        assertThat(run("ls").err()).contains(profiles().file() + ", line " + number);
    }

    @Test
    void onlyTheOwnerMayReadAKey() throws IOException {
        assumeTrue(home.getFileSystem().supportedFileAttributeViews().contains("posix"));
        run("profile set --url a:1 --key-stdin");
        assertThat(Files.getPosixFilePermissions(profiles().file()))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));

        Files.setPosixFilePermissions(profiles().file(), PosixFilePermissions.fromString("rw-r--r--"));
        assertThat(run("ls").err()).contains("chmod 600");
    }

    @Test
    void theCommandLineAndJavaCallWithTheKeyOfTheProfile() throws IOException {
        String secret = "a secret that is long enough for a cluster";
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .clusterSecret(secret)
                .build())) {
            node.cluster().createBucket("docs");
            String url = node.httpUri().orElseThrow().toString();
            profiles().set(new Profile("default", url, Credentials.root(secret)));

            assertThat(terminal()
                            .calling(node)
                            .run("ls", "--profile", "default")
                            .out())
                    .contains("docs");
            assertThat(terminal().calling(node).run("ls", "--url", url).exitCode())
                    .isEqualTo(8);
            try (KeplerCluster cluster = profiles().get("default").connect()) {
                assertThat(cluster.buckets()).hasSize(1);
            }
        }
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void aHomeThatJavaCannotNameIsNotSkipped() {
        Terminal.Result result = new Terminal().with("HOME", "/home/m\ud800").run("ls");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.err()).contains("HOME", "cannot name");
    }
}
