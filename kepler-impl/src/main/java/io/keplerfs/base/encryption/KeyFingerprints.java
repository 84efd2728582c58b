package io.keplerfs.base.encryption;

import com.google.common.collect.ImmutableSortedMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The keys of one node, without their secrets.
 *
 * @param byName the fingerprints of each name, in the order of its keys. No list is empty
 */
public record KeyFingerprints(Map<String, List<String>> byName) {
    public static final KeyFingerprints NONE = new KeyFingerprints(Map.of());

    public KeyFingerprints {
        byName = ImmutableSortedMap.copyOf(byName);
    }

    public List<String> of(String name) {
        return byName.getOrDefault(name, List.of());
    }

    public Optional<String> first(String name) {
        return of(name).stream().findFirst();
    }

    public boolean isEmpty() {
        return byName.isEmpty();
    }

    public boolean has(String fingerprint) {
        return byName.values().stream().anyMatch(keys -> keys.contains(fingerprint));
    }
}
