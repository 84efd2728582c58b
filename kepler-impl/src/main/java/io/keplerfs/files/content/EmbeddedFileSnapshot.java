package io.keplerfs.files.content;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.PartInfo;
import io.keplerfs.base.wire.HeldContent;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.admission.HeldArrays;
import io.keplerfs.files.admission.NodeBudget;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.context.ChunkReader;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Serves one version of a file from this node. Thread-safe.
 *
 * @param recheck asked when no node has a chunk. Fails if the version is gone, so that nothing is damaged
 * @param large has the bytes of a large inline file, which the manifest then lacks
 */
public record EmbeddedFileSnapshot(
        ChunkReader reader,
        PartLists partLists,
        FileInfo info,
        Manifest manifest,
        GetOptions options,
        AsyncCalls calls,
        Supplier<CompletableFuture<?>> recheck,
        Optional<HeldArrays.Held> large)
        implements FileSnapshot, HeldContent {

    public EmbeddedFileSnapshot(
            ChunkReader reader,
            PartLists partLists,
            FileInfo info,
            Manifest manifest,
            GetOptions options,
            AsyncCalls calls,
            Supplier<CompletableFuture<?>> recheck) {
        this(reader, partLists, info, manifest, options, calls, recheck, Optional.empty());
    }

    /** Completes with the snapshot for a caller that may keep it. See {@link HeldArrays#hold}. */
    public CompletableFuture<EmbeddedFileSnapshot> withinBudget(Executor spooling, Store store) {
        if (!(manifest.content() instanceof Manifest.Inline inline) || inline.sizeBytes() <= NodeBudget.UNIT_BYTES) {
            return CompletableFuture.completedFuture(this);
        }
        Manifest bare = manifest.withContent(inline.withBytes(ByteBuffer.allocate(0)));
        return reader.budget()
                .heldContent
                .hold(inline.unchecked(), spooling, store)
                .thenApply(held -> {
                    if (!calls.isOfApplication()) {
                        // A gateway drops many snapshots unread, as for a HEAD, and has its own budget for the others.
                        held.noteRead();
                    }
                    return new EmbeddedFileSnapshot(
                            reader, partLists, info, bare, options, calls, recheck, Optional.of(held));
                });
    }

    /** The manifest with its inline content. */
    public Manifest wholeManifest() {
        return manifest.content() instanceof Manifest.Inline inline ? manifest.withContent(whole(inline)) : manifest;
    }

    private Manifest.Inline whole(Manifest.Inline inline) {
        return large.map(held -> inline.withBytes(held.onHeap())).orElse(inline);
    }

    @Override
    public InputStream stream(long offset, long length) {
        check(offset, length);
        long end = offset + length;
        if (manifest.content() instanceof Manifest.Inline inline) {
            LongFunction<InputStream> restFrom = from -> asAsked(inline).stream(info, (int) from, (int) (end - from));
            return large.isPresent() ? new HeldStream(large.get(), restFrom, offset, end) : restFrom.apply(offset);
        }
        return new ChunkStream(reader.loop(), calls.running(), new FileRangeReader(this, offset, end), offset, end);
    }

    @Override
    public CompletableFuture<byte[]> readAsync(long offset, int length) {
        check(offset, length);
        large.ifPresent(HeldArrays.Held::noteRead);
        Demand demand =
                manifest.content() instanceof Manifest.Inline ? Demand.EXEMPT : Demand.of(Demand.Kind.CONTENT, options);
        return calls.ordinary().read(demand, () -> read(offset, length));
    }

    @Override
    public Optional<CompletableFuture<ByteBuffer>> held(long offset, int length) {
        check(offset, length);
        large.ifPresent(HeldArrays.Held::noteRead);
        return manifest.content() instanceof Manifest.Inline inline
                ? Optional.of(asAsked(inline)
                        .verified(info)
                        .thenApply(sound -> sound.unchecked().slice((int) offset, length)))
                : Optional.empty();
    }

    @Override
    public boolean hasContent() {
        return manifest.content() instanceof Manifest.Inline;
    }

    /** Reads a range into memory, for callers that must not block. Fails like {@link #stream}. */
    private CompletableFuture<byte[]> read(long offset, int length) {
        if (manifest.content() instanceof Manifest.Inline inline) {
            return asAsked(inline).read(info, (int) offset, length);
        }
        return reader.budget()
                .arrays
                .inTurn(
                        reader.loop(),
                        (length >> 10) + 1,
                        options.timeout(),
                        () -> new FileRangeReader(this, offset, offset + length).readAll());
    }

    @Override
    public CompletableFuture<List<PartInfo>> partsAsync() {
        return calls.ordinary().read(Demand.of(Demand.Kind.CONTENT, options), this::partsInTurn);
    }

    /** For a call that has its turn already. */
    CompletableFuture<List<PartInfo>> partsInTurn() {
        return partLists.of(manifest, pin(), info.modifiedAt(), options.timeout());
    }

    /** The ids of its chunks from this index on, in their order. Fails like {@link #stream}. */
    public CompletableFuture<List<ChunkId>> chunks(long from, int limit) {
        return offsets()
                .chunks(from, limit)
                .thenApply(chunks -> chunks.stream().map(ChunkRef::id).toList());
    }

    private Manifest.Inline asAsked(Manifest.Inline inline) {
        return options.verifySha256() ? whole(inline).withoutCrc() : whole(inline);
    }

    private void check(long offset, long length) {
        if (offset < 0 || length < 0 || offset > info.sizeBytes() - length) {
            throw new IllegalArgumentException("bytes " + offset + " to " + (offset + length)
                    + " do not lie within the " + info.sizeBytes() + " bytes of " + info.bucket() + "/" + info.key());
        }
    }

    Pin pin() {
        return new Pin(manifest.upload(), info.bucket(), info.key());
    }

    ChunkOffsets offsets() {
        return new ChunkOffsets(reader, manifest, pin(), options);
    }

    @Override
    public String toString() {
        return "FileSnapshot[" + info.bucket() + "/" + info.key() + ", version " + info.version() + "]";
    }
}
