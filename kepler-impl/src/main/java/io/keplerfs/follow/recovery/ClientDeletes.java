package io.keplerfs.follow.recovery;

import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tells a file that a client has deleted from one that an interrupted restore has not reached. It reads the change feed of the bucket
 * once, when it is first asked. Thread-safe.
 */
@NullMarked
public final class ClientDeletes {
    /** The feed has each delete for seven days. The rest is a margin for clocks that differ. */
    private static final Duration REMEMBERED = Duration.ofDays(5);

    /** Limits the memory. */
    private static final int MOST_KEYS = 10_000;

    /** What is known of a key that the bucket lacks. */
    public enum Answer {
        DELETED,
        NEVER_DELETED,
        UNKNOWN
    }

    private record Found(Set<String> keys, boolean areAll) {}

    private final Bucket bucket;
    private final boolean isYoung;
    private @Nullable Found found;

    public ClientDeletes(Bucket bucket, Instant createdAt, Instant now) {
        this.bucket = bucket;
        this.isYoung = createdAt.plus(REMEMBERED).isAfter(now);
    }

    public synchronized Answer of(String key) throws UnavailableException {
        if (found == null) {
            found = isYoung ? read() : new Found(Set.of(), false);
        }
        if (found.keys().contains(key)) {
            return Answer.DELETED;
        }
        return found.areAll() ? Answer.NEVER_DELETED : Answer.UNKNOWN;
    }

    private Found read() throws UnavailableException {
        Set<String> keys = new HashSet<>();
        Optional<String> cursor = Optional.empty();
        try {
            while (keys.size() < MOST_KEYS) {
                ChangePage page = bucket.changePage(cursor);
                page.changes().stream().filter(Change::deleted).map(Change::key).forEach(keys::add);
                if (!page.more()) {
                    return new Found(keys, page.caughtUpAt().isPresent());
                }
                cursor = Optional.of(page.cursor());
            }
        } catch (UnavailableException outage) {
            throw outage;
        } catch (KeplerException refused) {
            // An access key may restore files without the right to list them.
        }
        return new Found(keys, false);
    }
}
