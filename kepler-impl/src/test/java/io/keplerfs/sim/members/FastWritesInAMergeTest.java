package io.keplerfs.sim.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A fast write is still pending when its cluster ends. It reaches the larger cluster before or after the version that it has replaced. */
@Tag("long")
@Tag("busy")
class FastWritesInAMergeTest {
    private static final String KEY = "order";

    private final ClustersApart apart = new ClustersApart(1, List.of(4, 3));
    private final WholeNode large = apart.clusters.get(0).get(0);
    private final WholeNode writer = apart.clusters.get(1).get(0);
    private final List<WholeNode> others = apart.clusters.get(1).subList(1, 3);

    @ParameterizedTest
    @CsvSource({
        "false, true, 0",
        "true, true, 0",
        "false, false, 0",
        "true, false, 0",
        "false, true, 5",
        "true, true, 5"
    })
    void theReplacedVersionDoesNotReturn(boolean deletes, boolean arrivesFirst, long token) {
        apart.put(large, "other", "of the large cluster");
        PutOptions options = PutOptions.defaults();
        put(writer, "old", token == 0 ? options : options.withFencingToken(token));
        apart.pass(Duration.ofSeconds(5));
        holdUpWritesOf(List.of(writer));
        Bucket files = ClustersApart.files(writer);
        if (deletes) {
            apart.await(files.deleteAsync(KEY, DeleteOptions.defaults().withDurability(Durability.FAST)));
        } else {
            writer.setSkew(Duration.ofMinutes(-10));
            put(writer, "new", options.withDurability(Durability.FAST));
            writer.setSkew(Duration.ZERO);
        }

        apart.meet();
        holdUpWritesOf(List.of(writer));
        apart.loop.runUntil(() -> others.stream().allMatch(this::hasMoved) && hasMoved(writer), Duration.ofMinutes(10));
        if (arrivesFirst) {
            holdUpWritesOf(others);
            apart.until(() ->
                    writer.onDisk(tables -> tables.pendingWrites((String) null).isEmpty()));
        } else {
            apart.until(() -> apart.read(large, KEY).equals("old"));
        }
        holdUpWritesOf(List.of());
        apart.awaitOne(apart.nodes);

        assertThat(apart.read(large, KEY)).isEqualTo(deletes ? ClustersApart.MISSING : "new");
        assertThat(apart.conflicts(large)).isEmpty();
        if (token > 0) {
            assertThat(apart.world.failureOf(
                            ClustersApart.files(large).putAsync(KEY, new byte[1], options.withFencingToken(token - 1))))
                    .containsInstanceOf(PreconditionFailedException.class);
        }
    }

    private boolean hasMoved(WholeNode node) {
        return node.formerCluster().isPresent();
    }

    private void put(WholeNode node, String content, PutOptions options) {
        apart.await(ClustersApart.files(node).putAsync(KEY, content.getBytes(UTF_8), options));
    }

    private void holdUpWritesOf(List<WholeNode> held) {
        apart.world.network().courier((from, to, kind) -> {
            boolean isHeld = held.stream().anyMatch(node -> node.id().equals(from));
            return isHeld && (kind == MessageKind.PREPARE || kind == MessageKind.ACCEPT) ? Courier.LOST : 0;
        });
    }
}
