package io.keplerfs.cluster.register;

import com.google.common.base.Strings;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.spi.RegisterKey;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Keeps listeners for prefixes of keys, each until a time. Finds those of a key without looking at the others. Thread-safe. */
final class PrefixListeners<T> {
    /** By {@link #path}. Each listener has the time at which it expires. */
    @GuardedBy("this")
    private final TreeMap<String, Map<T, Long>> byPath = new TreeMap<>();

    /** Written under the lock. */
    private volatile int size;

    /** No name of a bucket has the separator, so one bucket never matches the keys of another. */
    private static String path(String bucket, String key) {
        return bucket + '\0' + key;
    }

    /** The number of pairs of a prefix and a listener. */
    int size() {
        return size;
    }

    /** A listener that has the prefix already only gets the new time. */
    synchronized void add(String bucket, List<String> prefixes, T listener, long untilNanos) {
        for (String prefix : prefixes) {
            Map<T, Long> listeners = byPath.computeIfAbsent(path(bucket, prefix), first -> new LinkedHashMap<>());
            count(listeners.put(listener, untilNanos) == null ? 1 : 0);
        }
    }

    synchronized void remove(String bucket, List<String> prefixes, T listener) {
        for (String prefix : prefixes) {
            byPath.computeIfPresent(path(bucket, prefix), (same, listeners) -> {
                count(listeners.remove(listener) == null ? 0 : -1);
                return listeners.isEmpty() ? null : listeners;
            });
        }
    }

    /** Removes the prefixes that the key begins with, and returns their listeners that have not expired. */
    synchronized Set<T> take(RegisterKey key, long nowNanos) {
        Set<T> found = new LinkedHashSet<>();
        String rest = path(key.bucket(), key.key());
        // The longest prefix of a text is its floor, or else a prefix of what the text and its floor share.
        for (var floor = byPath.floorEntry(rest); floor != null; floor = byPath.floorEntry(rest)) {
            rest = Strings.commonPrefix(rest, floor.getKey());
            if (rest.equals(floor.getKey())) {
                byPath.remove(rest);
                count(-floor.getValue().size());
                floor.getValue().forEach((listener, untilNanos) -> {
                    if (untilNanos - nowNanos > 0) {
                        found.add(listener);
                    }
                });
            }
        }
        return found;
    }

    synchronized void removeExpired(long nowNanos) {
        byPath.values().forEach(listeners -> listeners.values().removeIf(untilNanos -> untilNanos - nowNanos <= 0));
        byPath.values().removeIf(Map::isEmpty);
        size = byPath.values().stream().mapToInt(Map::size).sum();
    }

    private synchronized void count(int more) {
        size += more;
    }
}
