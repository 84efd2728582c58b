package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.Store;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the messages of all kinds, and the rows that nodes read, when a node starts or joins. Timers are those of real nodes. */
@Tag("long")
@Tag("busy")
class WholeNodeCostTest {
    private static final Duration WATCHED = Duration.ofSeconds(90);

    /** @param rows rows that queries have returned in lists */
    private record Cost(long requests, long rows) {}

    private static final class Cluster {
        private final ClustersApart world;
        private long rows;

        Cluster(int size, int files) {
            this(1, size, files);
        }

        /** Each file has one chunk. */
        Cluster(long seed, int size, int files) {
            world = new ClustersApart(seed, List.of());
            IntStream.range(0, size).forEach(number -> add());
            pass();
            Bucket bucket = world.await(world.nodes.get(0).cluster().createBucketAsync(World.BUCKET));
            for (int file = 0; file < files; file++) {
                world.await(bucket.putAsync(
                        "file-" + file,
                        ByteBuffer.allocate(2 * WholeNode.INLINE).putInt(file).array()));
            }
            pass();
        }

        void add() {
            WholeNode node = world.newNode(world.nodes.isEmpty());
            node.retention = RetentionTimes.of(Duration.ofHours(1), Duration.ofDays(1));
            node.storeWrapper = this::counting;
            node.start();
        }

        /** The new node gets its first chunk so many seconds after it has asked for one. */
        void addWithCopiesAfter(int seconds) {
            AtomicLong firstAskedNanos = new AtomicLong(Long.MAX_VALUE);
            world.world.network().gate = (from, to, kind) -> {
                long now = world.loop.nowNanos();
                return kind == MessageKind.CHUNK_GET.code()
                        && now - firstAskedNanos.accumulateAndGet(now, Math::min)
                                < Duration.ofSeconds(seconds).toNanos();
            };
            add();
        }

        void restart() {
            world.nodes.get(0).crash();
            world.nodes.get(0).start();
        }

        private void pass() {
            world.loop.runUntil(() -> false, WATCHED);
            assertThat(world.nodes)
                    .allMatch(node -> node.ownership().current().ids().size() == world.nodes.size());
        }

        Cost of(Consumer<Cluster> event) {
            long messages = world.world.network().messages;
            rows = 0;
            event.accept(this);
            pass();
            return new Cost((world.world.network().messages - messages) / 2, rows);
        }

        @SuppressWarnings("unchecked")
        private Store counting(Store store) {
            return (Store) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, arguments) -> {
                        if (arguments != null && arguments[0] instanceof Function<?, ?> function) {
                            arguments[0] = ((Function<Object, ?>) function).compose(this::countingTables);
                        }
                        return method.invoke(store, arguments);
                    });
        }

        private Object countingTables(Object tables) {
            return Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {Store.Transaction.class},
                    (proxy, method, arguments) -> {
                        Object result = method.invoke(tables, arguments);
                        if (result instanceof List<?> list && !method.getName().equals("digestCells")) {
                            rows += list.size();
                        }
                        return result;
                    });
        }
    }

    /** Each of the three nodes may read two pages of 100 rows, when its hourly sweep looks for uploads in parts. */
    @Test
    void aRestartWalksOverNoFiles() {
        assertThat(new Cluster(3, 1000).of(Cluster::restart).rows()).isLessThanOrEqualTo(600);
    }

    @Test
    void aJoinReadsRowsInProportionToWhatMoves() {
        Cluster cluster = new Cluster(20, 2000);
        long rows = cluster.of(Cluster::add).rows();
        long moved = cluster.world
                .nodes
                .get(20)
                .onDisk(tables -> tables.registersAfter(null, 2000).size()
                        + tables.chunksAfter(null, 2000).size());
        System.out.println("rows read by a join: " + rows + ", moved: " + moved);

        assertThat(rows).isBetween(moved, 8 * moved);
    }

    /** The other owners compare once with the new one, within three seconds. A former owner only asks about one chunk meanwhile. */
    @Test
    void formerOwnersDoNotCompareAgainWhileTheCopiesAreOnTheirWay() {
        int files = 150;
        long slow = new Cluster(4, files)
                .of(cluster -> cluster.addWithCopiesAfter(4))
                .rows();
        long slower = new Cluster(4, files)
                .of(cluster -> cluster.addWithCopiesAfter(8))
                .rows();

        System.out.println("rows read by a join with slow copies: " + slow + ", with slower ones: " + slower);
        assertThat(slower - slow).isLessThan(files);
    }

    /** It takes the median, because a periodic request that meets the change of the view is refused, and costs some more. */
    @ParameterizedTest
    @ValueSource(ints = {4, 12, 36})
    void aJoinCostsAFewRequestsPerNode(int size) {
        long[] joins = LongStream.rangeClosed(1, 3)
                .map(seed -> requestsOfJoin(seed, size))
                .sorted()
                .toArray();

        // The new member also scans the records of buckets, and reads the only one, at their owners.
        assertThat(joins[1]).isLessThan(19L * size + 3 * World.REPLICATION);
        assertThat(joins[2]).isLessThan(22L * size + 2 * World.REPLICATION);
    }

    private static long requestsOfJoin(long seed, int size) {
        Cluster cluster = new Cluster(seed, size, 0);
        long withJoin = cluster.of(Cluster::add).requests();
        long idle = cluster.of(nothing -> {}).requests();
        long join = withJoin - idle;
        System.out.println(
                size + " nodes and a new one: " + idle + " requests while idle, and " + join + " more for a join");
        return join;
    }
}
