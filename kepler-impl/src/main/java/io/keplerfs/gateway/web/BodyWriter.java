package io.keplerfs.gateway.web;

import io.keplerfs.FileSnapshot;
import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.base.wire.LendingStream;
import io.keplerfs.gateway.web.message.GatewayLimits;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.BodyParts;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.ReadableByteChannel;
import java.util.Iterator;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a large response body, no faster than the client reads it. Workers read the file. While the client takes its time, the
 * body has no worker, so slow clients stop no others.
 *
 * <p>A piece is a copy, unless the stream of the file can lend its memory to the socket ({@link LentPiece}). That is impossible with TLS,
 * for several ranges, and for a file that is decrypted on its way.
 *
 * <p>Status and headers go out with the first piece. If the first bytes of a file cannot be read, the client therefore gets the
 * status of that error. Later errors cut the connection, so that the client cannot take part of a file for all of it.
 */
final class BodyWriter {
    private static final Logger log = LoggerFactory.getLogger(BodyWriter.class);

    /** One piece is being sent while the next one is read. */
    static final int PIECES_IN_FLIGHT = 2;

    /** The connection counts as waiting for its client until a piece has left, so a larger one would make a steady reader look stalled. */
    private static final int LENT_BYTES = 4 * GatewayLimits.PIECE_BYTES;

    private final WebExchange exchange;
    private final HttpConnection connection;
    private final ChannelHandlerContext ctx;
    private final WorkerPool readers;
    private final Reply head;
    private final FileSnapshot file;
    private final byte[] suffix;
    private final int pieceBytes;

    /** Pieces that may be sent now. The body has a worker while it is above 0. All fields below belong to that worker. */
    private final AtomicInteger room = new AtomicInteger(PIECES_IN_FLIGHT);

    private final Iterator<BodyParts.Part> parts;
    private InputStream part = InputStream.nullInputStream();
    private byte[] prefix = {};
    private long leftOfPart;
    private boolean mayLend;
    private boolean begun;
    private long sent;

    BodyWriter(
            WebExchange exchange,
            HttpConnection connection,
            ChannelHandlerContext ctx,
            WorkerPool readers,
            Reply head,
            FileSnapshot file,
            BodyParts body,
            int pieceBytes) {
        this.exchange = exchange;
        this.connection = connection;
        this.ctx = ctx;
        this.readers = readers;
        this.head = head;
        this.file = file;
        this.parts = body.parts().iterator();
        this.pieceBytes = pieceBytes;
        this.suffix = body.suffix();
        this.mayLend = suffix.length == 0 && connection.server().options.tls().isEmpty();
    }

    /** Sends pieces until the client has to catch up, other downloads wait for a worker, or the body ends. Runs on a worker. */
    void run() {
        try {
            do {
                if (leftOfPart == 0 && !nextPart()) {
                    end();
                    return;
                }
                if (!ctx.channel().isActive()) {
                    throw new ClientLost();
                }
                if (mayLend && part instanceof LendingStream source && lendPiece(source)) {
                    return;
                }
                sendPiece();
                if (room.decrementAndGet() == 0) {
                    connection.awaitClient(() -> room.get() == 0);
                    return;
                }
            } while (!readers.isAwaited());
            readers.goOn(this::run);
        } catch (Throwable failure) {
            OutOfMemory.reportIfCauseOf(failure);
            fail(failure);
        }
    }

    private boolean nextPart() throws IOException {
        part.close();
        if (!parts.hasNext()) {
            return false;
        }
        BodyParts.Part next = parts.next();
        prefix = next.prefix();
        leftOfPart = next.range().length();
        part = file.stream(next.range().first(), leftOfPart);
        return true;
    }

