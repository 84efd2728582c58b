package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BuiltIns;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.CompressionStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.Salvage;
import io.keplerfs.backend.disk.CompressibleBytes;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.values.RepairJob;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compresses the chunks of whole nodes with wrapped stores on real disks, of which one has the setting off. */
@Tag("long")
class CompressedClusterTest {
    private static final int CHUNKS = 12;
    private static final byte[] TEXT = CompressibleBytes.text(CHUNKS << 17, 1);
    private static final String SECRET = "a-made-up-secret-of-this-test";
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final List<KeplerNode> nodes = new ArrayList<>();

    private List<Target> targets = List.of();

    @TempDir
    private Path home;

    @AfterEach
    void stop() {
        nodes.forEach(KeplerNode::close);
    }

    private KeplerNode start(int number, boolean compress) throws IOException {
        KeplerOptions.Builder options = KeplerOptions.inMemory("n" + number, network)
                .dataDirectory(home.resolve("n" + number))
                .openStore(BuiltIns::store)
                .wrapStore(store -> new ForwardingStore(store) {})
                .fsync(false)
                .chunkSizeBytes(TEXT.length / CHUNKS)
                .targets(targets)
                .compress(compress);
        if (number > 0) {
            options.seeds("127.0.0.1:4000");
        }
        return KeplerNode.start(options.build());
    }

    private ClusterAdmin admin() {
        return ClusterAdmin.of(nodes.get(0).cluster());
    }

    private void awaitOwners(int count) {
        await().atMost(PATIENCE).until(() -> {
            var view = admin().views().status();
            return view.settled()
                    && view.members().size() == count
                    && view.obstacle().isEmpty();
        });
    }

    /** A report leaves out the nodes that take more than a few seconds to answer, which would shift the others. */
    private CompressionStatus status(int node) {
        RepairReport ofAll = await().atMost(PATIENCE)
                .until(
                        () -> admin().repair().status(),
                        report -> report.silent().isEmpty());
        return ofAll.nodes().get(node).compression().orElseThrow();
    }

    private List<Path> chunkFiles(int node) throws IOException {
        try (Stream<Path> tree = Files.walk(home.resolve("n" + node).resolve("chunks"))) {
            return tree.filter(Files::isRegularFile).toList();
        }
    }

    private long onDisk(int node) throws IOException {
        return chunkFiles(node).stream()
                .mapToLong(file -> file.toFile().length())
                .sum();
    }

    private void awaitCompressed(int node) {
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> {
            assertThat(status(node).compressedChunks())
                    .isPositive()
                    .isEqualTo(chunkFiles(node).size());
            assertThat(status(node).pendingChunks()).isZero();
            assertThat(status(node).originalBytes() - status(node).savedBytes()).isEqualTo(onDisk(node));
        });
    }

    private void assertReadable(KeplerNode through) throws IOException {
        try (InputStream in = through.cluster().bucket("logs").open("today")) {
            assertThat(in.readAllBytes()).isEqualTo(TEXT);
        }
    }

    private FileInfo putAndCompress() throws IOException {
        for (int number = 0; number < 3; number++) {
            nodes.add(start(number, number < 2));
        }
        awaitOwners(3);
        Bucket logs = nodes.get(2).cluster().createBucket("logs");
        logs.put("today", TEXT, PutOptions.defaults().withDurability(Durability.ALL));
        assertThat(status(0).pendingBytes()).isEqualTo(TEXT.length);
        FileInfo before = logs.find("today").orElseThrow();

        admin().repair().start(RepairJob.COMPRESSION);
        awaitCompressed(0);
        awaitCompressed(1);
        return before;
    }

    @Test
    void mixedNodesServeHealAndHandOverCompressedChunks() throws IOException {
        FileInfo before = putAndCompress();
        assertThat(onDisk(0)).isLessThan(TEXT.length / 3);
        assertThat(onDisk(2)).isEqualTo(TEXT.length);
        assertThat(status(2).isInUse()).isFalse();
        assertThat(nodes.get(0).cluster().bucket("logs").find("today")).contains(before);
        for (KeplerNode node : nodes) {
            assertReadable(node);
        }

        Path cut = chunkFiles(1).get(0);
        byte[] whole = Files.readAllBytes(cut);
        Files.write(cut, Arrays.copyOf(whole, whole.length / 2));
        admin().repair().start(RepairJob.SCRUB, nodes.get(1).id());
        // The file may move to the quarantine just as it is read.
        await().atMost(PATIENCE)
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .untilAsserted(() -> assertThat(cut).hasBinaryContent(whole));

        nodes.add(start(3, true));
        awaitOwners(4);
        admin().views().drain(nodes.get(2).id());
        await().atMost(PATIENCE).until(() -> chunkFiles(3).size() == CHUNKS);
        await().atMost(PATIENCE).until(() -> onDisk(3) == onDisk(0));
        assertReadable(nodes.get(3));
    }

    @Test
    void chunksStayReadableWithTheSettingOffAndInARebuild() throws IOException {
        FileInfo file = putAndCompress();
        long saved = status(1).savedBytes();
        nodes.get(1).close();

        try (Salvage salvage = Salvage.open(List.of(home.resolve("n1")));
                InputStream in = salvage.open(file)) {
            assertThat(in.readAllBytes()).isEqualTo(TEXT);
        }

        nodes.set(1, start(1, false));
        awaitOwners(3);
        assertReadable(nodes.get(1));
        assertThat(status(1).enabled()).isFalse();
        assertThat(status(1).savedBytes()).isEqualTo(saved);
        assertThat(home.resolve("n1").resolve("quarantine")).isEmptyDirectory();
    }

    @Test
    void aMirrorGetsThePlainBytesOfCompressedChunks() throws IOException {
        try (KeplerNode offsite = KeplerNode.start(KeplerOptions.inMemory("offsite", InMemoryNetwork.create())
                .httpPort(0)
                .clusterSecret(SECRET)
                .initialKey("mirror", SECRET)
                .build())) {
            offsite.cluster()
                    .createBucket("logs", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
            Bucket copies = offsite.cluster().bucket("logs");
            targets = List.of(
                    Target.kepler("offsite", offsite.httpUri().orElseThrow().toString(), "mirror", SECRET));
            putAndCompress();
            nodes.remove(2).close(); // the only node with plain chunks

            admin().mirrors().add("logs", "offsite", MirrorOptions.defaults());

            await().atMost(PATIENCE).until(() -> copies.find("today").isPresent());
            assertThat(copies.get("today")).isEqualTo(TEXT);
        }
    }

    @Test
    void aRestoreDrillServesCompressedChunks() throws IOException {
        putAndCompress();
        nodes.get(1).close();

        try (Salvage salvage = Salvage.open(List.of(home.resolve("n1")))) {
            salvage.restoreAsDrill(home.resolve("drill"), result -> {});
        }

        try (KeplerNode drill = KeplerNode.start(KeplerOptions.local("drill", home.resolve("drill"))
                .httpPort(KeplerOptions.NO_HTTP)
                .build())) {
            assertReadable(drill);
        }
    }
}
