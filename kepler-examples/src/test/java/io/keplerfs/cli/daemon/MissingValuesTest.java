package io.keplerfs.cli.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.Terminal;
import io.keplerfs.profile.Profile;
import io.keplerfs.profile.Profiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An empty value or an unexpanded variable becomes no default, secret or target. */
class MissingValuesTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            DATA_DIR           | ''                    | DATA_DIR is set but empty
            DATA_DIR           | /srv/${app.home}      | no shell has replaced
            DATA_DIR           | ${DATA:-x}            | no shell has replaced
            """)
    void aNewNodeRefusesIt(String name, String value, String why) {
        assertThatThrownBy(() ->
                        NodeSettings.read(ConfigFile.NONE, Map.of("NODE_ID", "never-started", name, value), Map.of()))
                .hasMessageContaining(why);
    }

    @Test
    void noKeyAndNoDirectoryIsAVariable() {
        Map<String, String> variables = Map.of(
                "NODE_ID", "never-started", "INITIAL_KEY_ID", "app", "INITIAL_KEY_SECRET", "${THE_SECRET_OF_APP}");

        assertThatThrownBy(() -> NodeSettings.read(ConfigFile.NONE, variables, Map.of()))
                .hasMessageContaining("nothing has expanded");
        assertThatThrownBy(() -> Credentials.from(Map.of("KEPLER_KEY", "${KEY}")))
                .hasMessageContaining("nothing has expanded");
        assertThatThrownBy(() -> KeplerOptions.builder().dataDirectory(Path.of("${app.home}")))
                .hasMessageContaining("nothing has expanded");
    }

    @Test
    void anEmptyAddressIsNotTheDefaultOne() {
        assertThat(new Terminal().run("ls", "--url", "").err()).contains("--url is empty");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            http://a:3000 ; staging               | http://a:3000
            http://a:3000 ;staging, since May     | http://a:3000
            http://a:3000 ; http://b_1:3000 ; old | http://a:3000,http://b_1:3000
            a:3000;b:3000                         | http://a:3000,http://b:3000
            """)
    void aCommentIsNoHostAndAnEmptyNameNoProfile(String line, String urls, @TempDir Path directory) throws IOException {
        Path file = directory.resolve("profiles");
        Profiles.in(file).set(new Profile("default", "a:3000", Credentials.NONE));
        Files.writeString(file, "[default]\nurl = " + line + "\nkey = kfs_a_b ; of Ann\n");

        assertThat(Profiles.chosenBy(Map.of("KEPLER_PROFILES_FILE", file.toString())))
                .contains(new Profile("default", urls, Credentials.of("a", "b")));
        for (String name : new String[] {"KEPLER_PROFILE", "KEPLER_URL"}) {
            assertThatThrownBy(() -> Profiles.chosenBy(Map.of("KEPLER_PROFILES_FILE", file.toString(), name, "")))
                    .hasMessageContaining(name + " is set but empty");
        }
    }
}
