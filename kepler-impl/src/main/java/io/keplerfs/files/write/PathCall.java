package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.level6.SpentIds;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.files.commit.WriteTurns;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.inner.MoveProtocol;
import io.keplerfs.inner.PathChange;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.MoveNote;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Runs one move, delete or change of attributes for a file system. Like an append, it waits for its turn, reads the current version, and
 * commits on the condition that this is still current. Each step waits for the one before.
 *
 * <p>The id of the request is that of its first write, so the file tells whether a repeated request has happened. For a move, it is the id
 * of both the claim and the copy. So one request never makes a second claim.
 */
final class PathCall {
    /** More than the clocks of two nodes usually differ. */
    private static final Duration CLOCK_MARGIN = Duration.ofSeconds(1);

    private final NodeMoveSteps steps;
    private final PathChanges paths;
    private final CallContext call;
    private final String key;
    private final RegisterKey register;
    private final PathChange change;
    private final PutOptions asked;
    private final VersionId id;

    /** Whether a claim under this id is known to have happened. The outcome of the request is then that of its move. */
    private volatile boolean hasClaim;

    PathCall(NodeMoveSteps steps, String key, PathChange change, PutOptions asked, VersionId id) {
        this.steps = steps;
        this.paths = steps.paths();
        this.call = steps.call();
        this.key = key;
        this.register = steps.register(key);
        this.change = change;
        this.asked = asked;
        this.id = id;
    }

    CompletableFuture<Boolean> run() {
        return inTurn().exceptionallyCompose(Futures.recover(KeplerException.class, this::refuse));
    }

    /** A copy of a declined request must not change the next file of that name. And an earlier attempt may be the reason to decline. */
    private CompletableFuture<Boolean> refuse(KeplerException failure) {
        if (hasClaim || asked.version().isEmpty()) {
            return failedFuture(failure);
        }
        return paths.files()
                .answers()
                .refuse(register, id, terms(), failure)
                .thenCompose(done -> change instanceof PathChange.Move move ? resume(move) : completedFuture(true));
    }

    /** A file system takes the single steps after a decline. So an id that it has chosen is spent for good, also within this process. */
    private Terms terms() {
        Terms terms = Terms.of(asked, BallotWindow.ANY, call, call.left());
        return asked.version().isEmpty() || terms.clientOf(id).isPresent()
                ? terms
                : terms.with(WriteRequest.retry(id, paths.node().loop().time().millis()));
    }

    /** A move that replaces its target has the turn of that too. All calls take their two turns in the order of the keys. */
    private CompletableFuture<Boolean> inTurn() {
        WriteTurns queues = paths.edits().queues();
        if (!isOrdinary(key)
                || (change instanceof PathChange.Move move
                        && (!isOrdinary(move.targetKey()) || move.targetKey().equals(key)))) {
            return decline("a key is that of a directory, of the file system itself, or both source and target");
        } else if (id.notBeforeMillis().isEmpty()) {
            // Nobody could tell whether the request is late, or whether its claim is stuck.
            return decline("the id of the request has no time");
        } else if (change instanceof PathChange.Move move && move.replaces()) {
            RegisterKey target = steps.register(move.targetKey());
            return key.compareTo(move.targetKey()) < 0
                    ? queues.inTurn(register, () -> queues.inTurn(target, this::untilWon))
                    : queues.inTurn(target, () -> queues.inTurn(register, this::untilWon));
        }
        return queues.inTurn(register, this::untilWon);
    }

    private static boolean isOrdinary(String key) {
        return !key.endsWith("/") && !key.contains(ReservedKeys.DIRECTORY + "/");
    }

    private CompletableFuture<Boolean> untilWon() {
        if (call.isOver() || call.deadline.isOver()) {
            return failedFuture(call.demand.refusal("the change of " + ManifestCommitter.name(register)
                    + " has not had its turn among other writers within "
                    + asked.timeout().toMillis() + " ms"));
        }
        long beganMillis = paths.node().loop().time().millis();
        CompletableFuture<Boolean> wasKept = isDirectoryKept();
        CompletableFuture<VersionId> replaced =
                change instanceof PathChange.Move move ? findReplaced(move) : completedFuture(VersionId.NONE);
        return paths.files()
                .versions()
                .newest(register, call.left())
                .thenCompose(current -> paths.files().answers().isAnsweredIn(register, current, id, terms())
                        ? this.<Boolean>decline("an earlier attempt of the request was answered")
                        : requireReady(current, wasKept, beganMillis)
                                .thenCompose(file -> replaced.thenCompose(target -> attempt(current, file, target))))
                .thenComposeAsync(
                        hasWon -> hasWon ? completedFuture(true) : untilWon(),
                        paths.node().loop()::execute);
    }

    private IndeterminateException inDoubt(UnavailableException cause) {
        return new IndeterminateException(
                "an earlier attempt may have moved " + ManifestCommitter.name(register)
                        + ". Look for it, which completes the move",
                id,
                cause);
    }

