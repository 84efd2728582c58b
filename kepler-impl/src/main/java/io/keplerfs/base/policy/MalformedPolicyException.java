package io.keplerfs.base.policy;

/** A policy is invalid, or has a part that this package cannot evaluate. The message names that part for the policy's author. */
public final class MalformedPolicyException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    MalformedPolicyException(String message) {
        super(message);
    }

    MalformedPolicyException(String message, Throwable cause) {
        super(message, cause);
    }
}
