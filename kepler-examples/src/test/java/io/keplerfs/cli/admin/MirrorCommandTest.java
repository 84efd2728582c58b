package io.keplerfs.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.BucketSettings;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cli.Terminal;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MirrorCommandTest {
    private static KeplerNode start(String label, List<Target> targets) throws IOException {
        return KeplerNode.start(KeplerOptions.inMemory(label, InMemoryNetwork.create())
                .httpPort(0)
                .targets(targets)
                .build());
    }

    @Test
    void aWrongCommandLineIsRefusedBeforeAnyCall() {
        Terminal terminal = new Terminal();

        assertThat(terminal.run("mirror", "add", "photos").err()).contains("Missing", "TARGET");
        assertThat(terminal.run("mirror", "pause", "photos", "offsite", "--no-deletes")
                        .exitCode())
                .isEqualTo(2);
        assertThat(terminal.run("mirror", "resume", "photos", "offsite", "--from", "then")
                        .exitCode())
                .isEqualTo(2);
        assertThat(terminal.connectedTo()).isEmpty();
    }

    @Test
    @Tag("long")
    void theKeyOfAKeplerTargetWithVersionsGetsAWarningAndTheMirrorNoProblem() throws IOException {
        try (KeplerNode site = start("site", List.of());
                KeplerNode node = start(
                        "a",
                        List.of(Target.kepler(
                                "offsite", site.httpUri().orElseThrow().toString(), "", "")))) {
            site.cluster().createBucket("photos");
            site.cluster().changeBucket("photos", settings -> settings.withVersioning(BucketSettings.Versioning.ON));
            node.cluster().createBucket("photos");

            var added = new Terminal().calling(node).run("mirror", "add", "photos", "offsite");

            assertThat(added.exitCode()).isZero();
            assertThat(added.err()).contains("the access key of target 'offsite' can remove versions");
            var asJson = new Terminal().calling(node).run("mirror", "add", "photos", "offsite", "--json");
            assertThat(asJson.err()).startsWith("{\"warning\":\"the access key of target 'offsite' can remove");
            assertThat(ClusterAdmin.of(node.cluster()).mirrors().list().get(0).problem())
                    .isEmpty();
        }
    }

    @Test
    @Tag("long")
    void anOperatorAddsPausesAndRemovesAMirrorAndTheStatusNamesATargetThatIsDown() throws IOException {
        KeplerNode site = start("site", List.of());
        String url = site.httpUri().orElseThrow().toString();
        try (site;
                KeplerNode node = start("a", List.of(Target.kepler("offsite", url, "", "")))) {
            Terminal terminal = new Terminal().calling(node);
            site.cluster().createBucket("photos");
            node.cluster().createBucket("photos");
            assertThat(terminal.run("mirror").out()).contains("no mirrors");
            assertThat(terminal.run("mirror", "add", "photos", "other").exitCode())
                    .isEqualTo(3);

            assertThat(terminal.run("mirror", "add", "photos", "offsite", "--no-deletes")
                            .out())
                    .contains("mirror, no deletes");
            assertThat(terminal.run("mirror", "pause", "photos/", "offsite", "--json")
                            .out())
                    .containsPattern("\"state\": ?\"paused\"");
            site.close();
            node.cluster().bucket("photos").put("file", new byte[1]);
            assertThat(terminal.run("mirror", "resume", "photos", "offsite", "--from", "all")
                            .exitCode())
                    .isZero();

            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(terminal.run("status").out())
                            .contains("warning: the mirror of photos to offsite is retrying"));
            assertThat(terminal.run("mirror", "remove", "photos", "offsite").exitCode())
                    .isZero();
            assertThat(terminal.run("mirror", "remove", "photos", "offsite").exitCode())
                    .isEqualTo(3);
        }
    }
}
