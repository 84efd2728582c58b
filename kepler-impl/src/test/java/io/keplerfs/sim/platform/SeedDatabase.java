package io.keplerfs.sim.platform;

import io.keplerfs.jdbc.JdbcSeeds;
import io.keplerfs.sim.whole.World;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Runs the product's statements in H2, with the virtual time as the clock of the database. */
final class SeedDatabase implements AutoCloseable {

    private static final String NOW = "CAST(EXTRACT(EPOCH FROM CURRENT_TIMESTAMP) * 1000 AS BIGINT)";

    boolean isDown;
    boolean isReadOnly;

    private final World world;
    private final Connection connection;
    private long aheadMillis;
    private int pools;
    private int firstAdmittedPool;
    private int firstPoolWithoutTenant;

    SeedDatabase(World world) {
        this.world = world;
        try {
            connection = DriverManager.getConnection("jdbc:h2:mem:;QUERY_CACHE_SIZE=32");
            JdbcSeeds.createTable(newPool());
        } catch (SQLException failure) {
            throw new IllegalStateException(failure);
        }
    }

    /** Returns the data source of an instance that starts now. */
    DataSource newPool() {
        int pool = pools++;
        Connection lent = proxy(Connection.class, (self, method, arguments) -> call(method, arguments));
        return proxy(DataSource.class, (self, method, arguments) -> {
            if (isDown) {
                throw new SQLException("connection refused", "08001");
            } else if (pool < firstAdmittedPool) {
                throw new SQLException("password authentication failed", "28P01");
            }
            execute("SET @NOW = ?", world.outside().wallMillis() + aheadMillis);
            if (firstPoolWithoutTenant > 0) {
                connection.setSchema(pool < firstPoolWithoutTenant ? "TENANT" : "PUBLIC");
            }
            return lent;
        });
    }

    private @Nullable Object call(Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("close")) {
            return null;
        } else if (method.getName().equals("prepareStatement")) {
            String sql = ((String) arguments[0]).replace(NOW, "CAST(@NOW AS BIGINT)");
            if (sql.contains("CURRENT_TIMESTAMP")) {
                world.violation("a statement reads the real clock: " + sql);
            } else if (isReadOnly && !sql.startsWith("SELECT")) {
                throw new SQLException("cannot write in a read-only transaction", "25006");
            }
            arguments[0] = sql;
        }
        try {
            return method.invoke(connection, arguments);
        } catch (InvocationTargetException failure) {
            throw failure.getCause();
        }
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(SeedDatabase.class.getClassLoader(), new Class<?>[] {type}, handler));
    }

    /** Refuses the instances that have started so far. */
    void changePassword() {
        firstAdmittedPool = pools;
    }

    /** Leaves the connections of the running instances in the schema of a tenant, which the migrations have given the table too. */
    void serveTenant() {
        execute("CREATE SCHEMA tenant");
        execute("CREATE TABLE tenant.kepler_seeds AS SELECT * FROM public.kepler_seeds WHERE 1 = 0");
        firstPoolWithoutTenant = pools;
    }

    void mend() {
        isDown = false;
        isReadOnly = false;
        firstAdmittedPool = 0;
    }

    /** Makes all rows older, which saves simulating a time in which nobody can write them. */
    void age(Duration time) {
        aheadMillis += time.toMillis();
    }

    void empty() {
        execute("DELETE FROM public.kepler_seeds");
    }

    /** Runs the statement at the end of this advice. */
    void follow(String advice) {
        execute(advice.substring(advice.indexOf("DELETE FROM")));
    }

    /** Writes the row of the founder for a node that has no other row. */
    void claimForAnotherNode() {
        execute(
                "INSERT INTO kepler_seeds VALUES ('(founders)', 'shop', 'another', ?)",
                world.outside().wallMillis());
    }

    boolean lists(String address) {
        return !execute("SELECT * FROM public.kepler_seeds WHERE address = ?", address)
                .isEmpty();
    }

    SeedDatabase copy() {
        SeedDatabase copy = new SeedDatabase(world);
        copy.aheadMillis = aheadMillis;
        execute("SELECT * FROM kepler_seeds")
                .forEach(row -> copy.execute("INSERT INTO kepler_seeds VALUES (?, ?, ?, ?)", row));
        return copy;
    }

    /** Replaces all rows with those of a copy that was made so long ago. */
    void restore(SeedDatabase dump, Duration age) {
        empty();
        dump.execute("SELECT * FROM kepler_seeds")
                .forEach(row -> execute("INSERT INTO kepler_seeds VALUES (?, ?, ?, ?)", row));
        age(age);
    }

    private List<Object[]> execute(String sql, Object... values) {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setObject(i + 1, values[i]);
            }
            List<Object[]> rows = new ArrayList<>();
            if (statement.execute()) {
                ResultSet row = statement.getResultSet();
                while (row.next()) {
                    rows.add(new Object[] {row.getString(1), row.getString(2), row.getString(3), row.getLong(4)});
                }
            }
            return rows;
        } catch (SQLException failure) {
            throw new IllegalStateException(failure);
        }
    }

    @Override
    public void close() {
        try {
            connection.close();
        } catch (SQLException failure) {
            throw new IllegalStateException(failure);
        }
    }
}
