package io.keplerfs.files.usage;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.FileInfo;
import io.keplerfs.ListOptions;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.format.OwnKeys;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.files.lookup.Lister;
import io.keplerfs.text.ReservedKeys;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Tells by how many files a write may exceed a quota, so that a full bucket does not break the rules of its file systems. This is for the
 * keys that count because they are no {@link OwnKeys}, as those of a wrapper that adds metadata. Thread-safe.
 *
 * <ul>
 *   <li>The marker of a directory that has keys must be written before its last file is deleted.
 *   <li>A living holder must keep its lock or reservation. In a versioned bucket, each renewal counts as a file until it is removed.
 *   <li>A new file must not be refused because of the reservations, which end as soon as their files are stored. A new reservation gets
 *       no spare room, so the other files stay within the quota.
 * </ul>
 */
record SpareFiles(Lister lister) {
    /** Markers and renewals are empty. This leaves room for them even if an operator has set the quota somewhat below the usage. */
    static final int FOR_EMPTY_FILES = 10_000;

    /** False for a write that certainly gets none. The begin of an upload does not tell its condition yet. */
    static boolean mayHelp(PutTarget put, boolean beginsUpload) {
        return !put.isFast()
                && !PartUploadName.isPart(put.register())
                && (beginsUpload
                        || put.condition().onlyIfAbsent()
                        || ReservedKeys.hasLeaseName(put.register().key()));
    }

    /** Never fails. If the listing does, the write gets none. */
    CompletableFuture<Integer> of(PutTarget put, long sizeBytes) {
        String key = put.register().key();
        if (ReservedKeys.isReserved(key)) {
            boolean isRenewal = ReservedKeys.hasLeaseName(key)
                    && lister.buckets().known(put.register().bucket()).keepsVersions()
                    && sizeBytes == 0
                    && put.condition().ifMatch().isPresent();
            return completedFuture(isRenewal ? FOR_EMPTY_FILES : 0);
        } else if (key.endsWith("/") && sizeBytes == 0) {
            return count(put, ListOptions.prefix(key).withPageSize(1), any -> true)
                    .thenApply(keys -> keys > 0 ? FOR_EMPTY_FILES : 0);
        }
        return count(
                put,
                ListOptions.prefix(ReservedKeys.RESERVATIONS),
                file -> file.sizeBytes() == 0 && !OwnKeys.isOwn(file));
    }

    private CompletableFuture<Integer> count(PutTarget put, ListOptions keys, Predicate<FileInfo> counts) {
        return lister.list(BucketNames.bucketOf(put.register().bucket()), keys)
                .handle((page, failure) -> page == null
                        ? 0
                        : (int) page.files().stream().filter(counts).count());
    }
}
