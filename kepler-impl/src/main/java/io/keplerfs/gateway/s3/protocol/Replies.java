package io.keplerfs.gateway.s3.protocol;

import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.Xml;
import io.netty.handler.codec.http.HttpResponseStatus;

/** Makes the usual answers of S3. A handler may add headers until it sends one. */
public final class Replies {
    private Replies() {}

    public static Reply ok() {
        return Reply.empty(HttpResponseStatus.OK);
    }

    public static Reply noContent() {
        return Reply.empty(HttpResponseStatus.NO_CONTENT);
    }

    public static Reply xml(Xml result) {
        return xml(HttpResponseStatus.OK, result.toDocument());
    }

    public static Reply xml(HttpResponseStatus status, byte[] document) {
        Reply reply = Reply.empty(status).withBody(document);
        reply.headers().set("Content-Type", "application/xml");
        return reply;
    }
}
