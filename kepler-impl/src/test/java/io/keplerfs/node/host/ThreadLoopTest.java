package io.keplerfs.node.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.base.async.ClusterTime;
import io.keplerfs.base.async.NodeFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ThreadLoopTest {
    private final ThreadLoop loop =
            new ThreadLoop(Thread::new, new ClusterTime(System::nanoTime, 0), new Random(1), new NodeFailure());

    @AfterEach
    void close() {
        loop.close();
    }

    @Test
    void everyTaskRunsInTheOrderOfItsThreadBeforeTheLoopEnds() {
        List<List<Integer>> ran = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        List<Integer> numbers = IntStream.range(0, 20_000).boxed().toList();
        ran.parallelStream().forEach(list -> numbers.forEach(number -> loop.execute(() -> list.add(number))));
        loop.close();
        assertThat(ran).allMatch(numbers::equals);
    }

    @Test
    void endlessTasksDoNotHoldUpATimer() {
        CompletableFuture<Void> timer = loop.elapsed(Duration.ofMillis(50));
        repeatUntil(timer);
        assertThat(timer).succeedsWithin(Duration.ofMinutes(1));
    }

    private void repeatUntil(CompletableFuture<Void> end) {
        if (!end.isDone()) {
            loop.execute(() -> repeatUntil(end));
        }
    }
}
