package io.keplerfs.access;

import io.keplerfs.admin.AccessKey;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Holds access keys and their users. A change costs the same however many there are. One thread writes, and any may read. */
public final class KeyTable {

    private final Map<String, StoredKey> keys = new ConcurrentHashMap<>();
    private final Users users = new Users();

    public Optional<StoredKey> find(String id) {
        return Optional.ofNullable(keys.get(id));
    }

    /** By id. */
    public List<AccessKey> withoutSecrets() {
        return keys.values().stream()
                .map(StoredKey::key)
                .sorted(Comparator.comparing(AccessKey::id))
                .toList();
    }

    public int size() {
        return keys.size();
    }

    public Users users() {
        return users;
    }

    /** Adds a key, or replaces the one with its id. */
    public void put(StoredKey key) {
        replaced(keys.put(key.key().id(), key), key);
    }

    public void remove(String id) {
        replaced(keys.remove(id), null);
    }

    private void replaced(@Nullable StoredKey before, @Nullable StoredKey after) {
        users.replace(
                Optional.ofNullable(before).map(StoredKey::key),
                Optional.ofNullable(after).map(StoredKey::key));
    }
}
