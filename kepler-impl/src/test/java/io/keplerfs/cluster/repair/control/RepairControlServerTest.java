package io.keplerfs.cluster.repair.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerEvent;
import io.keplerfs.KeplerEvent.RepairProgress;
import io.keplerfs.KeplerEvent.RepairProgress.Stage;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.UploadsElsewhere;
import io.keplerfs.cluster.repair.audit.VersionChunks;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.repair.loss.MissingFileSearch;
import io.keplerfs.cluster.repair.space.CompressionJob;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.Measure;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.RepairJob;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests three members under virtual time. Each one sends the copies that a test queues, one of 1 MB per second. */
public class RepairControlServerTest {
    private static final long MB = 1_000_000;
    private static final UUID CLUSTER = new UUID(8, 8);

    private final SimLoop world = new SimLoop(1);
    private final SimNetwork network = new SimNetwork(world, SimNetwork.Weather.FINE);
    private final List<Member> members =
            LongStream.rangeClosed(1, 3).mapToObj(Member::new).toList();

    public static NodeId id(long number) {
        return new NodeId(new UUID(0, number));
    }

    public static Views views(SimProcess loop, Rpc rpc, Store store, List<Long> members) {
        View view = new View(
                CLUSTER,
                3,
                5,
                members.stream().map(RepairControlServerTest::member).toList());
        WireWriter ownership = new WireWriter();
        view.write(ownership);
        ownership.bool(false).list(view.ids(), WireWriter::node);
        store.write(tables -> {
            tables.putSetting("cluster", new WireWriter().uuid(CLUSTER).toBytes());
            tables.putSetting("ownership", ownership.toBytes());
            return true;
        });
        Views views = new Views(loop, rpc, store, Release.THIS, true);
        views.load();
        return views;
    }

    public static ViewMember member(long number) {
        NodeAddress address = new NodeAddress("n" + number, 0, 1, 1);
        return ViewMember.of(new MemberInfo(id(number), "n" + number, "", 1, address, 1, MemberState.ALIVE));
    }

    private final class Member {
        final SimProcess loop = new SimProcess(world, 0);
        final List<KeplerEvent> events = new ArrayList<>();
        final Store store;
        final ReplicationQueue queue;
        final RepairControlServer server;
        final RepairControlClient repair;

        Member(long number) {
            store = new MemoryStore(id(number), Runnable::run, () -> 1);
            Rpc rpc = network.attach(id(number), loop);
            Views views = views(loop, rpc, store, List.of(1L, 2L, 3L));
            queue = new ReplicationQueue(loop, rpc, store, () -> Set.of(id(1), id(2), id(3)), Long.MAX_VALUE);
            queue.handle("copy", task -> {
                CompletableFuture<Void> copied = new CompletableFuture<>();
                loop.schedule(Duration.ofSeconds(4), () -> copied.complete(null));
                return copied;
            });
            ReplicationQueueControl work = new ReplicationQueueControl(loop, queue);
            Bandwidth bandwidth = new Bandwidth(loop, 50 * MB);
            ChunkHandoff handoff = new ChunkHandoff(loop, rpc, store, queue, views, bandwidth);
            RepairContext context = new RepairContext(
                    loop,
                    rpc,
                    store,
                    views,
                    handoff,
                    queue,
                    bandwidth,
                    RetentionTimes.of(Duration.ofHours(1), Duration.ofDays(1)),
                    UploadsElsewhere::new);
            server = new RepairControlServer(
                    context,
                    List.of(work),
                    new CompressionJob(context.loop(), context.store(), false),
                    new MissingFileSearch(context, new NoChunks(), List::of),
                    events::add);
            repair = new RepairControlClient(context, node -> "n" + node.uuid().getLeastSignificantBits());
            queue.start();
            work.start();
            server.start();
        }

        void queueCopies(int copies, Priority priority) {
            List<QueueRow> tasks = new ArrayList<>();
            for (int i = 0; i < copies; i++) {
                byte[] chunk = new byte[ChunkId.BYTES];
                chunk[0] = (byte) i;
                tasks.add(queue.task("copy", chunk, id(2), 5, "test").copying(priority, MB));
            }
            queue.add(tasks);
        }

