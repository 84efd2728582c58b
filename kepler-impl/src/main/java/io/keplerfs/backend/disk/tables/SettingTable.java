package io.keplerfs.backend.disk.tables;

import io.keplerfs.base.wire.WireReader;
import java.util.Optional;

/** Keeps small named values in the table {@code settings}. */
public record SettingTable(SqlConnection sql) {
    static final String PUT = "INSERT OR REPLACE INTO settings(name, value) VALUES (?, ?)";

    public Optional<byte[]> find(String name) {
        return sql.first("SELECT value FROM settings WHERE name = ?", row -> row.bytes(1), name);
    }

    public void put(String name, byte[] value) {
        sql.update(PUT, name, value);
    }

    /** A setting of one long, 0 if there is none. */
    public long number(String name) {
        return find(name).map(bytes -> new WireReader(bytes).int64()).orElse(0L);
    }
}
