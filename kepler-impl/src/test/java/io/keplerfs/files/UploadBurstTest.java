package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.wire.PushedStream;
import io.keplerfs.values.NodeId;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Nodes get 200 uploads at once, and need several timeouts to pass them on. The time is virtual. */
class UploadBurstTest {
    private static final int UPLOADS = 200;
    private static final PutOptions OPTIONS = PutOptions.defaults().withTimeout(Duration.ofSeconds(11));

    private final VirtualCluster cluster = new VirtualCluster(3, VirtualCluster.NO_PERIODIC_JOBS);
    private final Map<NodeId, Double> linkFreeMillis = new HashMap<>();
    private final List<CompletableFuture<FileInfo>> puts = new ArrayList<>();
    private int millisPerChunk = 128;

    /** Each source meets another queue. */
    enum Source {
        /** Waits in the upload window. */
        ARRAY,
        /** Waits for a worker. */
        STREAM,
        /** Passes the window as a slow stream, and then waits for a buffer. */
        SLOW_REQUEST
    }

    UploadBurstTest() {
        cluster.network.reportProgress();
        cluster.network.courier((from, to, kind) -> {
            if (!VirtualCluster.carriesChunk(kind) || from.equals(to)) {
                return 0;
            }
            double now = cluster.loop.nowNanos() / 1e6;
            linkFreeMillis.put(from, Math.max(now, linkFreeMillis.getOrDefault(from, now)) + millisPerChunk / 2.0);
            return linkFreeMillis.get(from) - now;
        });
    }

    private static byte[] content(int number) {
        byte[] content = new byte[VirtualCluster.CHUNK * 5 / 4];
        new Random(number).nextBytes(content);
        return content;
    }

    /** A body that pauses just before the end of its first chunk. */
    private InputStream pausing(int node, byte[] content) {
        ByteBuffer arrived = ByteBuffer.wrap(content).limit(VirtualCluster.CHUNK - 1);
        CompletableFuture<Void> resumed =
                cluster.node(node).process.elapsed(Duration.ofSeconds(5)).thenRun(() -> arrived.limit(content.length));
        return new PushedStream() {
            @Override
            public ByteBuffer poll(int mostBytes) {
                if (arrived.position() == content.length) {
                    return null;
                }
                byte[] taken = new byte[Math.min(mostBytes, arrived.remaining())];
                arrived.get(taken);
                return ByteBuffer.wrap(taken);
            }

            @Override
            public void whenReadable(Runnable reader) {
                if (arrived.hasRemaining()) {
                    reader.run();
                } else {
                    resumed.thenRun(reader);
                }
            }
        };
    }

    private void burst(int node, Source source) {
        var bucket = cluster.node(node).bucket();
        for (int i = 0; i < UPLOADS; i++) {
            String key = "file" + puts.size();
            byte[] content = content(puts.size());
            puts.add(
                    switch (source) {
                        case ARRAY -> bucket.putAsync(key, content, OPTIONS);
                        case STREAM -> bucket.putAsync(key, new ByteArrayInputStream(content), OPTIONS);
                        case SLOW_REQUEST -> bucket.putAsync(key, pausing(node, content), OPTIONS);
                    });
        }
    }

    @Test
    void burstsAtAllNodesAreStored() {
        burst(1, Source.SLOW_REQUEST);
        burst(2, Source.STREAM);
        burst(3, Source.ARRAY);
        cluster.pass(OPTIONS.timeout().multipliedBy(3));
        assertThat(puts).as("the bursts outlast the timeout").anyMatch(put -> !put.isDone());

        assertThat(puts.stream()
                        .map(put -> cluster.await(
                                put.handle((file, failure) -> file == null ? failure.toString() : "stored")))
                        .distinct())
                .containsExactly("stored");
        for (int i = 0; i < puts.size(); i += 7) {
            assertThat(cluster.get(1 + i % 3, "file" + i)).isEqualTo(content(i));
        }
    }

    @ParameterizedTest
    @EnumSource
    void aBurstEndsInErrorsWhenTheOwnersStall(Source source) {
        burst(1, source);
        cluster.pass(Duration.ofSeconds(12));

        millisPerChunk = 7_200_000;
        cluster.pass(Duration.ofSeconds(165));

        assertThat(puts.stream().filter(put -> !put.isDone()).count()).isZero();
        assertThat(puts.stream()
                        .filter(CompletableFuture::isCompletedExceptionally)
                        .map(cluster::failureOf))
                .hasSizeGreaterThan(UPLOADS / 4)
                .allMatch(UnavailableException.class::isInstance);
    }
}
