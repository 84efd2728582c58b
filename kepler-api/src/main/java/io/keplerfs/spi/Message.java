package io.keplerfs.spi;

import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * A request or an answer between nodes: a small encoded head and an optional large body, which is never copied into the head.
 *
 * @param head at most {@link Transport#MAX_HEAD_BYTES} between position and limit. The first byte is the kind of the message
 * @param body at most {@link Transport#MAX_BODY_BYTES} between position and limit, on the heap or off it. Empty for most messages
 * @param onRelease lets the maker of an answer use the memory of its body again. Only its first call counts
 */
public record Message(ByteBuffer head, ByteBuffer body, Runnable onRelease) {
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);
    ;

    public Message {
        Objects.requireNonNull(head, "head");
        Objects.requireNonNull(body, "body");
        Objects.requireNonNull(onRelease, "onRelease");
    }

    /** Makes a message whose body belongs to no pool. */
    public Message(ByteBuffer head, ByteBuffer body) {
        this(head, body, () -> {});
    }

    /** Makes a message without a body. */
    public static Message of(ByteBuffer head) {
        return new Message(head, EMPTY);
    }

    /** Says that nobody reads the body any more. Without this call, the garbage collector frees the body. */
    public void release() {
        onRelease.run();
    }
}
