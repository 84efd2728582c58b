package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Lists;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.Conflict;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.encryption.CopyNotes;
import io.keplerfs.base.encryption.FileKey;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.base.rules.MirrorBookkeeping;
import io.keplerfs.files.RewrapCursor.Stage;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Visits the data keys of all open uploads, conflicts and versions, one page in each step. It leaves out those of SSE-C, and
 * those that a mirror has sent to this cluster, because they belong to its source. Thread-safe.
 *
 * @param cluster whose futures complete at once
 */
record DataKeyWalk(Loop loop, EmbeddedCluster cluster) {
    /** The versions that are visited at the same time. */
    private static final int AT_ONCE = 16;

    /** A sample gives up on a bucket after so many pages of versions without a data key. */
    private static final int MOST_SAMPLED_PAGES = 10;

    private static final Replacement IMPOSSIBLE = key -> completedFuture(false);

    @FunctionalInterface
    interface Visitor {
        /** @param what names the holder of the data key, for people */
        CompletableFuture<?> visit(WrappedKey wrapped, String what, Replacement replacement);

        /** Hears of a data key that the source of a mirror has wrapped. A restore refuses the copy if that note changes. */
        default void passOver(WrappedKey wrapped, String bucket) {}
    }

    /** Stores the same data key under another key. */
    @FunctionalInterface
    interface Replacement {
        /** Completes with false for an upload, a conflict, and a version that has changed meanwhile. */
        CompletableFuture<Boolean> store(FileKey key);
    }

    /** Completes with the cursor of the first step, empty without buckets. */
    CompletableFuture<Optional<RewrapCursor>> first(String keys) {
        return nextBucket(keys, ListOptions.prefix(""));
    }

