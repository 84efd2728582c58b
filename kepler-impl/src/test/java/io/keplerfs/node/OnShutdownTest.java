package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.values.Disks;
import io.keplerfs.values.OnShutdown;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Closes nodes of a plain Java program that has chosen what a stop does. */
class OnShutdownTest {
    private static final Duration PATIENCE = Duration.ofSeconds(25);

    private final InMemoryNetwork network = InMemoryNetwork.create();

    @ParameterizedTest
    @CsvSource({"DRAIN, false, 1", "LEAVE, true, 2"})
    @Tag("long")
    void theChoiceOverrulesTheDefault(OnShutdown choice, boolean autopilot, int remaining) throws Exception {
        KeplerNode first = KeplerNode.start(options("first")
                .onShutdown(choice)
                .disks(Disks.LASTING)
                .autopilot(autopilot)
                .expectedNodes(1)
                .build());
        try {
            assertThat(first.awaitReady(PATIENCE)).isTrue();
            first.cluster().createBucket("files").put("a", new byte[140_000]);
            try (KeplerNode second = KeplerNode.start(options("second").build())) {
                Awaitility.await().until(() -> {
                    ViewStatus view = second.cluster().admin().views().status();
                    return view.settled() && view.members().size() == 2;
                });

                first.close();

                Awaitility.await()
                        .until(() -> second.cluster()
                                        .admin()
                                        .views()
                                        .status()
                                        .members()
                                        .size()
                                == remaining);
                if (choice == OnShutdown.DRAIN) {
                    assertThat(second.cluster().bucket("files").get("a")).hasSize(140_000);
                }
            }
        } finally {
            first.close();
        }
    }

    @Test
    void anImpossibleDrainEndsWithItsTimeout() throws Exception {
        KeplerNode only = KeplerNode.start(options("only")
                .onShutdown(OnShutdown.DRAIN)
                .drainTimeout(Duration.ofMillis(100))
                .build());
        assertThat(only.awaitReady(PATIENCE)).isTrue();

        only.close();

        assertThat(only.health().live()).isFalse();
    }

    private KeplerOptions.Builder options(String label) {
        return KeplerOptions.inMemory(label, network).replicationFactor(1);
    }
}
