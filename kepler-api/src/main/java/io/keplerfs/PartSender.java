package io.keplerfs;

import io.keplerfs.values.VersionId;
import io.keplerfs.work.Interrupts;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Sends the parts of one upload, and completes it. A step that finds the cluster unavailable is repeated until its timeout has passed
 * since its first failure. A {@link LocalFileUpload} or a {@link PendingFile} brings the bytes. Not thread-safe.
 */
final class PartSender {
    /** Keeps the network busy while a node waits for the last fsync of a part. These are six chunks, as in the put of a stream. */
    private static final int PARALLEL = 3;

    private static final long TICK_MILLIS = 200;

    private final PartUpload upload;
    private final String name;
    private final Time time;
    private final Runnable tick;
    private final Map<Integer, PartChoice> stored = new TreeMap<>();
    private final Deque<Transfer> running = new ArrayDeque<>();
    private long storedBytes;

    /**
     * The time of the repeats.
     *
     * @param pause blocks the calling thread. Returns false if that is interrupted, which it then stays
     */
    record Time(LongSupplier nanoClock, Predicate<Duration> pause) {
        static final Time SYSTEM = new Time(System::nanoTime, Time::sleep);

        private static boolean sleep(Duration pause) {
            try {
                return Interrupts.await(() -> {
                    Thread.sleep(pause.toMillis());
                    return true;
                });
            } catch (InterruptedException interrupt) {
                Thread.currentThread().interrupt();
                return false;
            }
        }
    }

    /** @param content gives the bytes from their start, for each attempt */
    record Part(int number, Retry.Call<? extends InputStream> content, PutOptions options) {}

    private record Transfer(Part part, InputStream content, CompletableFuture<PartInfo> result) {}

    /**
     * @param name of the file, for messages
     * @param tick runs on the calling thread several times a second, while that waits for a part that was sent ahead
     */
    PartSender(PartUpload upload, String name, Time time, Runnable tick) {
        this.upload = upload;
        this.name = name;
        this.time = time;
        this.tick = tick;
    }

    /** Takes a part that the upload has. */
    void note(PartInfo part) {
        stored.put(part.number(), part.choice());
        storedBytes += part.sizeBytes();
    }

    boolean has(int number) {
        return stored.containsKey(number);
    }

    int storedParts() {
        return stored.size();
    }

    long storedBytes() {
        return storedBytes;
    }

    /** Sends a part on the calling thread, after those that were sent ahead. */
    void put(Part part) throws IOException {
        awaitAll();
        store(part.number, part.options, () -> upload.put(part.number, part.content.run(), part.options));
    }

    /** Makes a part of a range that the cluster has. */
    void join(int number, Piece range, PutOptions options) throws IOException {
        awaitAll();
        store(number, options, () -> upload.join(number, range, options));
    }

    /** Begins to send a part, and leaves its result to a later call. The content must not change until then. Its streams are closed. */
    void putAhead(Part part) throws IOException {
        awaitAllBut(PARALLEL - 1);
        running.addLast(start(part));
    }

    void awaitAll() throws IOException {
        awaitAllBut(0);
    }

    private Transfer start(Part part) throws IOException {
        InputStream content = part.content.run();
        return new Transfer(
                part, content, Waiting.withoutCallbackExecutor(upload).putAsync(part.number, content, part.options));
    }

    private void awaitAllBut(int left) throws IOException {
        while (running.size() > left) {
            Part part = running.getFirst().part;
            store(part.number, part.options, () -> {
                // An attempt that has failed has left the queue.
                boolean isRunning = !running.isEmpty() && running.getFirst().part.number == part.number;
                return await(isRunning ? running.removeFirst() : start(part));
            });
        }
    }

    private PartInfo await(Transfer transfer) throws IOException {
        try {
            do {
                tick.run();
            } while (!endsSoon(transfer.result));
            return Waiting.forResult(transfer.result);
        } finally {
            transfer.content.close();
        }
    }

    /** Also true if this thread is interrupted. Throws the failure of the content. */
    private static boolean endsSoon(CompletableFuture<?> transfer) throws IOException {
        try {
            transfer.get(TICK_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException stillRunning) {
            return false;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof IOException local && !(local instanceof KeplerException)) {
                throw local;
            }
        }
        return true;
    }

    /** Whatever has become of a part, the file was not written. So no failure of a part leaves the caller in doubt. */
    private void store(int number, PutOptions options, Retry.Call<PartInfo> send) throws IOException {
        note(repeated(options.timeout(), unused -> () -> {
            try {
                return send.run();
            } catch (IndeterminateException onlyThePart) {
                throw new UnavailableException(
                        name + " is unchanged, because its part " + number + " was not confirmed: "
                                + onlyThePart.getMessage(),
                        onlyThePart);
            }
        }));
    }

    /** @param options their condition and their notes count */
    FileInfo complete(PutOptions options) throws IOException {
        awaitAll();
        PutOptions first = options.notesAtEnd()
                .map(notes -> options.withNotes(notes.get()))
                .orElse(options)
                // A node gives a completion up when its client does. It pins every chunk first, which takes far less
                // than a second per GiB.
                .withTimeout(options.timeout().plusSeconds(storedBytes >> 30));
        List<PartChoice> parts = List.copyOf(stored.values());
        return repeated(
                first.timeout(),
                inDoubt -> () -> upload.complete(
                        parts,
                        inDoubt.map(id -> first.retryOf(first.version().orElse(id)))
                                .orElse(first)));
    }

    private <T> T repeated(Duration timeout, Function<Optional<VersionId>, Callable<T>> step) throws IOException {
        return RepeatedWrite.run(step, true, timeout, time.nanoClock, time.pause);
    }

    /** Ends the parts that are on their way. The upload stays open. */
    void stop() throws IOException {
        while (!running.isEmpty()) {
            running.removeFirst().content.close();
        }
    }

    /** Does not wait. If it fails, the upload expires. */
    void abort() throws IOException {
        var unused = upload.abortAsync();
        stop();
    }
}
