package io.keplerfs.nio.content;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The size of the stored file, as a writing channel knows it. Programs ask for the size before each record, so a channel that seems to
 * be the only writer mostly answers from memory. Not thread-safe.
 */
public final class StoredSize {
    /** After so many lookups that have found no change, the channel seems to be the only writer. */
    private static final int LOOKUPS_UNTIL_ALONE = 8;

    /** A log that rolls over by its size must still notice a second writer. */
    private static final Duration LONGEST_MEMORY = Duration.ofSeconds(1);

    private final LongSupplier nanoTime;
    private long bytes;
    private long seenNanos;
    private int lookupsLeft = LOOKUPS_UNTIL_ALONE;
    private Answer lastAnswer = Answer.CHECKED;

    private enum Answer {
        CHECKED,
        FROM_MEMORY,
        /** It came from memory, and the file has turned out to have another size. */
        OUTDATED
    }

    public StoredSize(long bytes, LongSupplier nanoTime) {
        this.bytes = bytes;
        this.nanoTime = nanoTime;
    }

    /**
     * Returns the size for a caller of the channel. A channel without unstored bytes always looks the file up, because writers that take
     * turns store at the end of each. So {@code truncate(0)} never stems from an outdated size either.
     */
    public long answer(boolean hasUnstoredBytes, LongSupplier lookup) {
        if (lookupsLeft == 0 && hasUnstoredBytes && nanoTime.getAsLong() - seenNanos < LONGEST_MEMORY.toNanos()) {
            lastAnswer = Answer.FROM_MEMORY;
        } else {
            lookupsLeft = Math.max(0, lookupsLeft - 1);
            found(lookup.getAsLong());
            lastAnswer = Answer.CHECKED;
        }
        return bytes;
    }

    /** Tells the size that a lookup or an append has found. */
    public void found(long foundBytes) {
        if (lastAnswer == Answer.FROM_MEMORY) {
            lastAnswer = foundBytes == bytes ? Answer.CHECKED : Answer.OUTDATED;
        }
        if (foundBytes != bytes) {
            lookupsLeft = LOOKUPS_UNTIL_ALONE;
        }
        bytes = foundBytes;
        seenNanos = nanoTime.getAsLong();
    }

    /** Tells the size that the channel itself has given the file. */
    public void stored(long newBytes) {
        bytes = newBytes;
        lookupsLeft = Math.max(1, lookupsLeft);
    }

    public long bytes() {
        return bytes;
    }

    /** Whether the last answer may have missed the bytes of another writer. */
    public boolean wasOutdated() {
        return lastAnswer == Answer.OUTDATED;
    }
}
