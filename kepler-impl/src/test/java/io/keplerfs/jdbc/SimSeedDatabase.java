package io.keplerfs.jdbc;

import io.keplerfs.KeplerOptions;
import io.keplerfs.SeedProvider;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Keeps the table of {@link JdbcSeeds} in memory, by the clock of a simulation. Only the SQL is replaced. For one thread. */
public final class SimSeedDatabase {
    private record Stored(String cluster, String address, String label, long writtenNanos) {
        boolean remembers(String name) {
            return cluster.equals(SeedRows.CLUSTERS) && label.equals(name);
        }
    }

    private final LongSupplier nanoClock;

    /** The newest first. */
    private final List<Stored> rows = new ArrayList<>();

    private boolean down;
    private boolean readOnly;
    private int password;

    public SimSeedDatabase(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** Returns the provider of a node that has just started. */
    public SeedProvider provider(String name, KeplerOptions options, String gossipAddress) {
        int known = password;
        SeedRows.Source source = () -> {
            if (down || known != password) {
                throw new SQLException(down ? "connection refused" : "wrong password");
            }
            return new Session();
        };
        JdbcSeeds seeds = new JdbcSeeds(() -> source, nanoClock, name, false, true);
        seeds.nodeStarts(options, gossipAddress);
        return seeds;
    }

    public void setDown(boolean down) {
        this.down = down;
    }

    public void setReadOnly(boolean readOnly) {
        this.readOnly = readOnly;
    }

    /** Closes the database to all providers that exist. */
    public void changePassword() {
        password++;
    }

    public void empty() {
        rows.clear();
    }

    public SimSeedDatabase copy() {
        SimSeedDatabase copy = new SimSeedDatabase(nanoClock);
        copy.rows.addAll(rows);
        return copy;
    }

    /** The addresses of nodes, of any age. */
    public List<String> addresses(String name) {
        return rows.stream()
                .filter(row -> row.cluster().equals(name))
                .map(Stored::address)
                .toList();
    }

    public Set<UUID> clusters(String name) {
        return rows.stream()
                .filter(row -> row.remembers(name))
                .map(row -> UUID.fromString(row.address().substring(name.length() + 1)))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Does what the statement in the health of a waiting node does. */
    public void forgetClusters(String name) {
        rows.removeIf(row -> row.remembers(name));
    }

    private final class Session implements SeedRows {
        @Override
        public String name() {
            return "kepler_seeds";
        }

        @Override
        public void create() {}

        @Override
        public void write(String cluster, String address, String label) throws SQLException {
            delete(cluster, address);
            rows.add(0, new Stored(cluster, address, label, nanoClock.getAsLong()));
        }

        @Override
        public Optional<String> label(String cluster, String address) {
            return rows.stream()
                    .filter(row ->
                            row.cluster().equals(cluster) && row.address().equals(address))
                    .map(Stored::label)
                    .findAny();
        }

        @Override
        public boolean claim(String cluster, String holder) {
            throw new UnsupportedOperationException("SeedDatabase runs the statements of the founder");
        }

        @Override
        public void release(String cluster, String holder) {}

        @Override
        public List<Row> read(String cluster, int limit, Duration fresh) {
            return Stream.concat(
                            rows.stream().filter(row -> row.remembers(cluster)).limit(limit),
                            rows.stream()
                                    .filter(row -> row.cluster().equals(cluster))
                                    .limit(limit))
                    .map(row -> new Row(kindOf(row, fresh), row.address()))
                    .toList();
        }

        private Kind kindOf(Stored row, Duration fresh) {
            if (row.cluster().equals(CLUSTERS)) {
                return Kind.CLUSTER;
            }
            return ageNanos(row) <= fresh.toNanos() ? Kind.FRESH_NODE : Kind.OUTDATED_NODE;
        }

        private long ageNanos(Stored row) {
            return nanoClock.getAsLong() - row.writtenNanos();
        }

        @Override
        public void delete(String cluster, String address) throws SQLException {
            checkWritable();
            rows.removeIf(row -> row.cluster().equals(cluster) && row.address().equals(address));
        }

        @Override
        public void deleteExpired(String cluster) throws SQLException {
            checkWritable();
            rows.removeIf(row -> row.cluster().equals(cluster) && ageNanos(row) > KEPT.toNanos());
        }

        private void checkWritable() throws SQLException {
            if (readOnly) {
                throw new SQLException("the database is read-only", "25006");
            }
        }

        @Override
        public void close() {}
    }
}
