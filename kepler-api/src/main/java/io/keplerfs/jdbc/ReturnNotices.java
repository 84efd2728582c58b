package io.keplerfs.jdbc;

import io.keplerfs.CopyResult;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.restore.StateDate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Brings files back from the trash so that no erasure misses one. A sweep with older keys may do that at any moment, and die before or
 * after its copy arrives. So it first stores a <i>notice</i>. That tells an erasure that the new version is no later upload, and keeps the
 * order open for as long as the copy may still arrive. Used by one sweep, and confined to its thread.
 *
 * <p>A notice is the empty file {@code STATE_KEY/return/ID_OF_THE_COPY} in the trash. Its notes have the {@code key}, the version of the
 * {@code entry}, and the {@code state}:
 *
 * <pre>
 * open     the copy may arrive at any time
 * closed   a pass has seen that the entry is gone. Only a copy that a node had begun by then may still arrive
 * arrived  the copy is written
 * </pre>
 *
 * <p>A notice goes when its copy can no longer arrive, and no order needs it. Usually its own sweep deletes it right after the copy.
 */
final class ReturnNotices {
    private static final String FOLDER = "/return/";
    private static final String KEY = "key";
    private static final String ENTRY = "entry";
    private static final String STATE = "state";
    private static final String OPEN = "open";
    private static final String CLOSED = "closed";
    private static final String ARRIVED = "arrived";

    private final SweepSettings settings;
    private final UploadTrash places;
    private final UploadTrash.Failures failures;
    private final SweepTime now;

    /** What {@link #load} has found, by the id of the copy. */
    private final Map<String, FileInfo> loaded = new LinkedHashMap<>();

    /** The folders of the notices of all paths, because this one may have been widened or narrowed. */
    private final Set<String> folders = new TreeSet<>();

    ReturnNotices(SweepSettings settings, UploadTrash.Failures failures, SweepTime now) {
        this.settings = settings;
        this.places = new UploadTrash(settings.cluster(), settings.path(), failures);
        this.failures = failures;
        this.now = now;
    }

    /**
     * Returns the entries that have come back.
     *
     * @param beforeReading the orders that were listed before the keys were read
     */
    List<FileInfo> bringBack(List<FileInfo> entries, List<ErasureOrder> beforeReading) throws KeplerException {
        Map<FileInfo, FileInfo> notices = announce(entries);
        List<FileInfo> announced = List.copyOf(notices.keySet());
        List<CopyResult> results = places.restore(announced, now);
        List<FileInfo> restored = new ArrayList<>();
        List<FileInfo> needless = new ArrayList<>();
        List<ErasureOrder> orders = announced.isEmpty() ? List.of() : ErasureOrder.all(settings);
        for (int i = 0; i < announced.size(); i++) {
            FileInfo entry = announced.get(i);
            FileInfo notice = Objects.requireNonNull(notices.get(entry));
            Optional<KeplerException> failure = results.get(i).failure();
            if (failure.isEmpty()) {
                restored.add(entry);
            }
            if (failure.isEmpty() && isNeeded(notice, orders, order -> !hasHadPass(order, beforeReading))) {
                become(notice, ARRIVED);
            } else if (!(failure.orElse(null) instanceof IndeterminateException)) {
                needless.add(notice);
            }
        }
        var unused = places.erase(restored);
        unused = places.erase(needless);
        return restored;
    }

    /** Returns the notice of each entry. An entry for which that has failed is missing. */
    private Map<FileInfo, FileInfo> announce(List<FileInfo> entries) {
        Map<FileInfo, CompletableFuture<FileInfo>> answers = new LinkedHashMap<>();
        for (FileInfo entry : entries) {
            Notes notes = Notes.NONE
                    .with("prefix", settings.path().prefix())
                    .with(KEY, entry.key())
                    .with(ENTRY, entry.etag())
                    .with(STATE, OPEN);
            String name = settings.path().stateKey() + FOLDER + UploadTrash.idOfReturn(entry, now);
            answers.put(
                    entry,
                    places.trash.putAsync(
                            name, new byte[0], PutOptions.defaults().withNotes(notes)));
        }
        Map<FileInfo, FileInfo> notices = new LinkedHashMap<>();
        answers.forEach((entry, answer) -> {
            try {
                notices.put(entry, Waiting.forResult(answer));
            } catch (KeplerException failure) {
                failures.add(UploadTrash.BROUGHT_BACK, entry.key(), failure);
            }
        });
        return notices;
    }

    /** If an order of this database had committed before the reading, and has had a pass, a later row has brought the file back. */
    private boolean hasHadPass(ErasureOrder order, List<ErasureOrder> beforeReading) {
        return order.isNarrowed()
                && beforeReading.stream().anyMatch(order::isSameCommit)
                && order.isOfDatabase(settings);
    }

