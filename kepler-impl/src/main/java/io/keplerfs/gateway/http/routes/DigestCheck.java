package io.keplerfs.gateway.http.routes;

import io.keplerfs.base.wire.NamedDigests;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.Route;
import io.keplerfs.gateway.web.message.BodyReceiver;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;

/** Lets a body end only if it has the digests that the request names. Runs on the event loop. */
record DigestCheck(Exchange exchange, NamedDigests digests, BodyReceiver put) implements BodyReceiver {
    static Route.Handler around(Route.Handler handler) {
        return (exchange, target) -> {
            NamedDigests digests;
            try {
                digests = new NamedDigests(exchange.headers()::getAll);
            } catch (IllegalArgumentException malformed) {
                throw RefusedRequestException.invalid(String.valueOf(malformed.getMessage()));
            }
            BodyReceiver put = handler.begin(exchange, target);
            return digests.isEmpty() ? put : new DigestCheck(exchange, digests, put);
        };
    }

    @Override
    public void accept(ByteBuf bytes) throws RefusedRequestException {
        digests.update(bytes.nioBuffer());
        put.accept(bytes);
    }

    @Override
    public void end() {
        digests.mismatch().ifPresentOrElse(this::refuse, put::end);
    }

    static Problem badDigest(String detail) {
        return new Problem(HttpResponseStatus.BAD_REQUEST, "bad-digest", "Bad digest", detail);
    }

    private void refuse(String mismatch) {
        exchange.refuse(badDigest(mismatch));
        put.fail(new IOException(mismatch));
    }

    @Override
    public void fail(IOException reason) {
        put.fail(reason);
    }

    @Override
    public int heldBytes() {
        return put.heldBytes();
    }

    @Override
    public boolean full() {
        return put.full();
    }
}
