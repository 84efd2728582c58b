package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.nio.KeplerFileSystems;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A process of {@link MixedClientsIT}, with two file systems. It uses only the public API, so it runs on the jar of any release. It
 * records each race that it wins as a local file, and ends at any exception that the manual does not name.
 */
final class RacingClient {
    static final List<String> RACERS = List.of("old-1", "new-1", "old-2", "new-2");
    static final int ROUNDS = 8;
    static final int LINES = 3;

    private final String name;
    private final Path shared;
    private final Path local;

    private RacingClient(String name, Path shared, Path local) {
        this.name = name;
        this.shared = shared;
        this.local = local;
    }

    /** Takes "old" or "new", a local directory, and the URLs of two nodes. */
    public static void main(String[] arguments) throws InterruptedException {
        ExecutorCompletionService<Boolean> racers = new ExecutorCompletionService<>(Executors.newCachedThreadPool());
        for (int number = 1; number <= 2; number++) {
            Bucket bucket = KeplerCluster.connect(arguments[1 + number]).bucket("shared");
            Path shared = KeplerFileSystems.of(bucket).getPath("/work");
            var unused =
                    racers.submit(new RacingClient(arguments[0] + "-" + number, shared, Path.of(arguments[1]))::run);
        }
        try {
            racers.take().get();
            racers.take().get();
        } catch (ExecutionException failure) {
            failure.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private boolean run() throws Exception {
        for (int round = 0; round < ROUNDS; round++) {
            int role = (RACERS.indexOf(name) + round) % RACERS.size();
            createAndTake(round, role);
            Path draft = Files.writeString(shared.resolve("draft-" + round + name), name);
            Path published = shared.resolve("published-" + round);
            race("publish-" + round, role, FileAlreadyExistsException.class, () -> Files.move(draft, published));
            appendAndRotate(round, role);
            meet("count-" + round);
            count();
        }
        return true;
    }

    private void createAndTake(int round, int role) throws Exception {
        Path job = shared.resolve("job-" + round);
        Path taken = shared.resolve("taken-" + round + name);
        race("create-" + round, role, FileAlreadyExistsException.class, () -> Files.writeString(job, name, CREATE_NEW));
        race("take-" + round, role, NoSuchFileException.class, () -> {
            if (deletes(name, round)) {
                Files.delete(job);
                return job;
            }
            return role % 2 == 0 ? Files.move(job, taken, ATOMIC_MOVE) : Files.move(job, taken);
        });
        if (!Files.notExists(job)) {
            throw new IllegalStateException(name + " still finds " + job);
        }
    }

    static boolean deletes(String racer, int round) {
        return racer.endsWith(round < ROUNDS / 2 ? "1" : "2");
    }

    /** One file system of each release rotates the log between its lines. */
    private void appendAndRotate(int round, int role) throws Exception {
        Path log = shared.resolve("log");
        meet("append-" + round);
        for (int line = 0; line < LINES; line++) {
            Files.writeString(log, name + " " + (round * LINES + line) + "\n", CREATE, APPEND);
            if (line == 0 && role < 2) {
                wins(NoSuchFileException.class, () -> Files.move(log, shared.resolve("log-" + round + name)));
            }
        }
    }

    private void count() throws IOException {
        try (FileChannel counter = FileChannel.open(shared.resolve("counter"), READ, WRITE)) {
            FileLock lock = counter.lock();
            Path alone = Files.createFile(local.resolve("holder"));
            counter.write(UTF_8.encode("+"), counter.size());
            Files.delete(alone);
            lock.release();
        }
    }

    /** The racers take turns at a head start, so that the slower release gets to each of its steps too. */
    private void race(String race, int role, Class<? extends IOException> loss, Callable<?> call) throws Exception {
        meet(race);
        Thread.sleep(role == 0 ? 0 : ThreadLocalRandom.current().nextInt(150));
        if (wins(loss, call)) {
            Files.writeString(local.resolve(race), name + "\n", CREATE, APPEND);
        }
    }

    private static boolean wins(Class<? extends IOException> loss, Callable<?> call) throws Exception {
        try {
            call.call();
            return true;
        } catch (IOException failure) {
            if (loss.isInstance(failure)) {
                return false;
            }
            throw failure;
        }
    }

    private void meet(String race) throws IOException, InterruptedException {
        Path arrivals = Files.write(local.resolve("before-" + race), new byte[1], CREATE, APPEND);
        while (Files.size(arrivals) < RACERS.size()) {
            Thread.sleep(2);
        }
    }
}
