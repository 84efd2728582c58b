package io.keplerfs.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.util.AsciiString;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Parses requests only while the connection wants them, and knows how much memory it holds. Confined to its event loop.
 *
 * <p>Pipelined requests wait as bytes. As objects they would take twenty times the room.
 */
final class RequestDecoder extends HttpRequestDecoder {
    /** A parsed byte is in a string, and in a line buffer that grows by doubling. */
    private static final int COST_OF_BYTE = 3;

    /** The objects of one header field, however short it is. */
    private static final int COST_OF_FIELD = 160;

    private final BooleanSupplier wanted;
    private long unfinishedCost;

    /** Cost of the largest head so far. The line buffer never shrinks. */
    private long largestCost;

    private boolean paused;
    private boolean discarding;

    RequestDecoder(BooleanSupplier wanted) {
        super(new HttpDecoderConfig()
                .setStrictLineParsing(true)
                .setUseRfc9112TransferEncoding(true)
                .setMaxInitialLineLength(GatewayLimits.REQUEST_LINE_BYTES)
                .setMaxHeaderSize(GatewayLimits.HEADER_BYTES)
                .setMaxChunkSize(GatewayLimits.READ_BYTES));
        this.wanted = wanted;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) throws Exception {
        paused = !discarding && !wanted.getAsBoolean();
        if (discarding) {
            in.skipBytes(in.readableBytes());
        } else if (!paused) {
            int before = in.readableBytes();
            super.decode(ctx, in, out);
            count(before - in.readableBytes(), out);
        }
    }

    private void count(int consumedBytes, List<Object> messages) {
        long parsedBytes = consumedBytes;
        for (Object message : messages) {
            if (message instanceof HttpContent part) {
                parsedBytes -= part.content().readableBytes();
            }
        }
        unfinishedCost += COST_OF_BYTE * parsedBytes;
        if (!messages.isEmpty()) {
            largestCost = Math.max(largestCost, unfinishedCost);
            unfinishedCost = 0;
        }
    }

    @Override
    protected AsciiString splitHeaderName(byte[] line, int start, int length) {
        unfinishedCost += COST_OF_FIELD;
        return super.splitHeaderName(line, start, length);
    }

    /** Nobody is left to answer when the connection has closed. */
    @Override
    protected void decodeLast(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {}

    /** Netty would drop the waiting bytes when the client closes its sending side. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        ctx.fireUserEventTriggered(event);
    }

    /** Whether bytes wait that the connection did not want when they came. */
    boolean isPaused() {
        return paused;
    }

    /** Parses the waiting bytes. A handler must not call this while it gets a message from this decoder. */
    void resume(ChannelHandlerContext ctx) {
        try {
            channelRead(ctx, Unpooled.EMPTY_BUFFER);
        } catch (Exception failure) {
            ctx.fireExceptionCaught(failure);
        }
    }

    /** Drops all bytes from now on. */
    void discard() {
        discarding = true;
    }

    long heldBytes() {
        return internalBuffer().capacity() + largestCost + unfinishedCost;
    }
}
