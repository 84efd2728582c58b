package io.keplerfs.inner;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * Tells the templates of this process that a sweep decides about the files below a path, until it is closed. The list belongs to the
 * process, because an application may make its own template and its own sweeper. Thread-safe.
 */
public final class SweptPath implements AutoCloseable {
    private static final List<SweptPath> ALL = new CopyOnWriteArrayList<>();

    private final KeplerCluster cluster;
    private final UploadPath path;
    private final Consumer<String> misses;
    private final boolean hasSweeper;

    private SweptPath(KeplerCluster cluster, UploadPath path, Consumer<String> misses, boolean hasSweeper) {
        this.cluster = cluster;
        this.path = path;
        this.misses = misses;
        this.hasSweeper = hasSweeper;
    }

    /** Protects the files of a path before its sweeper starts, and after that has stopped. */
    public static SweptPath reserve(KeplerCluster cluster, UploadPath path) {
        SweptPath reserved = new SweptPath(cluster, path, key -> {}, false);
        ALL.add(reserved);
        return reserved;
    }

    /**
     * Adds the path of a sweeper that starts.
     *
     * @param misses gets each key that a download has not found, and must not block
     * @throws IllegalArgumentException if the path overlaps that of another sweeper of this cluster object
     */
    public static synchronized SweptPath sweep(KeplerCluster cluster, UploadPath path, Consumer<String> misses) {
        for (SweptPath other : ALL) {
            if (other.hasSweeper && other.cluster.equals(cluster)) {
                path.requireApartFrom(other.path);
            }
        }
        SweptPath swept = new SweptPath(cluster, path, misses, true);
        ALL.add(swept);
        return swept;
    }

    /** Whether a sweep decides about this file. It asks no cluster unless this process sweeps such a path through another object. */
    public static boolean covers(KeplerCluster cluster, Bucket bucket, String key) {
        return ALL.stream().anyMatch(one -> one.path.covers(bucket.name(), key) && one.cluster.equals(cluster))
                || ALL.stream().anyMatch(one -> one.path.covers(bucket.name(), key) && one.mayShareBucketWith(cluster));
    }

    /** Lets the sweeper of a file look for it in the trash. A sweeper of another cluster does no harm by looking too. */
    public static void reportMiss(Bucket bucket, String key) {
        ALL.stream().filter(one -> one.path.covers(bucket.name(), key)).forEach(one -> one.misses.accept(key));
    }

    /** Two objects may stand for one cluster, as a proxy and its target do. In doubt they do, so that the file stays. */
    private boolean mayShareBucketWith(KeplerCluster other) {
        try {
            return cluster.bucketInfo(path.bucket())
                    .createdAt()
                    .equals(other.bucketInfo(path.bucket()).createdAt());
        } catch (KeplerException | IllegalStateException unknown) {
            return true;
        }
    }

    @Override
    public void close() {
        ALL.remove(this);
    }
}