    /** Takes all steps, until the condition holds after one. */
    CompletableFuture<Void> until(Visitor visitor, BooleanSupplier isDone) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        follow(first(""), visitor, isDone, ended);
        return ended;
    }

    /** As {@link #until}, but it visits only versions of the chosen buckets, and leaves a bucket after its first page with a data key. */
    CompletableFuture<Void> sample(Predicate<BucketInfo> chosen, Visitor visitor, BooleanSupplier isDone) {
        return sampleFrom(ListOptions.prefix(""), chosen, visitor, isDone);
    }

    private CompletableFuture<Void> sampleFrom(
            ListOptions from, Predicate<BucketInfo> chosen, Visitor visitor, BooleanSupplier isDone) {
        return cluster.bucketPageAsync(from)
                .thenCompose(page -> loop.forEach(
                                page.buckets().stream().filter(chosen).toList(),
                                bucket -> isDone.getAsBoolean()
                                        ? completedFuture(null)
                                        : sample(
                                                RewrapCursor.startOf("", bucket.name(), Stage.VERSIONS),
                                                visitor,
                                                MOST_SAMPLED_PAGES))
                        .thenCompose(visited -> page.next().isEmpty() || isDone.getAsBoolean()
                                ? completedFuture(null)
                                : sampleFrom(from.withAfter(page.next().get()), chosen, visitor, isDone)));
    }

    private CompletableFuture<Void> sample(RewrapCursor at, Visitor visitor, int pagesLeft) {
        AtomicBoolean hasKey = new AtomicBoolean();
        Visitor noting = (wrapped, what, replacement) -> {
            hasKey.set(true);
            return visitor.visit(wrapped, what, replacement);
        };
        return step(at, noting)
                .thenCompose(next -> hasKey.get()
                                || pagesLeft == 1
                                || next.filter(cursor -> cursor.bucket().equals(at.bucket()))
                                        .isEmpty()
                        ? completedFuture(null)
                        : sample(next.orElseThrow(), visitor, pagesLeft - 1));
    }

    private void follow(
            CompletableFuture<Optional<RewrapCursor>> step,
            Visitor visitor,
            BooleanSupplier isDone,
            CompletableFuture<Void> ended) {
        loop.when(step, (next, failure) -> {
            if (failure != null) {
                ended.completeExceptionally(failure);
            } else if (next == null || next.isEmpty() || isDone.getAsBoolean()) {
                ended.complete(null);
            } else {
                follow(step(next.get(), visitor), visitor, isDone, ended);
            }
        });
    }

    /** Completes with the cursor of the next step, empty after the last. */
    CompletableFuture<Optional<RewrapCursor>> step(RewrapCursor at, Visitor visitor) {
        // A target that takes over deletes the claim, and the copies become its own files.
        return cluster.bucket(at.bucket())
                .findAsync(MirrorBookkeeping.CLAIM)
                .thenCompose(claim -> page(
                        at,
                        new Visits(
                                visitor,
                                cluster.bucket(at.bucket()),
                                new ConcurrentHashMap<>(Map.of("", completedFuture(claim.isPresent()))))))
                .exceptionallyCompose(Futures.recover(NotFoundException.class, deleted -> afterBucket(at)));
    }

    private CompletableFuture<Optional<RewrapCursor>> page(RewrapCursor at, Visits visits) {
        Bucket bucket = cluster.bucket(at.bucket());
        return switch (at.stage()) {
            case UPLOADS ->
                bucket.partUploads()
                        .listPageAsync(at.page())
                        .thenCompose(page -> Futures.all(page.uploads(), visits::ofUpload)
                                .thenApply(visited -> Optional.of(at.then(page.next(), Stage.CONFLICTS))));
            case CONFLICTS ->
                bucket.conflicts()
                        .listPageAsync(at.page())
                        .thenCompose(page -> Futures.all(
                                        Lists.transform(page.conflicts(), Conflict::loser),
                                        loser -> visits.ofFile(loser, "the conflict of " + name(loser), IMPOSSIBLE))
                                .thenApply(visited -> Optional.of(at.then(page.next(), Stage.VERSIONS))));
            case VERSIONS -> versions(at, (EmbeddedVersions) bucket.versions(), visits);
        };
    }

    private CompletableFuture<Optional<RewrapCursor>> versions(
            RewrapCursor at, EmbeddedVersions versions, Visits visits) {
        Function<FileInfo, CompletableFuture<?>> visit = file -> visits.ofFile(
                file,
                "version " + file.version() + " of " + name(file),
                key -> versions.rewrap(file, key)
                        .thenApply(done -> true)
                        .exceptionallyCompose(Futures.fallback(PreconditionFailedException.class, false)));
        return versions.listPageAsync(at.page(), Optional.of(at.version()).filter(id -> !id.equals(VersionId.NONE)))
                .thenCompose(page -> {
                    List<FileInfo> encrypted = page.versions().stream()
                            .map(FileVersion::file)
                            .filter(FileInfo::isEncrypted)
                            .toList();
                    Optional<RewrapCursor> next = page.next()
                            .map(key -> new RewrapCursor(
                                    at.keys(),
                                    at.bucket(),
                                    at.stage(),
                                    page.nextVersion().orElse(VersionId.NONE),
                                    key));
                    return loop.forEach(Lists.partition(encrypted, AT_ONCE), some -> Futures.all(some, visit))
                            .thenCompose(visited -> next.isPresent() ? completedFuture(next) : afterBucket(at));
                });
    }

    /**
     * Hands the data keys of one bucket to a visitor.
     *
     * @param claims whether a folder has the claim of a mirror, as far as this page has asked
     */
    private record Visits(Visitor visitor, Bucket bucket, Map<String, CompletableFuture<Boolean>> claims) {
        CompletableFuture<?> ofUpload(PartUploadInfo upload) {
            String what = "the open upload of " + bucket.name() + "/" + upload.key();
            return CopyNotes.isAsSent(upload.contentType(), upload.metadata(), upload.notes())
                    ? isInClaimedFolder(upload.key(), 0)
                            .thenCompose(isCopy -> visit(upload.notes(), isCopy, what, IMPOSSIBLE))
                    : visit(upload.notes(), false, what, IMPOSSIBLE);
        }

        CompletableFuture<?> ofFile(FileInfo file, String what, Replacement replacement) {
            return CopyNotes.isAsSent(file.contentType(), file.metadata(), file.notes())
                    ? isInClaimedFolder(file.key(), 0)
                            .thenCompose(isCopy -> visit(file.notes(), isCopy, what, replacement))
                    : visit(file.notes(), false, what, replacement);
        }

        /** Tries the folder that ends at this index of the key, and then those below it. */
        private CompletableFuture<Boolean> isInClaimedFolder(String key, int end) {
            int next = key.indexOf('/', end) + 1;
            return claims.computeIfAbsent(
                            key.substring(0, end),
                            folder -> bucket.findAsync(folder + MirrorBookkeeping.CLAIM)
                                    .thenApply(Optional::isPresent))
                    .thenCompose(isClaimed -> isClaimed || next == 0 || next > MirrorBookkeeping.MAX_FOLDER_LENGTH
                            ? completedFuture(isClaimed)
                            : isInClaimedFolder(key, next));
        }

        private CompletableFuture<?> visit(Notes notes, boolean isCopy, String what, Replacement replacement) {
            Optional<WrappedKey> wrapped = WrappedKey.in(notes).filter(key -> !key.isOfCustomer());
            if (wrapped.isPresent() && !isCopy) {
                return visitor.visit(wrapped.get(), what, replacement);
            }
            wrapped.ifPresent(key -> visitor.passOver(key, bucket.name()));
            return completedFuture(null);
        }
    }

    private static String name(FileInfo file) {
        return file.bucket() + "/" + file.key();
    }

    private CompletableFuture<Optional<RewrapCursor>> afterBucket(RewrapCursor at) {
        return nextBucket(at.keys(), ListOptions.prefix("").withAfter(at.bucket()));
    }

    /** A page is empty if it has only the cluster's own bucket. */
    private CompletableFuture<Optional<RewrapCursor>> nextBucket(String keys, ListOptions from) {
        return cluster.bucketPageAsync(from.withPageSize(1))
                .thenCompose(page -> page.buckets().isEmpty() && page.next().isPresent()
                        ? nextBucket(keys, from.withAfter(page.next().get()))
                        : completedFuture(page.buckets().stream()
                                .findFirst()
                                .map(next -> RewrapCursor.startOf(keys, next.name(), Stage.UPLOADS))));
    }
}
