package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.wire.PushedStream;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.UploadSource;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/**
 * Runs a call that reads a stream of the application, for a file or a part. It chooses the thread that reads. Thread-safe.
 *
 * @param permits one for each stream that a worker waits for
 */
record StreamCalls(NodeContext.Workers workers, AsyncCalls async, Semaphore permits) {
    /** Starts to store a stream, or refuses the arguments of the call. */
    interface Put<T> {
        CompletableFuture<T> start(UploadSource source, Patience patience) throws InvalidRequestException;
    }

    /** @param what the name of the file, for messages */
    <T> T onCaller(String what, InputStream content, PutOptions options, Put<T> put) throws IOException {
        UploadSource source = new UploadSource(what, content, options.progress(), async.running(), null);
        return async.running()
                .run(
                        options.timeout(),
                        async.running().writing(source.commit()),
                        () -> source.waitFor(start(put, source)));
    }

    <T> CompletableFuture<T> onWorker(String what, InputStream content, PutOptions options, Put<T> put) {
        return content instanceof PushedStream pushed
                ? on(pushed::whenReadable, what, content, options, put)
                : on(
                        workers.blocking(),
                        what,
                        content,
                        options,
                        (source, patience) -> withPermit(source, patience, put));
    }

    /** Reading an array never blocks, so any number of these puts can wait for their turn. */
    <T> CompletableFuture<T> ofArray(String what, byte[] content, PutOptions options, Put<T> put) {
        return on(workers.hashing(), what, new ByteArrayInputStream(content), options, put);
    }

    private <T> CompletableFuture<T> on(
            Executor reader, String what, InputStream content, PutOptions options, Put<T> put) {
        UploadSource source = new UploadSource(what, content, options.progress(), async.running(), reader);
        return async.upload(source, options.timeout(), () -> start(put, source));
    }

    private <T> CompletableFuture<T> start(Put<T> put, UploadSource source) throws InvalidRequestException {
        return put.start(source, async.patience().until(source.givenUp()));
    }

    private <T> CompletableFuture<T> withPermit(UploadSource source, Patience patience, Put<T> put)
            throws InvalidRequestException {
        if (!permits.tryAcquire()) {
            return failedFuture(
                    new UnavailableException(
                            "this node reads the streams of " + FileServices.MOST_WORKER_UPLOADS
                                    + " async puts already. Wait for one of them, or call put, which reads on your own thread"));
        }
        try {
            return put.start(source, patience).whenComplete((done, failure) -> permits.release());
        } catch (InvalidRequestException | RuntimeException refused) {
            permits.release();
            throw refused;
        }
    }
}
