package io.keplerfs.files.context;

import io.keplerfs.Durability;
import io.keplerfs.PutOptions;
import io.keplerfs.spi.RegisterKey;

/**
 * Where a put, a copy or a part goes, with which options, and for which call.
 *
 * @param condition the one that counts. An append, a join or a completion may commit under another one than its options have
 */
public record PutTarget(
        RegisterKey register, PutOptions options, WriteCondition condition, CallContext call, QuotaCredit credit) {

    public PutTarget(RegisterKey register, PutOptions options, CallContext call) {
        this(register, options, call, QuotaCredit.NONE);
    }

    /** Decodes the condition of a request. */
    public PutTarget(RegisterKey register, PutOptions options, CallContext call, QuotaCredit credit) {
        this(register, options, WriteCondition.of(options), call, credit);
    }

    /** Keeps the condition. */
    public PutTarget with(PutOptions other) {
        return new PutTarget(register, other, condition, call, credit);
    }

    public PutTarget with(WriteCondition other) {
        return new PutTarget(register, options, other, call, credit);
    }

    public PutTarget with(QuotaCredit other) {
        return new PutTarget(register, options, condition, call, other);
    }

    public boolean isFast() {
        return options.durability() == Durability.FAST;
    }

    /** Bucket and key, for messages. */
    public String name() {
        return ManifestCommitter.name(register);
    }
}
