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
import io.keplerfs.values.ChunkId;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Serves one version of a file from this node. Thread-safe.
 *
 * @param recheck asked when no node has a chunk. Fails if the version is gone, so that nothing is damaged
 * @param reclaimable has the inline content if the manifest lacks it
 */
public record EmbeddedFileSnapshot(
        ChunkReader reader,
        PartLists partLists,
        FileInfo info,
        Manifest manifest,
        GetOptions options,
        AsyncCalls calls,
        Supplier<CompletableFuture<?>> recheck,
        Optional<ReclaimableContent> reclaimable)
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

    /**
     * Returns the snapshot for a caller that may keep it. Beyond the budget, the heap can take the content of a large inline file back.
     *
     * @param reread finds the manifest of this version again. It must not refer to the content
     */
    @SuppressWarnings("ByteBufferBackingArray") // the whole array is held
    public EmbeddedFileSnapshot withinBudget(Supplier<CompletableFuture<Manifest>> reread) {
        if (!(manifest.content() instanceof Manifest.Inline inline)
                || inline.sizeBytes() <= NodeBudget.UNIT_BYTES
                || reader.budget().heldContent.tryHold(inline.unchecked().array())) {
            return this;
        }
        EmbeddedFileSnapshot bare = with(manifest.withContent(new Manifest.Inline(new byte[0])), Optional.empty());
        HeldArrays budget = reader.budget().heldContent;
        ReclaimableContent content = new ReclaimableContent(this, () -> {
            budget.noteLoss();
            return reread.get().thenApply(again -> bare.with(again, Optional.empty()));
        });
        budget.holdLater(content, inline.unchecked().array().length);
        return with(bare.manifest, Optional.of(content));
    }

    private EmbeddedFileSnapshot with(Manifest other, Optional<ReclaimableContent> content) {
        return new EmbeddedFileSnapshot(reader, partLists, info, other, options, calls, recheck, content);
    }

    /** The manifest with its inline content. Empty if the heap has taken that back. */
    public Optional<Manifest> wholeManifest() {
        return reclaimable.isEmpty()
                ? Optional.of(manifest)
                : reclaimable.get().ifKept().map(EmbeddedFileSnapshot::manifest);
    }

    @Override
    public InputStream stream(long offset, long length) {
        check(offset, length);
        if (reclaimable.isPresent()) {
            return reclaimable.get().stream(offset, length);
        } else if (manifest.content() instanceof Manifest.Inline inline) {
            return asAsked(inline).stream(info, (int) offset, (int) length);
        }
        long end = offset + length;
        return new ChunkStream(reader.loop(), calls.running(), new FileRangeReader(this, offset, end), offset, end);
    }

    @Override
    public CompletableFuture<byte[]> readAsync(long offset, int length) {
        check(offset, length);
        Demand demand =
                manifest.content() instanceof Manifest.Inline ? Demand.EXEMPT : Demand.of(Demand.Kind.CONTENT, options);
        return calls.ordinary().read(demand, () -> read(offset, length));
    }

    @Override
    public Optional<CompletableFuture<ByteBuffer>> held(long offset, int length) {
        check(offset, length);
        if (reclaimable.isPresent()) {
            return Optional.of(reclaimable.get().whole().thenCompose(whole -> HeldContent.view(whole, offset, length)));
        }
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
        if (reclaimable.isPresent()) {
            return reclaimable.get().whole().thenCompose(whole -> whole.read(offset, length));
        } else if (manifest.content() instanceof Manifest.Inline inline) {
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
        return options.verifySha256() ? inline.withoutCrc() : inline;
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
