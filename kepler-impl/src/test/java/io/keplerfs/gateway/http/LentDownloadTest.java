package io.keplerfs.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.GetOptions;
import io.keplerfs.base.wire.LendingStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.WritableByteChannel;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Downloads whose bytes go from the memory of a chunk straight to the socket. */
@Tag("long")
class LentDownloadTest {
    private static final int SIZE = (9 << 20) + 17;
    private static final String PATH = "/v1/files/box/large";

    private final byte[] content = new byte[SIZE];
    private final AtomicInteger lentBytes = new AtomicInteger();
    private final AtomicBoolean closed = new AtomicBoolean();

    LentDownloadTest() {
        new Random(1).nextBytes(content);
    }

    /** Takes its memory back once, at this offset. */
    private final class Lender extends ByteArrayInputStream implements LendingStream {
        private int takesBackAt;

        Lender(int takesBackAt) {
            super(content);
            this.takesBackAt = takesBackAt;
        }

        @Override
        public int awaitBytes() {
            return available();
        }

        @Override
        public synchronized int writeTo(WritableByteChannel target, int mostBytes) throws IOException {
            if (pos == takesBackAt) {
                takesBackAt = SIZE;
                return -1;
            }
            int written = target.write(ByteBuffer.wrap(buf, pos, Math.min(mostBytes, takesBackAt - pos)));
            pos += written;
            lentBytes.addAndGet(written);
            return written;
        }

        @Override
        public void close() {
            closed.set(true);
        }
    }

    private GatewayFixture gateway(int takesBackAt) throws IOException {
        GatewayFixture http = new GatewayFixture();
        http.bucket.put("large", content);
        http.bucket.reading = in -> new Lender(takesBackAt);
        return http;
    }

    @Test
    void aWholeFileNeedsNoCopyAndCountsAsSent() throws IOException {
        try (GatewayFixture http = gateway(SIZE)) {
            assertThat(http.get(PATH).body()).isEqualTo(content);

            await().untilTrue(closed);
            assertThat(lentBytes).hasValue(SIZE);
            assertThat(http.get("/metrics").text()).containsPattern("sent_bytes_total[^ ]* 943\\d{4}\n");
        }
    }

    @Test
    void theRestIsCopiedOnceTheStreamHasTakenItsMemoryBack() throws IOException {
        try (GatewayFixture http = gateway(1_500_001)) {
            assertThat(http.get(PATH).body()).isEqualTo(content);

            assertThat(lentBytes).hasValue(1_500_001);
        }
    }

    @Test
    void aClientThatLeavesClosesTheStream() throws IOException {
        try (GatewayFixture http = gateway(SIZE)) {
            try (GatewayFixture.Raw raw = http.raw()) {
                raw.say("GET " + PATH + " HTTP/1.1\r\nHost: x\r\n\r\n");
                assertThat(raw.head()).startsWith("HTTP/1.1 200 ");
            }

            await().untilTrue(closed);
        }
    }

    @Test
    void aRealNodeSendsFilesAndRangesAcrossChunks() throws Exception {
        try (RealGateways real = new RealGateways(1, options -> options)) {
            real.nodes.get(0).cluster().bucket("box").put("large", content);

            assertThat(real.call("GET", PATH).body()).isEqualTo(content);
            assertThat(real.call("GET", PATH, "Range", "bytes=4194300-9000000").body())
                    .isEqualTo(Arrays.copyOfRange(content, 4_194_300, 9_000_001));
        }
    }

    @Test
    void aRealStreamGoesOnAtTheSameByteAfterItHasTakenItsMemoryBack() throws Exception {
        try (RealGateways real = new RealGateways(1, options -> options)) {
            Bucket box = real.nodes.get(0).cluster().bucket("box");
            box.put("large", content);
            ByteArrayOutputStream got = new ByteArrayOutputStream();
            WritableByteChannel socket = Channels.newChannel(got);

            try (InputStream stream = box.snapshot("large", GetOptions.defaults()).stream(0, SIZE)) {
                LendingStream lender = (LendingStream) stream;
                await().until(() -> lender.awaitBytes() > 0 && lender.writeTo(socket, 1001) > 0);
                await().until(() -> lender.writeTo(socket, 1) < 0);
                stream.transferTo(got);
            }

            assertThat(got.toByteArray()).isEqualTo(content);
        }
    }
}
