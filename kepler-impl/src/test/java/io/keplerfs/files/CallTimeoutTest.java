package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.sim.SimNetwork;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The timeout of a call covers its wait for a turn and its work together. The time is virtual. */
class CallTimeoutTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(4);

    static Stream<Named<Function<Bucket, CompletableFuture<?>>>> calls() {
        return Stream.of(
                Named.of(
                        "put",
                        bucket -> bucket.putAsync(
                                "a", new byte[1], PutOptions.defaults().withTimeout(TIMEOUT))),
                Named.of(
                        "delete",
                        bucket ->
                                bucket.deleteAsync("a", DeleteOptions.defaults().withTimeout(TIMEOUT))),
                Named.of(
                        "get",
                        bucket ->
                                bucket.snapshotAsync("a", GetOptions.defaults().withTimeout(TIMEOUT))),
                Named.of(
                        "head",
                        bucket -> bucket.headAsync("a", GetOptions.defaults().withTimeout(TIMEOUT))));
    }

    @ParameterizedTest
    @MethodSource("calls")
    void aCallThatHasWaitedEndsAtItsTimeout(Function<Bucket, CompletableFuture<?>> call) {
        VirtualCluster cluster = new VirtualCluster(3);
        Bucket bucket = cluster.node(1).bucket();
        cluster.put(1, "a", new byte[1]);
        cluster.network.weather(new SimNetwork.Weather(1, 0, 1));
        PutOptions brief = PutOptions.defaults().withTimeout(Duration.ofMillis(1500));
        IntStream.range(0, 128).forEach(i -> bucket.putAsync("busy" + i, new byte[1], brief));

        CompletableFuture<?> waiting = call.apply(bucket);
        cluster.pass(TIMEOUT.minusMillis(1500));
        assertThat(waiting).isNotDone();
        cluster.pass(Duration.ofMillis(1600));

        assertThat(waiting).isCompletedExceptionally();
    }
}
