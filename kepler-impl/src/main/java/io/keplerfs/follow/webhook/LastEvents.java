package io.keplerfs.follow.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.keplerfs.Change;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Remembers, in memory, the version that a receiver last heard of for each key. It covers what {@link ToldVersions} cannot: bursts,
 * and edits that were stored below format level 3, whose changes lack a time. Thread-safe.
 */
final class LastEvents {
    /** About 5 MB. */
    static final int MAX_KEYS = 32_768;

    private record Told(VersionId version, Optional<Instant> since) {}

    private final RandomGenerator random;

    /** By the hash of the key. Guarded by this. */
    private final NavigableMap<Long, Told> byKey = new TreeMap<>();

    LastEvents(RandomGenerator random) {
        this.random = random;
    }

    /** False if the version has become the newest once more. */
    synchronized boolean has(Change change) {
        Told told = byKey.get(hash(change.key()));
        return told != null
                && told.version.equals(change.version())
                && (told.since.isEmpty() || change.newestSince().isEmpty() || told.since.equals(change.newestSince()));
    }

    /** Comes before a request, which may arrive even if it fails. */
    synchronized void forget(String key) {
        byKey.remove(hash(key));
    }

    /**
     * A random key makes room. The edits of a receiver come back in the order of its events, so without the oldest key, each edit of a
     * long backlog would be missed, and cause the next one.
     *
     * @param version that of the event, which may be later than the change
     */
    synchronized void add(Change change, VersionId version) {
        if (byKey.size() >= MAX_KEYS) {
            byKey.remove(Objects.requireNonNullElse(byKey.ceilingKey(random.nextLong()), byKey.firstKey()));
        }
        byKey.put(
                hash(change.key()),
                new Told(version, version.equals(change.version()) ? change.newestSince() : Optional.empty()));
    }

    private static long hash(String key) {
        return Hashing.murmur3_128().hashString(key, UTF_8).asLong();
    }
}
