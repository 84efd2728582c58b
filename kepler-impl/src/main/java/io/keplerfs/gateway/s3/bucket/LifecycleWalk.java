package io.keplerfs.gateway.s3.bucket;

import com.google.common.util.concurrent.UncheckedExecutionException;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartUploadPage;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.VersionPage;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the lifecycle rules of one bucket once. It blocks its thread, and holds two pages of a listing.
 *
 * <p>Every removal is conditional on the newest version that the walk has seen of its key. So a walk that is late, or that runs
 * beside another one, removes nothing that a client has written or restored meanwhile.
 */
final class LifecycleWalk {
    private static final Logger log = LoggerFactory.getLogger(LifecycleWalk.class);

    /** How often new versions of a key may overtake the removal of an old one. The next round tries again. */
    private static final int MAX_ATTEMPTS = 3;

    private final KeplerCluster cluster;
    private final BucketInfo info;
    private final Bucket bucket;
    private final Lifecycle lifecycle;
    private final LifecycleTime now;
    private final ExecutorService removers;

    private final AtomicLong removed = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private volatile @Nullable KeplerException lastFailure;

    /** @param removers its threads limit how many keys are changed at a time */
    LifecycleWalk(
            KeplerCluster cluster, BucketInfo info, Lifecycle lifecycle, LifecycleTime now, ExecutorService removers) {
        this.cluster = cluster;
        this.info = info;
        this.bucket = cluster.bucket(info.name());
        this.lifecycle = lifecycle;
        this.now = now;
        this.removers = removers;
    }

    void run(int pageSize) throws KeplerException, InterruptedException {
        for (String prefix : lifecycle.prefixes(LifecycleRule::removesVersions)) {
            walkVersions(ListOptions.prefix(prefix).withPageSize(pageSize));
        }
        for (String prefix : lifecycle.prefixes(rule -> rule.uploadDays().isPresent())) {
            walkUploads(ListOptions.prefix(prefix).withPageSize(pageSize));
        }
        if (removed.get() > 0) {
            log.info("the lifecycle rules of bucket {} have expired {} versions and uploads", info.name(), removed);
        }
        if (failed.get() > 0) {
            log.warn(
                    "{} expired keys and uploads of bucket {} stay until the next round",
                    failed,
                    info.name(),
                    lastFailure);
        }
    }

    private void walkVersions(ListOptions options) throws KeplerException, InterruptedException {
        ExpiredVersions expired = new ExpiredVersions(lifecycle, now);
        Optional<VersionPage> page = Optional.of(bucket.versions().listPage(options, Optional.empty()));
        while (page.isPresent() && rulesStillHold()) {
            // The next page comes first, because it begins at a version that this page may remove.
            Optional<VersionPage> next = pageAfter(page.get(), options);
            Map<String, List<ExpiredVersions.Expired>> byKey = expired.in(page.get()).stream()
                    .collect(Collectors.groupingBy(one -> one.newest().key()));
            inParallel(byKey.values(), this::expire);
            page = next;
        }
    }

    private Optional<VersionPage> pageAfter(VersionPage page, ListOptions options) throws KeplerException {
        return page.next().isEmpty()
                ? Optional.empty()
                : Optional.of(
                        bucket.versions().listPage(options.withAfter(page.next().get()), page.nextVersion()));
    }

    private void walkUploads(ListOptions first) throws KeplerException, InterruptedException {
        Optional<ListOptions> options = Optional.of(first);
        while (options.isPresent() && rulesStillHold()) {
            PartUploadPage page = bucket.partUploads().listPage(options.get());
            inParallel(
                    page.uploads().stream()
                            .filter(upload -> lifecycle.hasUploadExpired(upload, now.wall()))
                            .toList(),
                    upload -> {
                        bucket.partUploads().get(upload.key(), upload.id()).abort();
                        removed.incrementAndGet();
                    });
            options = page.next().map(first::withAfter);
        }
    }

    /** An operator who deletes a wrong rule expects the removals to stop. */
    private boolean rulesStillHold() throws KeplerException {
        BucketInfo present = cluster.bucketInfo(info.name());
        return present.createdAt().equals(info.createdAt())
                && BucketLifecycle.of(present).equals(BucketLifecycle.of(info));
    }

    /** The versions of one key go one after the other, because they share a register. */
    private void expire(List<ExpiredVersions.Expired> ofOneKey) throws KeplerException {
        FileInfo newest = ofOneKey.get(0).newest();
        for (ExpiredVersions.Expired expired : ofOneKey) {
            FileVersion version = expired.version();
            FileInfo file = version.file();
            if (!version.newest()) {
                newest = removeNoncurrent(file, newest);
            } else if (version.marker()) {
                remove(file, file);
            } else if (bucket.delete(file.key(), DeleteOptions.defaults().withIfMatch(file.etag()))) {
                removed.incrementAndGet();
            }
        }
    }

    /** Follows new writes, because the keys that are written all the time have the most old versions. Returns the newest. */
    private FileInfo removeNoncurrent(FileInfo version, FileInfo seenNewest) throws KeplerException {
        FileInfo newest = seenNewest;
        for (int attempt = 1; ; attempt++) {
            try {
                remove(version, newest);
                return newest;
            } catch (ForbiddenException held) {
                return newest;
            } catch (PreconditionFailedException overtaken) {
                Optional<FileInfo> present =
                        bucket.versions().find(version.key(), Optional.empty()).map(FileVersion::file);
                if (attempt == MAX_ATTEMPTS || present.isEmpty() || !isNewWrite(present.get(), newest, version)) {
                    throw overtaken;
                }
                newest = present.get();
            }
        }
    }

    /** False if a client has removed newer versions to bring an older one back. */
    private static boolean isNewWrite(FileInfo present, FileInfo seen, FileInfo expired) {
        return !present.version().equals(expired.version())
                && !present.modifiedAt().isBefore(seen.modifiedAt());
    }

    private void remove(FileInfo version, FileInfo newest) throws KeplerException {
        DeleteOptions unchanged = DeleteOptions.defaults().withIfMatch(newest.etag());
        if (bucket.versions()
                .delete(version.key(), version.version(), unchanged)
                .isPresent()) {
            removed.incrementAndGet();
        }
    }

    private interface Removal<T> {
        void run(T subject) throws KeplerException;
    }

    private <T> void inParallel(Collection<T> subjects, Removal<T> removal) throws InterruptedException {
        List<Future<?>> tasks = subjects.stream()
                .<Future<?>>map(subject -> removers.submit(() -> attempt(subject, removal)))
                .toList();
        for (Future<?> task : tasks) {
            try {
                task.get();
            } catch (ExecutionException bug) {
                throw new UncheckedExecutionException(bug.getCause());
            }
        }
    }

    private <T> void attempt(T subject, Removal<T> removal) {
        try {
            removal.run(subject);
        } catch (PreconditionFailedException | NotFoundException changed) {
            log.debug("a client was faster than the lifecycle rules: {}", changed.getMessage());
        } catch (KeplerException failure) {
            failed.incrementAndGet();
            lastFailure = failure;
        }
    }
}
