package io.keplerfs.files.context;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.KeplerException;
import io.keplerfs.ProgressListener;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.base.encryption.Keystream;
import io.keplerfs.base.wire.PushedStream;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the caller's stream for one put, and knows whether the caller still waits for that put. Thread-safe, but only one read
 * may run at a time.
 *
 * <p>A read fails with what the stream throws, or as unavailable after the node was closed or the caller was interrupted.
 */
public final class UploadSource {

    /** Small enough to stay in the cache of a processor. */
    private static final int ENCRYPTED_BYTES = 16 << 10;

    private final String file;
    private final InputStream in;
    /** The same stream, if it is read without waiting. */
    private final @Nullable PushedStream pushed;

    private final ProgressListener progress;
    private final ApplicationCalls calls;
    private final CallerThread caller = new CallerThread();
    private final Executor reader;
    /** Completes when the commit begins, or fails when the caller is interrupted. Whichever is first decides about the put. */
    private final CompletableFuture<VersionId> commit = new CompletableFuture<>();

    private final CompletableFuture<Boolean> givenUp = new CompletableFuture<>();

    /**
     * What the stream reads into. The application may keep this array and write to it later, so it must never be a buffer that
     * other puts use.
     */
    private byte @Nullable [] transfer;

    /** The size that the budget allows for {@link #transfer} during the running read. */
    private int transferBytes;

    private volatile boolean waitsForStream;

    /** What {@link #first} has read and {@link #fill} has not yet taken. */
    private ByteBuffer ahead = ByteBuffer.allocate(0);

    /** Only the running read changes it. */
    private volatile long readBytes;

    private @Nullable Hasher sha256;
    private @Nullable Keystream keystream;
    private LongFunction<CompletableFuture<?>> chunkCheck = bytes -> CompletableFuture.completedFuture(null);

    /**
     * @param file bucket and key, for messages
     * @param workers the threads that read: for a {@link PushedStream}, its {@link PushedStream#whenReadable}. Null for the thread
     *     that calls {@link #waitFor}
     */
    public UploadSource(
            String file,
            InputStream in,
            ProgressListener progress,
            ApplicationCalls calls,
            @Nullable Executor workers) {
        this.file = file;
        this.in = in;
        this.pushed = workers != null && in instanceof PushedStream stream ? stream : null;
        this.progress = progress;
        this.calls = calls;
        this.reader = workers == null ? caller : read -> workers.execute(() -> runUntilClosed(read));
    }

    /** Closing the node interrupts the read. */
    private void runUntilClosed(Runnable read) {
        try {
            calls.carryOnAsync(calls.reading(), () -> {
                read.run();
                return true;
            });
        } catch (IOException closed) {
            // The read sees that the node is closed, and fails its own future.
            read.run();
        }
    }

    /** Starts the put when its stream may be read. The gateway has counted a pushed stream against its own budget. */
    public <T> CompletableFuture<T> readInTurn(Loop loop, PutOptions options, Supplier<CompletableFuture<T>> put) {
        Demand demand = isPushed()
                ? Demand.EXEMPT
                : Demand.of(Demand.Kind.WRITE, options).named("", "", file);
        return calls.budget().streams().inTurn(loop, demand, () -> waitsForStream, put);
    }

    /** Starts the commit of a file that was read to its end, in turn with the other calls of the node. */
    public <T> CompletableFuture<T> commitInTurn(Loop loop, Demand demand, Supplier<CompletableFuture<T>> put) {
        return calls.budget().calls().inTurn(loop, demand, put);
    }

    /** Whether the stream needs no thread while it waits. There can be thousands of these. */
    public boolean isPushed() {
        return pushed != null;
    }

    /** Hashes the stream. Call it before the first read, and ask the result once, after the last. */
    public Supplier<String> startSha256() {
        Hasher hasher = Hashing.sha256().newHasher();
        sha256 = hasher;
        return () -> hasher.hash().toString();
    }

    /** Encrypts what {@link #fill} takes, before it gets into a buffer or a file. Call it before the first fill. */
    public void encryptWith(Keystream cipher) {
        keystream = cipher;
    }

    /** @param check gets the number of bytes that were read so far. If it fails, so does the {@link #fill} */
    public void checkBeforeEachChunk(LongFunction<CompletableFuture<?>> check) {
        chunkCheck = check;
    }

    /** The number of bytes that were taken from the stream. */
    public long readBytes() {
        return readBytes;
    }

