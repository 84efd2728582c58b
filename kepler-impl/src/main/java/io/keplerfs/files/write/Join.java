package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.Lists;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.cluster.replication.StoredChunkPins;
import io.keplerfs.files.content.ChunkOffsets;
import io.keplerfs.files.content.FileRangeReader;
import io.keplerfs.files.content.Upload;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.ChunkPage;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.Segment;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Builds the content of one file out of stored bytes. Each call must wait for the future of the one before.
 *
 * <p>It pins every chunk under its own upload, and counts only owners that hold the bytes at that moment. So the sources may be
 * deleted at any time: the join either fails, or it no longer depends on them. Bytes move only for inline files and tails, and for a chunk
 * that a range cuts or that too few of its owners hold.
 */
public final class Join {
    /** A longer list of segments goes into index chunks. */
    static final int MOST_LIST_BYTES = 16 << 10;

    /** Data chunks per index chunk, which a reader holds in memory: 74 KB for 8 GiB of data. */
    public static final int CHUNKS_PER_INDEX = 2048;

    /** Keeps a manifest below 400 KB. With chunks of 4 MiB these are 64 TiB. */
    private static final int MOST_INDEXES = 8192;

    /** The largest chunk that is made of inline files. A join holds twice as much meanwhile. */
    private static final int MOST_LOOSE_BYTES = 512 << 10;

    private final NodeContext node;
    private final Loop loop;
    private final CurrentVersionReader versions;
    private final Upload upload;
    private final Duration timeout;
    private final List<Manifest.JoinedTree.Index> indexes = new ArrayList<>();

    /** The segments that are in no index chunk yet. */
    private final List<Segment> segments = new ArrayList<>();

    /** Chunks that wait for the next request to their owners. Small parts share one. */
    private final Map<ChunkRef, Origin> unpinned = new LinkedHashMap<>();

    /** The bytes that follow the segments, and are in no chunk yet. */
    private final ByteArrayOutputStream loose = new ByteArrayOutputStream();

    private int chunksInSegments;
    private long sizeBytes;

    /** The chunks that the upload has pinned for earlier attempts of an append. Null for any other join. */
    private @Nullable Set<ChunkRef> pinnedBefore;

    /** The page that was read last. The parts of an encrypted file are added one by one, and many are in one page. */
    private @Nullable ReadPage lastPage;

    private record ReadPage(Manifest file, long offset, CompletableFuture<List<ChunkRef>> chunks) {}

    /** The version that a chunk comes from, without its manifest. */
    private record Origin(RegisterKey register, VersionId version, Pin pin) {
        Origin(StoredRange source) {
            this(source.register(), source.version(), source.pin());
        }
    }

    Join(NodeContext node, CurrentVersionReader versions, Upload upload) {
        this.node = node;
        this.loop = node.loop();
        this.versions = versions;
        this.upload = upload;
        this.timeout = upload.options().timeout();
    }

    /**
     * Begins with all of a joined file whose chunks the upload has pinned already.
     *
     * @param tail the segments of its manifest, or of its last index chunk
     * @param pinned further chunks that the upload has pinned. The join adds those that it pins
     */
    void resume(Manifest file, List<Segment> tail, Set<ChunkRef> pinned) {
        if (file.content() instanceof Manifest.JoinedTree tree) {
            indexes.addAll(tree.indexes().subList(0, tree.indexes().size() - 1));
        }
        segments.addAll(tail);
        chunksInSegments = Segment.chunksOf(tail).size();
        sizeBytes = file.sizeBytes();
        pinnedBefore = pinned;
    }

    /** Makes the manifest out of one range. A whole file shares even its index chunks. */
    CompletableFuture<Manifest> copy(StoredRange source) {
        if (!source.isShared()) {
            return add(1, "", source).thenCompose(added -> finish());
        }
        sizeBytes = source.end();
        Origin origin = new Origin(source);
        return unlessGone(origin, offsets(source).forAll(chunks -> share(chunks, origin)))
                .thenCompose(shared -> pinWaiting())
                .thenApply(pinned -> manifest(source.manifest().content()));
    }

