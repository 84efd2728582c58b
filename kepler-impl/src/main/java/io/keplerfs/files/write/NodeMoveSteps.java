package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Futures;
import io.keplerfs.files.commit.FileChange;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.inner.MoveSteps;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Takes the steps of a move on this node. None of them waits in the queue of a file.
 *
 * @param prefix what a wrapper of the bucket has put before the keys that the claim names
 * @param claimed the source as this node has just claimed it, which saves the first copy a read
 */
record NodeMoveSteps(
        PathChanges paths,
        String bucketName,
        BucketRecord bucket,
        String prefix,
        Optional<StoredRange> claimed,
        CallContext call)
        implements MoveSteps {
    /** The caller repeats the whole request after that. */
    private static final int MOST_ATTEMPTS = 3;

    RegisterKey register(String key) {
        return bucket.registerOf(bucketName, prefix + key);
    }

    NodeMoveSteps withClaimed(StoredRange source) {
        return new NodeMoveSteps(paths, bucketName, bucket, prefix, Optional.of(source), call);
    }

    /** The id of a claim may have the time of a wall clock, which can be far from that of the cluster. */
    @Override
    public CompletableFuture<Duration> ageOf(MoveClaim claim, FileInfo claimed) {
        return paths.files()
                .versions()
                .newest(register(claimed.key()), call.left())
                .thenApply(value -> Duration.ofMillis(paths.node().loop().time().millis() - value.writtenMillis()));
    }

    @Override
    public CompletableFuture<Optional<FileInfo>> find(String key) {
        return Futures.start(() -> {
            NameRules.checkFile(bucketName, prefix + key);
            return paths.files()
                    .versions()
                    .newest(register(key), call.left())
                    .thenApply(value ->
                            StoredVersion.current(value).map(file -> file.info(bucket.registerOf(bucketName, key))));
        });
    }

    @Override
    public CompletableFuture<FileInfo> copy(MoveClaim claim, PutOptions options) {
        String target = prefix + claim.targetKey();
        Piece source = new Piece(bucketName, prefix + claim.sourceKey(), Optional.of(claim.source()), 0, Piece.TO_END);
        CompletableFuture<FileInfo> copy = Futures.start(() -> {
            NameRules.checkFile(bucketName, target);
            return claimed.isPresent() && !options.isRetry()
                    ? paths.joiner().rename(bucketName, target, claimed.get(), options, call)
                    : paths.joiner().join(bucketName, target, List.of(source), options, call);
        });
        return paths.rightOfWay().watchIfOfPath(bucketName, target, WriteCondition.of(options), copy);
    }

    @Override
    public CompletableFuture<?> replaceNotes(FileInfo seen, Notes notes) {
        FileChange.NotesEdit ifUnchanged = present -> present.notes().equals(seen.notes()) ? notes : present.notes();
        FileChange.NewNotes change = new FileChange.NewNotes(Optional.of(seen.version()), ifUnchanged, false, false);
        return newId().thenCompose(
                        id -> paths.edits().changeNotes(register(seen.key()), seen, notes, id, change, call));
    }

    /** The source of a copy goes even if the caller has left. */
    @Override
    public CompletableFuture<Boolean> delete(String key, DeleteOptions options) {
        call.alsoChanges(bucketName, prefix + key);
        return paths.files()
                .saveTargetOfMove(bucketName, register(key), options, call)
                .thenCompose(saved -> paths.files().saveMarkInTrash(register(key), call))
                .thenCompose(saved -> paths.node().registers().chosenOrNewVersion(options.version()))
                .thenCompose(id -> paths.files().deleteAsStep(register(key), options, id));
    }

    private CompletableFuture<VersionId> newId() {
        return paths.node().registers().chosenOrNewVersion(Optional.empty());
    }

    @Override
    public CompletableFuture<Boolean> hasHappened(String key, VersionId write) {
        return paths.files().answers().hasHappened(register(key), write, call.left());
    }

    @Override
    public <T> CompletableFuture<T> untilKnown(PutOptions options, Function<PutOptions, CompletableFuture<T>> write) {
        return Waiting.forOutcomeAsync(
                inDoubt -> write.apply(inDoubt.flatMap(any -> options.version())
                        .map(options::retryOf)
                        .orElse(options)),
                failures -> completedFuture(failures < MOST_ATTEMPTS && !call.deadline.isOver()));
    }
}
