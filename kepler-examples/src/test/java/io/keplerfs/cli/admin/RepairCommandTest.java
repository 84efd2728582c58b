package io.keplerfs.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.Terminal;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RecurringJob;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RepairCommandTest {
    @Test
    @Tag("long")
    void theJobsOfANodeReachTheCommandLineAndTheMetrics() throws IOException {
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            Terminal terminal = new Terminal().calling(node);

            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(terminal.run("repair").out())
                            .containsPattern("garbage-collection +1 +\\d{4}-\\S+Z +0 +-")
                            .contains("tombstone-sweep", "multipart-sweep"));
            assertThat(terminal.run("repair", "--json").out())
                    .contains("{\"name\":\"garbage-collection\",\"lastSuccessAt\":");
            assertThat(node.measures())
                    .filteredOn(measure -> measure.labels().equals("work=\"garbage-collection\""))
                    .map(measure -> measure.name() + " " + (measure.value() > 0))
                    .containsExactly(
                            "kepler_job_failures_total false", "kepler_job_last_success_timestamp_seconds true");
        }
    }

    @Test
    void aJobShowsItsOldestSuccessAndWhereItFails() {
        RepairReport report = new RepairReport(List.of(node(1, 9, 0), node(2, 5, 3), node(3, 7, 1)), List.of());

        assertThat(RepairText.text(report, new ViewStatus(1, true, 3, 0, List.of(), List.of(), "")))
                .containsPattern("sweep +3 +1970-01-01T00:00:05Z +12 +n2, n3");
    }

    private static RepairStatus node(int number, long successSecond, long inARow) {
        RecurringJob job = new RecurringJob("sweep", Optional.of(Instant.ofEpochSecond(successSecond)), 4, inARow);
        return new RepairStatus(
                NodeId.parse("00000000-0000-4000-8000-00000000000" + number),
                "n" + number,
                List.of(),
                List.of(),
                0,
                1,
                0,
                0,
                List.of(job),
                Optional.empty());
    }
}
