package io.keplerfs.access;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.Multiset;
import com.google.common.collect.SetMultimap;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Finds the users of a {@link KeyTable}. A user exists as long as it has a key, even a disabled one. Thread-safe. */
public final class Users {

    /** The user of the root key and of the key in {@code admin.key}. No stored key can belong to it. */
    public static final User ROOT = User.of(Caller.ROOT.id());

    /** The keys of each user, the oldest first. */
    @GuardedBy("this")
    private final SetMultimap<String, AccessKey> keysById = MultimapBuilder.hashKeys()
            .treeSetValues(Comparator.comparing(AccessKey::createdAt).thenComparing(AccessKey::id))
            .build();

    /** The ids of the users with each address, once for each key. */
    @GuardedBy("this")
    private final Map<String, Multiset<String>> idsByEmail = new HashMap<>();

    Users() {}

    /** One step, so that a user whose key changes exists all the time. */
    synchronized void replace(Optional<AccessKey> before, Optional<AccessKey> after) {
        before.ifPresent(this::remove);
        after.ifPresent(this::add);
    }

    private synchronized void add(AccessKey key) {
        User user = key.user();
        keysById.put(user.id(), key);
        if (user.email().isPresent()) {
            idsByEmail
                    .computeIfAbsent(folded(user.email().get()), email -> HashMultiset.create())
                    .add(user.id());
        }
    }

    private synchronized void remove(AccessKey key) {
        User user = key.user();
        keysById.remove(user.id(), key);
        if (user.email().isPresent()) {
            idsByEmail.computeIfPresent(folded(user.email().get()), (email, ids) -> {
                ids.remove(user.id());
                return ids.isEmpty() ? null : ids;
            });
        }
    }

    /** Returns the user as its oldest key describes it. */
    public synchronized Optional<User> byId(String id) {
        return id.equals(ROOT.id())
                ? Optional.of(ROOT)
                : keysById.get(id).stream().findFirst().map(AccessKey::user);
    }

    /** Ignores case. Empty also if several users have the address, so that no grant goes to the wrong one. */
    public synchronized Optional<User> byEmail(String email) {
        Multiset<String> ids = idsByEmail.get(folded(email));
        return ids == null || ids.elementSet().size() > 1
                ? Optional.empty()
                : byId(ids.iterator().next());
    }

    /** The id of a key of this user, other than the key with the id of the user itself. */
    public synchronized Optional<String> otherKeyOf(String user) {
        return keysById.get(user).stream()
                .map(AccessKey::id)
                .filter(id -> !id.equals(user))
                .findFirst();
    }

    private static String folded(String email) {
        return email.toLowerCase(Locale.ROOT);
    }

    /**
     * Whether a key with these rights may do everything over S3 in a bucket that its user owns. That is a key with all three rights, or one
     * with only the right to create buckets, which keeps the users of S3 apart. Any other key has only its rights there.
     */
    public static boolean actsAsOwner(Rights ofKey, String bucket) {
        return ofKey.allows(Right.BUCKETS, bucket)
                && ofKey.allows(Right.READ, bucket) == ofKey.allows(Right.WRITE, bucket);
    }
}
