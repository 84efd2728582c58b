package io.keplerfs.sim.paths;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.PutOptions;
import io.keplerfs.nio.Intercepted;
import io.keplerfs.nio.VirtualEnvironment;
import io.keplerfs.values.VersionId;
import java.io.Serializable;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * The process of one caller, from its start until it dies. It delays each call to the cluster by a random time, which decides the races.
 * With faults, it also loses requests and responses, repeats changes of notes, stalls for longer than a lease, and is killed.
 *
 * <p>Its timers run in its pauses, on its own thread. A second thread could wait for a monitor, which virtual time does not see.
 */
final class CallerProcess extends VirtualEnvironment implements Intercepted {
    private static final Set<String> WRITES = Set.of(
            "put",
            "changePath",
            "append",
            "join",
            "delete",
            "annotate",
            "Versions.replaceNotes",
            "Versions.delete",
            "PartUpload.complete");
    private static final Set<String> PARALLEL_READS = Set.of("findAsync", "listPageAsync");
    /** A simulated node that gives no answer for this long may still carry the call out. */
    private static final Duration GIVEN_UP_AFTER = Duration.ofSeconds(40);

    private static final int QUICK_PAUSES = 10;
    private static final Duration SLOW_PAUSE = Duration.ofSeconds(2);

    final Site.Connection connection;
    final Bucket bucket;

    private final String name;
    private final Site site;
    private final Bucket real;
    private final SplittableRandom random;
    private final Faults rates;
    private Consumer<String> beforeRequest = method -> {};
    private int faults;
    private int pausesOfCall;
    private boolean isKilled;

    /** One of so many writes has each fault, and none if that is 0. A read has an eighth of the kills and stalls. */
    record Faults(int kill, int stall, int lostRequest, int lostResponse) implements Serializable {
        static final Faults NONE = new Faults(0, 0, 0, 0);
        static final Faults KILLS = new Faults(8, 0, 0, 0);
        static final Faults STALLS = new Faults(0, 12, 0, 0);
        static final Faults LOST_RESPONSES = new Faults(0, 0, 0, 4);

        static Faults draw(SplittableRandom random) {
            return random.nextInt(4) == 0
                    ? NONE
                    : new Faults(rate(random, 8), rate(random, 12), rate(random, 8), rate(random, 4));
        }

        private static int rate(SplittableRandom random, int highest) {
            return random.nextInt(3) == 0 ? highest : 6 * highest;
        }
    }

    CallerProcess(
            String name,
            Site site,
            Site.Connection connection,
            String bucket,
            SplittableRandom random,
            Faults rates,
            boolean takesSingleSteps) {
        super(random.nextLong(), new AtomicLong());
        this.name = name;
        this.site = site;
        this.connection = connection;
        this.real = connection.cluster().bucket(bucket);
        // Half of the file systems take the steps of a move themselves, and race with those that leave it to their
        // node.
        this.bucket = !takesSingleSteps && random.nextBoolean() ? wrapInner(real) : wrap(real);
        this.random = random;
        this.rates = rates;
    }

    /** @param listener gets the name of the method, on the thread of the caller */
    void beforeEachRequest(Consumer<String> listener) {
        beforeRequest = listener;
    }

    /** Counts the faults so far. */
    int faults() {
        return faults;
    }

    boolean hadFaultSince(int count) {
        return faults > count || site.isFaulty();
    }

    boolean isKilled() {
        return isKilled;
    }

    @Override
    public long nanoTime() {
        return site.nanoTime();
    }

    @Override
    public Instant now() {
        return site.now();
    }

    void beginCall() {
        pausesOfCall = 0;
    }

    /** A call that keeps polling oversleeps, or the wait for one dead holder would cost more than the rest of its round. */
    @Override
    public void pause(Duration time) {
        site.sleep(++pausesOfCall > QUICK_PAUSES && time.compareTo(SLOW_PAUSE) < 0 ? SLOW_PAUSE : time);
        runDueTimers();
    }

