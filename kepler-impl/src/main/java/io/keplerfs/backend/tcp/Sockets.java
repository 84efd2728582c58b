package io.keplerfs.backend.tcp;

import java.io.Closeable;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Configures, names and closes sockets. */
final class Sockets {
    private static final Logger log = LoggerFactory.getLogger(Sockets.class);

    private Sockets() {}

    /** Keeps the buffer sizes of the system, because it adapts them to the connection. A fixed size would end that. */
    static void configure(SocketChannel channel) throws IOException {
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    }

    /** Returns the remote address for the log. */
    static String remote(SocketChannel channel) {
        try {
            return String.valueOf(channel.getRemoteAddress());
        } catch (IOException closed) {
            return "(closed)";
        }
    }

    /** Returns the message of a failure, or its type if it has none. */
    static String reason(IOException failure) {
        String message = failure.getMessage();
        return message == null ? failure.getClass().getSimpleName() : message;
    }

    /** Ignores a failed close, because the socket is not used again. */
    static void close(Closeable socket) {
        try {
            socket.close();
        } catch (IOException failed) {
            log.debug("closing {} failed", socket, failed);
        }
    }
}
