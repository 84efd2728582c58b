package io.keplerfs.nio.protocol;

import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.lock.file.Takeover;
import io.keplerfs.text.MoveNote;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/**
 * Moves a file within its bucket so that file systems see one step. Thread-safe.
 *
 * <ol>
 *   <li>The mover claims the source by a compare-and-set of its notes. Of several movers, one succeeds.
 *   <li>It copies the source under the id in the claim, if the target is still as the claim says. The id lets that happen once at most.
 *   <li>It deletes the source, if that is still the same version.
 * </ol>
 *
 * <p>Whoever meets a claim does steps 2 and 3 too, before it goes on. If somebody else has written the target, it releases the claim
 * instead, so the move of a crashed process replaces no newer file. Whoever changes or deletes a copy first does step 3 for it. So while
 * a claimed source exists, its target shows whether step 2 has happened, however long ago that was.
 *
 * <p>A copy does not replace a claimed target. Its sender completes that other move first. If moves wait for each other in a ring, as
 * those from a to b and from b to a do, the one with the lowest id replaces its target anyway.
 */
public record AtomicMoves(Bucket bucket, Repeats repeats) {
    /** Far longer than a mover tries. A claim of this age that cannot be completed is released, or it would block its file for good. */
    private static final Duration STUCK_AFTER = Duration.ofMinutes(5);

    /** A living mover needs a few round trips. */
    private static final Duration SLOWEST_MOVE = Duration.ofSeconds(4);

