package io.keplerfs.sim.paths;

import io.keplerfs.KeplerException;
import io.keplerfs.nio.AllowedDifference;
import io.keplerfs.nio.Intercepted;
import io.keplerfs.sim.paths.Call.Kind;
import io.keplerfs.sim.paths.Call.Outcome;
import java.io.IOException;
import java.nio.channels.FileLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Lets two or three file systems and one caller without a file system race in a directory of their own. A round draws a few of the names
 * and jobs, so that its callers meet often. It is short, because each call of unknown outcome doubles the cost of its check.
 */
public final class Round {
    /** Begins the violation of a history for which the search has neither found an order nor tried all. */
    public static final String UNDECIDED = "the search gives up";

    static final List<String> FILES = List.of("a", "b", "d/x", "d/y", "d/e/z");
    private static final List<String> DIRECTORIES = List.of("d", "d/e", "f");
    private static final int JOBS_EACH = 7;
    /** Callers stop after so many calls of unknown outcome. */
    private static final int MOST_UNKNOWN = 4;

    public final String directory;

    final Site site;
    final PathHistory history = new PathHistory();
    final List<String> files;
    final List<String> directories;
    final List<PathCaller.Job> jobs;
    final List<BucketCaller.Job> bucketJobs;
    final boolean hasQuota;
    /** Whether some holders keep their lease for longer than it lasts without a renewal. */
    final boolean hasLongWork;
    /** The locks that are not released, by the calls that took them. */
    final Map<Call, FileLock> locks = new LinkedHashMap<>();

    private final String bucket;
    private final SplittableRandom random;
    private final CallerProcess.Faults faults;
    private final boolean takesSingleSteps;
    private final int largeOneIn;
    private final List<String> failures = new ArrayList<>();
    private int contents;
    private boolean isOver;

    interface NewCaller<C extends Caller> {
        C of(String name, Round round, CallerProcess process, SplittableRandom random);
    }

    /**
     * @param mayHaveQuota the same for all rounds in the bucket, because a node learns late that a quota is gone
     * @param focus empty to draw the jobs, names and faults
     */
    Round(
            Site site,
            String bucket,
            String directory,
            boolean mayHaveQuota,
            Optional<Focus> focus,
            SplittableRandom random) {
        this.site = site;
        this.bucket = bucket;
        this.directory = directory;
        this.random = random;
        hasQuota = mayHaveQuota;
        faults = focus.map(Focus::faults).orElseGet(() -> CallerProcess.Faults.draw(random));
        takesSingleSteps = focus.map(Focus::takesSingleSteps).orElse(false);
        hasLongWork = focus.map(Focus::hasLongWork).orElseGet(() -> random.nextInt(4) == 0);
        largeOneIn = random.nextInt(16) == 0 ? 4 : Integer.MAX_VALUE;
        files = focus.map(Focus::files).orElseGet(() -> some(FILES, random.nextInt(3) == 0 ? 3 : 2));
        directories = some(DIRECTORIES, random.nextInt(1, 3));
        jobs = focus.map(Focus::jobs).orElseGet(this::drawJobs);
        bucketJobs = focus.map(Focus::bucketJobs).orElseGet(this::drawBucketJobs);
    }

    private List<BucketCaller.Job> drawBucketJobs() {
        List<BucketCaller.Job> drawn = some(List.of(BucketCaller.Job.values()), random.nextInt(4));
        drawn.remove(BucketCaller.Job.QUOTA);
        if (hasQuota) {
            drawn.add(BucketCaller.Job.QUOTA);
        }
        return drawn;
    }

    private List<PathCaller.Job> drawJobs() {
        if (random.nextBoolean()) {
            return some(List.of(Theme.values()), 1).get(0).jobs;
        }
        List<PathCaller.Job> drawn = some(List.of(PathCaller.Job.values()), random.nextInt(2, 8));
        drawn.add(PathCaller.Job.READ);
        drawn.add(random.nextBoolean() ? PathCaller.Job.WRITE : PathCaller.Job.LIST);
        return drawn;
    }

    private <T> List<T> some(List<T> all, int count) {
        List<T> left = new ArrayList<>(all);
        List<T> drawn = new ArrayList<>();
        while (drawn.size() < count) {
            drawn.add(left.remove(random.nextInt(left.size())));
        }
        return drawn;
    }

    /** The names that a listing can show in this round. */
    List<String> entriesOf(String directory) {
        Stream<String> possible = DIRECTORIES.stream()
                .filter(one -> jobs.contains(PathCaller.Job.MOVE_DIRECTORY)
                        || Stream.concat(files.stream(), directories.stream()).anyMatch(name -> name.startsWith(one)));
        return Stream.concat(files.stream(), possible)
                .filter(name -> ModelState.parentOf(name).equals(directory))
                .toList();
    }

