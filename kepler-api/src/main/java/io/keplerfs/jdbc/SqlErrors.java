package io.keplerfs.jdbc;

import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientConnectionException;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** Recognizes the errors for which KeplerFS has advice. */
final class SqlErrors {
    /** Causes can form a circle. */
    private static final int MOST_CAUSES = 10;

    private SqlErrors() {}

    /** Knows the errors of PostgreSQL, of MariaDB, MySQL and H2, of SQL Server, of Oracle, and of SQLite, in this order. */
    static boolean isMissingTable(SQLException failure) {
        String state = String.valueOf(failure.getSQLState());
        return state.equals("42P01")
                || state.startsWith("42S0")
                || state.equals("S0002")
                || (state.equals("42000") && failure.getErrorCode() == 942)
                // SQLite has no states, and one code for all errors in a statement.
                || (failure.getSQLState() == null && failure.getErrorCode() == 1);
    }

    /** Knows the errors of PostgreSQL, of H2, of MariaDB, MySQL and Oracle, and of SQL Server, in this order. */
    static boolean isDenied(SQLException failure) {
        String state = String.valueOf(failure.getSQLState());
        return state.equals("42501")
                || state.equals("90096")
                || (state.equals("42000") && Set.of(1142, 1143, 1031).contains(failure.getErrorCode()))
                || (state.equals("S0005") && failure.getErrorCode() == 229);
    }

    /** PostgreSQL reports a timeout only as a cancelled statement. */
    static boolean isTimeout(SQLException failure) {
        return failure instanceof SQLTimeoutException || "57014".equals(failure.getSQLState());
    }

    /** Whether a pool or a driver has given no connection. A function of the application may have wrapped that error. */
    static boolean isLackOfConnection(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(MOST_CAUSES)
                .anyMatch(cause -> cause instanceof SQLTransientConnectionException
                        || (cause instanceof SQLException refused && "08001".equals(refused.getSQLState())));
    }

    /** Whether the error is of the standard class "syntax error or access rule violation". */
    static boolean isBadStatement(SQLException failure) {
        return String.valueOf(failure.getSQLState()).startsWith("42");
    }

    /** Whether the statement is bad or unsupported, so that a second attempt would fail too. */
    static boolean isLastingRefusal(SQLException failure) {
        return isBadStatement(failure)
                || failure instanceof SQLFeatureNotSupportedException
                || String.valueOf(failure.getSQLState()).startsWith("0A");
    }
}
