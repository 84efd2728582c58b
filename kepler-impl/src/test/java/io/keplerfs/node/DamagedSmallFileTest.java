package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.spi.ForwardingTransport;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes a byte of a small file wherever it can be, and checks that no reader gets it. */
@Tag("long")
class DamagedSmallFileTest {
    private static final String TEXT = "pay 100 to alice";
    private static final byte[] MARK = TEXT.getBytes(StandardCharsets.US_ASCII);
    private static final byte[] CONTENT = Bytes.concat(new byte[30_000], MARK, new byte[30_000]);

    private static final RetentionTimes AGES = RetentionTimes.of(Duration.ofHours(1), Duration.ofDays(1));

    @TempDir
    private Path directory;

    private volatile boolean damagesRequests;
    private volatile boolean damagesAnswers;

    @Test
    void onDisk() throws IOException {
        try (DiskCluster cluster = new DiskCluster(List.of(directory), AGES, 4 << 20)) {
            cluster.bucket(0).put("order", CONTENT);
            for (int i = 0; i < 40; i++) { // these push it out of the cache
                cluster.bucket(0).put("other-" + i, new byte[CONTENT.length]);
                cluster.bucket(0).get("other-" + i);
            }
            DiskCluster.damageLog(directory, TEXT);

            assertThatThrownBy(() -> cluster.bucket(0)
                            .open("order", GetOptions.defaults().withTimeout(Duration.ofSeconds(6))))
                    .isInstanceOf(KeplerException.class)
                    .hasMessageContaining("damaged");
        }
    }

    @Test
    void inTheCache() throws Exception {
        try (DiskCluster cluster = new DiskCluster(List.of(directory), AGES, 4 << 20)) {
            cluster.bucket(0).put("order", CONTENT);
            // A put that is held up for a second needs two rounds, and then leaves its value in the cache.
            forgetCachedValues(cluster);
            assertThat(cluster.bucket(0).get("order")).isEqualTo(CONTENT);
            assertThat(Bytes.indexOf(cachedValues(cluster), MARK))
                    .as("a large value after one read")
                    .isNegative();
            assertThat(cluster.bucket(0).get("order")).isEqualTo(CONTENT);
            byte[] cached = cachedValues(cluster);
            cached[Bytes.indexOf(cached, MARK)] ^= 1;

            assertRefused(cluster.bucket(0), GetOptions.defaults());
        }
    }

    private static byte[] cachedValues(DiskCluster cluster) throws ReflectiveOperationException {
        return ((ByteBuffer) field(cacheOf(cluster), "values", "ring")).array();
    }

    /** The rows stay. */
    private static void forgetCachedValues(DiskCluster cluster) throws ReflectiveOperationException {
        Object cache = cacheOf(cluster);
        synchronized (cache) {
            Arrays.fill((long[]) field(cache, "values", "slots"), 0);
            Arrays.fill(cachedValues(cluster), (byte) 0);
        }
    }

    private static Object cacheOf(DiskCluster cluster) throws ReflectiveOperationException {
        return field(((DiskStore) cluster.store(0)).metadata(), "registerQueries", "cache");
    }

    private static Object field(Object from, String... path) throws ReflectiveOperationException {
        Object found = from;
        for (String name : path) {
            Field field = found.getClass().getDeclaredField(name);
            field.setAccessible(true);
            found = field.get(found);
        }
        return found;
    }

    @Test
    void onItsWayToAnOwnerOrFromOne() throws Exception {
        InMemoryNetwork network = InMemoryNetwork.create();
        try (KeplerNode owner =
                        KeplerNode.start(KeplerOptions.inMemory("a", network).build());
                KeplerNode caller = KeplerNode.start(KeplerOptions.inMemory("b", network)
                        .seeds("127.0.0.1:4000")
                        .ownsData(false)
                        .wrapTransport(Damaging::new)
                        .build())) {
            assertThat(caller.awaitReady(DiskCluster.PATIENCE)).isTrue();
            Bucket bucket = caller.cluster().createBucket("files");
            bucket.put("order", CONTENT);

            damagesAnswers = true;
            assertRefused(bucket, GetOptions.defaults());
            damagesAnswers = false;
            assertThat(bucket.get("order")).isEqualTo(CONTENT);

            damagesRequests = true;
            bucket.put("order", CONTENT);
            assertRefused(owner.cluster().bucket("files"), GetOptions.defaults());
        }
    }

    private static void assertRefused(Bucket bucket, GetOptions options) {
        assertThatThrownBy(() -> bucket.open("order", options).readAllBytes())
                .isInstanceOf(CorruptFileException.class)
                .hasMessageContaining("CRC-32C");
        assertThatThrownBy(() ->
                        bucket.snapshot("order", options).stream(30_000, 1).read())
                .isInstanceOf(CorruptFileException.class);
        assertThatThrownBy(() ->
                        bucket.snapshot("order", options).readAsync(30_000, 1).join())
                .hasCauseInstanceOf(CorruptFileException.class);
        assertThatThrownBy(() -> bucket.copy("order", "copy", PutOptions.defaults()))
                .isInstanceOf(CorruptFileException.class);
    }

    /** Stands for damage that the checksum of a frame cannot see: before it is computed, or after it is checked. */
    private final class Damaging extends ForwardingTransport {
        Damaging(Transport transport) {
            super(transport);
        }

        @Override
        public CompletableFuture<Message> call(Peer to, Lane lane, Message request, Duration timeout) {
            return super.call(to, lane, damagesRequests ? damaged(request) : request, timeout)
                    .thenApply(answer -> damagesAnswers ? damaged(answer) : answer);
        }

        private Message damaged(Message message) {
            byte[] head = new byte[message.head().remaining()];
            message.head().duplicate().get(head);
            int at = Bytes.indexOf(head, MARK);
            if (at >= 0) {
                head[at] ^= 1;
            }
            return new Message(ByteBuffer.wrap(head), message.body(), message.onRelease());
        }
    }
}
