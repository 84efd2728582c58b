package io.keplerfs.cluster.repair.context;

import io.keplerfs.settings.Settings;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Holds the next registers of a walk through a node's store, with their values.
 *
 * @param last the cursor for the next page, or null at the end of the store
 */
public record RegisterPage(List<RegisterRow> rows, @Nullable RegisterKey last) {
    /** The largest inline file has the size of so many medium ones. */
    private static final int QUERIES = 4;

    /**
     * Reads up to so many rows. It ends early once it has the bytes of as many medium files.
     *
     * @param cursor null from the start
     */
    public static RegisterPage read(Store.Snapshot tables, @Nullable RegisterKey cursor, int mostRows) {
        List<RegisterRow> rows = new ArrayList<>();
        RegisterKey last = cursor;
        long bytes = 0;
        while (rows.size() < mostRows && bytes < (long) mostRows * Settings.MEDIUM_INLINE_BYTES) {
            int wanted = Math.min(mostRows - rows.size(), (mostRows + QUERIES - 1) / QUERIES);
            List<RegisterRow> found = tables.registersAfter(last, wanted);
            rows.addAll(found);
            if (found.size() < wanted) {
                return new RegisterPage(rows, null);
            }
            last = found.get(wanted - 1).key();
            bytes += found.stream().mapToLong(row -> row.value().length).sum();
        }
        return new RegisterPage(rows, last);
    }
}
