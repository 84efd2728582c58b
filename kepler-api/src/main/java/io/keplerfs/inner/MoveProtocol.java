package io.keplerfs.inner;

import static io.keplerfs.inner.MoveState.COPIED;
import static io.keplerfs.inner.MoveState.PENDING;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Moves a file within its bucket so that file systems see one step. Nodes and file systems both run this class, and help each other.
 * Thread-safe.
 *
 * <ol>
 *   <li>The mover claims the source by a change of its notes. Of several movers, one succeeds.
 *   <li>It copies the source under the id in the claim, if the target is still as the claim says. The id lets that happen once at most.
 *   <li>It deletes the source, if that is still the same version.
 * </ol>
 *
 * <p>Whoever meets a claim does steps 2 and 3 too, before it goes on. If its copy fails, {@link MoveState} decides. Whoever changes or
 * deletes a copy first does step 3 for it. So while a claimed source exists, its target shows whether step 2 has happened, however long
 * ago that was.
 *
 * <p>A copy does not replace a claimed target. Its sender completes that other move first. If moves wait for each other in a ring, as
 * those from a to b and from b to a do, the one with the lowest id replaces its target anyway. That overtakes the move of this target, whose copy
 * must then never happen.
 *
 * <p>A new name can be taken and become free again, so its condition does not stop a late copy. The copy of such a claim is therefore ruled
 * out before the claim is released or taken over. That needs format level 7. A copy that is made all the same is void if it has found a
 * later claim on its source, and its sender undoes it.
 */
public record MoveProtocol(MoveSteps steps) {
    /** Far longer than a mover tries. A claim of this age that cannot be completed is released, or it would block its file for good. */
    private static final Duration STUCK_AFTER = Duration.ofMinutes(5);

    /** Each further attempt of a copy follows the end of another move. */
    private static final int MOST_COPY_ATTEMPTS = 32;

    /** What a mover knows about its claim. */
    public enum Progress {
        /** It has just been committed on the current version. */
        CLAIMED,
        /** It was sent. It may have missed the current version, or have ended by now. */
        CLAIM_SENT,
        /** An earlier request with the same id has made it, and may have sent the copy too. */
        REPEATED
    }

    /**
     * Runs all steps for a mover that is no node, with the outcomes of {@link #finish}.
     *
     * @param notes those of the source, as its copy shall have them
     */
    public CompletableFuture<Boolean> claimAndFinish(MoveClaim claim, FileInfo source, Notes notes) {
        FileInfo claimed = source.withNotes(claim.addTo(notes));
        AtomicInteger sent = new AtomicInteger();
        return steps.untilKnown(PutOptions.defaults(), unused -> {
                    sent.incrementAndGet();
                    return steps.replaceNotes(source, claimed.notes()).thenApply(made -> true);
                })
                .exceptionallyCompose(onOutcome(failure -> {
                    if (!(failure instanceof PreconditionFailedException)) {
                        return failedFuture(failure);
                    }
                    // After a lost answer, the first attempt may be the reason.
                    return sent.get() > 1 ? completedFuture(true) : wasMade(claim);
                }))
                // In a bucket with versions, the claim succeeds even on a version that was replaced meanwhile.
                .thenCompose(
                        maybeMade -> maybeMade ? finish(claim, claimed, Progress.CLAIM_SENT) : completedFuture(false));
    }

    /** Whether a refused claim is there all the same, or was completed by somebody else, because a proxy has sent it twice. */
    private CompletableFuture<Boolean> wasMade(MoveClaim claim) {
        return find(claim.sourceKey(), claim.source())
                .thenCompose(source -> source.isPresent()
                        ? completedFuture(source.flatMap(MoveClaim::on).equals(Optional.of(claim)))
                        : find(claim.targetKey(), claim.id()).thenApply(Optional::isPresent));
    }

