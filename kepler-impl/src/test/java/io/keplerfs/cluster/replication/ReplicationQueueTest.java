package io.keplerfs.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.withSettings;

import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicationQueueTest {
    private static final NodeId SELF = new NodeId(new UUID(0, 1));
    private static final NodeId OTHER = new NodeId(new UUID(0, 2));
    private static final Pin PIN = new Pin(new VersionId(new UUID(5, 6)), "files", "key");

    private final SimLoop world = new SimLoop(1);
    private final SimNetwork network = new SimNetwork(world, SimNetwork.Weather.FINE);
    private final Store store = new MemoryStore(SELF, Runnable::run, () -> 1);
    private final List<String> asked = new ArrayList<>();

    private Rpc rpc(SimProcess loop) {
        network.attach(OTHER, loop).serve(MessageKind.PIN, (from, head, body, responder) -> {
            asked.add("pin");
            responder.respond(ChunkMessages.code(1));
        });
        return network.attach(SELF, loop);
    }

    private ReplicationQueue queue(SimProcess loop, ReplicationQueue.Handler delivery) {
        ReplicationQueue queue = new ReplicationQueue(loop, rpc(loop), store, () -> Set.of(OTHER), Long.MAX_VALUE);
        queue.handle("greet", delivery);
        queue.start();
        return queue;
    }

    private void pass(Duration time) {
        world.runUntil(() -> false, time);
    }

    @Test
    void aFullQueueReportsTheTargetsOfTheHintsThatItDrops() {
        SimProcess loop = new SimProcess(world, 0);
        ReplicationQueue queue = new ReplicationQueue(loop, rpc(loop), store, () -> Set.of(OTHER), 0);
        List<NodeId> lost = new ArrayList<>();
        queue.markOptional("tidy");
        queue.onLostTask(lost::add);

        queue.add(List.of(
                queue.ownTask("tidy", new byte[1], "test"), queue.task("greet", new byte[1], OTHER, 1, "test")));

        assertThat(lost).containsExactly(OTHER);
    }

    @Test
    void aClockThatIsSetBackDoesNotKeepTasksWaiting() {
        SimProcess loop = new SimProcess(world, 0);
        List<Long> tries = new ArrayList<>();
        ReplicationQueue queue = queue(loop, task -> {
            tries.add(world.nowNanos());
            return tries.size() == 1
                    ? CompletableFuture.failedFuture(new IllegalStateException("not yet"))
                    : CompletableFuture.completedFuture(null);
        });
        queue.add(List.of(queue.task("greet", new byte[1], OTHER, 1, "test")));
        pass(Duration.ofMillis(100));
        assertThat(tries).hasSize(1);

        loop.jump(Duration.ofHours(-5));
        pass(Duration.ofSeconds(10));

        assertThat(tries).hasSize(2);
        assertThat(store.read(Store.Snapshot::queued).join()).isZero();
    }

    @Test
    void aNodeThatCannotReachItselfForHoursKeepsItsOwnTasks() {
        SimProcess loop = new SimProcess(world, 0);
        Rpc putBack = mock(Rpc.class, withSettings().stubOnly().defaultAnswer(delegatesTo(rpc(loop))));
        doReturn(false).when(putBack).reachable(any());
        ReplicationQueue queue = new ReplicationQueue(loop, putBack, store, () -> Set.of(OTHER), Long.MAX_VALUE);
        queue.handle("greet", task -> CompletableFuture.failedFuture(new IllegalStateException("not yet")));
        queue.start();
        queue.add(List.of(
                queue.ownTask("greet", new byte[1], "own"), queue.task("greet", new byte[1], OTHER, 1, "hint")));

        pass(Duration.ofHours(4));

        assertThat(store.read(Store.Snapshot::queued).join()).isOne();
    }

    @Test
    void tasksOfARunWhoseClockWasADayAheadAreDeliveredSoon() {
        SimProcess ahead = new SimProcess(world, Duration.ofDays(1).toMillis());
        ReplicationQueue before =
                queue(ahead, task -> CompletableFuture.failedFuture(new IllegalStateException("not yet")));
        before.add(List.of(before.task("greet", new byte[1], OTHER, 1, "test")));
        pass(Duration.ofSeconds(1));
        ahead.kill();

        ReplicationQueue after = queue(new SimProcess(world, 0), task -> CompletableFuture.completedFuture(null));
        after.add(List.of(after.task("greet", new byte[2], OTHER, 1, "of this run")));
        pass(Duration.ofMinutes(15));

        assertThat(store.read(Store.Snapshot::queued).join()).isZero();
    }

    @Test
    void tasksOfManyRunsWithDifferentClocksDoNotWaitForEachOther() {
        long now = new SimProcess(world, 0).wallMillis();
        NodeId away = new NodeId(new UUID(9, 9));
        store.write(tables -> {
            tables.enqueue(new QueueRow("greet", new byte[1], away, 1, "overdue, and out of reach", 0, 0, now - 1_000));
            for (byte hours = 1; hours <= 8; hours++) {
                long millis = now + Duration.ofHours(hours).toMillis();
                tables.enqueue(new QueueRow("greet", new byte[] {hours}, OTHER, 1, "clock ahead", 0, 0, millis));
            }
            return true;
        });
        SimProcess loop = new SimProcess(world, 0);
        ReplicationQueue queue =
                new ReplicationQueue(loop, rpc(loop), store, () -> Set.of(OTHER, away), Long.MAX_VALUE);
        queue.handle("greet", task -> CompletableFuture.completedFuture(null));
        queue.start();

        pass(Duration.ofMinutes(1));

        assertThat(store.read(Store.Snapshot::queued).join())
                .as("what is out of reach")
                .isEqualTo(1);
    }

    /** A file of a terabyte has hints for 262,144 chunks, and other writes wait for a transaction. */
    @Test
    void aLongListIsAddedInSeveralTransactions() {
        SimProcess loop = new SimProcess(world, 0);
        List<Long> lengths = new ArrayList<>();
        ReplicationQueue queue =
                new ReplicationQueue(loop, rpc(loop), watched(lengths), () -> Set.of(OTHER), Long.MAX_VALUE);
        List<QueueRow> tasks = IntStream.range(0, 2 * ReplicationQueue.ADDED_TOGETHER + 1)
                .mapToObj(i ->
                        queue.task("greet", ByteBuffer.allocate(4).putInt(0, i).array(), OTHER, 1, "test"))
                .toList();

        assertThat(queue.add(tasks)).isDone();

        long most = ReplicationQueue.ADDED_TOGETHER;
        assertThat(lengths).containsExactly(most, 2 * most, 2 * most + 1);
    }

    /** Wraps the store to note the length of the queue after each transaction. */
    @SuppressWarnings("unchecked")
    private Store watched(List<Long> lengths) {
        return (Store) Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, arguments) -> {
                    if (!method.getName().equals("write")) {
                        return method.invoke(store, arguments);
                    }
                    return store.write(tables -> {
                        Object result = ((Function<Store.Transaction, Object>) arguments[0]).apply(tables);
                        lengths.add(tables.queued());
                        return result;
                    });
                });
    }

    @Test
    void aChunkMovesOnlyWhileThisNodeStillReferencesIt() {
        SimProcess loop = new SimProcess(world, 0);
        Rpc rpc = rpc(loop);
        Views views = new Views(loop, rpc, store, Release.THIS, true);
        ReplicationQueue queue = new ReplicationQueue(loop, rpc, store, () -> Set.of(OTHER), Long.MAX_VALUE);
        ChunkHandoff delivery = new ChunkHandoff(loop, rpc, store, queue, views, new Bandwidth(loop, 1 << 20));
        queue.start();
        ChunkRef chunk = new ChunkRef(ChunkId.of(ByteBuffer.allocate(10)), 10);

        queue.add(List.of(delivery.move(chunk, OTHER, Priority.MOVE)));
        pass(Duration.ofSeconds(5));
        assertThat(asked).isEmpty();
        assertThat(store.read(Store.Snapshot::queued).join()).isZero();

        store.write(tables -> tables.pin(chunk.id(), PIN));
        queue.add(List.of(delivery.move(chunk, OTHER, Priority.MOVE)));
        pass(Duration.ofSeconds(5));
        assertThat(asked).containsExactly("pin");
        assertThat(store.read(Store.Snapshot::queued).join()).isZero();
    }

    private static byte[] copyId(int number) {
        byte[] id = new byte[ChunkId.BYTES];
        id[0] = (byte) number;
        return id;
    }

    private static QueueRow copy(ReplicationQueue queue, int number, NodeId target, Priority priority, long bytes) {
        return queue.task("copy", copyId(number), target, 1, "test").copying(priority, bytes);
    }

    /** Deliveries that the test completes. */
    private final Map<QueueRow, CompletableFuture<Void>> underWay = new LinkedHashMap<>();

    private CompletableFuture<Void> hold(QueueRow task) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        underWay.put(task, done);
        return done;
    }

    private List<Integer> numbersUnderWay() {
        return underWay.keySet().stream().map(task -> (int) task.id()[0]).toList();
    }

    private void endAll() {
        List<CompletableFuture<Void>> ending = List.copyOf(underWay.values());
        underWay.clear();
        ending.forEach(one -> one.complete(null));
    }

    private ReplicationQueue holding(int targets) {
        SimProcess loop = new SimProcess(world, 0);
        Rpc rpc = rpc(loop);
        Set<NodeId> all = new LinkedHashSet<>();
        for (int i = 0; i < targets; i++) {
            NodeId target = new NodeId(new UUID(1, i));
            network.attach(target, loop);
            all.add(target);
        }
        all.add(OTHER);
        ReplicationQueue queue = new ReplicationQueue(loop, rpc, store, () -> all, Long.MAX_VALUE);
        queue.handle("copy", this::hold);
        queue.handle("greet", this::hold);
        queue.start();
        return queue;
    }

    @Test
    void theMostUrgentCopiesGoFirst() {
        ReplicationQueue queue = holding(0);
        queue.pauseCopies();
        List<QueueRow> tasks = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            tasks.add(copy(queue, 30 + i, OTHER, Priority.MOVE, 10));
            tasks.add(copy(queue, 20 + i, OTHER, Priority.UNDER_REPLICATED, 10));
            tasks.add(copy(queue, 40 + i, OTHER, Priority.OTHER, 10));
        }
        tasks.add(copy(queue, 1, OTHER, Priority.ONE_COPY_LEFT, 10));
        queue.add(tasks);
        pass(Duration.ofSeconds(2));
        assertThat(underWay).as("while copies are paused").isEmpty();

        queue.resumeCopies();
        pass(Duration.ofSeconds(2));
        assertThat(numbersUnderWay()).containsExactly(1, 20, 21, 22);
        endAll();
        pass(Duration.ofSeconds(2));
        assertThat(numbersUnderWay()).containsExactly(23, 30, 31, 32);
        endAll();
        pass(Duration.ofSeconds(2));
        assertThat(numbersUnderWay()).containsExactly(33, 40, 41, 42);
    }

    @Test
    void smallTasksAndCopiesDoNotWaitForEachOther() {
        ReplicationQueue queue = holding(0);
        for (int i = 0; i < 20; i++) {
            queue.add(List.of(copy(queue, i, OTHER, Priority.ONE_COPY_LEFT, 10)));
        }
        pass(Duration.ofSeconds(1));
        assertThat(underWay).hasSize(4);
        queue.pauseCopies();
        queue.add(List.of(queue.task("greet", new byte[] {99}, OTHER, 1, "test")));
        pass(Duration.ofSeconds(1));
        assertThat(numbersUnderWay()).hasSize(5).contains(99);

        endAll();
        queue.resumeCopies();
        for (int i = 0; i < 200; i++) {
            queue.add(List.of(queue.task("greet", new byte[] {(byte) i, 1}, OTHER, 1, "test")));
        }
        pass(Duration.ofSeconds(1));
        assertThat(underWay.keySet())
                .filteredOn(task -> task.kind().equals("copy"))
                .hasSize(4);
        assertThat(underWay.keySet())
                .filteredOn(task -> task.kind().equals("greet"))
                .hasSize(ReplicationQueue.SMALL_BATCH);
    }

    @Test
    void copiesForAllTargetsTogetherAreBoundedAndEveryTargetGetsItsTurn() {
        ReplicationQueue queue = holding(10);
        for (int target = 0; target < 10; target++) {
            for (int i = 0; i < 8; i++) {
                queue.add(List.of(copy(queue, target * 10 + i, new NodeId(new UUID(1, target)), Priority.MOVE, 1_000)));
            }
        }
        Set<NodeId> served = new LinkedHashSet<>();
        for (int round = 0; round < 5; round++) {
            pass(Duration.ofSeconds(1));
            assertThat(underWay).hasSize(CopyWindow.MOST_COPIES);
            underWay.keySet().forEach(task -> served.add(task.target()));
            endAll();
            if (round == 2) {
                assertThat(served).as("targets served after three rounds").hasSize(10);
            }
        }
        pass(Duration.ofSeconds(1));
        assertThat(store.read(Store.Snapshot::queued).join()).isZero();
        assertThat(queue.counts().copiesDone()).isEqualTo(80);
        assertThat(queue.counts().bytesDone()).isEqualTo(80_000);
    }

    @Test
    void copiesUnderWayAreBoundedByTheirBytesButOneAlwaysGoes() {
        ReplicationQueue queue = holding(0);
        for (int i = 0; i < 4; i++) {
            queue.add(List.of(copy(queue, i, OTHER, Priority.MOVE, CopyWindow.MOST_BYTES / 2 - 1)));
        }
        queue.add(List.of(copy(queue, 9, OTHER, Priority.OTHER, CopyWindow.MOST_BYTES * 2)));
        pass(Duration.ofSeconds(2));
        assertThat(numbersUnderWay()).containsExactly(0, 1);
        endAll();
        pass(Duration.ofSeconds(2));
        assertThat(numbersUnderWay()).containsExactly(2, 3);
        endAll();
        pass(Duration.ofSeconds(2));
        assertThat(numbersUnderWay()).containsExactly(9);
    }

    @Test
    void aTargetWhoseCopiesFailGetsOneAtATimeUntilOneSucceeds() {
        ReplicationQueue queue = holding(0);
        for (int i = 0; i < 12; i++) {
            queue.add(List.of(copy(queue, i, OTHER, Priority.MOVE, 10)));
        }
        pass(Duration.ofSeconds(1));
        assertThat(underWay).hasSize(4);
        List<CompletableFuture<Void>> failing = List.copyOf(underWay.values());
        underWay.clear();
        failing.forEach(one -> one.completeExceptionally(new IllegalStateException("its disk is full")));
        pass(Duration.ofSeconds(1));
        assertThat(underWay).hasSize(1);
        endAll();
        pass(Duration.ofSeconds(1));
        assertThat(underWay).hasSize(4);
    }

    private void enqueue(int tasks, NodeId target, Priority priority) {
        store.write(tables -> {
            for (int i = 0; i < tasks; i++) {
                byte[] id = ByteBuffer.allocate(ChunkId.BYTES).putInt(0, i).array();
                tables.enqueue(new QueueRow("copy", id, target, 1, "test", 0, 0, i).copying(priority, 0));
            }
            return true;
        });
    }

    @Test
    void tasksForNodesThatHaveLeftAreRemovedWhileTasksForMembersWait() {
        NodeId gone = new NodeId(new UUID(9, 9));
        NodeId away = new NodeId(new UUID(1, 0));
        enqueue(3_000, away, Priority.MOVE);
        enqueue(3_000, gone, Priority.MOVE);
        network.cut(SELF, away);
        holding(1);
        pass(Duration.ofSeconds(5));
        assertThat(store.read(tables -> tables.due(gone, Long.MAX_VALUE, 1)).join())
                .isEmpty();
        assertThat(store.read(tables -> tables.due(away, Long.MAX_VALUE, 10_000))
                        .join())
                .hasSize(3_000);
    }

    @Test
    void aNodeThatHasLeftKeepsItsTasksForItself() {
        enqueue(1, SELF, Priority.SMALL);
        holding(1);
        pass(Duration.ofSeconds(5));
        assertThat(underWay).hasSize(1);
    }

    @Test
    void onlyCopiesForReachableTargetsMakeTheQueueLong() {
        NodeId away = new NodeId(new UUID(1, 0));
        enqueue((int) ReplicationQueue.LONG_QUEUE, away, Priority.MOVE);
        network.cut(SELF, away);
        ReplicationQueue queue = holding(1);
        queue.pauseCopies();
        pass(Duration.ofSeconds(1));
        assertThat(queue.counts().waiting()).isEqualTo(ReplicationQueue.LONG_QUEUE);
        assertThat(queue.counts().isLong()).isFalse();
        network.heal();
        pass(Duration.ofSeconds(1));
        assertThat(queue.counts().isLong()).isTrue();
    }

    @Test
    void aTaskThatIsAddedAnewDuringItsDeliveryKeepsItsPausesWhenItFails() {
        SimProcess loop = new SimProcess(world, 0);
        ReplicationQueue queue = new ReplicationQueue(loop, rpc(loop), store, () -> Set.of(OTHER), Long.MAX_VALUE);
        List<Long> tries = new ArrayList<>();
        queue.handle("greet", task -> {
            tries.add(world.nowNanos());
            return queue.add(List.of(queue.task("greet", new byte[1], OTHER, 1, "again")))
                    .thenCompose(added -> CompletableFuture.failedFuture(new IllegalStateException("not yet")));
        });
        queue.start();
        queue.add(List.of(queue.task("greet", new byte[1], OTHER, 1, "test")));
        pass(Duration.ofMinutes(2));
        assertThat(tries).hasSizeBetween(3, 10);
    }

    @Test
    void urgentCopiesThatFailDoNotKeepTheOthersOfTheirTargetWaiting() {
        SimProcess loop = new SimProcess(world, 0);
        ReplicationQueue queue = new ReplicationQueue(loop, rpc(loop), store, () -> Set.of(OTHER), Long.MAX_VALUE);
        queue.handle(
                "copy",
                task -> task.priority() == Priority.MOVE
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(new IllegalStateException("no node has it now")));
        queue.start();
        List<QueueRow> tasks = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            tasks.add(copy(queue, i, OTHER, i < 50 ? Priority.ONE_COPY_LEFT : Priority.MOVE, 10));
        }
        queue.add(tasks);
        pass(Duration.ofMinutes(1));
        assertThat(queue.counts().copiesDone()).isEqualTo(10);
    }

    @Test
    void aDeliveryThatHangsDoesNotHoldItsLaneUpForEver() {
        ReplicationQueue queue = holding(0);
        queue.add(List.of(queue.task("greet", new byte[] {1}, OTHER, 1, "hangs")));
        pass(Duration.ofSeconds(1));
        queue.add(List.of(queue.task("greet", new byte[] {2}, OTHER, 1, "waits behind it")));
        pass(Duration.ofSeconds(1));
        assertThat(numbersUnderWay()).containsExactly(1);
        underWay.clear();
        pass(ReplicationQueue.LONGEST_DELIVERY);
        assertThat(numbersUnderWay()).contains(2);
    }

    @Test
    void retryNowRetriesEveryTaskAtOnce() {
        SimProcess loop = new SimProcess(world, 0);
        List<Long> tries = new ArrayList<>();
        ReplicationQueue queue = queue(loop, task -> {
            tries.add(world.nowNanos());
            return CompletableFuture.failedFuture(new IllegalStateException("not yet"));
        });
        queue.add(List.of(queue.task("greet", new byte[1], OTHER, 1, "test")));
        pass(Duration.ofMinutes(10));
        int before = tries.size();
        pass(Duration.ofSeconds(5));
        assertThat(tries).hasSize(before);

        queue.retryNow();
        pass(Duration.ofSeconds(1));
        assertThat(tries).hasSize(before + 1);
    }

    /** Wraps the store so that the backlog takes this long to compute. */
    @SuppressWarnings("unchecked")
    private Store slowSums(List<Long> sums, Duration time) {
        return (Store) Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, arguments) -> {
                    if (!method.getName().equals("read")) {
                        return method.invoke(store, arguments);
                    }
                    int before = sums.size();
                    CompletableFuture<Object> seen =
                            store.read(tables -> ((Function<Store.Snapshot, Object>) arguments[0])
                                    .apply((Store.Snapshot) Proxy.newProxyInstance(
                                            Store.class.getClassLoader(),
                                            new Class<?>[] {Store.Snapshot.class},
                                            (snapshot, call, with) -> {
                                                if (call.getName().equals("backlog")) {
                                                    sums.add(world.nowNanos());
                                                }
                                                return call.invoke(tables, with);
                                            })));
                    if (sums.size() == before) {
                        return seen;
                    }
                    CompletableFuture<Object> later = new CompletableFuture<>();
                    world.after(time, () -> later.complete(seen.join()));
                    return later;
                });
    }

    @Test
    void deliveriesDoNotWaitForTheBacklogWhichIsSeldomComputed() {
        SimProcess loop = new SimProcess(world, 0);
        List<Long> sums = new ArrayList<>();
        ReplicationQueue queue = new ReplicationQueue(
                loop, rpc(loop), slowSums(sums, Duration.ofSeconds(3)), () -> Set.of(OTHER), Long.MAX_VALUE);
        queue.handle("copy", this::hold);
        queue.handle("greet", this::hold);
        enqueue(2_000, OTHER, Priority.MOVE);
        queue.start();
        pass(Duration.ofSeconds(1));
        assertThat(underWay).hasSize(4);
        queue.add(List.of(queue.task("greet", new byte[] {99}, OTHER, 1, "test")));
        pass(Duration.ofSeconds(1));
        assertThat(numbersUnderWay()).hasSize(5).contains(99);
        pass(Duration.ofMinutes(9));
        assertThat(sums).as("once in 153 seconds").hasSizeBetween(3, 4);
    }

    @Test
    void theBacklogIsKnownWithinSeconds() {
        ReplicationQueue queue = holding(0);
        queue.add(List.of(
                copy(queue, 1, OTHER, Priority.ONE_COPY_LEFT, 1_000),
                copy(queue, 2, OTHER, Priority.MOVE, 500),
                queue.task("greet", new byte[] {99}, OTHER, 1, "test")));
        pass(Duration.ofSeconds(1));
        assertThat(Backlog.shortChunks(queue.counts().backlog())).isEqualTo(1);
        assertThat(Backlog.copies(queue.counts().backlog())).isEqualTo(2);
        assertThat(Backlog.bytes(queue.counts().backlog())).isEqualTo(1_500);
        endAll();
        pass(Duration.ofSeconds(2));
        assertThat(queue.counts().backlog()).isEmpty();
    }

    @Test
    void aLongQueueIsCountedAgainWhenHalfOfItIsDelivered() {
        SimProcess loop = new SimProcess(world, 0);
        ReplicationQueue queue = new ReplicationQueue(
                loop,
                rpc(loop),
                slowSums(new ArrayList<>(), Duration.ofSeconds(1)),
                () -> Set.of(OTHER),
                Long.MAX_VALUE);
        queue.handle("copy", this::hold);
        enqueue(30 * ReplicationQueue.SMALL_BATCH, OTHER, Priority.SMALL);
        queue.start();
        pass(Duration.ofSeconds(2));
        assertThat(queue.counts().waiting()).isEqualTo(30 * ReplicationQueue.SMALL_BATCH);

        for (int batch = 0; batch < 15; batch++) {
            endAll();
            pass(Duration.ofMillis(200));
        }
        pass(Duration.ofSeconds(2));

        assertThat(queue.counts().waiting()).isEqualTo(15 * ReplicationQueue.SMALL_BATCH);
    }

    @ParameterizedTest
    @CsvSource({"false, false, 30", "true, false, 10", "true, true, 30"})
    void catchingUpYieldsTwoThirdsOfTheTimeToCalls(boolean callsAreRunning, boolean ownTasks, int batches) {
        SimProcess loop = new SimProcess(world, 0);
        ReplicationQueue queue = new ReplicationQueue(loop, rpc(loop), store, () -> Set.of(OTHER), Long.MAX_VALUE);
        queue.handle("copy", task -> loop.elapsed(Duration.ofMillis(100)).thenRun(() -> {}));
        queue.pace().yieldWhile(() -> callsAreRunning);
        NodeId target = ownTasks ? SELF : OTHER;
        enqueue(40 * ReplicationQueue.SMALL_BATCH, target, Priority.SMALL);

        queue.start();
        pass(Duration.ofMillis(2950));

        assertThat(queue.batchesBegun(target)).isEqualTo(batches);
    }

    @Test
    void aSlowBatchYieldsNoLongerThanOneOfATenthOfASecond() {
        SimProcess loop = new SimProcess(world, 0);
        CatchUpPace pace = new CatchUpPace(loop);
        pace.yieldWhile(() -> true);

        CompletableFuture<Void> paused = pace.after(Duration.ofMillis(450));

        pass(Duration.ofMillis(195));
        assertThat(paused).isNotDone();
        pass(Duration.ofMillis(10));
        assertThat(paused).isCompleted();
    }

    @ParameterizedTest
    @CsvSource({"false, 1000, 100", "true, 999, 100", "true, 1000, 300"})
    void aLongScanYieldsAsMuch(boolean callsAreRunning, int rows, int millis) {
        SimProcess loop = new SimProcess(world, 0);
        CatchUpPace pace = new CatchUpPace(loop);
        pace.yieldWhile(() -> callsAreRunning);

        CompletableFuture<Integer> scanned =
                pace.scan(() -> loop.elapsed(Duration.ofMillis(100)).thenApply(read -> rows), count -> count);

        pass(Duration.ofMillis(millis - 5));
        assertThat(scanned).isNotDone();
        pass(Duration.ofMillis(10));
        assertThat(scanned).isCompletedWithValue(rows);
    }

    @ParameterizedTest
    @CsvSource({"40, false, true", "10, false, false", "40, true, false"})
    void onlyALongBacklogOfNeededTasksFlows(int batches, boolean isOptional, boolean flows) {
        SimProcess loop = new SimProcess(world, 0);
        ReplicationQueue queue = new ReplicationQueue(loop, rpc(loop), store, () -> Set.of(OTHER), Long.MAX_VALUE);
        queue.handle("copy", task -> loop.elapsed(Duration.ofMillis(100)).thenRun(() -> {}));
        if (isOptional) {
            queue.markOptional("copy");
        }
        enqueue(batches * ReplicationQueue.SMALL_BATCH, OTHER, Priority.SMALL);

        queue.start();
        pass(Duration.ofMillis(750));

        assertThat(queue.pace().hintsFlowTo(OTHER)).isEqualTo(flows);
    }
}
