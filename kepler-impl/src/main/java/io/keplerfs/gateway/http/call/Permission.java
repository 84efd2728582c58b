package io.keplerfs.gateway.http.call;

import io.keplerfs.admin.Right;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What a route asks of its caller. */
public enum Permission {
    /** Nothing, and any web page may call it. A stranger learns nothing but the status. */
    PUBLIC,

    /** Nothing. The answer depends on the key. */
    OPTIONAL_KEY,

    /** A valid key with any rights or none, unless the gateway is open. */
    ANY_KEY,

    /** As {@link #ANY_KEY}. The bucket is in the body, so the handler checks the right to read or to write. */
    SIGN_LINK,

    /** As {@link #ANY_KEY}. The buckets are in the body, so the handler checks the rights to read and to write. */
    COPY,

    /** The right to read, or a signed link to the file. */
    READ_OR_LINK(Right.READ),

    /** The right to write, or a signed link for uploads to the file. */
    WRITE_OR_LINK(Right.WRITE),

    READ(Right.READ),
    WRITE(Right.WRITE),
    BUCKETS(Right.BUCKETS),
    OPERATE(Right.OPERATE);

    private final @Nullable Right right;

    Permission() {
        this(null);
    }

    Permission(@Nullable Right right) {
        this.right = right;
    }

    /** The right that the caller needs in the bucket of the path. A path without a bucket needs it in every bucket. */
    Optional<Right> right() {
        return Optional.ofNullable(right);
    }
}
