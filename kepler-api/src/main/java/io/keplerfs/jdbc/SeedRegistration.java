package io.keplerfs.jdbc;

import io.keplerfs.KeplerOptions;
import io.keplerfs.SeedProvider.History;
import io.keplerfs.jdbc.SeedRows.Kind;
import io.keplerfs.jdbc.SeedRows.Row;
import io.keplerfs.text.HostText;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/** Keeps the row of one running node fresh, and reads the rows of the others. Thread-safe. */
final class SeedRegistration {
    /** One address that answers leads to all other nodes. */
    private static final int MOST_SEEDS = 64;

    /** An empty node calls all of these addresses at once, and each silent one holds a thread. */
    private static final int MOST_ROWS = 256;

    /** An old row may belong to a member that has only lost the database. So new nodes get time to call it before it is deleted. */
    private static final Duration FIRST_CLEAN_AFTER = Duration.ofMinutes(10);

    /** It is just below the 30 s between the calls of a node that has met other members. */
    private static final Duration REST_ALONE = Duration.ofSeconds(29);

    /** Each running member writes its row again within this time after an outage of the database. */
    private static final Duration ROWS_RETURN_WITHIN = Duration.ofSeconds(35);

    private static final Duration CLEAN_EVERY = Duration.ofHours(1);
    private static final System.Logger log = System.getLogger(JdbcSeeds.class.getName());

    private final SeedRows.Source database;
    private final String cluster;
    private final boolean createsTable;
    private final KeplerOptions node;
    private final String address;

    private volatile History history = History.NONE;
    private volatile Optional<String> backup = Optional.empty();

    /** Its holder may borrow a connection, and use the fields below. So no write follows the delete of the row. */
    private final Lock lock = new ReentrantLock();

    private List<String> answer = List.of();
    private Set<String> malformed = Set.of();
    private boolean hasAnswered;
    private boolean mayHaveRow;
    private boolean hasClaimed;
    private boolean ended;
    private boolean isInOutage;
    private OptionalLong outageEndedNanos = OptionalLong.empty();
    private long askedNanos;
    private OptionalLong cleansAtNanos = OptionalLong.empty();

    SeedRegistration(
            SeedRows.Source database, String cluster, boolean createsTable, KeplerOptions node, String address) {
        this.database = database;
        this.cluster = cluster;
        this.createsTable = createsTable;
        this.node = node;
        this.address = address;
    }

    /** Whether the row of the founder replaces a number of expected nodes. */
    static boolean foundsAlone(KeplerOptions node) {
        return node.expectedNodes() == 0;
    }

    List<String> refresh(long nowNanos) throws IOException {
        acquire();
        try {
            if (!ended && !rests(nowNanos)) {
                ask(nowNanos);
            }
            // A node that is not among its seeds joins a cluster, but founds none.
            return mayLackRows()
                    ? answer.stream().filter(seed -> !seed.equals(address)).toList()
                    : answer;
        } finally {
            lock.unlock();
        }
    }

    /** Whether the last answer may lack running members, because their rows have expired or got lost during an outage. */
    private boolean mayLackRows() {
        return isInOutage
                || (outageEndedNanos.isPresent()
                        && askedNanos - outageEndedNanos.getAsLong() < ROWS_RETURN_WITHIN.toNanos());
    }

    /** A cluster of one node asks every second for ever. It need not look that often, because a new node reads its row and calls it. */
    private boolean rests(long nowNanos) {
        return hasAnswered
                && !mayLackRows()
                && node.ownsData()
                && (node.expectedNodes() == 1 || (foundsAlone(node) && answer.size() == 1))
                && nowNanos - askedNanos < REST_ALONE.toNanos();
    }

