package io.keplerfs.backend.tcp;

import static io.keplerfs.fuzz.Parsers.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.fuzz.Parsers;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.NodeId;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;

/** Takes the input for the frames of a connection, for each message of a greeting, and for the content of a frame. */
public final class FrameFuzz {
    private static final int HEAD_BYTES_AT = 12;
    private static final int CHECKSUM_AT = 20;
    private static final int VERSION_AT = 4;

    private FrameFuzz() {}

    public static void check(byte[] input) {
        for (Lane lane : Lane.values()) {
            relay(input, lane, input.length);
        }
        byte[] sound = withSoundChecksums(input);
        require(
                Arrays.equals(
                        relay(sound, Lane.BULK, input.length), relay(sound, Lane.BULK, Parsers.smallPiece(input))),
                "the pieces of the network change no frame");
        byte[] frame = frame(FrameHeader.Type.ANSWER, input, input);
        require(Arrays.equals(relay(frame, Lane.CONTROL, frame.length), frame), "a frame carries any bytes");

        checkGreeting(
                input,
                Greeting.HELLO_BYTES,
                bytes -> Greeting.Hello.decode(bytes).encode());
        checkGreeting(
                input,
                Greeting.CHALLENGE_BYTES,
                bytes -> Greeting.Challenge.decode(bytes).encode());
        checkGreeting(
                input,
                Greeting.WELCOME_BYTES,
                bytes -> Greeting.Welcome.decode(bytes).encode());
    }

    /** Reads frames up to the first that is refused, and writes them again. */
    private static byte[] relay(byte[] stream, Lane lane, int pieceBytes) {
        FrameReader reader = new FrameReader(inPieces(stream, pieceBytes), lane, () -> {});
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        FrameWriter writer = new FrameWriter(Channels.newChannel(out), () -> {});
        try {
            boolean ended = copyFrames(reader, writer, stream.length);
            writer.flush();
            require(!ended || out.size() == stream.length, "a connection ends only between two frames");
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        byte[] relayed = out.toByteArray();
        require(Arrays.equals(relayed, Arrays.copyOf(stream, relayed.length)), "a frame has one encoding");
        return relayed;
    }

    /** Returns whether the stream has ended regularly. */
    private static boolean copyFrames(FrameReader reader, FrameWriter writer, int streamBytes) throws IOException {
        try {
            for (FrameHeader header = reader.next(); header != null; header = reader.next()) {
                require(
                        header.headBytes() <= Transport.MAX_HEAD_BYTES
                                && header.bodyBytes() <= Transport.MAX_BODY_BYTES,
                        "a frame keeps the limits");
                // A member may claim memory up to these limits before it sends the bytes.
                if (header.headBytes() > streamBytes || header.bodyBytes() > streamBytes) {
                    return false;
                }
                byte[] head = reader.head(header);
                ByteBuffer body = ByteBuffer.allocate(header.bodyBytes());
                reader.read(body);
                writer.add(header.type(), header.callId(), new Message(ByteBuffer.wrap(head), body));
            }
            return true;
        } catch (MalformedMessageException | EOFException refused) {
            return false;
        }
    }

    private static ReadableByteChannel inPieces(byte[] bytes, int pieceBytes) {
        return new ReadableByteChannel() {
            private int position;

            @Override
            public int read(ByteBuffer into) {
                if (position == bytes.length) {
                    return -1;
                }
                int count = Math.min(Math.min(pieceBytes, into.remaining()), bytes.length - position);
                into.put(bytes, position, count);
                position += count;
                return count;
            }

            @Override
            public boolean isOpen() {
                return true;
            }

            @Override
            public void close() {}
        };
    }

    /** A fuzzer would rarely guess a checksum. */
    private static byte[] withSoundChecksums(byte[] input) {
        ByteBuffer stream = ByteBuffer.wrap(input.clone());
        for (int at = 0; at <= input.length - FrameHeader.BYTES; ) {
            int headBytes = stream.getInt(at + HEAD_BYTES_AT);
            int bodyBytes = stream.getInt(at + HEAD_BYTES_AT + Integer.BYTES);
            if (headBytes < 0
                    || bodyBytes < 0
                    || (long) headBytes + bodyBytes > input.length - at - FrameHeader.BYTES) {
                break;
            }
            CRC32C sum = new CRC32C();
            sum.update(input, at, CHECKSUM_AT);
            sum.update(input, at + FrameHeader.BYTES, headBytes);
            stream.putInt(at + CHECKSUM_AT, (int) sum.getValue());
            at += FrameHeader.BYTES + headBytes + bodyBytes;
        }
        return stream.array();
    }

    /** The handshake checks the version, so the decoders take any. */
    private static void checkGreeting(byte[] input, int length, UnaryOperator<ByteBuffer> decodeAndEncode) {
        ByteBuffer message = ByteBuffer.wrap(Arrays.copyOf(input, length));
        try {
            ByteBuffer again = decodeAndEncode.apply(message.duplicate());
            require(again.put(VERSION_AT, message.get(VERSION_AT)).equals(message), "a greeting has one encoding");
        } catch (MalformedMessageException refused) {
            require(refused.getMessage() != null, "a refusal has a reason");
        }
    }

    private static byte[] frame(FrameHeader.Type type, byte[] head, byte[] body) {
        ByteBuffer frame = ByteBuffer.allocate(FrameHeader.BYTES + head.length + body.length);
        FrameHeader.write(frame, type, 7, new Message(ByteBuffer.wrap(head), ByteBuffer.wrap(body)));
        return frame.put(head).put(body).array();
    }

    public static List<byte[]> seeds() {
        NodeId node = new NodeId(new UUID(1, 2));
        byte[] nonce = new byte[Greeting.NONCE_BYTES];
        byte[] request = frame(FrameHeader.Type.REQUEST, new byte[] {1, 2}, new byte[] {3});
        return List.of(
                Bytes.concat(request, request),
                frame(FrameHeader.Type.ANSWER, new byte[0], new byte[0]),
                frame(FrameHeader.Type.FAILURE, "no room".getBytes(UTF_8), new byte[0]),
                new Greeting.Hello(Lane.BULK, node, node, nonce).encode().array(),
                new Greeting.Challenge(Greeting.VERSION, Greeting.Verdict.BUSY, node, nonce)
                        .encode()
                        .array(),
                new Greeting.Welcome(Greeting.Verdict.WELCOME, nonce).encode().array());
    }
}
