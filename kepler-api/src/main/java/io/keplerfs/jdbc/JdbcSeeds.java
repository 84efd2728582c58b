package io.keplerfs.jdbc;

import io.keplerfs.KeplerOptions;
import io.keplerfs.SeedProvider;
import io.keplerfs.text.HostText;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Lets the instances of an application find each other through their database. Pass it to {@link KeplerOptions.Builder#seedProvider}.
 * Thread-safe. One object serves one node at a time.
 *
 * <p>Each node that owns data writes its gossip address into the table {@code kepler_seeds}, and each node reads the rows of the
 * others. One more row remembers that the cluster has files. The cluster secret decides who may join, and a running cluster does not need the
 * database. See docs/java/discovery.md.
 */
public final class JdbcSeeds implements SeedProvider {
    private final Supplier<SeedRows.Source> database;
    private final LongSupplier nanoClock;
    private final String clusterName;
    private final boolean createsTable;
    private final boolean allowsLoopback;
    private final AtomicBoolean inUse = new AtomicBoolean();

    /** It stays after the node has closed, because a last call may still be on its way. */
    private volatile @Nullable Run run;

    /** One start of a node. A node that keeps away from the database has no registration. */
    private record Run(
            KeplerOptions node, String address, @Nullable SeedRegistration registration) {}

    /** @param database is asked at each start of a node */
    JdbcSeeds(
            Supplier<SeedRows.Source> database,
            LongSupplier nanoClock,
            String clusterName,
            boolean createsTable,
            boolean allowsLoopback) {
        this.database = database;
        this.nanoClock = nanoClock;
        this.clusterName = clusterName;
        this.createsTable = createsTable;
        this.allowsLoopback = allowsLoopback;
    }

    /**
     * Returns a provider for one node. It does not call the database before that node starts.
     *
     * @param database lends a thread of the node one connection at a time. Close it after the node
     * @param clusterName 1 to 100 characters, the same on all nodes. Clusters with different names can share the table
     */
    public static JdbcSeeds of(DataSource database, String clusterName) {
        if (clusterName.isBlank() || clusterName.length() > SeedTable.LONGEST_NAME) {
            throw new IllegalArgumentException("the name of the cluster is '" + clusterName + "', it must have 1 to "
                    + SeedTable.LONGEST_NAME + " characters");
        } else if (Stream.of(SeedRows.CLUSTERS, SeedRows.BACKUPS).anyMatch(clusterName.strip()::equalsIgnoreCase)) {
            throw new IllegalArgumentException("the name '" + clusterName + "' is reserved");
        }
        Objects.requireNonNull(database, "database");
        return new JdbcSeeds(() -> SeedTable.in(database), System::nanoTime, clusterName, false, false);
    }

    /**
     * Creates the table {@code kepler_seeds} now, unless it exists. Several instances may call this at once. docs/java/discovery.md has
     * the statement for migration tools.
     */
    public static void createTable(DataSource database) throws SQLException {
        Transactions.outside("kepler-seeds-query", () -> {
            try (SeedRows table = SeedTable.in(database).connect()) {
                table.create();
                return true;
            }
        });
    }

    /** Returns a provider that creates a missing table in the background. Unlike {@link #createTable}, it needs no database at the start. */
    public JdbcSeeds withTableCreation() {
        return new JdbcSeeds(database, nanoClock, clusterName, true, allowsLoopback);
    }

    /**
     * Returns a provider that also serves a node on loopback, for a cluster on one machine. By default such a node neither writes nor
     * reads the table, so that a test or a developer's machine never joins the cluster of a shared database.
     */
    public JdbcSeeds withLoopback() {
        return new JdbcSeeds(database, nanoClock, clusterName, createsTable, true);
    }

    @Override
    public boolean registersNodes() {
        return true;
    }

    /**
     * {@inheritDoc}
     *
     * @throws IllegalArgumentException if another node uses this provider
     */
    @Override
    public void nodeStarts(KeplerOptions options, String gossipAddress) {
        if (!inUse.compareAndSet(false, true)) {
            throw new IllegalArgumentException("another running node uses this " + this + ". Give each node its own");
        }
        run = new Run(
                options,
                gossipAddress,
                ignores(options)
                        ? null
                        : new SeedRegistration(database.get(), clusterName, createsTable, options, gossipAddress));
    }

    /** Only the node may call this method, because it ends the transaction of the connection that its thread gets. */
    @Override
    public List<String> seeds() throws IOException {
        Run current = run;
        if (current == null) {
            throw new IOException(this + " knows no node. A wrapper must pass on all methods of SeedProvider");
        } else if (current.registration() != null) {
            return current.registration().refresh(nanoClock.getAsLong());
        } else if (current.node().ownsData() && current.node().expectedNodes() <= 1) {
            return List.of(current.address());
        }
        throw new IOException("this node is on loopback, so it does not use the table kepler_seeds. Set its bind host,"
                + " or expect 1 node. For a cluster on one machine, use JdbcSeeds.withLoopback, or in Spring"
                + " kepler.discovery-loopback=true");
    }

    @Override
    public boolean ignores(KeplerOptions options) {
        return !allowsLoopback && (options.isLoopbackOnly() || HostText.isLoopback(options.advertiseHost()));
    }

    @Override
    public String clusterName() {
        return clusterName;
    }

    @Override
    public Optional<String> rememberedBackup() {
        return registration().flatMap(SeedRegistration::backup);
    }

    /** Only the node may call this method, as with {@link #seeds}. */
    @Override
    public void rememberBackup(String lineage) throws IOException {
        Optional<SeedRegistration> registration = registration();
        if (registration.isPresent()) {
            registration.get().rememberBackup(lineage);
        }
    }

    @Override
    public History history() {
        return registration().map(SeedRegistration::history).orElse(History.NONE);
    }

    /** Only the node may call this method, as with {@link #seeds}. */
    @Override
    public void rememberCluster(UUID cluster) throws IOException {
        setRemembered(cluster, true);
    }

    /** Only the node may call this method, as with {@link #seeds}. */
    @Override
    public void forgetCluster(UUID cluster) throws IOException {
        setRemembered(cluster, false);
    }

    /** Only the node may call this method, as with {@link #seeds}. A node that keeps away from the table has no rival. */
    @Override
    public boolean claimBootstrap() throws IOException {
        Optional<SeedRegistration> registration = registration();
        return registration.isEmpty() || registration.get().claimBootstrap();
    }

    private void setRemembered(UUID cluster, boolean isRemembered) throws IOException {
        Optional<SeedRegistration> registration = registration();
        if (registration.isPresent()) {
            registration.get().setRemembered(cluster, isRemembered);
        }
    }

    private Optional<SeedRegistration> registration() {
        return Optional.ofNullable(run).map(Run::registration);
    }

    @Override
    public void nodeCloses() throws IOException {
        Run current = run;
        inUse.set(false);
        if (current != null && current.registration() != null) {
            current.registration().end();
        }
    }

    @Override
    public String toString() {
        return "JdbcSeeds[" + clusterName + "]";
    }
}
