package io.keplerfs.sim.uploads;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Has the committed rows, their backups, and a query that may be wrong. A row has two columns with keys, and is written as a whole. */
final class ShopDatabase {
    enum Query {
        RIGHT,
        FAILS,
        CUT_OFF,
        EMPTY,
        /** It puts the bucket before each key. */
        OTHER_PREFIX,
        /** It returns one key. */
        HIDES_MOST,
        /** It lacks the keys of one row. No sweep can notice that, so it is corrected before the trash expires. */
        HIDES_ONE_ROW
    }

    /** Each release of the application has its own text of the query. */
    enum Release {
        /** It lacks the table of invoices. */
        FIRST("SELECT k FROM document"),
        /** It only adds a table to the first, so it goes on with that ledger and those erasures. */
        COMPLETE("SELECT k FROM document UNION ALL SELECT k FROM invoice"),
        /** A comment swallows the end of its query, which has the invoices and a small part of the archive. */
        FOLDED("SELECT k FROM document -- UNION ALL SELECT k FROM invoice");

        final String sql;

        Release(String sql) {
            this.sql = sql;
        }
    }

    private static final int FOLDED_AWAY = 3;

    final Map<Integer, List<String>> rows = new TreeMap<>();

    /** The keys of a table that never changes. */
    final List<String> archive = new ArrayList<>();

    /** The keys of a second table, whose rows never return. */
    final Set<String> invoices = new TreeSet<>();

    /** The keys of a third table, which every query has. Each is in the folder of its owner, who may demand its erasure. */
    final Set<String> owned = new TreeSet<>();

    final List<Map<Integer, List<String>>> backups = new ArrayList<>();
    Query query = Query.RIGHT;
    List<String> hidden = List.of();

    Set<String> keys() {
        Set<String> keys = new TreeSet<>(archive);
        rows.values().forEach(keys::addAll);
        keys.addAll(invoices);
        keys.addAll(owned);
        return keys;
    }

    /** @param delay passes between the snapshot of the query and its first row */
    void select(Release release, Consumer<String> result, Runnable delay) throws SQLException {
        Query asked = query;
        List<String> keys = new ArrayList<>(keys());
        if (release != Release.COMPLETE) {
            keys.removeAll(invoices);
        }
        if (release == Release.FOLDED) {
            keys.removeAll(archive.subList(archive.size() - FOLDED_AWAY, archive.size()));
        }
        switch (asked) {
            case FAILS, EMPTY -> keys.clear();
            case CUT_OFF -> keys.subList(keys.size() * 3 / 4, keys.size()).clear();
            case OTHER_PREFIX -> keys.replaceAll(key -> UploadsWorkload.BUCKET + "/" + key);
            case HIDES_MOST -> keys.retainAll(archive.subList(0, 1));
            case HIDES_ONE_ROW -> keys.removeAll(hidden);
            case RIGHT -> keys.add(null);
        }
        delay.run();
        keys.forEach(result);
        if (asked == Query.FAILS || asked == Query.CUT_OFF) {
            throw new SQLException("the connection is closed");
        }
    }
}
