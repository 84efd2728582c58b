package io.keplerfs.files.commit;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.LostHistory;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.Optional;

/**
 * Changes the record of a bucket, and tells the ledger what a repeated request needs for its answer. It leaves refusals to {@link
 * FirstAnswers#orFirstAnswer}, which keeps their kind. It runs on the loop.
 *
 * <pre>
 * long time at which the bucket was created | bool whether the change has written
 * </pre>
 */
final class BucketOutcome implements ChangeFunction {
    private final ChangeFunction change;
    private RegisterValue base = RegisterValue.NONE;

    BucketOutcome(ChangeFunction change) {
        this.change = change;
    }

    @Override
    public Decision apply(RegisterValue current) {
        base = current;
        return change.apply(current);
    }

    @Override
    public Optional<byte[]> outcomeOf(Decision decision) {
        if (decision instanceof Decline) {
            return Optional.empty();
        }
        Optional<BucketRecord> bucket = decision instanceof Write write && !write.tombstone()
                ? Optional.of(BucketRecord.fromBytes(write.payload()))
                : BucketRecord.of(base);
        return Optional.of(new WireWriter()
                .int64(bucket.map(BucketRecord::createdMillis).orElse(0L))
                .bool(decision instanceof Write)
                .toBytes());
    }

    /** Whether a change has happened and was replaced, and the ledger has lost its result, as in a merge. */
    static boolean isForgotten(RegisterValue value, VersionId write) {
        return value.hasLedger()
                && !value.id().equals(write)
                && value.ledger()
                        .find(write)
                        .map(entry -> entry.outcome().length == 0)
                        .orElseGet(() -> value.names(write));
    }

    /**
     * The bucket as a change has left it, although later ones may have followed. Empty if it is gone and the ledger has no details.
     *
     * @param isCreation whether the change has kept other settings than those that it has asked for, if the bucket existed
     */
    static Optional<BucketInfo> describe(
            String name, RegisterValue value, VersionId write, BucketSettings asked, boolean isCreation) {
        Optional<BucketInfo> present = BucketRecord.of(value).map(record -> record.info(name));
        byte[] outcome = value.ledger().find(write).map(Ledger.Entry::outcome).orElse(new byte[0]);
        if (outcome.length == 0 || value.id().equals(write)) {
            return present;
        }
        WireReader in = new WireReader(outcome);
        BucketInfo first = new BucketInfo(name, Instant.ofEpochMilli(in.int64()), asked);
        boolean hasFoundIt = isCreation && !in.bool();
        // The start of versioning takes a second commit, which changes only the lost history.
        return Optional.of(present.filter(now -> now.createdAt().equals(first.createdAt()))
                .filter(now -> hasFoundIt || LostHistory.without(now.settings()).equals(LostHistory.without(asked)))
                .orElse(first));
    }
}
