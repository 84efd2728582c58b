package io.keplerfs.cluster.register;

import java.util.Optional;

/** The cause of the failure with which a change feed refuses to go on from a cursor. It stays on its node. */
public final class ExpiredCursorException extends Exception {
    private static final long serialVersionUID = 1;

    /** Why a cursor has ended. */
    public enum Reason {
        /** The only reason that is no loss of the cluster's past. */
        TOO_OLD("the cursor is more than a week old, and the cluster has forgotten deletes since"),
        OTHER_CLUSTER("the cursor is of another cluster, or from before a restore into a new cluster or a merge"),
        DELETED_BUCKET("the cursor is of a deleted bucket with this name"),
        FORCED_VIEW("an operator has forced a view since the cursor, so files may be gone or older"),
        RESTORED("the cluster was restored from a backup that is older than the cursor, so files may be gone or older");

        private final String text;

        Reason(String text) {
            this.text = text;
        }
    }

    private final Reason reason;

    public ExpiredCursorException(String bucket, Reason reason) {
        super("the change feed of " + bucket + " cannot go on: " + reason.text);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }

    /** Finds it among the causes of a failure. */
    public static Optional<ExpiredCursorException> in(Throwable failure) {
        return failure instanceof ExpiredCursorException found
                ? Optional.of(found)
                : Optional.ofNullable(failure.getCause()).flatMap(ExpiredCursorException::in);
    }
}