    /**
     * Completes with the current version, if the change needs nothing of the file system.
     *
     * @param wasKept counts only for a file that is older than that read. A newer one may have brought its directory back without a marker
     */
    private CompletableFuture<FileInfo> requireReady(
            RegisterValue current, CompletableFuture<Boolean> wasKept, long beganMillis) {
        Optional<FileInfo> file = StoredVersion.current(current).map(version -> version.info(register));
        if (file.isEmpty()) {
            return decline("it is no file");
        }
        boolean isOlder = current.writtenMillis() < beganMillis - CLOCK_MARGIN.toMillis();
        return (isOlder ? wasKept : isDirectoryKept())
                .thenCompose(isKept -> isKept ? requireSettled(file.get()) : decline("its directory has no marker"));
    }

    /** Only the file system knows whether it may complete a move, or should take it over. */
    private CompletableFuture<FileInfo> requireSettled(FileInfo file) {
        return MoveNote.claims(file.etag(), file.notes().pairs())
                ? decline("another move has claimed it or its target")
                : new MoveProtocol(steps).deleteSourceOf(file).thenApply(deleted -> file);
    }

    /** Whether the directory outlasts the change without a new marker. */
    private CompletableFuture<Boolean> isDirectoryKept() {
        String directory = directoryOf(key);
        boolean leaves = change instanceof PathChange.Move move
                ? !directoryOf(move.targetKey()).equals(directory)
                : change instanceof PathChange.Delete;
        return !leaves || directory.isEmpty() ? completedFuture(true) : exists(directory);
    }

    /** Completes with the version of the target, or with none if its name is free and its directory exists. */
    private CompletableFuture<VersionId> findReplaced(PathChange.Move move) {
        String target = move.targetKey();
        String directory = directoryOf(target);
        CompletableFuture<Boolean> isReserved =
                move.replaces() ? completedFuture(false) : exists(ReservedKeys.reservationOf(target));
        CompletableFuture<Boolean> hasParent = key.startsWith(directory)
                ? completedFuture(true)
                : exists(directory).thenCompose(isMarked -> isMarked ? completedFuture(true) : hasKeys(directory));
        // Only a new name needs the listing, which asks most nodes. An owner can guess that without a round trip.
        CompletableFuture<Optional<Boolean>> listed = paths.files()
                .versions()
                .seemsAbsent(steps.register(target), paths.node().rpc().self())
                .thenCompose(isNew ->
                        isNew ? hasKeys(target + "/").thenApply(Optional::of) : completedFuture(Optional.empty()));
        return steps.find(target).thenCompose(old -> {
            if (old.map(FileInfo::version).equals(Optional.of(id))) {
                // Another request with this id was first.
                return completedFuture(id);
            } else if (old.isPresent()) {
                return move.replaces()
                        ? requireSettled(old.get()).thenApply(FileInfo::version)
                        : decline("its target exists");
            }
            return listed.thenCompose(early ->
                            early.map(CompletableFuture::completedFuture).orElseGet(() -> hasKeys(target + "/")))
                    .thenCombine(isReserved, Boolean::logicalOr)
                    .thenCombine(hasParent, (isTaken, hasDirectory) -> !isTaken && hasDirectory)
                    .thenCompose(isFree -> isFree
                            ? completedFuture(VersionId.NONE)
                            : decline("its target is a directory, is reserved, or has no directory"));
        });
    }

    private CompletableFuture<Boolean> exists(String other) {
        return steps.find(other).thenApply(Optional::isPresent);
    }

    private CompletableFuture<Boolean> hasKeys(String prefix) {
        return paths.lister()
                .list(steps.bucketName(), ListOptions.prefix(prefix).withPageSize(1))
                .thenApply(page -> !page.files().isEmpty() || page.next().isPresent());
    }

    private static String directoryOf(String key) {
        return key.substring(0, key.lastIndexOf('/') + 1);
    }