    /** Completes when all callers have ended, and one more has looked at what they have left. */
    public CompletableFuture<?> run() {
        return site.start(this::prepare).thenCompose(isReady -> {
            if (!Boolean.TRUE.equals(isReady)) {
                return CompletableFuture.completedFuture(null);
            }
            List<CompletableFuture<?>> callers = new ArrayList<>();
            for (int number = random.nextInt(2, 4); number > 0; number--) {
                callers.add(start(number, PathCaller::new));
            }
            if (!bucketJobs.isEmpty()) {
                callers.add(start(4, BucketCaller::new));
            }
            return CompletableFuture.allOf(callers.toArray(CompletableFuture<?>[]::new))
                    .thenCompose(ended -> site.start(this::finish).thenApply(finished -> null));
        });
    }

    /** Creates some of the names. A file that comes through the bucket leaves its directory without a marker. */
    private boolean prepare() {
        try {
            BucketCaller direct = healthy(BucketCaller::new);
            PathCaller caller = healthy(PathCaller::new);
            direct.process.bucket.put(directory + "/", new byte[0]);
            for (String file : files) {
                if (random.nextInt(3) > 0) {
                    direct.put(file);
                } else if (file.contains("/") && random.nextInt(6) > 0) {
                    caller.createDirectory(ModelState.parentOf(file), true);
                }
            }
            return true;
        } catch (KeplerException | Intercepted.Killed noDirectory) {
            if (!site.isFaulty() && !hasQuota) {
                fail("the directory of the round is not created: " + noDirectory);
            }
            return false;
        }
    }

    <C extends Caller> C healthy(NewCaller<C> factory) throws KeplerException {
        return factory.of(
                "p0",
                this,
                new CallerProcess(
                        "p0",
                        site,
                        site.connect(0),
                        bucket,
                        random.split(),
                        CallerProcess.Faults.NONE,
                        takesSingleSteps),
                random.split());
    }

    /** A caller starts anew after it was killed. */
    private CompletableFuture<?> start(int number, NewCaller<?> factory) {
        SplittableRandom own = random.split();
        String name = "p" + number;
        return site.start(() -> {
            Caller caller = null;
            for (int job = 0; job < JOBS_EACH && unknown() < MOST_UNKNOWN; job++) {
                try {
                    if (caller == null || caller.process.isKilled()) {
                        caller = factory.of(
                                name,
                                this,
                                new CallerProcess(
                                        name,
                                        site,
                                        site.connect(number),
                                        bucket,
                                        own.split(),
                                        faults,
                                        takesSingleSteps),
                                own);
                    }
                    caller.think();
                    caller.act();
                } catch (IOException | Intercepted.Killed outsideTheHistory) {
                    // Only a call that changes none of the names gets here.
                    site.sleep(Duration.ofMillis(100));
                }
            }
            return true;
        });
    }

    private long unknown() {
        return history.calls().stream()
                .filter(call -> call.is(Outcome.UNKNOWN) && !call.failure.isEmpty())
                .count();
    }

    private boolean finish() {
        isOver = true;
        inspect();
        Set<String> checked = new HashSet<>();
        for (Call holder : site.isFaulty() ? List.<Call>of() : List.copyOf(history.calls())) {
            if (holder.isTroubled
                    && (holder.kind == Kind.LOCKS || holder.kind == Kind.RESERVES)
                    && checked.add(holder.kind + holder.name)) {
                try {
                    healthy(PathCaller::new).takeOverFrom(holder);
                } catch (KeplerException failure) {
                    fail("no file system starts: " + failure);
                }
            }
        }
        return true;
    }

    /** Reads all names through a new file system. Returns whether each call was answered. */
    public boolean inspect() {
        if (history.calls().isEmpty()) {
            return true;
        }
        try {
            PathCaller caller = healthy(PathCaller::new);
            // A read of a file completes its crashed move, so one listing comes before most reads.
            List<Call> calls =
                    new ArrayList<>(List.of(caller.read(files.get(0)), caller.list(ModelState.parentOf(files.get(1)))));
            files.forEach(file -> calls.add(caller.read(file)));
            Stream.concat(Stream.of(""), DIRECTORIES.stream()).forEach(name -> calls.add(caller.list(name)));
            return calls.stream().noneMatch(call -> call.is(Outcome.REFUSED) || call.is(Outcome.UNKNOWN));
        } catch (KeplerException noNode) {
            return false;
        }
    }

    /** Whether all callers but one have ended. */
    boolean isOver() {
        return isOver;
    }

    /** Content that no other call writes. Some needs chunks, and a little is larger than the block of a channel. */
    String newContent() {
        int padding = random.nextInt(largeOneIn) == 0 ? 66_000 : random.nextInt(4) == 0 ? 1_100 : 0;
        return "<" + ++contents + ".".repeat(padding) + ">";
    }

    void fail(String violation) {
        failures.add(violation);
    }

    /** Checks the history against a directory with these differences from a disk. */
    public Optional<String> violation(Set<AllowedDifference> allowed) {
        return failures.stream()
                .findFirst()
                .or(() -> history.violation(allowed, site.isFaulty()))
                .map(found -> found.replaceFirst("(?m)$", " in " + directory));
    }
}
