package io.keplerfs.backend.tcp;

import io.keplerfs.spi.Message;
import io.keplerfs.spi.Transport;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;

/** Sends the answer to one received request and then releases the memory of its body. Thread-safe. */
final class IncomingRequest implements Transport.Responder {
    private final IncomingConnection incoming;
    private final long callId;
    private final int keptBytes;
    private final BodyPool.Buffer body;
    private final AtomicBoolean answered = new AtomicBoolean();

    /**
     * @param keptBytes bytes that count for the limit of its connection
     */
    IncomingRequest(IncomingConnection incoming, long callId, int keptBytes, BodyPool.Buffer body) {
        this.incoming = incoming;
        this.callId = callId;
        this.keptBytes = keptBytes;
        this.body = body;
    }

    long callId() {
        return callId;
    }

    int keptBytes() {
        return keptBytes;
    }

    @Override
    public void respond(Message response) {
        String sizeError = incoming.sizeError(response);
        if (sizeError != null) {
            fail("its answer is too large: " + sizeError);
        } else {
            answer(FrameHeader.Type.ANSWER, response);
        }
    }

    @Override
    public void fail(String reason) {
        byte[] text = reason.getBytes(StandardCharsets.UTF_8);
        byte[] head = Arrays.copyOf(text, Math.min(text.length, FrameHeader.MAX_REASON_BYTES));
        answer(FrameHeader.Type.FAILURE, Message.of(ByteBuffer.wrap(head)));
    }

    private void answer(FrameHeader.Type type, Message answer) {
        if (answered.compareAndSet(false, true)) {
            if (!body.isPartOf(answer)) {
                body.release();
            }
            incoming.answer(this, type, answer);
        }
    }

    /** Called when the answer was sent, or can no longer be sent. */
    void finish() {
        body.release();
    }

    /** Gives up waiting for the handler's answer, which could no longer be sent. The handler may still read the body. */
    void discard() {
        if (answered.compareAndSet(false, true)) {
            body.releaseWithoutReuse();
        }
    }
}
