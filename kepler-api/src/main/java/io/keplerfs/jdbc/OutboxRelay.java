package io.keplerfs.jdbc;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.jdbc.OutboxTable.Row;
import io.keplerfs.work.IsolatedThreads;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Runs the {@link OutboxRound}s of one instance on a thread of its own. Thread-safe. */
final class OutboxRelay {
    /** JDBC does not tell when a transaction commits. So the relay looks often after a put, and then ever more seldom. */
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(20);

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

    /** The relay leaves a row to its writer for at least this long, so that the instances seldom do the same work. */
    private static final Duration HEAD_START = Duration.ofSeconds(2);

    /** The first cleanup comes early, so that an instance that lives briefly cleans up too. */
    private static final Duration FIRST_CLEANUP = Duration.ofSeconds(10);

    private static final Duration CLEANUP_EVERY = Duration.ofDays(1);

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration WARN_EVERY = Duration.ofMinutes(1);

    private static final System.Logger log = System.getLogger(KeplerOutbox.class.getName());

    private final OutboxTable table;
    private final KeplerCluster cluster;
    private final String writer;
    private final OutboxCleanup cleanup;
    private final Thread thread = new IsolatedThreads().newThread("kepler-outbox", this::run);
    private final BlockingQueue<CompletableFuture<Boolean>> flushes = new LinkedBlockingQueue<>();

    /** Wakes the thread. */
    private final Semaphore calls = new Semaphore(0);

    private volatile boolean stopped;

    // Confined to the thread.
    private long overdueUpTo;
    private long highestAtMark;
    private long markNanos = System.nanoTime() - HEAD_START.toNanos();
    private long warnedNanos = System.nanoTime() - WARN_EVERY.toNanos();
    private long cleanupDueNanos = System.nanoTime() + FIRST_CLEANUP.toNanos();
    private @Nullable Thread cleaner;

    OutboxRelay(OutboxTable table, KeplerCluster cluster, String writer, OutboxCleanup cleanup) {
        this.cleanup = cleanup;
        this.table = table;
        this.cluster = cluster;
        this.writer = writer;
    }

    void start() {
        thread.start();
    }

    void expectCommit() {
        calls.release();
    }

    /** The thread of the relay does the work, because a data source may give the caller the connection of its open transaction. */
    boolean flush() throws KeplerException, SQLException, InterruptedException {
        CompletableFuture<Boolean> flushed = new CompletableFuture<>();
        flushes.add(flushed);
        calls.release();
        if (stopped) {
            refuseFlushes();
        }
        try {
            return flushed.get();
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof KeplerException outcome) {
                throw outcome;
            } else if (failed.getCause() instanceof SQLException outcome) {
                throw outcome;
            }
            throw new IllegalStateException("the outbox could not flush: " + failed.getCause(), failed);
        }
    }

    private void refuseFlushes() {
        flushes.forEach(flush -> flush.completeExceptionally(new IllegalStateException("the outbox is closed")));
    }

    private void run() {
        long pause = LONGEST_PAUSE.toMillis();
        try {
            while (!stopped) {
                pause = round() ? Math.min(pause * 3 / 2, LONGEST_PAUSE.toMillis()) : LONGEST_PAUSE.toMillis();
                cleanUpIfDue();
                if (calls.tryAcquire(pause, TimeUnit.MILLISECONDS)) {
                    pause = SHORTEST_PAUSE.toMillis();
                    calls.drainPermits();
                }
            }
        } catch (InterruptedException interrupted) {
            log.log(Level.DEBUG, "the outbox was stopped", interrupted);
        } finally {
            stopped = true;
            refuseFlushes();
        }
    }

    /** The cleanup has a thread of its own, because it can wait for a transaction of the application. */
    private void cleanUpIfDue() {
        if (System.nanoTime() - cleanupDueNanos >= 0 && (cleaner == null || !cleaner.isAlive())) {
            cleanupDueNanos = System.nanoTime() + CLEANUP_EVERY.toNanos();
            cleaner = new IsolatedThreads().newThread("kepler-outbox-cleanup", () -> cleanup.run(this::isStopped));
            cleaner.start();
        }
    }

    /** Returns false if the database or the cluster has failed. */
    private boolean round() {
        List<CompletableFuture<Boolean>> waiting = new ArrayList<>();
        flushes.drainTo(waiting);
        try {
            long highest = table.highestId();
            mark(highest);
            Predicate<Row> isDue = row -> !waiting.isEmpty() || row.writer().equals(writer) || row.id() <= overdueUpTo;
            List<String> stuck = new OutboxRound(table, cluster, isDue).run(highest, this::isStopped);
            if (!stuck.isEmpty()) {
                warn("stuck rows: " + stuck.size() + ". The first: " + stuck.get(0));
            }
            if (stopped) {
                flushes.addAll(waiting);
            } else {
                waiting.forEach(flush -> flush.complete(stuck.isEmpty()));
            }
            return true;
        } catch (KeplerException | SQLException | RuntimeException | Error failure) {
            waiting.forEach(flush -> flush.completeExceptionally(failure));
            warn("the outbox has failed and tries again. Files may be waiting: " + failure);
            return false;
        }
    }

    private void mark(long highest) {
        if (System.nanoTime() - markNanos >= HEAD_START.toNanos()) {
            markNanos = System.nanoTime();
            overdueUpTo = highestAtMark;
            highestAtMark = highest;
        }
    }

    private void warn(String problem) {
        if (!stopped && System.nanoTime() - warnedNanos >= WARN_EVERY.toNanos()) {
            warnedNanos = System.nanoTime();
            log.log(Level.WARNING, problem.replaceAll("\\R|\\p{Cc}", " ")); // a key may have line breaks
        }
    }

    boolean isStopped() {
        return stopped;
    }

    /** Interrupts the thread only if it does not end by itself, because some embedded databases close at an interrupt. */
    void stop() {
        stopped = true;
        calls.release();
        try {
            thread.join(STOP_TIMEOUT.toMillis());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        thread.interrupt();
    }
}
