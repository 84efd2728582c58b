package io.keplerfs.inner;

import static io.keplerfs.inner.CurrentNotes.OF_ANY_VERSION;
import static io.keplerfs.inner.CurrentNotes.OF_SEEN_VERSION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Makes the attempts of one {@code Bucket.annotate} of the current version. Each attempt begins after the one before has ended.
 *
 * <p>An attempt changes only the version that it has seen, so a slow function can lose to appends for ever. No stored field tells an append
 * from a put, but only an append inherits the notes. So after two losses on a growing file, the attempt first sets the note {@link #MARK},
 * and then changes whichever version still has it.
 */
public final class Annotation {
    /** Its prefix lets every writer of the bucket set it. */
    private static final String MARK = "nio-annotating";

    /** The attempts in between make the nodes hold puts back, which the mark does not outlast. */
    private static final int MARKS_EVERY = 3;

    private final InnerNotes bucket;
    private final UnaryOperator<Notes> change;
    private int attempts;
    private long lastSizeBytes;

    public Annotation(InnerNotes bucket, UnaryOperator<Notes> change) {
        this.bucket = bucket;
        this.change = change;
    }

    /** Whether an {@code annotate} has marked these notes. */
    public static boolean isMarked(Notes notes) {
        return notes.pairs().containsKey(MARK);
    }

    /** @throws PreconditionFailedException if the caller must read the notes again */
    public FileInfo attempt(FileInfo seen) throws KeplerException {
        FileInfo marked = countAttempt(seen) ? mark(seen) : seen;
        if (!outlastsAppends(marked)) {
            return OF_SEEN_VERSION.replace(bucket, seen, changed(seen));
        }
        try {
            return OF_ANY_VERSION.replace(bucket, marked, changed(marked));
        } catch (PreconditionFailedException lost) {
            throw lost;
        } catch (KeplerException | RuntimeException failure) {
            try {
                OF_ANY_VERSION.replace(bucket, marked, marked.notes().without(MARK));
            } catch (KeplerException left) {
                // The next annotate removes the mark.
            }
            throw failure;
        }
    }

    /** Async twin of {@link #attempt}. */
    public CompletableFuture<FileInfo> attemptAsync(FileInfo seen) {
        return (countAttempt(seen) ? markAsync(seen) : completedFuture(seen))
                .thenCompose(marked -> outlastsAppends(marked)
                        ? changeMarkedAsync(marked)
                        : OF_SEEN_VERSION.replaceAsync(bucket, seen, changed(seen), false));
    }

    private CompletableFuture<FileInfo> changeMarkedAsync(FileInfo marked) {
        return completedFuture(marked)
                .thenCompose(file -> OF_ANY_VERSION.replaceAsync(bucket, file, changed(file), false))
                .exceptionallyCompose(failure -> causeOf(failure) instanceof PreconditionFailedException
                        ? failedFuture(failure)
                        : OF_ANY_VERSION
                                .replaceAsync(bucket, marked, marked.notes().without(MARK), false)
                                .handle((unmarked, left) -> failure)
                                .thenCompose(CompletableFuture::failedFuture));
    }

    private static @Nullable Throwable causeOf(Throwable failure) {
        return failure instanceof CompletionException ? failure.getCause() : failure;
    }

    /** Returns whether this attempt must set the mark. Two slow callers share one mark, or each would make the other lose. */
    private boolean countAttempt(FileInfo seen) {
        boolean hasGrown = seen.sizeBytes() > lastSizeBytes;
        lastSizeBytes = seen.sizeBytes();
        attempts++;
        return mayUseMark() && hasGrown && !isMarked(seen.notes());
    }

    private boolean mayUseMark() {
        return attempts % MARKS_EVERY == 0;
    }

    private boolean outlastsAppends(FileInfo file) {
        return mayUseMark() && isMarked(file.notes());
    }

    /** Returns the file as it was seen if it takes no mark, for example because its notes or its quota are full. */
    private FileInfo mark(FileInfo seen) throws KeplerException {
        try {
            return OF_ANY_VERSION.replace(bucket, seen, withMark(seen));
        } catch (KeplerException failure) {
            if (isRefusal(failure)) {
                return seen;
            }
            throw failure;
        }
    }

    private CompletableFuture<FileInfo> markAsync(FileInfo seen) {
        return OF_ANY_VERSION
                .replaceAsync(bucket, seen, withMark(seen), false)
                .exceptionallyCompose(
                        failure -> isRefusal(causeOf(failure)) ? completedFuture(seen) : failedFuture(failure));
    }

    private static boolean isRefusal(@Nullable Throwable failure) {
        return failure instanceof InvalidRequestException || failure instanceof ForbiddenException;
    }

    private static Notes withMark(FileInfo seen) {
        return seen.notes().with(MARK, seen.version().toString());
    }

    private Notes changed(FileInfo file) {
        return change.apply(file.notes().without(MARK));
    }
}
