package io.keplerfs.base.notes;

import io.keplerfs.BucketSettings;

/** Estimates the memory that the notes of a bucket take, for the bounds of caches and pages. */
public final class NotesWeight {
    /** The memory that a pair of texts takes in a map, besides its characters. */
    private static final int BYTES_PER_PAIR = 100;

    private NotesWeight() {}

    public static int bytesOf(BucketSettings settings) {
        return settings.notes().entrySet().stream()
                .mapToInt(note -> BYTES_PER_PAIR
                        + note.getKey().length()
                        + note.getValue().length())
                .sum();
    }
}
