package io.keplerfs.disk;

import io.keplerfs.wire.WireReader;
import java.util.Optional;

/** Keeps small named values in the table {@code settings}. */
record SettingTable(SqlConnection sql) {
    static final String PUT = "INSERT OR REPLACE INTO settings(name, value) VALUES (?, ?)";

    Optional<byte[]> find(String name) {
        return sql.first("SELECT value FROM settings WHERE name = ?", row -> row.bytes(1), name);
    }

    void put(String name, byte[] value) {
        sql.update(PUT, name, value);
    }

    /** A setting of one long, 0 if there is none. */
    long number(String name) {
        return find(name).map(bytes -> new WireReader(bytes).int64()).orElse(0L);
    }
}
