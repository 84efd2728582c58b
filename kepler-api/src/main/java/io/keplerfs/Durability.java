package io.keplerfs;

import io.keplerfs.text.Excerpt;
import io.keplerfs.text.Words;
import java.util.Locale;

/** Says on how many disks a write is when the call returns. A disk has a write after fsync. */
public enum Durability {
    /**
     * The default. The write is on a majority of the nodes that own it. Every later read with
     * {@link Consistency#QUORUM} sees it.
     */
    QUORUM,
    /** The write is on every node that owns it. */
    ALL,
    /**
     * The write is on the answering node alone, which delivers it to the owners later. Until then only reads through that node see it,
     * and it is lost if that node loses its disk. It needs no majority, except on a node that owns no data, waits to join, or is leaving.
     * Such a node writes as with {@link #QUORUM}.
     * A concurrent write can replace it, see {@link Bucket#conflicts()}. It cannot have a condition or a fencing token.
     */
    FAST;

    /** The name in URLs and commands, in lower case. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Reads {@link #word()}, in any letter case.
     *
     * @throws IllegalArgumentException for any other text. The message lists what is allowed
     */
    public static Durability parse(String word) {
        return Words.constant(Durability.class, word)
                .orElseThrow(() -> new IllegalArgumentException(
                        "durability '" + Excerpt.of(word) + "' is not one of quorum, all, fast"));
    }
}
