package io.keplerfs.gateway.http.routes;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.access.UploadLink;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.GatewayContext;
import io.keplerfs.gateway.http.call.InheritedNotes;
import io.keplerfs.gateway.http.call.OptionsParser;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.WebExchange;
import io.keplerfs.gateway.web.message.BodyPipe;
import io.keplerfs.gateway.web.message.BodyReceiver;
import io.keplerfs.gateway.web.message.CollectedBody;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.EntityTag;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;

/** Serves PUT of a file. Small files go straight to the cluster, all others through a {@link BodyPipe}. */
final class FileUpload {
    private final GatewayContext gateway;

    FileUpload(GatewayContext gateway) {
        this.gateway = gateway;
    }

    BodyReceiver begin(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        UploadLink link = exchange.uploadLink;
        if (link == null) {
            return put(exchange, target);
        }
        LinkUpload.checkHeaders(exchange, link);
        return new LinkUpload(exchange, link, gateway.options.access().authenticator(), put(exchange, target));
    }

    private BodyReceiver put(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        PutOptions options =
                OptionsParser.put(exchange.headers(), target.query().without(NotesAfterContent.PARAMETER));
        Bucket bucket = exchange.cluster().bucket(target.bucket());
        WebExchange.Step<FileInfo> answer = written -> exchange.answer(reply(exchange, written, options));
        long length = exchange.bodyLength();
        if (length >= 0
                && length <= gateway.server.limits().smallBytes()
                && !NotesAfterContent.isAskedFor(target.query())) {
            return new CollectedBody(
                    (int) length,
                    content -> InheritedNotes.addThen(
                            exchange,
                            target.bucket(),
                            target.key(),
                            options,
                            all -> exchange.then(bucket.putAsync(target.key(), content, all), answer)));
        }
        BodyPipe pipe = exchange.newPipe();
        return NotesAfterContent.ifAskedFor(
                exchange,
                pipe,
                options,
                noted -> InheritedNotes.addThen(
                        exchange,
                        target.bucket(),
                        target.key(),
                        noted,
                        all -> exchange.then(bucket.putAsync(target.key(), pipe, all), answer)));
    }

    /** The status is 201 only after If-None-Match, because other puts do not know whether the file existed. */
    static Reply reply(Exchange exchange, FileInfo written, PutOptions options) {
        HttpResponseStatus status = options.onlyIfAbsent() ? HttpResponseStatus.CREATED : HttpResponseStatus.OK;
        Reply reply = exchange.describe(status, shown(exchange, written, options));
        reply.headers().set(HttpHeaderNames.ETAG, EntityTag.quoted(written.etag()));
        return reply;
    }

    /** A repetition may describe the stored version, and a caller can claim any version as its own. So that needs the right to read. */
    private static FileInfo shown(Exchange exchange, FileInfo file, PutOptions options) {
        return !exchange.patience().isAnsweredFromStore() || exchange.mayRead(file)
                ? file
                : new FileInfo(
                        file.bucket(),
                        file.key(),
                        0,
                        file.version(),
                        options.contentType(),
                        options.metadata(),
                        file.modifiedAt(),
                        file.receipt(),
                        Notes.NONE,
                        false);
    }
}
