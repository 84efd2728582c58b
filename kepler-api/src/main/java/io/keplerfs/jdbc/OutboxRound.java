package io.keplerfs.jdbc;

import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartUpload;
import io.keplerfs.PreconditionFailedException;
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
import org.jspecify.annotations.Nullable;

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

    /**
     * Rows that may never be completed, by file: the upload or bucket is gone, or the cluster cannot tell whether it has written the
     * file. Each stays until a later row replaces it, or an operator deletes it.
     */
    private final Map<String, Row> stuck = new HashMap<>();

    private final Map<Row, String> whyStuck = new LinkedHashMap<>();
    private @Nullable KeplerException outage;

    OutboxRound(OutboxTable table, KeplerCluster cluster, Predicate<Row> isDue) {
        this.table = table;
        this.cluster = cluster;
        this.isDue = isDue;
    }

    /**
     * @param highestId read before this call. Without it, a later page could show a row whose predecessor was committed only after
     *     the page before was read
     * @return what an operator must know of each stuck row
     * @throws KeplerException if the cluster has failed for a row. The others were tried
     */
    List<String> run(long highestId, BooleanSupplier stop) throws KeplerException, SQLException {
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
        if (outage != null) {
            throw outage;
        }
        return List.copyOf(whyStuck.values());
    }

    private void complete(Row row) throws SQLException {
        try {
            dropStuckRowOf(row.file());
            complete(uploadOf(row));
            table.delete(row);
        } catch (NotFoundException | InvalidRequestException | IndeterminateException mayNeverEnd) {
            stuck.put(row.file(), row);
            whyStuck.put(
                    row,
                    "row " + row.id() + " of kepler_outbox has not become the file " + row.file()
                            + ". If that stays so, put the file through the outbox again, or delete the row. The reason: "
                            + mayNeverEnd.getMessage());
        } catch (KeplerException failure) {
            waiting.add(row.file());
            outage = failure;
        }
    }

    private PartUpload uploadOf(Row row) {
        return cluster.bucket(row.bucket()).partUploads().get(row.key(), row.uploadId());
    }

    /** The abort makes sure that the old row cannot write the file after the row that replaces it. */
    private void dropStuckRowOf(String file) throws KeplerException, SQLException {
        Row old = stuck.remove(file);
        if (old == null) {
            return;
        }
        try {
            uploadOf(old).abort();
        } catch (PreconditionFailedException | InvalidRequestException completeOrDamaged) {
            // Neither can write the file any more.
        }
        table.delete(old);
        whyStuck.remove(old);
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