    /** Completes with false if another write was first. */
    private CompletableFuture<Boolean> attempt(RegisterValue current, FileInfo file, VersionId replaced) {
        boolean hasLedgers = paths.node().registers().hasLedgers();
        if (asked.version().isPresent()
                && !replaced.equals(id)
                && paths.spent().forbids(id, current, asked.isRetry(), hasLedgers)) {
            return decline("another copy of the request may have been answered");
        }
        Terms terms = terms().asStep(id, paths.node().loop().time().millis());
        Notes notes = file.notes();
        if (change instanceof PathChange.Move move) {
            if (replaced.equals(id)) {
                return resume(move);
            }
            MoveClaim claim = new MoveClaim(true, key, file.version(), move.targetKey(), replaced, id);
            String time = notes.pairs()
                    .getOrDefault(AttributeNotes.MODIFIED_AT, file.modifiedAt().toString());
            return race(file, changeNotes(current, claim.addTo(notes.with(AttributeNotes.MODIFIED_AT, time)), terms))
                    .thenCompose(won -> won.isEmpty() ? completedFuture(false) : finish(move, claim, won.get()));
        } else if (change instanceof PathChange.SetAttributes set) {
            Map<String, String> pairs = new HashMap<>(notes.pairs());
            pairs.putAll(set.notes());
            boolean leavesNoTrace = SpentIds.areNeededFor(asked, hasLedgers) && pairs.equals(notes.pairs());
            return race(file, changeNotes(current, new Notes(notes.tag(), pairs, notes.hold()), terms))
                    .thenCompose(won -> won.isPresent() && leavesNoTrace
                            ? paths.spent().spend(id).thenApply(told -> true)
                            : completedFuture(won.isPresent()));
        }
        WriteCondition unclaimed =
                WriteCondition.of(DeleteOptions.ifMatch(file.etag()).withIfClaimed(false));
        return race(
                        file,
                        paths.files()
                                .saveMarkInTrash(register, steps.call())
                                .thenCompose(saved -> paths.files().delete(register, unclaimed, id, terms)))
                .thenApply(Optional::isPresent);
    }

    private <T> CompletableFuture<Optional<T>> race(FileInfo file, CompletableFuture<T> commit) {
        return paths.rightOfWay()
                .watch(steps.bucketName(), key, file.version(), commit)
                .thenApply(Optional::of)
                .exceptionallyCompose(Futures.fallback(PreconditionFailedException.class, Optional.empty()))
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, Optional.empty()));
    }

    private CompletableFuture<RegisterValue> changeNotes(RegisterValue current, Notes notes, Terms terms) {
        return paths.edits().changeNotesAfter(register, current, id, notes, terms);
    }

    /** @param stored has the claim of another request with this id if that was first */
    private CompletableFuture<Boolean> finish(PathChange.Move move, MoveClaim claim, RegisterValue stored) {
        hasClaim = true;
        Optional<StoredVersion> source = StoredVersion.current(stored)
                .filter(version -> MoveClaim.on(version.info(register)).equals(Optional.of(claim)))
                .map(StoredVersion::detached);
        if (source.isEmpty()) {
            return resume(move);
        }
        Manifest manifest = source.get().manifest();
        return new MoveProtocol(
                        steps.withClaimed(new StoredRange(register, claim.source(), manifest, 0, manifest.sizeBytes())))
                .finish(claim, source.get().info(register), MoveProtocol.Progress.CLAIMED)
                .thenCompose(this::requireMoved);
    }

    /** Ends the move of an earlier request. If its claim is no longer on the source, the target tells what has become of it. */
    private CompletableFuture<Boolean> resume(PathChange.Move move) {
        hasClaim = true;
        return steps.find(key)
                .thenCompose(source -> source.flatMap(MoveClaim::everOn)
                        .filter(claim -> claim.id().equals(id))
                        .map(claim -> new MoveProtocol(steps)
                                .finish(claim, source.orElseThrow(), MoveProtocol.Progress.REPEATED))
                        .orElseGet(() -> wasCopied(move)))
                .exceptionallyCompose(Futures.translate(UnavailableException.class, this::inDoubt))
                .thenCompose(this::requireMoved);
    }

    /** Without ledgers, a copy can follow a later claim. It is then void, and only its notes tell it from the copy of an earlier file. */
    private CompletableFuture<Boolean> wasCopied(PathChange.Move move) {
        return steps.hasHappened(move.targetKey(), id).thenCompose(isMade -> {
            if (!isMade || paths.node().registers().hasLedgers()) {
                return completedFuture(isMade);
            }
            return steps.find(key)
                    .thenCombine(steps.find(move.targetKey()), this::mayBeVoid)
                    .thenCompose(mayBeVoid -> mayBeVoid
                            ? failedFuture(new IndeterminateException(
                                    "an earlier attempt has copied " + ManifestCommitter.name(register)
                                            + ", but another move has come in between. Look at both files",
                                    id))
                            : completedFuture(true));
        });
    }

    private boolean mayBeVoid(Optional<FileInfo> source, Optional<FileInfo> target) {
        Predicate<MoveClaim> isOwn = claim -> claim.id().equals(id);
        return source.flatMap(MoveClaim::everOn).filter(isOwn.negate()).isPresent()
                && target.flatMap(MoveClaim::behind).filter(isOwn).isEmpty();
    }

    private CompletableFuture<Boolean> requireMoved(boolean hasMoved) {
        return hasMoved ? completedFuture(true) : decline("it or its target has changed after the claim");
    }

    private <T> CompletableFuture<T> decline(String why) {
        return failedFuture(new PreconditionFailedException(
                ManifestCommitter.name(register) + " is unchanged, because " + why + ". Take the single steps"));
    }
}