    /**
     * Runs steps 2 and 3 for the mover. Completes with false if source or target have changed, and nothing was moved. Fails as
     * indeterminate if the move may have happened, or may be completed by the next access.
     *
     * @param claimed the source with the claim in its notes
     */
    public CompletableFuture<Boolean> finish(MoveClaim claim, FileInfo claimed, Progress progress) {
        PutOptions options = progress == Progress.REPEATED
                ? claim.condition().retryOf(claim.id())
                : claim.condition().withVersion(claim.id());
        AtomicBoolean isAcknowledged = new AtomicBoolean();
        return (progress == Progress.CLAIMED ? completedFuture(true) : isStillOn(claim))
                .thenCompose(isOn -> isOn
                        ? copyAsMover(claim, claimed, options, () -> isAcknowledged.set(true))
                        : giveUp(claim, claimed))
                .thenCompose(state -> {
                    if (state == COPIED && !isAcknowledged.get()) {
                        return confirmByDelete(claim);
                    }
                    return state.hasArrived() ? act(state, claim, claimed, true) : completedFuture(state);
                })
                .thenApply(state -> state == COPIED)
                .exceptionallyCompose(onOutcome(failure -> failedFuture(
                        isOutage(failure) || failure instanceof IndeterminateException
                                ? unfinished(claim, failure)
                                : failure)));
    }

    /** A read also shows a copy that still waits for the backup. The delete of the source waits for that copy, so it must succeed. */
    private CompletableFuture<MoveState> confirmByDelete(MoveClaim claim) {
        return deleteSource(claim)
                .thenApply(deleted -> COPIED)
                .exceptionallyCompose(onOutcome(left ->
                        failedFuture(new IndeterminateException(String.valueOf(left.getMessage()), claim.id(), left))));
    }

    /** Full disks are no outage: they refuse the copy as a quota does, and take the release of its claim. */
    private static boolean isOutage(KeplerException failure) {
        return failure instanceof UnavailableException refused && !refused.isNoSpace();
    }

    private IndeterminateException unfinished(MoveClaim claim, KeplerException failure) {
        return new IndeterminateException(
                "the move of " + steps.bucketName() + "/" + claim.sourceKey() + " to " + claim.targetKey()
                        + " is unfinished: " + failure.getMessage()
                        + ". The file is not lost. Look for the source, which completes the move",
                claim.id(),
                failure);
    }

    /** Releases the claim if no copy exists, or will. */
    private CompletableFuture<MoveState> copyAsMover(
            MoveClaim claim, FileInfo claimed, PutOptions options, Runnable acknowledged) {
        return copyInTurn(claim, options, 1, Optional.empty(), acknowledged)
                .thenCompose(state -> switch (state) {
                    case COPIED -> completedFuture(COPIED);
                    case PENDING -> releaseUnlessArrived(claim, claimed);
                    case LOST, BLOCKED -> giveUp(claim, claimed);
                })
                .exceptionallyCompose(onOutcome(failure -> {
                    if (failure instanceof PreconditionFailedException || failure instanceof NotFoundException) {
                        return giveUp(claim, claimed);
                    } else if (failure instanceof IndeterminateException) {
                        return copiedOr(failure, claim);
                    } else if (isOutage(failure)) {
                        return failedFuture(failure);
                    }
                    return cancelAfter(failure, claim, claimed);
                }));
    }

    /** Whoever has met the claim may have the right or the room that the mover lacks, and may be sending the copy right now. */
    private CompletableFuture<MoveState> cancelAfter(KeplerException refusal, MoveClaim claim, FileInfo claimed) {
        IndeterminateException open =
                new IndeterminateException(String.valueOf(refusal.getMessage()), claim.id(), refusal);
        return ruleOutCopy(claim).thenCompose(fate -> switch (fate) {
            case MADE -> copiedOr(refusal, claim);
            case OPEN -> failedFuture(open);
            case RULED_OUT, FORGOTTEN, DENIED ->
                release(claim, claimed)
                        .thenCompose(sent -> isStillOn(claim))
                        .thenCompose(isOn -> isOn ? failedFuture(open) : copiedOr(refusal, claim));
        });
    }