    /** Call it before an erasure lists any files. */
    void load() throws KeplerException {
        folders.add(settings.path().stateKey() + FOLDER);
        for (FileInfo file : StoredKeys.list(places.trash, UploadPath.STATES)) {
            int end = file.key().indexOf('/', UploadPath.STATES.length());
            folders.add((end < 0 ? file.key() : file.key().substring(0, end)) + FOLDER);
            if (isNotice(file)) {
                loaded.put(idOfCopy(file), file);
            }
        }
    }

    /**
     * Whether this version has come back from the trash, with keys that may be older than an open order. A return that was interrupted before
     * there were notices has left only its entry.
     */
    boolean hasReturned(FileInfo file) throws KeplerException {
        return loaded.containsKey(file.etag())
                || places.trash
                        .find(file.key())
                        .filter(entry -> StateDate.isCopyOf(file.version(), entry.version()))
                        .isPresent();
    }

    /**
     * Returns the keys whose files a listing since {@link #load} may have missed. An erasure asks after it has deleted its entries, because no
     * further return can begin then.
     */
    List<String> keysUnderWay() throws KeplerException {
        return list().stream()
                .filter(notice -> Optional.ofNullable(loaded.get(idOfCopy(notice)))
                        .filter(this::hasEnded)
                        .isEmpty())
                .map(notice -> note(notice, KEY))
                .toList();
    }

    /** A copy is a write, so it takes no longer than an upload may wait for its row. A small one ends within its timeout. */
    private boolean hasEnded(FileInfo notice) {
        Duration longestCopy = settings.after().compareTo(SweepState.MINUTE) > 0 ? settings.after() : SweepState.MINUTE;
        return note(notice, STATE).equals(ARRIVED)
                || (note(notice, STATE).equals(CLOSED) && now.isOlder(notice, longestCopy));
    }

    /** Closes the loaded notices whose entry has gone, and deletes those that nothing needs any more. */
    void cleanUp(Sweep.Claim claim) throws KeplerException {
        List<FileInfo> ended = new ArrayList<>();
        for (FileInfo notice : loaded.values()) {
            claim.keep(false);
            if (hasEnded(notice)) {
                ended.add(notice);
            } else if (note(notice, STATE).equals(OPEN) && !hasEntry(notice)) {
                become(notice, CLOSED);
            }
        }
        if (!ended.isEmpty()) {
            List<ErasureOrder> orders = ErasureOrder.all(settings);
            List<FileInfo> needless = new ArrayList<>();
            for (FileInfo notice : ended) {
                claim.keep(false);
                if (!isNeeded(notice, orders, order -> true)) {
                    needless.add(notice);
                }
            }
            var unused = places.erase(needless);
        }
    }

    private boolean hasEntry(FileInfo notice) throws KeplerException {
        return places.trash
                .find(note(notice, KEY))
                .filter(entry -> entry.etag().equals(note(notice, ENTRY)))
                .isPresent();
    }

    /** An order that has spared the file needs the notice too. It would otherwise take the file for a later upload, and end. */
    private boolean isNeeded(FileInfo notice, List<ErasureOrder> orders, Predicate<ErasureOrder> mayErase)
            throws KeplerException {
        String key = note(notice, KEY);
        for (ErasureOrder order : orders) {
            if ((order.names(key) && !order.isInert() && mayErase.test(order)) || order.hasSpared(settings, key)) {
                return true;
            }
        }
        return false;
    }

    private void become(FileInfo notice, String state) throws KeplerException {
        try {
            var unused = places.trash.put(
                    notice.key(),
                    new byte[0],
                    PutOptions.ifMatch(notice.etag()).withNotes(notice.notes().with(STATE, state)));
        } catch (PreconditionFailedException | NotFoundException changed) {
            // Another sweep has got further with it.
        }
    }

    /** Each order asks, so this must not list the orders too. */
    private List<FileInfo> list() throws KeplerException {
        List<FileInfo> notices = new ArrayList<>();
        for (String folder : folders) {
            StoredKeys.list(places.trash, folder).stream()
                    .filter(this::isNotice)
                    .forEach(notices::add);
        }
        return notices;
    }

    private boolean isNotice(FileInfo file) {
        return file.key().contains(FOLDER) && settings.path().covers(note(file, KEY));
    }

    private static String idOfCopy(FileInfo notice) {
        return notice.key().substring(notice.key().lastIndexOf('/') + 1);
    }

    private static String note(FileInfo notice, String name) {
        return notice.notes().pairs().getOrDefault(name, "");
    }
}
