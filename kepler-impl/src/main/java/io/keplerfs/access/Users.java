package io.keplerfs.access;

import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.User;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Finds the users of a set of access keys. A user exists as long as it has a key, even a disabled one. Immutable. */
public final class Users {
    /** The user of the root key and of the key in {@code admin.key}. No stored key can belong to it. */
    public static final User ROOT = User.of(Caller.ROOT.id());

    private final Map<String, User> byId = new HashMap<>(Map.of(ROOT.id(), ROOT));

    /** The id of the one user with each address, or empty if several users have it. */
    private final Map<String, Optional<String>> idByEmail = new HashMap<>();

    Users(List<StoredKey> keys) {
        keys.stream()
                .map(StoredKey::key)
                .sorted(Comparator.comparing(AccessKey::createdAt).thenComparing(AccessKey::id))
                .forEachOrdered(key -> add(key.user()));
    }

    private void add(User user) {
        byId.putIfAbsent(user.id(), user);
        user.email()
                .ifPresent(email -> idByEmail.merge(
                        email.toLowerCase(Locale.ROOT),
                        Optional.of(user.id()),
                        (one, other) -> one.equals(other) ? one : Optional.empty()));
    }

    /** Returns the user as its oldest key describes it. */
    public Optional<User> byId(String id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** Ignores case. Empty also if several users have the address, so that no grant goes to the wrong one. */
    public Optional<User> byEmail(String email) {
        return idByEmail
                .getOrDefault(email.toLowerCase(Locale.ROOT), Optional.empty())
                .flatMap(this::byId);
    }
}
