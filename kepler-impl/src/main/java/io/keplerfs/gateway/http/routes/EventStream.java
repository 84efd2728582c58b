package io.keplerfs.gateway.http.routes;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import io.keplerfs.gateway.http.call.Admission;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.web.HttpConnection;
import io.keplerfs.gateway.web.message.Reply;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpResponseStatus;

/**
 * Sends events to one listener. The response has no length and ends with its connection.
 *
 * <p>Its state is confined to the event loop of the connection. The methods that other classes call are thread-safe.
 */
final class EventStream {
    /** A listener with more unread changes gets no further ones. When it has caught up, it starts anew. */
    private static final int MOST_BYTES_BEHIND = 256 << 10;

    private final Exchange exchange;
    private final HttpConnection connection;
    private final ChannelHandlerContext ctx;

    private volatile boolean upToDate;
    private volatile long unsentBytes;

    /** Leaves out the opening, which in a large cluster exceeds the limit by itself. */
    private long bytesBehind;

    private boolean hasMissed;

    EventStream(Exchange exchange) {
        this.exchange = exchange;
        this.connection = exchange.connection();
        this.ctx = connection.context();
    }

    static Reply head() {
        Reply head = Reply.text(HttpResponseStatus.OK, "text/event-stream", "").withContentLength(Reply.ENDLESS);
        head.headers().set("X-Accel-Buffering", "no"); // nginx would otherwise wait until its buffer is full
        return head;
    }

    /** Begins the response. The caller has {@linkplain Exchange#claim claimed} the answer. */
    void open() {
        later(() -> {
            ctx.writeAndFlush(exchange.responseHead(head())).addListener(connection::closeIfFailed);
            connection.closeWhenClientLeaves();
        });
    }

    boolean isClosed() {
        return !ctx.channel().isActive();
    }

    boolean needsOpening() {
        return !upToDate && unsentBytes == 0;
    }

    /** Sends one of the two, depending on what the listener knows. Either can be empty. */
    void send(byte[] opening, byte[] changes) {
        later(() -> {
            if (needsOpening() && opening.length > 0) {
                upToDate = true;
                if (hasMissed) {
                    write(signal("missed"));
                }
                write(opening);
            } else if (bytesBehind > MOST_BYTES_BEHIND) {
                upToDate = false;
                hasMissed = true;
            } else if (upToDate && changes.length > 0) {
                int length = changes.length;
                bytesBehind += length;
                write(changes).addListener(taken -> bytesBehind -= length);
            }
        });
    }

    /** Ends the stream if its request would be refused now. */
    void checkKey(Admission admission) {
        later(() -> admission.check(exchange).thenAccept(refusal -> refusal.ifPresent(problem -> later(this::end))));
    }

    void sayBye() {
        later(() -> {
            write(signal("bye"));
            end();
        });
    }

    private void end() {
        if (unsentBytes == 0) {
            connection.sent(exchange, HttpResponseStatus.OK, true);
        } else {
            connection.cut();
        }
    }

    private ChannelFuture write(byte[] events) {
        int length = events.length;
        ChannelFuture written = ctx.writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(events)));
        if (!written.isDone()) {
            setUnsent(unsentBytes + length);
            written.addListener(taken -> setUnsent(unsentBytes - length));
        }
        return written.addListener(connection::closeIfFailed);
    }

    private void setUnsent(long bytes) {
        unsentBytes = bytes;
        connection.holdUnsent(bytes);
    }

    private static byte[] signal(String name) {
        return ClusterEvents.event(name, new JsonObject()).getBytes(UTF_8);
    }

    private void later(Runnable step) {
        connection.later(() -> {
            if (!isClosed()) {
                step.run();
            }
        });
    }
}