        JobProgress work() {
            return done(repair.statusAsync())
                    .nodes()
                    .get(0)
                    .job(RepairJob.QUEUE)
                    .orElseThrow();
        }

        double underReplicated() {
            return server.measures().stream()
                    .filter(measure -> measure.name().equals("kepler_repair_under_replicated_chunks"))
                    .findFirst()
                    .orElseThrow()
                    .value();
        }

        List<Stage> stages() {
            return events.stream()
                    .map(event -> ((RepairProgress) event).stage())
                    .toList();
        }
    }

    private void pass(Duration time) {
        world.runUntil(() -> false, time);
    }

    private <T> T done(CompletableFuture<T> future) {
        assertThat(world.runUntil(future::isDone, Duration.ofSeconds(10))).isTrue();
        return future.join();
    }

    private void settled(CompletableFuture<?> future) {
        assertThat(world.runUntil(future::isDone, Duration.ofSeconds(10))).isTrue();
    }

    @Test
    void everyReachableMemberReportsItsStatus() {
        members.get(1).queueCopies(12, Priority.ONE_COPY_LEFT);
        members.get(1).queueCopies(0, Priority.MOVE);
        pass(Duration.ofSeconds(1));
        RepairReport report = done(members.get(0).repair.statusAsync());
        assertThat(report.nodes()).extracting(RepairStatus::label).containsExactly("n1", "n2", "n3");
        assertThat(report.nodes())
                .extracting(RepairStatus::underReplicatedChunks)
                .containsExactly(0L, 12L, 0L);
        assertThat(report.nodes().get(1).bytesLeft()).isEqualTo(12 * MB);
        assertThat(report.silent()).isEmpty();

        members.get(2).loop.kill();
        report = done(members.get(0).repair.statusAsync());
        assertThat(report.nodes()).hasSize(2);
        assertThat(report.silent()).containsExactly(id(3));
    }

    @Test
    void everyChunkOfADeadOwnerLacksACopy() {
        Member member = members.get(0);
        for (byte content = 0; content < 5; content++) {
            ByteBuffer bytes = ByteBuffer.wrap(new byte[] {content});
            member.store.writeChunk(ChunkId.of(bytes), bytes).join();
        }
        pass(Duration.ofSeconds(2));
        assertThat(member.underReplicated()).isZero();

        members.get(2).loop.kill();
        pass(Duration.ofSeconds(2));
        assertThat(member.underReplicated()).isEqualTo(5);
        assertThat(done(member.repair.statusAsync()).nodes().get(0).underReplicatedChunks())
                .isEqualTo(5);
    }

    @Test
    void aChunkThatWaitsForItsMoveMayLackACopyWhileAMemberIsSilent() {
        Member member = members.get(0);
        member.queueCopies(7, Priority.MOVE);
        pass(Duration.ofSeconds(2));
        assertThat(member.underReplicated()).isZero();

        members.get(2).loop.kill();
        pass(Duration.ofSeconds(2));

        assertThat(member.underReplicated()).isEqualTo(7);
    }

    @Test
    void progressHasARateARemainingTimeAndAnEnd() {
        Member member = members.get(0);
        assertThat(member.work().state()).isEqualTo(JobProgress.State.WAITING);
        member.queueCopies(60, Priority.MOVE);
        pass(Duration.ofSeconds(21));

        JobProgress half = member.work();
        assertThat(half.state()).isEqualTo(JobProgress.State.RUNNING);
        assertThat(half.total()).isEqualTo(60);
        assertThat(half.done()).isBetween(16L, 24L);
        assertThat(half.totalBytes() - half.doneBytes()).isEqualTo((60 - half.done()) * MB);
        assertThat(half.bytesPerSecond()).isBetween(MB * 7 / 10, MB * 13 / 10);
        assertThat(half.remaining().orElseThrow()).isBetween(Duration.ofSeconds(28), Duration.ofSeconds(60));
        assertThat(half.lastFinished()).isEmpty();

        pass(Duration.ofSeconds(50));
        assertThat(member.work().state()).isEqualTo(JobProgress.State.WAITING);
        assertThat(member.work().total()).isZero();
        assertThat(member.work().lastFinished()).isPresent();
        assertThat(member.stages()).startsWith(Stage.BEGUN, Stage.RUNNING).endsWith(Stage.RUNNING, Stage.FINISHED);
        assertThat(member.stages()).as("one in five seconds").hasSizeBetween(11, 15);
    }