    private CompletableFuture<MoveState> copiedOr(KeplerException failure, MoveClaim claim) {
        return wasCopied(claim)
                .exceptionallyCompose(onOutcome(unanswered -> failedFuture(
                        unanswered instanceof ForbiddenException || unanswered instanceof InvalidRequestException
                                ? failure
                                : unanswered)))
                .thenCompose(isCopied -> isCopied ? completedFuture(COPIED) : failedFuture(failure));
    }

    /** Gives the claim up, unless somebody else has made its copy. */
    private CompletableFuture<MoveState> giveUp(MoveClaim claim, FileInfo claimed) {
        return wasCopied(claim)
                .thenCompose(isCopied ->
                        isCopied || !claim.createsTarget() ? completedFuture(isCopied) : wasCopiedInTheEnd(claim))
                .thenCompose(isCopied -> isCopied ? completedFuture(COPIED) : releaseUnlessArrived(claim, claimed))
                .thenCompose(state -> claim.createsTarget() && !state.hasArrived()
                        ? stateAfterRelease(claim, state)
                        : completedFuture(state));
    }

    /** Rules out a copy that was not found. Completes with true if it was faster, and fails as unavailable if it may still arrive. */
    public CompletableFuture<Boolean> wasCopiedInTheEnd(MoveClaim claim) {
        return ruleOutCopy(claim).thenCompose(fate -> switch (fate) {
            case MADE -> wasCopied(claim);
            case RULED_OUT, FORGOTTEN, DENIED -> completedFuture(false);
            case OPEN ->
                failedFuture(new UnavailableException("the owners of " + steps.bucketName() + "/" + claim.targetKey()
                        + " have not told whether " + claim.sourceKey() + " is being moved there"));
        });
    }

    private CompletableFuture<MoveState> releaseUnlessArrived(MoveClaim claim, FileInfo claimed) {
        return stateOf(claim)
                .thenCompose(state -> state.hasArrived() ? completedFuture(state) : act(state, claim, claimed, true));
    }

    /**
     * The file that was in the mover's way may have been deleted, so that whoever met the open claim could still make the copy. The
     * owners also remember a copy that was undone, so their answer counts only if the source is gone.
     */
    private CompletableFuture<MoveState> stateAfterRelease(MoveClaim claim, MoveState before) {
        return steps.find(claim.targetKey())
                .thenCompose(target -> target.flatMap(MoveClaim::behind).equals(Optional.of(claim))
                        ? completedFuture(true)
                        : find(claim.sourceKey(), claim.source())
                                .thenCompose(source -> source.isEmpty() ? wasCopied(claim) : completedFuture(false)))
                .thenApply(isCopied -> isCopied ? COPIED : before);
    }

    /**
     * Completes or releases the claim on a file, if it has one.
     *
     * @param isLeft tells the claims whose copy this caller does not make
     * @return what the key has afterwards. That is still claimed if the copy does not exist yet, and this caller has left it or cannot
     *     write now
     */
    public CompletableFuture<Optional<FileInfo>> settle(FileInfo file, Predicate<MoveClaim> isLeft) {
        Optional<MoveClaim> found = MoveClaim.on(file);
        if (found.isEmpty()) {
            return completedFuture(Optional.of(file));
        }
        MoveClaim claim = found.get();
        return stateOf(claim)
                .thenCompose(state -> {
                    if (state.hasArrived()) {
                        return act(state, claim, file, false);
                    }
                    return state == PENDING && isLeft.test(claim)
                            ? leaveToOthers(claim, file)
                            : help(claim, file, claim.condition());
                })
                .thenCompose(state -> steps.find(file.key()).thenCompose(now -> {
                    if (now.flatMap(MoveClaim::on).equals(found)) {
                        return completedFuture(now.filter(source -> !state.hasArrived()));
                    }
                    return now.isEmpty() ? completedFuture(now) : settle(now.get(), isLeft);
                }));
    }

    private CompletableFuture<MoveState> leaveToOthers(MoveClaim claim, FileInfo claimed) {
        return wasCopied(claim)
                .thenCompose(isCopied -> act(isCopied ? COPIED : PENDING, claim, claimed, false))
                .exceptionallyCompose(onOutcome(failure -> {
                    if (failure instanceof IndeterminateException) {
                        // Nobody may take over a claim whose fate the owners have forgotten, so it has to end here.
                        return help(claim, claimed, claim.condition());
                    }
                    return failure instanceof ForbiddenException ? completedFuture(PENDING) : failedFuture(failure);
                }));
    }

