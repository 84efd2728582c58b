package io.keplerfs.nio;

import io.keplerfs.inner.MoveClaim;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Remembers which directories a file system has listed last. Thread-safe.
 *
 * <p>A restarted worker lists its own directory, and then its inbox. If the second listing completed the move of the crashed worker, the
 * job would appear in neither. So a file system that only reads does not complete a move into a directory that it has listed.
 */
final class ListedDirectories {
    /** A worker returns to its inbox long before it has listed so many others. */
    private static final int MOST = 1024;

    /** Their prefixes, the oldest first. */
    private final Set<String> prefixes = new LinkedHashSet<>();

    synchronized void add(BucketPath directory) {
        prefixes.remove(directory.prefix());
        prefixes.add(directory.prefix());
        if (prefixes.size() > MOST) {
            prefixes.remove(prefixes.iterator().next());
        }
    }

    synchronized void remove(BucketPath directory) {
        prefixes.remove(directory.prefix());
    }

    /** Whether the move would add an entry to a listed directory. Within one directory, the listing itself shows the result. */
    synchronized boolean wouldMiss(MoveClaim claim) {
        String target = directoryOf(claim.targetKey());
        return claim.createsTarget() && !target.equals(directoryOf(claim.sourceKey())) && prefixes.contains(target);
    }

    private static String directoryOf(String key) {
        return key.substring(0, key.lastIndexOf('/') + 1);
    }
}
