package io.keplerfs.gateway.web.message;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;

/** Reads and drops the body of a request that needs none, so that the connection can serve the next request. */
public final class DiscardedBody implements BodyReceiver {
    private final int limit;
    private final Runnable complete;
    private int dropped;

    public DiscardedBody(int limit, Runnable complete) {
        this.limit = limit;
        this.complete = complete;
    }

    @Override
    public void accept(ByteBuf bytes) throws RefusedRequestException {
        dropped += bytes.readableBytes();
        if (dropped > limit) {
            throw new RefusedRequestException(Problem.tooLarge(
                    HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE,
                    "this call takes no body, but more than " + limit + " bytes arrived. Send it without a body"));
        }
    }

    @Override
    public void end() {
        complete.run();
    }

    @Override
    public void fail(IOException reason) {
        // The request has changed nothing yet.
    }
}
