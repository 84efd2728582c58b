package io.keplerfs.sim.pool;

import java.util.List;
import java.util.stream.Stream;

/** What a call does to a file. A new kind of change needs a case in {@link Caller} and one in {@link FileModel}. */
public enum Kind {
    PUT,
    CONDITIONAL_PUT,
    FENCED_PUT,
    FAST_PUT,
    APPEND,
    CONDITIONAL_APPEND,
    PATCH,
    TRUNCATE,
    DELETE,
    FAST_DELETE,
    COPY,
    JOIN,
    MULTIPART,
    MOVE,
    NOTES,
    HOLD,
    /** Removes a version or a delete marker. */
    REMOVAL,
    EXPIRY,
    /** Makes an older version or a conflict the current version. */
    RESTORE,
    /** Restores the copy of a mirror, with or without {@code --overwrite}. */
    BACKUP_RESTORE,
    READ;

    /** All but {@link #READ}. */
    public static final List<Kind> CHANGES =
            Stream.of(values()).filter(kind -> kind != READ).toList();

    public boolean isFast() {
        return this == FAST_PUT || this == FAST_DELETE;
    }

    boolean appends() {
        return this == APPEND || this == CONDITIONAL_APPEND;
    }

    /** Whether a {@code Bucket} makes it in one request. */
    boolean isOneRequest() {
        return appends()
                || List.of(PUT, CONDITIONAL_PUT, FENCED_PUT, DELETE, COPY, JOIN).contains(this);
    }

    /** Whether the new content is built on the old one. */
    boolean edits() {
        return appends() || this == PATCH || this == TRUNCATE;
    }
}
