package io.keplerfs.testcluster;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.DefaultWait;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class DefaultWaitTest {
    /** Awaitility tells its default only when it refuses a longer delay. */
    @Test
    void theDefaultOfTheApiModuleAppliesHereToo() {
        assertThatThrownBy(() -> await().pollDelay(Duration.ofHours(1)).until(() -> true))
                .hasMessageContaining("Timeout (" + DefaultWait.PATIENCE.toSeconds() + " seconds)");
    }
}
