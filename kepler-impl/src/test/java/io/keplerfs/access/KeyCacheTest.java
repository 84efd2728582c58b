package io.keplerfs.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class KeyCacheTest {
    private final SimLoop world = new SimLoop(1);
    private final List<CompletableFuture<KeyTable>> reads = new ArrayList<>();
    private final KeyCache cache = new KeyCache(new SimProcess(world, 0), () -> {
        reads.add(new CompletableFuture<>());
        return reads.get(reads.size() - 1);
    });

    private void pass(long millis) {
        world.runUntil(() -> false, Duration.ofMillis(millis));
    }

    @Test
    void strangersCauseAtMostTenReadsASecond() {
        for (int millis = 0; millis < 1000; millis++) {
            cache.refresh();
            pass(1);
            reads.forEach(read -> read.complete(new KeyTable()));
        }
        assertThat(reads).hasSizeBetween(2, 10);
    }

    @Test
    void afterAMinuteWithoutAMajorityOnlyAnOfflineKeyCounts() {
        KeyTable keys = new KeyTable();
        keys.put(key("plain", Rights.NONE));
        keys.put(key("till", Rights.NONE.with(Right.OFFLINE, Rights.EVERY_BUCKET)));
        cache.refresh();
        pass(1);
        reads.get(0).complete(keys);

        pass(55_000);
        assertThat(decideInOutage("plain")).isCompletedWithValue(true);

        pass(5_000);
        assertThat(cache.find("plain")).isEmpty();
        assertThat(decideInOutage("plain"))
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withMessageContaining("'offline'");
        assertThat(decideInOutage("till")).isCompletedWithValue(true);

        CompletableFuture<Boolean> afterwards = decide("plain");
        reads.get(reads.size() - 1).complete(keys);
        pass(1);
        assertThat(afterwards).isCompletedWithValue(true);
    }

    private static StoredKey key(String id, Rights rights) {
        StoredKey key =
                StoredKey.create(id, "secret", AccessKeyOptions.unchanged().withRights(rights), Instant.EPOCH);
        return StoredKey.fromBytes(id, key.toBytes());
    }

    private CompletableFuture<Boolean> decide(String id) {
        CompletableFuture<Boolean> outcome =
                cache.decide(id, () -> cache.find(id).isPresent(), found -> found);
        pass(200);
        return outcome;
    }

    private CompletableFuture<Boolean> decideInOutage(String id) {
        CompletableFuture<Boolean> outcome = decide(id);
        reads.forEach(read -> read.completeExceptionally(new IllegalStateException("too few nodes answer")));
        pass(1);
        return outcome;
    }

    @Test
    void aReadThatBeganLongAgoAnswersNoLaterQuestion() {
        cache.refresh();
        pass(6000);
        CompletableFuture<Boolean> later = cache.refresh();

        reads.get(0).complete(new KeyTable());
        pass(200);
        assertThat(later).isNotDone();
        assertThat(cache.isFresh()).isFalse();

        reads.get(1).complete(new KeyTable());
        pass(1);
        assertThat(later).isCompletedWithValue(true);
        assertThat(cache.isFresh()).isTrue();
    }
}