    /** Appends a range. A part with a tag is never inline. */
    CompletableFuture<Void> add(int part, String tag, StoredRange source) {
        if (source.offset() == source.end()) {
            return completedFuture(null);
        } else if (source.manifest().content() instanceof Manifest.Inline inline) {
            return source.bytesOf(inline).thenCompose(this::addLoose);
        } else if (source.end() > source.manifest().tailOffset()) {
            return add(part, tag, source.beforeTail())
                    .thenCompose(added -> source.tailBytes())
                    .thenCompose(bytes -> addChunk(part, tag, bytes));
        }
        sizeBytes += source.length();
        ChunkOffsets offsets = offsets(source);
        List<ChunkPage> pages = offsets.pages().stream()
                .filter(page -> page.end() > source.offset() && page.offset() < source.end())
                .toList();
        return storeLoose()
                .thenCompose(stored -> loop.forEach(
                        pages,
                        page -> unlessGone(new Origin(source), chunksOf(source, offsets, page))
                                .thenCompose(chunks -> take(source, page.offset(), chunks))
                                .thenCompose(taken -> append(part, tag, taken))));
    }

    @SuppressWarnings("ReferenceEquality") // comparing two manifests may cost more than the read
    private CompletableFuture<List<ChunkRef>> chunksOf(StoredRange source, ChunkOffsets offsets, ChunkPage page) {
        if (lastPage == null || lastPage.file != source.manifest() || lastPage.offset != page.offset()) {
            lastPage = new ReadPage(source.manifest(), page.offset(), offsets.chunksOf(page));
        }
        return lastPage.chunks;
    }

    /** Appends bytes that are in no chunk. Neighbours share one, because a chunk costs far more than its bytes. */
    CompletableFuture<Void> addLoose(byte[] bytes) {
        int most = Math.min(MOST_LOOSE_BYTES, node.uploadBuffers().sizeBytes());
        sizeBytes += bytes.length;
        return (loose.size() + bytes.length > most ? storeLoose() : CompletableFuture.<Void>completedFuture(null))
                .thenRun(() -> loose.writeBytes(bytes));
    }

    /** As {@link #addLoose}, for up to a whole chunk. */
    CompletableFuture<Void> addOwn(byte[] bytes) {
        return bytes.length <= MOST_LOOSE_BYTES ? addLoose(bytes) : addChunk(1, "", bytes);
    }

    /** Appends bytes as a chunk of their own. */
    CompletableFuture<Void> addChunk(int part, String tag, byte[] bytes) {
        sizeBytes += bytes.length;
        return storeLoose()
                .thenCompose(stored -> upload.store(ByteBuffer.wrap(bytes)))
                .thenCompose(chunk -> append(part, tag, List.of(chunk)));
    }

    private CompletableFuture<Void> storeLoose() {
        if (loose.size() == 0) {
            return completedFuture(null);
        }
        ByteBuffer bytes = ByteBuffer.wrap(loose.toByteArray());
        loose.reset();
        return upload.store(bytes).thenCompose(chunk -> append(1, "", List.of(chunk)));
    }

    /** Shares the chunks that lie within the range, and stores anew what it needs of the two at its edges. */
    private CompletableFuture<List<ChunkRef>> take(StoredRange source, long firstByte, List<ChunkRef> chunks) {
        Origin origin = new Origin(source);
        List<ChunkRef> inner = new ArrayList<>();
        List<CompletableFuture<ChunkRef>> taken = new ArrayList<>();
        long start = firstByte;
        for (ChunkRef chunk : chunks) {
            long from = Math.max(0, source.offset() - start);
            long length = Math.min(chunk.sizeBytes(), source.end() - start) - from;
            if (length == chunk.sizeBytes()) {
                inner.add(chunk);
                taken.add(completedFuture(chunk));
            } else if (length > 0) {
                taken.add(storeAnew(chunk, origin, (int) from, (int) length));
            }
            start += chunk.sizeBytes();
        }
        return CompletableFuture.allOf(taken.toArray(CompletableFuture[]::new))
                .thenCompose(stored -> share(inner, origin))
                .thenApply(shared -> taken.stream().map(CompletableFuture::join).toList());
    }

