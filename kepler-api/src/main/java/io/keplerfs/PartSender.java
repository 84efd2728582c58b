package io.keplerfs;

import io.keplerfs.text.FileKinds;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Sends one local file in parts. Confined to the calling thread, which also tells the progress. */
final class PartSender {
    /** Keeps the network busy while a node waits for the last fsync of a part. */
    private static final int PARALLEL = 3;

    private static final long PROGRESS_MILLIS = 200;
    private static final Duration PAUSE = Duration.ofMillis(500);

    private final Path source;
    private final BasicFileAttributes before;
    private final PartLayout layout;
    private final PutOptions options;
    private final Map<Integer, PartChoice> stored = new TreeMap<>();
    private final Deque<Transfer> running = new ArrayDeque<>();
    private long storedBytes;
    private long toldBytes;

    private record Transfer(int part, FileRange content, CompletableFuture<PartInfo> result) {}

    PartSender(Path source, PutOptions options) throws IOException {
        this.source = source;
        this.before = Files.readAttributes(source, BasicFileAttributes.class);
        this.layout = new PartLayout(before.size());
        this.options = options;
        if (!FileKinds.isFile(source, before)) {
            throw new FileSystemException(source.toString(), null, "only a regular file can be sent in parts");
        }
    }

    /** Goes on with the fitting upload that has the most parts, or begins one. */
    FileInfo resume(PartUploads uploads, String key) throws IOException {
        PutOptions typed = options.withContentTypeOf(key).withContentTypeOf(source.toString());
        PartUpload best = null;
        List<PartInfo> bestParts = List.of();
        // The uploads of the key itself come before those of longer keys.
        for (PartUploadInfo found : uploads.listPage(ListOptions.prefix(key)).uploads()) {
            if (found.key().equals(key) && (fits(found, typed) || fits(found, options))) {
                PartUpload upload = uploads.get(key, found.id());
                List<PartInfo> parts = upload.parts();
                if (parts.size() > bestParts.size() && areOfSource(parts)) {
                    best = upload;
                    bestParts = parts;
                }
            }
        }
        return send(best == null ? uploads.begin(key, Optional.of(layout), typed) : best, bestParts);
    }

    private boolean fits(PartUploadInfo upload, PutOptions wanted) {
        return upload.layout().equals(Optional.of(layout))
                && upload.contentType().equals(wanted.contentType())
                && upload.metadata().equals(wanted.metadata());
    }

    private boolean areOfSource(List<PartInfo> parts) throws IOException {
        for (PartInfo part : parts) {
            try (FileRange local = new FileRange(source, layout, part.number())) {
                if (!part.tag().startsWith(local.sha256())) {
                    return false;
                }
            }
        }
        return true;
    }

    /** @param present the parts that need not be sent */
    FileInfo send(PartUpload upload, List<PartInfo> present) throws IOException {
        present.forEach(this::note);
        try {
            sendMissing(upload);
            requireUnchanged();
            return complete(upload, List.copyOf(stored.values()), layout.sizeBytes(), options);
        } catch (IOException | RuntimeException failure) {
            for (Transfer transfer : running) {
                transfer.content().close();
            }
            if (!mayPass(failure)) {
                abort(upload, failure);
            }
            throw failure;
        }
    }

    private void sendMissing(PartUpload upload) throws IOException {
        for (int part = 1; part <= layout.parts(); part++) {
            if (!stored.containsKey(part)) {
                running.addLast(start(upload, part));
            }
            while (running.size() == PARALLEL || (part == layout.parts() && !running.isEmpty())) {
                finishFirst(upload);
            }
        }
        tellProgress();
    }

    /** Each part opens the file anew. So a file that was changed or replaced would be stored as a mix of two contents. */
    private void requireUnchanged() throws IOException {
        BasicFileAttributes now = Files.readAttributes(source, BasicFileAttributes.class);
        if (now.size() != before.size()
                || !now.lastModifiedTime().equals(before.lastModifiedTime())
                || !Objects.equals(now.fileKey(), before.fileKey())) {
            throw new FileSystemException(
                    source.toString(),
                    null,
                    "the file changed while it was sent. Put it again. Send a file that keeps growing as a stream");
        }
    }

    private Transfer start(PartUpload upload, int part) throws IOException {
        FileRange content = new FileRange(source, layout, part);
        // The notes are those of the whole file. A part keeps its hash as its tag, by which an upload is resumed.
        PutOptions silent = options.withProgress(ProgressListener.NONE).withNotes(Notes.NONE);
        return new Transfer(
                part, content, Waiting.withoutCallbackExecutor(upload).putAsync(part, content, silent));
    }

