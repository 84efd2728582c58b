package io.keplerfs.sim.features;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.PutOptions;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Counts the requests of puts beside a mirror. In virtual time, no put needs a second round because its machine is busy. */
class FollowerCostTest {
    private final ClustersApart apart = new ClustersApart(0, List.of(3, 1));
    private final WholeNode first = apart.clusters.get(0).get(0);

    @Test
    void aBucketWithoutARuleCostsNoFurtherMessage() throws Exception {
        List<Long> without = requestsOfEachPut("before");
        List<Throwable> bugs = new ArrayList<>();
        try (SimThreads threads = new SimThreads()) {
            VirtualTimeLimitsTest.startMirror(apart, threads, bugs);
            apart.put(first, "followed", "1");
            apart.until(
                    () -> apart.read(apart.clusters.get(1).get(0), "followed").equals("1"));

            assertThat(requestsOfEachPut("beside")).doesNotContain(0L).isEqualTo(without);
        }
        assertThat(bugs).isEmpty();
    }

    /** Puts twenty files into a new bucket, and counts the requests that name each, until a follower would have sent it. */
    private List<Long> requestsOfEachPut(String name) {
        Bucket bucket = apart.await(first.cluster().createBucketAsync(name));
        List<String> requests = new ArrayList<>();
        apart.world.network().watcher = (to, kind, isAnswer, message) -> {
            if (!isAnswer) {
                requests.add(ISO_8859_1.decode(message.head().duplicate()).toString());
            }
        };
        List<String> keys =
                IntStream.range(0, 20).mapToObj(i -> name + "-" + i + ".bin").toList();
        PutOptions all = PutOptions.defaults().withDurability(Durability.ALL);
        keys.forEach(key -> apart.await(bucket.putAsync(key, new byte[1], all)));
        apart.pass(Duration.ofSeconds(15));
        return keys.stream()
                .map(key -> requests.stream()
                        .filter(request -> request.contains(key))
                        .count())
                .toList();
    }
}
