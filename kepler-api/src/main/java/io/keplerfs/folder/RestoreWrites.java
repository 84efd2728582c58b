package io.keplerfs.folder;

import io.keplerfs.Bucket;
import io.keplerfs.Copy;
import io.keplerfs.CopyResult;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import io.keplerfs.folder.FileResult.Action;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Makes the copies and deletes of a restore in batches. Each has the file that the listing has shown as its condition. For the caller's thread. */
final class RestoreWrites {
    private final FolderRun run;
    private final FolderOptions options;
    private final Bucket source;
    private final Bucket target;
    private final RestorePlan plan;
    private final FolderBatches<Write> copies;
    private final FolderBatches<Write> deletes;

    /**
     * @param file the version to copy, or the file to delete
     * @param notes of the copy
     * @param hasFewerGrants whether the copy gets only a part of the grants that count for the file
     */
    private record Write(
            String name,
            Action action,
            FileInfo file,
            @Nullable FileInfo replaced,
            Notes notes,
            boolean hasFewerGrants) implements FolderBatches.Change {
        @Override
        public void end(FolderRun run, FileResult result) {
            run.record(result);
            run.advance(1, action == Action.TRANSFERRED ? file.sizeBytes() : 0);
        }

        FileResult outcome(Optional<KeplerException> failure) {
            return failure.map(this::failure).orElseGet(this::success);
        }

        FileResult success() {
            return new FileResult(
                    name,
                    action,
                    file.sizeBytes(),
                    hasFewerGrants
                            ? "its ACL of that time has grants that the present file lacks, which are left out"
                            : "",
                    Optional.empty());
        }

        FileResult failure(KeplerException reason) {
            return FileResult.failed(
                    name,
                    reason instanceof PreconditionFailedException
                            ? new IOException("somebody has written or deleted it meanwhile, and that stays", reason)
                            : reason);
        }
    }

    RestoreWrites(FolderRun run, Bucket source, Bucket target, RestorePlan plan, int batchSize) {
        this.plan = plan;
        this.source = source;
        this.run = run;
        this.options = run.options();
        this.target = target;
        this.copies = new FolderBatches<>(run, batchSize, this::sendCopies);
        this.deletes = new FolderBatches<>(run, batchSize, this::sendDeletes);
    }

    void copy(String name, FileInfo wanted, @Nullable FileInfo current, Notes notes, boolean hasFewerGrants) {
        add(copies, new Write(name, Action.TRANSFERRED, wanted, current, notes, hasFewerGrants));
    }

    /** @throws IOException beyond the limit of deletes */
    void delete(String name, FileInfo extra) throws IOException {
        run.guards().claimDelete();
        add(deletes, new Write(name, Action.DELETED, extra, null, Notes.NONE, false));
    }

    private void add(FolderBatches<Write> batches, Write write) {
        if (options.dryRun() && !needsKey(write)) {
            write.end(run, write.success());
        } else {
            batches.add(write);
        }
    }

    void flush() {
        copies.flush();
        deletes.flush();
    }

    private boolean needsKey(Write write) {
        return write.action == Action.TRANSFERRED
                && S3Notes.needsKeyOfNode(write.file.notes().pairs());
    }

    /** A server-side copy needs no key, so it would also copy what nobody can read. */
    private List<FileResult> sendCopies(List<Write> batch) throws KeplerException {
        List<CompletableFuture<?>> reads =
                batch.stream().<CompletableFuture<?>>map(this::decryptFirstByte).toList();
        List<Optional<KeplerException>> obstacles =
                reads.stream().map(RestoreWrites::failureOf).toList();
        List<Copy> readable = IntStream.range(0, batch.size())
                .filter(at -> obstacles.get(at).isEmpty() && !options.dryRun())
                .mapToObj(at -> copyOf(batch.get(at)))
                .toList();
        Iterator<CopyResult> results = readable.isEmpty()
                ? Collections.emptyIterator()
                : target.copyBatch(readable).iterator();
        List<FileResult> outcomes = new ArrayList<>();
        for (int at = 0; at < batch.size(); at++) {
            Optional<KeplerException> obstacle = obstacles.get(at);
            outcomes.add(batch.get(at)
                    .outcome(
                            obstacle.isPresent() || options.dryRun()
                                    ? obstacle
                                    : results.next().failure()));
        }
        return outcomes;
    }

    private CompletableFuture<?> decryptFirstByte(Write write) {
        FileInfo file = write.file;
        return needsKey(write)
                ? Waiting.withoutCallbackExecutor(source)
                        .versions()
                        .snapshotAsync(file.key(), file.version(), GetOptions.defaults())
                        .thenCompose(found -> found.readAsync(0, (int) Math.min(1, file.sizeBytes())))
                : CompletableFuture.completedFuture(true);
    }

    /** A missing key is the fault of one file. Many refusals in a row would stop the call. */
    private static Optional<KeplerException> failureOf(CompletableFuture<?> read) {
        try {
            Waiting.forResult(read);
            return Optional.empty();
        } catch (ForbiddenException withoutKey) {
            return Optional.of(new InvalidRequestException(
                    "the cluster cannot decrypt its version of that time: " + withoutKey.getMessage(), withoutKey));
        } catch (KeplerException failure) {
            return Optional.of(failure);
        }
    }

    /** The id is made just before it is sent, because a write with an old id needs a second round. */
    private Copy copyOf(Write write) {
        PutOptions given = optionsOf(write);
        PutOptions conditional =
                write.replaced == null ? given.withIfAbsent() : given.withIfMatch(write.replaced.etag());
        return new Copy(
                Piece.of(write.file),
                write.file.key(),
                conditional.withVersion(CopyIds.forCopyOf(write.file.version())));
    }

    /** A copy with notes of its own inherits nothing. One without any would inherit the ACL, so it gets an empty one. */
    private PutOptions optionsOf(Write write) {
        PutOptions given = options.putOptions();
        if (!write.hasFewerGrants && !given.notes().equals(Notes.NONE)) {
            return given.withNotes(plan.withRetention(given.notes(), Instant.now()));
        }
        Notes unclaimed = UserFiles.withoutOwnNotes(write.notes);
        Notes own = plan.withRetention(unclaimed.withHold(Hold.NONE), Instant.now());
        return !write.hasFewerGrants && own.hold().equals(Hold.NONE) && unclaimed.equals(write.notes)
                ? given
                : inheriting(given, write.file).withNotes(own.equals(Notes.NONE) ? own.with(S3Notes.ACL, "") : own);
    }

    /** Adds the content type and the metadata that a copy without notes would inherit. */
    private static PutOptions inheriting(PutOptions given, FileInfo file) {
        PutOptions typed = given.contentType().equals(FileInfo.DEFAULT_CONTENT_TYPE)
                ? given.withContentType(file.contentType())
                : given;
        return given.metadata().isEmpty() ? typed.withMetadata(file.metadata()) : typed;
    }

    private List<FileResult> sendDeletes(List<Write> batch) throws KeplerException {
        List<DeleteResult> results = target.deleteBatch(batch.stream()
                .map(write -> Deletion.of(write.file.key())
                        .withOptions(options.deleteOptions().withIfMatch(write.file.etag())))
                .toList());
        return FolderBatches.outcomes(batch, results, (write, result) -> write.outcome(result.failure()));
    }
}
