package io.keplerfs.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.admin.Salvage;
import io.keplerfs.admin.Salvage.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores a stopped node as a drill, and runs both. */
@Tag("long")
class RestoreDrillTest {
    private static final String SECRET = "hK3v9Qx2LmT7pWz4Rb8NcY5dFs6GjA1e";
    private static final byte[] LARGE = DiskCluster.content(1, 3);

    @TempDir
    private Path home;

    private String cursor;

    @BeforeEach
    void fill() throws IOException {
        try (KeplerNode real = KeplerNode.start(options("real").build())) {
            Bucket bucket = real.cluster().createBucket("photos");
            bucket.put("large", LARGE);
            cursor = bucket.changePage(Optional.empty()).cursor();
        }
    }

    private KeplerOptions.Builder options(String label) {
        return KeplerOptions.local(label, home.resolve(label))
                .httpPort(KeplerOptions.NO_HTTP)
                .clusterSecret(SECRET);
    }

    private List<Outcome> restore(String source, String target) throws IOException {
        List<Outcome> outcomes = new ArrayList<>();
        try (Salvage salvage = Salvage.open(List.of(home.resolve(source)))) {
            salvage.restoreAsDrill(home.resolve(target), result -> outcomes.add(result.outcome()));
        }
        return outcomes;
    }

    @Test
    void aDrillServesTheFilesAndHasNoWayToTheRealCluster() throws IOException {
        assertThat(restore("real", "drill")).containsExactly(Outcome.RESTORED);
        assertThat(restore("real", "drill")).containsExactly(Outcome.ALREADY_PRESENT);

        try (KeplerNode real = KeplerNode.start(options("real").build())) {
            KeplerOptions ordinary = options("drill")
                    .seeds("127.0.0.1:" + real.address().gossipPort())
                    .expectedNodes(3)
                    .build();
            for (int start = 0; start < 2; start++) {
                try (KeplerNode drill = KeplerNode.start(ordinary)) {
                    Bucket bucket = drill.cluster().bucket("photos");
                    assertThat(bucket.get("large")).isEqualTo(LARGE);
                    bucket.put("tried", "in the drill".getBytes(UTF_8));

                    assertThat(drill.health().ready()).isTrue();
                    assertThat(drill.address().gossipPort()).isZero();
                    assertThat(drill.address().transferPort()).isZero();
                    assertThat(drill.id()).isNotEqualTo(real.id());
                    assertThat(drill.cluster().status().clusterId())
                            .isNotEqualTo(real.cluster().status().clusterId());
                    assertThatThrownBy(() -> bucket.changePage(Optional.of(cursor)))
                            .hasMessageContaining("another cluster");
                }
            }
            assertThat(real.cluster().status().members()).hasSize(1);
            assertThat(real.cluster().bucket("photos").find("tried")).isEmpty();
        }
        assertThatThrownBy(() -> KeplerNode.start(
                        options("real").dataDirectory(home.resolve("drill")).build()))
                .hasMessageContaining("belongs to node 'drill'");
    }

    @Test
    void anEmptyCopyOfChunksCountsOnlyBesideABackup() throws IOException {
        try (KeplerNode small = KeplerNode.start(options("small").build())) {
            small.cluster().createBucket("docs").put("q3.txt", "hello".getBytes(UTF_8));
            NodeAdmin.of(small).backup(home.resolve("small.db"));
        }
        Path empty = Files.createDirectory(home.resolve("small-chunks"));
        List<Outcome> outcomes = new ArrayList<>();
        try (Salvage salvage = Salvage.open(List.of(home.resolve("small.db"), empty))) {
            salvage.restoreAsDrill(home.resolve("drill"), result -> outcomes.add(result.outcome()));
        }

        assertThat(outcomes).containsExactly(Outcome.RESTORED);
        assertThatThrownBy(() -> Salvage.open(List.of(home.resolve("real"), empty)))
                .hasMessageContaining("Leave out a disk that is empty");
    }

    @Test
    void noDirectoryOfANodeBecomesADrill() throws IOException {
        for (String label : List.of("other", "drill")) {
            try (KeplerNode node = KeplerNode.start(options(label).build())) {
                node.cluster().createBucket("own");
                assertThatThrownBy(() -> restore(label, "new")).hasMessageContaining("is in use");
            }
            assertThatThrownBy(() -> restore("real", label)).hasMessageContaining("a drill needs a new directory");
            try (KeplerNode node = KeplerNode.start(options(label).build())) {
                assertThat(node.address().gossipPort()).isPositive();
                assertThat(node.cluster().buckets()).hasSize(1);
            }
        }
        assertThatThrownBy(() -> restore("real", "real")).hasMessageContaining("is in the source");
        assertThatThrownBy(() -> restore("real", "real/chunks/drill")).hasMessageContaining("is in the source");
    }
}
