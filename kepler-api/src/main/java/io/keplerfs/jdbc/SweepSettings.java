package io.keplerfs.jdbc;

import io.keplerfs.KeplerCluster;
import io.keplerfs.inner.UploadPath;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * Says what an {@link UploadSweeper} sweeps.
 *
 * @param query the text of the query, or empty for a function
 * @param revision the application's name for what the keys cover. With the query, it says which ledger counts
 * @param after the age at which a file can count as unused, and the time between two sweeps
 * @param keep how long a file stays in the trash
 * @param trustsKeys whether each sweep counts as confirmed
 */
record SweepSettings(
        KeplerCluster cluster,
        UploadPath path,
        KeysInUse.Source keys,
        String query,
        String revision,
        Duration after,
        Duration keep,
        boolean trustsKeys) {
    private static final String BETWEEN_QUERIES = "\n;";
    private static final Duration SHORTEST = Duration.ofSeconds(1);
    private static final Duration LONGEST = Duration.ofDays(36_500);

    SweepSettings {
        Objects.requireNonNull(cluster, "cluster");
        requireInRange("after", after, "A file needs that time to get its row");
        requireInRange("keep", keep, "A row needs that time to get its file back");
    }

    SweepSettings(KeplerCluster cluster, String path, KeysInUse.Source keys, String query) {
        this(cluster, UploadPath.parse(path), keys, query, "", Duration.ofDays(1), Duration.ofDays(30), false);
    }

    SweepSettings withFurtherQuery(KeyQuery more, String text) {
        return new SweepSettings(
                cluster,
                path,
                new JoinedKeys(keys, more),
                query + BETWEEN_QUERIES + text,
                revision,
                after,
                keep,
                trustsKeys);
    }

    SweepSettings withRevision(String value) {
        return new SweepSettings(cluster, path, keys, query, value, after, keep, trustsKeys);
    }

    SweepSettings withAfter(Duration value) {
        return new SweepSettings(cluster, path, keys, query, revision, value, keep, trustsKeys);
    }

    SweepSettings withKeep(Duration value) {
        return new SweepSettings(cluster, path, keys, query, revision, after, value, trustsKeys);
    }

    SweepSettings withTrustKeys(boolean value) {
        return new SweepSettings(cluster, path, keys, query, revision, after, keep, value);
    }

    /** Names the text of the query and its revision. */
    String queryHash() {
        return StoredKeys.hash(revision + "\0" + query);
    }

    KeySources sources() {
        return KeySources.of(List.of(query.split(BETWEEN_QUERIES, -1)), revision);
    }

    private static void requireInRange(String name, Duration time, String purpose) {
        if (time.compareTo(SHORTEST) < 0 || time.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException(
                    name + " is " + time.toSeconds() + " s, allowed are 1 s to 100 years. " + purpose);
        }
    }
}
