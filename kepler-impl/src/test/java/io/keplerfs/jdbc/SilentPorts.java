package io.keplerfs.jdbc;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/** Opens ports on loopback that never answer. Like a machine that is off, each makes a caller wait for its timeout. */
final class SilentPorts implements AutoCloseable {
    private final List<ServerSocket> sockets = new ArrayList<>();

    SilentPorts(int count) throws IOException {
        while (sockets.size() < count) {
            sockets.add(new ServerSocket(0, 50, InetAddress.getByAddress(new byte[] {127, 0, 0, 1})));
        }
    }

    List<String> addresses() {
        return sockets.stream()
                .map(socket -> "127.0.0.1:" + socket.getLocalPort())
                .toList();
    }

    @Override
    public void close() throws IOException {
        for (ServerSocket socket : sockets) {
            socket.close();
        }
    }
}