    private CompletableFuture<MoveState> help(MoveClaim claim, FileInfo claimed, PutOptions condition) {
        return copyInTurn(claim, condition.retryOf(claim.id()), 1, Optional.empty(), () -> {})
                .thenApply(state -> new Helped(state, false))
                .exceptionallyCompose(onOutcome(failure -> stateOf(claim)
                        .thenApply(state -> new Helped(
                                state, failure instanceof IndeterminateException unknown && unknown.isForgotten()))))
                .thenCompose(helped -> {
                    if (helped.state == PENDING) {
                        return cancelIfStuck(claim, claimed);
                    }
                    return helped.state == MoveState.BLOCKED && claim.createsTarget() && !helped.isForgotten
                            ? endBlocked(claim, claimed)
                            : act(helped.state, claim, claimed, false);
                });
    }

    /** @param isForgotten whether the owners no longer know the outcome of the copy, so that they let no attempt of it run */
    private record Helped(MoveState state, boolean isForgotten) {}

    /** Ends a claim whose new name is taken. It stays while its copy may still arrive. */
    private CompletableFuture<MoveState> endBlocked(MoveClaim claim, FileInfo claimed) {
        return wasCopiedInTheEnd(claim)
                .thenCompose(isCopied -> isCopied ? isStillOn(claim) : completedFuture(false))
                .thenCompose(isCopied -> act(isCopied ? COPIED : MoveState.BLOCKED, claim, claimed, false))
                .exceptionallyCompose(onOutcome(unanswered -> completedFuture(PENDING)));
    }

    /**
     * For a caller that cannot make the copy, and has not found it. Somebody else may be making it right now, so the claim stays until that
     * copy can no longer arrive, or the owners have forgotten its fate.
     */
    private CompletableFuture<MoveState> cancelIfStuck(MoveClaim claim, FileInfo claimed) {
        return isStuck(claim, claimed)
                .thenCompose(isStuck -> isStuck ? ruleOutCopy(claim) : completedFuture(CopyFate.OPEN))
                .thenCompose(fate -> switch (fate) {
                    // The copy of a claim that was released meanwhile has been undone.
                    case MADE ->
                        isStillOn(claim).thenCompose(isOn -> act(isOn ? COPIED : PENDING, claim, claimed, false));
                    case RULED_OUT, FORGOTTEN -> releaseUnlessArrived(claim, claimed);
                    case OPEN, DENIED -> completedFuture(PENDING);
                });
    }

    /** Deletes the source if the copy exists, and cancels a move that is stuck. For a caller that can only guess the key of the target. */
    public CompletableFuture<?> settleWithoutCopy(MoveClaim claim, FileInfo claimed) {
        return stateOf(claim)
                .thenCompose(state ->
                        state.hasArrived() ? act(state, claim, claimed, false) : cancelIfStuck(claim, claimed));
    }

    /** For a caller that cannot even guess the key of the target. */
    public CompletableFuture<?> releaseIfStuck(MoveClaim claim, FileInfo claimed) {
        return isStuck(claim, claimed)
                .thenCompose(isStuck -> isStuck ? release(claim, claimed) : completedFuture(false));
    }

    private CompletableFuture<Boolean> isStuck(MoveClaim claim, FileInfo claimed) {
        return steps.ageOf(claim, claimed).thenApply(age -> age.compareTo(STUCK_AFTER) > 0);
    }

    /** Takes the step of the table. If that fails, the next access meets the claim, and takes it. */
    private CompletableFuture<MoveState> act(MoveState state, MoveClaim claim, FileInfo claimed, boolean givesUp) {
        CompletableFuture<?> step = switch (state.next(givesUp)) {
            case DELETE_SOURCE -> deleteSource(claim).exceptionallyCompose(onOutcome(left -> completedFuture(false)));
            case RELEASE -> release(claim, claimed);
            case LEAVE -> completedFuture(false);
        };
        return step.thenApply(taken -> state);
    }

