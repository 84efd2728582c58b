package io.keplerfs.lock;

import io.keplerfs.Bucket;
import io.keplerfs.ChangePage;
import io.keplerfs.Conflicts;
import io.keplerfs.DeleteOptions;
import io.keplerfs.ExpiryPage;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUploads;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Versions;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Keeps files in a map and checks the conditions of puts. A test decides how each write ends. */
final class MemoryBucket implements Bucket {
    /** How the next write ends. */
    enum End {
        /** The write succeeds. */
        DONE,
        /** The write succeeds, but its answer is lost. */
        DONE_UNTOLD,
        /** The write is lost, and there is no answer. */
        LOST_UNTOLD,
        /** The write is not sent. */
        REFUSED
    }

    private final Map<String, FileInfo> files = new HashMap<>();
    private final Map<String, Long> tokens = new HashMap<>();
    private final Deque<End> script = new ArrayDeque<>();
    private long versions;

    /** Runs while a writer waits for an answer that is lost. */
    Runnable beforeTimeout = () -> {};

    void nextWritesEnd(End... ends) {
        script.addAll(java.util.List.of(ends));
    }

    @Override
    public String name() {
        return "memory";
    }

    @Override
    public synchronized CompletableFuture<FileInfo> putAsync(String key, byte[] content, PutOptions options) {
        try {
            return CompletableFuture.completedFuture(write(key, content, options));
        } catch (KeplerException outcome) {
            return CompletableFuture.failedFuture(outcome);
        }
    }

    private FileInfo write(String key, byte[] content, PutOptions options) throws KeplerException {
        End end = script.isEmpty() ? End.DONE : script.remove();
        if (end == End.REFUSED) {
            throw new UnavailableException("too few owners answer");
        }
        FileInfo info = new FileInfo(
                name(),
                key,
                content.length,
                new VersionId(new UUID(0, ++versions)),
                options.contentType(),
                options.metadata(),
                Instant.EPOCH,
                Optional.empty(),
                Notes.NONE,
                false);
        if (end == End.LOST_UNTOLD) {
            throw new IndeterminateException("sent, no answer", info.version());
        }
        check(key, files.get(key), options);
        files.put(key, info);
        options.fencingToken().ifPresent(token -> tokens.put(key, token));
        if (end == End.DONE_UNTOLD) {
            beforeTimeout.run();
            throw new IndeterminateException("sent, no answer", info.version());
        }
        return info;
    }

    private void check(String key, @Nullable FileInfo current, PutOptions options) throws KeplerException {
        OptionalLong stored = tokens.containsKey(key) ? OptionalLong.of(tokens.get(key)) : OptionalLong.empty();
        boolean absenceHolds = !options.onlyIfAbsent() || current == null;
        boolean etagHolds = options.ifMatch().isEmpty()
                || current != null && current.etag().equals(options.ifMatch().get());
        boolean tokenHolds = options.fencingToken().isEmpty()
                || stored.isEmpty()
                || stored.getAsLong() <= options.fencingToken().getAsLong();
        if (!absenceHolds || !etagHolds || !tokenHolds) {
            throw new PreconditionFailedException(key + " is " + current + " with token " + stored, stored, null);
        }
    }

    @Override
    public synchronized CompletableFuture<FileSnapshot> snapshotAsync(String key, GetOptions options) {
        FileInfo info = files.get(key);
        return info == null
                ? CompletableFuture.failedFuture(new NotFoundException("there is no file " + key))
                : CompletableFuture.completedFuture(new Head(info));
    }

    private record Head(FileInfo info) implements FileSnapshot {
        @Override
        public InputStream stream(long offset, long length) {
            throw new UnsupportedOperationException("a lock file is empty");
        }

        @Override
        public CompletableFuture<List<PartInfo>> partsAsync() {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<byte[]> readAsync(long offset, int length) {
            throw new UnsupportedOperationException("a lock file is empty");
        }
    }

    /** Keeps the fencing token, as a tombstone does. */
    @Override
    public synchronized CompletableFuture<Boolean> deleteAsync(String key, DeleteOptions options) {
        return CompletableFuture.completedFuture(files.remove(key) != null);
    }

    @Override
    public FileInfo put(String key, InputStream content, PutOptions options) throws IOException {
        return put(key, content.readAllBytes(), options);
    }

    @Override
    public CompletableFuture<FileInfo> putAsync(String key, InputStream content, PutOptions options) {
        throw new UnsupportedOperationException("leases write from memory");
    }

    @Override
    public CompletableFuture<ListPage> listPageAsync(ListOptions options) {
        throw new UnsupportedOperationException("leases list nothing");
    }

    @Override
    public CompletableFuture<FileInfo> joinAsync(String key, List<Piece> pieces, PutOptions options) {
        throw new UnsupportedOperationException("joins are tested with real nodes");
    }

    @Override
    public FileInfo append(String key, InputStream content, PutOptions options) {
        throw new UnsupportedOperationException("appends are tested with real nodes");
    }

    @Override
    public FileInfo annotate(String key, Optional<VersionId> version, UnaryOperator<Notes> change) {
        throw new UnsupportedOperationException("notes are tested with real nodes");
    }

    @Override
    public CompletableFuture<FileInfo> annotateAsync(
            String key, Optional<VersionId> version, UnaryOperator<Notes> change) {
        throw new UnsupportedOperationException("notes are tested with real nodes");
    }

    @Override
    public CompletableFuture<ExpiryPage> dryRunExpiryAsync(ExpiryRule rule, Instant time, Optional<String> after) {
        throw new UnsupportedOperationException("expiry is tested with real nodes");
    }

    @Override
    public PartUploads partUploads() {
        throw new UnsupportedOperationException("parts are tested with real nodes");
    }

    @Override
    public CompletableFuture<ChangePage> changePageAsync(Optional<String> cursor) {
        throw new UnsupportedOperationException("no lock reads changes");
    }

    @Override
    public Versions versions() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Conflicts conflicts() {
        throw new UnsupportedOperationException("leases have no conflicts");
    }
}
