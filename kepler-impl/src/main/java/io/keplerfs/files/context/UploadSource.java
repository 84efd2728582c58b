package io.keplerfs.files.context;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.ProgressListener;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.base.encryption.Keystream;
import io.keplerfs.base.wire.PushedStream;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.admission.NodeBudget;
import io.keplerfs.files.admission.UploadWait;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the content of one put, on the thread that suits it. Thread-safe, but only one read may run at a time.
 *
 * <p>A read fails with what the stream throws, or as unavailable after the node was closed or the caller was interrupted.
 */
public final class UploadSource {

    /** Small enough to stay in the cache of a processor. */
    private static final int ENCRYPTED_BYTES = 16 << 10;

    private final InputStream in;
    /** -1 for a stream. */
    private final long totalBytes;

    /** The same stream, if it is read without waiting. */
    private final @Nullable PushedStream pushed;

    private final ProgressListener progress;
    private final ApplicationCalls calls;
    private final CallContext call;
    private final Executor reader;

    /** Whether the reads hold one of the node's threads while the application blocks. */
    private final boolean needsWorker;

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

    private volatile CompletableFuture<Boolean> aheadTaken = CompletableFuture.completedFuture(true);

    /** Only the running read changes it. */
    private volatile long readBytes;

    private @Nullable Hasher sha256;
    private @Nullable Keystream keystream;
    private LongFunction<CompletableFuture<?>> chunkCheck = bytes -> CompletableFuture.completedFuture(null);

    public UploadSource(PutContent content, PutOptions options, CallContext call, NodeContext.Workers workers) {
        byte[] array = content instanceof PutContent.Bytes bytes ? bytes.array() : null;
        CallerThread caller = content.caller();
        this.in = array == null ? ((PutContent.Stream) content).in() : new ByteArrayInputStream(array);
        this.totalBytes = array == null ? -1 : array.length;
        this.pushed = caller == null && in instanceof PushedStream stream ? stream : null;
        this.needsWorker =
                caller == null && pushed == null && (array == null || PutContent.runsApplicationCode(options));
        this.progress = options.progress();
        this.call = call;
        this.calls = call.calls;
        Executor own = needsWorker ? workers.blocking() : workers.hashing();
        Executor thread = caller != null ? caller : pushed != null ? pushed::whenReadable : own;
        this.reader = read -> thread.execute(() -> runUntilClosed(read));
    }

    /** Closing the node interrupts the read. */
    private void runUntilClosed(Runnable read) {
        try {
            calls.carryOnAsync(() -> {
                read.run();
                return true;
            });
        } catch (IOException closed) {
            // The read sees that the node is closed, and fails its own future.
            read.run();
        }
    }

    /**
     * Starts the put when its stream may be read, and suspends its deadline. The gateway has counted a pushed stream against its own
     * budget.
     */
    public <T> CompletableFuture<T> inTurn(Supplier<CompletableFuture<T>> put) {
        NodeBudget budget = calls.budget();
        Demand demand = isPushed() ? Demand.EXEMPT : call.demand;
        Supplier<CompletableFuture<T>> admitted =
                () -> budget.streams.inTurn(call.loop, demand, call.deadline, () -> waitsForStream, () -> {
                    call.deadline.suspend();
                    return put.get();
                });
        if (!needsWorker) {
            return admitted.get();
        }
        UploadWait wait = call.uploadWait(call.left());
        call.deadline.suspend();
        return budget.workers.inTurn(call.loop, wait, () -> {
            call.deadline.restart();
            return admitted.get();
        });
    }

    public CallContext call() {
        return call;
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
        // Most streams are short. One that is read further would outgrow its budget if the array doubled.
        ByteArrayOutputStream first =
                ahead.hasRemaining() ? new ByteArrayOutputStream(bytes) : new ByteArrayOutputStream();
        return new Read<>(bytes, first::write, read -> {
                    if (read < bytes) {
                        progress.onProgress(read, read);
                    }
                    ahead = ByteBuffer.wrap(first.toByteArray());
                    aheadTaken = new CompletableFuture<>();
                    return ahead.array();
                })
                .start();
    }

    /** Completes when a later read has taken the bytes of the last {@link #first}, so that they need no memory here. */
    public CompletableFuture<?> firstTaken() {
        return aheadTaken;
    }

    /** False if the content is known to be longer. */
    public boolean mayEndWithin(int bytes) {
        return totalBytes <= bytes;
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
                        progress.onProgress(readBytes, totalBytes);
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
                if (call.isCancelled()) {
                    throw new UnavailableException("the caller of the put of " + name() + " has stopped waiting");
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
            transferBytes = pushed == null ? calls.budget().copies.reserve() : 0;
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
                calls.budget().copies.release(transferBytes);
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
                    && !call.isCancelled()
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
            aheadTaken.complete(true);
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
                    "the stream of " + name() + " returned " + bytes + " bytes, but was asked for " + asked);
        }
        return bytes < 0 ? null : ByteBuffer.wrap(buffer, 0, bytes);
    }

    private String name() {
        return call.demand.bucket() + "/" + call.demand.key();
    }
}
