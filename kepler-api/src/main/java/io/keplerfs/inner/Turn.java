package io.keplerfs.inner;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;

/**
 * Gets a turn for a writer that reads a busy file, builds on that version, and repeats this until it wins. Not thread-safe.
 *
 * <p>Such a writer often loses before it sends its write, so no node learns of it. But the nodes hold back appends for a change of notes
 * that keeps losing. So the writer sets the notes that its version already has, which works through any bucket and changes nothing.
 */
public final class Turn {
    /** A single lost race is no sign of a busy file. */
    private static final int QUIET_LOSSES = 1;

    private final Bucket bucket;
    private int losses;

    public Turn(Bucket bucket) {
        this.bucket = bucket;
    }

    /** Tells that another writer has replaced this version first. */
    public void lost(FileInfo seen) {
        losses++;
        touch(seen);
    }

    /** Lets the other writers go on, and returns its argument. */
    public FileInfo won(FileInfo written) {
        touch(written);
        return written;
    }

    private void touch(FileInfo version) {
        if (losses > QUIET_LOSSES) {
            try {
                bucket.versions().replaceNotes(version, version.notes(), false);
            } catch (KeplerException expected) {
                // The refusal is what the node counts. Any other failure costs only time.
            }
        }
    }
}
