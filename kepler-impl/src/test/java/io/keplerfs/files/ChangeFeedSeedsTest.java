package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.DeleteOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.SimNetwork.Weather;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.FeedQuery;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Mirrors a bucket through its feed, while messages get lost and nodes crash and join. The subscriber changes its node for each
 * page, and often stops within one. Each key has one writer, whose next write waits for the last. So the order of versions is known.
 * A second subscriber follows only some keys, and waits for their changes.
 */
@Tag("long")
@Tag("busy")
class ChangeFeedSeedsTest {
    private static final int KEYS = 30;
    private static final List<String> SOME = List.of("key-1", "key-25");

    private final VirtualCluster cluster = new VirtualCluster(3);
    private final Map<VersionId, Integer> numbers = new HashMap<>();
    private final Map<String, CompletableFuture<?>> writing = new HashMap<>();
    private final Map<String, Change> mirror = new HashMap<>();
    private Optional<String> cursor = Optional.empty();
    private final Map<String, Change> someKeys = new HashMap<>();
    private Optional<String> cursorOfSome = Optional.empty();
    private CompletableFuture<?> waiting = CompletableFuture.completedFuture(null);
    private Random random;

    static LongStream seeds() {
        return Seeds.range(Seeds.count(1));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @ExtendWith(SeedReplay.class)
    @Tag("promise")
    @Tag("seeds")
    void theMirrorNeverGoesBackAndEndsAsTheBucketIs(long seed) {
        random = new Random(seed);
        for (int round = 0; round < 4; round++) {
            VirtualCluster.Node victim = cluster.nodes.get(random.nextInt(cluster.nodes.size()));
            cluster.network.weather(new Weather(0.03, 0.03, 20, 0));
            work(60);
            victim.crash();
            waiting.cancel(false); // the call may have been on that node, and then never ends
            work(60);
            victim.restart();
            cluster.network.weather(Weather.FINE);
            cluster.until(() -> victim.cluster != null);
            cluster.pass(Duration.ofSeconds(random.nextInt(100)));
            cluster.join();
        }
        cluster.pass(Duration.ofMinutes(1));
        Map<String, VersionId> files = new HashMap<>();
        for (int key = 0; key < KEYS; key++) {
            cluster.await(anyBucket().findAsync("key-" + key)).ifPresent(file -> files.put(file.key(), file.version()));
        }
        ChangePage page;
        do {
            page = cluster.await(anyBucket().changePageAsync(cursor));
            take(page, page.changes().size());
        } while (page.more());

        Map<String, VersionId> mirrored = new HashMap<>();
        mirror.values().stream()
                .filter(change -> !change.deleted())
                .forEach(change -> mirrored.put(change.key(), change.version()));
        assertThat(mirrored).isNotEmpty().isEqualTo(files);

        do {
            page = cluster.await(((InnerBucket) anyBucket()).changePageAsync(new FeedQuery(cursorOfSome, SOME, false)));
            takeSome(page);
        } while (page.more());
        assertThat(Maps.transformValues(Maps.filterValues(someKeys, change -> !change.deleted()), Change::version))
                .isNotEmpty()
                .isEqualTo(Maps.filterKeys(files, key -> FeedQuery.matches(SOME, key)));
    }

    private void waitForSome() {
        if (waiting.isDone()) {
            waiting = ((InnerBucket) anyBucket())
                    .changePageAsync(new FeedQuery(cursorOfSome, SOME, true))
                    .thenAccept(this::takeSome);
        }
    }

    private void takeSome(ChangePage page) {
        page.changes().forEach(change -> someKeys.put(change.key(), change));
        cursorOfSome = Optional.of(page.cursor());
    }

    private Bucket anyBucket() {
        List<VirtualCluster.Node> up =
                cluster.nodes.stream().filter(VirtualCluster.Node::isUp).toList();
        return up.get(random.nextInt(up.size())).bucket();
    }

    private void work(int steps) {
        for (int step = 0; step < steps; step++) {
            write("key-" + random.nextInt(KEYS));
            waitForSome();
            cluster.pass(Duration.ofMillis(random.nextInt(20)));
            if (random.nextInt(8) == 0) {
                cluster.await(anyBucket()
                                .changePageAsync(cursor)
                                .handle((page, unavailable) -> Optional.ofNullable(page)))
                        .ifPresent(
                                page -> take(page, random.nextInt(page.changes().size() + 1)));
            }
        }
    }

    /** A write of unknown outcome may appear at any time. So it has no place in the order. */
    private void write(String key) {
        if (writing.containsKey(key) && !writing.get(key).isDone()) {
            return;
        }
        VersionId id = VersionId.notBefore(cluster.node(1).process.time().millis(), random.nextLong());
        CompletableFuture<?> write = random.nextInt(4) == 0
                ? anyBucket().deleteAsync(key, DeleteOptions.defaults().withVersion(id))
                : anyBucket().putAsync(key, new byte[1], PutOptions.defaults().withVersion(id));
        writing.put(key, write.thenRun(() -> numbers.put(id, numbers.size())));
    }

    private void take(ChangePage page, int count) {
        for (Change change : page.changes().subList(0, count)) {
            Change last = mirror.put(change.key(), change);
            if (last != null && numbers.containsKey(last.version()) && numbers.containsKey(change.version())) {
                assertThat(numbers.get(change.version())).isGreaterThanOrEqualTo(numbers.get(last.version()));
            }
            cursor = Optional.of(change.cursor());
        }
        if (count == page.changes().size()) {
            cursor = Optional.of(page.cursor());
        }
    }
}
