package io.keplerfs.backend.swim;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.SeedProvider;
import io.keplerfs.base.net.SeedHistory;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class ProvidedSeedsTest {
    private final List<Thread> calls = new ArrayList<>();
    private final List<List<GossipAddress>> reported = new ArrayList<>();
    private volatile SeedProvider provider = () -> List.of("a:4000");
    private final ProvidedSeeds seeds = new ProvidedSeeds(
            new SeedHistory(() -> provider.seeds()),
            task -> {
                calls.add(new Thread(task));
                return calls.get(calls.size() - 1);
            },
            () -> reported.add(this.seeds.last()));

    private void tickAndWait(boolean alone, long second) throws InterruptedException {
        seeds.tick(alone, SECONDS.toNanos(second));
        calls.get(calls.size() - 1).join(30_000);
    }

    @Test
    void aNodeAsksEachSecondWhileItIsAloneAndSeldomAmongMembers() throws Exception {
        tickAndWait(true, 0);
        tickAndWait(true, 1);
        tickAndWait(false, 30);
        assertThat(calls).hasSize(2);

        provider = () -> List.of("b:4000");
        tickAndWait(false, 31);
        assertThat(seeds.last()).containsExactly(new GossipAddress("b", 4000));
    }

    @Test
    void eachNewAnswerIsReportedOnceWithoutAFurtherTick() throws Exception {
        tickAndWait(true, 0);
        tickAndWait(true, 1);
        provider = () -> List.of("b:4000");
        tickAndWait(true, 2);

        assertThat(reported)
                .containsExactly(List.of(new GossipAddress("a", 4000)), List.of(new GossipAddress("b", 4000)));
    }

    @Test
    void theLastGoodAnswerStaysWhenTheProviderFails() throws Exception {
        tickAndWait(true, 0);
        provider = () -> {
            throw new IOException("the registry is down");
        };
        tickAndWait(true, 1);
        provider = () -> List.of("b:4000", "no port");
        tickAndWait(true, 2);

        assertThat(calls).hasSize(3);
        assertThat(seeds.last()).containsExactly(new GossipAddress("a", 4000));
    }

    @Test
    void aMemberAsksARegistryEachSecondUntilItAnswersAgain() throws Exception {
        SeedProvider registry = new SeedProvider() {
            @Override
            public List<String> seeds() throws IOException {
                if (calls.size() < 3) {
                    throw new IOException("the registry is down");
                }
                return List.of();
            }

            @Override
            public boolean registersNodes() {
                return true;
            }
        };
        ProvidedSeeds registered = new ProvidedSeeds(registry, task -> {
            calls.add(new Thread(task));
            return calls.get(calls.size() - 1);
        });

        for (int second = 0; second < 10; second++) {
            registered.tick(false, SECONDS.toNanos(second));
            calls.get(calls.size() - 1).join(30_000);
        }

        assertThat(calls).hasSize(3);
    }

    @Test
    void aCallThatHangsIsInterruptedBeforeTheNextOneBegins() throws Exception {
        CountDownLatch began = new CountDownLatch(1);
        provider = () -> {
            try {
                began.countDown();
                new CountDownLatch(1).await();
                return List.of();
            } catch (InterruptedException interrupted) {
                throw new InterruptedIOException();
            }
        };
        seeds.tick(true, 0);
        began.await();
        seeds.tick(true, SECONDS.toNanos(9));
        assertThat(calls).singleElement().matches(Thread::isAlive);

        provider = () -> List.of("b:4000");
        tickAndWait(true, 10);
        tickAndWait(true, 11);
        assertThat(seeds.last()).containsExactly(new GossipAddress("b", 4000));
    }
}
