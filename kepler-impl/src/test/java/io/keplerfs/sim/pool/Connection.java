package io.keplerfs.sim.pool;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.nio.Intercepted.Killed;
import io.keplerfs.nio.VirtualEnvironment;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Interrupts;
import java.io.ByteArrayInputStream;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The process of one caller, and its way to one node. It delays each request, and gives a call the {@link Trouble} that its caller has
 * drawn. The process dies with its node, and then throws {@link Killed} at each request.
 */
final class Connection extends VirtualEnvironment implements SimThreads.Carrier {
    /** A node takes a write for new while its id is younger than a second. Half of the late repetitions come after that. */
    static final Duration LATEST_REPETITION = Duration.ofSeconds(2);

    private static final Pattern READS = Pattern.compile("(find|head|snapshot|list|read|parts|changePage).*");

    /** After 64 other writes, a restart lets a write happen again. Each call may be several writes. {@link Sequences} goes beyond them. */
    private static final int MOST_CALLS_BETWEEN = 20;

    enum Trouble {
        NONE,
        /** A proxy sends the writes twice: at once, after it has lost the answer, or late. */
        REPEATS,
        /** The thread is interrupted before the call, or between two of its requests. */
        INTERRUPT,
        /** The process dies before a request, or before its answer. */
        DEATH
    }

    /** A request whose write has succeeded. */
    interface Repeatable {
        /**
         * Sends it through any node, and waits for the answer.
         *
         * @param asRetry whether it says that it is a retry, which the duplicate of a proxy does not
         */
        void sendAgain(boolean asRetry);
    }

    final WholeNode node;
    /** Its calls block. */
    final KeplerCluster cluster;

    private final World world;
    private final SimProcess life;
    private final Supplier<List<WholeNode>> peers;
    private final BooleanSupplier isCalm;
    private final Duration distance;
    private Trouble trouble = Trouble.NONE;
    private int requestsBeforeTrouble;
    private LongSupplier callsSince = () -> 0;
    private boolean isDead;
    private boolean wasInterrupted;
    private boolean hasWritten;
    private boolean hasFailed;
    private boolean failsOver;
    private long longestDoubtNanos;
    private String story = "";
    private @Nullable List<Repeatable> keptWrites;
    private @Nullable CompletableFuture<?> pathChange;
    private @Nullable CompletableFuture<?> lastAnswer;

    /**
     * @param peers the nodes that may take its requests at present
     * @param isCalm whether all nodes reach each other
     * @param distance the least time that a request needs to reach the node
     */
    Connection(
            World world, WholeNode node, Supplier<List<WholeNode>> peers, BooleanSupplier isCalm, Duration distance) {
        super(world.random.nextLong(), new AtomicLong());
        this.world = world;
        this.node = node;
        this.life = node.life();
        this.peers = peers;
        this.isCalm = isCalm;
        this.distance = distance;
        cluster = world.threads.carried(node.cluster(), this);
    }

    /** @param callsSince counts the calls on the same files that begin after this one */
    void beginCall(Trouble drawn, LongSupplier callsSince) {
        this.callsSince = callsSince;
        trouble = drawn;
        requestsBeforeTrouble = world.oneIn(2) ? 0 : world.random.nextInt(world.oneIn(4) ? 16 : 6);
        hasWritten = false;
        hasFailed = false;
        longestDoubtNanos = 0;
        failsOver = false;
        story = "";
        pathChange = null;
        lastAnswer = null;
        if (trouble == Trouble.INTERRUPT && requestsBeforeTrouble == 0) {
            interrupt();
        }
    }

    /**
     * Sends the further requests of the present call to any node, as a remote client does with a retry. If the process has died, they
     * are those of a successor that knows the id of the write.
     */
    void failOver() {
        trouble = Trouble.NONE;
        if (life.isDead()) {
            world.count("retry after a crash");
        }
        failsOver = true;
    }

    /** Returns a list that receives each further write that succeeds. */
    List<Repeatable> keepWrites() {
        keptWrites = new ArrayList<>();
        return keptWrites;
    }

    /** Returns whether the thread was interrupted. */
    boolean endCall() {
        failsOver = false;
        trouble = Trouble.NONE;
        boolean isInterrupted = Thread.interrupted();
        if (wasInterrupted && !isInterrupted) {
            world.violation("a call has swallowed the interrupt of its thread");
        }
        wasInterrupted = false;
        return isInterrupted;
    }

    /** Whether the present call has sent a write. */
    boolean hasWritten() {
        return hasWritten;
    }

    /** Whether a request of the present call has had no clear answer. */
    boolean hasFailed() {
        return hasFailed;
    }

    /** The longest time after which a request of the present call has ended as indeterminate. */
    Duration longestDoubt() {
        return Duration.ofNanos(longestDoubtNanos);
    }

    /** The change of a path that the node still runs for the present call. */
    Optional<CompletableFuture<?>> runningPathChange() {
        return pathChange == null || pathChange.isDone() ? Optional.empty() : Optional.of(pathChange);
    }

