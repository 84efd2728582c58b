package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.ForwardingTransport;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.RepairJob;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.MessageDigestSpi;
import java.security.Provider;
import java.security.Security;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests the checks of new chunks on three nodes with real disks, through the embedded API and a remote client. */
@Tag("long")
@Isolated("replaces the JVM's SHA-256")
class ChunkChecksTest {
    private static final PutOptions ALL = PutOptions.defaults().withDurability(Durability.ALL);

    private final List<KeplerNode> nodes = new ArrayList<>();
    private final AtomicBoolean spoilsNextReplica = new AtomicBoolean();
    private volatile boolean damagesChunks;
    private KeplerCluster remote;

    @TempDir
    private Path root;

    @BeforeEach
    void start() throws Exception {
        InMemoryNetwork network = InMemoryNetwork.create();
        for (int i = 0; i < 3; i++) {
            nodes.add(KeplerNode.start(KeplerOptions.builder()
                    .autopilot(false)
                    .label("n" + i)
                    .dataDirectory(root.resolve("n" + i))
                    .transport(network::newTransport)
                    .membership(network::newMembership)
                    .seeds(i == 0 ? new String[0] : new String[] {"127.0.0.1:4000"})
                    .httpPort(0)
                    .chunkSizeBytes(DiskCluster.CHUNK)
                    .wrapStore(store -> new ForwardingStore(store) {
                        @Override
                        public CompletableFuture<Void> writeHashedChunk(ChunkId id, ByteBuffer bytes) {
                            boolean spoils = spoilsNextReplica.getAndSet(false);
                            return super.writeHashedChunk(id, spoils ? ByteBuffer.allocate(bytes.remaining()) : bytes);
                        }
                    })
                    .wrapTransport(transport -> new ForwardingTransport(transport) {
                        @Override
                        public CompletableFuture<Message> call(Peer to, Lane lane, Message request, Duration timeout) {
                            if (!damagesChunks) {
                                return super.call(to, lane, request, timeout);
                            }
                            // Repair may fetch a chunk of a running upload, which then arrives in an answer.
                            return super.call(to, lane, damaged(request), timeout)
                                    .thenApply(ChunkChecksTest::damaged);
                        }
                    })
                    .build()));
        }
        for (KeplerNode node : nodes) {
            assertThat(node.awaitRedundant(3, DiskCluster.PATIENCE)).isTrue();
        }
        nodes.get(0).cluster().createBucket("files");
        remote = KeplerCluster.connect(nodes.get(0).httpUri().orElseThrow().toString());
    }

    @AfterEach
    void stop() {
        remote.close();
        nodes.forEach(KeplerNode::close);
    }

    private static Message damaged(Message message) {
        if (!message.body().hasRemaining()) {
            return message;
        }
        byte[] body = new byte[message.body().remaining()];
        message.body().duplicate().get(body);
        body[body.length / 2]++;
        return new Message(message.head(), ByteBuffer.wrap(body), message.onRelease());
    }

    private List<Bucket> clients() {
        return List.of(nodes.get(0).cluster().bucket("files"), remote.bucket("files"));
    }

    @Test
    void damageInTransitFailsEachKindOfUpload() throws IOException {
        byte[] content = DiskCluster.content(1, 6);
        Path file = Files.write(root.resolve("source"), content);
        PutOptions brief = PutOptions.defaults().withTimeout(Duration.ofSeconds(1));
        damagesChunks = true;

        for (Bucket bucket : clients()) {
            for (ThrowingCallable upload : List.<ThrowingCallable>of(
                    () -> bucket.put("file", content, brief),
                    () -> bucket.put("file", file, brief),
                    () -> bucket.append("file", content, brief),
                    () -> bucket.beginParts("file", brief).completeFrom(file, brief))) {
                assertThatThrownBy(upload).isInstanceOf(UnavailableException.class);
            }
        }

        for (String owner : List.of("n1", "n2")) {
            try (var stored = Files.walk(root.resolve(owner).resolve("chunks"))) {
                assertThat(stored)
                        .noneMatch(path -> path.getFileName().toString().length() == 64);
            }
        }
    }

    /** The second and the fifth chunk get a wrong id. */
    private void putWithWrongHashes(Bucket bucket, byte[] content) throws IOException {
        AtomicInteger chunks = new AtomicInteger();
        Provider faulty = new FaultyProcessor(bytes -> bytes == DiskCluster.CHUNK && chunks.incrementAndGet() % 3 == 2);
        Security.insertProviderAt(faulty, 1);
        try {
            bucket.put("file", content, ALL);
        } finally {
            Security.removeProvider(faulty.getName());
        }
    }

