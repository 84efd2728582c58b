package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileVersion;
import io.keplerfs.ListOptions;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.Ordinals;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Lists versions whose ids tell nothing about their order, while the caller removes some. */
class VersionCursorTest {
    private static final String KEY = "a";

    private final VirtualCluster cluster = new VirtualCluster(3, FormatLevel.SIX);
    private final VersionedBucket bucket = new VersionedBucket(cluster);
    private final Random random = new Random(1);
    private final List<VersionId> newestFirst = new ArrayList<>();

    private void put(int count) {
        for (int version = 0; version < count; version++) {
            VersionId id = VersionId.notBefore(cluster.millis() + random.nextInt(500), random.nextLong());
            newestFirst.add(
                    0,
                    bucket.put(KEY, new byte[1], VersionedBucket.HEAVY.withVersion(id))
                            .version());
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 24, 1", "24, 0, 1", "24, 0, 5", "14, 14, 3"})
    void eachVersionIsListedOnce(int beforeRise, int afterRise, int pageSize) {
        bucket.set(Versioning.ON);
        put(beforeRise);
        assertThat(bucket.history(KEY).items())
                .map(History.Item::ordinal)
                .allMatch(ordinal -> ordinal == Ordinals.NONE);
        cluster.raiseLevel();
        put(afterRise);
        assertThat(bucket.history(KEY).pages()).isNotEmpty();

        List<FileVersion> listed = bucket.list(ListOptions.prefix("").withPageSize(pageSize), page -> {
            if (random.nextInt(3) > 0) {
                bucket.remove(
                        KEY,
                        page.versions().get(page.versions().size() - 1).file().version());
            }
        });

        assertThat(listed).map(version -> version.file().version()).isEqualTo(newestFirst);
    }

    @ParameterizedTest
    @CsvSource({"2", "3"})
    void aVersionThatTakesThePlaceOfRemovedOnesIsNotListedAsAnOlderOne(int removed) {
        cluster.raiseLevel();
        bucket.set(Versioning.ON);
        put(3);
        List<VersionId> before = List.copyOf(newestFirst);

        List<FileVersion> listed = bucket.list(ListOptions.prefix("").withPageSize(1), page -> {
            if (newestFirst.equals(before)) {
                before.subList(0, removed).forEach(id -> bucket.remove(KEY, id));
                cluster.pass(Duration.ofMillis(100));
                put(1);
            }
        });

        assertThat(listed).map(version -> version.file().version()).doesNotContain(newestFirst.get(0));
    }
}
