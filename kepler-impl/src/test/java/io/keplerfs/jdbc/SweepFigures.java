package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sweeps many files beside clients, and prints the times of the sweeps and the latency of the clients. One heap holds a node with a store
 * on disk, the sweeper and the clients. The rows are in PostgreSQL, and 5 % of them are deleted after a first reading.
 *
 * <pre>{@code
 * mvn -B test -Psim -pl kepler-api,kepler-impl -Dsurefire.failIfNoSpecifiedTests=false -Dtest=SweepFigures -Dfiles=100000 \
 *     -Dsurefire.jvm.extra='-Xmx256m -Djunit.jupiter.execution.timeout.mode=disabled'
 * }</pre>
 *
 * <p>{@code -Dseconds} is the length of each of the three windows without a sweep, by default 10. {@code -Dfilled=DIRECTORY} keeps the
 * filled store, so that later runs only copy it. With {@code -DonlyFill}, a run ends after the filling.
 */
class SweepFigures {
    private static final int FILES = Integer.getInteger("files", 100_000);
    private static final Duration WINDOW = Duration.ofSeconds(Long.getLong("seconds", 10));
    private static final String QUERY = "SELECT file_key FROM document";
    private static final int UNUSED_EVERY = 20;
    private static final int PUTS_AT_ONCE = 512;
    private static final int ROWS_PER_INSERT = 10_000;

    /** Each client makes a put or a get at this interval, so together they make 100 of each in a second. */
    private static final Duration PACE = Duration.ofMillis(20);

    private static final int CLIENTS = 4;
    private static final int FILES_PER_CLIENT = 100;
    private static final int CLIENT_FILE_BYTES = 4096;

    @TempDir
    private Path home;

    /** The latencies of one state, in nanoseconds. Thread-safe. */
    private static final class Latencies {
        private final LongStream.Builder puts = LongStream.builder();
        private final LongStream.Builder gets = LongStream.builder();

        synchronized void add(boolean isPut, long nanos) {
            (isPut ? puts : gets).add(nanos);
        }

        /** Ends the recording. */
        synchronized long[] sorted(boolean isPut) {
            return (isPut ? puts : gets).build().sorted().toArray();
        }
    }

    @Test
    void sweepBesideClients() throws Exception {
        long heapBytes = Runtime.getRuntime().maxMemory();
        assertThat(heapBytes).as("the heap, which -Xmx limits").isLessThanOrEqualTo(256 << 20);
        Path data = filledStore();
        if (Boolean.getBoolean("onlyFill")) {
            return;
        }
        DatabaseServer server = DatabaseServer.postgres();
        try (KeplerNode node = KeplerNode.start(KeplerOptions.local("a", data).build())) {
            assertThat(node.awaitReady(Duration.ofMinutes(5))).isTrue();
            DataSource database = UrlDataSource.of(server.url());
            insertRows(database);
            UploadSweeper sweeper = UploadSweeper.of(node.cluster(), "files/documents/", database, QUERY)
                    .withAfter(Duration.ofSeconds(1));
            System.out.printf(Locale.ROOT, "%,d files in a heap of %d MiB%n", FILES, heapBytes >> 20);
            measureReadings(node.cluster(), database);
            measure(node.cluster().bucket("files"), sweeper);
        } finally {
            server.stop();
        }
    }

    /** Has the form that {@code KeplerTemplate.store} gives a key. */
    private static String key(int number) {
        SplittableRandom random = new SplittableRandom(number);
        return "documents/" + new UUID(random.nextLong(), random.nextLong()) + "-invoice " + number + ".pdf";
    }

    private Path filledStore() throws Exception {
        Path data = home.resolve("data");
        String kept = System.getProperty("filled");
        if (kept == null) {
            fill(data);
            return data;
        }
        Path filled = Files.createDirectories(Path.of(kept)).resolve(FILES + "-files");
        if (!Files.exists(filled)) {
            Path partial = Files.createTempDirectory(Path.of(kept), "partial");
            fill(partial);
            Files.move(partial, filled);
        }
        try (Stream<Path> all = Files.walk(filled)) {
            for (Path each : all.toList()) {
                Files.copy(each, data.resolve(filled.relativize(each)));
            }
        }
        return data;
    }

    /** Only the filling goes without fsync. */
    private static void fill(Path data) throws Exception {
        try (KeplerNode node =
                KeplerNode.start(KeplerOptions.local("a", data).fsync(false).build())) {
            Bucket bucket = node.cluster().createBucket("files");
            PutOptions typed = PutOptions.defaults().withContentType("application/pdf");
            Semaphore room = new Semaphore(PUTS_AT_ONCE);
            AtomicReference<Throwable> failure = new AtomicReference<>();
            long begun = System.nanoTime();
            for (int number = 0; number < FILES && failure.get() == null; number++) {
                room.acquire();
                var unused = bucket.putAsync(key(number), new byte[1], typed).whenComplete((file, thrown) -> {
                    failure.compareAndSet(null, thrown);
                    room.release();
                });
            }
            room.acquire(PUTS_AT_ONCE);
            assertThat(failure.get()).isNull();
            double seconds = (System.nanoTime() - begun) / 1e9;
            System.out.printf(Locale.ROOT, "filled in %.1f s, %,.0f files/s%n", seconds, FILES / seconds);
        }
    }

