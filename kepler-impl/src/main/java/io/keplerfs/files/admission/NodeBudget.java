package io.keplerfs.files.admission;

import io.keplerfs.cluster.register.Registers;
import io.keplerfs.settings.Settings;
import io.keplerfs.values.Measure;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The table of all limits on the calls of a node. The shares are separate, so that one kind of call cannot starve another. A turn in a
 * queue cannot replace a share, because it ends after five seconds even if its call still holds memory. Thread-safe.
 */
public final class NodeBudget {
    /** Enough to fill the groups of the commit log, and few enough for a slow machine to end them within a round. */
    static final int LEAST_RUNNING = 128;

    static final int MOST_RUNNING = 512;
    static final int MOST_STREAMS = 256;
    static final int MOST_MEDIUM_COMMITS = 64;
    static final int MOST_JOINS = 16;
    public static final int MOST_WORKERS = 64;

    /** The limits on inline content count in units of this size. A larger file takes several. */
    public static final int UNIT_BYTES = Settings.MEDIUM_INLINE_BYTES;

    /** A call that waits takes about a quarter of this. */
    static final int HEAP_PER_WAITING_CALL = 4 << 10;

    /** Uploads and reads may each fill an eighth of the heap with chunks, but get at least four. */
    public static final int HEAP_PER_CHUNK_BYTE = 8;

    private final Map<String, Limit> byName = new LinkedHashMap<>();
    private final int mostWaiting;

    public final AdmissionQueue calls;
    public final AdmissionQueue streams;
    public final AsyncSemaphore workers;
    public final AsyncSemaphore mediumStreams;
    public final AsyncSemaphore mediumCommits;
    public final AsyncSemaphore readingCommits;
    public final UploadWindow inlineWindow;
    public final HeldArrays heldContent;
    public final ChunkBufferPool uploadBuffers;
    public final AsyncSemaphore joins;
    public final AsyncSemaphore readChunks;
    public final AsyncSemaphore smallReads;
    public final BufferBudget pieces;
    public final BufferBudget copies;
    public final AsyncSemaphore arrays;
    public final AsyncSemaphore listings;
    public final AsyncSemaphore partLists;

    /** A queue or a share, as the metrics see it. */
    interface Limit {
        Load load();
    }

    /** @param usedRatio 1 if nothing is free */
    record Load(double usedRatio, int waiting, long refused) {}

    /** @param directory for the bytes of slow uploads */
    public static NodeBudget ofHeap(long heapBytes, int chunkBytes, Path directory) {
        int chunks = between(4, heapBytes / HEAP_PER_CHUNK_BYTE / chunkBytes, 64);
        // Another node accepts twice as many small reads.
        return new NodeBudget(heapBytes, chunkBytes, chunks, 128, directory);
    }

