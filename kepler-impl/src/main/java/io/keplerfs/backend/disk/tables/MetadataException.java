package io.keplerfs.backend.disk.tables;

import java.sql.SQLException;
import java.util.Objects;

/** Carries an SQLException through functions that cannot declare it. */
public final class MetadataException extends RuntimeException {
    MetadataException(SQLException cause) {
        super(cause.getMessage(), cause);
    }

    public SQLException sqlCause() {
        return (SQLException) Objects.requireNonNull(getCause());
    }
}
