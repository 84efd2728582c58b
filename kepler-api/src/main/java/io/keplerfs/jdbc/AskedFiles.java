package io.keplerfs.jdbc;

import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Knows which files of the trash downloads still ask for. Those do not expire, because the query may lack their rows. Confined to one
 * thread.
 *
 * <p>The time of a file in the trash has <i>periods</i> of the length {@code keep}. A download stores the bare key, and the next sweep
 * replaces that by the number of the present period and the key. The file then stays until the following period ends.
 */
@NullMarked
final class AskedFiles {
    /** A stale link must not keep a deleted file for ever. With the default of {@code keep}, this is about a year. */
    private static final int MOST_PERIODS = 12;

    private final StoredKeys stored;
    private final KeysInUse requests;
    private final Duration keep;
    private final SweepTime now;
    private final List<String> stillValid = new ArrayList<>();

    /** Reads the requests. */
    AskedFiles(SweepSettings settings, Sweep.Claim claim, SweepTime now) throws KeplerException {
        this.stored = StoredKeys.askedFor(settings);
        this.requests = stored.load(claim);
        this.keep = settings.keep();
        this.now = now;
    }

    /** Returns whether a request keeps this file in the trash, and marks that request for {@link #storeMarked}. */
    boolean mark(FileInfo entry) {
        if (requests.isEmpty()) {
            return false;
        }
        int present = 0;
        while (now.isOlder(entry, keep.multipliedBy(present + 1L))) {
            if (++present == MOST_PERIODS) {
                return false;
            }
        }
        // A sweep whose clock is behind must not drop the request of a later period.
        for (int period = MOST_PERIODS - 1; period >= Math.max(0, present - 1); period--) {
            String request = period + "\0" + entry.key();
            if (requests.contains(request) || (period == present && requests.contains(entry.key()))) {
                stillValid.add(request);
                return true;
            }
        }
        return false;
    }

    /** Forgets all other requests that this object has read. */
    void storeMarked() throws KeplerException {
        stored.replaceWith(KeysInUse.of(stillValid));
    }
}