    private CompletableFuture<Boolean> release(MoveClaim claim, FileInfo claimed) {
        return steps.replaceNotes(claimed, claim.released().addTo(claimed.notes()))
                .thenApply(released -> true)
                .exceptionallyCompose(onOutcome(goneOrLeft -> completedFuture(false)));
    }

    /**
     * As {@link #copy}, but after the moves that keep the copy from its target. Completes with {@code PENDING} if the copy is undone. If
     * the target was free before and after a refusal, the id is ruled out, and the claim is {@code BLOCKED} for good.
     *
     * @param free the notes of the target, if it was free before this attempt. A claim that came and went has changed them
     * @param acknowledged runs if a valid copy returns normally
     */
    private CompletableFuture<MoveState> copyInTurn(
            MoveClaim claim, PutOptions options, int attempt, Optional<Notes> free, Runnable acknowledged) {
        return steps.untilKnown(options, sent -> copy(claim, sent))
                .thenApply(isCopied -> {
                    if (isCopied) {
                        acknowledged.run();
                    }
                    return isCopied ? COPIED : PENDING;
                })
                .exceptionallyCompose(onOutcome(failure -> {
                    if (!(failure instanceof PreconditionFailedException)
                            || (claim.createsTarget() && !options.isRetry())
                            || attempt == MOST_COPY_ATTEMPTS) {
                        return failedFuture(failure);
                    }
                    return steps.find(claim.targetKey()).thenCompose(target -> {
                        MoveState state = MoveState.of(claim, target);
                        Optional<Notes> freeNow = target.flatMap(MoveClaim::on).isPresent()
                                ? Optional.empty()
                                : Optional.of(target.map(FileInfo::notes).orElse(Notes.NONE));
                        if (state != PENDING) {
                            return completedFuture(state);
                        } else if (freeNow.isPresent() && freeNow.equals(free)) {
                            return completedFuture(MoveState.BLOCKED);
                        }
                        return (freeNow.isPresent()
                                        ? completedFuture(true)
                                        : clearWay(claim, target, new LinkedHashMap<>()))
                                .thenCompose(isClear -> isClear ? isStillOn(claim) : completedFuture(false))
                                .thenCompose(goesOn -> goesOn
                                        ? copyInTurn(
                                                claim, options.retryOf(claim.id()), attempt + 1, freeNow, acknowledged)
                                        : failedFuture(failure));
                    });
                }));
    }

    /**
     * Ends one of the moves for which a refused copy waits. Completes with whether that copy is worth another attempt.
     *
     * @param target that of the last claim, if it is still the version that this replaces
     * @param awaited the claims that were followed from target to target up to the last one, with their sources
     */
    private CompletableFuture<Boolean> clearWay(
            MoveClaim last, Optional<FileInfo> target, Map<MoveClaim, FileInfo> awaited) {
        Optional<MoveClaim> next = target.flatMap(MoveClaim::on);
        if (next.isEmpty()) {
            return end(last, awaited, last.condition());
        } else if (awaited.putIfAbsent(next.get(), target.orElseThrow()) == null) {
            return find(next.get().targetKey(), next.get().replaced())
                    .thenCompose(further -> clearWay(next.get(), further, awaited));
        }
        List<MoveClaim> ring = awaited.keySet().stream()
                .dropWhile(beforeRing -> !beforeRing.equals(next.get()))
                .toList();
        MoveClaim first =
                Collections.min(ring, Comparator.comparing(claim -> claim.id().toString()));
        // In a ring of two, the overtaken copy needs the source of the first move, which stays claimed.
        return (ring.size() > 2
                        ? ruleOutCopy(ring.get((ring.indexOf(first) + 1) % ring.size()))
                        : completedFuture(CopyFate.RULED_OUT))
                .thenCompose(fate -> fate == CopyFate.RULED_OUT || fate == CopyFate.MADE
                        ? end(first, awaited, first.conditionInRing())
                        : completedFuture(false));
    }

