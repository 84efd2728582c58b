package io.keplerfs.gateway.web.message;

import io.netty.buffer.ByteBuf;
import java.io.IOException;

/** Receives the body of one request piece by piece. Called on the event loop of the connection, which it must not block. */
public interface BodyReceiver {
    /** Receives the next bytes. The caller releases them, so an implementation that keeps them must retain them. */
    void accept(ByteBuf bytes) throws RefusedRequestException;

    /** Ends a complete body. */
    void end();

    /** Ends an incomplete body. Does nothing after {@link #end}. */
    void fail(IOException reason);

    /** Memory that the received bytes take now. */
    default int heldBytes() {
        return 0;
    }

    /** Whether the connection must stop reading. The receiver later tells the connection to continue. */
    default boolean full() {
        return false;
    }
}
