package io.keplerfs.files.admission;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Lists;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.UnavailableException;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the content of large inline files for their readers. Beyond the budget, it moves from the heap to a temporary file, and new
 * readers wait for that. Thread-safe.
 *
 * <p>Nobody closes a snapshot, so only the garbage collector knows which content is still in use. That is why a reader is not refused at
 * the budget: the arrays of finished reads would fill it. For the same reason the file is mapped, which frees it with its last reader.
 */
public final class HeldArrays implements NodeBudget.Limit {
    /** A file then has at most 64 MiB. */
    private static final int ARRAYS_PER_FILE = 256;

    /** A look at all arrays costs little if it follows each eighth of the budget. */
    private static final int LOOKS_PER_BUDGET = 8;

    private final long budgetBytes;
    private final Path directory;

    /** The content that is on the heap. */
    @GuardedBy("this")
    private final List<Entry> entries = new ArrayList<>();

    @GuardedBy("this")
    private long bytesSinceLook;

    /** The last move to a file. */
    @GuardedBy("this")
    private CompletableFuture<@Nullable Void> move = completedFuture(null);

    @GuardedBy("this")
    private long refused;

    /** The content of one file, which stays for as long as this object is reachable. */
    public static final class Held {
        private final AtomicBoolean wasRead = new AtomicBoolean();
        private volatile ByteBuffer bytes;

        private Held(ByteBuffer bytes) {
            this.bytes = bytes;
        }

        /** Notes that a read has ended. Most content is garbage from then on, so it counts only if it outlasts a collection. */
        public void noteRead() {
            wasRead.set(true);
        }

        /** Returns the content in an array, which must not be changed. */
        public ByteBuffer onHeap() {
            ByteBuffer now = bytes;
            return now.hasArray()
                    ? now
                    : ByteBuffer.allocate(now.remaining()).put(now.duplicate()).flip();
        }
    }

    /** @param garbage refers to an object of the same age that nobody uses, so it tells whether the collector has judged this content */
    private record Entry(
            WeakReference<Held> content, WeakReference<Object> garbage, AtomicBoolean wasRead, int sizeBytes) {
        boolean isCollected() {
            return content.refersTo(null);
        }

        boolean seemsInUse() {
            return !wasRead.get() || garbage.refersTo(null);
        }
    }

    HeldArrays(long budgetBytes, Path directory) {
        this.budgetBytes = budgetBytes;
        this.directory = directory;
    }

    /**
     * Completes when the heap has room for a further reader. Fails as unavailable if it has none, and the disk has none either.
     *
     * @param spooling writes the temporary files
     */
    public synchronized CompletableFuture<Held> hold(ByteBuffer content, Executor spooling, Store store) {
        Held held = new Held(content);
        entries.add(new Entry(
                new WeakReference<>(held), new WeakReference<>(new Object()), held.wasRead, content.remaining()));
        bytesSinceLook += content.remaining();
        if (move.isCompletedExceptionally() || (move.isDone() && bytesSinceLook > budgetBytes / LOOKS_PER_BUDGET)) {
            bytesSinceLook = 0;
            List<Entry> excess = excess();
            move = excess.isEmpty()
                    ? completedFuture(null)
                    : CompletableFuture.runAsync(() -> moveToFiles(excess, store), spooling);
        }
        return move.thenApply(moved -> held);
    }

    /** On a heap that is nearly full, the next collection would tell too late which content is in use. */
    @GuardedBy("this")
    private List<Entry> excess() {
        entries.removeIf(Entry::isCollected);
        Runtime jvm = Runtime.getRuntime();
        boolean isHeapShort = jvm.maxMemory() - jvm.totalMemory() + jvm.freeMemory() < budgetBytes / 2;
        List<Entry> counted = entries.stream()
                .filter(entry -> isHeapShort || entry.seemsInUse())
                .toList();
        return sizeOf(counted) > budgetBytes ? counted : List.of();
    }

    private static long sizeOf(List<Entry> some) {
        return some.stream().mapToLong(Entry::sizeBytes).sum();
    }

    private void moveToFiles(List<Entry> excess, Store store) {
        try {
            for (List<Entry> batch : Lists.partition(excess, ARRAYS_PER_FILE)) {
                if (!store.usage().hasRoomForNew(sizeOf(batch))) {
                    throw new IOException("the disk is full");
                }
                moveToFile(batch.stream()
                        .map(entry -> entry.content.get())
                        .filter(Objects::nonNull)
                        .toList());
                synchronized (this) {
                    entries.removeAll(Set.copyOf(batch));
                }
            }
        } catch (IOException unwritten) {
            synchronized (this) {
                refused++;
            }
            throw new CompletionException(new UnavailableException(
                    "too many inline files are open on this node, and it cannot keep their content in " + directory
                            + ": " + unwritten + ". Close some, or ask another node",
                    unwritten));
        }
    }

    private void moveToFile(List<Held> batch) throws IOException {
        try (FileChannel file =
                FileChannel.open(Files.createTempFile(directory, "open-", null), READ, WRITE, DELETE_ON_CLOSE)) {
            for (Held held : batch) {
                for (ByteBuffer rest = held.bytes.duplicate(); rest.hasRemaining(); ) {
                    file.write(rest);
                }
            }
            ByteBuffer mapped = file.map(FileChannel.MapMode.READ_ONLY, 0, file.size());
            int offset = 0;
            for (Held held : batch) {
                int length = held.bytes.remaining();
                held.bytes = mapped.slice(offset, length);
                offset += length;
            }
        }
    }

    @Override
    public synchronized NodeBudget.Load load() {
        entries.removeIf(Entry::isCollected);
        long usedBytes = sizeOf(entries.stream().filter(Entry::seemsInUse).toList());
        return new NodeBudget.Load(Math.min(1, (double) usedBytes / budgetBytes), 0, refused);
    }
}
