package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class KeyStartupTest {
    @Test
    void aKeyServiceThatHangsFailsTheStart() {
        KeplerOptions options = KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .encryptionKeys(() -> {
                    try {
                        new CountDownLatch(1).await();
                        return Map.of();
                    } catch (InterruptedException ended) {
                        Thread.currentThread().interrupt();
                        throw new InterruptedIOException();
                    }
                })
                .build();
        KeyStartup startup = new KeyStartup(Thread::new, Duration.ofMillis(1), Duration.ofMillis(2));

        assertThatThrownBy(() -> startup.load(options, new SplittableRandom(1)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("has not responded");
        assertThat(Thread.interrupted()).isFalse();
    }
}
