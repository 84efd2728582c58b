package io.keplerfs.disk;

import java.sql.SQLException;
import java.util.Objects;

/** Carries an SQLException through functions that cannot declare it. */
final class MetadataException extends RuntimeException {
    MetadataException(SQLException cause) {
        super(cause.getMessage(), cause);
    }

    SQLException sqlCause() {
        return (SQLException) Objects.requireNonNull(getCause());
    }
}
