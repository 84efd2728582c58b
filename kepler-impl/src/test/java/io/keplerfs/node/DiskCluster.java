package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.MoreCollectors;
import com.google.common.io.MoreFiles;
import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;

/** Runs nodes on real disks in one JVM, without sockets. */
final class DiskCluster implements AutoCloseable {
    static final int CHUNK = 64 * 1024;
    static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String BUCKET = "files";

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final List<KeplerNode> nodes = new ArrayList<>();
    private final List<Store> stores = new ArrayList<>();
    private final RetentionTimes ages;
    private final int chunkBytes;

    /** @param directories data directory of each node */
    DiskCluster(List<Path> directories, RetentionTimes ages) throws IOException {
        this(directories, ages, CHUNK);
    }

    DiskCluster(List<Path> directories, RetentionTimes ages, int chunkBytes) throws IOException {
        this.ages = ages;
        this.chunkBytes = chunkBytes;
        for (Path directory : directories) {
            add(directory);
        }
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(nodes).allSatisfy(node -> {
                    assertThat(ClusterAdmin.of(node.cluster()).views().status().settled())
                            .isTrue();
                    assertThat(ClusterAdmin.of(node.cluster()).views().status().members())
                            .hasSize(directories.size());
                }));
        nodes.get(0).cluster().createBucket(BUCKET);
    }

    /** Starts another node, and does not wait until it owns data. */
    void add(Path directory) throws IOException {
        String label = "n" + nodes.size();
        DiskStore store = DiskStore.open(
                new DiskOptions(directory, label, true, Thread::new, 4, UUID::randomUUID, System::currentTimeMillis));
        stores.add(store);
        KeplerOptions.Builder options =
                KeplerOptions.inMemory(label, network).store(() -> store).chunkSizeBytes(chunkBytes);
        if (!nodes.isEmpty()) {
            options.seeds("127.0.0.1:4000");
        }
        nodes.add(new NodeStartup(options.build(), ages).start());
    }

    Bucket bucket(int node) {
        return nodes.get(node).cluster().bucket(BUCKET);
    }

    KeplerNode node(int node) {
        return nodes.get(node);
    }

    Store store(int node) {
        return stores.get(node);
    }

    /** Changes one byte where the text occurs last in the commit log of a data directory with few files. */
    static void damageLog(Path directory, String text) throws IOException {
        Path segment = segmentOf(directory);
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(Files.readString(segment, StandardCharsets.ISO_8859_1).lastIndexOf(text));
            file.write('?');
        }
    }

    /** As {@link #damageLog}, wherever the text occurs. A write that repeats a round logs its value again. */
    static void damageEachCopyInLog(Path directory, String text) throws IOException {
        String log = Files.readString(segmentOf(directory), StandardCharsets.ISO_8859_1);
        for (int at = log.indexOf(text); at >= 0; at = log.indexOf(text, at + 1)) {
            damageLog(directory, text);
        }
    }

    static boolean logHas(Path directory, String text) throws IOException {
        return Files.readString(segmentOf(directory), StandardCharsets.ISO_8859_1)
                .contains(text);
    }

    private static Path segmentOf(Path directory) throws IOException {
        // Spare files lie beside the segment.
        return MoreFiles.listFiles(directory.resolve("commitlog")).stream()
                .filter(file -> file.toString().endsWith(".seg"))
                .collect(MoreCollectors.onlyElement());
    }

    static byte[] content(int seed, int chunks) {
        byte[] bytes = new byte[chunks * CHUNK];
        new Random(seed).nextBytes(bytes);
        return bytes;
    }

    byte[] read(int node, String key) throws IOException {
        try (InputStream in = bucket(node).open(key)) {
            return in.readAllBytes();
        }
    }

    @Override
    public void close() {
        nodes.forEach(KeplerNode::close);
    }
}
