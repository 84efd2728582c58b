package io.keplerfs.backend.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.cluster.replication.ChainServer;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Message;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BodyPoolTest {
    private static final int MEBIBYTE = 1 << 20;

    private final AtomicLong clock = new AtomicLong();
    private final TransportContext context = new TransportContext(
            new NodeId(new UUID(1, 1)),
            () -> Keyring.NONE,
            () -> RawPeer.IDENTITY,
            new Threads(Thread::new),
            clock::get,
            new SecureRandom(),
            TransportTimings.STANDARD);
    private final BodyPool pool = new BodyPool(context, new BufferPool(16 * MEBIBYTE), 8 * MEBIBYTE);

    private CompletableFuture<BodyPool.Buffer> takeLater(int length, AtomicBoolean cancelled) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                return pool.take(length, cancelled::get);
            } catch (InterruptedException stopped) {
                throw new IllegalStateException(stopped);
            }
        });
    }

    @Test
    void releasedMemoryIsUsedAgain() throws Exception {
        BodyPool.Buffer first = pool.take(4 * MEBIBYTE, () -> false);
        mark(first);
        first.release();
        first.release();

        assertThat(pool.usedBytes()).isZero();
        assertThat(pool.take(4 * MEBIBYTE - 1000, () -> false)).matches(BodyPoolTest::isMarked);
        assertThat(pool.take(4 * MEBIBYTE, () -> false)).matches(other -> !isMarked(other));
    }

    @Test
    void aBodyThatDoesNotFitWaitsUntilMemoryIsReleased() throws Exception {
        BodyPool.Buffer first = pool.take(4 * MEBIBYTE, () -> false);
        pool.take(4 * MEBIBYTE, () -> false);

        CompletableFuture<BodyPool.Buffer> third = takeLater(4 * MEBIBYTE, new AtomicBoolean());
        await().during(Duration.ofMillis(200)).until(() -> !third.isDone());
        first.release();

        assertThat(third.join().bytes().remaining()).isEqualTo(4 * MEBIBYTE);
        assertThat(pool.usedBytes()).isEqualTo(8 * MEBIBYTE);
    }

    @Test
    void aBodyLargerThanTheBudgetIsServedAlone() throws Exception {
        BodyPool.Buffer small = pool.take(MEBIBYTE, () -> false);
        CompletableFuture<BodyPool.Buffer> large = takeLater(64 * MEBIBYTE, new AtomicBoolean());
        await().during(Duration.ofMillis(200)).until(() -> !large.isDone());

        small.release();

        assertThat(large.join().bytes().remaining()).isEqualTo(64 * MEBIBYTE);
    }

    @Test
    void aCancelledBodyStopsWaitingAndLetsOthersPass() throws Exception {
        BodyPool.Buffer all = pool.take(8 * MEBIBYTE, () -> false);
        AtomicBoolean cancelled = new AtomicBoolean();
        CompletableFuture<BodyPool.Buffer> first = takeLater(8 * MEBIBYTE, cancelled);
        await().during(Duration.ofMillis(150)).until(() -> !first.isDone());
        CompletableFuture<BodyPool.Buffer> second = takeLater(MEBIBYTE, new AtomicBoolean());

        cancelled.set(true);

        assertThat(first.join()).isNull();
        assertThat(second).isNotDone();
        all.release();
        assertThat(second.join()).isNotNull();
    }

    @Test
    void forfeitedMemoryIsNeverUsedAgain() throws Exception {
        BodyPool.Buffer lease = pool.take(4 * MEBIBYTE, () -> false);
        mark(lease);
        lease.releaseWithoutReuse();
        lease.release();

        assertThat(pool.usedBytes()).isZero();
        assertThat(pool.take(4 * MEBIBYTE, () -> false)).matches(other -> !isMarked(other));
    }

    @Test
    void unusedMemoryIsDroppedAfterAWhile() throws Exception {
        mark(pool.take(4 * MEBIBYTE, () -> false)).release();
        clock.addAndGet(Duration.ofMinutes(1).toNanos());

        pool.trim(Duration.ofMinutes(1));
        System.gc();

        assertThat(pool.take(4 * MEBIBYTE, () -> false)).matches(other -> !isMarked(other));
    }

    @Test
    void anAnswerMadeOfTheBodyIsNoticed() throws Exception {
        BodyPool.Buffer lease = pool.take(100_000, () -> false);

        assertThat(lease.isPartOf(Message.of(ByteBuffer.wrap(lease.bytes().array(), 5, 6))))
                .isTrue();
        assertThat(lease.isPartOf(
                        Message.of(ByteBuffer.wrap(lease.bytes().array()).asReadOnlyBuffer())))
                .isTrue();
        assertThat(lease.isPartOf(Message.of(ByteBuffer.allocate(10)))).isFalse();
        BodyPool.Buffer large = pool.take(MEBIBYTE, () -> false);
        assertThat(large.isPartOf(Message.of(large.bytes()))).isTrue();
    }

    private static BodyPool.Buffer mark(BodyPool.Buffer body) {
        body.bytes().put(1, (byte) 7);
        return body;
    }

    private static boolean isMarked(BodyPool.Buffer body) {
        return body.bytes().get(1) == 7;
    }

    @Test
    void chunksThatWaitForTheNextOwnerLeaveHalfOfTheRequestsOfAConnection() {
        assertThat(ChainServer.MOST_PASSING_CHUNKS).isLessThanOrEqualTo(IncomingConnection.MAX_BULK / 2);
    }
}
