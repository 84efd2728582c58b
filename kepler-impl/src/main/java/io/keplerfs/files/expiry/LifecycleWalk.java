package io.keplerfs.files.expiry;

import com.google.common.collect.Lists;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.DeleteOptions;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PartUploadPage;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.VersionPage;
import io.keplerfs.Waiting;
import io.keplerfs.base.expiry.ExpiredVersions;
import io.keplerfs.base.expiry.Lifecycle;
import io.keplerfs.base.expiry.LifecycleRule;
import io.keplerfs.base.expiry.LifecycleTime;
import io.keplerfs.base.expiry.TimedVersions;
import io.keplerfs.inner.Trait;
import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the lifecycle rules of one bucket once. It blocks its thread, and holds two pages of a listing.
 *
 * <p>Every removal is conditional on the newest version that the walk has seen of its key, and on the notes that it has judged. So a
 * walk that is late, or that runs beside another one, removes nothing that a client has written, restored or tagged anew meanwhile.
 */
final class LifecycleWalk {
    private static final Logger log = LoggerFactory.getLogger(LifecycleWalk.class);

    /** How often new versions of a key may overtake the removal of an old one. The next round tries again. */
    private static final int MAX_ATTEMPTS = 3;

    /** Enough to share the syncs of the disks, and few enough to leave them to the clients. */
    private static final int AT_A_TIME = 32;

    private final KeplerCluster cluster;
    private final WriteTimes times;
    private final BucketInfo info;
    private final Bucket bucket;
    private final String rulesNote;
    private final Lifecycle lifecycle;
    private final LifecycleTime now;

    private long removed;
    private long failed;
    private @Nullable KeplerException lastFailure;

    /** @param rulesNote the walk stops when this note of the bucket changes */
    LifecycleWalk(
            KeplerCluster cluster,
            WriteTimes times,
            BucketInfo info,
            String rulesNote,
            Lifecycle lifecycle,
            LifecycleTime now) {
        this.cluster = cluster;
        this.times = times;
        this.info = info;
        this.bucket = cluster.bucket(info.name());
        this.rulesNote = rulesNote;
        this.lifecycle = lifecycle;
        this.now = now;
    }

    void run(int pageSize) throws KeplerException {
        for (String prefix : lifecycle.prefixes(LifecycleRule::removesVersions)) {
            walkVersions(ListOptions.prefix(prefix).withPageSize(pageSize));
        }
        for (String prefix : lifecycle.prefixes(rule -> rule.uploadAge().isPresent())) {
            walkUploads(ListOptions.prefix(prefix).withPageSize(pageSize));
        }
        if (removed > 0) {
            log.info("the rules of bucket {} have expired {} versions and uploads", info.name(), removed);
        }
        if (failed > 0) {
            log.warn(
                    "{} expired versions and uploads of bucket {} stay until the next round",
                    failed,
                    info.name(),
                    lastFailure);
        }
    }

    private void walkVersions(ListOptions options) throws KeplerException {
        ExpiredVersions expired = new ExpiredVersions(lifecycle, now);
        Optional<TimedVersions> page = Optional.of(list(options, Optional.empty()));
        while (page.isPresent() && rulesStillHold()) {
            // The next page comes first, because it begins at a version that this page may remove.
            Optional<TimedVersions> next = pageAfter(page.get().page(), options);
            for (List<ExpiredVersions.Expired> batch : Lists.partition(expired.in(page.get()), AT_A_TIME)) {
                remove(batch, 1);
            }
            page = next;
        }
    }

    private TimedVersions list(ListOptions options, Optional<VersionId> afterVersion) throws KeplerException {
        return Waiting.forResult(times.versions(info.name(), options, afterVersion));
    }

    private Optional<TimedVersions> pageAfter(VersionPage page, ListOptions options) throws KeplerException {
        return page.next().isEmpty()
                ? Optional.empty()
                : Optional.of(list(options.withAfter(page.next().get()), page.nextVersion()));
    }

