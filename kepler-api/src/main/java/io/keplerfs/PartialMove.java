package io.keplerfs;

import io.keplerfs.values.VersionId;
import java.util.Optional;

/**
 * The outcome of a move that has written its copy, and has failed to delete its source. {@link Bucket#move(String, String,
 * PutOptions)} and the move of a folder report it as an exception.
 *
 * <p>Internal: it is public only for the other parts of KeplerFS, and is not for applications.
 *
 * @param cause the failure of the delete. A {@link PreconditionFailedException} if somebody has replaced or deleted the source
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
public record PartialMove(KeplerException cause) {
    /** Ends a move: deletes the version that was copied, and never a later one. Empty if the move is complete. */
    public static Optional<PartialMove> deleteSource(Bucket bucket, FileInfo source, DeleteOptions options)
            throws KeplerException {
        try {
            bucket.delete(source.key(), options.withIfMatch(source.etag()));
            return Optional.empty();
        } catch (PreconditionFailedException
                | UnavailableException
                | ForbiddenException
                | IndeterminateException failure) {
            return Optional.of(new PartialMove(failure));
        }
    }

    /** Returns the failure of the whole move, which calls the two files by these names. */
    public KeplerException toException(String source, String target, VersionId copy) {
        String written = target + " is written, but ";
        return cause instanceof PreconditionFailedException
                ? new PreconditionFailedException(
                        written + "somebody has replaced or deleted " + source + " meanwhile", cause)
                : new IndeterminateException(
                        written + source + " may still exist. Its delete failed: " + cause.getMessage(), copy, cause);
    }
}
