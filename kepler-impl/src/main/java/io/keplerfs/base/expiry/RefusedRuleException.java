package io.keplerfs.base.expiry;

/** Says why a lifecycle document of S3 is not understood. */
public final class RefusedRuleException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    /** Named as the errors of S3. */
    public enum Reason {
        MALFORMED_XML,
        INVALID_ARGUMENT,
        INVALID_REQUEST,
        NOT_IMPLEMENTED;

        RefusedRuleException because(String message) {
            return new RefusedRuleException(this, message);
        }
    }

    private final Reason reason;

    private RefusedRuleException(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
