package io.keplerfs.values;

import io.keplerfs.text.Excerpt;
import io.keplerfs.text.Words;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/** A background job that keeps data safe or small. Every node runs each of them for the data that it stores. */
public enum RepairJob {
    /** Copies chunks to nodes that lack them. */
    QUEUE,
    /** Compares the files that this node knows with those of the other owners, and fetches what is newer there. */
    ANTI_ENTROPY,
    /** Reads every chunk on this node's disk and verifies its hash. */
    SCRUB,
    /** Checks that the owners hold every chunk that a file needs. */
    AUDIT,
    /**
     * Compresses the chunks on this node's disk, if compression is turned on there. A pass that an operator starts takes young chunks
     * too, and may use a whole core.
     */
    COMPRESSION;

    /** The name in JSON, metrics and commands, such as {@code anti-entropy}. */
    public String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** @throws IllegalArgumentException if no job has this name. The message lists those that exist */
    public static RepairJob parse(String word) {
        return Words.constant(RepairJob.class, word)
                .orElseThrow(() -> new IllegalArgumentException(
                        "there is no repair job '" + Excerpt.of(word) + "'. Choose one of: "
                                + Arrays.stream(values()).map(RepairJob::word).collect(Collectors.joining(", "))));
    }
}