    public NodeBudget(long heapBytes, int chunkBytes, int chunks, int mostSmallReads, Path directory) {
        mostWaiting = count(heapBytes / HEAP_PER_WAITING_CALL);
        calls = add("calls", new AdmissionQueue(LEAST_RUNNING, MOST_RUNNING, mostWaiting));
        // Puts wait here before the first read of their stream, so they hold no bytes meanwhile.
        streams = add("streams", new AdmissionQueue(MOST_STREAMS, MOST_STREAMS, mostWaiting));
        // An async put whose stream or progress function may block holds a thread.
        workers = share("workers", MOST_WORKERS, "too many async puts of streams run on this node");
        // A unit that was read to see whether a stream fits into its manifest. Further streams become chunks.
        mediumStreams = optionalShare("medium_streams", MOST_STREAMS);
        // A unit of content, of which a commit holds some six copies.
        mediumCommits = share(
                "medium_commits",
                MOST_MEDIUM_COMMITS,
                "too many writes of inline files run on this node, or other nodes are too slow");
        // A commit of little content, such as a delete, may still read a large inline file. It then holds some four
        // copies.
        readingCommits = share(
                "reading_commits",
                Math.max(LEAST_RUNNING, heapBytes / 4 / (4 * 2 * UNIT_BYTES)),
                "too many deletes and conditional puts run on this node, or other nodes are too slow");
        // An accept must cross the links within its round, whereas a chunk has as long as bytes move.
        inlineWindow = add(
                "inline_window",
                new UploadWindow(
                        2 * UNIT_BYTES, Registers.ROUND_TIMEOUT.dividedBy(2), (long) MOST_MEDIUM_COMMITS * UNIT_BYTES));
        // The bytes of the large inline files that readers have open.
        heldContent = add("held_content", new HeldArrays(heapBytes / 8, directory));
        // A chunk that is read or sent, and a spare one for each that only slow owners still need.
        uploadBuffers = new ChunkBufferPool(
                chunkBytes,
                directory,
                add("upload_window", new UploadWindow(chunkBytes)),
                share(
                        "upload_chunks",
                        chunks,
                        "no chunk buffer became free: too many uploads run on this node, its peers are too slow, or its disk has no room for slow uploads"),
                optionalShare("spare_chunks", chunks));
        // Up to a few megabytes of ids and hints.
        joins = share("joins", MOST_JOINS, "this node joins " + MOST_JOINS + " files already");
        // A chunk that a reader holds. Further readers fetch small pieces.
        readChunks = optionalShare("read_chunks", chunks);
        // A request for a small piece that is on its way.
        smallReads = share(
                "small_reads",
                mostSmallReads,
                "too many reads run on this node, or the nodes that have the content are too slow");
        // A small piece that is fetched and not yet used.
        pieces = new BufferBudget(optionalShare("pieces", heapBytes / 8 / BufferBudget.LARGE_BYTES));
        // An array that is passed to a stream of the application.
        copies = new BufferBudget(optionalShare("copies", heapBytes / 32 / BufferBudget.LARGE_BYTES));
        // A KiB of the arrays that async reads are filling.
        arrays = share(
                "arrays",
                heapBytes / 4 / 1024,
                "too many files are being read into arrays. Read large files as streams");
        // Up to 16 MiB of entries.
        listings = share(
                "listings",
                between(2, heapBytes / 8 / (16 << 20), 64),
                "too many listings run on this node, or other nodes are too slow");
        // Megabytes of parts, while the index chunks of a joined file are read.
        partLists = share("part_lists", 2, "too many lists of parts are being read");
    }

    /** The number of units that content of this size takes. */
    public static int unitsOf(int sizeBytes) {
        return Math.max(1, (sizeBytes + UNIT_BYTES - 1) / UNIT_BYTES);
    }

    private AsyncSemaphore share(String name, long permits, String overload) {
        return add(name, new AsyncSemaphore(count(permits), mostWaiting, overload));
    }

    /** Nobody waits for such a share. A call that finds it used up takes a slower way. */
    private AsyncSemaphore optionalShare(String name, long permits) {
        return share(name, permits, "");
    }

    private <L extends Limit> L add(String name, L limit) {
        byName.put(name, limit);
        return limit;
    }

    private static int count(long amount) {
        return between(1, amount, Integer.MAX_VALUE);
    }

    private static int between(int least, long amount, int most) {
        return (int) Math.min(most, Math.max(least, amount));
    }

    public List<Measure> measures() {
        List<Measure> all = new ArrayList<>();
        byName.forEach((name, limit) -> {
            Load load = limit.load();
            String label = "limit=\"" + name + "\"";
            all.add(Measure.gauge(
                    "kepler_limit_used_ratio", "the part of a limit that is in use", label, load.usedRatio));
            all.add(Measure.gauge("kepler_limit_waiting", "calls that wait at a limit", label, load.waiting));
            all.add(Measure.counter(
                    "kepler_limit_refused_total", "requests that a limit has refused", label, load.refused));
        });
        all.sort(Comparator.comparing(Measure::name));
        List<Load> entrances = List.of(calls.load(), streams.load(), workers.load());
        all.add(
                0,
                Measure.gauge(
                        "kepler_admission_waiting",
                        "calls that wait for their turn",
                        "",
                        entrances.stream().mapToInt(Load::waiting).sum()));
        all.add(
                1,
                Measure.counter(
                        "kepler_admission_refused_total",
                        "calls that got no turn",
                        "",
                        entrances.stream().mapToLong(Load::refused).sum()));
        return all;
    }

    public boolean hasRunningCalls() {
        return calls.isInUse();
    }
}
