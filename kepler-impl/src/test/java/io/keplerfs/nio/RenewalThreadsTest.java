package io.keplerfs.nio;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Subscription;
import io.keplerfs.nio.protocol.Environment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** The real threads that renew file locks. */
class RenewalThreadsTest {
    @Test
    void renewalsThatHangTakeFewThreadsAndHoldUpNoOtherGroup() throws Exception {
        Duration pause = Duration.ofMillis(10);
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        CountDownLatch notBegun = new CountDownLatch(100);
        CountDownLatch other = new CountDownLatch(2);
        List<Subscription> all = new ArrayList<>();
        try {
            for (int lock = 0; lock < 100; lock++) {
                all.add(Environment.PROCESS.repeat("silent", pause, () -> {
                    notBegun.countDown();
                    answer.join();
                }));
            }
            all.add(Environment.PROCESS.repeat("working", pause, other::countDown));

            assertThat(other.await(60, SECONDS)).isTrue();
            assertThat(notBegun.getCount()).isGreaterThanOrEqualTo(92);
            answer.complete(true);
            assertThat(notBegun.await(60, SECONDS)).isTrue();
        } finally {
            all.forEach(Subscription::close);
            answer.complete(true);
        }
    }
}
