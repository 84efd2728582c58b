package io.keplerfs.folder;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import java.io.IOException;
import java.util.List;

/** Deletes the files of a call in batches. For the caller's thread. */
final class FolderDeletes {
    private static final int LARGEST_BATCH = 32;

    /** The deletes of all workers together. More would only wait in the node. */
    private static final int MOST_ON_THEIR_WAY = 512;

    private final FolderRun run;
    private final Bucket bucket;
    private final FolderBatches<Doomed> batches;

    /**
     * One file or version.
     *
     * @param ofSource whether it is a part of the progress
     */
    record Doomed(String name, long sizeBytes, boolean ofSource, Deletion deletion) implements FolderBatches.Change {
        @Override
        public void end(FolderRun run, FileResult result) {
            run.record(result);
            if (ofSource) {
                run.advance(1, sizeBytes);
            }
        }

        FileResult outcome(DeleteResult result) {
            FileResult.Action action = result.deleted() ? FileResult.Action.DELETED : FileResult.Action.UNCHANGED;
            return result.failure()
                    .map(failure -> FileResult.failed(name, failure))
                    .orElseGet(() -> FileResult.of(name, action, sizeBytes));
        }
    }

    FolderDeletes(FolderRun run, Bucket bucket) {
        this.run = run;
        this.bucket = bucket;
        this.batches = new FolderBatches<>(
                run, Math.min(LARGEST_BATCH, MOST_ON_THEIR_WAY / run.options().parallelism()), this::send);
    }

    /** The file must exist, because it counts against the limit of deletes. */
    void add(Doomed file) {
        run.requireRunning();
        try {
            run.guards().claimDelete();
        } catch (IOException beyondLimit) {
            file.end(run, FileResult.failed(file.name, beyondLimit));
            return;
        }
        if (run.options().dryRun()) {
            file.end(run, FileResult.of(file.name, FileResult.Action.DELETED, file.sizeBytes));
        } else {
            batches.add(file);
        }
    }

    /** Sends the files that wait for their batch to fill. */
    void flush() {
        batches.flush();
    }

    private List<FileResult> send(List<Doomed> batch) throws IOException {
        List<DeleteResult> results =
                bucket.deleteBatch(batch.stream().map(Doomed::deletion).toList());
        return FolderBatches.outcomes(batch, results, Doomed::outcome);
    }
}
