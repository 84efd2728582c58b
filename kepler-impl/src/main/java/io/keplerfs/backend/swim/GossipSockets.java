package io.keplerfs.backend.swim;

import io.keplerfs.base.net.Lobby;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A UDP socket and a TCP server socket that are bound to the same port number. */
record GossipSockets(DatagramChannel udp, Lobby tcp, int port) implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(GossipSockets.class);

    /** A port that is free for TCP is nearly always free for UDP. So many misses in a row have another cause. */
    private static final int ATTEMPTS_AT_ANY_PORT = 32;

    static GossipSockets bind(String host, int port) throws IOException {
        IOException last = new IOException("no attempt was made");
        for (int attempt = 0; attempt < (port == 0 ? ATTEMPTS_AT_ANY_PORT : 1); attempt++) {
            try {
                return bindBoth(InetAddress.getByName(host), port);
            } catch (IOException failed) {
                last = failed;
            }
        }
        throw new IOException(
                "cannot listen for gossip on " + host + ":" + port + " (UDP and TCP): " + last.getMessage()
                        + ". Set a free port (GOSSIP_PORT, gossipPort) and an address of this machine (BIND_HOST, bindHost)",
                last);
    }

    private static GossipSockets bindBoth(InetAddress address, int port) throws IOException {
        Lobby tcp = Lobby.bind(new InetSocketAddress(address, port));
        try {
            int bound = tcp.port();
            return new GossipSockets(openUdp(new InetSocketAddress(address, bound)), tcp, bound);
        } catch (IOException failed) {
            tcp.close();
            throw failed;
        }
    }

    private static DatagramChannel openUdp(InetSocketAddress address) throws IOException {
        DatagramChannel udp = DatagramChannel.open();
        try {
            return udp.bind(address);
        } catch (IOException failed) {
            udp.close();
            throw failed;
        }
    }

    @Override
    public void close() {
        try (tcp) {
            udp.close();
        } catch (IOException failed) {
            log.debug("closing gossip port {}", port, failed);
        }
    }
}