    /** The write comes before the read. So of two nodes that start at once, at least one sees the other. */
    private void ask(long nowNanos) throws IOException {
        boolean hasWorked = hasAnswered;
        hasAnswered = false;
        try (SeedRows table = connect()) {
            if (createsTable && !hasWorked) {
                table.create();
            }
            if (node.ownsData()) {
                register(table);
            }
            backup = hasBackup() ? table.label(SeedRows.BACKUPS, cluster) : Optional.empty();
            answer = read(table, MOST_SEEDS);
            hasAnswered = true;
            askedNanos = nowNanos;
            if (isInOutage) {
                outageEndedNanos = OptionalLong.of(nowNanos);
            }
            // The node interrupts a call that hangs. If the driver ignores that, a whole outage can pass without an
            // error.
            isInOutage = Thread.currentThread().isInterrupted();
            if (node.ownsData()) {
                cleanIfDue(table, nowNanos);
            }
        } catch (SQLException | RuntimeException failed) {
            // A first start often comes before the migration, and should not wait longer than that.
            isInOutage |= !(failed instanceof SQLException refused && SqlErrors.isMissingTable(refused));
            throw unusable(failed);
        }
    }

    /** A node that cannot write its row founds no cluster. But it can join one, for example while the database is read-only. */
    private void register(SeedRows table) throws SQLException {
        mayHaveRow = true;
        try {
            table.write(cluster, address, node.label());
        } catch (SQLException refused) {
            if (answer.isEmpty() && !SqlErrors.isMissingTable(refused)) {
                try {
                    read(table, 0);
                } catch (SQLException unreadable) {
                    refused.addSuppressed(unreadable);
                }
            }
            throw refused;
        }
    }

    private IOException unusable(Exception failure) {
        String advice = failure instanceof SQLException refused ? advice(refused) : "";
        return new IOException("cannot use the table kepler_seeds: " + describe(failure) + advice, failure);
    }

    private String advice(SQLException failure) {
        if (SqlErrors.isDenied(failure)) {
            return ". Grant the database user SELECT, INSERT, UPDATE and DELETE on the table"
                    + (createsTable ? ". If it is missing, create it with a migration" : "");
        } else if (SqlErrors.isMissingTable(failure)) {
            return createsTable
                    ? ""
                    : ". If it is missing, create it with a migration, with JdbcSeeds.createTable,"
                            + " or in Spring with kepler.discovery-create-table=true";
        }
        return SqlErrors.isBadStatement(failure)
                ? ". docs/java/discovery.md has the columns of the table, and the databases that discovery supports"
                : "";
    }

    /** Returns the seeds, and puts all other rows into the history. Both are sorted, so that they change only when a node comes or goes. */
    private List<String> read(SeedRows table, int mostSeeds) throws SQLException {
        Set<String> seeds = new TreeSet<>(node.ownsData() ? Set.of(address) : Set.of());
        Set<String> others = new TreeSet<>();
        Set<UUID> clusters = new HashSet<>();
        Set<String> skipped = new HashSet<>();
        for (Row row :
                table.read(cluster, MOST_ROWS, foundsAlone(node) ? SeedRows.FRESH_FOR_FOUNDER : SeedRows.FRESH)) {
            Runnable skip = () -> skipped.add(row.address());
            if (row.kind() == Kind.CLUSTER) {
                parseCluster(row.address()).ifPresentOrElse(clusters::add, skip);
            } else {
                Set<String> addresses = row.kind() == Kind.FRESH_NODE && seeds.size() < mostSeeds ? seeds : others;
                parse(row.address()).ifPresentOrElse(addresses::add, skip);
            }
        }
        others.removeAll(seeds);
        history = new History(List.copyOf(others), clusters, remedy(table));
        for (String row : skipped) {
            if (!malformed.contains(row)) {
                log.log(
                        Level.WARNING,
                        "skipping a row of kepler_seeds, because '" + oneLine(row) + "' is not host:port");
            }
        }
        malformed = skipped;
        return List.copyOf(seeds);
    }

    private boolean hasBackup() {
        return node.backup()
                .filter(target -> !target.equals(KeplerOptions.NO_BACKUP))
                .isPresent();
    }

    Optional<String> backup() {
        return backup;
    }

    void rememberBackup(String lineage) throws IOException {
        acquire();
        try {
            if (!ended) {
                try (SeedRows table = connect()) {
                    table.write(SeedRows.BACKUPS, cluster, lineage);
                    backup = Optional.of(lineage);
                }
            }
        } catch (SQLException | RuntimeException failed) {
            throw unusable(failed);
        } finally {
            lock.unlock();
        }
    }