    /** Whether a read may have to wait for bytes. */
    public boolean mayBlock() {
        return in.getClass() != ByteArrayInputStream.class;
    }

    /**
     * The first bytes of the stream, fewer than asked for only at its end. They are also the first ones that {@link #fill}
     * or another call of this method takes.
     */
    public CompletableFuture<byte[]> first(int bytes) {
        ByteArrayOutputStream first = new ByteArrayOutputStream();
        return new Read<>(bytes, first::write, read -> {
                    if (read < bytes) {
                        progress.onProgress(read, read);
                    }
                    ahead = ByteBuffer.wrap(first.toByteArray());
                    return ahead.array();
                })
                .start();
    }

    /**
     * Adds the next bytes of the stream to a chunk, fewer than asked for only at its end. Completes with the buffer of the chunk,
     * or with null if the stream was so slow that the bytes are in a file.
     */
    public CompletableFuture<@Nullable ByteBuffer> fill(IncomingChunk chunk, int bytes) {
        return chunkCheck.apply(readBytes).thenCompose(passed -> readInto(chunk, bytes));
    }

    private CompletableFuture<@Nullable ByteBuffer> readInto(IncomingChunk chunk, int bytes) {
        return new Read<@Nullable ByteBuffer>(bytes, keystream == null ? chunk : encrypting(keystream, chunk), read -> {
                    if (read > 0) {
                        progress.onProgress(readBytes, -1);
                    }
                    return chunk.take();
                })
                .start();
    }

    /** It leaves the arrays of the stream as they are, because they may be the application's. */
    private static Target encrypting(Keystream cipher, Target chunk) {
        byte[] encrypted = new byte[ENCRYPTED_BYTES];
        return (bytes, offset, length) -> {
            for (int done = 0; done < length; done += encrypted.length) {
                int count = Math.min(encrypted.length, length - done);
                cipher.apply(bytes, offset + done, count, encrypted, 0);
                chunk.add(encrypted, 0, count);
            }
        };
    }

    /** Takes bytes of the stream. */
    interface Target {
        void add(byte[] bytes, int offset, int length) throws IOException;

        /** Adds all these bytes if that needs no waiting, or none. */
        default boolean tryAdd(ByteBuffer bytes) {
            return false;
        }
    }

    /** Reads so many bytes, or to the end of the stream. It gives its thread back whenever a {@link PushedStream} has no bytes. */
    private final class Read<T extends @Nullable Object> implements Runnable {
        private final CompletableFuture<T> result = new CompletableFuture<>();
        private final int length;
        private final Target target;
        private final IntFunction<T> finish;
        private int total;

        /** @param finish makes the result from the number of bytes that were read */
        Read(int length, Target target, IntFunction<T> finish) {
            this.length = length;
            this.target = target;
            this.finish = finish;
        }

        CompletableFuture<T> start() {
            try {
                reader.execute(this);
            } catch (RejectedExecutionException busy) {
                result.completeExceptionally(
                        new UnavailableException("too many uploads run on this node's own threads", busy));
            }
            return result;
        }

        @Override
        public void run() {
            try {
                if (commit.isCompletedExceptionally()) {
                    throw new UnavailableException("the caller of the put of " + file + " has stopped waiting");
                }
                if (readOn()) {
                    result.complete(finish.apply(total));
                } else {
                    reader.execute(this);
                }
            } catch (Throwable failure) {
                result.completeExceptionally(OutOfMemory.hide(failure));
            }
        }

        /** Returns false if it has to wait for bytes. A stream that outlives the node fails, so that its upload ends too. */
        private boolean readOn() throws IOException {
            boolean complete;
            transferBytes = pushed == null ? calls.budget().copies().reserve() : 0;
            try {
                complete = copy();
            } catch (IOException broken) {
                if (!calls.hasEnded()) {
                    throw broken;
                }
                UnavailableException closed = calls.closed();
                closed.addSuppressed(broken);
                throw closed;
            } finally {
                waitsForStream = false;
                transfer = null;
                calls.budget().copies().release(transferBytes);
            }
            if (calls.hasEnded()) {
                throw calls.closed();
            }
            return complete;
        }

