package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Salvage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** After a forced view, no owner can tell whether it has had a write with an older id. */
@Tag("long")
class ForcedViewSalvageTest {
    private final InMemoryNetwork network = InMemoryNetwork.create();

    @TempDir
    private Path home;

    private KeplerNode start(String label) throws IOException {
        return KeplerNode.start(KeplerOptions.inMemory(label, network)
                .seeds("127.0.0.1:4000")
                .expectedNodes(2)
                .build());
    }

    private static void awaitMembers(KeplerNode node, int count) {
        await().atMost(DiskCluster.PATIENCE).ignoreExceptions().untilAsserted(() -> {
            assertThat(node.cluster().status().settled()).isTrue();
            assertThat(node.cluster().status().members()).hasSize(count);
            assertThat(node.health().ready()).isTrue();
        });
    }

    @Test
    void olderFilesComeBackWithTheirIds() throws IOException {
        List<FileInfo> files = new ArrayList<>();
        try (KeplerNode lost = KeplerNode.start(KeplerOptions.local("lost", home)
                .httpPort(KeplerOptions.NO_HTTP)
                .fsync(false)
                .build())) {
            files.add(lost.cluster().createBucket("plain").put("a", new byte[1]));
            lost.cluster().createBucket("versions", BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
            files.add(lost.cluster().bucket("versions").put("a", new byte[1]));
        }

        try (KeplerNode survivor = start("a");
                Salvage salvage = Salvage.open(List.of(home))) {
            try (KeplerNode other = start("b")) {
                awaitMembers(other, 2);
                awaitMembers(survivor, 2);
            }
            await().atMost(DiskCluster.PATIENCE)
                    .ignoreExceptions()
                    .untilAsserted(
                            () -> ClusterAdmin.of(survivor.cluster()).views().force(List.of(survivor.id())));
            awaitMembers(survivor, 1);

            salvage.restoreInto(survivor.cluster(), result -> {});

            for (FileInfo file : files) {
                assertThat(survivor.cluster().bucket(file.bucket()).find("a").map(FileInfo::version))
                        .contains(file.version());
            }
        }
    }
}
