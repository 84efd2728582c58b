package io.keplerfs.gateway.web.message;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.util.Arrays;
import java.util.function.Consumer;

/** Collects a small request body in one array. */
public final class CollectedBody implements BodyReceiver {
    /** First size of the array. It grows with the bytes that arrive, so that a false Content-Length costs no memory. */
    private static final int FIRST_BYTES = 4 << 10;

    private final int length;
    private final boolean mayBeShorter;
    private final Consumer<byte[]> complete;
    private byte[] bytes;
    private int filled;

    /** @param length value of Content-Length, which the HTTP decoder enforces */
    public CollectedBody(int length, Consumer<byte[]> complete) {
        this(length, false, complete);
    }

    /** Collects a body that is sent in chunks, and refuses it if it grows beyond the limit. */
    public static CollectedBody upTo(int mostBytes, Consumer<byte[]> complete) {
        return new CollectedBody(mostBytes, true, complete);
    }

    private CollectedBody(int length, boolean mayBeShorter, Consumer<byte[]> complete) {
        this.length = length;
        this.mayBeShorter = mayBeShorter;
        this.complete = complete;
        this.bytes = new byte[Math.min(length, FIRST_BYTES)];
    }

    @Override
    public void accept(ByteBuf more) throws RefusedRequestException {
        int needed = filled + more.readableBytes();
        if (needed > length) {
            throw new RefusedRequestException(Problem.tooLarge(
                    HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE, "the body has more than " + length + " bytes"));
        }
        if (needed > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.min(length, Math.max(needed, 2 * bytes.length)));
        }
        more.readBytes(bytes, filled, needed - filled);
        filled = needed;
    }

    @Override
    public int heldBytes() {
        return bytes.length;
    }

    @Override
    public void end() {
        if (filled != length && !mayBeShorter) {
            throw new IllegalStateException("a body of " + length + " bytes ended after " + filled);
        }
        complete.accept(filled == bytes.length ? bytes : Arrays.copyOf(bytes, filled));
    }

    @Override
    public void fail(IOException reason) {
        // The request has changed nothing yet.
    }
}
