package io.keplerfs.folder;

/**
 * A loss that is often a mistake, and that {@link FolderOptions#withConfirmation} is asked about.
 *
 * @param kind what the call is about to do
 * @param files how many files of the target it would delete or replace. -1 if the key may not list the target
 */
public record FolderRisk(Kind kind, long files) {
    /** What a call is about to do. A later release may add kinds. */
    public enum Kind {
        /** A sync deletes all files of its target that pass the filter, because its source has none. */
        EMPTY_SOURCE,
        /** A move replaces files of its target. */
        OVERWRITE
    }
}
