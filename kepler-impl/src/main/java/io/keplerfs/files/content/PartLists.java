package io.keplerfs.files.content;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Lists;
import io.keplerfs.PartInfo;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.files.context.ChunkReader;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.Segment;
import io.keplerfs.spi.Pin;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Lists the parts of joined files. A download part by part asks once for each part, so the lists that come from index chunks are
 * cached, and all callers share them. Thread-safe.
 */
public final class PartLists {

    /** Room for about five files of 10,000 parts, or fifty of 1,000. */
    private static final int CACHED_BYTES = 8 << 20;

    /** What a part takes in memory beside the characters of its tag. */
    private static final int PART_BYTES = 88;

    private final ChunkReader reader;

    /** The hashes of the index chunks decide on the list, so an entry never gets outdated. */
    private final Cache<Manifest.JoinedTree, List<PartInfo>> lists = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(CACHED_BYTES)
            .<Manifest.JoinedTree, List<PartInfo>>weigher(
                    (tree, parts) -> PART_BYTES * tree.indexes().size()
                            + parts.stream()
                                    .mapToInt(part -> PART_BYTES + part.tag().length())
                                    .sum())
            .build();

    public PartLists(ChunkReader reader) {
        this.reader = reader;
    }

    /** Reads no data chunk. Fails like the read of a chunk. */
    public CompletableFuture<List<PartInfo>> of(Manifest manifest, Pin pin, Instant modifiedAt, Duration timeout) {
        if (manifest.content() instanceof Manifest.Tailed tailed) {
            return of(manifest.withoutTail(), pin, modifiedAt, timeout)
                    .thenApply(inChunks -> tailed.tail().partsAfter(inChunks, modifiedAt));
        }
        if (!(manifest.content() instanceof Manifest.JoinedTree tree)) {
            return completedFuture(
                    manifest.content() instanceof Manifest.Joined joined
                            ? Segment.partsOf(joined.segments(), modifiedAt)
                            : List.of());
        }
        return cached(tree)
                .orElseGet(() -> reader.budget()
                        .partLists
                        .inTurn(reader.loop(), timeout, () -> cached(tree).orElseGet(() -> read(tree, pin, timeout))))
                .thenApply(parts -> Collections.unmodifiableList(Lists.transform(
                        parts,
                        part -> new PartInfo(
                                part.number(), part.sizeBytes(), part.tag(), Optional.empty(), modifiedAt))));
    }

    private Optional<CompletableFuture<List<PartInfo>>> cached(Manifest.JoinedTree tree) {
        return Optional.ofNullable(lists.getIfPresent(tree)).map(CompletableFuture::completedFuture);
    }

    private CompletableFuture<List<PartInfo>> read(Manifest.JoinedTree tree, Pin pin, Duration timeout) {
        List<Segment> segments = new ArrayList<>();
        return reader.loop()
                .forEach(
                        tree.indexes(),
                        index -> reader.readWhole(index.chunk(), pin, timeout)
                                .thenAccept(bytes -> segments.addAll(Segment.readAll(new WireReader(bytes)))))
                .thenApply(read -> {
                    List<PartInfo> parts = Segment.partsOf(segments, Instant.EPOCH);
                    lists.put(tree, parts);
                    return parts;
                });
    }
}
