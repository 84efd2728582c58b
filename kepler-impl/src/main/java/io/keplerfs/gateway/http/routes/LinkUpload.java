package io.keplerfs.gateway.http.routes;

import io.keplerfs.NotFoundException;
import io.keplerfs.access.Authenticator;
import io.keplerfs.access.UploadLink;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.web.message.BodyReceiver;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.RequestText;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.util.Locale;

/** Keeps a put within what its {@link UploadLink} allows, and passes the body on to the ordinary put. Runs on the event loop. */
final class LinkUpload implements BodyReceiver {
    private final Exchange exchange;
    private final UploadLink link;
    private final Authenticator authenticator;
    private final BodyReceiver put;
    private long receivedBytes;

    LinkUpload(Exchange exchange, UploadLink link, Authenticator authenticator, BodyReceiver put) {
        this.exchange = exchange;
        this.link = link;
        this.authenticator = authenticator;
        this.put = put;
    }

    /** The holder of a link chooses content, type and condition. A fencing token, for one, would lock out the application. */
    static void checkHeaders(Exchange exchange, UploadLink link) throws RefusedRequestException {
        for (String name : exchange.headers().names()) {
            if (name.toLowerCase(Locale.ROOT).startsWith("x-kepler-")) {
                throw RefusedRequestException.invalid(
                        "an upload link does not allow the header " + RequestText.printable(name) + ". Leave it out");
            }
        }
        String type = exchange.headers().get(HttpHeaderNames.CONTENT_TYPE, "");
        if (type.toLowerCase(Locale.ROOT).startsWith("multipart/form-data")) {
            throw RefusedRequestException.invalid("an upload link takes no form. Send the file itself as the body");
        }
        checkSize(link, exchange.bodyLength());
    }

    private static void checkSize(UploadLink link, long bytes) throws RefusedRequestException {
        if (bytes > link.maxBytes()) {
            throw new RefusedRequestException(Problem.tooLarge(
                    HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE,
                    "this link takes a file of at most " + link.maxBytes() + " bytes. Nothing was changed"));
        }
    }

    @Override
    public void accept(ByteBuf bytes) throws RefusedRequestException {
        receivedBytes += bytes.readableBytes();
        checkSize(link, receivedBytes);
        put.accept(bytes);
    }

    /** Asks for the bucket as late as possible, because it can be made anew while a slow body arrives. */
    @Override
    public void end() {
        authenticator
                .spaceOf(exchange.target.bucket())
                .whenComplete((space, unknown) -> exchange.connection().later(() -> {
                    if (link.file().bucket().equals(space)) {
                        exchange.attempt(put::end);
                        return;
                    }
                    exchange.fail(
                            unknown != null
                                    ? unknown
                                    : new NotFoundException(
                                            "this link is for a deleted bucket with the same name. Ask for a new one"));
                    put.fail(new IOException("the request was answered"));
                }));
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
