package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.keplerfs.Durability;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.replication.ChunkWriter;
import io.keplerfs.cluster.replication.HashedChunk;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that a chunk which is sent without asking first is as safe as any other. */
class SmallChunkTest {
    private static final NodeId THIRD = new NodeId(new UUID(0, 3));

    private static VirtualCluster cluster(UnaryOperator<Store> disk) {
        return new VirtualCluster(3, VirtualCluster.NO_PERIODIC_JOBS, disk);
    }

    /** One full chunk and a small one. */
    private static byte[] content(int seed) {
        return Arrays.copyOf(VirtualCluster.content(seed), VirtualCluster.CHUNK + VirtualCluster.CHUNK / 4);
    }

    /** Puts a file, and returns the requests about its chunks that the third node gets. A chain counts as a put. */
    private static List<MessageKind> put(VirtualCluster cluster, String key, byte[] content) {
        List<MessageKind> sent = new ArrayList<>();
        cluster.network.courier((from, to, kind) -> {
            if (to.equals(THIRD) && (kind == MessageKind.PIN || VirtualCluster.carriesChunk(kind))) {
                sent.add(kind == MessageKind.PIN ? kind : MessageKind.CHUNK_PUT);
            }
            return 0;
        });
        cluster.put(1, key, content);
        cluster.pass(Duration.ofMillis(200));
        return sent;
    }

    @Test
    void aSmallChunkIsSentAtOnceAndStoredOnce() {
        VirtualCluster cluster = cluster(UnaryOperator.identity());

        assertThat(put(cluster, "a", content(1)))
                .containsExactlyInAnyOrder(MessageKind.PIN, MessageKind.CHUNK_PUT, MessageKind.CHUNK_PUT);
        assertThat(put(cluster, "b", content(1))).containsExactlyInAnyOrder(MessageKind.PIN, MessageKind.CHUNK_PUT);

        cluster.assertPinned("b", content(1));
        assertThat(cluster.liveBytes()).isEqualTo(3L * content(1).length);
    }

    @Test
    void anOwnerWithoutRoomIsAskedFirst() {
        VirtualCluster cluster = cluster(store -> Reflection.newProxy(
                Store.class,
                (self, method, given) ->
                        method.getName().equals("usage") && store.nodeId().equals(THIRD)
                                ? new Store.Usage(0, 0, 0, Long.MAX_VALUE)
                                : method.invoke(store, given)));
        put(cluster, "a", content(1));

        assertThat(put(cluster, "b", content(2))).containsOnly(MessageKind.PIN);
        assertThat(cluster.isLive(3, VirtualCluster.chunks(content(1)).get(1))).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"FAST,PIN", "QUORUM,CHUNK_PUT"})
    void theOwnersAreAskedFirstForAnOnlyCopy(Durability durability, MessageKind first) {
        VirtualCluster cluster = cluster(UnaryOperator.identity());
        View view = cluster.node(1).views.ownership().orElseThrow().current();
        SimProcess process = new SimProcess(cluster.loop, 0);
        Rpc rpc = new SimNetwork(cluster.loop, SimNetwork.Weather.FINE).attach(new NodeId(new UUID(0, 9)), process);
        List<MessageKind> sent = new ArrayList<>();
        Rpc silent = Reflection.newProxy(Rpc.class, (self, method, given) -> {
            if (!method.getName().equals("call")) {
                return method.invoke(rpc, given);
            }
            int code = ((Message) given[2]).head().get(0);
            Arrays.stream(MessageKind.values())
                    .filter(kind -> kind.code() == code)
                    .forEach(sent::add);
            return new CompletableFuture<Message>();
        });
        ByteBuffer bytes = ByteBuffer.allocate(1);
        Pin pin = new Pin(new VersionId(new UUID(5, 6)), "files", "key");

        new ChunkWriter(process, silent, new Bandwidth(process, 1 << 30))
                .write(
                        HashedChunk.of(bytes),
                        bytes,
                        4,
                        pin,
                        durability,
                        new Ownership(view, Optional.empty(), Set.of()));

        assertThat(sent).containsOnly(first);
    }

    private static void putOverDamagedCopies() {
        ChunkId small = VirtualCluster.chunks(content(1)).get(1);
        Set<NodeId> damaged = new HashSet<>();
        Set<NodeId> quarantined = new HashSet<>();
        VirtualCluster cluster = cluster(store -> Reflection.newProxy(Store.class, (self, method, given) -> {
            if (given != null && small.equals(given[0]) && damaged.contains(store.nodeId())) {
                if (method.getName().equals("isWhole")) {
                    quarantined.add(store.nodeId());
                    return completedFuture(false);
                } else if (method.getName().startsWith("write") && quarantined.remove(store.nodeId())) {
                    damaged.remove(store.nodeId());
                }
            }
            return method.invoke(store, given);
        }));
        put(cluster, "a", content(1));
        cluster.nodes.forEach(node -> damaged.add(node.id()));

        put(cluster, "b", content(1));

        assertThat(damaged).isEmpty();
    }

    @Test
    void aDamagedOldCopyIsReplaced() {
        putOverDamagedCopies();
    }

    @Tag("long")
    @Tag("busy")
    @Test
    void anOwnerThatTrustsItsOldCopyIsCaught() {
        PatchedCode patched = Patch.named("PUT_TRUSTS_OLD_COPY").plant();

        assertThatThrownBy(() -> patched.run(SmallChunkTest::putOverDamagedCopies))
                .isInstanceOf(AssertionError.class);
    }
}
