package io.keplerfs;

import io.keplerfs.text.Excerpt;
import io.keplerfs.text.Words;
import java.util.Locale;

/** Says which version of a file a read may return. */
public enum Consistency {
    /**
     * The default. Returns the latest acknowledged version, or a newer one, through any node. Reads of one file are
     * linearizable, as long as its writes use {@link Durability#QUORUM} or {@link Durability#ALL}.
     */
    QUORUM,
    /**
     * Returns the version that the answering node knows, which can be old. A node that does not own the file may not
     * know it, and gets chunks that it lacks from other nodes. It also needs them if it has never seen the bucket. The content of a version that was replaced long ago is
     * gone, and reading it fails with {@link UnavailableException}.
     */
    LOCAL;

    /** The name in URLs and commands, in lower case. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Reads {@link #word()}, in any letter case.
     *
     * @throws IllegalArgumentException for any other text. The message lists what is allowed
     */
    public static Consistency parse(String word) {
        return Words.constant(Consistency.class, word)
                .orElseThrow(() -> new IllegalArgumentException(
                        "consistency '" + Excerpt.of(word) + "' is not one of quorum, local"));
    }
}
