package io.keplerfs.repair;

/**
 * Ends a {@link DigestComparison} early, because ownership has moved or the job was paused. {@link AntiEntropy}
 * repeats it later.
 */
final class ComparisonStoppedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ComparisonStoppedException(String message) {
        super(message);
    }
}
