package io.keplerfs.gateway.s3.call;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.web.HttpConnection;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.Xml;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a client waiting while a copy or a completion takes long. After five seconds it sends status 200 and the XML declaration, and
 * then blanks until the result is there. An error then comes in the body, where SDKs look for it. Confined to the event loop.
 */
final class SlowAnswer {
    private static final long PAUSE_SECONDS = 5;
    private static final byte[] DECLARATION = Xml.DECLARATION.getBytes(UTF_8);

    private final S3Exchange exchange;
    private final HttpConnection connection;
    private final Encryption encryption;
    private boolean begun;

    /** @param encryption of what is written. Clients check its headers, which are known before the result */
    SlowAnswer(S3Exchange exchange, HttpConnection connection, Encryption encryption) {
        this.encryption = encryption;
        this.exchange = exchange;
        this.connection = connection;
    }

    void await(CompletableFuture<Reply> result) {
        var timer =
                exchange.loop().scheduleWithFixedDelay(this::showLife, PAUSE_SECONDS, PAUSE_SECONDS, TimeUnit.SECONDS);
        var unused = result.whenComplete((reply, failure) -> connection.later(() -> {
            timer.cancel(false);
            if (begun) {
                end(failure == null ? reply : exchange.replyTo(failure));
            } else {
                exchange.then(result, exchange::answerAfterBody);
            }
        }));
    }

    private void showLife() {
        if (begun) {
            write(Unpooled.wrappedBuffer(new byte[] {' '}));
        } else if (exchange.claim()) {
            begun = true;
            Reply head = Replies.xml(HttpResponseStatus.OK, DECLARATION).withContentLength(Reply.ENDLESS);
            encryption.describe(head.headers());
            connection.context().write(exchange.responseHead(head));
            write(Unpooled.wrappedBuffer(DECLARATION));
        }
    }

    private void end(Reply reply) {
        connection.awaitClient(() -> true);
        write(Unpooled.wrappedBuffer(reply.body()).skipBytes(DECLARATION.length))
                .addListener(done -> connection.sent(exchange, reply.status(), done.isSuccess()));
    }

    private ChannelFuture write(ByteBuf bytes) {
        return connection.context().writeAndFlush(new DefaultHttpContent(bytes)).addListener(connection::closeIfFailed);
    }
}
