package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.node.Provisioning;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Starts applications that state the kind of their disks. The platform simulation has the deploys. */
class DisksPropertyTest {
    @ParameterizedTest
    @CsvSource({
        "temporary, enabled=true, by setting kepler.backup to none",
        "temporary, backup=offsite, this node has no target",
        "temporary, autopilot=false, kepler.autopilot is false",
        "forever, enabled=true, kepler.disks is invalid"
    })
    void aCombinationThatCannotWorkFailsTheStart(String disks, String property, String message) {
        Applications.inMemory()
                .withPropertyValues("kepler.disks=" + disks, "kepler." + property)
                .run(context -> assertThat(Applications.analysis(context.getStartupFailure()))
                        .contains(message));
    }

    @Test
    void theAutopilotNeedsTheKindOfDisks() {
        Applications.inMemory()
                .withPropertyValues("kepler.autopilot=true", "kepler.expected-nodes=3")
                .run(context -> assertThat(Applications.analysis(context.getStartupFailure()))
                        .contains("Replace it with kepler.disks"));
    }

    @Test
    @Tag("long")
    void bothProbesPassDuringAnOutageOfFilesAndSaySo() throws Exception {
        InMemoryNetwork network = InMemoryNetwork.create();
        KeplerOptions options = KeplerOptions.inMemory("a", network).httpPort(0).build();
        try (KeplerNode node = KeplerNode.start(options)) {
            await().until(() ->
                    HealthReport.readiness(node, new Provisioning()).status().equals(HealthReport.UP));
            try (KeplerNode other = Applications.node("b", network)) {
                // Each node may have founded a cluster of its own, and the two then merge.
                await().until(() -> isOneOfTwoOwners(node) && isOneOfTwoOwners(other));
                await().until(() -> other.admin().rolloutObstacle().isEmpty());
            }
            await().until(() -> !node.health().ready());

            HealthReport report = HealthReport.readiness(node, new Provisioning());
            HttpRequest probe = HttpRequest.newBuilder(
                            node.httpUri().orElseThrow().resolve("/health/ready"))
                    .build();

            assertThat(report.status()).isEqualTo(HealthReport.UP);
            assertThat(report.details()).containsEntry("writableShare", 0.0);
            assertThat(report.details().get("reason")).asString().contains("files are unavailable");
            assertThat(HttpClient.newHttpClient()
                            .send(probe, HttpResponse.BodyHandlers.discarding())
                            .statusCode())
                    .isEqualTo(200);
            assertThat(node.admin().rolloutObstacle()).isEmpty();

            Provisioning undecided = new Provisioning();
            undecided.alsoReport(() -> Optional.of("not known yet"), Optional::empty);
            assertThat(HealthReport.readiness(node, undecided).status()).isEqualTo(HealthReport.UP);
            Provisioning empty = new Provisioning();
            empty.alsoReport(() -> Optional.of("no files"), () -> Optional.of("no files"));
            assertThat(HealthReport.readiness(node, empty).status()).isEqualTo(HealthReport.OUT_OF_SERVICE);

            node.admin().announceStop();

            assertThat(HealthReport.readiness(node, new Provisioning()).status())
                    .isEqualTo(HealthReport.OUT_OF_SERVICE);
            assertThat(node.admin().rolloutObstacle()).isPresent();
        }
    }

    private static boolean isOneOfTwoOwners(KeplerNode node) {
        HealthReport report = HealthReport.readiness(node, new Provisioning());
        return node.health().ready() && Long.valueOf(2).equals(report.details().get("owners"));
    }
}