    /** Each further attempt of a copy follows the end of another move. */
    private static final int MOST_COPY_ATTEMPTS = 32;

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
        FileInfo claimed = source.withNotes(claim.addTo(FileNotes.withTimeOf(source)));
        AtomicInteger sent = new AtomicInteger();
        try {
            repeats.untilKnown(() -> {
                sent.incrementAndGet();
                return bucket.versions().replaceNotes(source, claimed.notes(), false);
            });
        } catch (PreconditionFailedException refused) {
            // After a lost answer, the first attempt may be the reason.
            if (sent.get() == 1) {
                return Optional.empty();
            }
        }
        try {
            // In a bucket with versions, the claim succeeds even on a version that was replaced meanwhile.
            boolean isCopied = isStillOn(claim) ? copy(claim, claimed) : giveUpUnlessCopied(claim, claimed);
            if (!isCopied) {
                return Optional.empty();
            }
            deleteSourceIfPossible(claim);
            return Optional.of(claim.id());
        } catch (UnavailableException | IndeterminateException failure) {
            throw new IndeterminateException(
                    "the move of " + bucket.name() + "/" + claim.sourceKey() + " to " + claim.targetKey()
                            + " is unfinished: " + failure.getMessage()
                            + ". The file is not lost. Look for the source, which completes the move",
                    claim.id(),
                    failure);
        }
    }

    /**
     * Whether a caller that wants the same move may replace the claim with its own. It may once the mover has been silent for a while, and
     * has made no copy. A mover that was only slow then loses, or else the caller does.
     */
    public boolean mayTakeOver(MoveClaim claim, Takeover watch) throws IOException {
        return watch.isDue(
                        claim.id().toString(),
                        SLOWEST_MOVE,
                        repeats.environment().nanoTime())
                && !wasCopied(claim);
    }

    private boolean isStillOn(MoveClaim claim) throws KeplerException {
        return bucket.find(claim.sourceKey()).flatMap(MoveClaim::on).equals(Optional.of(claim));
    }

    /** The step of the mover. Returns whether the copy has happened, through whomever, and otherwise gives the claim up. */
    private boolean copy(MoveClaim claim, FileInfo claimed) throws IOException {
        try {
            if (joinInTurn(claim, claim.condition().withVersion(claim.id()))) {
                return true;
            }
        } catch (PreconditionFailedException | NotFoundException maybeByOthers) {
            return giveUpUnlessCopied(claim, claimed);
        } catch (IndeterminateException inDoubt) {
            if (wasCopied(claim)) {
                return true;
            }
            throw inDoubt;
        } catch (ForbiddenException | InvalidRequestException | CorruptFileException refused) {
            release(claim, claimed);
            if (isStillOn(claim)) {
                throw new IndeterminateException(String.valueOf(refused.getMessage()), claim.id(), refused);
            } else if (wasCopiedByOthers(claim)) {
                return true;
            }
            throw refused;
        }
        giveUp(claim, claimed);
        return false;
    }

    /** Gives the claim up, unless somebody else has made its copy. Returns whether that has happened. */
    private boolean giveUpUnlessCopied(MoveClaim claim, FileInfo claimed) throws IOException {
        if (wasCopied(claim)) {
            return true;
        }
        giveUp(claim, claimed);
        return claim.createsTarget() && wasCopiedBeforeRelease(claim);
    }

    private void giveUp(MoveClaim claim, FileInfo claimed) throws KeplerException {
        if (hasArrived(claim)) {
            deleteSourceIfPossible(claim);
        } else {
            release(claim, claimed);
        }
    }

    /**
     * The file that was in the mover's way may have been deleted, so that whoever met the open claim could still make the copy. The
     * owners also remember a copy that was undone, so their answer must not lead to the delete of the source.
     */
    private boolean wasCopiedBeforeRelease(MoveClaim claim) throws IOException {
        if (bucket.find(claim.targetKey()).flatMap(MoveClaim::behind).equals(Optional.of(claim))) {
            return true;
        }
        boolean hasLeft = !bucket.find(claim.sourceKey()).map(FileInfo::version).equals(Optional.of(claim.source()));
        return hasLeft && wasCopied(claim);
    }

    /** Whoever met the claim may have had the right or the room that the mover lacks. */
    private boolean wasCopiedByOthers(MoveClaim claim) throws IOException {
        try {
            return wasCopied(claim);
        } catch (ForbiddenException | InvalidRequestException refusedToo) {
            return false;
        }
    }

    /** As {@link #join}, but after the moves that keep the copy from its target. */
    private boolean joinInTurn(MoveClaim claim, PutOptions first) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return repeats.untilKnown(
                        attempt == 1 ? first : first.retryOf(claim.id()), options -> join(claim, options));
            } catch (PreconditionFailedException refused) {
                if (claim.createsTarget() || attempt == MOST_COPY_ATTEMPTS || !clearWay(claim) || !isStillOn(claim)) {
                    throw refused;
                }
            }
        }
    }

    /** Ends one of the moves for which a refused copy waits. Returns whether that copy is worth another attempt. */
    private boolean clearWay(MoveClaim refused) throws IOException {
        Map<MoveClaim, FileInfo> awaited = new LinkedHashMap<>();
        MoveClaim last = refused;
        while (true) {
            VersionId replaced = last.replaced();
            Optional<FileInfo> target =
                    bucket.find(last.targetKey()).filter(file -> file.version().equals(replaced));
            Optional<MoveClaim> next = target.flatMap(MoveClaim::on);
            if (next.isEmpty()) {
                return awaited.isEmpty() ? target.isPresent() : end(last, awaited, last.condition());
            } else if (awaited.containsKey(next.get())) {
                MoveClaim first = awaited.keySet().stream()
                        .dropWhile(beforeRing -> !beforeRing.equals(next.get()))
                        .min(Comparator.comparing(claim -> claim.id().toString()))
                        .orElseThrow();
                return end(first, awaited, first.conditionInRing());
            }
            last = next.get();
            awaited.put(last, target.orElseThrow());
        }
    }

    /** Completes or releases a claim. Returns false if this caller can do neither. */
    private boolean end(MoveClaim claim, Map<MoveClaim, FileInfo> sources, PutOptions condition) throws IOException {
        if (help(claim, Objects.requireNonNull(sources.get(claim)), condition)) {
            deleteSourceIfPossible(claim);
        }
        return !isStillOn(claim);
    }

    /** Returns false if the copy came too late, and is undone. */
    private boolean join(MoveClaim claim, PutOptions options) throws KeplerException {
        Piece source = new Piece(bucket.name(), claim.sourceKey(), Optional.of(claim.source()), 0, Piece.TO_END);
        FileInfo copy = bucket.join(claim.targetKey(), List.of(source), options);
        // A target that came and went lets the copy of a released claim pass. The notes that it has inherited tell.
        boolean isVoid = claim.createsTarget()
                && MoveClaim.in(copy.notes())
                        .filter(noted -> noted.source().equals(claim.source()) && !noted.equals(claim))
                        .isPresent();
        if (isVoid) {
            delete(claim.targetKey(), claim.id());
        }
        return !isVoid;
    }

    /** Asks the target, or else its owners. They remember the id even if the copy was replaced since. */
    private boolean wasCopied(MoveClaim claim) throws IOException {
        if (isAtTarget(claim)) {
            return true;
        }
        try {
            // No version has this etag. So this put writes nothing, and succeeds only as the repetition of the copy.
            PutOptions question = PutOptions.ifMatch(VersionId.NONE.toString()).retryOf(claim.id());
            repeats.untilKnown(question, options -> bucket.put(claim.targetKey(), new byte[0], options));
            return true;
        } catch (PreconditionFailedException never) {
            return false;
        } catch (ForbiddenException refused) {
            // A quota lets the repetition of a write pass.
            if (refused.isQuotaExceeded()) {
                return false;
            }
            throw refused;
        }
    }

    private boolean isAtTarget(MoveClaim claim) throws KeplerException {
        return bucket.find(claim.targetKey())
                .filter(target -> target.version().equals(claim.id()))
                .isPresent();
    }

    /** Whether the target is the copy of this claim, or of one that this claim has taken over or lost to. */
    private boolean hasArrived(MoveClaim claim) throws KeplerException {
        return isCopy(bucket.find(claim.targetKey()), claim);
    }

    private static boolean isCopy(Optional<FileInfo> target, MoveClaim claim) {
        return target.filter(file -> file.version().equals(claim.id())
                        || MoveClaim.behind(file).filter(claim::isSameMoveAs).isPresent())
                .isPresent();
    }

    /**
     * Completes or releases the claim on a file, if it has one.
     *
     * @param isLeft tells the claims whose copy this caller does not make
     * @return what the key has afterwards. That is still claimed if the copy does not exist yet, and this caller has left it or cannot
     *     write now
     */
    public Optional<FileInfo> settle(FileInfo file, Predicate<MoveClaim> isLeft) throws IOException {
        Optional<MoveClaim> found = MoveClaim.on(file);
        if (found.isEmpty()) {
            return Optional.of(file);
        }
        MoveClaim claim = found.get();
        Optional<FileInfo> target = bucket.find(claim.targetKey());
        boolean leaves = target.isEmpty() && isLeft.test(claim);
        boolean isCopied =
                isCopy(target, claim) || (leaves ? askOwners(claim, file) : help(claim, file, claim.condition()));
        if (isCopied) {
            deleteSourceIfPossible(claim);
        }
        Optional<FileInfo> now = bucket.find(file.key());
        if (now.flatMap(MoveClaim::on).equals(found)) {
            return isCopied ? Optional.empty() : now;
        }
        return now.isEmpty() ? now : settle(now.get(), isLeft);
    }

    /** The step of whoever leaves a claim to others. Returns whether the copy has happened. */
    private boolean askOwners(MoveClaim claim, FileInfo claimed) throws IOException {
        try {
            return wasCopied(claim);
        } catch (ForbiddenException readsOnly) {
            return false;
        } catch (IndeterminateException forgotten) {
            // Nobody may take over such a claim, so it has to end here.
            return help(claim, claimed, claim.condition());
        }
    }

    /** The step of whoever meets a claim. Returns whether the copy has happened. */
    private boolean help(MoveClaim claim, FileInfo claimed, PutOptions condition) throws IOException {
        try {
            return joinInTurn(claim, condition.retryOf(claim.id()));
        } catch (KeplerException failure) {
            Optional<FileInfo> target = bucket.find(claim.targetKey());
            if (isCopy(target, claim)) {
                return true;
            } else if (!target.map(FileInfo::version).orElse(VersionId.NONE).equals(claim.replaced())
                    || isStuck(claim)) {
                release(claim, claimed);
            }
            return false;
        }
    }

    private boolean isStuck(MoveClaim claim) {
        Instant made = Instant.ofEpochMilli(claim.id().notBeforeMillis().orElse(0));
        return Duration.between(made, repeats.environment().now()).abs().compareTo(STUCK_AFTER) > 0;
    }

    private void release(MoveClaim claim, FileInfo claimed) {
        try {
            bucket.versions().replaceNotes(claimed, claim.released().addTo(claimed.notes()), false);
        } catch (KeplerException leftToOthers) {
            // Either the claim is gone, or the next access meets it.
        }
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
        Optional<MoveClaim> claim = MoveClaim.behind(file);
        if (claim.isPresent()
                && bucket.find(claim.get().sourceKey())
                        .flatMap(MoveClaim::on)
                        .filter(claim.get()::isSameMoveAs)
                        .isPresent()) {
            repeats.untilKnown(() -> deleteSource(claim.get()));
        }
    }

    /** Deletes a version, unless a mover has claimed it. Returns false if one has, or if the key no longer has this version. */
    public boolean deleteUnclaimed(FileInfo seen) throws KeplerException {
        // Unchanged notes prove that no claim was the reason for the refusal. A node of an older release does not know
        // the tag.
        return delete(
                seen.key(),
                seen.version(),
                MoveNote.unclaimedTag(seen.etag()),
                now -> MoveClaim.on(now).isEmpty() && now.notes().equals(seen.notes()));
    }

    /** Spares a source that was brought back after the move, because the node has then removed its note. */
    private boolean deleteSource(MoveClaim claim) throws KeplerException {
        return delete(
                claim.sourceKey(),
                claim.source(),
                MoveNote.claimedTag(claim.source().toString()),
                now -> MoveClaim.everOn(now).isPresent());
    }

    /** @param goesAnyway judges the version if the node has not found the tag on it */
    private boolean delete(String key, VersionId version, String tag, Predicate<FileInfo> goesAnyway)
            throws KeplerException {
        try {
            return bucket.delete(key, DeleteOptions.ifMatch(version.toString()).withIfTag(tag));
        } catch (NotFoundException gone) {
            return false;
        } catch (PreconditionFailedException refused) {
            return bucket.find(key)
                            .filter(now -> now.version().equals(version) && goesAnyway.test(now))
                            .isPresent()
                    && delete(key, version);
        }
    }

    /** Repeats a lost delete. Once a plain put has replaced the copy, nobody can tell any more that the move has happened. */
    private void deleteSourceIfPossible(MoveClaim claim) {
        try {
            repeats.untilKnown(() -> deleteSource(claim));
        } catch (IOException leftToOthers) {
            // The move has happened. No file system shows the source any more, and the next access deletes it.
        }
    }

    /** Returns false if the key no longer has this version. */
    private boolean delete(String key, VersionId version) throws KeplerException {
        try {
            return bucket.delete(key, DeleteOptions.ifMatch(version.toString()));
        } catch (PreconditionFailedException gone) {
            return false;
        }
    }
}
