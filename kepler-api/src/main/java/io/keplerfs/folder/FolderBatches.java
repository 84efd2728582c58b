package io.keplerfs.folder;

import io.keplerfs.UnavailableException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/** Gathers the changes of one kind, and hands them to the workers of a call in batches. For the caller's thread. */
final class FolderBatches<T extends FolderBatches.Change> {
    /** The change of one file. */
    interface Change {
        String name();

        /** Reports its result. */
        void end(FolderRun run, FileResult result);
    }

    /** Runs on a worker, and again for the changes that a busy node has refused. */
    interface Sender<T> {
        /** Returns one result for each change, in the same order. */
        List<FileResult> send(List<T> batch) throws IOException;
    }

    private final FolderRun run;
    private final int batchSize;
    private final Sender<T> sender;
    private final List<T> waiting = new ArrayList<>();

    FolderBatches(FolderRun run, int batchSize, Sender<T> sender) {
        this.run = run;
        this.batchSize = batchSize;
        this.sender = sender;
    }

    /** For a {@link Sender}: turns the result that the cluster has for each change into that of its file. */
    static <T, R> List<FileResult> outcomes(List<T> batch, List<R> results, BiFunction<T, R, FileResult> outcome) {
        return IntStream.range(0, batch.size())
                .mapToObj(at -> outcome.apply(batch.get(at), results.get(at)))
                .toList();
    }

    /** Waits while enough batches are on their way. */
    void add(T change) {
        waiting.add(change);
        if (waiting.size() >= batchSize) {
            flush();
        }
    }

    /** Sends the changes that wait for their batch to fill. */
    void flush() {
        if (!waiting.isEmpty()) {
            List<T> batch = List.copyOf(waiting);
            waiting.clear();
            run.start(() -> new Batch(batch).send());
        }
    }

    private record Failed<T>(T change, FileResult result) {}

    /** Belongs to its worker. */
    private final class Batch {
        private final List<Failed<T>> failed = new ArrayList<>();
        private final List<Failed<T>> refused = new ArrayList<>();
        private List<T> open;

        Batch(List<T> changes) {
            this.open = changes;
        }

        void send() {
            try {
                run.insist(this::attempt);
            } catch (IOException last) {
                if (refused.isEmpty()) {
                    open.forEach(change -> failed.add(new Failed<>(change, FileResult.failed(change.name(), last))));
                }
                failed.addAll(refused);
            }
            for (Failed<T> one : failed) {
                run.requireRunning();
                run.noteFailure(one.result.failure().orElseThrow());
                one.change.end(run, one.result);
            }
        }

        /** Leaves the changes open that a busy node has refused, and throws the refusal. What is done is reported even if the call stops. */
        private boolean attempt() throws IOException {
            refused.clear();
            List<FileResult> results = sender.send(open);
            for (int at = 0; at < open.size(); at++) {
                FileResult result = results.get(at);
                if (result.failure().isEmpty()) {
                    open.get(at).end(run, result);
                } else {
                    (result.failure().get() instanceof UnavailableException ? refused : failed)
                            .add(new Failed<>(open.get(at), result));
                }
            }
            open = refused.stream().map(Failed::change).toList();
            if (!refused.isEmpty()) {
                throw refused.get(refused.size() - 1).result.failure().orElseThrow();
            }
            return true;
        }
    }
}