    /** What the owners of a target tell about the copy of a claim. */
    private enum CopyFate {
        MADE,
        RULED_OUT,
        /** They no longer know, so they let no attempt run. */
        FORGOTTEN,
        /** They have not answered, so it may still arrive. */
        OPEN,
        /** This caller may not write the target, so it cannot ask them. */
        DENIED
    }

    /**
     * Has the owners of the target store a refusal under the id of a claim, unless its copy has happened. No version has this etag, so the
     * delete changes nothing else.
     */
    private CompletableFuture<CopyFate> ruleOutCopy(MoveClaim claim) {
        DeleteOptions refused = DeleteOptions.ifMatch(VersionId.NONE.toString()).retryOf(claim.id());
        return steps.untilKnown(PutOptions.defaults(), unused -> steps.delete(claim.targetKey(), refused))
                .thenApply(existed -> CopyFate.MADE)
                .exceptionallyCompose(onOutcome(failure -> {
                    if (failure instanceof IndeterminateException) {
                        return fateInDoubt(claim);
                    } else if (isOutage(failure)) {
                        return completedFuture(CopyFate.OPEN);
                    }
                    boolean isRefused =
                            failure instanceof PreconditionFailedException || failure instanceof NotFoundException;
                    return completedFuture(isRefused ? CopyFate.RULED_OUT : CopyFate.DENIED);
                }));
    }

    /** The question may still find a copy whose details are gone. A timeout is no answer, although it is indeterminate too. */
    private CompletableFuture<CopyFate> fateInDoubt(MoveClaim claim) {
        return steps.hasHappened(claim.targetKey(), claim.id())
                .thenApply(isCopied -> isCopied ? CopyFate.MADE : CopyFate.OPEN)
                .exceptionallyCompose(onOutcome(failure -> {
                    boolean isAnswer = failure instanceof IndeterminateException doubt && doubt.isForgotten();
                    return completedFuture(isAnswer ? CopyFate.FORGOTTEN : CopyFate.OPEN);
                }));
    }

    /** Completes or releases a claim. Completes with false if this caller can do neither. */
    private CompletableFuture<Boolean> end(MoveClaim claim, Map<MoveClaim, FileInfo> sources, PutOptions condition) {
        return help(claim, Objects.requireNonNull(sources.get(claim)), condition)
                .thenCompose(state -> isStillOn(claim))
                .thenApply(isOn -> !isOn);
    }

    /** Completes with false if the copy came too late, and is undone. */
    private CompletableFuture<Boolean> copy(MoveClaim claim, PutOptions options) {
        return steps.copy(claim, options).thenCompose(copy -> {
            if (claim.isVoidIn(copy)) {
                return undoUnlessValid(claim);
            }
            // The answer to a retry lacks the notes of a copy that is gone.
            return MoveClaim.behind(copy).isPresent() ? completedFuture(true) : cannotBeVoid(claim);
        });
    }

    /**
     * Completes with whether a valid copy exists. If a helper was first, the answer may have the notes that this attempt has read, and not
     * the stored ones. A later claim on the copy replaces those, and only the source then tells.
     */
    private CompletableFuture<Boolean> undoUnlessValid(MoveClaim claim) {
        return find(claim.targetKey(), claim.id()).thenCompose(stored -> {
            if (stored.isEmpty() || stored.flatMap(MoveClaim::behind).isPresent()) {
                return completedFuture(stored.isPresent());
            }
            return (claim.isVoidIn(stored.get()) ? completedFuture(false) : cannotBeVoid(claim))
                    .thenCompose(isValid -> isValid
                            ? completedFuture(true)
                            : delete(claim.targetKey(), claim.id()).thenApply(undone -> false));
        });
    }

    /** Asks the target, or else its owners. */
    public CompletableFuture<Boolean> wasCopied(MoveClaim claim) {
        return stateOf(claim)
                .thenCompose(state -> state == COPIED
                        ? completedFuture(true)
                        : steps.hasHappened(claim.targetKey(), claim.id())
                                .thenCompose(isMade -> isMade ? cannotBeVoid(claim) : completedFuture(false)));
    }

