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
}
