package io.keplerfs.jdbc;

import io.keplerfs.KeplerOptions;
import io.keplerfs.text.HostText;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import javax.sql.DataSource;

/** Keeps the row of one running node fresh, and reads the rows of the others. Thread-safe. */
final class SeedRegistration {
    /** One address that answers leads to all other nodes. */
    private static final int MOST_SEEDS = 64;

    /** It is just below the 30 s between the calls of a node that has met other members. */
    private static final Duration REST_ALONE = Duration.ofSeconds(29);

    /** Each running member writes its row again within this time after an outage of the database. */
    private static final Duration ROWS_RETURN_WITHIN = Duration.ofSeconds(35);

    private static final Duration CLEAN_EVERY = Duration.ofHours(1);
    private static final System.Logger log = System.getLogger(JdbcSeeds.class.getName());

    private final DataSource database;
    private final String cluster;
    private final boolean createsTable;
    private final KeplerOptions node;
    private final String address;

    /** Its holder may borrow a connection, and use the fields below. So no write follows the delete of the row. */
    private final Lock lock = new ReentrantLock();

    private List<String> answer = List.of();
    private Set<String> malformed = Set.of();
    private boolean hasAnswered;
    private boolean mayHaveRow;
    private boolean ended;
    private boolean isInOutage;
    private OptionalLong outageEndedNanos = OptionalLong.empty();
    private long askedNanos;
    private long cleanedNanos;

    SeedRegistration(DataSource database, String cluster, boolean createsTable, KeplerOptions node, String address) {
        this.database = database;
        this.cluster = cluster;
        this.createsTable = createsTable;
        this.node = node;
        this.address = address;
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
                && node.expectedNodes() == 1
                && nowNanos - askedNanos < REST_ALONE.toNanos();
    }

    /** The write comes before the read. So of two nodes that start at once, at least one sees the other. */
    private void ask(long nowNanos) throws IOException {
        boolean hasWorked = hasAnswered;
        hasAnswered = false;
        try (Connection connection = connect();
                SeedTable table = SeedTable.on(connection)) {
            if (createsTable && !hasWorked) {
                table.create();
            }
            if (node.ownsData()) {
                mayHaveRow = true;
                table.write(cluster, address, node.label());
            }
            answer = seedsAmong(table.fresh(cluster, MOST_SEEDS));
            hasAnswered = true;
            askedNanos = nowNanos;
            if (isInOutage) {
                outageEndedNanos = OptionalLong.of(nowNanos);
            }
            // The node interrupts a call that hangs. If the driver ignores that, a whole outage can pass without an
            // error.
            isInOutage = Thread.currentThread().isInterrupted();
            if (node.ownsData() && (!hasWorked || nowNanos - cleanedNanos >= CLEAN_EVERY.toNanos())) {
                cleanedNanos = nowNanos;
                clean(table);
            }
        } catch (SQLException | RuntimeException failed) {
            // A first start often comes before the migration, and should not wait longer than that.
            isInOutage |= !(failed instanceof SQLException refused && SeedTable.isMissing(refused));
            String advice = createsTable
                    ? ""
                    : ". If it is missing, create it with a migration, with JdbcSeeds.createTable,"
                            + " or in Spring with kepler.discovery-create-table=true";
            throw new IOException("cannot use the table kepler_seeds: " + describe(failed) + advice, failed);
        }
    }

    /** The result is sorted, so that it changes only when a node comes or goes. */
    private List<String> seedsAmong(List<String> rows) {
        Set<String> seeds = new TreeSet<>(node.ownsData() ? Set.of(address) : Set.of());
        Set<String> skipped = new HashSet<>();
        for (String row : rows) {
            if (seeds.size() < MOST_SEEDS) {
                parse(row).ifPresentOrElse(seeds::add, () -> skipped.add(row));
            }
        }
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

    private static Optional<String> parse(String row) {
        try {
            return Optional.of(HostText.seed(row)).filter(HostText::hasPort);
        } catch (IllegalArgumentException noAddress) {
            return Optional.empty();
        }
    }

    /** Old rows only take room, so a failure must not cost the node its seeds. */
    private void clean(SeedTable table) {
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
                try (Connection connection = connect();
                        SeedTable table = SeedTable.on(connection)) {
                    table.delete(cluster, address);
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

    private Connection connect() throws IOException {
        try {
            return database.getConnection();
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
