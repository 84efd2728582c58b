package io.keplerfs.backup.index;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A call for the index has failed. That ends neither a mirror nor a restore. */
public final class IndexException extends IOException {
    private static final long serialVersionUID = 1;

    private final boolean isLoss;

    /** @param isLoss whether an object is missing, damaged or out of reach for good, so that a repetition is of no use */
    public IndexException(String message, boolean isLoss, @Nullable Throwable cause) {
        super(message, cause);
        this.isLoss = isLoss;
    }

    public static IndexException lost(String name, String how) {
        return new IndexException("the object " + IndexFormat.PREFIX + name + " " + how, true, null);
    }

    public boolean isLoss() {
        return isLoss;
    }
}