        private boolean copy() throws IOException {
            while (total < length && !calls.hasEnded()) {
                ByteBuffer bytes = ahead.hasRemaining() ? takeAhead(length - total) : next(length - total);
                if (bytes == null) {
                    return true;
                } else if (bytes.hasRemaining()) {
                    target.add(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
                    total += bytes.remaining();
                } else if (pushed != null) {
                    pushed.offerTo(this::takeAtOnce);
                    return false;
                }
            }
            return true;
        }

        /** Runs on the thread that receives the bytes. It leaves the last ones, and every failure, to {@link #run}. */
        private boolean takeAtOnce(ByteBuffer bytes) {
            boolean taken = bytes.remaining() < length - total
                    && !commit.isDone()
                    && !calls.hasEnded()
                    && target.tryAdd(bytes.duplicate());
            if (taken) {
                total += bytes.remaining();
                count(bytes);
            }
            return taken;
        }
    }

    private ByteBuffer takeAhead(int most) {
        ByteBuffer taken = ahead.slice(ahead.position(), Math.min(most, ahead.remaining()));
        if (!ahead.position(ahead.position() + taken.remaining()).hasRemaining()) {
            ahead = ByteBuffer.allocate(0);
        }
        return taken;
    }

    /** The next bytes of the stream, or null at its end. */
    private @Nullable ByteBuffer next(int most) throws IOException {
        ByteBuffer bytes = pushed != null ? pushed.poll(most) : read(Math.min(most, transferBytes));
        if (bytes != null) {
            count(bytes);
        }
        return bytes;
    }

    private void count(ByteBuffer bytes) {
        long before = readBytes;
        readBytes = before + bytes.remaining();
        if (sha256 != null) {
            sha256.putBytes(bytes.duplicate());
        }
    }

    private @Nullable ByteBuffer read(int asked) throws IOException {
        byte[] buffer = transfer != null && transfer.length >= asked ? transfer : new byte[asked];
        transfer = buffer;
        waitsForStream = mayBlock();
        int bytes = in.read(buffer, 0, asked);
        waitsForStream = false;
        if (bytes > asked) {
            throw new IOException(
                    "the stream of " + file + " returned " + bytes + " bytes, but was asked for " + asked);
        }
        return bytes < 0 ? null : ByteBuffer.wrap(buffer, 0, bytes);
    }

    /** Fails if the caller was interrupted first. Otherwise the file may appear from now on. */
    public CompletableFuture<VersionId> beginCommit(VersionId version) {
        commit.complete(version);
        return commit;
    }

    /** Completes with the id of the version when the commit begins. */
    public CompletableFuture<VersionId> commit() {
        return commit;
    }

    /** Is done when the caller was interrupted, before or during the commit. */
    public Future<?> givenUp() {
        return givenUp;
    }

    void giveUp() {
        givenUp.complete(true);
    }

    /** Runs the action if the caller is interrupted before the commit begins. */
    public void onCancel(Consumer<Throwable> action) {
        commit.whenComplete((version, cancelled) -> {
            if (cancelled != null) {
                action.accept(cancelled);
            }
        });
    }

    /** Blocks until the put has ended. Also fails with what the stream threw, or if this thread is interrupted. */
    public <T> T waitFor(CompletableFuture<T> put) throws IOException {
        try {
            caller.runUntil(put);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            giveUp();
            throw Waiting.interrupted(commit, interrupted);
        } finally {
            caller.close();
        }
        Throwable failure =
                CompletionFailures.unwrap(put.handle((done, thrown) -> thrown).join());
        failure = failure == null ? null : OutOfMemory.reveal(failure);
        if (failure instanceof IOException thrown && !(failure instanceof KeplerException)) {
            throw thrown;
        } else if (failure instanceof RuntimeException thrown) {
            throw thrown;
        } else if (failure instanceof Error thrown) {
            throw thrown;
        }
        return Waiting.forResult(put);
    }

    /** Runs tasks on the thread that waits for a put. */
    private static final class CallerThread implements Executor {
        private final LinkedBlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

        @GuardedBy("this")
        private boolean closed;

        @Override
        public synchronized void execute(Runnable task) {
            if (closed) {
                throw new RejectedExecutionException("the caller has stopped waiting");
            }
            tasks.add(task);
        }

        void runUntil(CompletableFuture<?> done) throws InterruptedException {
            done.whenComplete((result, failure) -> tasks.add(() -> {}));
            while (!done.isDone()) {
                tasks.take().run();
            }
        }

        /** A read that is left finds its put cancelled, and frees what it holds. */
        synchronized void close() {
            closed = true;
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                task.run();
            }
        }
    }
}
