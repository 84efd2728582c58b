package com.example.plugins;

import io.keplerfs.spi.Message;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Describes a request or a response in one signed HTTP header. So a node reads no body of a stranger.
 *
 * <pre>
 * Kepler-Envelope: kind from to call headBytes totalBytes sha256 signature
 * body:            the head of the message, then its body
 * </pre>
 *
 * @param call ties a response to its request
 */
record Envelope(Kind kind, NodeId from, NodeId to, UUID call, int headBytes, int totalBytes, ChunkId hash) {
    static final String HEADER = "Kepler-Envelope";

    enum Kind {
        CONTROL,
        BULK,
        PING,
        ANSWER,
        FAILURE
    }

    Envelope {
        checkSize(kind, headBytes, (long) totalBytes - headBytes);
    }

    static void checkSize(Kind kind, long head, long body) {
        long mostBody = kind == Kind.CONTROL ? Transport.MAX_CONTROL_BYTES - head : Transport.MAX_BODY_BYTES;
        if (head < 0 || head > Transport.MAX_HEAD_BYTES || body < 0 || body > mostBody) {
            throw new IllegalArgumentException(
                    kind + " cannot have a head of " + head + " and a body of " + body + " bytes");
        }
    }

    /** A copy of a message, which stays valid when its buffers are used again. */
    record Payload(int headBytes, byte[] bytes) {
        static Payload of(Message message) {
            ByteBuffer all = ByteBuffer.allocate(
                    message.head().remaining() + message.body().remaining());
            all.put(message.head().duplicate()).put(message.body().duplicate());
            return new Payload(message.head().remaining(), all.array());
        }

        Envelope envelope(Kind kind, NodeId from, NodeId to, UUID call) {
            return new Envelope(kind, from, to, call, headBytes, bytes.length, ChunkId.of(ByteBuffer.wrap(bytes)));
        }
    }

    String sign(Signatures signatures) {
        String text = kind + " " + from + " " + to + " " + call + " " + headBytes + " " + totalBytes + " " + hash;
        return text + " " + signatures.sign(text);
    }

    /** Empty if the header is missing, malformed, or signed with another secret. */
    static Optional<Envelope> verify(@Nullable String header, Signatures signatures) {
        if (header == null) {
            return Optional.empty();
        }
        String[] words = header.split(" ", -1);
        if (words.length != 8 || !signatures.accepts(header.substring(0, header.lastIndexOf(' ')), words[7])) {
            return Optional.empty();
        }
        try {
            return Optional.of(new Envelope(
                    Kind.valueOf(words[0]),
                    NodeId.parse(words[1]),
                    NodeId.parse(words[2]),
                    UUID.fromString(words[3]),
                    Integer.parseInt(words[4]),
                    Integer.parseInt(words[5]),
                    ChunkId.parse(words[6])));
        } catch (IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }

    /** Reads and checks the message that this envelope describes. */
    Message read(InputStream in, Runnable onProgress) throws IOException {
        byte[] bytes = new byte[totalBytes];
        for (int at = 0; at < totalBytes; ) {
            int count = in.read(bytes, at, totalBytes - at);
            if (count < 0) {
                throw new IOException("the message ends after " + at + " of " + totalBytes + " bytes");
            }
            at += count;
            onProgress.run();
        }
        ByteBuffer all = ByteBuffer.wrap(bytes);
        if (!ChunkId.of(all).equals(hash)) {
            throw new IOException("the message was changed on its way");
        }
        return new Message(all.slice(0, headBytes), all.slice(headBytes, totalBytes - headBytes));
    }
}
