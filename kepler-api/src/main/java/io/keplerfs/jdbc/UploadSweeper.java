package io.keplerfs.jdbc;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.work.IsolatedThreads;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Lets the rows of a database decide which uploads stay. The application stores files, and writes and deletes rows. It deletes no file.
 * Thread-safe.
 *
 * <pre>{@code
 * String keys = "SELECT file_key FROM document";
 * UploadSweeper sweeper = UploadSweeper.of(cluster, "files/documents/", database, keys);
 * sweeper.start(); // in each instance. Close it before the cluster
 * }</pre>
 *
 * <p>One instance at a time <i>sweeps</i>, which means that it compares the keys with the files below the path:
 *
 * <ul>
 *   <li>A file whose key the query has returned, and no longer returns, moves to the trash once it is older than {@link #withAfter after}.
 *   <li>Any other file that no row names is {@linkplain SweepReport#unclaimed() unclaimed}, and stays until you {@link #confirm} a sweep.
 *   <li>A file in the trash that a row names comes back, with its type and metadata.
 *   <li>A file that has been in the trash for {@link #withKeep keep} is deleted for good, unless downloads still {@linkplain
 *       SweepReport#askedFor() ask for it}.
 *   <li>A key whose file is nowhere is {@linkplain SweepReport#missing() reported}.
 * </ul>
 *
 * <p>The cluster keeps a <i>ledger</i> of the keys that the query has returned, and another text of the query begins an empty one, unless
 * it only adds columns, tables or further queries. A sweep
 * removes nothing if the keys cannot be read, if none is below the path, or if they leave more than half of at least 20 files without a row.
 * Nor does it while a sweeper with a database of another name works on the same path.
 *
 * <p>The trash of the bucket {@code files} is the bucket {@code kepler-trash.files}, which the first sweep creates. The access key of a
 * remote client needs {@code read}, {@code write} and {@code buckets} for it. See docs/java/uploads.md.
 */
public final class UploadSweeper implements AutoCloseable {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    /** Downloads of missing files wake the thread at most this often. */
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(200);

    private static final System.Logger log = System.getLogger(UploadSweeper.class.getName());

    private final SweepSettings settings;
    private final SweepSchedule schedule;
    private final IsolatedThreads threads = new IsolatedThreads();
    private final Semaphore wakeUps = new Semaphore(0);
    private final Set<Thread> running = ConcurrentHashMap.newKeySet();

    // Written while this object is locked.
    private @Nullable SweptPath registration;
    private volatile boolean isClosed;

    private UploadSweeper(SweepSettings settings) {
        this.settings = settings;
        this.schedule = new SweepSchedule(settings, SweepClock.PROCESS);
    }

    /**
     * Makes a sweeper that takes the keys from a query. Does no I/O.
     *
     * @param path a bucket and a folder, such as {@code files/documents/}, or only a bucket
     * @param database leads to the primary database. A sweep borrows one connection while it reads the keys, for at most ten minutes, and
     *     always uses the schema of the first one
     * @param query returns each key in use as {@code FileInfo.key()} has it, so with the folder and without the bucket. Every column
     *     counts. Nulls, duplicates and keys of other folders are ignored
     * @throws IllegalArgumentException if the path or the query is malformed
     */
    public static UploadSweeper of(KeplerCluster cluster, String path, DataSource database, String query) {
        return new UploadSweeper(new SweepSettings(cluster, path, new KeyQuery(database, query), query.strip()));
    }

    /**
     * Makes a sweeper that takes the keys from a function of the application. Does no I/O.
     *
     * @param keys returns every key in use, as a query does. It runs up to three times for each sweep, and for each reading, on a thread of the sweeper, which
     *     closes the stream. It must throw rather than return a part of the keys. Give each change of it a new {@linkplain
     *     #withRevision revision}
     * @throws IllegalArgumentException if the path is malformed
     */
    public static UploadSweeper of(KeplerCluster cluster, String path, Callable<Stream<String>> keys) {
        Objects.requireNonNull(keys, "keys");
        return new UploadSweeper(new SweepSettings(
                cluster,
                path,
                each -> {
                    try (Stream<String> all = keys.call()) {
                        all.sequential().forEach(each);
                    }
                },
                ""));
    }

    /**
     * Returns a new sweeper that also takes keys from this query, which may go to another database. The queries
     * run one after the other, so prefer one with {@code UNION ALL} if keys move between their tables.
     *
     * @throws IllegalArgumentException if the query is malformed
     */
    public UploadSweeper withFurtherQuery(DataSource database, String query) {
        requireUnstarted();
        return new UploadSweeper(settings.withFurtherQuery(new KeyQuery(database, query), query.strip()));
    }

    /**
     * Returns a new sweeper with another age at which a file can count as unused. That is also the time between two sweeps. It must be
     * longer than any wait between storing a file and committing its row.
     *
     * @param age at least a second. The default is a day
     */
    public UploadSweeper withAfter(Duration age) {
        requireUnstarted();
        return new UploadSweeper(settings.withAfter(age));
    }

    /**
     * Returns a new sweeper with another time for which an unused file can come back. Choose at least the age of the oldest backup of the
     * database that you might restore.
     *
     * @param time at least a second. The default is 30 days
     */
    public UploadSweeper withKeep(Duration time) {
        requireUnstarted();
        return new UploadSweeper(settings.withKeep(time));
    }

    /**
     * Returns a new sweeper whose every sweep counts as {@linkplain #confirm confirmed}, and whose query may have a {@code LIMIT}. That
     * suits rows that live shorter than {@link #withAfter after}, as those of imports do. A wrong query then moves all files that it lacks
     * to the trash, and they are deleted after {@link #withKeep keep}.
     *
     * @param trust the default is false
     */
    public UploadSweeper withTrustKeys(boolean trust) {
        requireUnstarted();
        return new UploadSweeper(settings.withTrustKeys(trust));
    }

    /**
     * Returns a new sweeper that names what its keys cover. Another name begins an empty ledger, as another text of a query does. Change
     * it whenever a function, or a view behind the query, gains or loses a table. A release that is rolled back then removes no file of
     * that table.
     *
     * @param name any text. The default is empty
     */
    public UploadSweeper withRevision(String name) {
        requireUnstarted();
        return new UploadSweeper(settings.withRevision(Objects.requireNonNull(name, "name")));
    }

    /**
     * Tries the query, and starts a thread that sweeps soon and then regularly. It does not wait for the cluster. From now on, a {@code
     * KeplerTemplate} of this process leaves the files below the path to the sweep.
     *
     * @return this sweeper
     * @throws IllegalArgumentException if the database rejects the query, if the query limits its rows, or if a running sweeper of this
     *     cluster has an overlapping path. A missing table and a database that is down are only logged, because they may be there for the first sweep
     * @throws IllegalStateException if this sweeper was started or closed before
     */
    public synchronized UploadSweeper start() {
        requireUnstarted();
        requireAllRows();
        JoinedKeys.queriesOf(settings.keys()).forEach(this::check);
        registration = SweptPath.sweep(settings.cluster(), settings.path(), new ForTemplates());
        var unused = begin(this::sweepRegularly);
        return this;
    }

    private void requireAllRows() {
        if (!settings.trustsKeys()) {
            PartialQueries.refuse(settings.query());
        }
    }

    private final class ForTemplates implements SweptPath.Listener {
        private final PathHome home = new PathHome(settings);

        @Override
        public void requestReading() {
            schedule.requestReading();
        }

        @Override
        public void addToLedger(Collection<String> keys) throws KeplerException {
            schedule.addToLedger(keys);
        }

        @Override
        public void noteRow(String key) {
            schedule.noteRow(key);
        }

        @Override
        public boolean awaitReturn(String key, Duration timeout) throws KeplerException, InterruptedException {
            return schedule.awaitReturn(key, timeout, wakeUps::release);
        }

        @Override
        public boolean isHome() throws KeplerException {
            return home.isHome();
        }

        @Override
        public void markAsHome() throws KeplerException {
            home.markAsHome();
        }

        @Override
        public boolean lacksAllFiles() throws KeplerException, InterruptedException {
            return home.lacksAllFiles();
        }

        @Override
        public Optional<UUID> newId() throws KeplerException {
            return home.newId();
        }

        @Override
        public SweptPath.FirstRows compareFirstRows() throws KeplerException, InterruptedException {
            return home.compareFirstRows();
        }

        @Override
        public void acceptLoss() throws KeplerException {
            home.acceptLoss();
        }

        @Override
        public SweptPath.Erasure orderErasure(String keyOrFolder) throws KeplerException {
            SweptPath.Erasure order = schedule.orderErasure(keyOrFolder);
            return isCommit -> {
                try {
                    order.end(isCommit);
                } finally {
                    wakeUps.release();
                }
            };
        }
    }

    /**
     * Asks this started sweeper to read the keys within about a minute, and returns at once. Call it after you have committed the row of a
     * new file, which {@code KeplerTemplate.store} does by itself. Otherwise a row that comes and goes between two sweeps leaves its file
     * unclaimed. The readings of all instances are a minute apart, and take at most 1 % of the time.
     */
    public void requestReading() {
        schedule.requestReading();
    }

    private synchronized void requireUnstarted() {
        if (registration != null || isClosed) {
            throw new IllegalStateException(
                    "the sweeper of " + path() + " is " + (isClosed ? "closed" : "started") + " already");
        }
    }

    private void check(KeyQuery query) {
        try {
            var unused = Transactions.outside("kepler-sweep", () -> {
                query.check();
                return true;
            });
        } catch (SQLException failure) {
            if (SqlErrors.isBadStatement(failure) && !SqlErrors.isMissingTable(failure)) {
                throw new IllegalArgumentException(
                        "the database rejects the query of " + path() + ": " + failure.getMessage(), failure);
            }
            log.log(
                    SqlErrors.isTimeout(failure) ? Level.DEBUG : Level.WARNING, // A sweep gives a slow query more time.
                    "the query of " + path() + " has failed at the start. No file is removed unless it succeeds later: "
                            + failure.getMessage());
        }
    }

    private void sweepRegularly() {
        try {
            while (!isClosed) {
                Duration pause = schedule.step();
                TimeUnit.MILLISECONDS.sleep(SHORTEST_PAUSE.toMillis());
                var unused = wakeUps.tryAcquire(pause.minus(SHORTEST_PAUSE).toMillis(), TimeUnit.MILLISECONDS);
                wakeUps.drainPermits();
            }
        } catch (InterruptedException closing) {
            schedule.storeNotedRows();
            log.log(Level.DEBUG, "the sweeper of " + path() + " has stopped");
        }
    }

    /**
     * Sweeps now, after any sweep that is running, and waits for the end. It also works without {@link #start}.
     *
     * @return what has happened. <b>Look at its {@linkplain SweepReport#problem() problem}</b>, which a failed or doubted query causes
     * @throws KeplerException if the cluster does not let the sweep begin
     * @throws IllegalArgumentException if the query limits its rows
     */
    public SweepReport sweep() throws KeplerException, InterruptedException {
        requireAllRows();
        return await(Sweep.Kind.ORDINARY);
    }

    /** As {@link #sweep}, but changes nothing. The report says what a sweep would do now. */
    public SweepReport dryRun() throws KeplerException, InterruptedException {
        return await(Sweep.Kind.DRY_RUN);
    }

    /**
     * As {@link #sweep}, but it moves the {@linkplain SweepReport#unclaimed() unclaimed} files too, and it also acts if there is no key, or
     * if most files are unused. Call it after a {@link #dryRun} has shown that this is right.
     * It counts for this one sweep, which reads the keys anew.
     */
    public SweepReport confirm() throws KeplerException, InterruptedException {
        return await(Sweep.Kind.CONFIRMED);
    }

    /**
     * Reads the keys, and erases each file there that no row names, with all its versions, from the bucket and from the trash. <b>That
     * cannot be undone, and it includes unclaimed files.</b> Call it after the transaction that deletes the rows has committed. The order is
     * stored first, so a later sweep completes it after a failure or a crash. It spares what is written after the call, and waits while a
     * sweep would doubt the keys. It also works without {@link #start}.
     *
     * <p>A transaction that is still open may give a file a row. So each file moves to the trash now, and a started sweeper or a later sweep
     * with the same query erases it once it has been there for {@link #withAfter after}. A file that a row still names is
     * {@linkplain SweepReport#spared() spared}, and keeps the erasure open. Call this method again when that row has gone.
     *
     * @param keyOrFolder a key, or a folder such as {@code documents/42/}, whose closing slash may be left out
     * @return what has happened. The erasure is complete if there is no {@linkplain SweepReport#problem() problem} and no {@linkplain
     *     SweepReport#openErasures() open erasure}
     * @throws IllegalArgumentException if the argument is not below the path, or is the whole path, or if the query limits its rows
     * @throws KeplerException if the order could not be stored, if the database has never answered this sweeper, or if the cluster does not let the work begin
     */
    public SweepReport erase(String keyOrFolder) throws KeplerException, InterruptedException {
        requireAllRows();
        schedule.orderErasure(keyOrFolder).end(/* isCommit= */ true);
        return await(Sweep.Kind.ERASURE);
    }

    /** Uses a new thread, because a data source may give the caller the connection of its open transaction. */
    private SweepReport await(Sweep.Kind kind) throws KeplerException, InterruptedException {
        FutureTask<SweepReport> sweep = new FutureTask<>(() -> schedule.sweepNow(kind));
        Thread thread = begin(sweep);
        try {
            return sweep.get();
        } catch (InterruptedException interrupted) {
            thread.interrupt();
            throw interrupted;
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof KeplerException outcome) {
                throw outcome;
            }
            throw new IllegalStateException(
                    "the sweep of " + path() + (isClosed ? " was closed" : " has failed: " + failed.getCause()),
                    failed.getCause());
        }
    }

    private synchronized Thread begin(Runnable work) {
        if (isClosed) {
            throw new IllegalStateException("the sweeper of " + path() + " is closed");
        }
        running.removeIf(ended -> !ended.isAlive());
        Thread thread = threads.newThread("kepler-sweep", work);
        running.add(thread);
        thread.start();
        return thread;
    }

    /**
     * Returns the last sweep of any instance, as this one has last read it, which it does every 15 s. Does no I/O. Empty before the first sweep. Its
     * {@linkplain SweepReport#openErasures() open erasures} also count those that were ordered since, at once if through this instance. If
     * the cluster keeps this instance from sweeping, the report has only that problem.
     */
    public Optional<SweepReport> lastSweep() {
        return schedule.last();
    }

    /** The bucket and the folder, such as {@code files/documents/}. */
    public String path() {
        return settings.path().toString();
    }

    /** Interrupts a running sweep, and waits up to 5 s for it. Another instance, or the next start, does the rest. */
    @Override
    public void close() {
        synchronized (this) {
            isClosed = true;
            if (registration != null) {
                registration.close();
            }
        }
        running.forEach(Thread::interrupt);
        try {
            for (Thread thread : running) {
                thread.join(STOP_TIMEOUT.toMillis());
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public String toString() {
        return "UploadSweeper[" + path() + "]";
    }
}
