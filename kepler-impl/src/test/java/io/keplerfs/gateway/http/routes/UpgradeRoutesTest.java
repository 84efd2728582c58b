package io.keplerfs.gateway.http.routes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.gateway.http.RealGateways;
import io.keplerfs.json.ClusterJson;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the format level of a new cluster through each way in. {@code UpgradeIT} has clusters of two releases. */
@Tag("long")
class UpgradeRoutesTest {
    private static final int NEWEST = FormatLevel.NEWEST.number();

    @Test
    void nodeClientRoutesAndMetricsTellTheSame() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(3);
                KeplerCluster client = KeplerCluster.connect(cluster.url(1), RealGateways.ROOT)) {
            ClusterUpgrade embedded =
                    ClusterAdmin.of(cluster.nodes.get(0).cluster()).upgrade();
            ClusterUpgrade remote = ClusterAdmin.of(client).upgrade();
            await().until(() ->
                    embedded.status().level() == NEWEST && remote.status().level() == NEWEST);

            UpgradeStatus status = embedded.status();
            assertThat(status)
                    .isEqualTo(new UpgradeStatus(
                            NEWEST,
                            NEWEST,
                            false,
                            Optional.empty(),
                            "",
                            cluster.nodes.stream()
                                    .map(node -> new UpgradeStatus.Member(
                                            node.id(),
                                            "n" + cluster.nodes.indexOf(node),
                                            Release.THIS.name(),
                                            FormatLevel.OLDEST.number(),
                                            NEWEST,
                                            true))
                                    .toList()));
            assertThat(remote.status()).isEqualTo(status);
            assertThat(cluster.get(1, "/v1/cluster", RealGateways.ROOT).json().get("upgrade"))
                    .isEqualTo(ClusterJson.UPGRADE.tree(status));

            assertThat(remote.hold().held()).isTrue();
            assertThat(embedded.status().held()).isTrue();
            assertThat(cluster.get(1, "/metrics", RealGateways.ROOT).text().lines())
                    .contains(
                            "kepler_format_level " + NEWEST,
                            "kepler_format_level_held 1",
                            "kepler_newest_level{release=\"%s\"} %d".formatted(Release.THIS.name(), NEWEST),
                            "kepler_member_newest_level{id=\"%s\",release=\"%s\"} %d"
                                    .formatted(cluster.nodes.get(2).id(), Release.THIS.name(), NEWEST));
            assertThat(embedded.resume()).isEqualTo(status);
            assertThat(embedded.hold().held()).isTrue();
            assertThat(remote.resume()).isEqualTo(status);
            assertThat(embedded.hold().held()).isTrue();
            assertThat(remote.finish())
                    .as("nothing to raise, but the hold ends")
                    .isEqualTo(status);

            cluster.nodes.get(2).close();
            assertThat(remote.status().members())
                    .extracting(UpgradeStatus.Member::answers)
                    .containsExactly(true, true, false);
        }
    }
}
