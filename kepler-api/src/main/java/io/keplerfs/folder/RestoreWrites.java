package io.keplerfs.folder;

import io.keplerfs.Bucket;
import io.keplerfs.Copy;
import io.keplerfs.CopyResult;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.folder.FileResult.Action;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Makes the copies and deletes of a restore in batches. Each has the file that the listing has shown as its condition. For the caller's thread. */
final class RestoreWrites {
    private final FolderRun run;
    private final FolderOptions options;
    private final Bucket target;
    private final FolderBatches<Write> copies;
    private final FolderBatches<Write> deletes;

    /** @param file the version to copy, or the file to delete */
    private record Write(
            String name,
            Action action,
            FileInfo file,
            @Nullable FileInfo replaced) implements FolderBatches.Change {
        @Override
        public void end(FolderRun run, FileResult result) {
            run.record(result);
            run.advance(1, action == Action.TRANSFERRED ? file.sizeBytes() : 0);
        }

        FileResult outcome(Optional<KeplerException> failure) {
            return failure.map(this::failure).orElseGet(this::success);
        }

        FileResult success() {
            return FileResult.of(name, action, file.sizeBytes());
        }

        FileResult failure(KeplerException reason) {
            return FileResult.failed(
                    name,
                    reason instanceof PreconditionFailedException
                            ? new IOException("somebody has written or deleted it meanwhile, and that stays", reason)
                            : reason);
        }
    }

    RestoreWrites(FolderRun run, Bucket target, int batchSize) {
        this.run = run;
        this.options = run.options();
        this.target = target;
        this.copies = new FolderBatches<>(run, batchSize, this::sendCopies);
        this.deletes = new FolderBatches<>(run, batchSize, this::sendDeletes);
    }

    void copy(String name, FileInfo wanted, @Nullable FileInfo current) {
        add(copies, new Write(name, Action.TRANSFERRED, wanted, current));
    }

    /** @throws IOException beyond the limit of deletes */
    void delete(String name, FileInfo extra) throws IOException {
        run.guards().claimDelete();
        add(deletes, new Write(name, Action.DELETED, extra, null));
    }

    private void add(FolderBatches<Write> batches, Write write) {
        if (options.dryRun()) {
            write.end(run, write.success());
        } else {
            batches.add(write);
        }
    }

    void flush() {
        copies.flush();
        deletes.flush();
    }

    private List<FileResult> sendCopies(List<Write> batch) throws KeplerException {
        List<CopyResult> results =
                target.copyBatch(batch.stream().map(this::copyOf).toList());
        return FolderBatches.outcomes(batch, results, (write, result) -> write.outcome(result.failure()));
    }

    /** The id is made just before it is sent, because a write with an old id needs a second round. */
    private Copy copyOf(Write write) {
        PutOptions given = options.putOptions();
        PutOptions conditional =
                write.replaced == null ? given.withIfAbsent() : given.withIfMatch(write.replaced.etag());
        return new Copy(
                Piece.of(write.file),
                write.file.key(),
                conditional.withVersion(CopyIds.forCopyOf(write.file.version())));
    }

    private List<FileResult> sendDeletes(List<Write> batch) throws KeplerException {
        List<DeleteResult> results = target.deleteBatch(batch.stream()
                .map(write -> Deletion.of(write.file.key())
                        .withOptions(options.deleteOptions().withIfMatch(write.file.etag())))
                .toList());
        return FolderBatches.outcomes(batch, results, (write, result) -> write.outcome(result.failure()));
    }
}
