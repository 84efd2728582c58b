package io.keplerfs.jdbc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The rows of {@code kepler_seeds}, over one borrowed connection. {@link SeedTable} has the SQL, and the simulator has a list. */
interface SeedRows extends AutoCloseable {
    /**
     * The {@code cluster_name} of the rows that remember clusters. Their label is the name of the cluster, and their address is {@code
     * name/id}. Under the name of the cluster itself, older releases would delete them after a day.
     */
    String CLUSTERS = "(clusters with files)";

    /** The {@code cluster_name} of the row that chooses the founder. Its address is the name of the cluster, and its label the holder. */
    String FOUNDERS = "(founders)";

    /** The {@code cluster_name} of the row that remembers the backup. Its address is the name of the cluster, and its label the lineage. */
    String BACKUPS = "(backups)";

    /** A claim to be the founder holds for this time. */
    Duration CLAIMED = Duration.ofSeconds(30);

    /** Replaces {@link #FRESH} where a node bootstraps a cluster alone, so that a dead founder blocks nobody for a minute. */
    Duration FRESH_FOR_FOUNDER = Duration.ofSeconds(45);

    /** A node writes its row four times within this time. */
    Duration FRESH = Duration.ofMinutes(2);

    Duration KEPT = Duration.ofDays(1);

    interface Source {
        SeedRows connect() throws SQLException;
    }

    enum Kind {
        CLUSTER,
        FRESH_NODE,
        OUTDATED_NODE
    }

    record Row(Kind kind, String address) {}

    /** The name of the table in SQL. */
    String name();

    /** Creates the table, unless it exists. */
    void create() throws SQLException;

    /** Inserts or renews a row. */
    void write(String cluster, String address, String label) throws SQLException;

    /** Returns the rows of this name in the order of {@link Kind}, and within each kind the newest first. Clusters and nodes each have the limit. */
    List<Row> read(String cluster, int limit, Duration fresh) throws SQLException;

    /** Empty if there is no such row. */
    Optional<String> label(String cluster, String address) throws SQLException;

    /** Takes or renews the row of the founder. Returns false if another holder has written it within {@link #CLAIMED}. */
    boolean claim(String cluster, String holder) throws SQLException;

    /** Deletes the row of the founder, if this holder has it. */
    void release(String cluster, String holder) throws SQLException;

    void delete(String cluster, String address) throws SQLException;

    /** Deletes the rows of nodes that are older than {@link #KEPT}. */
    void deleteExpired(String cluster) throws SQLException;

    @Override
    void close() throws SQLException;
}
