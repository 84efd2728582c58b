package io.keplerfs.cli.bench.target;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.WritableByteChannel;
import java.util.Locale;

/**
 * One blocking HTTP/1.1 connection. A small request costs one write and one read, and bodies stay outside the heap.
 * The package {@code bench} says why this is no library. An interrupt closes the connection.
 */
final class HttpConnection implements Closeable {
    /** Takes the pieces of a body. */
    @FunctionalInterface
    interface Sink {
        void accept(long position, ByteBuffer piece) throws IOException;
    }

    /** Far more than a page of a listing. */
    private static final int MAX_TEXT_BYTES = 16 << 20;

    private static final int USUAL_HEAD_BYTES = 1024;
    private static final int SHOWN_ERROR_CHARS = 400;

    private final SocketChannel socket;
    private final ReadableByteChannel in;
    private final WritableByteChannel out;
    private final ByteBuffer received;

    private HttpConnection(SocketChannel socket, ReadableByteChannel in, WritableByteChannel out, ByteBuffer buffer) {
        this.socket = socket;
        this.in = in;
        this.out = out;
        this.received = buffer.limit(0);
    }

    static HttpConnection open(Endpoint endpoint, ByteBuffer buffer) throws IOException {
        SocketChannel socket = SocketChannel.open();
        try {
            socket.setOption(StandardSocketOptions.TCP_NODELAY, true).connect(endpoint.resolve());
            if (!endpoint.usesTls()) {
                return new HttpConnection(socket, socket, socket, buffer);
            }
            Socket tls = endpoint.secure(socket.socket());
            return new HttpConnection(
                    socket,
                    Channels.newChannel(tls.getInputStream()),
                    Channels.newChannel(tls.getOutputStream()),
                    buffer);
        } catch (IOException failure) {
            socket.close();
            throw new IOException("cannot connect to " + endpoint.url() + ": " + failure.getMessage(), failure);
        }
    }

    boolean isOpen() {
        return socket.isOpen();
    }

    void send(ByteBuffer... parts) throws IOException {
        if (parts.length > 1 && out instanceof SocketChannel plain) {
            plain.write(parts);
        }
        for (ByteBuffer part : parts) {
            while (part.hasRemaining()) {
                out.write(part);
            }
        }
    }

    /** Reads an answer and returns the length of its body. Any status but 2xx is a failure. */
    long receive(Sink sink) throws IOException {
        return readBody(readSuccessfulHead(), sink);
    }

    String receiveText() throws IOException {
        return readText(readSuccessfulHead());
    }

    /** Returns status line and headers in lower case. */
    private String readSuccessfulHead() throws IOException {
        String head;
        do {
            head = readThrough("\r\n\r\n").toLowerCase(Locale.ROOT);
        } while (hasStatus(head, "1"));
        if (!hasStatus(head, "2")) {
            String text = readText(head).replace('\n', ' ');
            throw new IOException("the server answered " + head.substring(0, head.indexOf('\r')) + ": "
                    + text.substring(0, Math.min(text.length(), SHOWN_ERROR_CHARS)));
        }
        return head;
    }

    private static boolean hasStatus(String head, String digits) {
        return head.startsWith(digits, "http/1.1 ".length());
    }

    private static String header(String head, String lineStart) {
        int start = head.indexOf(lineStart);
        return start < 0
                ? ""
                : head.substring(start + lineStart.length(), head.indexOf('\r', start))
                        .trim();
    }

    private String readText(String head) throws IOException {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        readBody(head, (position, piece) -> {
            if (position > MAX_TEXT_BYTES) {
                throw new IOException("the answer has more than " + MAX_TEXT_BYTES + " bytes");
            }
            byte[] bytes = new byte[piece.remaining()];
            piece.get(bytes);
            text.writeBytes(bytes);
        });
        return text.toString(UTF_8);
    }

    private long readBody(String head, Sink sink) throws IOException {
        String length = hasStatus(head, "204") ? "0" : header(head, "\ncontent-length:");
        long total;
        if (!length.isEmpty()) {
            total = readBytes(0, parseLength(length, 10), sink);
        } else if (header(head, "\ntransfer-encoding:").equals("chunked")) {
            total = readChunks(sink);
        } else {
            total = readUntilClosed(sink);
        }
        if (head.startsWith("http/1.0") || header(head, "\nconnection:").equals("close")) {
            close();
        }
        return total;
    }

    private long readChunks(Sink sink) throws IOException {
        long position = 0;
        for (long size = readChunkSize(); size > 0; size = readChunkSize()) {
            position = readBytes(position, size, sink);
            readThrough("\r\n");
        }
        String trailer;
        do {
            trailer = readThrough("\r\n");
        } while (!trailer.isBlank());
        return position;
    }

    private long readChunkSize() throws IOException {
        return parseLength(readThrough("\r\n").split(";", 2)[0].trim(), 16);
    }

    private static long parseLength(String digits, int radix) throws IOException {
        try {
            return Long.parseUnsignedLong(digits, radix);
        } catch (NumberFormatException malformed) {
            throw new IOException("the answer has the malformed length '" + digits + "'", malformed);
        }
    }

    private long readUntilClosed(Sink sink) throws IOException {
        long position = 0;
        do {
            position = readBytes(position, received.remaining(), sink);
        } while (fill());
        close();
        return position;
    }

    /** Returns the position in the body after these bytes. */
    private long readBytes(long start, long count, Sink sink) throws IOException {
        long position = start;
        while (position < start + count) {
            if (!received.hasRemaining() && !fill()) {
                throw new EOFException("the server closed the connection after " + position + " bytes of the body");
            }
            int length = (int) Math.min(received.remaining(), start + count - position);
            sink.accept(position, received.slice(received.position(), length));
            received.position(received.position() + length);
            position += length;
        }
        return position;
    }

    private String readThrough(String end) throws IOException {
        int window = USUAL_HEAD_BYTES;
        while (window < received.capacity()) {
            byte[] bytes = new byte[Math.min(window, received.remaining())];
            received.get(received.position(), bytes);
            String text = new String(bytes, ISO_8859_1);
            int found = text.indexOf(end);
            if (found >= 0) {
                received.position(received.position() + found + end.length());
                return text.substring(0, found + end.length());
            } else if (bytes.length == window) {
                window *= 2;
            } else if (!fill()) {
                throw new EOFException("the server closed the connection before the end of its answer");
            }
        }
        throw new IOException("the headers of the answer have more than " + window / 2 + " bytes");
    }

    /** Returns false at the end of the stream. */
    private boolean fill() throws IOException {
        int count = in.read(received.compact());
        received.flip();
        return count >= 0;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
