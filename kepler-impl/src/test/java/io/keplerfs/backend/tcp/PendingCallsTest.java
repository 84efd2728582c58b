package io.keplerfs.backend.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.TransportException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class PendingCallsTest {
    private static final int ROOM = 64 << 10;
    private static final long TIMEOUT = 100;
    private static final long LONG_AGO = -1_000_000;

    private final PendingCalls control = new PendingCalls(Lane.CONTROL, "node x");
    private final PendingCalls bulk = new PendingCalls(Lane.BULK, "node x");

    @Test
    void smallCallsAreWrittenTogetherAndALargeOneAlone() throws Exception {
        PendingCall one = control.offer(message(10), 0, TIMEOUT);
        PendingCall two = control.offer(message(10), 0, TIMEOUT);
        PendingCall large = control.offer(message(ROOM), 0, TIMEOUT);
        PendingCall four = control.offer(message(10), 0, TIMEOUT);

        assertThat(control.takeQueued(ROOM, () -> false)).containsExactly(one, two);
        assertThat(control.takeQueued(ROOM, () -> false)).containsExactly(large);
        assertThat(control.takeQueued(ROOM, () -> false)).containsExactly(four);
        assertThat(control.takeQueued(ROOM, () -> true)).isEmpty();
    }

    @Test
    void aSlowPeerGetsOnlySoManyLargeCallsAndStillSmallOnes() throws Exception {
        Message large = Message.of(ByteBuffer.allocate(PendingCalls.LARGE_HEAD_BYTES + 1));
        for (int i = 0; i < PendingCalls.MAX_PENDING_LARGE; i++) {
            assertThat(control.offer(large, 0, TIMEOUT)).isNotNull();
            assertThat(control.offer(message(10), 0, TIMEOUT)).isNotNull();
        }
        PendingCall first = control.takeQueued(1, () -> false).get(0);
        control.written(List.of(first), 0);
        assertThat(control.offer(large, 0, TIMEOUT)).isNull();
        assertThat(control.offer(message(10), 0, TIMEOUT)).isNotNull();

        control.answered(first.id, message(1));
        assertThat(control.offer(large, 0, TIMEOUT)).isNotNull();
    }

    @Test
    void aSlowPeerGetsNoMoreBytesInCallsOfLargeInlineFiles() {
        Message large = Message.of(ByteBuffer.allocate(256 << 10));
        int taken = 0;
        while (control.offer(large, 0, TIMEOUT) != null) {
            taken++;
        }

        assertThat(taken).isBetween(128, 130);
        assertThat(control.offer(message(10), 0, TIMEOUT)).isNotNull();
    }

    @Test
    void aWrittenCallKeepsNoBytesOfItsRequest() throws Exception {
        PendingCall call = control.offer(message(ROOM), 0, TIMEOUT);

        control.written(control.takeQueued(ROOM, () -> false), 1);

        assertThat(call.request.head().capacity() + call.request.body().capacity())
                .isZero();
    }

    @Test
    void aQueuedCallTimesOutAsNotDeliveredAndIsNeverWritten() throws Exception {
        PendingCall call = control.offer(message(10), 0, TIMEOUT);

        assertThat(expire(control, TIMEOUT - 1, LONG_AGO)).isEmpty();
        assertThat(expire(control, TIMEOUT, LONG_AGO)).containsExactly(call);

        assertThat(failure(call.future).maybeDelivered()).isFalse();
        assertThat(control.isEmpty()).isTrue();
    }

    @Test
    void aWrittenCallTimesOutAsMaybeDeliveredAndItsLateAnswerIsDropped() throws Exception {
        PendingCall call = control.offer(message(10), 0, TIMEOUT);
        control.written(control.takeQueued(ROOM, () -> false), 1);

        assertThat(expire(control, TIMEOUT, LONG_AGO)).containsExactly(call);

        assertThat(failure(call.future).maybeDelivered()).isTrue();
        assertThat(control.answering(call.id)).isFalse();
        control.answered(call.id, message(1));
    }

    @Test
    void aCallIsNotDoneWhileItsBuffersAreRead() throws Exception {
        PendingCall call = control.offer(message(10), 0, TIMEOUT);
        control.takeQueued(ROOM, () -> false);

        PendingCalls.Expired expired = control.expire(TIMEOUT, LONG_AGO);
        assertThat(expired.calls()).isEmpty();
        assertThat(expired.whileWriting()).isTrue();
        assertThat(call.future).isNotDone();

        control.takeStarted("too slow").forEach(PendingCall::complete);
        assertThat(failure(call.future).maybeDelivered()).isTrue();
    }

    @Test
    void anAnswerThatIsFasterThanTheWriterWaitsForIt() throws Exception {
        PendingCall call = control.offer(message(10), 0, TIMEOUT);
        List<PendingCall> batch = control.takeQueued(ROOM, () -> false);

        control.answered(call.id, message(3));
        assertThat(call.future).isNotDone();
        control.written(batch, 1);

        assertThat(call.future.join().head().remaining()).isEqualTo(3);
        assertThat(control.isEmpty()).isTrue();
    }

    @Test
    void aBulkCallLivesAsLongAsBytesMove() throws Exception {
        PendingCall call = bulk.offer(message(10), 0, TIMEOUT);
        bulk.written(bulk.takeQueued(ROOM, () -> false), 0);

        assertThat(expire(bulk, 10 * TIMEOUT, 9 * TIMEOUT + 1)).isEmpty();
        assertThat(expire(bulk, 11 * TIMEOUT, 9 * TIMEOUT + 1)).containsExactly(call);
    }

    @Test
    void aBulkCallThatThePeerForgotEndsAlthoughOtherBytesMove() throws Exception {
        PendingCall call = bulk.offer(message(10), 0, TIMEOUT);
        bulk.written(bulk.takeQueued(ROOM, () -> false), 0);
        long timeout = PendingCalls.MAX_SILENT_TIMEOUTS * TIMEOUT;

        assertThat(expire(bulk, timeout - 1, timeout - 1)).isEmpty();
        assertThat(expire(bulk, timeout, timeout)).containsExactly(call);
    }

    @Test
    void aBulkAnswerThatHasBegunMayTakeAsLongAsItMoves() throws Exception {
        PendingCall call = bulk.offer(message(10), 0, TIMEOUT);
        bulk.written(bulk.takeQueued(ROOM, () -> false), 0);
        long later = 2 * PendingCalls.MAX_SILENT_TIMEOUTS * TIMEOUT;

        assertThat(bulk.answering(call.id)).isTrue();

        assertThat(expire(bulk, later, later)).isEmpty();
        assertThat(expire(bulk, later + TIMEOUT, later)).containsExactly(call);
    }

    @Test
    void bytesThatMovedBeforeABulkCallDoNotShortenItsTime() {
        bulk.offer(message(10), 1000, TIMEOUT);

        assertThat(expire(bulk, 1000 + TIMEOUT - 1, 0)).isEmpty();
    }

    @Test
    void openCallsAreBounded() throws Exception {
        for (int i = 0; i < PendingCalls.MAX_PENDING_BULK; i++) {
            assertThat(bulk.offer(message(1), 0, TIMEOUT)).isNotNull();
        }
        bulk.takeQueued(100, () -> false);

        assertThat(bulk.offer(message(1), 0, TIMEOUT)).isNull();
        assertThat(bulk.full().maybeDelivered()).isFalse();
    }

    @Test
    void aBrokenConnectionFailsStartedCallsAndKeepsQueuedOnes() throws Exception {
        PendingCall started = control.offer(message(ROOM), 0, TIMEOUT);
        PendingCall queued = control.offer(message(10), 0, TIMEOUT);
        control.takeQueued(ROOM, () -> false);

        control.takeStarted("reset").forEach(PendingCall::complete);

        assertThat(failure(started.future).maybeDelivered()).isTrue();
        assertThat(queued.future).isNotDone();
        assertThat(control.takeQueued(ROOM, () -> false)).containsExactly(queued);
    }

    @Test
    void aCancelledCallIsRemovedUnlessItIsBeingWritten() throws Exception {
        PendingCall queued = control.offer(message(10), 0, TIMEOUT);
        assertThat(control.withdraw(queued)).isFalse();
        assertThat(control.isEmpty()).isTrue();

        PendingCall writing = control.offer(message(10), 0, TIMEOUT);
        control.takeQueued(ROOM, () -> false);
        assertThat(control.withdraw(writing)).isTrue();
    }

    private static List<PendingCall> expire(PendingCalls calls, long now, long lastMoved) {
        List<PendingCall> expired = calls.expire(now, lastMoved).calls();
        expired.forEach(PendingCall::complete);
        return expired;
    }

    private static TransportException failure(CompletableFuture<Message> future) {
        assertThat(future).isCompletedExceptionally();
        Throwable thrown = catchThrowable(future::join);
        return (TransportException) ((CompletionException) thrown).getCause();
    }

    private static Message message(int bytes) {
        return Message.of(ByteBuffer.allocate(bytes));
    }
}
