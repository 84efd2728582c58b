package io.keplerfs.base.expiry;

import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.VersionPage;
import io.keplerfs.base.async.Times;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds what has expired in a listing of versions, page by page. Its memory does not grow with the listing. For one thread. */
public final class ExpiredVersions {
    private final Lifecycle lifecycle;
    private final LifecycleTime now;

    /** The newest version of the key that the listing is at. */
    private @Nullable FileVersion newest;

    /** The version before this one in the listing, which has replaced it. */
    private @Nullable FileInfo successor;

    /** The present for {@link #newest} and for {@link #successor}, which may be of an earlier page. */
    private Instant nowOfNewest = Instant.MIN;

    private Instant nowOfSuccessor = Instant.MIN;
    private long noncurrent;

    /**
     * A version that has to go.
     *
     * @param newest the newest version of its key when it was listed
     */
    public record Expired(FileVersion version, FileInfo newest) {}

    public ExpiredVersions(Lifecycle lifecycle, LifecycleTime now) {
        this.lifecycle = lifecycle;
        this.now = now;
    }

    /** Judges the next page. The newest version of a key comes after the others, because only then is it known to be alone. */
    public List<Expired> in(TimedVersions timed) {
        VersionPage page = timed.page();
        List<Expired> expired = new ArrayList<>();
        for (FileVersion version : page.versions()) {
            Long written = timed.writtenMillis().get(version.file());
            Instant present =
                    written == null ? now.wall() : now.since(version.file().modifiedAt(), written);
            if (version.newest()) {
                endKey().ifPresent(expired::add);
                newest = version;
                nowOfNewest = present;
                noncurrent = 0;
            } else {
                judgeNoncurrent(version, Optional.ofNullable(written)).ifPresent(expired::add);
            }
            successor = version.file();
            nowOfSuccessor = present;
        }
        if (page.next().isEmpty()) {
            endKey().ifPresent(expired::add);
        }
        return expired;
    }

    /** A merge can put a version behind a successor that has been here for longer. */
    private Optional<Expired> judgeNoncurrent(FileVersion version, Optional<Long> writtenMillis) {
        FileInfo file = version.file();
        if (newest == null || successor == null || !newest.file().key().equals(file.key())) {
            return Optional.empty();
        }
        Instant replacedAt = Times.max(successor.modifiedAt(), file.modifiedAt());
        Instant present = writtenMillis
                .map(written -> Times.min(nowOfSuccessor, now.since(replacedAt, written)))
                .orElse(nowOfSuccessor);
        return lifecycle.hasNoncurrentExpired(file, replacedAt, noncurrent++, present)
                ? Optional.of(new Expired(version, newest.file()))
                : Optional.empty();
    }

    /** A marker stays while there is anything behind it. Otherwise a version that is held would come back. */
    private Optional<Expired> endKey() {
        return Optional.ofNullable(newest)
                .filter(last -> last.marker()
                        ? noncurrent == 0 && lifecycle.hasLoneMarkerExpired(last.file(), nowOfNewest)
                        : lifecycle.hasExpired(last.file(), nowOfNewest))
                .map(last -> new Expired(last, last.file()));
    }
}
