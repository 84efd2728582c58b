package io.keplerfs.model;

import io.keplerfs.spi.EncryptionKeyProvider;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/** The keys that the operator has given to each node. A node may load them at any time, so each change is atomic. */
final class KeyFiles {
    static final String DEFAULT = "default";
    static final String SECOND = "second";
    static final List<String> NAMES = List.of(DEFAULT, SECOND);

    private final Map<Integer, Map<String, List<SecretKey>>> byNode = new ConcurrentHashMap<>();

    KeyFiles(int nodes, Random random) {
        Map<String, List<SecretKey>> keys = Map.of(DEFAULT, List.of(newKey(random)), SECOND, List.of(newKey(random)));
        for (int node = 0; node < nodes; node++) {
            byNode.put(node, keys);
        }
    }

    static SecretKey newKey(Random random) {
        byte[] bytes = new byte[32];
        random.nextBytes(bytes);
        return new SecretKeySpec(bytes, "AES");
    }

    EncryptionKeyProvider provider(int node) {
        return () -> of(node);
    }

    Map<String, List<SecretKey>> of(int node) {
        return byNode.getOrDefault(node, Map.of());
    }

    List<SecretKey> of(int node, String name) {
        return of(node).getOrDefault(name, List.of());
    }

    List<SecretKey> all(int node) {
        return of(node).values().stream().flatMap(List::stream).toList();
    }

    void set(int node, Map<String, List<SecretKey>> keys) {
        byNode.put(node, Map.copyOf(keys));
    }

    /** An empty list removes the name. */
    void set(int node, String name, List<SecretKey> keys) {
        Map<String, List<SecretKey>> changed = new HashMap<>(of(node));
        changed.put(name, List.copyOf(keys));
        changed.values().removeIf(List::isEmpty);
        set(node, changed);
    }

    /** A name keeps its last key, because a node cannot load an empty list. */
    void drop(int node, SecretKey key) {
        of(node).forEach((name, keys) -> {
            List<SecretKey> others = new ArrayList<>(keys);
            if (others.remove(key) && !others.isEmpty()) {
                set(node, name, others);
            }
        });
    }
}