    /** The owners also remember a copy that was undone. Its source then has a later claim, and is the only one with the content. */
    private CompletableFuture<Boolean> cannotBeVoid(MoveClaim claim) {
        return !claim.createsTarget()
                ? completedFuture(true)
                : find(claim.sourceKey(), claim.source())
                        .thenApply(source -> source.flatMap(MoveClaim::everOn)
                                .filter(later -> !later.id().equals(claim.id()))
                                .isEmpty());
    }

    private CompletableFuture<MoveState> stateOf(MoveClaim claim) {
        return steps.find(claim.targetKey()).thenApply(target -> MoveState.of(claim, target));
    }

    private CompletableFuture<Boolean> isStillOn(MoveClaim claim) {
        return steps.find(claim.sourceKey())
                .thenApply(source -> source.flatMap(MoveClaim::on).equals(Optional.of(claim)));
    }

    private CompletableFuture<Optional<FileInfo>> find(String key, VersionId version) {
        return steps.find(key)
                .thenApply(now -> now.filter(file -> file.version().equals(version)));
    }

    /** Deletes the source of the move that has brought this version, if that is still there. Call it before the version is changed. */
    public CompletableFuture<Boolean> deleteSourceOf(FileInfo copy) {
        return MoveClaim.behind(copy)
                .map(claim -> steps.find(claim.sourceKey())
                        .thenCompose(source -> source.flatMap(MoveClaim::on)
                                        .filter(claim::isSameMoveAs)
                                        .isPresent()
                                ? deleteSource(claim)
                                : completedFuture(false)))
                .orElseGet(() -> completedFuture(false));
    }

    /** Deletes a version, unless a mover has claimed it. Completes with false if one has, or if the key no longer has this version. */
    public CompletableFuture<Boolean> deleteUnclaimed(FileInfo seen) {
        // A node below format level 5 may not know the condition. Unchanged notes prove that no claim was the reason.
        return delete(
                seen.key(),
                seen.version(),
                false,
                now -> MoveClaim.on(now).isEmpty() && now.notes().equals(seen.notes()));
    }

    /**
     * Spares a source that was brought back after the move, because the node has then removed its note. It repeats a lost delete, because
     * nobody can tell that the move has happened once a plain put has replaced the copy.
     */
    private CompletableFuture<Boolean> deleteSource(MoveClaim claim) {
        return steps.untilKnown(
                PutOptions.defaults(),
                unused -> delete(
                        claim.sourceKey(),
                        claim.source(),
                        true,
                        now -> MoveClaim.everOn(now).isPresent()));
    }

    /** @param goesAnyway judges the version if the node has refused the condition on its claim */
    private CompletableFuture<Boolean> delete(
            String key, VersionId version, boolean ifClaimed, Predicate<FileInfo> goesAnyway) {
        return steps.delete(key, DeleteOptions.ifMatch(version.toString()).withIfClaimed(ifClaimed))
                .exceptionallyCompose(onOutcome(failure -> {
                    if (failure instanceof PreconditionFailedException) {
                        return find(key, version)
                                .thenCompose(now -> now.filter(goesAnyway).isPresent()
                                        ? delete(key, version)
                                        : completedFuture(false));
                    }
                    return failure instanceof NotFoundException ? completedFuture(false) : failedFuture(failure);
                }));
    }

    /** Completes with false if the key no longer has this version. */
    private CompletableFuture<Boolean> delete(String key, VersionId version) {
        return steps.delete(key, DeleteOptions.ifMatch(version.toString()))
                .exceptionallyCompose(onOutcome(failure -> failure instanceof PreconditionFailedException
                        ? completedFuture(false)
                        : failedFuture(failure)));
    }

    /** Handles the documented failures of a call, and passes all others on. */
    private static <T> Function<Throwable, CompletableFuture<T>> onOutcome(
            Function<KeplerException, CompletableFuture<T>> handler) {
        return thrown ->
                (thrown instanceof CompletionException ? thrown.getCause() : thrown) instanceof KeplerException outcome
                        ? handler.apply(outcome)
                        : failedFuture(thrown);
    }
}
