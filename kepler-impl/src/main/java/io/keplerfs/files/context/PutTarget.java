package io.keplerfs.files.context;

import io.keplerfs.Durability;
import io.keplerfs.PutOptions;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;

/**
 * Where a put, a copy or a part goes, with which options, and for which call.
 *
 * @param condition the one that counts. An append, a join or a completion may commit under another one than its options have
 * @param file the id of the file that an append or a move continues, or {@link VersionId#NONE}
 */
public record PutTarget(
        RegisterKey register,
        PutOptions options,
        WriteCondition condition,
        CallContext call,
        QuotaCredit credit,
        VersionId file) {

    public PutTarget(
            RegisterKey register, PutOptions options, WriteCondition condition, CallContext call, QuotaCredit credit) {
        this(register, options, condition, call, credit, VersionId.NONE);
    }

    public PutTarget(RegisterKey register, PutOptions options, CallContext call) {
        this(register, options, call, QuotaCredit.NONE);
    }

    /** Decodes the condition of a request. */
    public PutTarget(RegisterKey register, PutOptions options, CallContext call, QuotaCredit credit) {
        this(register, options, WriteCondition.of(options), call, credit);
    }

    /** Keeps the condition. */
    public PutTarget with(PutOptions other) {
        return new PutTarget(register, other, condition, call, credit, file);
    }

    public PutTarget with(WriteCondition other) {
        return new PutTarget(register, options, other, call, credit, file);
    }

    public PutTarget with(QuotaCredit other) {
        return new PutTarget(register, options, condition, call, other, file);
    }

    public PutTarget continuing(VersionId other) {
        return new PutTarget(register, options, condition, call, credit, other);
    }

    public boolean isFast() {
        return options.durability() == Durability.FAST;
    }

    /** Bucket and key, for messages. */
    public String name() {
        return ManifestCommitter.name(register);
    }
}
