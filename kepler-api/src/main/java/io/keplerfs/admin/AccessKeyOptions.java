package io.keplerfs.admin;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * Describes a new access key, or the changes to an existing one. An empty part stays as it is. Unless these options say otherwise,
 * a new key has no rights, never expires, is enabled, and is its own user.
 *
 * @param name 1 to 100 characters, none of them a control character
 * @param rights all rights of the key, which replace the earlier ones
 * @param expiresAt end of the key, or {@link #NEVER}
 * @param disabled whether nodes refuse the key
 * @param user the user of the key, which replaces the earlier one. Its id is not root, admin or anonymous
 */
public record AccessKeyOptions(
        Optional<String> name,
        Optional<Rights> rights,
        Optional<Instant> expiresAt,
        Optional<Boolean> disabled,
        Optional<User> user) {
    /** The end of a key that does not expire. */
    public static final Instant NEVER = Instant.MAX;

    private static final Instant EARLIEST = Instant.parse("2000-01-01T00:00:00Z");
    private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59Z");
    private static final Set<String> RESERVED_USERS = Set.of("root", "admin", "anonymous");

    /** @throws IllegalArgumentException if the name, the time or the user is not allowed */
    public AccessKeyOptions {
        if (name.filter(text -> !text.matches("\\P{C}{1,100}")).isPresent()) {
            throw new IllegalArgumentException(
                    "the name of a key needs 1 to 100 characters, and no control characters");
        }
        if (expiresAt
                .filter(end -> !end.equals(NEVER) && (end.isBefore(EARLIEST) || end.isAfter(LATEST)))
                .isPresent()) {
            throw new IllegalArgumentException(
                    "expiresAt is " + expiresAt.get() + ", allowed are the years 2000 to 9999");
        }
        if (user.map(User::id).filter(RESERVED_USERS::contains).isPresent()) {
            throw new IllegalArgumentException("the user id '" + user.get().id() + "' is reserved");
        }
    }

    /** Starts from options that change nothing. */
    public static AccessKeyOptions unchanged() {
        return new AccessKeyOptions(
                Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** Starts from a name. */
    public static AccessKeyOptions named(String name) {
        return new AccessKeyOptions(
                Optional.of(name), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** Sets all rights of the key. */
    public AccessKeyOptions withRights(Rights value) {
        return new AccessKeyOptions(name, Optional.of(value), expiresAt, disabled, user);
    }

    /** Sets the end of the key, or {@link #NEVER}. */
    public AccessKeyOptions withExpiresAt(Instant value) {
        return new AccessKeyOptions(name, rights, Optional.of(value), disabled, user);
    }

    /** Disables or enables the key. */
    public AccessKeyOptions withDisabled(boolean value) {
        return new AccessKeyOptions(name, rights, expiresAt, Optional.of(value), user);
    }

    /** Lets the key act as this user. It gets what the user was granted over S3, and what the user owns as far as its rights allow. */
    public AccessKeyOptions withUser(User value) {
        return new AccessKeyOptions(name, rights, expiresAt, disabled, Optional.of(value));
    }
}