    private static void insertRows(DataSource database) throws Exception {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement();
                PreparedStatement insert = connection.prepareStatement("INSERT INTO document SELECT unnest(?)")) {
            statement.execute("CREATE TABLE document (file_key TEXT)");
            for (int from = 0; from < FILES; from += ROWS_PER_INSERT) {
                Object[] keys = IntStream.range(from, Math.min(FILES, from + ROWS_PER_INSERT))
                        .mapToObj(SweepFigures::key)
                        .toArray();
                insert.setArray(1, connection.createArrayOf("text", keys));
                insert.execute();
            }
            statement.execute("VACUUM ANALYZE document");
        }
    }

    /** Fills the ledger, times three readings that each learn one key, and deletes the rows of the files that are to move. */
    private static void measureReadings(KeplerCluster cluster, DataSource database) throws Exception {
        SweepTurns turns = new SweepTurns(
                new SweepSettings(cluster, "files/documents/", new KeyQuery(database, QUERY), QUERY),
                SweepClock.PROCESS);
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            for (int reading = 0; reading < 4; reading++) {
                statement.execute("INSERT INTO document VALUES ('documents/brief-" + reading + "')");
                SweepReport report = turns.run(turns.read(), Sweep.Kind.READING).orElseThrow();
                assertThat(report.problem()).isEmpty();
                LastReading last = turns.read().state().reading();
                System.out.printf(
                        Locale.ROOT,
                        "reading %d: the query takes %.2f s of %.2f s, and the next may follow after %d s%n",
                        reading,
                        last.took().toMillis() / 1e3,
                        report.duration().toMillis() / 1e3,
                        last.rest().toSeconds());
            }
            statement.execute("DELETE FROM document WHERE file_key LIKE 'documents/brief-%'"
                    + " OR substring(file_key FROM ' (\\d+)\\.pdf')::int % " + UNUSED_EVERY + " = 0");
            // Otherwise PostgreSQL would do this work during one of the windows.
            statement.execute("VACUUM ANALYZE document");
            statement.execute("CHECKPOINT");
        }
    }

    private static void measure(Bucket bucket, UploadSweeper sweeper) throws Exception {
        Latencies quiet = new Latencies();
        Latencies moving = new Latencies();
        Latencies looking = new Latencies();
        Callable<Boolean> window = () -> {
            Thread.sleep(WINDOW.toMillis());
            return true;
        };
        Latencies warmUp = new Latencies();
        besideClients(bucket, warmUp, window);
        besideClients(bucket, quiet, window);
        SweepReport first = besideClients(bucket, moving, sweeper::sweep);
        besideClients(bucket, quiet, window);
        SweepReport second = besideClients(bucket, looking, sweeper::sweep);
        besideClients(bucket, quiet, window);

        long unused = ((long) FILES + UNUSED_EVERY - 1) / UNUSED_EVERY;
        assertThat(List.of(first, second))
                .allMatch(report -> report.problem().isEmpty() && report.missing() == 0, "sound");
        assertThat(List.of(first.files(), first.trashed())).containsExactly((long) FILES, unused);
        assertThat(List.of(second.files(), second.trashed())).containsExactly(FILES - unused, 0L);
        System.out.printf(
                Locale.ROOT,
                "the sweep that moves %,d files: %.1f s. The sweep that finds nothing: %.1f s%n",
                unused,
                first.duration().toMillis() / 1e3,
                second.duration().toMillis() / 1e3);
        for (boolean isPut : List.of(true, false)) {
            String call = isPut ? "put" : "get";
            long[] usual = quiet.sorted(isPut);
            print(call + ", no sweep", usual, usual);
            print(call + ", sweep that moves", moving.sorted(isPut), usual);
            print(call + ", sweep that finds nothing", looking.sorted(isPut), usual);
        }
    }

    private static <T> T besideClients(Bucket bucket, Latencies latencies, Callable<T> work) throws Exception {
        AtomicBoolean isOver = new AtomicBoolean();
        ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
        List<Future<Boolean>> clients = new ArrayList<>();
        for (int client = 0; client < CLIENTS; client++) {
            int number = client;
            clients.add(threads.submit(() -> call(bucket, number, latencies, isOver)));
        }
        try {
            return work.call();
        } finally {
            isOver.set(true);
            threads.shutdown();
            for (Future<Boolean> client : clients) {
                client.get();
            }
        }
    }

    /** A call that the one before it has delayed counts from the time at which it was due, so a stall shows in every call that it holds up. */
    private static boolean call(Bucket bucket, int client, Latencies latencies, AtomicBoolean isOver) throws Exception {
        byte[] content = new byte[CLIENT_FILE_BYTES];
        new SplittableRandom(client).nextBytes(content);
        long due = System.nanoTime() + PACE.toNanos() * client / CLIENTS;
        for (int count = 0; !isOver.get(); count++, due += PACE.toNanos()) {
            long begun = due;
            while (System.nanoTime() - due < 0) {
                LockSupport.parkNanos(due - System.nanoTime());
                begun = System.nanoTime();
            }
            String key = "clients/" + client + "/" + count / 2 % FILES_PER_CLIENT;
            boolean isPut = count % 2 == 0;
            if (isPut) {
                bucket.put(key, content);
            } else if (!Arrays.equals(bucket.get(key), content)) {
                throw new AssertionError(key + " has other content");
            }
            latencies.add(isPut, System.nanoTime() - begun);
        }
        return true;
    }

    private static void print(String state, long[] sorted, long[] usual) {
        System.out.printf(
                Locale.ROOT,
                "%-30s %6d calls, median %7.2f ms (%.2f times), 99th percentile %7.2f ms (%.2f times)%n",
                state,
                sorted.length,
                millisAt(50, sorted),
                millisAt(50, sorted) / millisAt(50, usual),
                millisAt(99, sorted),
                millisAt(99, sorted) / millisAt(99, usual));
    }

    private static double millisAt(int percentile, long[] sorted) {
        return sorted[sorted.length * percentile / 100] / 1e6;
    }
}
