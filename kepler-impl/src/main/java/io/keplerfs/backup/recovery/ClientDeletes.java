package io.keplerfs.backup.recovery;

import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.follow.targets.FollowClock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Tells a file that a client has deleted from one that an interrupted restore has not reached. It reads the change feed of the bucket
 * when it is asked, and goes on from there later, because clients also delete while a restore runs. Thread-safe.
 */
@NullMarked
public final class ClientDeletes {
    /** The feed has each delete for seven days. The rest is a margin for clocks that differ. */
    private static final Duration REMEMBERED = Duration.ofDays(5);

    /** A request for each file would slow a resumed restore down. */
    private static final Duration READ_EVERY = Duration.ofSeconds(1);

    /** Limits the memory. */
    private static final int MOST_KEYS = 10_000;

    /** What is known of a key that the bucket lacks. */
    public enum Answer {
        DELETED,
        NEVER_DELETED,
        UNKNOWN
    }

    private final Bucket bucket;
    private final FollowClock clock;
    private final Set<String> keys = new HashSet<>();
    private Optional<String> cursor = Optional.empty();
    private boolean isReadable;
    private boolean hasAllKeys;
    private long readAtNanos;

    public ClientDeletes(Bucket bucket, Instant createdAt, FollowClock clock) {
        this.bucket = bucket;
        this.clock = clock;
        this.isReadable = createdAt.plus(REMEMBERED).isAfter(clock.wall());
        this.readAtNanos = clock.nanoTime();
    }

    public synchronized Answer of(String key) throws UnavailableException {
        if (isReadable && clock.isDue(readAtNanos)) {
            hasAllKeys = catchUp();
            readAtNanos = clock.after(READ_EVERY);
        }
        if (keys.contains(key)) {
            return Answer.DELETED;
        }
        return hasAllKeys ? Answer.NEVER_DELETED : Answer.UNKNOWN;
    }

    /** Returns whether it has seen every delete. */
    private boolean catchUp() throws UnavailableException {
        try {
            while (keys.size() < MOST_KEYS) {
                ChangePage page = bucket.changePage(cursor);
                page.changes().stream().filter(Change::deleted).map(Change::key).forEach(keys::add);
                cursor = Optional.of(page.cursor());
                if (!page.more()) {
                    return page.caughtUpAt().isPresent();
                }
            }
        } catch (UnavailableException outage) {
            throw outage;
        } catch (KeplerException refused) {
            // An access key may restore files without the right to list them.
        }
        isReadable = false;
        return false;
    }
}
