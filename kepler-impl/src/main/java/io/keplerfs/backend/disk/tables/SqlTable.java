package io.keplerfs.backend.disk.tables;

import io.keplerfs.spi.Store;

/** The base of the tables that keep nothing in memory. Each implements its part of the SPI, and {@link SqlTransaction} unites them. */
public interface SqlTable extends Store.Transaction {
    Tables tables();

    /** The time of the transaction. A query has none. */
    long nowMillis();

    default SqlConnection sql() {
        return tables().sql();
    }

    /** Every change that drops a key or a value calls this, so that the {@link io.keplerfs.backend.disk.Wiper} overwrites it. */
    default void noteDeletion() {
        tables().wipes().noteDeletion(nowMillis());
    }

    /** As {@link #noteDeletion}, unless this number of deleted rows is 0. Returns the number. */
    default int deleted(int rows) {
        if (rows > 0) {
            noteDeletion();
        }
        return rows;
    }
}
