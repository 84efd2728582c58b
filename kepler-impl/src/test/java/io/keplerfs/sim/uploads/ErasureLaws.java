package io.keplerfs.sim.uploads;

import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultiset;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.inner.Variants;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Knows which files an erasure may take, and which it must take. It may take those of its folder that were stored before its commit was
 * noted. It must take those whose rows went with that commit, before its order disappears. That includes a file which an outbox completes
 * after the commit, and one which a sweep with older keys brings back.
 */
final class ErasureLaws {
    private static final String ORDERS = UploadPath.parse(UploadsWorkload.PATH).stateKey() + "/erase/";

    private final Multiset<String> stored = TreeMultiset.create();
    private final Set<String> erasable = new TreeSet<>();
    private final Set<String> withErasableVersion = new TreeSet<>();
    private final Set<String> due = new TreeSet<>();
    private final Set<String> shared = new TreeSet<>();

    /** An upload begins, perhaps under a key that had a file before. */
    void isStoring(String key) {
        stored.add(key);
        erasable.remove(key);
        due.remove(key);
    }

    int uploadsOf(String key) {
        return stored.count(key);
    }

    void isCommitted(String folder) {
        List<String> keys =
                stored.stream().filter(key -> key.startsWith(folder)).toList();
        erasable.addAll(keys);
        withErasableVersion.addAll(keys);
    }

    /** The rows of these keys go now. */
    void loseTheirRows(Collection<String> keys) {
        shared.removeAll(keys);
    }

    void isNoted(Collection<String> keysOfDeletedRows) {
        keysOfDeletedRows.stream()
                .filter(key -> erasable.contains(key) && !shared.contains(key))
                .forEach(due::add);
    }

    /** A second transaction has given the file a row, so its erasure spares it. */
    void getsAnotherRow(String key) {
        shared.add(key);
        due.remove(key);
    }

    boolean mayTake(String key) {
        return erasable.contains(key);
    }

    boolean mayTakeVersionOf(String key) {
        return withErasableVersion.contains(key);
    }

    /** The keys and folders of the stored orders. */
    static List<String> openOrders(KeplerCluster cluster) throws KeplerException {
        return UploadLaws.list(cluster.bucket(UploadLaws.TRASH), ORDERS).values().stream()
                .map(order -> order.notes().pairs().get("target"))
                .toList();
    }

    /** As {@link #openOrders}, without those that have only spared files, and whose folder still has a row. */
    static List<String> ordersThatMustEnd(KeplerCluster cluster, Set<String> keysOfRows) throws KeplerException {
        List<String> targets = new ArrayList<>();
        for (FileInfo order :
                UploadLaws.list(cluster.bucket(UploadLaws.TRASH), ORDERS).values()) {
            String target = order.notes().pairs().get("target");
            long spared = Long.parseLong(order.notes().pairs().getOrDefault("spared", "-1"));
            if (spared * Long.BYTES != order.sizeBytes()
                    || keysOfRows.stream().noneMatch(key -> key.startsWith(target))) {
                targets.add(target);
            }
        }
        return targets;
    }

    /** Returns the files of which a version is left, although their erasure counts as complete. */
    Set<String> overlooked(KeplerCluster cluster) throws KeplerException {
        Set<String> left = countingAsErased(cluster);
        for (String key : List.copyOf(left)) {
            if (!hasVersion(cluster.bucket(UploadsWorkload.BUCKET), key)
                    && !hasVersion(cluster.bucket(UploadLaws.TRASH), key)) {
                left.remove(key);
            }
        }
        left.retainAll(due);
        return left;
    }

    /** Returns the files that have a variant, although their erasure counts as complete. */
    Set<String> outlivedByVariants(KeplerCluster cluster) throws KeplerException {
        Set<String> left = countingAsErased(cluster);
        if (!left.isEmpty()) {
            left.retainAll(UploadLaws.list(cluster.bucket(UploadLaws.TRASH), Variants.FOLDER).values().stream()
                    .filter(UploadLaws::hasContent)
                    .map(variant -> variant.notes().pairs().get("original"))
                    .toList());
        }
        left.retainAll(due);
        return left;
    }

    private Set<String> countingAsErased(KeplerCluster cluster) throws KeplerException {
        Set<String> keys = new TreeSet<>(due);
        List<String> open = openOrders(cluster);
        keys.removeIf(key -> open.stream().anyMatch(key::startsWith));
        return keys;
    }

    private static boolean hasVersion(Bucket bucket, String key) throws KeplerException {
        return bucket.versions()
                .find(key, Optional.empty())
                .filter(newest -> newest.marker() || UploadLaws.hasContent(newest.file()))
                .isPresent();
    }
}
