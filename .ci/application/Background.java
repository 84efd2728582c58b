import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.jdbc.SweepReport;
import io.keplerfs.jdbc.UploadSweeper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;

/** The work that nodes do by themselves. Each job checks its result after its time has ended. The thread of {@link Instance} owns it. */
final class Background {
    private static final int CLUSTER_PORT = 4400;
    private static final long POLL_MILLIS = 25;
    private static final Duration SWEPT_AGE = Duration.ofSeconds(1);
    private static final int CLIENTS = 4;
    private static final int CLIENT_FILE_BYTES = 4096;

    /** Each client puts a file at this interval. */
    private static final Duration PACE = Duration.ofMillis(10);

    /** A job uses only some of the fields. {@code address} and {@code bucket} are those of the target of a backup. */
    record Job(FileSet files, String directory, String address, String bucket, double seconds) {}

    record Times(double joinSeconds, double drainSeconds) {}

    record Sweep(double seconds, long[] latencyNanos) {}

    private interface FileAction {
        void run(Contents contents, String key, long id) throws Exception;
    }

    private final long seed;
    private final List<KeplerNode> owners = new ArrayList<>();
    private int nextMember = Nodes.OWNERS;

    Background(long seed) {
        this.seed = seed;
    }

    /** Leaves the files in the directory of a stopped node. */
    void fill(Job job) throws Exception {
        try (KeplerNode node = KeplerNode.start(Nodes.alone(job.directory()).build())) {
            putAll(Nodes.files(Nodes.awaitReady(node)), job.files());
        }
    }

    /** Starts a node in a filled directory, and reads one file. */
    KeplerNode start(Job job) throws Exception {
        KeplerNode node = KeplerNode.start(Nodes.alone(job.directory()).build());
        long id = job.files().id(0);
        new Contents(seed, job.files().sizeBytes())
                .require(Nodes.files(node), job.files().key(id), id);
        return node;
    }

    /**
     * Starts a node in a filled directory, and waits for its first backup. Returns the time of the start, in milliseconds since 1970. The
     * dates at the target tell the end, because the status of a mirror can be seconds old.
     */
    long backUp(Job job) throws Exception {
        try (KeplerNode node =
                KeplerNode.start(Nodes.withTarget(Nodes.alone(job.directory()), job.address(), job.bucket())
                        .backup(Nodes.TARGET)
                        .build())) {
            long begunMillis = System.currentTimeMillis();
            await(
                    Nodes.awaitReady(node),
                    "the backup",
                    () -> node.cluster().admin().mirrors().list().stream()
                            .anyMatch(mirror -> mirror.changes() >= job.files().count()
                                    && mirror.lag().isPresent()));
            return begunMillis;
        }
    }

    /** Starts an empty node, and returns the seconds until it has restored the backup. */
    double restore(Job job) throws Exception {
        try (KeplerNode node =
                KeplerNode.start(Nodes.withTarget(Nodes.alone(job.directory()), job.address(), job.bucket())
                        .restoreFrom(Nodes.TARGET)
                        .build())) {
            long begun = System.nanoTime();
            Nodes.awaitReady(node);
            double seconds = secondsSince(begun);
            requireAll(Nodes.files(node), job.files());
            return seconds;
        }
    }

    /** Starts the cluster that {@link #joinAndDrain} changes. */
    void formCluster(Job job) throws Exception {
        owners.addAll(
                Threads.collect(Nodes.OWNERS, number -> Nodes.join(Nodes.member(CLUSTER_PORT, number), Nodes.OWNERS)));
        putAll(Nodes.files(owners.get(0)), job.files());
    }

    Times joinAndDrain(Job job) throws Exception {
        long begun = System.nanoTime();
        try (KeplerNode node = Nodes.join(Nodes.member(CLUSTER_PORT, nextMember++), Nodes.OWNERS + 1)) {
            awaitSettled(Nodes.OWNERS + 1);
            double joinSeconds = secondsSince(begun);
            begun = System.nanoTime();
            node.drain(left -> {});
            awaitSettled(Nodes.OWNERS);
            double drainSeconds = secondsSince(begun);
            requireAll(Nodes.files(owners.get(0)), job.files());
            return new Times(joinSeconds, drainSeconds);
        }
    }

