package io.keplerfs.inner;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Tells the templates of this process that a sweep decides about the files below a path, until it is closed. The list belongs to the
 * process, because an application may make its own template and its own sweeper. Thread-safe.
 */
public final class SweptPath implements AutoCloseable {
    /** What a template tells the sweeper of a path. Thread-safe. */
    public interface Listener {
        /** A row may name a new file soon. It does not block. */
        void requestReading();

        /** Lets the query decide about these files, although it may never have returned their keys. Durable on return. */
        void addToLedger(Collection<String> keys) throws KeplerException;

        /** A commit has taken this key from a row. The ledger gets it within seconds. It does not block. */
        void noteRow(String key);

        /** A download has not found this file. Returns whether it is back from the trash within the timeout. */
        boolean awaitReturn(String key, Duration timeout) throws KeplerException, InterruptedException;

        /** Whether this cluster is the home of the path: it has a file there or in the trash, a ledger, or the mark. It runs no query. */
        boolean isHome() throws KeplerException;

        /** Notes that this cluster is the home of the path, although rows may come before any file. Only the first call does I/O. */
        void markAsHome() throws KeplerException;

        /** Whether rows name keys below the path, although this cluster is not its {@linkplain #isHome home}. It may run the query. */
        boolean lacksAllFiles() throws KeplerException, InterruptedException;

        /** Makes the random part of a key, by which this cluster will know the key as its own. Empty if it cannot. It seldom does I/O. */
        Optional<UUID> newId() throws KeplerException;

        /** Runs the query, and looks for the files of its first keys. Once they were here, the cluster remembers that instead. */
        FirstRows compareFirstRows() throws KeplerException, InterruptedException;

        /** Notes for good that this cluster is the home of the path, although it may lack the files of the rows. */
        void acceptLoss() throws KeplerException;

        /** Stores the order to erase the files there that no row names. */
        Erasure orderErasure(String keyOrFolder) throws KeplerException;
    }

    /** What the first rows say about a cluster that has a file. Another cluster may have got one too while there was no row. */
    public enum FirstRows {
        NONE,
        HAVE_THEIR_FILES,
        NAME_OTHER_FILES
    }

    /** Says whether this cluster is the one that has the files of a path. Thread-safe. */
    public interface Verdict {
        /** The longest wait for a repeated check. Its query may need the connection that the waiting thread has. */
        Duration PATIENCE = Duration.ofSeconds(5);

        /** False while there is an obstacle, or while the check has passed only because no row names a key. */
        boolean isFinal();

        /**
         * Repeats a check that is not final, and does not block. The result completes when the present check has ended.
         *
         * @param isMiss anybody can cause a miss, so misses seldom repeat the check
         */
        CompletableFuture<Boolean> renew(boolean isMiss);

        /** Why the cluster may be another one. Empty if there is no doubt. */
        Optional<String> obstacle();

        /** Completes when the obstacle no longer stands for a check that has yet to end. */
        CompletableFuture<Boolean> decided();
    }

    /** An order that is stored. */
    public interface Erasure {
        /** Says how its transaction has ended, if that is known. After a commit, the sweeper carries the order out on its own thread. */
        void end(boolean isCommit) throws KeplerException;
    }

    /** The files stay, and at worst count as unclaimed. */
    private static final Listener NO_SWEEPER = new Listener() {
        @Override
        public void requestReading() {}

        @Override
        public void addToLedger(Collection<String> keys) {}

        @Override
        public void noteRow(String key) {}

        @Override
        public boolean awaitReturn(String key, Duration timeout) {
            return false;
        }

        @Override
        public boolean isHome() {
            return false;
        }

        @Override
        public void markAsHome() {}

        @Override
        public boolean lacksAllFiles() {
            return false;
        }

        @Override
        public Optional<UUID> newId() {
            return Optional.empty();
        }

        @Override
        public FirstRows compareFirstRows() {
            return FirstRows.NONE;
        }

        @Override
        public void acceptLoss() {}

        @Override
        public Erasure orderErasure(String keyOrFolder) {
            throw new IllegalStateException(
                    "the sweeper of this path is not running. Erase files once the application has started");
        }
    };

    private static final List<SweptPath> ALL = new CopyOnWriteArrayList<>();

    private final KeplerCluster cluster;
    private final UploadPath path;
    private final Listener listener;
    private final boolean hasSweeper;
    private final Optional<Verdict> verdict;

    /** @param verdict only a reservation has one */
    private SweptPath(KeplerCluster cluster, UploadPath path, Listener listener, Optional<Verdict> verdict) {
        this.cluster = cluster;
        this.path = path;
        this.listener = listener;
        this.hasSweeper = verdict.isEmpty();
        this.verdict = verdict;
    }

    /** Protects the files of a path before its sweeper starts, and after that has stopped. */
    public static SweptPath reserve(KeplerCluster cluster, UploadPath path, Verdict verdict) {
        SweptPath reserved = new SweptPath(cluster, path, NO_SWEEPER, Optional.of(verdict));
        ALL.add(reserved);
        return reserved;
    }

    /**
     * Adds the path of a sweeper that starts.
     *
     * @throws IllegalArgumentException if the path overlaps that of another sweeper of this cluster object
     */
    public static synchronized SweptPath sweep(KeplerCluster cluster, UploadPath path, Listener listener) {
        for (SweptPath other : ALL) {
            if (other.hasSweeper && other.cluster.equals(cluster)) {
                path.requireApartFrom(other.path);
            }
        }
        SweptPath swept = new SweptPath(cluster, path, listener, Optional.empty());
        ALL.add(swept);
        return swept;
    }

    /** Empty if no sweep decides about this file. It asks no cluster unless this process sweeps such a path through another object. */
    public static Optional<Listener> find(KeplerCluster cluster, String bucket, String key) {
        return find(cluster, bucket, key, true)
                .or(() -> find(cluster, bucket, key, false))
                .map(one -> one.listener);
    }

    /** The verdict about the path of this file, if the settings have that path. Empty while no path is in doubt. */
    public static Optional<Verdict> verdictOn(KeplerCluster cluster, String bucket, String key) {
        boolean isAnyInDoubt = ALL.stream()
                .anyMatch(
                        one -> one.verdict.filter(verdict -> !verdict.isFinal()).isPresent());
        return isAnyInDoubt ? find(cluster, bucket, key, false).flatMap(one -> one.verdict) : Optional.empty();
    }

    @SuppressWarnings("ReferenceEquality") // a proxy may pass equals on to its target
    private static Optional<SweptPath> find(KeplerCluster cluster, String bucket, String key, boolean hasSweeper) {
        List<SweptPath> covering = ALL.stream()
                .filter(one -> one.hasSweeper == hasSweeper && one.path.covers(bucket, key))
                .toList();
        return covering.stream()
                .filter(one -> one.cluster == cluster || one.cluster.equals(cluster))
                .findFirst()
                .or(() -> covering.stream()
                        .filter(one -> one.mayShareBucketWith(cluster))
                        .findFirst());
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
