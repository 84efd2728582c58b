package io.keplerfs.sim.pool;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Bucket;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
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
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The process of one caller, and its way to one node. It delays each request, and gives a call the {@link Trouble} that its caller has
 * drawn. The process dies with its node, and then throws {@link Killed} at each request.
 */
final class Connection extends VirtualEnvironment implements SimThreads.Carrier {
    /** At format level 6, a node takes a write for new while its id is younger than a second. This is safely longer. */
    static final Duration NEW_FOR = Duration.ofSeconds(2);

    private static final Pattern READS = Pattern.compile("(find|head|snapshot|list|read|parts|changePage).*");

    enum Trouble {
        NONE,
        /** A proxy sends the writes twice: at once, after it has lost the answer, or at any later time. */
        REPEATS,
        /** The thread is interrupted before the call, or between two of its requests. */
        INTERRUPT,
        /** The process dies before a request, or before its answer. */
        DEATH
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
    private int file;
    /** Whether the present call sends only one write, and retries of that. */
    private boolean isOneRequest;

    private boolean isMoving;

    private boolean isDead;
    private boolean wasInterrupted;
    private boolean hasWritten;
    private boolean hasFailed;
    private boolean failsOver;
    private long longestDoubtNanos;
    private String story = "";
    private @Nullable Caller caller;
    private @Nullable Request lastRequest;
    private @Nullable Supplier<VersionId> ids;
    private @Nullable List<Request> keptWrites;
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

    void beginCall(Caller by, Call call, Trouble drawn) {
        caller = by;
        file = call.file;
        isOneRequest = call.way != Way.PATH && call.kind.isOneRequest();
        isMoving = call.kind == Kind.MOVE;
        lastRequest = null;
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

    /** Sends the further writes under these ids, as a remote client. Returns a list that receives those that may be repeated. */
    List<Request> keepWrites(Supplier<VersionId> under) {
        ids = under;
        keptWrites = new ArrayList<>();
        return keptWrites;
    }

    boolean isMoving() {
        return isMoving;
    }

    boolean isOneRequest() {
        return isOneRequest;
    }

    /** Whether it gives the writes their ids. */
    boolean makesIds() {
        return ids != null;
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
        CompletableFuture<?> answer = Interrupts.mustStop()
                ? interrupted((CompletableFuture<?>) method.invoke(target, arguments))
                : deliver(target, method, arguments);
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

    private CompletableFuture<?> sendAndKeep(Request request, List<Request> kept) {
        CompletableFuture<?> answer = request.sendTo(node, false);
        if (failureOf(answer) == null || (request.hasLedger && request.hasAnswer())) {
            kept.add(request);
        }
        return answer;
    }

    /** The caller gets the answer to either copy. */
    private CompletableFuture<?> sendTwice(Request request, Caller sender) {
        CompletableFuture<?> first = request.sendTo(node, false);
        boolean isAtOnce = (request.hasLedger || (request.isPlain() && !request.isFast())) && world.oneIn(3);
        if (!isAtOnce && !mayRepeat(request, failureOf(first))) {
            return first;
        }
        world.count(request.isFast() ? "repeated fast write" : "repeated request");
        boolean isDeclined = !isAtOnce && !request.hasLedger && failureOf(first) != null;
        boolean staysHere = request.isFast() && !request.hasLedger;
        if (isDeclined || (!isAtOnce && !staysHere && !world.oneIn(3))) {
            story += " (" + request.name() + " is repeated late)";
            // At level 6, only the nodes that were in reach know that a new request was declined.
            sender.pool.proxy.sendLater(request, isDeclined && !isCalm.getAsBoolean() ? NEW_FOR : Duration.ZERO);
            return request.hasAnswer() ? first : lostAnswer(request);
        }
        story += " (" + request.name() + (isAtOnce ? " is sent twice at once)" : " is repeated)");
        world.threads.sleep(world.upTo(isAtOnce ? 4 : 100));
        CompletableFuture<?> second = staysHere ? request.sendTo(node, false) : sender.pool.proxy.send(request, false);
        failureOf(CompletableFuture.allOf(first, second));
        if (request.hasLedger && !request.isFast()) {
            return Request.isDefinite(failureOf(second)) ? second : request.hasAnswer() ? first : lostAnswer(request);
        } else if (isUnclear(failureOf(first)) || isUnclear(failureOf(second))) {
            return lostAnswer(request);
        }
        return first.isCompletedExceptionally() ? second : first;
    }

    /**
     * At level 6 no owner stores a refusal, so a copy could rightly succeed alone. A request without an answer can run at any later time,
     * which the model allows only if it is the whole call.
     */
    private boolean mayRepeat(Request request, @Nullable Throwable failure) {
        if (!request.hasLedger) {
            return failure == null || (request.changesPath() && failure instanceof PreconditionFailedException);
        }
        return request.hasAnswer() || (isOneRequest && !request.isFast());
    }

    /** A proxy that has sent a request twice cannot say that nothing has changed. */
    private static CompletableFuture<?> lostAnswer(Request request) {
        return failedFuture(new IndeterminateException("the proxy has lost the answer", request.id));
    }

    /** A retry of the last request is compared with its other answers. Any other one is an embedded call of the next node. */
    private CompletableFuture<?> failOver(Bucket bucket, Method method, Object[] arguments) {
        List<WholeNode> nodes = peers.get();
        if (nodes.isEmpty()) {
            return failedFuture(new UnavailableException("no node runs"));
        } else if (lastRequest != null && Request.idIn(arguments).equals(Optional.of(lastRequest.id))) {
            return lastRequest.sendTo(world.anyOf(nodes), true);
        }
        return world.call(world.anyOf(nodes), other -> Request.invoke(other.bucket(bucket.name()), method, arguments));
    }

    private CompletableFuture<?> deliver(Object target, Method method, Object[] arguments) {
        Caller sender = caller;
        if (failsOver && target instanceof Bucket bucket) {
            return failOver(bucket, method, arguments);
        }
        Request request = sender == null || (keptWrites == null && trouble != Trouble.REPEATS)
                ? null
                : Request.of(sender, file, target, method, arguments, ids == null ? () -> slotOf(sender) : ids)
                        .orElse(null);
        if (sender == null || request == null) {
            return world.call(node, any -> Request.invoke(target, method, arguments));
        }
        lastRequest = request;
        if (keptWrites != null) {
            return sendAndKeep(request, keptWrites);
        }
        CompletableFuture<?> answer = sendTwice(request, sender);
        if (!request.isFast()) {
            sender.pool.slots.ended(request.id, failureOf(answer));
        }
        return answer;
    }

    private VersionId slotOf(Caller sender) {
        return sender.pool.slots.take(node.clusterMillis(), this::random);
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
