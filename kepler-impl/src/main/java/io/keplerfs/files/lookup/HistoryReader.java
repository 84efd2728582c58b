package io.keplerfs.files.lookup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.keplerfs.PutOptions;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.files.context.ChunkReader;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.Ordinals;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Searches a history, its pages included. A future fails like the read of a chunk if a page cannot be read. Thread-safe. */
public final class HistoryReader {
    /** Of the pages as they are stored. The collector asks for one upload after the other, and each search reads the same pages. */
    private static final int CACHED_BYTES = 2 << 20;

    private final ChunkReader chunks;
    private final Cache<ChunkRef, List<StoredVersion>> pages = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(CACHED_BYTES)
            .<ChunkRef, List<StoredVersion>>weigher((chunk, versions) -> chunk.sizeBytes())
            .build();

    public HistoryReader(ChunkReader chunks) {
        this.chunks = chunks;
    }

    public CompletableFuture<List<StoredVersion>> read(RegisterKey key, HistoryPage page) {
        ChunkRef chunk = page.chunk();
        List<StoredVersion> cached = pages.getIfPresent(chunk);
        if (cached != null) {
            return completedFuture(Ordinals.ofPage(page, cached));
        }
        Pin pin = new Pin(page.upload(), key.bucket(), key.key());
        return chunks.readWhole(chunk, pin, PutOptions.DEFAULT_TIMEOUT).thenApply(bytes -> {
            List<StoredVersion> versions = HistoryFormat.readPage(bytes);
            pages.put(chunk, versions);
            return Ordinals.ofPage(page, versions);
        });
    }

    /** Describes all versions, the newest first. It holds one page at a time. */
    public <T> CompletableFuture<List<T>> all(RegisterKey key, History history, Function<StoredVersion, T> describe) {
        CompletableFuture<List<T>> all = completedFuture(new ArrayList<>());
        for (History.Item item : history.items()) {
            all = all.thenCompose(newer -> (item instanceof HistoryPage page
                            ? read(key, page)
                            : completedFuture(List.of((StoredVersion) item)))
                    .thenApply(versions -> {
                        versions.stream().map(describe).forEach(newer::add);
                        return newer;
                    }));
        }
        return all;
    }

    /** Whether all versions pass the test. It reads no page after one has failed. */
    public CompletableFuture<Boolean> allMatch(RegisterKey key, History history, Predicate<StoredVersion> test) {
        CompletableFuture<Boolean> all = completedFuture(history.versions().allMatch(test));
        for (HistoryPage page : history.pages().toList()) {
            all = all.thenCompose(soFar -> soFar
                    ? read(key, page).thenApply(versions -> versions.stream().allMatch(test))
                    : completedFuture(false));
        }
        return all;
    }

    /** Finds the version or marker of this {@linkplain StoredVersion#isNamed name}. Fails if it may be among those that were lost. */
    public CompletableFuture<Optional<StoredVersion>> find(RegisterKey key, History history, VersionId name) {
        return findAmongKept(key, history, name)
                .thenCompose(found -> found.isEmpty() && history.hasStandIn()
                        ? CompletableFuture.failedFuture(Manifest.lost(key.bucket(), key.key()))
                        : completedFuture(found));
    }

    /** Is empty for a version that was lost, so that a caller who has a copy can add it. */
    public CompletableFuture<Optional<StoredVersion>> findAmongKept(RegisterKey key, History history, VersionId name) {
        Optional<StoredVersion> near = history.find(name);
        Stream<HistoryPage> candidates = history.pages().filter(page -> page.mayHave(name));
        return near.isPresent()
                ? completedFuture(near)
                : search(key, candidates.iterator(), version -> version.isNamed(name));
    }

    /** Whether a version or a page in this value needs the upload. A stand-in keeps all, so that a backup of the metadata finds its chunks. */
    public CompletableFuture<Boolean> needs(RegisterKey key, RegisterValue value, VersionId upload) {
        History history = History.of(value);
        Predicate<History.Item> isOfUpload = item -> item.manifest().upload().equals(upload);
        if (history.hasStandIn() || history.items().stream().anyMatch(isOfUpload)) {
            return completedFuture(true);
        }
        Stream<HistoryPage> candidates =
                history.pages().filter(page -> page.uploads().covers(upload));
        return search(key, candidates.iterator(), isOfUpload).thenApply(Optional::isPresent);
    }

    private CompletableFuture<Optional<StoredVersion>> search(
            RegisterKey key, Iterator<HistoryPage> left, Predicate<? super StoredVersion> wanted) {
        if (!left.hasNext()) {
            return completedFuture(Optional.empty());
        }
        return read(key, left.next())
                .thenApply(versions -> versions.stream().filter(wanted).findFirst())
                .thenComposeAsync(
                        found -> found.isPresent() ? completedFuture(found) : search(key, left, wanted),
                        chunks.loop()::execute);
    }
}
