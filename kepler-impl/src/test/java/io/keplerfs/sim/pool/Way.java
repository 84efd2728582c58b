package io.keplerfs.sim.pool;

/** How a caller reaches a file. */
enum Way {
    BUCKET,
    /** Through a {@link Tenant}. */
    WRAPPER,
    PATH;

    boolean offers(Kind kind) {
        return switch (kind) {
            case PUT, CONDITIONAL_PUT, APPEND, DELETE, COPY, MOVE, NOTES, READ -> true;
            case PATCH, TRUNCATE -> this == PATH;
            case EXPIRY, BACKUP_RESTORE -> this == BUCKET;
            default -> this != PATH;
        };
    }
}