    private CompletableFuture<Void> share(List<ChunkRef> chunks, Origin origin) {
        chunks.stream()
                .filter(chunk -> pinnedBefore == null || !pinnedBefore.contains(chunk))
                .forEach(chunk -> unpinned.put(chunk, origin));
        return unpinned.size() < StoredChunkPins.MOST_CHUNKS ? completedFuture(null) : pinWaiting();
    }

    private CompletableFuture<Void> pinWaiting() {
        return loop.forEach(
                        Lists.partition(List.copyOf(unpinned.keySet()), StoredChunkPins.MOST_CHUNKS),
                        some -> upload.pinStored(some).thenCompose(this::sendAgain))
                .thenRun(() -> {
                    if (pinnedBefore != null) {
                        pinnedBefore.addAll(unpinned.keySet());
                    }
                    unpinned.clear();
                });
    }

    private CompletableFuture<Void> sendAgain(List<ChunkRef> tooFewCopies) {
        return loop.forEach(
                tooFewCopies,
                chunk -> storeAnew(chunk, Objects.requireNonNull(unpinned.get(chunk)), 0, chunk.sizeBytes()));
    }

    /** A whole chunk must keep its id, so its hash is checked. An edge is checked like any read of a range. */
    private CompletableFuture<ChunkRef> storeAnew(ChunkRef chunk, Origin origin, int from, int length) {
        return node.uploadBuffers()
                .inTurn(
                        loop,
                        timeout,
                        () -> unlessGone(
                                        origin,
                                        node.chunkReader()
                                                .read(
                                                        chunk,
                                                        origin.pin(),
                                                        from,
                                                        length,
                                                        length == chunk.sizeBytes(),
                                                        timeout))
                                .thenApplyAsync(
                                        LentBuffer::copyAndRelease,
                                        node.workers().hashing())
                                .thenCompose(upload::store));
    }

    /** A chunk that no node has is no damage if its version was deleted. */
    private <T> CompletableFuture<T> unlessGone(Origin origin, CompletableFuture<T> read) {
        return FileRangeReader.unlessGone(
                read, () -> versions.requireKept(origin.register(), origin.version(), timeout));
    }

    private CompletableFuture<Void> append(int part, String tag, List<ChunkRef> chunks) {
        int fitting = Math.min(chunks.size(), CHUNKS_PER_INDEX - chunksInSegments);
        if (fitting > 0) {
            segments.add(new Segment(part, tag, chunks.subList(0, fitting)));
            chunksInSegments += fitting;
        }
        return fitting == chunks.size()
                ? completedFuture(null)
                : storeIndex().thenCompose(stored -> append(part, tag, chunks.subList(fitting, chunks.size())));
    }

    private CompletableFuture<Void> storeIndex() {
        if (indexes.size() == MOST_INDEXES) {
            return failedFuture(new InvalidRequestException(
                    "a joined file has at most " + MOST_INDEXES * CHUNKS_PER_INDEX + " chunks"));
        }
        return upload.store(ByteBuffer.wrap(Segment.toBytes(segments))).thenAccept(index -> {
            long bytes = Segment.chunksOf(segments).stream()
                    .mapToLong(ChunkRef::sizeBytes)
                    .sum();
            indexes.add(new Manifest.JoinedTree.Index(index, bytes, chunksInSegments));
            segments.clear();
            chunksInSegments = 0;
        });
    }

    /** Completes with the manifest of all ranges, when every chunk is pinned. */
    CompletableFuture<Manifest> finish() {
        return storeLoose()
                .thenCompose(stored -> pinWaiting())
                .thenCompose(pinned -> indexes.isEmpty()
                                && chunksInSegments <= loop.thresholds().directChunks(CHUNKS_PER_INDEX)
                                && Segment.toBytes(segments).length <= MOST_LIST_BYTES
                        ? completedFuture(manifest(new Manifest.Joined(segments)))
                        : storeIndex().thenApply(stored -> manifest(new Manifest.JoinedTree(indexes))));
    }

    private Manifest manifest(Manifest.Content content) {
        return Manifest.of(upload.pin().upload(), sizeBytes, loop, upload.options(), content);
    }

    private ChunkOffsets offsets(StoredRange source) {
        return new ChunkOffsets(
                node.chunkReader(),
                source.manifest(),
                source.pin(),
                GetOptions.defaults().withTimeout(timeout));
    }
}