    @Test
    void smallTasksAloneAreNoRound() {
        Member member = members.get(0);
        member.queue.add(List.of(member.queue.task("copy", new byte[1], id(2), 5, "no chunk")));
        pass(Duration.ofSeconds(3));
        assertThat(member.work().state()).isEqualTo(JobProgress.State.WAITING);
        assertThat(member.events).isEmpty();
    }

    @Test
    void commandsReachTheNamedNodesOrAll() {
        RepairControlClient repair = members.get(0).repair;
        done(repair.pauseAsync(RepairJob.QUEUE, List.of(id(2))));
        assertThat(members).extracting(member -> member.queue.copiesPaused()).containsExactly(false, true, false);
        members.get(1).queueCopies(4, Priority.MOVE);
        pass(Duration.ofSeconds(30));
        assertThat(members.get(1).queue.counts().copiesDone()).isZero();
        assertThat(members.get(1).stages()).containsExactly(Stage.PAUSED);

        done(repair.throttleAsync(7 * MB, List.of()));
        RepairReport report = done(repair.resumeAsync(RepairJob.QUEUE, List.of()));
        assertThat(report.nodes())
                .extracting(RepairStatus::bandwidthBytesPerSecond)
                .containsOnly(7 * MB);
        pass(Duration.ofSeconds(10));
        assertThat(members.get(1).queue.counts().copiesDone()).isEqualTo(4);
        done(repair.pauseAsync(RepairJob.QUEUE, List.of()));
        done(repair.startAsync(RepairJob.QUEUE, List.of()));
        assertThat(members).extracting(member -> member.queue.copiesPaused()).containsOnly(false);
    }

    @Test
    void refusedCommandsSayWhy() {
        RepairControlClient repair = members.get(0).repair;
        CompletableFuture<RepairReport> unknown = repair.startAsync(RepairJob.AUDIT, List.of());
        settled(unknown);
        assertThatThrownBy(() -> Waiting.forResult(unknown))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("audit")
                .hasMessageContaining("queue");
        CompletableFuture<RepairReport> tooLittle = repair.throttleAsync(5, List.of());
        settled(tooLittle);
        assertThatThrownBy(() -> Waiting.forResult(tooLittle))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("100000");

        members.get(2).loop.kill();
        CompletableFuture<RepairReport> silent = repair.pauseAsync(RepairJob.QUEUE, List.of(id(1), id(3)));
        settled(silent);
        assertThatThrownBy(() -> Waiting.forResult(silent))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining(id(3).toString());
        assertThat(done(repair.pauseAsync(RepairJob.QUEUE, List.of())).silent()).containsExactly(id(3));
    }

    @Test
    void everyPriorityAndEveryJobHasMetrics() {
        Member member = members.get(0);
        member.queueCopies(40, Priority.UNDER_REPLICATED);
        pass(Duration.ofSeconds(3));
        List<Measure> measures = member.server.measures();
        assertThat(measures)
                .filteredOn(measure -> measure.name().equals("kepler_repair_queue_tasks"))
                .hasSize(Priority.values().length)
                .extracting(Measure::labels)
                .contains("priority=\"under-replicated\"", "priority=\"small\"");
        assertThat(member.underReplicated()).isEqualTo(40);
        assertThat(measures)
                .filteredOn(measure -> measure.name().equals("kepler_repair_running"))
                .singleElement()
                .satisfies(measure ->
                        assertThat(measure.labels() + measure.value()).isEqualTo("work=\"queue\"1.0"));
    }

    private static final class NoChunks implements VersionChunks {
        @Override
        public List<Version> of(RegisterRow row) {
            return List.of();
        }

        @Override
        public CompletableFuture<Integer> countDamagedInline(List<RegisterRow> rows) {
            return CompletableFuture.completedFuture(0);
        }
    }
}
