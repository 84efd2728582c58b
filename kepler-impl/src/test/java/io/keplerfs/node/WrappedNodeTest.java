package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.BuiltIns;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.spi.ForwardingMembership;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.ForwardingTransport;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.Mockito;

/** Nodes whose store, transport or membership is wrapped or replaced. */
@Tag("long")
class WrappedNodeTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    Path root;

    private KeplerOptions.Builder options(String label) {
        return KeplerOptions.local(label, root.resolve(label)).gossipPort(0).httpPort(KeplerOptions.NO_HTTP);
    }

    @ParameterizedTest
    @ValueSource(classes = {ForwardingStore.class, ForwardingTransport.class, ForwardingMembership.class})
    void aForwarderPassesOnEveryMethodOfItsInterface(Class<?> forwarder) {
        assertThat(forwarder.getMethods())
                .filteredOn(method -> method.getDeclaringClass().isInterface())
                .isEmpty();
    }

    @Test
    void aWrappedNodeKeepsItsBackupAndItsFormatMark() throws Exception {
        List<String> closed = new CopyOnWriteArrayList<>();
        KeplerOptions options = options("a")
                .wrapStore(store -> tellingItsEnd(store, () -> closed.add("inner")))
                .wrapStore(store -> tellingItsEnd(store, () -> closed.add("outer")))
                .build();

        try (KeplerNode node = KeplerNode.start(options.toBuilder().build())) {
            node.cluster().createBucket("files").put("file", new byte[140_000]);
            NodeAdmin.of(node).backup(root.resolve("backup"));
        }

        assertThat(root.resolve("backup")).isNotEmptyFile();
        assertThat(root.resolve("a/node.json"))
                .content()
                .containsPattern("\"format\": ?" + FormatLevel.NEWEST.number());
        assertThat(closed).containsExactly("outer", "inner");
    }

    private static Store tellingItsEnd(Store store, Runnable tell) {
        return new ForwardingStore(store) {
            @Override
            public void close() {
                tell.run();
                super.close();
            }
        };
    }

    @Test
    void aWrapperThatFailsLeavesTheDirectoryFreeForAFactory() throws Exception {
        assertThatThrownBy(() ->
                        KeplerNode.start(options("a").wrapStore(store -> null).build()))
                .hasMessageContaining("wrapStore returned null");

        try (KeplerNode node =
                KeplerNode.start(options("a").openStore(BuiltIns::store).build())) {
            assertThat(root.resolve("a/node.json")).content().contains(node.id().toString());
        }
    }

    @Test
    void aNodeWithoutDataNeedsAWayToFindItsCluster() {
        assertThatThrownBy(() -> KeplerNode.start(options("a").ownsData(false).build()))
                .hasMessageContaining("SEEDS");
    }

    @Test
    void theStartNamesWhatATransportCannotHonour() {
        Transport plain = Mockito.mock(Transport.class);
        KeplerOptions.Builder secured =
                options("a").clusterSecret("k3Jq9ZxV7mWp2RtY8cLb").nodeTls(root, root, root);

        assertThat(PlugInGaps.ofOptions(secured.build(), plain)).isEmpty();
        assertThat(PlugInGaps.ofOptions(secured.transport(() -> plain).build(), plain))
                .map(gap -> gap.split(" ")[0])
                .containsExactly("nodeTls", "clusterSecret");
    }

    @Test
    void aNodeWithoutSeedsWaitsForThoseThatItsMembershipHasFound() throws Exception {
        InMemoryNetwork network = InMemoryNetwork.create();
        List<Membership.Seed> registry = List.of(new Membership.Seed("other:4000", Optional.empty(), false));
        UnaryOperator<Membership> listing = membership -> new ForwardingMembership(membership) {
            @Override
            public List<Seed> seeds() {
                return registry;
            }
        };

        try (KeplerNode node = KeplerNode.start(
                KeplerOptions.inMemory("a", network).wrapMembership(listing).build())) {
            await().atMost(PATIENCE)
                    .until(() -> node.health().ready() || node.health().reason().contains("other:4000"));
            assertThat(node.health().ready()).isFalse();
        }
    }
}