    private void finishFirst(PartUpload upload) throws IOException {
        int part = running.getFirst().part();
        try {
            note(new Retries(options.timeout()).call(() -> {
                // An attempt that has failed has left the queue.
                if (running.isEmpty() || running.getFirst().part() != part) {
                    running.addFirst(start(upload, part));
                }
                return awaitFirst();
            }));
        } catch (KeplerException failure) {
            // Whatever has become of the part, the file was not written.
            throw mayPass(failure) ? stopped(failure) : failure;
        }
    }

    private UnavailableException stopped(KeplerException cause) {
        return new UnavailableException(
                "the upload of " + source + " has stopped after " + stored.size() + " of " + layout.parts()
                        + " parts. 'kepler put --resume' or PartUploads.resume goes on from there. The reason: "
                        + cause.getMessage(),
                cause);
    }

    private PartInfo awaitFirst() throws IOException {
        CompletableFuture<PartInfo> result = running.getFirst().result();
        try {
            do {
                tellProgress();
            } while (!endsSoon(result));
            return Waiting.forResult(result);
        } finally {
            running.removeFirst().content().close();
        }
    }

    /** Also true if this thread is interrupted. Throws the failure of the local file. */
    private static boolean endsSoon(CompletableFuture<?> transfer) throws IOException {
        try {
            transfer.get(PROGRESS_MILLIS, TimeUnit.MILLISECONDS);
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

    private void note(PartInfo part) {
        stored.put(part.number(), part.choice());
        storedBytes += part.sizeBytes();
    }

    /** Progress never falls, even if a part is sent again. */
    private void tellProgress() {
        long bytes = storedBytes
                + running.stream()
                        .mapToLong(transfer -> transfer.content().readBytes())
                        .sum();
        if (bytes > toldBytes) {
            toldBytes = bytes;
            options.progress().onProgress(bytes, layout.sizeBytes());
        }
    }

    static FileInfo complete(PartUpload upload, List<PartChoice> parts, long sizeBytes, PutOptions options)
            throws IOException {
        PutOptions first = options.notesAtEnd()
                .map(notes -> options.withNotes(notes.get()))
                .orElse(options)
                // A node gives a completion up when its client does. It pins every chunk first, which takes far less
                // than a second per GiB.
                .withTimeout(options.timeout().plusSeconds(sizeBytes >> 30));
        Retries retries = new Retries(options.timeout());
        try {
            return retries.call(() ->
                    upload.complete(parts, retries.inDoubt == null ? first : first.retryOf(retries.inDoubt.version())));
        } catch (KeplerException failure) {
            throw retries.inDoubt == null || failure instanceof PreconditionFailedException ? failure : retries.inDoubt;
        }
    }

    private static void abort(PartUpload upload, Exception reason) {
        try {
            upload.abort();
        } catch (KeplerException leftToExpiry) {
            reason.addSuppressed(leftToExpiry);
        }
    }

    /** Whether the same step may succeed later. Full disks do not count, because the parts help to fill them. */
    private static boolean mayPass(Exception failure) {
        return failure instanceof IndeterminateException
                || (failure instanceof UnavailableException unavailable && !unavailable.isNoSpace());
    }

    /** Repeats one step until the timeout has passed since its first failure. */
    static final class Retries {
        private final Duration timeout;
        private OptionalLong firstNanos = OptionalLong.empty();
        private @Nullable IndeterminateException inDoubt;

        Retries(Duration timeout) {
            this.timeout = timeout;
        }

        <T> T call(Retry.Call<T> step) throws IOException {
            Retry.Rule rule = (failure, attempt) -> pauseAfter(failure);
            return new Retry(Integer.MAX_VALUE, time -> Thread.sleep(time.toMillis()), rule).call(step);
        }

        private Optional<Duration> pauseAfter(IOException failure) {
            long now = System.nanoTime();
            firstNanos = OptionalLong.of(firstNanos.orElse(now));
            inDoubt = failure instanceof IndeterminateException maybe ? maybe : inDoubt;
            boolean hasTime = Duration.ofNanos(now - firstNanos.getAsLong()).compareTo(timeout) <= 0;
            return mayPass(failure) && hasTime ? Optional.of(PAUSE) : Optional.empty();
        }
    }
}
