package io.keplerfs;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Says what a bucket keeps. {@link KeplerCluster#changeBucket} changes it.
 *
 * @param versioning what becomes of a version that is replaced or deleted. It cannot go back to {@link Versioning#OFF}
 * @param holds whether versions may have a {@link Hold}. It needs {@link Versioning#ON}, and cannot be turned off
 * @param notes any names and values, at most {@value #MAX_NOTES_BYTES} bytes of UTF-8 together
 */
public record BucketSettings(Versioning versioning, boolean holds, Map<String, String> notes) {
    /** The most bytes of the notes of one bucket.  */
    public static final int MAX_NOTES_BYTES = 256 << 10;

    /** Keeps no versions, and has no notes. */
    public static final BucketSettings DEFAULTS = new BucketSettings(Versioning.OFF, false, Map.of());

    /** What becomes of a version that is replaced or deleted. */
    public enum Versioning {
        /** It is gone. */
        OFF,
        /** It stays among the {@link Versions}. A delete adds a marker. */
        ON,
        /** It is gone, unless it was written while versioning was on. A delete adds a marker. */
        SUSPENDED
    }

    public BucketSettings {
        Objects.requireNonNull(versioning, "versioning");
        notes = Map.copyOf(notes);
    }

    /** Replaces {@link #versioning()}. */
    public BucketSettings withVersioning(Versioning value) {
        return new BucketSettings(value, holds, notes);
    }

    /** Turns {@link #holds()} on. */
    public BucketSettings withHolds() {
        return new BucketSettings(versioning, true, notes);
    }

    /** Adds or replaces one note. */
    public BucketSettings withNote(String name, String value) {
        Map<String, String> changed = new HashMap<>(notes);
        changed.put(name, value);
        return new BucketSettings(versioning, holds, changed);
    }

    /** Removes one note, if it is there. */
    public BucketSettings withoutNote(String name) {
        Map<String, String> changed = new HashMap<>(notes);
        changed.remove(name);
        return new BucketSettings(versioning, holds, changed);
    }
}
