package io.keplerfs;

import io.keplerfs.values.VersionId;
import java.util.Optional;

/**
 * Says what became of one {@link Copy}.
 *
 * @param copy what was asked for
 * @param version id of the new version. Empty after a failure
 * @param failure what a single copy would have thrown. After an {@link IndeterminateException} the copy may still appear
 */
public record CopyResult(Copy copy, Optional<VersionId> version, Optional<KeplerException> failure) {
    /** The result of a copy that has failed. */
    public static CopyResult failed(Copy copy, KeplerException failure) {
        return new CopyResult(copy, Optional.empty(), Optional.of(failure));
    }
}