    @Test
    void aFileWithMiscalculatedHashesSurvivesTheScrubAndHealthNamesIt() throws IOException {
        byte[] content = DiskCluster.content(2, 6);
        Bucket bucket = clients().get(0);
        putWithWrongHashes(bucket, content);

        nodes.get(0).cluster().admin().repair().start(RepairJob.SCRUB);

        await().atMost(DiskCluster.PATIENCE)
                .untilAsserted(() -> assertThat(nodes)
                        .allSatisfy(node -> assertThat(node.health().reason())
                                .contains("files/file is stored under a wrong hash")));
        assertThatThrownBy(() -> readVerified(bucket)).hasMessageContaining("miscalculated");
        for (int node = 0; node < 3; node++) {
            assertThat(nodes.get(node).cluster().bucket("files").get("file")).isEqualTo(content);
            assertThat(root.resolve("n" + node).resolve("quarantine")).isEmptyDirectory();
        }
        bucket.put("file", content, ALL);
        assertThat(readVerified(bucket)).isEqualTo(content);
    }

    private static byte[] readVerified(Bucket bucket) throws IOException {
        try (InputStream verified = bucket.open("file", GetOptions.defaults().withVerifySha256())) {
            return verified.readAllBytes();
        }
    }

    @Test
    void chunksWithMiscalculatedHashesAreRepairedAndHandedOver() throws IOException {
        byte[] content = DiskCluster.content(2, 6);
        putWithWrongHashes(clients().get(0), content);
        for (Path file : chunkFiles(0)) {
            Files.write(file, new byte[DiskCluster.CHUNK]);
        }
        KeplerCluster cluster = nodes.get(0).cluster();

        cluster.admin().views().drainAllBut(List.of(nodes.get(0).id()));

        await().atMost(DiskCluster.PATIENCE)
                .untilAsserted(() ->
                        assertThat(cluster.admin().views().status().members()).hasSize(1));
        nodes.subList(1, 3).forEach(KeplerNode::close);
        assertThat(cluster.bucket("files").get("file")).isEqualTo(content);
    }

    @Test
    void theScrubReplacesWrongBytesWhoseCrcsMatch() throws IOException {
        byte[] content = DiskCluster.content(4, 1);
        spoilsNextReplica.set(true);
        clients().get(0).put("file", content, ALL);
        assertThat(spoilsNextReplica).isFalse();

        nodes.get(0).cluster().admin().repair().start(RepairJob.SCRUB);

        await().atMost(DiskCluster.PATIENCE).untilAsserted(() -> {
            for (int node = 0; node < 3; node++) {
                assertThat(chunkFiles(node).get(0)).hasBinaryContent(content);
            }
        });
    }

    private List<Path> chunkFiles(int node) throws IOException {
        try (var stored = Files.walk(root.resolve("n" + node).resolve("chunks"))) {
            return stored.filter(path -> path.getFileName().toString().length() == 64)
                    .toList();
        }
    }

    @Test
    void anAppendWhoseHashIsMiscalculatedLeavesItsFileReadable() throws IOException {
        Bucket bucket = clients().get(0);
        byte[] content = DiskCluster.content(3, 6);
        bucket.append("log", content);
        bucket.append("log", new byte[10]);
        AtomicBoolean hasErred = new AtomicBoolean();
        Provider faulty = new FaultyProcessor(bytes -> bytes == 1_010 && !hasErred.getAndSet(true));
        Security.insertProviderAt(faulty, 1);
        try {
            assertThatThrownBy(() -> bucket.append("log", new byte[1_000]))
                    .hasMessageContaining("two different hashes");
        } finally {
            Security.removeProvider(faulty.getName());
        }

        assertThat(bucket.get("log")).isEqualTo(Arrays.copyOf(content, content.length + 10));
    }

    /** Miscalculates the SHA-256 of the inputs whose length the predicate accepts. */
    private static final class FaultyProcessor extends Provider {
        private static final long serialVersionUID = 1;

        FaultyProcessor(IntPredicate errs) {
            super("FaultyProcessor", "1", "a SHA-256 that errs");
            putService(new Service(this, "MessageDigest", "SHA-256", FaultyDigest.class.getName(), null, null) {
                @Override
                public Object newInstance(Object unused) {
                    return new FaultyDigest(errs);
                }
            });
        }
    }

    private static final class FaultyDigest extends MessageDigestSpi {
        private final ByteArrayOutputStream input = new ByteArrayOutputStream();
        private final IntPredicate errs;

        FaultyDigest(IntPredicate errs) {
            this.errs = errs;
        }

        @Override
        protected void engineUpdate(byte one) {
            input.write(one);
        }

        @Override
        protected void engineUpdate(byte[] bytes, int from, int length) {
            input.write(bytes, from, length);
        }

        @Override
        protected byte[] engineDigest() {
            try {
                byte[] hash = MessageDigest.getInstance("SHA-256", "SUN").digest(input.toByteArray());
                if (errs.test(input.size())) {
                    hash[31]++;
                }
                input.reset();
                return hash;
            } catch (GeneralSecurityException missing) {
                throw new IllegalStateException(missing);
            }
        }

        @Override
        protected void engineReset() {
            input.reset();
        }
    }
}
