package io.keplerfs.jdbc;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.jdbc.OutboxTable.Row;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Goes through the outbox table once, completes the uploads and deletes their rows. Used once, by one thread.
 *
 * <p>Rounds of several instances need no lock. An upload writes its file at most once, however often it is completed. And no round
 * touches a row before the earlier rows of its file are complete. So a slow round cannot replace a later version.
 */
final class OutboxRound {
    private final OutboxTable table;
    private final KeplerCluster cluster;
    private final Predicate<Row> isDue;

    /** Files with a row that is not complete. Their later rows wait. */
    private final Set<String> waiting = new HashSet<>();

    /** Rows whose upload or bucket is gone, by file. Each stays until a later row replaces it, or an operator deletes it. */
    private final Map<String, Row> lost = new HashMap<>();

    private final Map<Row, KeplerException> failures = new LinkedHashMap<>();

    OutboxRound(OutboxTable table, KeplerCluster cluster, Predicate<Row> isDue) {
        this.table = table;
        this.cluster = cluster;
        this.isDue = isDue;
    }

    /**
     * @param highestId read before this call. Without it, a later page could show a row whose predecessor was committed only after
     *     the page before was read
     * @throws KeplerException the first failure, after all rows were tried
     */
    void run(long highestId, BooleanSupplier stop) throws KeplerException, SQLException {
        long done = 0;
        while (done < highestId && !stop.getAsBoolean()) {
            List<Row> rows = table.between(done, highestId);
            for (Row row : rows) {
                if (!isDue.test(row) || stop.getAsBoolean()) {
                    waiting.add(row.file());
                } else if (!waiting.contains(row.file())) {
                    complete(row);
                }
            }
            done = rows.isEmpty() ? highestId : rows.get(rows.size() - 1).id();
        }
        if (!failures.isEmpty()) {
            throw failures.values().iterator().next();
        }
    }

    private void complete(Row row) throws SQLException {
        Row replaced = lost.remove(row.file());
        if (replaced != null) {
            table.delete(replaced);
            failures.remove(replaced);
        }
        try {
            complete(cluster.bucket(row.bucket()).partUploads().get(row.key(), row.uploadId()));
            table.delete(row);
        } catch (NotFoundException gone) {
            lost.put(row.file(), row);
            failures.put(
                    row,
                    new NotFoundException(
                            "row " + row.id() + " of kepler_outbox cannot become the file " + row.file() + ": "
                                    + gone.getMessage()
                                    + ". Create a missing bucket, or put the file again, or delete the row",
                            gone));
        } catch (KeplerException failure) {
            waiting.add(row.file());
            failures.put(row, failure);
        }
    }

    /** A call fails if another instance completes the upload at the same time. The second call waits for that one. */
    private static void complete(PartUpload upload) throws KeplerException {
        try {
            upload.complete(PutOptions.defaults());
        } catch (UnavailableException perhapsOvertaken) {
            upload.complete(PutOptions.defaults());
        }
    }
}
