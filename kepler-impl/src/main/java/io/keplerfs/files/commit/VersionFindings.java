package io.keplerfs.files.commit;

import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds out whether a put or a delete was stored as a version that stays. The bucket cannot tell: its versioning may have changed since
 * the attempt that happened, which need not be the last one, nor one of this node. Thread-safe.
 */
final class VersionFindings {
    private final VersionId id;
    private volatile Optional<Boolean> seen = Optional.empty();
    private volatile boolean triedUnversioned;

    VersionFindings(VersionId id) {
        this.id = id;
    }

    void attempted(boolean versioned) {
        if (!versioned) {
            triedUnversioned = true;
        }
    }

    /** Is told the history that the write has made. A tombstone has no version. */
    void stored(History made) {
        seen = Optional.of(made.find(id).filter(StoredVersion::versioned).isPresent());
    }

    /** Empty if the version may be gone, or shares a page with the one that is not versioned. */
    Optional<Boolean> versioned(RegisterValue current) {
        // Only a minority may have accepted the attempt that was seen, and a later one may have been committed instead.
        return current.absent() ? seen : versionedIn(current).or(() -> seen);
    }

    private Optional<Boolean> versionedIn(RegisterValue current) {
        HistoryFormat.Listed listed = HistoryFormat.listed(current);
        if (listed.newest().id().equals(id)) {
            return Optional.of(listed.newest().versioned());
        } else if (!listed.hasOlder()) {
            return Optional.empty();
        }
        History history = History.of(current);
        boolean isNotGone = current.ancestors().stream()
                .anyMatch(past -> past.id().equals(id) && past.time() > listed.intactSince());
        boolean isInVersionedPage =
                isNotGone && history.pages().noneMatch(page -> page.mayHave(id) && page.hasUnversioned());
        return history.find(id)
                .map(StoredVersion::versioned)
                .or(() -> isInVersionedPage ? Optional.of(true) : Optional.empty());
    }

    /** Whether there is a sign that the version was not versioned, if {@link #versioned} cannot tell. */
    boolean mayBeUnversioned(RegisterValue current) {
        if (triedUnversioned) {
            return true;
        }
        History history = History.of(current);
        return history.find(VersionId.NONE)
                        .filter(other -> isNotOlder(other.id()) || wasWrittenLater(other.id(), current))
                        .isPresent()
                || history.pages()
                        .anyMatch(page ->
                                page.hasUnversioned() && isNotOlder(page.ids().lowest()));
    }

    /** A slow write has an older id than the version that it replaces. */
    private boolean wasWrittenLater(VersionId other, RegisterValue current) {
        return Stream.concat(
                        Stream.of(current.id()), current.ancestors().stream().map(RegisterValue.PastWrite::id))
                .takeWhile(write -> !write.equals(id))
                .anyMatch(other::equals);
    }

    private boolean isNotOlder(VersionId other) {
        return other.notBeforeMillis().orElse(0) >= id.notBeforeMillis().orElse(Long.MAX_VALUE);
    }
}
