package io.keplerfs.s3;

import io.keplerfs.web.Reply;
import io.netty.handler.codec.http.HttpResponseStatus;

/** Makes the usual answers of S3. A handler may add headers until it sends one. */
final class Replies {
    private Replies() {}

    static Reply ok() {
        return Reply.empty(HttpResponseStatus.OK);
    }

    static Reply noContent() {
        return Reply.empty(HttpResponseStatus.NO_CONTENT);
    }

    static Reply xml(Xml result) {
        return xml(HttpResponseStatus.OK, result.toDocument());
    }

    static Reply xml(HttpResponseStatus status, byte[] document) {
        Reply reply = Reply.empty(status).withBody(document);
        reply.headers().set("Content-Type", "application/xml");
        return reply;
    }
}
