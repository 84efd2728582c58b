package io.keplerfs.base.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the lobby on a real port. */
@Tag("long")
class LobbyTest {
    private static final int ROUNDS = 100_000;

    /** A start that fails closes the lobby while its thread begins. Each round lets the close come at another moment. */
    @Test
    void aCloseSucceedsWhileTheThreadBegins() throws Exception {
        Lobby.Protocol protocol = mock(Lobby.Protocol.class);
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try {
            for (int round = 0; round < ROUNDS; round++) {
                Lobby lobby = Lobby.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                CountDownLatch begins = new CountDownLatch(1);
                CompletableFuture<Void> served = CompletableFuture.runAsync(
                        () -> {
                            begins.countDown();
                            lobby.run(protocol, Duration.ofSeconds(1), System::nanoTime);
                        },
                        thread);
                if (round % 2 == 0) {
                    begins.await();
                } else {
                    for (int spin = 0; spin < round % 200; spin++) {
                        Thread.onSpinWait();
                    }
                }

                lobby.close();

                assertThat(served).succeedsWithin(Duration.ofSeconds(30));
            }
        } finally {
            thread.shutdownNow();
        }
    }
}
