package io.keplerfs.http;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;

/** Serves PUT of a file. Small files go straight to the cluster, all others through a {@link BodyPipe}. */
final class FileUpload {
    private final GatewayContext gateway;

    FileUpload(GatewayContext gateway) {
        this.gateway = gateway;
    }

    BodyReceiver begin(Exchange exchange, RequestTarget target, Runnable roomAgain) throws RefusedRequestException {
        PutOptions options = OptionsParser.put(exchange.headers(), target.query());
        Bucket bucket = gateway.cluster.bucket(target.bucket());
        long length = lengthOf(exchange);
        if (length >= 0 && length <= gateway.limits().smallBytes()) {
            return new CollectedBody(
                    (int) length,
                    content -> exchange.then(
                            bucket.putAsync(target.key(), content, options),
                            written -> exchange.answer(reply(written, options))));
        }
        BodyPipe pipe = pipe(exchange, roomAgain);
        exchange.then(
                bucket.putAsync(target.key(), pipe, options), written -> exchange.answer(reply(written, options)));
        return pipe;
    }

    BodyPipe pipe(Exchange exchange, Runnable roomAgain) throws RefusedRequestException {
        exchange.reserve(0, ConnectionBudget.Need.TRANSFER);
        return new BodyPipe(
                () -> gateway.budget.isRoomy() ? gateway.limits().pipeBytes() : GatewayLimits.SMALL_PIECE_BYTES,
                roomAgain,
                gateway.workers::goOn);
    }

    /** Length of the body in bytes, or -1 if it is sent in chunks. */
    static long lengthOf(Exchange exchange) throws RefusedRequestException {
        if (HttpUtil.isTransferEncodingChunked(exchange.request())) {
            return -1;
        }
        if (!HttpUtil.isContentLengthSet(exchange.request())) {
            throw new RefusedRequestException(new Problem(
                    HttpResponseStatus.LENGTH_REQUIRED,
                    "length-required",
                    "Length required",
                    "a put needs Content-Length or Transfer-Encoding: chunked."
                            + " For an empty file send Content-Length: 0"));
        }
        return HttpUtil.getContentLength(exchange.request());
    }

    /** The status is 201 only after If-None-Match, because other puts do not know whether the file existed. */
    static Reply reply(FileInfo written, PutOptions options) {
        HttpResponseStatus status = options.onlyIfAbsent() ? HttpResponseStatus.CREATED : HttpResponseStatus.OK;
        Reply reply = FileJson.file(status, written);
        reply.headers().set(HttpHeaderNames.ETAG, EntityTag.quoted(written.etag()));
        return reply;
    }
}
