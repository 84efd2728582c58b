package io.keplerfs.backup.s3;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.follow.targets.FollowClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Keeps an object {@code a} and an object {@code a/b} from both having their plain names. MinIO takes both, and then leaves {@code a/b}
 * out of every listing, even after a delete of {@code a}. A restore would miss it. Thread-safe.
 */
final class FolderClashes {
    private static final int MAX_KNOWN_FOLDERS = 1000;

    /** Less than a lease lasts, because another node may hold it in between. */
    private static final long KNOWN_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final S3Sender sender;
    private final SiteListing listing;
    private final FollowClock clock;

    /** Names that no object has, and when that was seen. */
    private final Cache<String, Long> folders =
            CacheBuilder.newBuilder().maximumSize(MAX_KNOWN_FOLDERS).build();

    /** The keys that are being written, which the server does not show yet. */
    @GuardedBy("this")
    private final List<String> running = new ArrayList<>();

    FolderClashes(S3Sender sender, SiteListing listing, FollowClock clock) {
        this.sender = sender;
        this.listing = listing;
        this.clock = clock;
    }

    /**
     * Returns whether a new object may have this name. In any case the caller owes {@link #end} after its upload.
     *
     * @param isApart knows the uploads that have ended, and saves the requests if it says yes
     */
    boolean begin(String key, BooleanSupplier isApart) throws IOException {
        if (!reserve(key)) {
            return false;
        } else if (isApart.getAsBoolean()) {
            return true;
        }
        for (int slash = key.indexOf('/'); slash >= 0; slash = key.indexOf('/', slash + 1)) {
            if (!isFolder(key.substring(0, slash))) {
                return false;
            }
        }
        return !listing.hasAny(key + "/");
    }

    private synchronized boolean reserve(String key) {
        boolean isFree =
                running.stream().noneMatch(other -> other.startsWith(key + "/") || key.startsWith(other + "/"));
        running.add(key);
        return isFree;
    }

    synchronized void end(String key) {
        folders.invalidate(key);
        running.remove(key);
    }

    private boolean isFolder(String name) throws IOException {
        Long seenNanos = folders.getIfPresent(name);
        if (seenNanos == null || clock.nanoTime() - seenNanos > KNOWN_NANOS) {
            ObjectHead head = ObjectHead.of(sender, name, Optional.empty());
            if (head.exists() || ObjectHead.isMarker(head.headers())) {
                return false;
            }
            folders.put(name, clock.nanoTime());
        }
        return true;
    }
}
