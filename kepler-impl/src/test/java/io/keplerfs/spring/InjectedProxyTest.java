package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.admin.NodeMaintenance;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.micrometer.KeplerMeters;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;

/** CDI and {@code @Lazy} inject a proxy that implements only the declared type. */
class InjectedProxyTest {
    private static <T> T injected(Class<T> type, T bean) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> method.invoke(bean, arguments)));
    }

    @Test
    void aProxyHasTheAdministrationAndTheTimersOfItsNode() throws IOException {
        try (KeplerNode node = Applications.node("a", InMemoryNetwork.create());
                KeplerMeters meters = new KeplerMeters(injected(KeplerNode.class, node))) {
            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            meters.bindTo(registry);
            node.cluster().createBucket("files").put("a", new byte[1]);

            assertThat(NodeAdmin.of(injected(KeplerNode.class, node))).isSameAs(node.admin());
            assertThat(ClusterAdmin.of(injected(KeplerCluster.class, node.cluster()))
                            .views()
                            .status()
                            .members())
                    .hasSize(1);
            await().atMost(Applications.PATIENCE)
                    .until(() -> registry.find("kepler.calls").timers().stream().anyMatch(timer -> timer.count() > 0));
        }
    }

    @Test
    void aProxyOfAClientHasItsMaintenance() {
        try (KeplerCluster client = KeplerCluster.connect("http://127.0.0.1:1")) {
            assertThat(NodeMaintenance.of(injected(KeplerCluster.class, client)))
                    .isSameAs(client);
        }
    }

    @Test
    void aMockHasNoAdministration() {
        KeplerNode node = mock(KeplerNode.class);
        assertThat(NodeAdmin.find(node)).isEmpty();
        assertThatThrownBy(() -> NodeAdmin.of(node)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void theAdministrationOfATestNodeOutlivesARestart() throws Exception {
        try (KeplerTestCluster cluster = KeplerTestCluster.start(1)) {
            ClusterAdmin admin = cluster.cluster().admin();
            cluster.stop(0);
            cluster.startNode(0);

            assertThat(admin.views().status().members()).hasSize(1);
            assertThat(admin).isSameAs(cluster.cluster());
        }
    }
}
