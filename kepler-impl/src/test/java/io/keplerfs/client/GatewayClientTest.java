package io.keplerfs.client;

import static io.keplerfs.DefaultWait.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.IndeterminateException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.values.VersionId;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class GatewayClientTest {
    private final CountDownLatch end = new CountDownLatch(1);
    private final GatewayClient client = new GatewayClient(
            new Connections(new GatewayClock(() -> 0), Optional.empty()),
            new GatewaySelector(List.of(Gateway.of(URI.create("http://a"))), () -> 0),
            Thread::new,
            Thread::new);

    @AfterEach
    void close() {
        end.countDown();
        client.close();
    }

    @Test
    void aCallThatStillWaitsForAThreadIsRefusedAtClose() {
        for (int running = 0; running < 64; running++) {
            client.async(() -> await(end));
        }
        CompletableFuture<Boolean> waiting = client.async(() -> true);

        client.close();

        assertThat(waiting).failsWithin(PATIENCE).withThrowableThat().withCauseInstanceOf(UnavailableException.class);
    }

    @Test
    void moreWaitingCallsThanTheLimitAreRefusedAtOnce() {
        for (int call = 0; call < 64 + 65_536; call++) {
            assertThat(client.async(() -> await(end))).isNotDone();
        }

        assertThat(client.async(() -> true))
                .isCompletedExceptionally()
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withMessageContaining("65536 wait");
    }

    @Test
    void aCallThatGetsNoThreadInTimeIsNeverSent() {
        for (int running = 0; running < 64; running++) {
            client.async(() -> await(end));
        }
        Duration brief = Duration.ofMillis(20);
        PutOptions again = PutOptions.defaults().retryOf(VersionId.notBefore(1, 2));

        assertThat(client.async(client.deadline(brief), () -> true))
                .failsWithin(PATIENCE)
                .withThrowableThat()
                .withCauseInstanceOf(UnavailableException.class)
                .withMessageContaining("Nothing was sent");
        assertThat(client.async(client.deadline(brief), again, () -> true))
                .failsWithin(PATIENCE)
                .withThrowableThat()
                .withCauseInstanceOf(IndeterminateException.class);
    }

    @Test
    void aBlockingCallDoesNotWaitForAsyncOnes() {
        for (int running = 0; running < 64; running++) {
            client.async(() -> await(end));
        }

        assertThat(client.direct().async(() -> true)).succeedsWithin(PATIENCE);
    }

    private static boolean await(CountDownLatch latch) throws InterruptedException {
        latch.await();
        return true;
    }
}
