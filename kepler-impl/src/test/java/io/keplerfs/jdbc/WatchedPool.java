package io.keplerfs.jdbc;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;

/** Lends connections to a real database, notes what the borrower does with them, and can fail or hang. Thread-safe. */
final class WatchedPool {
    final List<String> statements = new CopyOnWriteArrayList<>();

    /** Has an entry for each statement without a timeout, and for each connection that came back with other settings. */
    final List<String> complaints = new CopyOnWriteArrayList<>();

    final AtomicInteger borrowed = new AtomicInteger();
    final AtomicInteger held = new AtomicInteger();
    final AtomicInteger mostHeld = new AtomicInteger();
    volatile boolean down;

    /** Without a permit, a statement hangs and ignores interrupts, as a read from a socket does. */
    final Semaphore answers = new Semaphore(1);

    private final String url;
    private final boolean autoCommit;

    /** The statements that prepare each session. */
    final List<String> setUp;

    /** @param setUp statements that prepare each session */
    WatchedPool(String url, boolean autoCommit, String... setUp) {
        this.url = url;
        this.autoCommit = autoCommit;
        this.setUp = new CopyOnWriteArrayList<>(setUp);
    }

    DataSource source() {
        return proxy(DataSource.class, (source, getConnection, arguments) -> {
            borrowed.incrementAndGet();
            mostHeld.accumulateAndGet(held.incrementAndGet(), Math::max);
            try {
                return lend();
            } catch (SQLException failed) {
                held.decrementAndGet();
                throw failed;
            }
        });
    }

    private Connection lend() throws SQLException {
        if (down) {
            throw new SQLException("nobody listens at jdbc:any://db?password=tiger");
        }
        Connection real = DriverManager.getConnection(url);
        for (String sql : setUp) {
            real.createStatement().execute(sql);
        }
        real.setAutoCommit(autoCommit);
        List<Object> before = settings(real);
        return proxy(Connection.class, (connection, method, arguments) -> {
            if (method.getName().equals("close")) {
                held.decrementAndGet();
                if (!real.isClosed() && !settings(real).equals(before)) {
                    complaints.add(before + " became " + settings(real));
                }
            }
            Object result = call(real, method, arguments);
            return result instanceof PreparedStatement statement ? watch(statement, (String) arguments[0]) : result;
        });
    }

    private PreparedStatement watch(PreparedStatement real, String sql) {
        return proxy(PreparedStatement.class, (statement, method, arguments) -> {
            if (method.getName().startsWith("execute")) {
                answers.acquireUninterruptibly();
                answers.release();
                statements.add(sql);
                if (real.getQueryTimeout() == 0) {
                    complaints.add("no timeout: " + sql);
                }
            }
            return call(real, method, arguments);
        });
    }

    private static List<Object> settings(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return List.of(
                    connection.getAutoCommit(),
                    connection.getTransactionIsolation(),
                    connection.getNetworkTimeout(),
                    statement.getQueryTimeout());
        }
    }

    /** Runs a statement past the pool, and returns the first column of its result. */
    List<String> sql(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            List<String> values = new ArrayList<>();
            if (statement.execute(sql)) {
                for (ResultSet rows = statement.getResultSet(); rows.next(); ) {
                    values.add(rows.getString(1));
                }
            }
            return values;
        }
    }

    /** Adds rows to the cluster "shop". The database runs on this machine, so it has the clock of the test. */
    void addRows(Duration age, List<String> addresses) throws SQLException {
        long written = System.currentTimeMillis() - age.toMillis();
        List<String> rows = addresses.stream()
                .map(address -> "('shop', '" + address + "', 'dead', " + written + ")")
                .toList();
        sql("INSERT INTO kepler_seeds VALUES " + String.join(", ", rows));
    }

    List<String> addresses() throws SQLException {
        return sql("SELECT address FROM kepler_seeds ORDER BY address");
    }

    private static Object call(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException failed) {
            throw failed.getCause();
        }
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(WatchedPool.class.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
