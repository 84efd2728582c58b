package io.keplerfs.replication;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import io.keplerfs.UnavailableException;
import io.keplerfs.loop.Loop;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores durable tasks and delivers them to their nodes. Most bring a copy to another node that lacks it, some are for this
 * node. Every task is delivered at least once, even across restarts. Confined to the loop, except for {@link #add} and the
 * methods that say so.
 *
 * <p>Each target has two lanes, which do not wait for each other: one for small tasks, and one for copies of chunks, the most
 * urgent first. The copies for all targets share a {@link CopyWindow}. A target that found no room in it is served before the
 * others.
 *
 * <p>A target that does not answer costs nothing. Its tasks wait until it can be reached again. If it is away for long, they are
 * removed: when it returns, anti-entropy compares everything with it, and finds what it has missed.
 */
public final class ReplicationQueue {
    /**
     * With so many copies for reachable targets the queue is long. Jobs that scan a disk for missing copies then add no more,
     * and continue later from where they were. A row and its two index entries take some 500 bytes, and all due rows are read
     * every few seconds. Copies for other targets do not count, because it is unknown when they will become fewer.
     */
    public static final long LONG_QUEUE = 100_000;

    /** Most absences are shorter, and then tasks bring a node up to date sooner than a comparison. */
    static final Duration LONGEST_ABSENCE = Duration.ofHours(3);
    /** With more tasks, those for nodes that are away are removed at once. They take half a gigabyte. */
    private static final long MOST_TASKS = 1_000_000;

    private static final Duration PERIOD = Duration.ofMillis(500);
    /** An empty queue looks at all members only once in so many periods. */
    private static final int IDLE_LOOKS = 120;

    private static final Duration CATCH_UP_AGAIN = Duration.ofSeconds(5);
    private static final Duration FIRST_BACKOFF = Duration.ofSeconds(1);
    private static final Duration LONGEST_BACKOFF = Duration.ofMinutes(5);
    /** Copies that are under way to one target at the same time. */
    private static final int BATCH = 4;

    /** The same for this node itself, which fetches from many others. */
    private static final int OWN_BATCH = 12;
    /** Small tasks that are under way to one target at the same time. They share messages and fsyncs. */
    static final int SMALL_BATCH = 64;
    /**
     * A delivery that takes longer counts as failed, so that its lane goes on. Far above any successful one: a fast write of a
     * large file first sends the references of all its chunks.
     */
    static final Duration LONGEST_DELIVERY = Duration.ofMinutes(10);

    /** Tasks of absent nodes removed per period: 20 ms of the disk's one writer, and a million in 4 minutes. */
    static final int ABSENT_BATCH = 2_000;

    /** Other writes of this node wait while so many tasks are added. */
    public static final int ADDED_TOGETHER = 2_000;

    /** Up to this number of tasks, the backlog is computed in every period. */
    private static final long FEW = 1_000;
    /**
     * With more tasks, the backlog is computed after this time, and after ten times as long as it took. That is 0.2 s for
     * 100,000 tasks, and seconds for a million.
     */
    private static final Duration BACKLOG_PERIOD = Duration.ofSeconds(5);

    private static final int BACKLOG_SHARE = 10;

    private static final Logger log = LoggerFactory.getLogger(ReplicationQueue.class);

    private final Loop loop;
    private final Rpc rpc;
    private final Store store;
    private final Supplier<Set<NodeId>> targets;
    private final Map<String, Handler> handlers = new HashMap<>();

    private final Set<String> optional = new HashSet<>();
    private final Set<NodeId> busyWithSmall = new HashSet<>();
    private final Set<NodeId> busyWithCopies = new HashSet<>();
    private final CopyWindow window = new CopyWindow();
    /** Targets that found the window full, in that order. */
    private final Set<NodeId> waitingForWindow = new LinkedHashSet<>();
    /** Targets whose last copy failed. They get one copy at a time. */
    private final Set<NodeId> failing = new HashSet<>();
    /** Tasks that are being delivered. */
    private final Set<Identity> inFlight = ConcurrentHashMap.newKeySet();
    /** Tasks added again during their delivery, which may have been too early for them. Used in transactions only. */
    private final Map<Identity, QueueRow> addedAgain = new HashMap<>();

    /** When each target could last be reached, or was first seen. */
    private final Map<NodeId, Long> lastReachedNanos = new HashMap<>();

    private final long startNanos;
    /** The value of {@link #nowMillis} at the start. */
    private final long startMillis;

    private Function<QueueRow, Consumer<@Nullable Throwable>> watcher = task -> failure -> {};
    private long idleLooks;
    private boolean reading;
    private volatile boolean copiesPaused;
    private boolean removingAbsent;
    private volatile long waiting;
    private volatile boolean isLong;
    private volatile List<Backlog> backlog = List.of();
    private boolean updatingBacklog;
    private long nextBacklogNanos;
    private long copiesDone;
    private long bytesDone;
    private final Map<String, Long> bytesDoneByKind = new HashMap<>();

    /** Runs the tasks of one kind. */
    @FunctionalInterface
    public interface Handler {
        /**
         * Runs a task on the loop. The task may have been done before, so running it twice must be harmless.
         *
         * @return done when the effect is durable at the target, or no longer needed. A task that fails is retried
         */
        CompletableFuture<Void> handle(QueueRow task);
    }

    private record Counts(long queued, long copies, Set<NodeId> targets) {
        static Counts at(Store.Snapshot tables, Set<NodeId> reachable) {
            long queued = tables.queued();
            Set<NodeId> targets = new TreeSet<>(tables.queuedTargets());

            return new Counts(queued, queued < LONG_QUEUE ? 0 : tables.copiesQueued(reachable, LONG_QUEUE), targets);
        }
    }

    private record Identity(String kind, ByteBuffer id, NodeId target) {
        static Identity of(QueueRow task) {
            return new Identity(task.kind(), ByteBuffer.wrap(task.id()), task.target());
        }
    }

    /** @param targets the nodes to serve, called on the loop */
    public ReplicationQueue(Loop loop, Rpc rpc, Store store, Supplier<Set<NodeId>> targets) {
        this.loop = loop;
        this.rpc = rpc;
        this.store = store;
        this.targets = targets;
        this.startNanos = loop.nanoTime();
        this.startMillis = loop.wallMillis();
        this.nextBacklogNanos = startNanos;
    }

    /** Sets the handler for one kind of task. Called before {@link #start}. */
    public void handle(String kind, Handler handler) {
        handlers.put(kind, task -> loop.withTimeout(LONGEST_DELIVERY, "task " + kind, handler.handle(task)));
    }

    /**
     * Says that no node lacks anything while tasks of these kinds wait: they only free space.
     * Called before {@link #start}.
     */
    public void markOptional(String... kinds) {
        optional.addAll(List.of(kinds));
    }

    /** Whether a task waits that brings something to a node that lacks it. Thread-safe. */
    public CompletableFuture<Boolean> owes() {
        return store.read(tables ->
                handlers.keySet().stream().anyMatch(kind -> !optional.contains(kind) && tables.isQueued(kind)));
    }

    /** As {@link #handle}, for tasks that may wait long for more urgent ones. The handler limits each of its steps. */
    void handleWithoutTimeout(String kind, Handler handler) {
        handlers.put(kind, handler);
    }

    /**
     * Sets who hears of each attempt to bring something to a node that lacks it. Called before {@link #start}.
     *
     * @param value runs on the loop when the attempt begins. Its result gets the failure, or null after a success
     */
    public void watch(Function<QueueRow, Consumer<@Nullable Throwable>> value) {
        watcher = value;
    }

    /** Starts to deliver. Called once. */
    public void start() {
        retryNow();
        look();
    }

    private void look() {
        deliverDue();
        if (waiting > 0 || idleLooks++ % IDLE_LOOKS == 0) {
            Set<NodeId> served = served();
            noteReachable(served);
            if (waiting > 0 && served.size() > 1) {
                removeAbsent(served);
            }
        }
        loop.schedule(PERIOD, this::look);
    }

    /** The wall clock at the start, and steady from there. Else a clock set back by a day would delay all tasks by a day. */
    private long nowMillis() {
        return startMillis + (loop.nanoTime() - startNanos) / 1_000_000;
    }

    /**
     * Makes every task due now, whatever it waits for. A node does that at its start too: its clock may have been set back, and
     * what it knew about other nodes may have changed.
     */
    public void retryNow() {
        CompletableFuture<Boolean> due = store.write(tables -> {
            tables.makeAllDue(nowMillis());
            return true;
        });
        loop.when(due, (done, failure) -> {
            if (failure != null) {
                loop.schedule(CATCH_UP_AGAIN, this::retryNow);
            }
            deliverDue();
        });
    }

    /** Number of tasks, as of the last period. Thread-safe. */
    public long waiting() {
        return waiting;
    }

    /** Whether so many copies wait for reachable targets that jobs should add no more hints. Thread-safe. */
    public boolean isLong() {
        return isLong;
    }

    /** Sums of the tasks by priority. Some seconds old if there are many. Thread-safe. */
    public List<Backlog> backlog() {
        return backlog;
    }

    /** Copies since the start that were made, or turned out to exist. */
    public long copiesDone() {
        return copiesDone;
    }

    /** Bytes of {@link #copiesDone}. Copies that existed count too, although nothing was sent. */
    public long bytesDone() {
        return bytesDone;
    }

    /** Bytes of the copies of one kind that were done since the queue last had no copies. */
    public long bytesDoneInRound(String kind) {
        return bytesDoneByKind.getOrDefault(kind, 0L);
    }

    /** Starts no copy until {@link #resumeCopies}. Small tasks go on, because clients wait for them. */
    public void pauseCopies() {
        copiesPaused = true;
    }

    public void resumeCopies() {
        copiesPaused = false;
        deliverDue();
    }

    /** Whether copies are paused. Thread-safe. */
    public boolean copiesPaused() {
        return copiesPaused;
    }

    /**
     * Makes tasks durable, {@value #ADDED_TOGETHER} in one transaction. Their delivery begins soon after. If the future fails,
     * the first ones may be durable. Thread-safe.
     */
    public CompletableFuture<Void> add(List<QueueRow> tasks) {
        CompletableFuture<Void> added = CompletableFuture.completedFuture(null);
        for (List<QueueRow> some : Lists.partition(tasks, ADDED_TOGETHER)) {
            added = added.thenCompose(before -> store.write(tables -> enqueue(tables, some)))
                    .thenRun(this::wakeUp);
        }
        return added;
    }

    private boolean enqueue(Store.Transaction tables, List<QueueRow> tasks) {
        for (QueueRow task : tasks) {
            tables.enqueue(task);
            if (inFlight.contains(Identity.of(task))) {
                addedAgain.put(Identity.of(task), task);
            }
        }
        return true;
    }

    /** A new task, due at once. Thread-safe. */
    public QueueRow task(String kind, byte[] id, NodeId target, long epoch, String reason) {
        return new QueueRow(kind, id, target, epoch, reason, 0, 0, nowMillis());
    }

    /** A new task for this node itself, due at once. Thread-safe. */
    public QueueRow ownTask(String kind, byte[] id, String reason) {
        return task(kind, id, rpc.self(), 0, reason);
    }

    /** Looks for tasks that another transaction has made durable. Thread-safe. */
    public void wakeUp() {
        loop.execute(this::deliverDue);
    }

    private void deliverDue() {
        if (reading) {
            return;
        }
        reading = true;
        Set<NodeId> reachable = waiting < LONG_QUEUE ? Set.of() : Set.copyOf(Sets.filter(served(), rpc::reachable));
        loop.when(store.read(tables -> Counts.at(tables, reachable)), (counts, failure) -> {
            reading = false;
            if (counts != null) {
                waiting = counts.queued();
                isLong = counts.copies() >= LONG_QUEUE;
                updateBacklog();
                if (waiting > 0) {
                    counts.targets().stream()
                            .filter(served()::contains)
                            .filter(rpc::reachable)
                            .forEach(this::serve);
                }
            }
        });
    }

    /** Runs beside the deliveries, because they must not wait for it. */
    private void updateBacklog() {
        if (Backlog.copies(backlog) == 0) {
            bytesDoneByKind.clear();
        }
        if (waiting == 0) {
            backlog = List.of();
        } else if (!updatingBacklog && (waiting <= FEW || loop.nanoTime() - nextBacklogNanos >= 0)) {
            updatingBacklog = true;
            long began = loop.nanoTime();
            loop.when(store.read(Store.Snapshot::backlog), (seen, failure) -> {
                updatingBacklog = false;
                long now = loop.nanoTime();
                nextBacklogNanos = now + Math.max(BACKLOG_PERIOD.toNanos(), BACKLOG_SHARE * (now - began));
                if (seen != null) {
                    backlog = waiting == 0 ? List.of() : seen;
                }
            });
        }
    }

    private Set<NodeId> served() {
        Set<NodeId> served = new LinkedHashSet<>(targets.get());
        // A node that has left every view still delivers its own fast writes.
        served.add(rpc.self());
        return served;
    }

    private void noteReachable(Set<NodeId> served) {
        long now = loop.nanoTime();
        lastReachedNanos.keySet().retainAll(served);
        for (NodeId target : served) {
            lastReachedNanos.merge(target, now, (before, present) -> rpc.reachable(target) ? present : before);
        }
    }

    /** Removes the tasks for nodes that are no owners any more or are away for long. There would be ever more of them. */
    private void removeAbsent(Set<NodeId> served) {
        failing.retainAll(served);
        if (removingAbsent) {
            return;
        }
        removingAbsent = true;
        long now = loop.nanoTime();
        long longest = waiting > MOST_TASKS ? 0 : LONGEST_ABSENCE.toNanos();
        Set<NodeId> kept = new HashSet<>(served);
        kept.removeIf(target -> !rpc.reachable(target) && now - lastReachedNanos.getOrDefault(target, now) > longest);
        loop.when(store.write(tables -> tables.dequeueAllBut(kept, ABSENT_BATCH)), (gone, failure) -> {
            removingAbsent = false;
            if (failure != null) {
                log.debug("tasks for absent nodes stay for now: {}", failure.toString());
            }
        });
    }

    private void serve(NodeId target) {
        serveSmall(target);
        serveCopies(target);
    }

    private void serveSmall(NodeId target) {
        if (!busyWithSmall.add(target)) {
            return;
        }
        long now = nowMillis();
        loop.when(store.read(tables -> tables.due(target, Priority.SMALL, now, SMALL_BATCH)), (tasks, failure) -> {
            if (tasks == null || tasks.isEmpty()) {
                busyWithSmall.remove(target);
                return;
            }
            afterAll(tasks.stream().map(this::deliver).toList(), target, busyWithSmall, this::serveSmall);
        });
    }

    /** Frees the lane when all deliveries have ended. It goes on at once unless all have failed. */
    private void afterAll(
            List<CompletableFuture<Boolean>> results, NodeId target, Set<NodeId> busy, Consumer<NodeId> lane) {
        loop.when(CompletableFuture.allOf(results.toArray(CompletableFuture[]::new)), (all, never) -> {
            busy.remove(target);
            if (results.stream().anyMatch(CompletableFuture::join)) {
                lane.accept(target);
            }
        });
    }

    private void serveCopies(NodeId target) {
        if (copiesPaused || busyWithCopies.contains(target)) {
            return;
        }
        if (window.isFull()) {
            waitingForWindow.add(target);
            return;
        }
        busyWithCopies.add(target);
        long now = nowMillis();
        boolean oneAtATime = failing.contains(target);
        CompletableFuture<List<QueueRow>> due = store.read(
                tables -> oneAtATime ? longestDueCopy(tables, target, now) : mostUrgentCopies(tables, target, now));
        loop.when(due, (tasks, failure) -> {
            List<QueueRow> admitted = tasks == null || copiesPaused ? List.of() : window.admit(tasks);
            if (admitted.isEmpty()) {
                busyWithCopies.remove(target);
                if (tasks != null && !tasks.isEmpty()) {
                    waitingForWindow.add(target);
                }
            } else {
                afterAll(admitted.stream().map(this::copy).toList(), target, busyWithCopies, this::serveCopies);
            }
        });
    }

    private List<QueueRow> mostUrgentCopies(Store.Snapshot tables, NodeId target, long nowMillis) {
        int batch = target.equals(rpc.self()) ? OWN_BATCH : BATCH;
        List<QueueRow> tasks = new ArrayList<>();
        for (Priority priority : Priority.copies()) {
            if (tasks.size() < batch) {
                tasks.addAll(tables.due(target, priority, nowMillis, batch - tasks.size()));
            }
        }
        return tasks;
    }

    /** Ignores priorities. Urgent copies that fail, because no node has the chunk now, must not delay the others. */
    private static List<QueueRow> longestDueCopy(Store.Snapshot tables, NodeId target, long nowMillis) {
        return Priority.copies().stream()
                .flatMap(priority -> tables.due(target, priority, nowMillis, 1).stream())
                .min(Comparator.comparingLong(QueueRow::nextAttemptMillis))
                .map(List::of)
                .orElse(List.of());
    }

    private CompletableFuture<Boolean> copy(QueueRow task) {
        return deliver(task).thenApply(succeeded -> {
            window.release(task);
            if (succeeded) {
                failing.remove(task.target());
                copiesDone++;
                bytesDone += task.bytes();
                bytesDoneByKind.merge(task.kind(), task.bytes(), Long::sum);
            } else {
                failing.add(task.target());
            }
            serveWaiting();
            return succeeded;
        });
    }

    private void serveWaiting() {
        if (!waitingForWindow.isEmpty() && !window.isFull()) {
            List<NodeId> next = List.copyOf(waitingForWindow);
            waitingForWindow.clear();
            next.stream().filter(rpc::reachable).forEach(this::serveCopies);
        }
    }

    /** Completes on the loop with whether the task is done and removed. Never fails. */
    private CompletableFuture<Boolean> deliver(QueueRow task) {
        inFlight.add(Identity.of(task));
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        Consumer<@Nullable Throwable> ended = optional.contains(task.kind()) ? failure -> {} : watcher.apply(task);
        loop.when(deliverOne(task), (nothing, failure) -> {
            ended.accept(failure);
            loop.when(
                    store.write(tables -> finish(tables, task, failure)),
                    (stored, storeFailure) -> done.complete(failure == null && storeFailure == null));
        });
        return done;
    }

    private CompletableFuture<Void> deliverOne(QueueRow task) {
        Handler handler = handlers.get(task.kind());
        return handler == null
                ? CompletableFuture.failedFuture(
                        new IllegalStateException("this version knows no task of kind " + task.kind()))
                : CompletableFuture.completedFuture(task).thenCompose(handler::handle);
    }

    private boolean finish(Store.Transaction tables, QueueRow task, @Nullable Throwable failure) {
        inFlight.remove(Identity.of(task));
        QueueRow again = addedAgain.remove(Identity.of(task));
        if (failure == null && again == null) {
            tables.dequeue(task.kind(), task.id(), task.target());
        } else if (failure != null) {
            int attempts = nothingWasSent(failure) ? 1 : task.attempts() + 1;
            log.debug(
                    "task {} for {} failed, attempt {}: {}", task.kind(), task.target(), attempts, failure.toString());
            QueueRow newest = again == null ? task : again;
            tables.enqueue(newest.failed(attempts, nowMillis(), nowMillis() + backoffMillis(attempts)));
        }
        return true;
    }

    /** Then a retry costs nothing and can be soon. Tasks should not wait for minutes after a partition heals. */
    private static boolean nothingWasSent(Throwable failure) {
        return failure instanceof UnavailableException
                || (failure instanceof TransportException unsent && !unsent.maybeDelivered());
    }

    /** Doubles from one second to five minutes. Spread by a hash of the clock, as only the loop may use random numbers. */
    private long backoffMillis(int attempts) {
        long doubled = FIRST_BACKOFF.toMillis() << Math.min(attempts - 1, 20);
        long capped = Math.min(doubled, LONGEST_BACKOFF.toMillis());
        return capped / 2 + Math.floorMod((loop.nanoTime() * 0x9E3779B97F4A7C15L) >>> 16, capped / 2 + 1);
    }
}
