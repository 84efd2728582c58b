package io.keplerfs.jdbc;

import java.util.function.LongSupplier;
import javax.sql.DataSource;

/** Makes {@link JdbcSeeds} that use a real database by the clock of a simulation. */
public final class VirtualSeeds {

    private VirtualSeeds() {}

    public static JdbcSeeds of(DataSource database, String clusterName, LongSupplier nanoClock) {
        return new JdbcSeeds(() -> SeedTable.in(database), nanoClock, clusterName, false, true);
    }
}
