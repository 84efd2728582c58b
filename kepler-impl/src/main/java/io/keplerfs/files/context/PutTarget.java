package io.keplerfs.files.context;

import io.keplerfs.Durability;
import io.keplerfs.PutOptions;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.MoveNote;
import io.keplerfs.values.VersionId;
import java.util.Optional;

/**
 * Where a put, a copy or a part goes, with which options, and for which call.
 *
 * @param condition the one that counts. An append, a join or a completion may commit under another one than its options have
 * @param file the id of the file that an append or a move continues, or {@link VersionId#NONE}
 * @param attemptOf the append of which this is one attempt. It goes on if another write was first
 */
public record PutTarget(
        RegisterKey register,
        PutOptions options,
        WriteCondition condition,
        CallContext call,
        QuotaCredit credit,
        VersionId file,
        Optional<WriteRequest> attemptOf) {

    public PutTarget(
            RegisterKey register, PutOptions options, WriteCondition condition, CallContext call, QuotaCredit credit) {
        this(register, options, condition, call, credit, VersionId.NONE, Optional.empty());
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
        return new PutTarget(register, other, condition, call, credit, file, attemptOf);
    }

    public PutTarget with(WriteCondition other) {
        return new PutTarget(register, options, other, call, credit, file, attemptOf);
    }

    public PutTarget with(QuotaCredit other) {
        return new PutTarget(register, options, condition, call, other, file, attemptOf);
    }

    public PutTarget continuing(VersionId other) {
        return new PutTarget(register, options, condition, call, credit, other, attemptOf);
    }

    public PutTarget asAttemptOf(WriteRequest append) {
        return new PutTarget(register, options, condition, call, credit, file, Optional.of(append));
    }

    /**
     * Whether its id may be sent again after a refusal. Anybody who meets a move sends its copy, and asks for that copy with a put that no
     * version can meet.
     */
    public boolean isStep() {
        return attemptOf.isPresent()
                || condition.ifMatch().filter(VersionId.NONE.toString()::equals).isPresent()
                || MoveNote.in(options.notes().pairs())
                        .filter(move ->
                                options.version().map(VersionId::toString).equals(Optional.of(move.id())))
                        .isPresent();
    }

    public boolean isFast() {
        return options.durability() == Durability.FAST;
    }

    /** Bucket and key, for messages. */
    public String name() {
        return ManifestCommitter.name(register);
    }
}
