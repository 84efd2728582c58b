package io.keplerfs.cluster.register.value;

import io.keplerfs.base.async.Lazy;
import io.keplerfs.values.VersionId;
import java.util.function.Supplier;

/**
 * The ledger in a {@link RegisterValue}. It is decoded only on demand, because reads, listings and owners do not need it. Thread-safe.
 */
public final class StoredLedger {
    private final Supplier<Ledger> ledger;
    private final boolean isOfFirstValue;

    StoredLedger(Ledger ledger, boolean isOfFirstValue) {
        this.ledger = () -> ledger;
        this.isOfFirstValue = isOfFirstValue;
    }

    StoredLedger(byte[] bytes, VersionId ofValue, boolean isOfFirstValue) {
        this.ledger = Lazy.of(() -> Ledger.decode(bytes, ofValue));
        this.isOfFirstValue = isOfFirstValue;
    }

    Ledger ledger() {
        return ledger.get();
    }

    boolean isOfFirstValue() {
        return isOfFirstValue;
    }
}
