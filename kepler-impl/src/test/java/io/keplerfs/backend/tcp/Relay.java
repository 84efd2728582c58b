package io.keplerfs.backend.tcp;

import io.keplerfs.spi.Peer;
import io.keplerfs.values.NodeId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.DatagramChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;

/** An attacker between nodes. It listens at another loopback address, passes everything on to the same port, and records it. */
final class Relay implements AutoCloseable {
    static final String HOST = "127.0.0.2";

    /** Changes the bytes of a connection. Each byte is one character. */
    volatile UnaryOperator<String> tamper = bytes -> bytes;
    /** Whether the relay speaks TLS to each side, with its own certificate and the caller's ticket. */
    volatile boolean endsTls;

    private final ByteArrayOutputStream seen = new ByteArrayOutputStream();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    String seen() {
        return seen.toString(StandardCharsets.ISO_8859_1);
    }

    void forwardConnections(int port) throws IOException {
        ServerSocketChannel server = ServerSocketChannel.open().bind(new InetSocketAddress(HOST, port));
        run(() -> {
            try (server) {
                while (true) {
                    SocketChannel caller = server.accept();
                    run(() -> forward(caller, port));
                }
            }
        });
    }

    void forwardPackets(int port) throws IOException {
        DatagramChannel socket = DatagramChannel.open().bind(new InetSocketAddress(HOST, port));
        run(() -> {
            try (socket) {
                ByteBuffer packet = ByteBuffer.allocate(2000);
                while (true) {
                    socket.receive(packet.clear());
                    seen.write(packet.array(), 0, packet.position());
                    socket.send(packet.flip(), new InetSocketAddress("127.0.0.1", port));
                }
            }
        });
    }

    private void forward(SocketChannel caller, int port) throws IOException {
        try (caller;
                SocketChannel called = SocketChannel.open(new InetSocketAddress("127.0.0.1", port))) {
            Sockets.configure(caller);
            Sockets.configure(called);
            if (!endsTls) {
                join(caller, called);
                return;
            }
            ByteBuffer opening = RawPeer.opening(caller);
            Peer peer = new Peer(new NodeId(UUID.randomUUID()), HOST, port);
            TlsChannel toCalled = TlsChannel.ofCaller(
                    called,
                    RawPeer.IDENTITY,
                    peer,
                    Tickets.find(opening).orElseThrow().group());
            toCalled.handshake(ByteBuffer.allocate(0));
            TlsChannel toCaller = TlsChannel.ofCalled(caller, RawPeer.IDENTITY);
            toCaller.handshake(opening);
            join(toCaller, toCalled);
        }
    }

    private void join(ByteChannel one, ByteChannel other) throws IOException {
        run(() -> copy(other, one));
        copy(one, other);
    }

    private void copy(ByteChannel from, ByteChannel to) throws IOException {
        try (to) {
            ByteBuffer bytes = ByteBuffer.allocate(64 << 10);
            while (from.read(bytes.clear()) >= 0) {
                seen.write(bytes.array(), 0, bytes.position());
                to.write(StandardCharsets.ISO_8859_1.encode(tamper.apply(
                        StandardCharsets.ISO_8859_1.decode(bytes.flip()).toString())));
            }
        }
    }

    private interface Task {
        void run() throws IOException;
    }

    /** A task ends with an exception when a node hangs up or the relay is closed. */
    private void run(Task task) {
        var unused = threads.submit(() -> {
            task.run();
            return true;
        });
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