    private void walkUploads(ListOptions first) throws KeplerException {
        Optional<ListOptions> options = Optional.of(first);
        while (options.isPresent() && rulesStillHold()) {
            PartUploadPage page = bucket.partUploads().listPage(options.get());
            List<PartUploadInfo> old = new ArrayList<>();
            for (PartUploadInfo upload : page.uploads()) {
                if (lifecycle.hasUploadExpired(upload, now.wall()) && isOldInTheCluster(upload)) {
                    old.add(upload);
                }
            }
            Lists.partition(old, AT_A_TIME).forEach(this::abort);
            options = page.next().map(first::withAfter);
        }
    }

    private boolean isOldInTheCluster(PartUploadInfo upload) throws KeplerException {
        return Waiting.forResult(times.begun(info.name(), upload))
                .filter(begun -> lifecycle.hasUploadExpired(upload, now.since(upload.begunAt(), begun.clusterMillis())))
                .isPresent();
    }

    /** An operator who deletes a wrong rule expects the removals to stop. */
    private boolean rulesStillHold() throws KeplerException {
        BucketInfo present = cluster.bucketInfo(info.name());
        return present.createdAt().equals(info.createdAt())
                && Objects.equals(
                        present.settings().notes().get(rulesNote),
                        info.settings().notes().get(rulesNote));
    }

    /** Follows new writes, because the keys that are written all the time have the most old versions. */
    private void remove(List<ExpiredVersions.Expired> batch, int attempt) throws KeplerException {
        List<DeleteResult> results =
                bucket.deleteBatch(batch.stream().map(LifecycleWalk::deletionOf).toList());
        List<ExpiredVersions.Expired> again = new ArrayList<>();
        for (int at = 0; at < batch.size(); at++) {
            ExpiredVersions.Expired expired = batch.get(at);
            KeplerException failure = results.get(at).failure().orElse(null);
            if (failure == null) {
                removed += results.get(at).deleted() ? 1 : 0;
            } else if (failure instanceof PreconditionFailedException
                    && !expired.version().newest()
                    && attempt < MAX_ATTEMPTS) {
                behindNewWrite(expired).ifPresent(again::add);
            } else {
                note(failure);
            }
        }
        if (!again.isEmpty()) {
            remove(again, attempt + 1);
        }
    }

    private static Deletion deletionOf(ExpiredVersions.Expired expired) {
        FileVersion version = expired.version();
        FileInfo file = version.file();
        Deletion deletion = version.newest() && !version.marker()
                ? Deletion.of(file.key())
                : Deletion.ofVersion(file.key(), file.version());
        DeleteOptions ifNoNewer =
                DeleteOptions.defaults().withIfMatch(expired.newest().etag());
        return deletion.withOptions(
                version.marker() ? ifNoNewer : ifNoNewer.withRequired(Trait.SameNotes.of(file.notes())));
    }

    /** Empty if a client has removed the newest version, which may have brought an older one back. */
    private Optional<ExpiredVersions.Expired> behindNewWrite(ExpiredVersions.Expired expired) {
        FileInfo old = expired.version().file();
        try {
            Optional<FileVersion> present = bucket.versions().find(old.key(), Optional.empty());
            // While the formerly newest version exists, the old one cannot have been current. So this read comes
            // second.
            boolean wasAlwaysOld = bucket.versions()
                    .find(old.key(), Optional.of(expired.newest().version()))
                    .isPresent();
            return present.filter(any -> wasAlwaysOld)
                    .map(newest -> new ExpiredVersions.Expired(expired.version(), newest.file()));
        } catch (KeplerException failure) {
            note(failure);
            return Optional.empty();
        }
    }

    private void abort(List<PartUploadInfo> uploads) {
        List<CompletableFuture<Void>> aborts = uploads.stream()
                .map(upload -> Waiting.withoutCallbackExecutor(
                                bucket.partUploads().get(upload.key(), upload.id()))
                        .abortAsync())
                .toList();
        for (CompletableFuture<Void> abort : aborts) {
            try {
                Waiting.forResult(abort);
                removed++;
            } catch (KeplerException failure) {
                note(failure);
            }
        }
    }

    private void note(KeplerException failure) {
        if (failure instanceof PreconditionFailedException
                || failure instanceof NotFoundException
                || failure instanceof ForbiddenException) {
            log.debug("a client has changed or held what had expired: {}", failure.getMessage());
        } else {
            failed++;
            lastFailure = failure;
        }
    }
}
