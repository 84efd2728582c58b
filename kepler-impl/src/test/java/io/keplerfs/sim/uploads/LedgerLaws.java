package io.keplerfs.sim.uploads;

import io.keplerfs.sim.uploads.ShopDatabase.Release;
import java.util.Collection;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Knows which keys a ledger may have, and which it must have. It may have those that its query or a narrower one has returned, and those of rollbacks and
 * {@code deleteAfterCommit}. It must have them if no fault has met that call, and no other release has been at work since.
 */
final class LedgerLaws {
    private final Map<Release, Set<String>> possible = new EnumMap<>(Release.class);
    private final Map<Release, Map<String, Long>> certainSinceNanos = new EnumMap<>(Release.class);
    private final Map<Release, Long> activeAtNanos = new EnumMap<>(Release.class);

    LedgerLaws() {
        for (Release release : Release.values()) {
            possible.put(release, new TreeSet<>());
            certainSinceNanos.put(release, new TreeMap<>());
        }
    }

    void mayLearn(Release release, String key) {
        possible.get(release).add(key);
        if (release == Release.FIRST) {
            possible.get(Release.COMPLETE).add(key);
        }
    }

    boolean mayHave(Release release, String key) {
        return possible.get(release).contains(key);
    }

    /** @param nanos when the call began */
    void hasLearned(Release release, Collection<String> keys, long nanos) {
        keys.forEach(key -> certainSinceNanos.get(release).merge(key, nanos, Math::max));
    }

    /** The key may have had no file for a while, and then a sweep forgets it. */
    void isWrittenAgain(String key) {
        certainSinceNanos.values().forEach(keys -> keys.remove(key));
    }

    void isActive(Release release, long nanos) {
        activeAtNanos.put(release, nanos);
    }

    boolean mustHave(Release release, String key) {
        Long since = certainSinceNanos.get(release).get(key);
        return since != null
                && activeAtNanos.entrySet().stream()
                        .allMatch(other -> other.getKey() == release || other.getValue() < since);
    }
}