    private void awaitSettled(int members) throws Exception {
        await(owners.get(0), "the change to " + members + " members", () -> {
            ViewStatus view = owners.get(0).cluster().admin().views().status();
            return view.settled() && view.members().size() == members;
        });
    }

    void stopCluster() throws Exception {
        Threads.run(owners.size(), number -> owners.get(number).close());
        owners.clear();
    }

    /** Sweeps a folder in which one file is in use, beside clients. */
    Sweep sweep(KeplerCluster cluster, Job job) throws Exception {
        FileSet files = job.files();
        Storage storage = new BucketStorage(cluster.bucket("swept"));
        List<String> used = List.of(files.key(files.id(0)));
        putAll(storage, files);
        Thread.sleep(SWEPT_AGE.toMillis());
        try (UploadSweeper sweeper = UploadSweeper.of(cluster, "swept/" + files.folder(), used::stream)
                .withAfter(SWEPT_AGE)) {
            Sweep sweep = besideClients(cluster, job, () -> {
                SweepReport report = sweeper.confirm();
                Caller.require(report.trashed() == files.count() - 1, "the sweep has left files: " + report);
                return report;
            });
            Caller.require(storage.list(files.folder()).equals(used), "the sweep has kept the wrong files");
            return sweep;
        }
    }

    Sweep withoutSweep(KeplerCluster cluster, Job job) throws Exception {
        return besideClients(cluster, job, () -> {
            Thread.sleep((long) (job.seconds() * 1000));
            return true;
        });
    }

    private Sweep besideClients(KeplerCluster cluster, Job job, Callable<?> work) throws Exception {
        Storage storage = new BucketStorage(cluster.bucket(Nodes.BUCKET));
        FileSet files = new FileSet("clients/", job.files().seed(), CLIENT_FILE_BYTES, CLIENTS, 0);
        FutureTask<Double> timed = new FutureTask<>(() -> {
            long begun = System.nanoTime();
            work.call();
            return secondsSince(begun);
        });
        new Thread(timed).start();
        List<LongStream> latencies = Threads.collect(CLIENTS, client -> putAtPace(storage, files, client, timed));
        return new Sweep(
                timed.get(), latencies.stream().flatMapToLong(each -> each).toArray());
    }

    /** A put that the one before it has delayed counts from the time at which it was due, so a stall shows in each put that it holds up. */
    private LongStream putAtPace(Storage storage, FileSet files, int client, FutureTask<?> work) throws Exception {
        Contents contents = new Contents(seed, files.sizeBytes());
        LongStream.Builder latencies = LongStream.builder();
        long due = System.nanoTime() + PACE.toNanos() * client / CLIENTS;
        int number = 0;
        long id;
        do {
            long begun = due;
            while (System.nanoTime() - due < 0) {
                LockSupport.parkNanos(due - System.nanoTime());
                begun = System.nanoTime();
            }
            id = files.id(client, number++);
            storage.put(files.key(id), contents.of(id));
            latencies.add(System.nanoTime() - begun);
            due += PACE.toNanos();
        } while (!work.isDone());
        contents.require(storage, files.key(id), id);
        return latencies.build();
    }

    private void putAll(Storage storage, FileSet files) throws Exception {
        forEach(files, (contents, key, id) -> storage.put(key, contents.of(id)));
    }

    private void requireAll(Storage storage, FileSet files) throws Exception {
        Caller.require(Set.copyOf(storage.list(files.folder())).equals(Set.copyOf(files.keys())), "the keys differ");
        forEach(files, (contents, key, id) -> contents.require(storage, key, id));
    }

    private void forEach(FileSet files, FileAction action) throws Exception {
        Threads.run(files.writers(), writer -> {
            Contents contents = new Contents(seed, files.sizeBytes());
            for (int number = 0; number < files.filesEach(); number++) {
                long id = files.id(writer, number);
                action.run(contents, files.key(id), id);
            }
        });
    }

    private static void await(KeplerNode node, String what, Callable<Boolean> hasEnded) throws Exception {
        long begun = System.nanoTime();
        while (!hasEnded.call()) {
            if (secondsSince(begun) > Nodes.PATIENCE.toSeconds()) {
                throw new IllegalStateException(what + " does not end: " + node.health());
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    static double secondsSince(long begunNanos) {
        return (System.nanoTime() - begunNanos) / 1e9;
    }
}