    /** Hands the body to the event loop until the piece has left. Returns false if the stream has too few bytes in memory. */
    private boolean lendPiece(LendingStream source) throws IOException {
        int ready = source.awaitBytes();
        if (ready < Math.min(leftOfPart, GatewayLimits.PIECE_BYTES)) {
            return false;
        }
        if (!begun) {
            begin();
        }
        int wanted = (int) Math.min(leftOfPart, Math.min(ready, LENT_BYTES));
        LentPiece piece = new LentPiece(source, wanted);
        ChannelFuture written = ctx.writeAndFlush(piece);
        connection.awaitClient(() -> !written.isDone());
        written.addListener(connection::closeIfFailed).addListener(done -> {
            sent += piece.transferred();
            leftOfPart -= piece.transferred();
            // A piece that ends early counts as progress, so more of them would keep a client that reads nothing.
            mayLend = piece.transferred() == wanted;
            if (leftOfPart == 0) {
                run(); // the end of the body waits for nothing
            } else {
                goOn();
            }
        });
        return true;
    }

    private void sendPiece() throws IOException {
        ByteBuf piece = readPiece();
        if (!begun) {
            try {
                begin();
            } catch (IOException answered) {
                piece.release();
                throw answered;
            }
        }
        sent += piece.readableBytes();
        ctx.writeAndFlush(new DefaultHttpContent(piece))
                .addListener(connection::closeIfFailed)
                .addListener(done -> taken());
    }

    private ByteBuf readPiece() throws IOException {
        int wanted = (int) Math.min(leftOfPart, pieceBytes);
        int full = prefix.length + wanted;
        ByteBuf piece = ctx.alloc().directBuffer(full);
        try {
            piece.writeBytes(prefix);
            while (piece.readableBytes() < full) {
                if (readInto(piece, full - piece.readableBytes()) < 0) {
                    throw new EOFException("the content ended " + (full - piece.readableBytes())
                            + " bytes before the end of this piece, after " + sent + " of " + head.contentLength()
                            + " bytes were sent");
                }
            }
            prefix = new byte[0];
            leftOfPart -= wanted;
            return piece.retain();
        } finally {
            piece.release();
        }
    }

    /** Netty reads a plain stream through an array, which is one more copy. */
    private int readInto(ByteBuf piece, int most) throws IOException {
        if (part instanceof ReadableByteChannel channel) {
            int count = channel.read(piece.nioBuffer(piece.writerIndex(), most));
            piece.writerIndex(piece.writerIndex() + Math.max(0, count));
            return count;
        }
        return piece.writeBytes(part, most);
    }

    private void begin() throws IOException {
        if (!exchange.claim()) {
            throw new IOException("another response was sent already");
        }
        begun = true;
        ctx.write(exchange.responseHead(head));
    }

    /** The client has taken a piece, or is lost. Called on the event loop. */
    private void taken() {
        if (room.getAndIncrement() == 0) {
            goOn();
        }
    }

    private void goOn() {
        connection.clientReads();
        try {
            readers.goOn(this::run);
        } catch (RejectedExecutionException closed) {
            fail(closed);
        }
    }

    /** Ends the body. The connection then serves its next request. */
    private void end() {
        if (sent + suffix.length != head.contentLength()) {
            throw new IllegalStateException("the body has " + (sent + suffix.length)
                    + " bytes, but Content-Length says " + head.contentLength());
        }
        ByteBuf last = ctx.alloc().buffer(suffix.length).writeBytes(suffix);
        ChannelFuture written = ctx.writeAndFlush(new DefaultLastHttpContent(last));
        connection.awaitClient(() -> !written.isDone());
        written.addListener(done -> connection.sent(exchange, head.status(), done.isSuccess()));
    }

    /** Sends the failure as the response, or cuts the connection if the status was sent already. */
    private void fail(Throwable failure) {
        try {
            part.close();
        } catch (IOException alsoBroken) {
            failure.addSuppressed(alsoBroken);
        }
        if (!begun) {
            exchange.fail(failure);
            return;
        }
        if (ctx.channel().isActive() && !(failure instanceof ClientLost)) {
            log.warn(
                    "{}: connection cut after {} of {} bytes, because the file cannot be read on",
                    exchange,
                    sent,
                    head.contentLength(),
                    failure);
        } else {
            log.debug("{}: the client left after {} of {} bytes", exchange, sent, head.contentLength(), failure);
        }
        ctx.close();
    }

    /** The client is gone. Operators need not act on it. */
    private static final class ClientLost extends IOException {
        ClientLost() {
            super("the client closed the connection");
        }
    }
}
