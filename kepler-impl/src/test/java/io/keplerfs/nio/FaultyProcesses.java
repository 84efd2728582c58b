package io.keplerfs.nio;

import io.keplerfs.Bucket;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.PutOptions;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs processes that share a bucket, each with a file system of its own. Only one runs at a time, and a seed decides at each call to the
 * cluster who goes on. It also loses requests and responses, stalls processes for longer than a lease, and kills them.
 */
final class FaultyProcesses {
    private static final List<String> WRITES =
            List.of("put", "join", "delete", "Versions.replaceNotes", "PartUpload.complete");

    /** How often each fault has happened. */
    final Map<String, Integer> faults = new TreeMap<>();

    private final Random random;
    private final List<Bucket> waysIn;
    private final AtomicLong nanos = new AtomicLong();
    private final List<Runner> runners = new ArrayList<>();
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    /** One thing that a process does. */
    interface Job {
        /** @param id unique among all jobs */
        void run(Path root, String id, Random random) throws IOException;
    }

    /** Ends a process. None of its calls reaches the cluster any more. */
    static final class Killed extends Error {}

    /** @param waysIn the same bucket through different nodes */
    FaultyProcesses(long seed, List<Bucket> waysIn) {
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.waysIn = waysIn;
    }

    long nanoTime() {
        return nanos.get();
    }

    /** A file system without faults, for the start and the end of a test. */
    Path healthyRoot() {
        return new BucketFileSystem("", waysIn.get(0), new VirtualEnvironment(random.nextLong(), nanos)).getPath("/");
    }

    /** Each process does the job so often. It starts anew after it was killed. */
    void run(int processes, int jobsEach, Job job) {
        for (int number = 0; number < processes; number++) {
            runners.add(new Runner("p" + number, waysIn.get(number % waysIn.size())));
        }
        for (Runner runner : List.copyOf(runners)) {
            Thread thread = new Thread(() -> runner.run(jobsEach, job), runner.name);
            thread.setDaemon(true);
            thread.start();
        }
        handOver();
        ended.orTimeout(3, TimeUnit.MINUTES).join();
    }

    private void handOver() {
        runners.stream()
                .min(Comparator.comparingLong(runner -> runner.wakeNanos))
                .ifPresentOrElse(
                        next -> {
                            nanos.accumulateAndGet(next.wakeNanos, Math::max);
                            next.turn.release();
                        },
                        () -> ended.complete(true));
    }

    private boolean strikes(String fault, int oneIn) {
        boolean strikes = random.nextInt(oneIn) == 0;
        faults.merge(fault, strikes ? 1 : 0, Integer::sum);
        return strikes;
    }

    private final class Runner {
        final String name;
        final Bucket bucket;
        final Semaphore turn = new Semaphore(0);
        long wakeNanos;

        Runner(String name, Bucket bucket) {
            this.name = name;
            this.bucket = bucket;
        }

        void run(int jobs, Job job) {
            turn.acquireUninterruptibly();
            try {
                Life life = new Life(this);
                for (int number = 0; number < jobs; number++) {
                    try {
                        job.run(life.root, name + "-" + number, random);
                    } catch (Killed killed) {
                        life = new Life(this);
                    }
                }
            } catch (IOException | RuntimeException | Error failure) {
                ended.completeExceptionally(failure);
            } finally {
                runners.remove(this);
                handOver();
            }
        }

        void sleep(Duration time) {
            wakeNanos = nanos.get() + time.toNanos();
            handOver();
            turn.acquireUninterruptibly();
        }
    }

    /** A process from its start until it is killed. */
    private final class Life extends VirtualEnvironment implements Intercepted {
        final Runner runner;
        final Path root;
        boolean isKilled;

        Life(Runner runner) {
            super(random.nextLong(), nanos);
            this.runner = runner;
            this.root = new BucketFileSystem("", wrap(runner.bucket), this).getPath("/");
        }

        @Override
        public void pause(Duration time) {
            runner.sleep(time);
            runDueTimers();
        }

        @Override
        public Object around(String name, Object[] arguments, Call call) throws Throwable {
            boolean writes = WRITES.contains(name);
            isKilled = isKilled || strikes("kill", writes ? 25 : 200);
            if (isKilled) {
                throw new Killed();
            }
            runner.sleep(Duration.ofMillis(
                    strikes("stall", 60) ? random.nextInt(30_000) : random.nextInt(1 << random.nextInt(8))));
            if (!writes) {
                return call.run();
            }
            IndeterminateException lost = new IndeterminateException("the test has lost a message", idOf(arguments));
            if (strikes("lost request", 20)) {
                throw lost;
            } else if (!strikes("lost response", 8)) {
                return call.run();
            }
            try {
                call.run();
            } catch (KeplerException alsoLost) {
                lost.addSuppressed(alsoLost);
            }
            throw lost;
        }

        /** Gives a put an id, as a client does before it sends it. */
        private VersionId idOf(Object[] arguments) {
            VersionId fresh = VersionId.notBefore(now().toEpochMilli(), random());
            int last = arguments.length - 1;
            if (arguments[last] instanceof PutOptions options) {
                arguments[last] = options.version().isPresent() ? options : options.withVersion(fresh);
                return options.version().orElse(fresh);
            }
            return fresh;
        }
    }
}
