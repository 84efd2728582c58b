package io.keplerfs.files.context;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.NotFoundException;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.concurrent.CompletableFuture;

/**
 * Answers a write that has found no bucket, and so reaches the ledger of no file. It may have run in a cluster that has merged with this
 * one, and whose buckets have yet to arrive. So the owners of the bucket's record judge the request. They store no outcome.
 */
public final class MissingBucket {
    private MissingBucket() {}

    /** The cause by which a {@link NotFoundException} tells that it is about a bucket. */
    public static final class NoRecordException extends Exception {
        private static final long serialVersionUID = 1;

        private final String bucket;

        public NoRecordException(String bucket) {
            super("bucket '" + bucket + "' has no record", null, false, false);
            this.bucket = bucket;
        }
    }

    /** Fails as indeterminate if the request may have run before, and else with the given failure. */
    static <T> CompletableFuture<T> answer(
            Registers registers, CallContext call, VersionId write, NotFoundException failure) {
        String bucket = call.demand.bucket();
        if (!(failure.getCause() instanceof NoRecordException missing && missing.bucket.equals(bucket))
                || !registers.hasLedgers()) {
            return failedFuture(failure);
        }
        long nowMillis = call.loop.time().millis();
        // These terms have no attempt in doubt, which the owners would settle with a write to the record.
        Terms look = Terms.quorum(call, call.left());
        WriteRequest request = look.then(call.demand.retried().isPresent(), look.route(), look.timeout())
                .requestOf(write, nowMillis);
        Terms terms = look.with(request);
        RegisterKey record = BucketRecord.registerOf(bucket);
        boolean isNew = request.notBeforeMillis() >= nowMillis - WriteRequest.NEW.toMillis()
                && registers.judge(record, RegisterValue.NONE, write, terms) == Ledger.Verdict.NEW;
        if (isNew || !request.isRepeatable() || !request.tellsItsAge(nowMillis)) {
            return failedFuture(failure);
        }
        ChangeFunction onlyLook = current -> ChangeFunction.Refuse.forNow("the bucket is missing");
        return registers
                .change(record, write, onlyLook, terms)
                .thenCompose(result -> failedFuture(
                        result instanceof ChangeResult.Refused || result instanceof ChangeResult.Done
                                ? failure
                                : ManifestCommitter.exceptionOf(record, write, result)));
    }
}
