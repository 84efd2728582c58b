package io.keplerfs.nio.protocol;

import static io.keplerfs.inner.BlockingSteps.resultOf;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.BlockingSteps;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.inner.MoveProtocol;
import io.keplerfs.lock.file.Takeover;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/** Runs the {@link MoveProtocol} in a file system, for moves that no node runs and for claims that it meets. Thread-safe. */
public record AtomicMoves(Bucket bucket, Repeats repeats) {
    /** A living mover needs a few round trips. */
    private static final Duration SLOWEST_MOVE = Duration.ofSeconds(4);

    /**
     * Tries to move a version that nobody has claimed, or whose claim this caller {@linkplain #mayTakeOver may take over}.
     *
     * @param replaced the present version of the target
     * @return the id of the copy. Empty if source or target have changed, and nothing was moved
     * @throws IndeterminateException if the move may have happened, or may be completed by the next access
     */
    public Optional<VersionId> tryMove(FileInfo source, String targetKey, Optional<FileInfo> replaced)
            throws IOException {
        MoveClaim claim = new MoveClaim(
                true,
                source.key(),
                source.version(),
                targetKey,
                replaced.map(FileInfo::version).orElse(VersionId.NONE),
                VersionId.notBefore(
                        repeats.environment().now().toEpochMilli(),
                        repeats.environment().random()));
        boolean hasMoved = resultOf(protocol().claimAndFinish(claim, source, FileNotes.withTimeOf(source)));
        return hasMoved ? Optional.of(claim.id()) : Optional.empty();
    }

    /**
     * Whether a caller that wants the same move may replace the claim with its own. It may once the mover has been silent for a while, and
     * has made no copy. A true answer has ruled that copy out. Below format level 7, a slow mover can still be first, and the caller then loses.
     */
    public boolean mayTakeOver(MoveClaim claim, Takeover watch) throws IOException {
        return watch.isDue(
                        claim.id().toString(),
                        SLOWEST_MOVE,
                        repeats.environment().nanoTime())
                && !resultOf(protocol().wasCopied(claim))
                && !resultOf(protocol().wasCopiedInTheEnd(claim));
    }

    /** See {@link MoveProtocol#settle}. */
    public Optional<FileInfo> settle(FileInfo file, Predicate<MoveClaim> isLeft) throws IOException {
        return resultOf(protocol().settle(file, isLeft));
    }

    /**
     * Makes a settled version ready to be changed, replaced or deleted. If a move has brought it, that deletes the source of the move.
     *
     * @throws UnavailableException if it is still claimed
     */
    public void prepareChange(FileInfo file) throws IOException {
        Optional<MoveClaim> leaving = MoveClaim.on(file);
        if (leaving.isPresent()) {
            throw new UnavailableException(
                    bucket.name() + "/" + file.key() + " is being moved to "
                            + leaving.get().targetKey()
                            + ", and this caller cannot complete that now. Check its right to write and the quota, and try again");
        }
        resultOf(protocol().deleteSourceOf(file));
    }

    /** See {@link MoveProtocol#deleteUnclaimed}. */
    public boolean deleteUnclaimed(FileInfo seen) throws IOException {
        return resultOf(protocol().deleteUnclaimed(seen));
    }

    private MoveProtocol protocol() {
        return new MoveProtocol(new BlockingSteps(bucket, repeats.environment()::now, this::untilKnown));
    }

    private <T> T untilKnown(PutOptions options, Function<PutOptions, CompletableFuture<T>> write) throws IOException {
        return repeats.untilKnown(options, attempt -> resultOf(write.apply(attempt)));
    }
}
