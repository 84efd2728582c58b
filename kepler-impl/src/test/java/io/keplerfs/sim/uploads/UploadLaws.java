package io.keplerfs.sim.uploads;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.inner.Variants;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Knows which files must exist, and checks that.
 *
 * <ul>
 *   <li>No file that a row has named within {@code keep} is gone for good. A row that returns and goes again while its file is in the trash
 *       does not count, because {@code keep} counts from the move (docs/java/uploads.md#what-a-sweep-does).
 *   <li>No sweep touches a file outside its path, a held one, or one whose row has never changed.
 *   <li>A delete leaves no copy in the trash, also if it races with a move.
 *   <li>A file in the trash never comes back once a later file has had its key.
 *   <li>An erasure takes no file whose row exists or comes within {@code after}. {@link ErasureLaws} says which others it takes.
 *   <li>No variant outlives the erasure of its original, and in the end each is of the current version of its original.
 *   <li>In the end each row has its file, with content, type and metadata. Every other file is gone, at the latest after a confirmation.
 *       {@link LedgerLaws} says which need none, and which must wait for it.
 * </ul>
 */
final class UploadLaws {
    static final String TYPE = "image/png";
    static final String TRASH = UploadPath.parse(UploadsWorkload.PATH).trash();

    private static final class Upload {
        /** More than one after a put with an unknown outcome. */
        final Set<String> contents = new TreeSet<>();

        long safeUntilNanos;

        /** Whether a row has named it without a gap since a time at which it was safe. */
        boolean isInUse;

        /** Whether the application has deleted it itself. */
        boolean isDeleted;
    }

    final ErasureLaws erasures = new ErasureLaws();

    private final World world;
    private final ShopDatabase database;
    private final BooleanSupplier isExcused;
    private final long keepNanos;
    private final Map<String, Upload> uploads = new TreeMap<>();
    private final Set<String> withoutCopy = new TreeSet<>();
    private final Set<String> withoutFile = new TreeSet<>();
    private final Map<String, String> untouchable = new TreeMap<>();

    /** @param keepNanos 0 if wrong clocks can make the trash expire at once */
    UploadLaws(World world, ShopDatabase database, long keepNanos, BooleanSupplier isExcused) {
        this.world = world;
        this.database = database;
        this.keepNanos = keepNanos;
        this.isExcused = isExcused;
    }

    long now() {
        return world.loop.nowNanos();
    }

    void mayHave(String key, String content) {
        uploads.computeIfAbsent(key, first -> new Upload()).contents.add(content);
    }

    void has(String key, String content) {
        uploads.get(key).contents.retainAll(Set.of(content));
    }

    /** The caller is about to commit a row with a file that it began to store at that time. */
    void isSafeSince(String key, long nanos) {
        uploads.get(key).safeUntilNanos = nanos + keepNanos;
    }

    boolean isSafeFor(String key, Duration time) {
        return now() + time.toNanos() < uploads.get(key).safeUntilNanos;
    }

    void mustStay(FileInfo file) {
        untouchable.put(file.key(), file.etag());
    }

    /** The former file of this key has no row, and the new one has none yet. */
    void isReplaced(String key) {
        uploads.get(key).safeUntilNanos = 0;
    }

    void isDeleted(String key) {
        uploads.get(key).isDeleted = true;
    }

    /** The delete has returned, so no copy may appear in the trash any more. */
    void hasNoCopy(String key) {
        withoutCopy.add(key);
    }

    /** The application has written this key again and removed that file, and writes it no more. */
    void hasNoFile(String key) {
        withoutFile.add(key);
    }

    /** No file of the application is empty, and a reservation in the trash is. */
    static boolean hasContent(FileInfo file) {
        return file.sizeBytes() > 0;
    }

    void mayGo(String key) {
        untouchable.remove(key);
    }

    void rowsHaveChanged() {
        Set<String> named = database.keys();
        uploads.forEach((key, upload) ->
                upload.isInUse = named.contains(key) && (upload.isInUse || now() < upload.safeUntilNanos));
    }

    /** Runs on a simulated thread, beside everything else. */
    boolean look(KeplerCluster cluster) throws KeplerException {
        long began = now();
        Set<String> named = database.keys();
        Map<String, String> staying = new TreeMap<>(untouchable);
        Set<String> reused = new TreeSet<>(withoutFile);
        Map<String, FileInfo> live = list(cluster.bucket(UploadsWorkload.BUCKET));
        reused.retainAll(live.keySet());
        require(reused.isEmpty(), "the former file has come back for " + reused);
        Set<String> deleted = new TreeSet<>(withoutCopy);
        Map<String, FileInfo> trash = new TreeMap<>(list(cluster.bucket(TRASH)));
        trash.values().removeIf(entry -> !hasContent(entry));
        deleted.retainAll(trash.keySet());
        require(deleted.isEmpty(), "the trash has a copy of the deleted " + deleted);
        for (String key : List.copyOf(uploads.keySet())) {
            Upload upload = uploads.get(key);
            if (named.contains(key) && live.containsKey(key) && !trash.containsKey(key)) {
                upload.safeUntilNanos = Math.max(upload.safeUntilNanos, began + keepNanos);
            } else if (!live.containsKey(key) && !trash.containsKey(key) && mustExist(key)) {
                require(isAnywhere(cluster, key) || !mustExist(key), key + " is gone for good");
            }
        }
        staying.keySet().retainAll(untouchable.keySet());
        staying.forEach((key, etag) -> require(
                live.containsKey(key) && live.get(key).etag().equals(etag), key + " must not be touched, and was"));
        Set<String> overlooked = erasures.overlooked(cluster);
        require(overlooked.isEmpty(), "an erasure counts as complete, and has left " + overlooked);
        Set<String> outlived = erasures.outlivedByVariants(cluster);
        require(outlived.isEmpty(), "variants outlive the erasure of " + outlived);
        return true;
    }

    private boolean mustExist(String key) {
        Upload upload = uploads.get(key);
        return !upload.isDeleted && (upload.isInUse || (!erasures.mayTake(key) && now() < upload.safeUntilNanos));
    }

    /** A file may change places between two lookups. */
    private static boolean isAnywhere(KeplerCluster cluster, String key) throws KeplerException {
        for (int look = 0; look < 3; look++) {
            if (cluster.bucket(UploadsWorkload.BUCKET).exists(key)
                    || cluster.bucket(TRASH).exists(key)) {
                return true;
            }
        }
        return false;
    }

    /** The query has been right for a while, and nothing has changed. */
    boolean eachRowHasItsFile(KeplerCluster cluster) throws KeplerException {
        Bucket files = cluster.bucket(UploadsWorkload.BUCKET);
        for (String key : database.keys()) {
            Optional<FileInfo> file = files.find(key);
            if (file.isPresent()) {
                String content = new String(files.get(key), UTF_8);
                require(uploads.get(key).contents.contains(content), key + " has an older content");
                require(
                        file.get().contentType().equals(TYPE)
                                && file.get().metadata().equals(Map.of("of", key)),
                        key + " has lost its description");
            } else {
                require(!uploads.get(key).isInUse || uploads.get(key).isDeleted, key + " has not come back");
                require(!cluster.bucket(TRASH).exists(key), key + " stays in the trash");
            }
        }
        return true;
    }

    /** Returns the files that are left although nothing needs them. */
    Set<String> unused(KeplerCluster cluster) throws KeplerException {
        Map<String, FileInfo> live = list(cluster.bucket(UploadsWorkload.BUCKET));
        Set<String> left = new TreeSet<>(live.keySet());
        left.removeAll(database.keys());
        left.removeAll(untouchable.keySet());
        Set<String> versions = live.values().stream().map(FileInfo::etag).collect(Collectors.toSet());
        list(cluster.bucket(TRASH)).values().stream()
                .filter(entry -> !entry.key().startsWith(UploadPath.STATES))
                .filter(entry -> !entry.key().startsWith(Variants.FOLDER)
                        || !versions.contains(entry.notes().pairs().get("version")))
                .forEach(entry -> left.add("trash/" + entry.key()));
        return left;
    }

    private static Map<String, FileInfo> list(Bucket bucket) throws KeplerException {
        return list(bucket, "");
    }

    static Map<String, FileInfo> list(Bucket bucket, String prefix) throws KeplerException {
        Map<String, FileInfo> files = new TreeMap<>();
        try {
            ListOptions all = ListOptions.prefix(prefix);
            for (Optional<ListOptions> next = Optional.of(all); next.isPresent(); ) {
                var page = bucket.listPage(next.get());
                page.files().forEach(file -> files.put(file.key(), file));
                next = page.next().map(all::withAfter);
            }
        } catch (NotFoundException beforeTheFirstSweep) {
            return Map.of();
        }
        return files;
    }

    void require(boolean holds, String otherwise) {
        if (!holds && !isExcused.getAsBoolean()) {
            world.violation(otherwise);
        }
    }
}
