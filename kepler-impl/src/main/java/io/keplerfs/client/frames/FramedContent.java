package io.keplerfs.client.frames;

import io.keplerfs.base.wire.Frames;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import okio.Buffer;
import okio.BufferedSource;
import okio.ForwardingSource;

/** Reads the content of a body in {@link Frames}, and returns no byte before its frame has passed the check. For one thread at a time. */
final class FramedContent extends ForwardingSource {
    private final BufferedSource body;
    private final Frames.Check check;
    private final long contentLength;
    private final Frames frames;
    private final Buffer.UnsafeCursor cursor = new Buffer.UnsafeCursor();

    /** So many bytes at the front of the body's buffer are checked content. Their checksum follows them. */
    private long checkedBytes;

    private boolean isLastFrame;
    private boolean isBroken;

    private FramedContent(BufferedSource body, Frames.Check check, long contentLength) {
        super(body);
        this.body = body;
        this.check = check;
        this.contentLength = contentLength;
        this.frames = new Frames(check, contentLength);
    }

    /** Checks the first frame, which also proves the length. */
    static FramedContent open(BufferedSource body, Frames.Check check) throws IOException {
        if (!body.request(Long.BYTES)) {
            throw cutShort();
        }
        FramedContent reader = new FramedContent(body, check, body.readLong());
        reader.checkFrame();
        return reader;
    }

    /** Returns -1 if the gateway did not know it. */
    long contentLength() {
        return contentLength;
    }

    @Override
    public long read(Buffer sink, long mostBytes) throws IOException {
        if (isBroken) {
            throw new ProtocolException("an earlier frame of the response has failed");
        }
        if (checkedBytes == 0 && !isLastFrame) {
            body.skip(check.lengthBytes);
            checkFrame();
        }
        if (checkedBytes == 0) {
            return -1;
        }

        long count = Math.min(Math.min(mostBytes, checkedBytes), firstSegmentBytes());
        sink.write(body.getBuffer(), count);
        checkedBytes -= count;
        return count;
    }

    /** Okio moves a whole segment for free, but copies or allocates for a part of one. */
    private int firstSegmentBytes() {
        try (Buffer.UnsafeCursor segments = body.getBuffer().readUnsafe(cursor)) {
            return segments.next();
        }
    }

    private void checkFrame() throws IOException {
        isBroken = true;
        isLastFrame = !body.request(Frames.CONTENT_BYTES + (long) check.lengthBytes);
        Buffer held = body.getBuffer();
        int size = (int) Math.min(Frames.CONTENT_BYTES, held.size() - check.lengthBytes);
        if (size < 0) {
            throw cutShort();
        }

        try (Buffer.UnsafeCursor segments = held.readUnsafe(cursor)) {
            for (int left = size; left > 0; ) {
                int count = Math.min(left, segments.next());
                frames.add(ByteBuffer.wrap(Objects.requireNonNull(segments.data), segments.start, count));
                left -= count;
            }
        }
        byte[] sent = new byte[check.lengthBytes];
        for (int at = 0; at < sent.length; at++) {
            sent[at] = held.getByte(size + (long) at);
        }
        if (!Arrays.equals(sent, frames.endFrame())) {
            throw new ProtocolException("the response was damaged on its way: a frame has a wrong " + check.word);
        }
        checkedBytes = size;
        isBroken = false;
    }

    private static EOFException cutShort() {
        return new EOFException("the response was cut short on its way");
    }
}