    /** Under another name, a cluster could not prove that its backup is its own. */
    private String remedy(SeedRows table) {
        return (hasBackup()
                        ? ""
                        : "give the new cluster another name (in JdbcSeeds.of, or in Spring kepler.discovery-name), or ")
                + "run: DELETE FROM "
                + table.name() + " WHERE cluster_name = '" + SeedRows.CLUSTERS + "' AND label = '"
                + cluster.replace("'", "''") + "'";
    }

    boolean claimBootstrap() throws IOException {
        acquire();
        try {
            if (ended || mayLackRows()) {
                return false;
            }
            try (SeedRows table = connect()) {
                hasClaimed = true;
                return table.claim(cluster, holder());
            }
        } catch (SQLException | RuntimeException failed) {
            isInOutage = true;
            throw unusable(failed);
        } finally {
            lock.unlock();
        }
    }

    /** An address may be longer than the column. */
    private String holder() {
        return UUID.nameUUIDFromBytes((address + " " + node.label()).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    History history() {
        return history;
    }

    /** Writes or deletes the row that remembers a cluster. */
    void setRemembered(UUID id, boolean isRemembered) throws IOException {
        acquire();
        try {
            if (ended) {
                return;
            }
            Set<UUID> clusters = new HashSet<>(history.clusters());
            try (SeedRows table = connect()) {
                if (isRemembered) {
                    table.write(SeedRows.CLUSTERS, cluster + "/" + id, cluster);
                    clusters.add(id);
                } else {
                    table.delete(SeedRows.CLUSTERS, cluster + "/" + id);
                    clusters.remove(id);
                }
                history = new History(history.otherAddresses(), clusters, remedy(table));
            }
        } catch (SQLException | RuntimeException failed) {
            throw unusable(failed);
        } finally {
            lock.unlock();
        }
    }

    private static Optional<UUID> parseCluster(String row) {
        try {
            return Optional.of(UUID.fromString(row.substring(row.lastIndexOf('/') + 1)));
        } catch (IllegalArgumentException noId) {
            return Optional.empty();
        }
    }

    private static Optional<String> parse(String row) {
        try {
            return Optional.of(HostText.seed(row)).filter(HostText::hasPort);
        } catch (IllegalArgumentException noAddress) {
            return Optional.empty();
        }
    }

    /** Old rows only take room, so a failure must not cost the node its seeds. */
    private void cleanIfDue(SeedRows table, long nowNanos) {
        if (cleansAtNanos.isEmpty()) {
            cleansAtNanos = OptionalLong.of(nowNanos + FIRST_CLEAN_AFTER.toNanos());
        }
        if (nowNanos - cleansAtNanos.getAsLong() < 0) {
            return;
        }
        cleansAtNanos = OptionalLong.of(nowNanos + CLEAN_EVERY.toNanos());
        try {
            table.deleteExpired(cluster);
        } catch (SQLException failed) {
            log.log(Level.WARNING, "cannot delete old rows of kepler_seeds: " + describe(failed));
        }
    }

    /** Waits for a running call, and deletes the row. An interrupt ends the wait. */
    void end() throws IOException {
        acquire();
        try {
            ended = true;
            if (mayHaveRow) {
                try (SeedRows table = connect()) {
                    table.delete(cluster, address);
                    if (hasClaimed) {
                        table.release(cluster, holder());
                    }
                }
            }
        } catch (SQLException failed) {
            throw new IOException("cannot delete " + address + " from kepler_seeds: " + describe(failed), failed);
        } finally {
            lock.unlock();
        }
    }

    private void acquire() throws InterruptedIOException {
        try {
            lock.lockInterruptibly();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the database has not answered the previous call");
        }
    }

    private SeedRows connect() throws IOException {
        try {
            return database.connect();
        } catch (SQLException | RuntimeException failed) {
            isInOutage = true;
            throw new IOException("no connection to the database: " + describe(failed), failed);
        }
    }

    /** The health of the node shows the result. Drivers and pools quote their URL, which may contain a password. */
    private static String describe(Exception failure) {
        String message = failure.getMessage() == null ? failure.toString() : failure.getMessage();
        return oneLine(message.replaceAll("jdbc:.*", "jdbc:..."));
    }

    private static String oneLine(String text) {
        return text.replaceAll("(\\R|\\p{Cc})\\s*", " ");
    }
}