    @Override
    public Object around(String method, Object[] arguments, Call call) throws Throwable {
        if (!PARALLEL_READS.contains(method)) {
            return sendNow(method, arguments, call);
        }
        LateRead read = new LateRead(() -> sendNow(method, arguments, call));
        if (random.nextBoolean()) {
            read.await();
        }
        return read;
    }

    /** A read that runs in parallel with later ones. It reaches the cluster either at once, or when its caller needs the answer. */
    private static final class LateRead extends CompletableFuture<Object> {
        private final Call send;

        LateRead(Call send) {
            this.send = send;
        }

        void await() {
            try {
                complete(((CompletableFuture<?>) send.run()).join());
            } catch (Error killed) {
                throw killed;
            } catch (Throwable failure) {
                completeExceptionally(failure);
            }
        }

        @Override
        public Object get() throws InterruptedException, ExecutionException {
            if (!isDone()) {
                await();
            }
            return super.get();
        }
    }

    private Object sendNow(String method, Object[] arguments, Call call) throws Throwable {
        beforeRequest.accept(method);
        boolean writes = WRITES.contains(method);
        isKilled = isKilled || strikes("kill", rates.kill * (writes ? 1 : 8));
        requireAlive();
        site.sleep(
                strikes("stall", rates.stall * (writes ? 1 : 8)) ? Duration.ofMillis(random.nextInt(30_000)) : delay());
        requireAlive();
        if (!writes) {
            return send(method, arguments, call);
        }
        IndeterminateException lost = new IndeterminateException("the test has lost a message", idOf(arguments));
        if (strikes("lost request", rates.lostRequest)) {
            throw lost;
        }
        boolean losesResponse = strikes("lost response", rates.lostResponse);
        long sentNanos = nanoTime();
        try {
            Object result = send(method, arguments, call);
            if (method.equals("Versions.replaceNotes") && strikes("repeated request", rates.lostResponse)) {
                result = send(method, arguments, call);
            }
            if (!losesResponse) {
                return result;
            }
        } catch (KeplerException failure) {
            if (!losesResponse && nanoTime() - sentNanos < GIVEN_UP_AFTER.toNanos()) {
                throw failure;
            }
        }
        throw lost;
    }

    private Object send(String method, Object[] arguments, Call call) throws Throwable {
        Object outcome = "";
        try {
            Object result = call.run();
            outcome = result;
            return result;
        } catch (KeplerException failure) {
            outcome = failure;
            requireAlive();
            throw failure;
        } finally {
            if (Boolean.getBoolean("sim.calls")) {
                site.note("call", name + " " + method + " " + Arrays.toString(arguments) + " -> " + outcome);
            }
        }
    }

    private Duration delay() {
        return Duration.ofMillis(random.nextInt(1 << random.nextInt(8)));
    }

    private void requireAlive() {
        if (isKilled || !connection.isAlive().getAsBoolean()) {
            isKilled = true;
            faults++;
            throw new Killed();
        }
    }

    private boolean strikes(String fault, int oneIn) {
        boolean strikes = oneIn > 0 && random.nextInt(oneIn) == 0;
        if (strikes) {
            faults++;
            site.note(fault + " of a caller", name);
        }
        return strikes;
    }

    /** Gives a write an id, as a client does before it sends it. */
    private VersionId idOf(Object[] arguments) {
        VersionId fresh = VersionId.notBefore(now().toEpochMilli(), random());
        int last = arguments.length - 1;
        if (arguments[last] instanceof PutOptions options) {
            arguments[last] = options.version().isPresent() ? options : options.withVersion(fresh);
            return options.version().orElse(fresh);
        } else if (arguments[last] instanceof DeleteOptions options) {
            arguments[last] = options.version().isPresent() ? options : options.withVersion(fresh);
            return options.version().orElse(fresh);
        }
        return fresh;
    }
}
