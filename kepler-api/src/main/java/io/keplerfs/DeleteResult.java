package io.keplerfs;

import java.util.Optional;

/**
 * Says what became of one {@link Deletion}.
 *
 * @param deletion what was asked for
 * @param deleted whether the file or version existed, and is gone. False for a missing one, and after a failure
 * @param removed the version or marker that a deletion of a version has removed
 * @param failure what a single delete would have thrown. After an {@link IndeterminateException} the file may still be deleted
 */
public record DeleteResult(
        Deletion deletion, boolean deleted, Optional<FileVersion> removed, Optional<KeplerException> failure) {
    /** The result of a deletion that has failed. */
    public static DeleteResult failed(Deletion deletion, KeplerException failure) {
        return new DeleteResult(deletion, false, Optional.empty(), Optional.of(failure));
    }

    /** The key of the file. */
    public String key() {
        return deletion.key();
    }
}
