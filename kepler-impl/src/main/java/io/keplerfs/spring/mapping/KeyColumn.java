package io.keplerfs.spring.mapping;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toCollection;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;

/** A column with keys of files. Its names are qualified and quoted as Hibernate writes them. */
public record KeyColumn(Mark mark, String table, String column) {
    /**
     * Returns one statement that reads each table once. It keeps to the form in which a sweep recognizes columns, so that a further
     * attachment keeps the ledger and the open erasures. Each column has its own place in the result, because MariaDB and MySQL refuse a union of different collations.
     */
    public static String query(Collection<KeyColumn> columns) {
        Map<String, Set<String>> tables = columns.stream()
                .collect(groupingBy(
                        KeyColumn::table, TreeMap::new, mapping(KeyColumn::column, toCollection(TreeSet::new))));
        int width = tables.values().stream().mapToInt(Set::size).sum();
        StringJoiner query = new StringJoiner(" UNION ALL ");
        int place = 0;
        for (Map.Entry<String, Set<String>> table : tables.entrySet()) {
            List<String> row = new ArrayList<>(Collections.nCopies(width, "NULL"));
            for (String column : table.getValue()) {
                row.set(place++, "t." + column);
            }
            query.add("SELECT " + String.join(", ", row) + " FROM " + table.getKey() + " t");
        }
        return query.toString();
    }
}
