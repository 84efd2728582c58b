package io.keplerfs.files.usage;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.FileVersion;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.BucketUsage;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.OwnKeys;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.Lister;
import io.keplerfs.files.lookup.VersionLister;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Adds up the parts and the versions of a bucket. Thread-safe. */
record UsageListing(Lister lister, String bucket, BucketRecord record) {
    /**
     * Parts come first. An upload that completes meanwhile then counts twice, which is safer for a quota than not at all.
     *
     * @param afterPage runs after each page
     */
    CompletableFuture<BucketUsage.Count> run(Runnable afterPage) {
        Instant begun = Instant.ofEpochMilli(lister.loop().wallMillis());
        ListOptions all = ListOptions.prefix("").withPageSize(ListOptions.MAX_PAGE_SIZE);
        return partBytes("", 0, afterPage)
                .thenApply(bytes -> new BucketUsage.Count(bytes, 0, 0, 0, bytes, begun))
                .thenCompose(parts -> addVersions(all, Optional.empty(), parts, 0, afterPage));
    }

    private CompletableFuture<Long> partBytes(String after, long before, Runnable afterPage) {
        String parts = PartUploadName.PARTS + record.space(bucket);
        return lister.inTurn(
                        () -> lister.reader().listRecords(parts, "", after, Lister.BATCH, PutOptions.DEFAULT_TIMEOUT))
                .thenCompose(page -> {
                    afterPage.run();
                    long bytes = before
                            + page.entries().stream()
                                    .flatMap(part -> StoredVersion.current(part.value()).stream())
                                    .mapToLong(part -> KeptRanges.countedBytes(
                                            part.manifest(),
                                            lister.loop().time().millis()))
                                    .sum();
                    return page.next()
                            .map(next -> partBytes(next, bytes, afterPage))
                            .orElseGet(() -> completedFuture(bytes));
                });
    }

    private CompletableFuture<BucketUsage.Count> addVersions(
            ListOptions options,
            Optional<VersionId> afterVersion,
            BucketUsage.Count before,
            long ownBefore,
            Runnable afterPage) {
        return lister.inTurn(() -> new VersionLister(
                                lister.loop(),
                                lister.reader(),
                                lister.versions(),
                                bucket,
                                record,
                                options,
                                (key, version) -> false)
                        .run(afterVersion))
                .thenCompose(page -> {
                    afterPage.run();
                    List<FileVersion> ofUsers = page.versions().stream()
                            .filter(version -> !OwnKeys.isOwn(version.file()))
                            .toList();
                    long own = ownBefore + page.versions().size() - ofUsers.size();
                    BucketUsage.Count sum = add(before, ofUsers);
                    Optional<VersionId> nextVersion = page.nextVersion();
                    return page.next()
                            .map(next -> addVersions(options.withAfter(next), nextVersion, sum, own, afterPage))
                            .orElseGet(() -> completedFuture(withOwnKeys(sum, own)));
                });
    }

    /** Anybody can imitate the keys of a file system, so only a limited number is free. Each file may have a directory of its own. */
    static BucketUsage.Count withOwnKeys(BucketUsage.Count ofUsers, long ownKeys) {
        long free = SpareFiles.FOR_EMPTY_FILES + ofUsers.files();
        return new BucketUsage.Count(
                ofUsers.bytes(),
                ofUsers.files() + Math.max(0, ownKeys - free),
                ofUsers.olderBytes(),
                ofUsers.olderVersions(),
                ofUsers.partBytes(),
                ofUsers.countedAt());
    }

    private static BucketUsage.Count add(BucketUsage.Count before, List<FileVersion> versions) {
        LongSummaryStatistics all = sizes(versions.stream());
        LongSummaryStatistics older = sizes(versions.stream().filter(version -> !version.newest()));
        return new BucketUsage.Count(
                before.bytes() + all.getSum(),
                before.files() + all.getCount(),
                before.olderBytes() + older.getSum(),
                before.olderVersions() + older.getCount(),
                before.partBytes(),
                before.countedAt());
    }

    private static LongSummaryStatistics sizes(Stream<FileVersion> versions) {
        return versions.filter(version -> !version.marker())
                .mapToLong(version -> version.file().sizeBytes())
                .summaryStatistics();
    }
}
