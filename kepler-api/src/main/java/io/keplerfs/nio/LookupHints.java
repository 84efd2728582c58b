package io.keplerfs.nio;

import io.keplerfs.FileInfo;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Remembers what recent lookups of a file system have found, to choose the reads of the next ones. No result rests on a hint, so a wrong
 * one costs only time. Thread-safe.
 */
final class LookupHints {
    /** A key has up to a kilobyte. */
    private static final int MOST_DIRECTORIES = 256;

    private static final int HITS_UNTIL_EXPECTED = 4;

    /** A call that writes a name, whether that exists or not. */
    enum Write {
        OPEN,
        MOVE
    }

    /** By the prefix of a directory, a key that has begun with it. That is the marker, if the directory had one. */
    private final Map<String, String> witnesses = new LinkedHashMap<>(16, 0.75f, true);

    /** The calls that have found a file the last time. */
    private final Set<Write> replacing = EnumSet.noneOf(Write.class);

    private boolean hasDeleteMissed;

    /** How many more calls of {@code deleteIfExists} in a row must find their file until the next one expects a file too. */
    private int hitsLeft = HITS_UNTIL_EXPECTED;

    /** The key that is most likely to prove that a directory exists. */
    synchronized String witnessOf(BucketPath directory) {
        return witnesses.getOrDefault(directory.prefix(), directory.prefix());
    }

    synchronized boolean wasDirectory(BucketPath path) {
        return witnesses.containsKey(path.prefix());
    }

    synchronized boolean hadMarker(BucketPath directory) {
        return directory.prefix().equals(witnesses.get(directory.prefix()));
    }

    /** @param first the first keys that begin with its prefix */
    synchronized void sawKeys(BucketPath directory, List<FileInfo> first) {
        String prefix = directory.prefix();
        if (first.isEmpty()) {
            witnesses.remove(prefix);
        } else {
            // Programs tend to delete keys in their order.
            witnesses.put(
                    prefix,
                    first.get(first.get(0).key().equals(prefix) ? 0 : first.size() - 1)
                            .key());
        }
        if (witnesses.size() > MOST_DIRECTORIES) {
            witnesses.remove(witnesses.keySet().iterator().next());
        }
    }

    /** Whether a delete is likely to find nothing. Some programs catch the exception of {@code Files.delete} instead of asking first. */
    synchronized boolean expectsMissingFile(boolean ifExists) {
        return ifExists ? hitsLeft > 0 : hasDeleteMissed;
    }

    synchronized void sawDelete(boolean ifExists, boolean existed) {
        if (ifExists) {
            hitsLeft = existed ? Math.max(0, hitsLeft - 1) : HITS_UNTIL_EXPECTED;
        } else {
            hasDeleteMissed = !existed;
        }
    }

    /** A program tends to write either new names or existing ones. Only a new name needs a listing. */
    synchronized boolean expectsNewName(Write call) {
        return !replacing.contains(call);
    }

    synchronized void sawName(Write call, boolean hasFile) {
        if (hasFile) {
            replacing.add(call);
        } else {
            replacing.remove(call);
        }
    }
}
