package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.inner.Variants;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.spring.KeplerTemplate;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows variants through a rolling update, while an instance of the last release still sweeps. */
@Tag("long")
class MixedVariantsIT {
    private int makings;

    @TempDir
    private Path home;

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void theLastReleaseLeavesVariantsAloneAndThisOneRemovesTheOutdated() throws Exception {
        ReleasedJar last = ReleasedJar.last();
        try (Daemons nodes = Daemons.prepare(home, 3, Map.of("NETWORK", "local"))) {
            nodes.all().forEach(last::install);
            nodes.startAll();
            update(nodes, nodes.a());
            try (KeplerCluster cluster = nodes.a().connect()) {
                Bucket files = cluster.createBucket("files");
                for (String key : List.of("kept", "replaced", "swept")) {
                    files.put(key, key.getBytes(UTF_8));
                    assertThat(variantOf(cluster, key)).isEqualTo(key);
                }
                Instant allAreOld = Instant.now().plusSeconds(2);
                await().until(() -> Instant.now().isAfter(allAreOld));

                assertThat(sweep(last, nodes.b()))
                        .contains("files=3 trashed=1 deleted=0 missing=0 problem=Optional.empty");
                try (KeplerCluster old = nodes.b().connect()) {
                    old.bucket("files").put("replaced", "anew".getBytes(UTF_8));
                }

                assertThat(variantOf(cluster, "replaced")).isEqualTo("anew");
                assertThatThrownBy(() -> variantOf(cluster, "swept")).isInstanceOf(NotFoundException.class);

                update(nodes, nodes.b());
                update(nodes, nodes.c());
                try (UploadSweeper sweeper = UploadSweeper.of(cluster, "files", () -> Stream.of("kept", "replaced"))) {
                    assertThat(sweeper.sweep().problem()).isEmpty();
                }

                assertThat(cluster.bucket("kepler-trash.files").list(Variants.FOLDER))
                        .extracting(variant -> variant.notes().pairs().get("original"))
                        .containsExactly("kept", "replaced");
                assertThat(variantOf(cluster, "kept")).isEqualTo("kept");
                assertThat(makings).isEqualTo(4);
            }
            assertThat(nodes.logs()).doesNotContain(" ERROR ");
        }
    }

    private static void update(Daemons nodes, Daemon node) throws Exception {
        node.terminate();
        ReleasedJar.uninstall(node).start();
        nodes.awaitRedundant();
    }

    private String variantOf(KeplerCluster cluster, String key) throws IOException {
        KeplerTemplate.VariantWriter copy = (in, out) -> {
            makings++;
            in.transferTo(out);
        };
        return new String(
                new KeplerTemplate(cluster)
                        .variant(cluster.bucket("files"), key, "copy", copy).stream()
                                .readAllBytes(),
                UTF_8);
    }

    private String sweep(ReleasedJar last, Daemon node) throws Exception {
        Path tests = Path.of(ReleasedSweep.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        Path log = home.resolve("sweep.log");
        String classes = last.path() + File.pathSeparator + tests;
        Process sweep = Daemon.java(
                List.of("-cp", classes, ReleasedSweep.class.getName(), node.url(), "files", "kept", "replaced"),
                Map.of(),
                log);
        try {
            sweep.waitFor();
            return Files.readString(log);
        } finally {
            sweep.destroyForcibly();
        }
    }
}