    /** Whether a node still runs the last request of the present call, whose caller has died. */
    boolean hasRunningRequest() {
        return lastAnswer != null && !lastAnswer.isDone();
    }

    /** What has happened to the requests of the present call. */
    String story() {
        return story;
    }

    boolean isDead() {
        isDead = isDead || life.isDead() || !peers.get().contains(node);
        return isDead;
    }

    VersionId newId() {
        return VersionId.notBefore(node.clusterMillis(), random());
    }

    @Override
    public CompletableFuture<?> send(Object target, Method method, Object[] arguments) throws Exception {
        world.threads.sleep(distance.plus(world.upTo(1L << world.random.nextInt(4))));
        boolean strikes = requestsBeforeTrouble-- == 0;
        boolean dies = strikes && trouble == Trouble.DEATH;
        requireAlive(dies && world.oneIn(3));
        if (strikes && trouble == Trouble.INTERRUPT) {
            interrupt();
        }
        hasWritten |= !READS.matcher(method.getName()).matches();
        CompletableFuture<?> answer;
        if (Interrupts.mustStop()) {
            answer = interrupted((CompletableFuture<?>) method.invoke(target, arguments));
        } else if (failsOver && target instanceof Bucket bucket) {
            answer = repeat(bucket.name(), method, arguments, () -> 0);
        } else if (keptWrites != null && target instanceof Bucket bucket) {
            answer = sendAndKeep(bucket, method, arguments, keptWrites);
        } else if (trouble == Trouble.REPEATS && target instanceof Bucket bucket) {
            answer = sendTwice(bucket, method, arguments);
        } else {
            answer = world.call(node, any -> invoke(target, method, arguments));
        }
        lastAnswer = answer;
        pathChange = method.getName().equals("changePathAsync") ? answer : null;
        requireAlive(dies);
        long sentNanos = nanoTime();
        Throwable failure = failureOf(answer);
        if (failure instanceof IndeterminateException) {
            longestDoubtNanos = Math.max(longestDoubtNanos, nanoTime() - sentNanos);
        }
        requireAlive(life.isDead());
        hasFailed |= isUnclear(failure);
        if (Boolean.getBoolean("sim.calls")) {
            story += "\n      %.4f %s %s -> %s"
                    .formatted(
                            nanoTime() / 1e9,
                            method.getName(),
                            Arrays.toString(arguments),
                            failure == null ? answer.join() : failure);
        }
        return answer;
    }

    private void requireAlive(boolean diesNow) {
        isDead |= diesNow;
        if (isDead() && !failsOver) {
            hasFailed = true;
            throw new Killed();
        }
    }

    private void interrupt() {
        world.count("interrupt of a caller");
        wasInterrupted = true;
        Thread.currentThread().interrupt();
    }

    /** The node has not answered yet, so the thread gets what the product makes of the interrupt. */
    private static CompletableFuture<?> interrupted(CompletableFuture<?> call) {
        try {
            return completedFuture(Waiting.forResult(call));
        } catch (KeplerException outcome) {
            return failedFuture(outcome);
        }
    }

    private CompletableFuture<?> sendAndKeep(Bucket bucket, Method method, Object[] arguments, List<Repeatable> kept) {
        VersionId id = identify(arguments).orElse(null);
        CompletableFuture<?> answer = world.call(node, any -> invoke(bucket, method, arguments));
        if (id != null && failureOf(answer) == null) {
            Object[] ofRetry =
                    Stream.of(arguments).map(any -> asRetryOf(id, any)).toArray();
            kept.add(asRetry -> failureOf(repeat(bucket.name(), method, asRetry ? ofRetry : arguments, () -> 0)));
        }
        return answer;
    }

    private static Object asRetryOf(VersionId id, Object argument) {
        if (argument instanceof PutOptions options) {
            return options.retryOf(id);
        }
        return argument instanceof DeleteOptions options ? options.retryOf(id) : argument;
    }

