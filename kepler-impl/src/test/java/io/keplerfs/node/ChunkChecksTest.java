package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.Durability;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.spi.ForwardingTransport;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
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
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
    private volatile boolean damagesChunks;
    private KeplerCluster remote;

    @TempDir
    private Path root;

    @BeforeEach
    void start() throws Exception {
        InMemoryNetwork network = InMemoryNetwork.create();
        for (int i = 0; i < 3; i++) {
            nodes.add(KeplerNode.start(KeplerOptions.builder()
                    .label("n" + i)
                    .dataDirectory(root.resolve("n" + i))
                    .transport(network::newTransport)
                    .membership(network::newMembership)
                    .seeds(i == 0 ? new String[0] : new String[] {"127.0.0.1:4000"})
                    .httpPort(0)
                    .chunkSizeBytes(DiskCluster.CHUNK)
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

    /** Follows the steps of L100 in docs/reference/known-limitations.md. */
    @Test
    void aFileWithMiscalculatedHashesIsRecoveredFromTheQuarantine() throws IOException {
        byte[] content = DiskCluster.content(2, 6);
        Bucket bucket = clients().get(0);
        Provider faulty = new FaultyProcessor();
        Security.insertProviderAt(faulty, 1);
        try {
            bucket.put("file", content, ALL);
        } finally {
            Security.removeProvider(faulty.getName());
        }
        assertThat(bucket.get("file")).as("before the scrub").isEqualTo(content);
        ClusterRepair repair = nodes.get(0).cluster().admin().repair();
        repair.start(RepairJob.SCRUB);
        await().atMost(DiskCluster.PATIENCE).untilAsserted(() -> {
            for (int node = 0; node < 3; node++) {
                try (var aside = Files.list(root.resolve("n" + node).resolve("quarantine"))) {
                    assertThat(aside).as("two chunks with their reasons").hasSize(4);
                }
            }
        });
        assertThatThrownBy(() -> bucket.get("file")).isInstanceOf(CorruptFileException.class);

        assertThat(splice(bucket.snapshot("file", GetOptions.defaults()))).isEqualTo(content);

        bucket.put("file", content, ALL);
        try (InputStream verified = bucket.open("file", GetOptions.defaults().withVerifySha256())) {
            assertThat(verified).hasBinaryContent(content);
        }
    }

    /** Reads the file, and takes each chunk that a failure names from the quarantine. */
    private byte[] splice(FileSnapshot file) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        long size = file.info().sizeBytes();
        while (out.size() < size) {
            try (InputStream rest = file.stream(out.size(), size - out.size())) {
                rest.transferTo(out);
            } catch (CorruptFileException lost) {
                Matcher chunk = Pattern.compile("[0-9a-f]{64}").matcher(lost.getMessage());
                assertThat(chunk.find()).as(lost.getMessage()).isTrue();
                Files.copy(root.resolve("n1").resolve("quarantine").resolve(chunk.group()), out);
            }
        }
        return out.toByteArray();
    }

    /** Miscalculates the SHA-256 of the second and the fifth chunk. */
    private static final class FaultyProcessor extends Provider {
        private static final long serialVersionUID = 1;

        FaultyProcessor() {
            super("FaultyProcessor", "1", "a SHA-256 that errs");
            AtomicInteger chunks = new AtomicInteger();
            putService(new Service(this, "MessageDigest", "SHA-256", FaultyDigest.class.getName(), null, null) {
                @Override
                public Object newInstance(Object unused) {
                    return new FaultyDigest(chunks);
                }
            });
        }
    }

    private static final class FaultyDigest extends MessageDigestSpi {
        private final ByteArrayOutputStream input = new ByteArrayOutputStream();
        private final AtomicInteger chunks;

        FaultyDigest(AtomicInteger chunks) {
            this.chunks = chunks;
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
                if (input.size() == DiskCluster.CHUNK && chunks.incrementAndGet() % 3 == 2) {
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
