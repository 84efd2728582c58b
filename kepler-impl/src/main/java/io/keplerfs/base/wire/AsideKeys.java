package io.keplerfs.base.wire;

import io.keplerfs.spi.RegisterKey;

/**
 * Names the rows of a register that a node has set aside more than once. The newest row has the key of the register. An earlier row has
 * its number, from 1, in the upper 16 bits of the shard, so every release can still open the table.
 */
public final class AsideKeys {
    private static final int SHARD_BITS = 16;

    private AsideKeys() {}

    /** The key of an earlier row. A higher number means a later row. */
    public static RegisterKey earlier(RegisterKey register, int number) {
        return new RegisterKey(register.bucket(), register.shard() | (number << SHARD_BITS), register.key());
    }

    /** The register that a row belongs to. */
    public static RegisterKey registerOf(RegisterKey row) {
        return new RegisterKey(row.bucket(), row.shard() & ((1 << SHARD_BITS) - 1), row.key());
    }
}
