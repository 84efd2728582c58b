package io.keplerfs.folder;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.UnavailableException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;

/** Gathers the files that a call deletes, and hands them to its workers in batches. For the caller's thread. */
final class FolderDeletes {
    private static final int LARGEST_BATCH = 32;

    /** The deletes of all workers together. More would only wait in the node. */
    private static final int MOST_ON_THEIR_WAY = 512;

    private final FolderRun run;
    private final Bucket bucket;
    private final List<Doomed> waiting = new ArrayList<>();

    /**
     * One file or version.
     *
     * @param ofSource whether it is a part of the progress
     */
    record Doomed(String name, long sizeBytes, boolean ofSource, Deletion deletion) {}

    FolderDeletes(FolderRun run, Bucket bucket) {
        this.run = run;
        this.bucket = bucket;
    }

    /** The file must exist, because it counts against the limit of deletes. */
    void add(Doomed file) {
        run.requireRunning();
        try {
            run.guards().claimDelete();
        } catch (IOException beyondLimit) {
            end(file, FileResult.failed(file.name, beyondLimit));
            return;
        }
        if (run.options().dryRun()) {
            end(file, FileResult.of(file.name, FileResult.Action.DELETED, file.sizeBytes));
            return;
        }
        waiting.add(file);
        if (waiting.size()
                >= Math.min(LARGEST_BATCH, MOST_ON_THEIR_WAY / run.options().parallelism())) {
            flush();
        }
    }

    /** Sends the files that wait for their batch to fill. */
    void flush() {
        if (!waiting.isEmpty()) {
            List<Doomed> batch = List.copyOf(waiting);
            waiting.clear();
            run.start(() -> send(batch));
        }
    }

    private void send(List<Doomed> batch) {
        List<Doomed> open = new ArrayList<>(batch);
        IdentityHashMap<Doomed, IOException> failures = new IdentityHashMap<>(); // a list of names may have one twice
        try {
            run.insist(() -> attempt(open, failures));
        } catch (IOException last) {
            open.forEach(file -> failures.putIfAbsent(file, last));
        }
        for (Doomed file : batch) {
            IOException failure = failures.get(file);
            if (failure != null) {
                run.requireRunning();
                run.noteFailure(failure);
                end(file, FileResult.failed(file.name, failure));
            }
        }
    }

    /** Leaves the files open that a busy node has refused, and throws the refusal. What is deleted is reported even if the call stops. */
    private boolean attempt(List<Doomed> open, IdentityHashMap<Doomed, IOException> failures) throws IOException {
        List<Doomed> sent = List.copyOf(open);
        sent.forEach(failures::remove);
        List<DeleteResult> results =
                bucket.deleteBatch(sent.stream().map(Doomed::deletion).toList());
        open.clear();
        UnavailableException busy = null;
        for (int at = 0; at < sent.size(); at++) {
            Doomed file = sent.get(at);
            DeleteResult result = results.get(at);
            if (result.failure().isEmpty()) {
                FileResult.Action action = result.deleted() ? FileResult.Action.DELETED : FileResult.Action.UNCHANGED;
                end(file, FileResult.of(file.name, action, file.sizeBytes));
            } else {
                failures.put(file, result.failure().get());
                if (result.failure().get() instanceof UnavailableException refusal) {
                    open.add(file);
                    busy = refusal;
                }
            }
        }
        if (busy != null) {
            throw busy;
        }
        return true;
    }

    private void end(Doomed file, FileResult result) {
        run.record(result);
        if (file.ofSource) {
            run.advance(1, file.sizeBytes);
        }
    }
}
