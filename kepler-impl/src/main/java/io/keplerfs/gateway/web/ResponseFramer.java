package io.keplerfs.gateway.web;

import io.keplerfs.base.wire.Frames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.GatheringByteChannel;
import java.nio.channels.WritableByteChannel;
import org.jspecify.annotations.Nullable;

/** Cuts the body of a response into {@link Frames} if its head announces them. It copies no content. Confined to its event loop. */
final class ResponseFramer extends ChannelOutboundHandlerAdapter {
    /** The checksums of the frames that a full socket does not take are computed again. */
    private static final int MOST_FRAMES_AT_ONCE = 8;

    /** Null unless the current response has frames. */
    private @Nullable Body body;

    /** Makes a response with a body one in frames. No cache may keep it, because other clients cannot read it. */
    static void announce(HttpHeaders response) {
        String stored = response.get(HttpHeaderNames.CONTENT_ENCODING);
        response.set(
                        HttpHeaderNames.CONTENT_ENCODING,
                        stored == null ? Frames.ENCODING : stored + ", " + Frames.ENCODING)
                .set(HttpHeaderNames.CACHE_CONTROL, "no-store, no-transform")
                .add(HttpHeaderNames.VARY, Frames.HEADER);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (message instanceof HttpResponse head) {
            body = bodyOf(head);
        }

        Body framed = body;
        if (framed != null && message instanceof HttpContent content) {
            try {
                ByteBuf frames = framed.cut(ctx.alloc(), content.content(), content instanceof LastHttpContent);
                ctx.write(content.replace(frames), promise);
            } finally {
                content.release();
            }
            return;
        }

        if (framed != null && message instanceof LentPiece piece) {
            piece.passThrough(framed::around);
        }
        ctx.write(message, promise);
    }

    /** Goes by {@code Vary}, because a stored file may name any encoding. */
    private static @Nullable Body bodyOf(HttpResponse head) {
        Frames.Check check =
                Frames.Check.named(head.headers().get(Frames.HEADER)).orElse(null);
        if (check == null || !head.headers().contains(HttpHeaderNames.VARY, Frames.HEADER, false)) {
            return null;
        }

        Frames frames = new Frames(check, HttpUtil.getContentLength(head, -1L));
        if (HttpUtil.isContentLengthSet(head)) {
            HttpUtil.setContentLength(head, frames.bodyLength());
        }
        return new Body(frames);
    }

    /** The frames of one response. */
    private static final class Body {
        private final Frames frames;

        /** The start of the body or a checksum, which must leave before further content. */
        private ByteBuffer due;

        Body(Frames frames) {
            this.frames = frames;
            this.due = frames.start();
        }

        ByteBuf cut(ByteBufAllocator memory, ByteBuf content, boolean isLast) {
            CompositeByteBuf framed = memory.compositeDirectBuffer(Integer.MAX_VALUE);
            addDue(framed);
            while (content.isReadable()) {
                ByteBuf part = content.readRetainedSlice(Math.min(content.readableBytes(), frames.roomBytes()));
                note(part.nioBuffer());
                addDue(framed.addComponent(true, part));
            }
            if (isLast) {
                due = ByteBuffer.wrap(frames.endFrame());
                addDue(framed);
            }
            return framed;
        }

        /** One part on the heap would make Netty copy all the others. */
        private void addDue(CompositeByteBuf framed) {
            if (due.hasRemaining()) {
                framed.addComponent(
                        true, framed.alloc().directBuffer(due.remaining()).writeBytes(due));
            }
        }

        private void note(ByteBuffer content) {
            frames.add(content);
            if (frames.roomBytes() == 0) {
                due = ByteBuffer.wrap(frames.endFrame());
            }
        }

        /** Writes at most the rest of the current frame. Returns false if the socket has not taken it all. */
        private boolean writePart(GatheringByteChannel socket, ByteBuffer content) throws IOException {
            ByteBuffer part = content.slice(content.position(), Math.min(content.remaining(), frames.roomBytes()));
            socket.write(new ByteBuffer[] {due, part});
            boolean isTaken = !part.hasRemaining();
            content.position(content.position() + part.position());
            note(part.flip());
            return isTaken;
        }

        /** Writes several frames with one system call. Returns false if the socket has not taken all of their content. */
        private boolean writeFullFrames(GatheringByteChannel socket, ByteBuffer content) throws IOException {
            int count = Math.min(content.remaining() / Frames.CONTENT_BYTES, MOST_FRAMES_AT_ONCE);
            ByteBuffer[] buffers = new ByteBuffer[2 * count + 1];
            buffers[0] = due;
            for (int at = 0; at < count; at++) {
                ByteBuffer part = content.slice(content.position() + at * Frames.CONTENT_BYTES, Frames.CONTENT_BYTES);
                buffers[2 * at + 1] = part;
                buffers[2 * at + 2] = ByteBuffer.wrap(frames.checksumAhead(at, part.duplicate()));
            }
            socket.write(buffers);

            for (int at = 0; at < count; at++) {
                ByteBuffer part = buffers[2 * at + 1];
                content.position(content.position() + part.position());
                if (part.hasRemaining()) {
                    note(part.flip());
                    return false;
                }
                frames.skipFrame();
                due = buffers[2 * at + 2];
            }
            return true;
        }

        /** Returns a channel that frames what it takes. Each checksum leaves with the content behind it, which saves a system call. */
        WritableByteChannel around(WritableByteChannel socket) {
            return new WritableByteChannel() {
                @Override
                public int write(ByteBuffer content) throws IOException {
                    int start = content.position();
                    for (boolean hasRoom = true; hasRoom && content.hasRemaining(); ) {
                        boolean hasFullFrames = frames.roomBytes() == Frames.CONTENT_BYTES
                                && content.remaining() >= Frames.CONTENT_BYTES;
                        hasRoom = hasFullFrames
                                ? writeFullFrames((GatheringByteChannel) socket, content)
                                : writePart((GatheringByteChannel) socket, content);
                    }
                    return content.position() - start;
                }

                @Override
                public boolean isOpen() {
                    return socket.isOpen();
                }

                @Override
                public void close() throws IOException {
                    socket.close();
                }
            };
        }
    }
}
