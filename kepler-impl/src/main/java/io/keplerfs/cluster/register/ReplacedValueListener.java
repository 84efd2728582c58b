package io.keplerfs.cluster.register;

import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;

/**
 * Is told when an owner replaces a value of a register by another one. The {@code files} package implements it to drop
 * the references of replaced versions.
 */
@FunctionalInterface
public interface ReplacedValueListener {
    /** Does nothing. */
    ReplacedValueListener IGNORED = (tables, key, before, after) -> {};

    /**
     * This owner replaces one write by another in this transaction. Neither of them need have reached a majority, and
     * the old one may still come back. The method can add to the transaction. It runs on the writer thread of the
     * store.
     */
    void replaced(Store.Transaction tables, RegisterKey key, RegisterValue before, RegisterValue after);
}
