package io.keplerfs.files.lookup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.keplerfs.Consistency;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.value.ListResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.admission.AsyncSemaphore;
import io.keplerfs.files.context.LocalDisk;
import io.keplerfs.files.context.RegisterReader;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.OwnKeys;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRange;
import io.keplerfs.spi.Store;
import io.keplerfs.text.ReservedKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Lists the files of a bucket page by page. Thread-safe. */
public record Lister(
        Loop loop,
        LocalDisk disk,
        RegisterReader reader,
        AsyncSemaphore listings,
        BucketCatalog buckets,
        CurrentVersionReader versions) {
    /** Entries fetched at a time if they come with their inline bytes. A thousand of them could be 16 MB. */
    public static final int BATCH = 250;

    /** Folders of which a key is read at a time. */
    private static final int FOLDERS_TOGETHER = 16;

    /** Starts a listing when it is its turn. Each may hold megabytes of entries, so only a few run at a time. */
    public <T> CompletableFuture<T> inTurn(Supplier<CompletableFuture<T>> listing) {
        return listings.inTurn(loop, PutOptions.DEFAULT_TIMEOUT, listing);
    }

    public CompletableFuture<ListPage> list(String bucket, ListOptions options) {

        return buckets.read(bucket, options.consistency(), PutOptions.DEFAULT_TIMEOUT, found -> {
            ListingPageBuilder page = new ListingPageBuilder(options);
            return inTurn(() -> fill(bucket, found, options, page, page.start().orElse(""), options.pageSize() + 1));
        });
    }

    private CompletableFuture<ListPage> fill(
            String bucket, BucketRecord record, ListOptions options, ListingPageBuilder page, String after, int limit) {
        Fold fold = new Fold(options.prefix(), options.delimiter().orElse(""));
        return entries(bucket, record, options.consistency(), fold, after, limit)
                .thenCompose(found -> {
                    return emptyFolders(bucket, record, options.consistency(), fold, found)
                            .thenCompose(hidden -> {
                                for (ListResult.Entry entry : found.entries()) {
                                    if (!hidden.contains(entry.key())) {
                                        add(page, bucket, fold, entry);
                                    }
                                }
                                return page.isFull() || !found.more()
                                        ? completedFuture(page.page())
                                        : fill(
                                                bucket,
                                                record,
                                                options,
                                                page,
                                                page.resumeAfter(found.next().orElseThrow()),
                                                // A small page must not pass a long row of markers one by one.
                                                Math.max(limit, Math.min(2 * limit, BATCH)));
                            });
                });
    }

    private static void add(ListingPageBuilder page, String bucket, Fold fold, ListResult.Entry entry) {
        String key = entry.key();
        Optional<String> folder = fold.of(key);
        if (folder.isPresent()) {
            page.addFolder(folder.get());
            return;
        }
        StoredVersion newest = HistoryFormat.listed(entry.value()).newest();
        if (!isLeftOut(fold, key, newest)) {
            page.addFile(newest.info(new RegisterKey(bucket, 0, key)));
        }
    }

    private CompletableFuture<ListResult> entries(
            String bucket, BucketRecord record, Consistency consistency, Fold fold, String after, int limit) {
        return versions.isLocal(consistency)
                ? disk.read(tables -> local(tables, record.space(bucket), record, fold, after, Math.min(limit, BATCH)))
                : reader.listVisible(
                        record.space(bucket), record.shards(), fold, after, limit, false, PutOptions.DEFAULT_TIMEOUT);
    }

    private static boolean isLeftOut(Fold listing, String key, StoredVersion newest) {
        return newest.isMarker() || (OwnKeys.isLease(key, newest) && OwnKeys.hidesLeases(listing.prefix()));
    }

    private static boolean isMarker(RegisterValue listed) {
        return HistoryFormat.listed(listed).newest().isMarker();
    }

    /**
     * Finds the entries whose folders hold nothing but delete markers and leases. Owners hide markers, so only three kinds of entries can
     * be such: those of a bucket that may be from format level 1, pending writes in a local listing, which come with their values, and
     * those with the name of a lease. Usually one read shows that the key which stands for a folder is a file.
     */
    private CompletableFuture<Set<String>> emptyFolders(
            String bucket, BucketRecord record, Consistency consistency, Fold fold, ListResult found) {
        Set<String> deleted = ConcurrentHashMap.newKeySet();
        List<String> keys = found.entries().stream()
                .filter(entry -> ReservedKeys.hasLeaseName(entry.key())
                        || (record.keepsVersions()
                                && (record.mayHaveVisibleMarkers()
                                        || (!entry.value().absent() && isMarker(entry.value())))))
                .map(ListResult.Entry::key)
                .filter(key -> fold.of(key).isPresent())
                .toList();
        if (keys.isEmpty()) {
            return completedFuture(deleted);
        }
        Function<String, CompletableFuture<?>> check = key -> versions.read(
                        record.registerOf(bucket, key), consistency, PutOptions.DEFAULT_TIMEOUT)
                .thenCompose(value -> StoredVersion.newest(value)
                                .filter(newest -> !isLeftOut(fold, key, newest))
                                .isPresent()
                        ? completedFuture(true)
                        : hasFile(
                                bucket, record, consistency, fold, fold.of(key).orElseThrow(), ""))
                .thenApply(shown -> shown || deleted.add(key));
        return loop.forEach(Lists.partition(keys, FOLDERS_TOGETHER), some -> Futures.all(some, check))
                .thenApply(checked -> deleted);
    }

    private CompletableFuture<Boolean> hasFile(
            String bucket, BucketRecord record, Consistency consistency, Fold listing, String folder, String after) {
        return entries(bucket, record, consistency, new Fold(folder, ""), after, BATCH)
                .thenCompose(found -> {
                    boolean any = found.entries().stream()
                            .anyMatch(entry -> !isLeftOut(
                                    listing,
                                    entry.key(),
                                    HistoryFormat.listed(entry.value()).newest()));
                    return any || !found.more()
                            ? completedFuture(any)
                            : hasFile(
                                    bucket,
                                    record,
                                    consistency,
                                    listing,
                                    folder,
                                    found.next().orElseThrow());
                });
    }

    /** Lists what this node has: its own copies and its pending writes. */
    private static ListResult local(
            Store.Snapshot tables, String bucket, BucketRecord record, Fold fold, String after, int limit) {
        List<Integer> shards = IntStream.range(0, record.shards()).boxed().toList();
        List<RegisterKey> pending = tables.pendingKeys(RegisterRange.above(bucket, shards, fold, after, limit + 1));
        // A pending delete may be of the one key that stands for a folder. Then every key is looked at.
        Fold folded = pending.isEmpty() ? fold : new Fold(fold.prefix(), "");
        TreeMap<String, RegisterValue> values = new TreeMap<>(RegisterKey::compareKeys);
        tables.visibleRegisters(RegisterRange.above(bucket, shards, folded, after, limit + 1))
                .forEach(row -> values.put(row.key().key(), RegisterValue.decode(row.value())));
        pending.forEach(key -> values.put(key.key(), CurrentVersionReader.localValue(tables, key)));
        List<ListResult.Entry> entries = new ArrayList<>();
        String last = after;
        for (Map.Entry<String, RegisterValue> entry : Iterables.limit(values.entrySet(), limit)) {
            last = entry.getKey();
            if (folded.of(last).isPresent() || !entry.getValue().absent()) {
                entries.add(new ListResult.Entry(last, Ballot.ZERO, entry.getValue()));
            }
        }
        boolean more = values.size() > limit;
        // Deleted keys are left out of the page, but they count as progress.
        return entries.isEmpty() && more
                ? local(tables, bucket, record, fold, last, limit)
                : new ListResult(entries, more);
    }
}
