package io.keplerfs.spring.serving;

import com.google.common.base.Throwables;
import io.keplerfs.ContentWriter;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.wire.FileNames;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.inner.Variants;
import io.keplerfs.text.ContentHeaders;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.ContentTypes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Runs the functions that make {@link Variants}: each once at a time, and only a few at once, on the threads of their callers. Thread-safe. */
public final class VariantMaker {
    /** A decoded photo takes up to a few hundred megabytes, and a page asks for dozens of thumbnails at once. */
    private static final int MOST_AT_ONCE = 4;

    /** A variant is made in memory. So a function that fails or crashes leaves nothing, neither in the cluster nor in a temporary file. */
    private static final int MOST_BYTES = 32 << 20;

    /** A making is in vain if its original is replaced meanwhile. */
    private static final int MOST_MAKINGS = 3;

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");
    private static final Pattern ENDING = Pattern.compile("(?<=.)\\.[A-Za-z0-9]{1,12}\\z");

    /** Opens the current version of a file. */
    public interface Original {
        FileSnapshot open() throws KeplerException;
    }

    private record Wanted(String bucket, String key, String etag, String name) {}

    private final KeplerCluster cluster;
    private final Duration patience;
    private final Semaphore turns = new Semaphore(MOST_AT_ONCE, true);
    private final Map<Wanted, CompletableFuture<Boolean>> underWay = new ConcurrentHashMap<>();

    public VariantMaker(KeplerCluster cluster) {
        this(cluster, PutOptions.DEFAULT_TIMEOUT);
    }

    /** @param patience the longest wait for a turn, or for the making of another caller */
    VariantMaker(KeplerCluster cluster, Duration patience) {
        this.cluster = cluster;
        this.patience = patience;
    }

    /** @param function takes the content of the original, and returns what writes the variant */
    public FileSnapshot get(Original source, String name, Function<InputStream, ContentWriter> function)
            throws IOException {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "the name of a variant has 1 to 64 ASCII letters, digits, dots, hyphens and" + " underscores, and '"
                            + Excerpt.of(name) + "' has not");
        }
        for (int makings = 0; ; makings++) {
            FileSnapshot original = source.open();
            FileInfo file = original.info();
            if (UploadPath.isTrash(file.bucket())) {
                throw new IllegalArgumentException(
                        "a variant or a file in the trash has no variants. Name the original in its bucket");
            }
            Variants variants = new Variants(cluster, file.bucket());
            Optional<FileSnapshot> stored = variants.find(file, name);
            if (stored.isPresent()) {
                return stored.get();
            } else if (makings == MOST_MAKINGS) {
                throw new UnavailableException("the variant " + name + " was made " + makings
                        + " times, but its original in bucket " + file.bucket() + " has changed each time");
            }
            makeOrAwait(variants, original, name, function);
        }
    }

    private void makeOrAwait(
            Variants variants, FileSnapshot original, String name, Function<InputStream, ContentWriter> function)
            throws IOException {
        FileInfo file = original.info();
        Wanted wanted = new Wanted(file.bucket(), file.key(), file.etag(), name);
        CompletableFuture<Boolean> own = new CompletableFuture<>();
        CompletableFuture<Boolean> other = underWay.putIfAbsent(wanted, own);
        try {
            if (other != null) {
                await(other, name);
                return;
            }
            try {
                makeInTurn(variants, original, name, function);
            } catch (IOException | RuntimeException | Error failure) {
                own.completeExceptionally(failure);
                throw failure;
            } finally {
                underWay.remove(wanted);
                own.complete(true);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("the wait for the variant " + name + " was interrupted", interrupted);
        }
    }

    private void await(CompletableFuture<Boolean> making, String name) throws IOException, InterruptedException {
        try {
            var unused = making.get(patience.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException slow) {
            throw new UnavailableException(
                    "another request has been making the variant " + name + " for " + patience.toSeconds() + " s",
                    slow);
        } catch (ExecutionException failed) {
            Throwable cause = Objects.requireNonNull(failed.getCause());
            Throwables.throwIfUnchecked(cause);
            throw (IOException) cause;
        }
    }

    private void makeInTurn(
            Variants variants, FileSnapshot original, String name, Function<InputStream, ContentWriter> function)
            throws IOException, InterruptedException {
        if (!turns.tryAcquire(patience.toMillis(), TimeUnit.MILLISECONDS)) {
            throw new UnavailableException("the variant " + name + " has waited for " + patience.toSeconds()
                    + " s, because this instance makes only " + MOST_AT_ONCE + " at once");
        }
        try {
            if (variants.find(original.info(), name).isEmpty()) {
                variants.prepare();
                byte[] content = new Making(name).run(original, function);
                variants.store(original.info(), name, content, describe(original.info(), name));
            }
        } finally {
            turns.release();
        }
    }

    /** A download of the variant has the name of the original, with the ending that fits its type. */
    private static PutOptions describe(FileInfo original, String name) {
        Optional<String> type = name.contains(".") ? ContentTypes.of(name) : Optional.empty();
        String fileName = ContentHeaders.fileName(original.key(), original.metadata());
        if (type.isPresent()) {
            fileName = ENDING.matcher(fileName).replaceFirst("") + name.substring(name.lastIndexOf('.'));
        }
        return PutOptions.defaults()
                .withContentType(type.orElse(original.contentType()))
                .withMetadata(ContentHeaders.FILE_NAME, FileNames.sanitize(fileName, FileNames.MAX_NAME_BYTES));
    }

    /**
     * Collects what one run of a function writes. Libraries may swallow the failure of a stream, or wrap it, and half a picture would then
     * be served for ever. So that failure decides, whatever the function does.
     */
    private static final class Making extends OutputStream {
        private final String name;
        private final ByteArrayOutputStream content = new ByteArrayOutputStream();
        private volatile @Nullable IOException failureOfStream;

        Making(String name) {
            this.name = name;
        }

        byte[] run(FileSnapshot original, Function<InputStream, ContentWriter> function) throws IOException {
            try (InputStream stream = new WatchedStream(original.stream(), this::note)) {
                function.apply(stream).writeTo(this);
            } catch (IOException | RuntimeException failure) {
                requireWholeStreams();
                throw failure;
            }
            requireWholeStreams();
            if (content.size() == 0) {
                throw new IOException("the function of the variant " + name + " has written nothing");
            }
            return content.toByteArray();
        }

        private IOException note(IOException failure) {
            failureOfStream = failure;
            return failure;
        }

        private void requireWholeStreams() throws IOException {
            IOException failure = failureOfStream;
            if (failure != null) {
                throw failure;
            }
        }

        @Override
        public void write(int value) throws IOException {
            requireRoom(1);
            content.write(value);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            requireRoom(length);
            content.write(bytes, offset, length);
        }

        private void requireRoom(int bytes) throws IOException {
            if (bytes > MOST_BYTES - content.size()) {
                throw note(new IOException("the variant " + name + " has more than " + (MOST_BYTES >> 20)
                        + " MiB. Store such a file as an upload of its own"));
            }
        }
    }
}
