package io.keplerfs.admin;

import java.time.Instant;
import java.util.Optional;

/**
 * An access key without its secret.
 *
 * @param id names the key in calls and in the audit log. It is no secret
 * @param name what the key is for, in words for people
 * @param rights what the key may do
 * @param createdAt time of creation, by the wall clock of the creating node
 * @param expiresAt time from which each node refuses the key, by its wall clock. Empty for never
 * @param disabled whether nodes refuse the key until it is enabled again
 * @param user on whose behalf the key acts over S3
 */
public record AccessKey(
        String id,
        String name,
        Rights rights,
        Instant createdAt,
        Optional<Instant> expiresAt,
        boolean disabled,
        User user) {
    /** Whether nodes accept the key at this time. */
    public boolean isValidAt(Instant now) {
        return !disabled && expiresAt.map(now::isBefore).orElse(true);
    }
}
