package io.keplerfs.jdbc;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.OutboxNote;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;

/**
 * Writes a file exactly if a transaction of the application's database commits. Thread-safe.
 *
 * <pre>{@code
 * try (Connection connection = database.getConnection()) {
 *     connection.setAutoCommit(false);
 *     insertInvoice(connection, 42);
 *     outbox.put(connection, invoices, "42.pdf", content);
 *     connection.commit(); // the file appears a moment later, even if this process dies now
 * }
 * }</pre>
 *
 * <p>A put stores the content as an unfinished {@link PartUpload}, and notes it in the table {@code kepler_outbox}, within the
 * transaction. A thread of the outbox completes the uploads of committed rows. Start one outbox in each instance of the application.
 * Each also completes what the others have left. See docs/java/outbox.md.
 */
public final class KeplerOutbox implements AutoCloseable {
    /** How long the content of a transaction that was rolled back stays, as that of any other unfinished upload does. */
    private static final Duration ROLLED_BACK_STAYS = Duration.ofDays(7);

    private final String writer = UUID.randomUUID().toString();
    private final OutboxTable table;
    private final OutboxTable.Place place;
    private final String mark;
    private final KeplerCluster cluster;
    private final OutboxRelay relay;

    private KeplerOutbox(OutboxTable table, OutboxTable.Place place, KeplerCluster cluster) {
        this.table = table;
        this.place = place;
        this.mark = table.mark(place);
        this.cluster = cluster;
        this.relay =
                new OutboxRelay(table, cluster, writer, new OutboxCleanup(table, mark, cluster, ROLLED_BACK_STAYS));
    }

    /**
     * Creates the tables {@code kepler_outbox} and {@code kepler_outbox_id}, unless they exist. Several instances may call this at once.
     * docs/java/outbox.md has the statements for migration tools.
     */
    public static void createTable(DataSource database) throws SQLException {
        outsideTransaction(() -> {
            new OutboxTable(database).create();
            return true;
        });
    }

    /**
     * Starts to complete the uploads of committed transactions. It does not wait for the cluster.
     *
     * @param database lends the threads of the outbox a connection for one short transaction at a time
     * @throws SQLException if the table {@code kepler_outbox} cannot be read
     */
    public static KeplerOutbox start(DataSource database, KeplerCluster cluster) throws SQLException {
        OutboxTable table = new OutboxTable(database);
        OutboxTable.Place place = outsideTransaction(() -> {
            table.check();
            return table.place();
        });
        KeplerOutbox outbox = new KeplerOutbox(table, place, Objects.requireNonNull(cluster, "cluster"));
        outbox.relay.start();
        return outbox;
    }

    /** As {@link #put(Connection, Bucket, String, InputStream, PutOptions)}, with {@link PutOptions#defaults()}. */
    public void put(Connection transaction, Bucket bucket, String key, InputStream content) {
        put(transaction, bucket, key, content, PutOptions.defaults());
    }

    /**
     * Stores the content now, and makes it the file when the transaction has committed. The stream is read to its end and not closed.
     * If the call fails, roll the transaction back. Its exceptions are unchecked, because {@code @Transactional} commits after a checked
     * one.
     *
     * <p>Puts of one key take effect in the order of their commits. For that, the call locks the key until the transaction ends, as
     * an update locks a row. It waits if another open transaction has put that key.
     *
     * @param transaction a connection to the database of this outbox, without auto-commit
     * @param bucket a bucket of the cluster of this outbox
     * @param options content type, metadata, timeout and progress
     * @throws UncheckedIOException if the stream, the cluster or the database fails, or if the cluster has temporary disks and a backup.
     *     A {@link KeplerException} is its cause
     * @throws IllegalArgumentException with auto-commit, for another database, and for a condition or fencing token, which could refuse the file after the
     *     commit
     */
    public void put(Connection transaction, Bucket bucket, String key, InputStream content, PutOptions options) {
        try {
            store(transaction, bucket, key, Objects.requireNonNull(content, "content"), options);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (SQLException failure) {
            throw new UncheckedIOException(
                    new IOException("cannot insert into kepler_outbox: " + failure.getMessage(), failure));
        }
    }

    private void store(Connection transaction, Bucket bucket, String key, InputStream content, PutOptions options)
            throws IOException, SQLException {
        check(transaction, options);
        PutOptions marked = options.withNotes(options.notes().with(OutboxNote.NAME, mark));
        PartUpload upload = bucket.beginParts(key, marked.withoutExpiry().withLastingParts());
        try {
            requireOwnCluster(bucket, key, upload);
            upload.put(1, content, options);
        } catch (IOException | RuntimeException failure) {
            abort(upload, failure);
            throw failure;
        }
        table.insert(transaction, bucket.name(), key, upload.id(), writer);
        relay.expectCommit();
    }

    private void check(Connection transaction, PutOptions options) throws SQLException {
        if (relay.isStopped()) {
            throw new IllegalStateException("the outbox is closed");
        } else if (transaction.getAutoCommit()) {
            throw new IllegalArgumentException(
                    "the connection has auto-commit on, so there is no transaction to join."
                            + " Call setAutoCommit(false), or in Spring use DataSourceUtils.getConnection within @Transactional");
        } else if (options.ifMatch().isPresent()
                || options.onlyIfAbsent()
                || options.fencingToken().isPresent()) {
            throw new IllegalArgumentException(
                    "a put of an outbox cannot have a condition or a fencing token, because it"
                            + " would be checked after the commit. Let the database decide, for example with a unique key");
        } else if (!table.isAt(place, transaction)) {
            throw new IllegalArgumentException(
                    "the connection is not of the database of this outbox, so its file would never appear."
                            + " Start one outbox for each database. If it is another address of the same one, create the table kepler_outbox_id"
                            + " as in docs/java/outbox.md");
        }
    }

    /** A bucket does not tell its cluster, but only that one knows the upload. */
    private void requireOwnCluster(Bucket bucket, String key, PartUpload upload) throws KeplerException {
        try {
            cluster.bucket(bucket.name()).partUploads().get(key, upload.id()).info();
        } catch (NotFoundException unknown) {
            throw new IllegalArgumentException(
                    "the bucket " + bucket.name() + " is not of the cluster of this outbox", unknown);
        }
    }

    private static void abort(PartUpload upload, Exception reason) {
        try {
            upload.abort();
        } catch (KeplerException leftToCleanup) {
            reason.addSuppressed(leftToCleanup);
        }
    }

    /**
     * Waits until the files of all committed transactions have appeared. Call it after a commit to read the file at once. Return
     * your connection to the pool first, because the outbox needs one.
     *
     * @return false if rows stay behind, for example because their bucket is gone. The log names them
     * @throws KeplerException if the cluster has failed. The outbox tries again
     */
    public boolean flush() throws KeplerException, SQLException, InterruptedException {
        return relay.flush();
    }

    /** Counts the committed puts of all instances whose files have not appeared yet. Raise an alarm if it stays above 0. */
    public long pending() throws SQLException {
        return outsideTransaction(table::count);
    }

    /** Calls the table on a new thread, which has no transaction of the application. The relay may be waiting for the cluster. */
    private static <T> T outsideTransaction(Transactions.Work<T> work) throws SQLException {
        return Transactions.outside("kepler-outbox-query", work);
    }

    /** Stops the thread, and waits up to 5 s for it. Other instances, or the next start, complete what is left. */
    @Override
    public void close() {
        relay.stop();
    }

    @Override
    public String toString() {
        return "KeplerOutbox[" + cluster + "]";
    }
}
