package io.keplerfs.cluster.repair.compare;

/**
 * Ends a {@link DigestComparison} early, because ownership has moved or the job was paused. {@link AntiEntropy}
 * repeats it later.
 */
public final class ComparisonStoppedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public ComparisonStoppedException(String message) {
        super(message);
    }
}
