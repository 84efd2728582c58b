package io.keplerfs.cluster.replication;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores durable tasks and delivers them to their nodes. Most bring a copy to another node that lacks it, some are for this
 * node. Every task is delivered at least once, even across restarts. Confined to the loop, except for {@link #add} and the
 * methods that say so.
 *
 * <p>Each target has two lanes, which do not wait for each other: one for small tasks, and one for copies of chunks, the most
 * urgent first. The copies for all targets share a {@link CopyWindow}. A target that found no room in it is served before the
 * others.
 *
 * <p>A target that does not answer costs nothing. Its tasks wait until it can be reached again, or {@link AbsentTargets} removes
 * them. {@link StoredTasks} writes the rows and says when a failed task is due again.
 */
public final class ReplicationQueue {
    /**
     * With so many copies for reachable targets the queue is long. Jobs that scan a disk for missing copies then add no more,
     * and continue later from where they were. A row and its two index entries take some 500 bytes, and all rows are counted
     * every few seconds. Copies for other targets do not count, because it is unknown when they will become fewer.
     */
    public static final long LONG_QUEUE = 100_000;

    private static final Duration PERIOD = Duration.ofMillis(500);
    /** An empty queue looks at all members only once in so many periods. */
    private static final int IDLE_LOOKS = 120;

    private static final Duration CATCH_UP_AGAIN = Duration.ofSeconds(5);
    /** Copies that are under way to one target at the same time. */
    private static final int BATCH = 4;

    /** The same for this node itself, which fetches from many others. */
    private static final int OWN_BATCH = 12;
    /** Small tasks that are under way to one target at the same time. They share messages and fsyncs. */
    public static final int SMALL_BATCH = 64;
    /**
     * A delivery that takes longer counts as failed, so that its lane goes on. Far above any successful one: a fast write of a
     * large file first sends the references of all its chunks.
     */
    static final Duration LONGEST_DELIVERY = Duration.ofMinutes(10);

    /** Other writes of this node wait while so many tasks are added. */
    public static final int ADDED_TOGETHER = 2_000;

    private final Loop loop;
    private final Rpc rpc;
    private final Store store;
    private final Supplier<Set<NodeId>> targets;
    private final StoredTasks rows;
    private final long mostTasks;
    private final QueueCounts counts;
    private final AbsentTargets absent;
    private final CatchUpPace pace;
    private final Map<String, Handler> handlers = new HashMap<>();

    private final Set<String> optional = new HashSet<>();
    private final Set<NodeId> busyWithSmall = new HashSet<>();
    private final Set<NodeId> busyWithCopies = new HashSet<>();
    private final Map<NodeId, Long> batchesBegun = new ConcurrentHashMap<>();
    private final CopyWindow window = new CopyWindow();
    /** Targets that found the window full, in that order. */
    private final Set<NodeId> waitingForWindow = new LinkedHashSet<>();
    /** Targets whose last copy failed. They get one copy at a time. */
    private final Set<NodeId> failing = new HashSet<>();

    private Function<QueueRow, Consumer<@Nullable Throwable>> watcher = task -> failure -> {};
    private volatile Consumer<NodeId> afterLoss = target -> {};
    private int batchForOthers = SMALL_BATCH;
    private long idleLooks;
    private boolean reading;
    private volatile boolean copiesPaused;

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

    /**
     * @param targets the nodes to serve, called on the loop
     * @param mostTasks {@link #add} drops its tasks while so many wait
     */
    public ReplicationQueue(Loop loop, Rpc rpc, Store store, Supplier<Set<NodeId>> targets, long mostTasks) {
        this.mostTasks = mostTasks;
        this.loop = loop;
        this.rpc = rpc;
        this.store = store;
        this.targets = targets;
        this.rows = new StoredTasks(loop);
        this.counts = new QueueCounts(loop, store, () -> Set.copyOf(Sets.filter(served(), rpc::reachable)));
        this.pace = new CatchUpPace(loop);
        this.absent = new AbsentTargets(loop, rpc, store);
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
    public boolean owes(Store.Snapshot tables) {
        return handlers.keySet().stream().anyMatch(kind -> !optional.contains(kind) && tables.isQueued(kind));
    }

    /** The tasks that {@link #owes} counts. Empty if the queue has so many of any kind that they are not all read. Thread-safe. */
    public Optional<List<QueueRow>> owed(Store.Snapshot tables, int most) {
        if (counts.waiting() >= most) {
            return Optional.empty();
        }
        List<QueueRow> tasks = tables.due(null, Long.MAX_VALUE, most);
        return tasks.size() == most
                ? Optional.empty()
                : Optional.of(tasks.stream()
                        .filter(task -> handlers.containsKey(task.kind()) && !optional.contains(task.kind()))
                        .toList());
    }

    /** As {@link #handle}, for tasks that may wait long for more urgent ones. The handler limits each of its steps. */
    public void handleWithoutTimeout(String kind, Handler handler) {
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

    /** Sets who hears the target of each task that {@link #add} drops or cannot store, unless it is optional. It runs on any thread. */
    public void onLostTask(Consumer<NodeId> listener) {
        afterLoss = listener;
    }

    /**
     * Sets how many small tasks are under way to another node at the same time. Their handlers get them in one task of the loop.
     * Called before {@link #start}.
     */
    public void batchForOthers(int tasks) {
        batchForOthers = tasks;
    }

    /** Starts to deliver. Called once. */
    public void start() {
        retryNow();
        loop.jobs().every("queue-dispatch", PERIOD, this::look).start();
    }

    private void look() {
        deliverDue();
        counts.countIfDue();
        if (counts.waiting() > 0 || idleLooks++ % IDLE_LOOKS == 0) {
            Set<NodeId> served = served();
            absent.noteReachable(served);
            if (counts.waiting() > 0 && served.size() > 1) {
                failing.retainAll(served);
                absent.removeTasks(served, counts.waiting());
            }
        }
    }

    /**
     * Makes every task due now, whatever it waits for. A node does that at its start too: its clock may have been set back, and
     * what it knew about other nodes may have changed.
     */
    public void retryNow() {
        CompletableFuture<Boolean> due = store.write(tables -> {
            tables.makeAllDue(rows.nowMillis());
            return true;
        });
        loop.when(due, (done, failure) -> {
            if (failure != null) {
                loop.schedule(CATCH_UP_AGAIN, this::retryNow);
            }
            deliverDue();
        });
    }

    public QueueCounts counts() {
        return counts;
    }

    public CatchUpPace pace() {
        return pace;
    }

    /** Changes whenever small tasks for this node begin their delivery. While it stays, none that was added is done. Thread-safe. */
    public long batchesBegun(NodeId target) {
        return batchesBegun.getOrDefault(target, 0L);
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
        if (counts.waiting() >= mostTasks) {
            reportLost(tasks);
            return added;
        }
        for (List<QueueRow> some : Lists.partition(tasks, ADDED_TOGETHER)) {
            added = added.thenCompose(before -> store.write(tables -> rows.enqueue(tables, some)))
                    .thenRun(() -> loop.execute(() -> afterAdding(some)));
        }
        return added.whenComplete((stored, failure) -> {
            if (failure != null) {
                reportLost(tasks);
            }
        });
    }

    private void reportLost(List<QueueRow> tasks) {
        tasks.stream()
                .filter(task -> !optional.contains(task.kind()))
                .map(QueueRow::target)
                .forEach(afterLoss);
    }

    /** Each put adds a hint while an owner is down. The next period finds out when that owner returns. */
    private void afterAdding(List<QueueRow> tasks) {
        counts.changed(tasks.size());
        if (counts.waiting() == 0 || tasks.stream().anyMatch(task -> rpc.reachable(task.target()))) {
            deliverDue();
        }
    }

    /** A new task, due at once. Thread-safe. */
    public QueueRow task(String kind, byte[] id, NodeId target, long epoch, String reason) {
        return new QueueRow(kind, id, target, epoch, reason, 0, 0, rows.nowMillis());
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
        loop.when(store.read(tables -> new TreeSet<>(tables.queuedTargets())), (queued, failure) -> {
            reading = false;
            if (queued != null) {
                counts.seen(!queued.isEmpty());
                if (!queued.isEmpty()) {
                    queued.stream()
                            .filter(served()::contains)
                            .filter(rpc::reachable)
                            .forEach(this::serve);
                }
            }
        });
    }

    private Set<NodeId> served() {
        Set<NodeId> served = new LinkedHashSet<>(targets.get());
        // A node that has left every view still delivers its own fast writes.
        served.add(rpc.self());
        return served;
    }

    private void serve(NodeId target) {
        serveSmall(target);
        serveCopies(target);
    }

    private void serveSmall(NodeId target) {
        if (!busyWithSmall.add(target)) {
            return;
        }
        long now = rows.nowMillis();
        int most = loop.thresholds().pageRows(target.equals(rpc.self()) ? SMALL_BATCH : batchForOthers);
        loop.when(store.read(tables -> tables.due(target, Priority.SMALL, now, most)), (tasks, failure) -> {
            if (tasks == null || tasks.isEmpty()) {
                busyWithSmall.remove(target);
                return;
            }
            batchesBegun.merge(target, 1L, Long::sum);
            CompletableFuture<Boolean> batch =
                    anySucceeded(tasks.stream().map(this::deliver).toList());
            // Clients may wait for this node's own tasks, such as their fast writes.
            if (tasks.size() == most && !target.equals(rpc.self())) {
                batch = batch.thenCompose(any -> {
                    if (any && tasks.stream().anyMatch(task -> !optional.contains(task.kind()))) {
                        pace.delivered(target, counts.waiting());
                    }
                    return pace.after(Duration.ofMillis(rows.nowMillis() - now)).thenApply(paused -> any);
                });
            }
            afterBatch(batch, target, busyWithSmall, this::serveSmall);
        });
    }

    /** Completes when all deliveries have ended. */
    private static CompletableFuture<Boolean> anySucceeded(List<CompletableFuture<Boolean>> results) {
        return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                .thenApply(all -> results.stream().anyMatch(CompletableFuture::join));
    }

    /** Frees the lane after the batch. It goes on at once unless all deliveries have failed. */
    private void afterBatch(CompletableFuture<Boolean> batch, NodeId target, Set<NodeId> busy, Consumer<NodeId> lane) {
        loop.when(batch, (anySucceeded, never) -> {
            busy.remove(target);
            if (Boolean.TRUE.equals(anySucceeded)) {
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
        long now = rows.nowMillis();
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
                afterBatch(
                        anySucceeded(admitted.stream().map(this::copy).toList()),
                        target,
                        busyWithCopies,
                        this::serveCopies);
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
                counts.copied(task);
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
        rows.begin(task);
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        Consumer<@Nullable Throwable> ended = optional.contains(task.kind()) ? failure -> {} : watcher.apply(task);
        loop.when(deliverOne(task), (nothing, failure) -> {
            ended.accept(failure);
            counts.changed(failure == null ? 1 : 0);
            loop.when(
                    store.write(tables -> rows.finish(tables, task, failure)),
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
}