    /** A write whose condition has failed is not repeated, unless a node has declined it. Its second arrival could rightly succeed alone. */
    private CompletableFuture<?> sendTwice(Bucket bucket, Method method, Object[] arguments) {
        VersionId id = identify(arguments).orElse(null);
        CompletableFuture<?> first = world.call(node, any -> invoke(bucket, method, arguments));
        if (id == null) {
            return first;
        } else if (Stream.of(arguments).anyMatch(Connection::isFast)) {
            return failureOf(first) == null ? sendFastAgain(bucket, method, arguments, id) : first;
        }
        boolean isPlain = !method.getName().equals("changePathAsync")
                && Stream.of(arguments).anyMatch(any -> any instanceof PutOptions options && isPlain(options));
        boolean isAtOnce = isPlain && world.oneIn(3);
        boolean isDeclined =
                method.getName().equals("changePathAsync") && failureOf(first) instanceof PreconditionFailedException;
        if (!isAtOnce && !isDeclined && failureOf(first) != null) {
            return first;
        }
        world.count("repeated request");
        LongSupplier calls = callsSince;
        if (isDeclined || (!isAtOnce && world.oneIn(2))) {
            story += " (" + method.getName() + " is repeated late)";
            // L12 lets the copy of a declined request pass within a second at a node that was out of reach.
            Duration earliest =
                    Duration.ofMillis(isDeclined && !isCalm.getAsBoolean() ? LATEST_REPETITION.toMillis() : 0);
            world.loop.after(
                    earliest.plus(world.upTo(LATEST_REPETITION.toMillis())),
                    () -> repeat(bucket.name(), method, arguments, calls));
            return first;
        }
        story += " (" + method.getName() + (isAtOnce ? " is sent twice at once)" : " is repeated)");
        world.threads.sleep(world.upTo(isAtOnce ? 4 : 100));
        CompletableFuture<?> second = repeat(bucket.name(), method, arguments, calls);
        failureOf(CompletableFuture.allOf(first, second));
        if (isUnclear(failureOf(first)) || isUnclear(failureOf(second))) {
            // A proxy whose one request fails cannot say that nothing has changed.
            return failedFuture(new IndeterminateException("the proxy has lost the answer", id));
        }
        CompletableFuture<?> answer = first.isCompletedExceptionally() ? second : first;
        CompletableFuture<?> repeated = answer == first ? second : first;
        // L2 lets a repeated delete find a missing file, and one of two simultaneous copies miss its source.
        boolean foundNoFile = !answer.isCompletedExceptionally() && Boolean.FALSE.equals(answer.join());
        return foundNoFile || (isAtOnce && failureOf(repeated) instanceof NotFoundException) ? answer : repeated;
    }

    /** L30 lets a fast write happen again if it is repeated through another node. */
    private CompletableFuture<?> sendFastAgain(Bucket bucket, Method method, Object[] arguments, VersionId id) {
        world.threads.sleep(world.upTo(100));
        requireAlive(false);
        world.count("repeated fast write");
        story += " (" + method.getName() + " is repeated)";
        CompletableFuture<?> second = world.call(node, any -> invoke(bucket, method, arguments));
        return failureOf(second) == null
                ? second
                : failedFuture(new IndeterminateException("the proxy has lost the answer", id));
    }

    private static boolean isFast(Object argument) {
        return (argument instanceof PutOptions put && put.durability() == Durability.FAST)
                || (argument instanceof DeleteOptions delete && delete.durability() == Durability.FAST);
    }

    private CompletableFuture<?> repeat(String bucket, Method method, Object[] arguments, LongSupplier calls) {
        List<WholeNode> nodes = peers.get();
        CompletableFuture<Object> dropped = failedFuture(new UnavailableException("the proxy has given up"));
        return nodes.isEmpty()
                ? dropped
                : world.call(
                        world.anyOf(nodes),
                        other -> calls.getAsLong() > MOST_CALLS_BETWEEN
                                ? dropped
                                : invoke(other.bucket(bucket), method, arguments));
    }

    /** Gives a write an id, as a remote client does before it sends it. Empty for any other request. */
    private Optional<VersionId> identify(Object[] arguments) {
        for (int at = 0; at < arguments.length; at++) {
            if (arguments[at] instanceof PutOptions options) {
                PutOptions named = options.version().isPresent() ? options : options.withVersion(newId());
                arguments[at] = named;
                return named.version();
            } else if (arguments[at] instanceof DeleteOptions options) {
                DeleteOptions named = options.version().isPresent() ? options : options.withVersion(newId());
                arguments[at] = named;
                return named.version();
            }
        }
        return Optional.empty();
    }

    private static boolean isPlain(PutOptions options) {
        return options.ifMatch().isEmpty()
                && options.ifNotTag().isEmpty()
                && options.fencingToken().isEmpty()
                && !options.onlyIfAbsent()
                && !options.onlyIfPresent();
    }

    /** Each arrival of a request reads its body from the start. */
    @SuppressWarnings("unchecked") // Any future is one of objects for its readers.
    private static CompletableFuture<Object> invoke(Object target, Method method, Object[] arguments) {
        Object[] own = arguments.clone();
        for (int at = 0; at < own.length; at++) {
            if (own[at] instanceof ByteArrayInputStream body) {
                body.reset();
                own[at] = new ByteArrayInputStream(body.readAllBytes());
            }
        }
        try {
            return (CompletableFuture<Object>) Objects.requireNonNull(method.invoke(target, own));
        } catch (ReflectiveOperationException failure) {
            return failedFuture(Objects.requireNonNullElse(failure.getCause(), failure));
        }
    }

    private @Nullable Throwable failureOf(CompletableFuture<?> call) {
        if (!call.isDone()) {
            world.threads.await(call);
        }
        return call.handle((result, failure) -> CompletionFailures.unwrap(failure))
                .join();
    }

    private static boolean isUnclear(@Nullable Throwable failure) {
        return failure != null
                && !(failure instanceof PreconditionFailedException || failure instanceof NotFoundException);
    }

    @Override
    public long nanoTime() {
        return world.loop.nowNanos();
    }

    @Override
    public Instant now() {
        return Instant.ofEpochMilli(node.trueMillis());
    }

    @Override
    public void pause(Duration time) {
        world.threads.sleep(time);
        runDueTimers();
    }
}
