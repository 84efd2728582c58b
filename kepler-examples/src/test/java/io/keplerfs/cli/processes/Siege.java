package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import javax.net.SocketFactory;

/** Holds many connections to the ports of one node. All of them come from one address, as behind a proxy. */
final class Siege implements AutoCloseable {
    private final Daemon node;
    private final SocketFactory sockets;
    private final List<Socket> held = new ArrayList<>();

    /** @param sockets plain or TLS, as the gateway speaks */
    Siege(Daemon node, SocketFactory sockets) {
        this.node = node;
        this.sockets = sockets;
    }

    static String head(String request, String... headers) {
        StringBuilder head = new StringBuilder(request + " HTTP/1.1\r\nHost: localhost\r\n");
        for (String header : headers) {
            head.append(header).append("\r\n");
        }
        return head + "\r\n";
    }

    /** Opens plain connections, and sends the bytes on each. On the HTTP port it sends only what needs no wait. */
    void flood(String port, int count, byte[] bytes) throws IOException {
        for (int i = 0; i < count; i++) {
            SocketChannel channel = SocketChannel.open();
            held.add(channel.socket());
            channel.socket().setReceiveBufferSize(4096);
            channel.socket().setSoLinger(true, 0);
            channel.connect(address(port));
            try {
                channel.configureBlocking(port.equals("GOSSIP_PORT"));
                channel.write(ByteBuffer.wrap(bytes));
            } catch (IOException evicted) {
                // The node may defend itself.
            }
        }
    }

    void flood(int count, String text) throws IOException {
        flood("HTTP_PORT", count, text.getBytes(ISO_8859_1));
    }

    /** Sends the text on a connection that stays open. */
    Socket hold(String text) throws IOException {
        Socket socket = send(text);
        held.add(socket);
        return socket;
    }

    /** Makes a whole request on a new connection, and returns the whole response. */
    String call(String request, String body, String... headers) throws IOException {
        List<String> all = new ArrayList<>(List.of(headers));
        all.addAll(List.of("Connection: close", "Content-Length: " + body.length()));
        try (Socket socket = send(head(request, all.toArray(String[]::new)) + body)) {
            return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
        }
    }

    /** Reads the head of the next response. */
    static String response(Socket socket) throws IOException {
        StringBuilder head = new StringBuilder();
        InputStream in = socket.getInputStream();
        for (int next = 0; next >= 0 && head.indexOf("\r\n\r\n") < 0; head.append((char) next)) {
            next = in.read();
        }
        return head.toString();
    }

    private Socket send(String text) throws IOException {
        Socket socket = sockets.createSocket();
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
        socket.connect(address("HTTP_PORT"));
        socket.getOutputStream().write(text.getBytes(ISO_8859_1));
        return socket;
    }

    private InetSocketAddress address(String port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), node.port(port));
    }

    @Override
    public void close() {
        for (Socket socket : held) {
            try {
                socket.close();
            } catch (IOException evicted) {
                // TLS cannot say goodbye to a node that has closed the connection.
            }
        }
    }
}
