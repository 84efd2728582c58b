package io.keplerfs;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;

/**
 * Keeps a version from being removed. The store checks it in the same step in which it would remove the version. A delete without
 * a version still hides the file behind a marker.
 *
 * @param mode who may end the retention early
 * @param until end of the retention, in milliseconds. It has no meaning with {@link Mode#NONE}
 * @param legal whether the version is held without an end, until somebody takes this back
 */
public record Hold(Mode mode, Instant until, boolean legal) {
    private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59Z");

    /** Holds nothing. */
    public static final Hold NONE = new Hold(Mode.NONE, Instant.EPOCH, false);

    /** Who may end a retention early. */
    public enum Mode {
        /** There is no retention. */
        NONE,
        /** A call that overrides holds may remove the version, or shorten its retention. */
        GOVERNANCE,
        /** Nobody. */
        COMPLIANCE
    }

    /** @throws IllegalArgumentException if the end is not in the years 1970 to 9999 */
    public Hold {
        Objects.requireNonNull(mode, "mode");
        until = mode == Mode.NONE ? Instant.EPOCH : until.truncatedTo(ChronoUnit.MILLIS);
        if (until.isBefore(Instant.EPOCH) || until.isAfter(LATEST)) {
            throw new IllegalArgumentException("a hold ends at " + until + ", allowed are the years 1970 to 9999");
        }
    }

    /** Replaces {@link #mode()} and {@link #until()}. */
    public Hold withRetention(Mode value, Instant end) {
        return new Hold(value, end, legal);
    }

    /** Replaces {@link #legal()}. */
    public Hold withLegal(boolean value) {
        return new Hold(mode, until, value);
    }
}
