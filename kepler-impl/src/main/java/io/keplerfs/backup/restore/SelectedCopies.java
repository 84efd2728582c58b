package io.keplerfs.backup.restore;

import io.keplerfs.ForbiddenException;
import io.keplerfs.NotFoundException;
import io.keplerfs.backup.index.KeySelection;
import io.keplerfs.backup.recovery.LastDeletes;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.base.async.Times;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.text.Excerpt;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** Lists the copies that a restore asks for. The number of requests follows the selection, and not the size of the backup. */
record SelectedCopies(Site site, FileWalk walk, KeySelection selection) {
    /** Each listing has the versions of a key together, the newest first. It can be read once. */
    List<Site.Listing> listings(boolean ofVersions) {
        if (selection.isAll()) {
            return List.of(next -> walk.insist(() -> ofVersions ? site.listVersions(next) : site.list(next)));
        }
        return site.listingsOf(SiteKeys.ofCopy(selection.prefix()), ofVersions).stream()
                .map(this::narrowed)
                .toList();
    }

    /** One key may be the prefix of very many others, so its listing ends when it has passed that key. */
    private Site.Listing narrowed(Site.Listing listing) {
        AtomicBoolean wasSeen = new AtomicBoolean();
        return next -> {
            Site.Page page = walk.insist(() -> listing.page(next));
            List<Site.Listed> selected =
                    page.files().stream().filter(this::isSelected).toList();
            wasSeen.compareAndSet(false, !selected.isEmpty());
            boolean isPassed = selection.isOneKey()
                    && wasSeen.get()
                    && !page.files().isEmpty()
                    && !isSelected(page.files().get(page.files().size() - 1));
            return new Site.Page(selected, isPassed ? Optional.empty() : page.next());
        };
    }

    private boolean isSelected(Site.Listed copy) {
        return SiteKeys.ofFile(copy.key()).filter(selection::includes).isPresent();
    }

    private static boolean isOfAFile(Site.Listed version) {
        return SiteKeys.ofFile(version.key())
                .filter(key -> UserFiles.includes(key, version.sizeBytes()))
                .isPresent();
    }

    /** Says how to get the deleted files back. Empty if the site had a selected copy at that time, or keeps none of a deleted file. */
    Optional<String> adviceIfAllAreDeleted(Optional<Instant> time) throws IOException {
        if (historyAt(time).hasCopy) {
            return Optional.empty();
        }
        Optional<String> ofThatTime = howToUndo(time.orElse(Instant.MAX), false);
        return ofThatTime.isEmpty() && time.isPresent() ? howToUndo(Instant.MAX, false) : ofThatTime;
    }

    /** Says how to undo the deletes that have followed the last write. Empty if there are none. */
    Optional<String> adviceOnLastDeletes() throws IOException {
        return howToUndo(Instant.MAX, true);
    }

    private Optional<String> howToUndo(Instant until, boolean onlyAfterLastWrite) throws IOException {
        LastDeletes.Versions versions = visitor -> {
            for (Site.Listing listing : listings(true)) {
                Site.forEach(listing, version -> {
                    if (isOfAFile(version)) {
                        visitor.visit(new LastDeletes.Version(version.key(), version.arrivedAt(), version.marker()));
                    }
                });
            }
        };
        try {
            return walk.insist(site::keepsVersions)
                    ? LastDeletes.howToUndo(versions, until, onlyAfterLastWrite)
                    : Optional.empty();
        } catch (ForbiddenException mayNotListVersions) {
            return Optional.empty();
        }
    }

    /**
     * Fails unless the site had a selected copy. The message tells which time would find one.
     *
     * @param time empty for the current copies
     */
    void requireAny(Optional<Instant> time) throws IOException {
        History history = fullHistoryAt(time);
        if (history.hasCopy) {
            return;
        }
        String advice = advice(history, time);
        if (selection.isOneKey() && !history.hasTimes()) {
            SelectedCopies folder = new SelectedCopies(site, walk, new KeySelection(selection.prefix() + "/", false));
            History ofFolder = folder.fullHistoryAt(time);
            if (!ofFolder.hasCopy && ofFolder.hasTimes()) {
                advice = "A folder had this name. " + folder.advice(ofFolder, time);
            }
        }
        throw new NotFoundException("the backup has no file " + (selection.isOneKey() ? "'" : "that begins with '")
                + Excerpt.of(selection.prefix()) + "'"
                + time.map(then -> " as of " + then).orElse("") + ", so nothing was changed. " + advice);
    }

    private String advice(History history, Optional<Instant> time) throws IOException {
        Optional<String> undo =
                history.lastDelete.isAfter(Instant.MIN) ? howToUndo(time.orElse(Instant.MAX), false) : Optional.empty();
        return history.advice() + undo.map(how -> ". For example, " + how).orElse("");
    }

    /** If there is no current copy, it also looks for deletes. */
    private History fullHistoryAt(Optional<Instant> time) throws IOException {
        History history = historyAt(time);
        try {
            return !history.hasCopy && time.isEmpty() && site.keepsVersions()
                    ? historyAt(Optional.of(Instant.MAX))
                    : history;
        } catch (ForbiddenException mayNotListVersions) {
            // The message only lacks the time of the delete.
            return history;
        }
    }

    private History historyAt(Optional<Instant> time) throws IOException {
        History history = new History(time.orElse(Instant.MAX));
        for (Site.Listing listing : listings(time.isPresent())) {
            history.decidedKey = "";
            Site.forEach(
                    next -> history.hasCopy ? new Site.Page(List.of(), Optional.empty()) : listing.page(next), history);
        }
        return history;
    }

    /** Sums up what had become of the listed keys by a time. */
    private static final class History implements Site.Visitor {
        private final Instant time;
        private String decidedKey = "";
        private boolean hasCopy;
        private Instant lastDelete = Instant.MIN;
        private Instant nextCopy = Instant.MAX;

        History(Instant time) {
            this.time = time;
        }

        @Override
        public void visit(Site.Listed version) {
            if (!isOfAFile(version)) {
                return;
            }
            if (version.arrivedAt().isAfter(time)) {
                nextCopy = version.marker() ? nextCopy : Times.min(nextCopy, version.arrivedAt());
            } else if (!version.key().equals(decidedKey)) {
                decidedKey = version.key();
                hasCopy |= !version.marker();
                lastDelete = version.marker() ? Times.max(lastDelete, version.arrivedAt()) : lastDelete;
            }
        }

        boolean hasTimes() {
            return lastDelete.isAfter(Instant.MIN) || nextCopy.isBefore(Instant.MAX);
        }

        String advice() {
            if (lastDelete.isAfter(Instant.MIN)) {
                return "The last delete reached the target at " + lastDelete
                        + ". Restore to a time before the delete, with --to";
            }
            return nextCopy.isBefore(Instant.MAX)
                    ? "The oldest copy that the target keeps is of " + nextCopy
                    : "Give the key from its beginning, without wildcards. A deleted file or folder needs --to with a time before the delete";
        }
    }
}
