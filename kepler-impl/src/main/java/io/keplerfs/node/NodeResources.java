package io.keplerfs.node;

import io.keplerfs.KeplerOptions;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.base.async.ThreadState;
import io.keplerfs.cluster.register.ChangeCursor;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.repair.space.TombstoneSweep;
import io.keplerfs.files.admission.NodeBudget;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.node.host.CloseStack;
import io.keplerfs.node.host.NodeThreads;
import io.keplerfs.settings.Settings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sizes the worker threads and the buffers of a node by the processors and the heap of its JVM. For one start on one thread. */
record NodeResources(KeplerOptions options, RetentionTimes retention, NodeThreads threads, CloseStack closeStack) {
    /** Time for worker threads to end. Hashing a chunk takes far less, and blocking calls were interrupted. */
    static final Duration WORKERS_TIMEOUT = Duration.ofSeconds(2);
    /**
     * Threads for streams of the application. There are more than uploads, because a thread is busy for a moment after its
     * task.
     */
    private static final int MAX_BLOCKING = 4 * NodeBudget.MOST_WORKERS;

    /** The heap that the fixed limits of a node are made for. */
    private static final long LEAST_HEAP_BYTES = 256L << 20;
    /** A smaller file would save little beside the metadata of its row. */
    private static final int COMPRESS_FROM_BYTES = 1024;

    private static final Logger log = LoggerFactory.getLogger(NodeResources.class);

    NodeContext.Workers workers() {
        int processors = Runtime.getRuntime().availableProcessors();
        ThreadPoolExecutor hashing = new ThreadPoolExecutor(
                processors, processors, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads.of("hash"));
        hashing.allowCoreThreadTimeOut(true);
        ThreadPoolExecutor blocking = new ThreadPoolExecutor(
                0, MAX_BLOCKING, 10, TimeUnit.SECONDS, new SynchronousQueue<>(), threads.of("worker"));
        ThreadPoolExecutor spooling =
                new ThreadPoolExecutor(1, 1, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads.of("spool"));
        spooling.allowCoreThreadTimeOut(true);
        closeStack.add(() -> end(hashing));
        closeStack.add(() -> end(spooling));
        closeStack.add(() -> end(blocking));
        // Streams and progress functions of the application run on the first two.
        return new NodeContext.Workers(ThreadState.resetting(hashing), ThreadState.resetting(blocking), spooling);
    }

    /** Waits for the tasks of a pool. Only a stream or callback of the application can still block one. */
    static void end(ThreadPoolExecutor workers) throws InterruptedException {
        workers.shutdown();
        if (!workers.awaitTermination(WORKERS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
            log.warn(
                    "{} threads of the closed node still run, because a stream or callback of the application does not return",
                    workers.getActiveCount());
        }
    }

    NodeBudget budget() {
        long heapBytes = Runtime.getRuntime().maxMemory();
        heapWarning(heapBytes, options.chunkSizeBytes()).ifPresent(log::warn);
        Path temporary = options.storeFactory().isPresent()
                ? Path.of(System.getProperty("java.io.tmpdir"))
                : options.dataDirectory().toAbsolutePath().normalize().resolve("tmp");
        return NodeBudget.ofHeap(heapBytes, options.chunkSizeBytes(), temporary);
    }

    /** Uploads and reads get four chunks each, however small the heap is. */
    static Optional<String> heapWarning(long heapBytes, int chunkBytes) {
        long neededBytes = Math.max(LEAST_HEAP_BYTES, 4L * NodeBudget.HEAP_PER_CHUNK_BYTE * chunkBytes);
        // Some collectors report up to a ninth less than -Xmx.
        return heapBytes >= neededBytes / 8 * 7
                ? Optional.empty()
                : Optional.of("the heap of " + (heapBytes >> 20)
                        + " MiB is too small for a node under load, which fails when memory runs out. Start Java with -Xmx"
                        + (neededBytes >> 20) + "m or more");
    }

    NodeContext.Limits limits(NodeBudget budget) {
        int mediumBytes = Math.min(Settings.MEDIUM_INLINE_BYTES, options.inlineLimitBytes());
        boolean isChosen = options.find(Settings.INLINE_LIMIT).isPresent();
        return new NodeContext.Limits(
                isChosen ? mediumBytes : Settings.SMALL_INLINE_BYTES,
                mediumBytes,
                !isChosen && DiskStore.keepsChunksElsewhere(options.dataDirectory())
                        ? mediumBytes
                        : options.inlineLimitBytes(),
                options.compress() ? OptionalInt.of(COMPRESS_FROM_BYTES) : OptionalInt.empty(),
                budget,
                retention.upload(),
                options.conflictRetention(),
                TombstoneSweep.AGE,
                ChangeCursor.LIFE);
    }
}
