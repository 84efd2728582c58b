package io.keplerfs.backend.tcp;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Peer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.util.Arrays;
import java.util.List;

/**
 * Opens connections to peers. Blocks the caller, after the name was resolved at most for the time limits of connect and
 * greeting.
 */
final class Dialer {
    /** Only the first addresses of a name are tried, because each dead one costs a whole connect limit. */
    private static final int MAX_ADDRESSES = 3;

    private static final int MAX_PORT = 65535;

    private final TransportContext context;
    private final UnprovenConnections unproven;
    private final Handshake handshake;

    Dialer(TransportContext context, UnprovenConnections unproven) {
        this.context = context;
        this.unproven = unproven;
        handshake = context.newHandshake();
    }

    /**
     * @throws IOException with the reason, without the name of the peer
     */
    Connection dial(Peer peer, Lane lane) throws IOException {
        if (peer.transferPort() < 1 || peer.transferPort() > MAX_PORT) {
            throw new IOException("it has no transfer port: " + peer.transferPort());
        }
        IOException failure = null;
        for (InetAddress address : resolve(peer)) {
            try {
                return dial(new InetSocketAddress(address, peer.transferPort()), peer, lane);
            } catch (GreetingRefusedException refused) {
                throw refused;
            } catch (IOException next) {
                if (failure != null) {
                    next.addSuppressed(failure);
                }
                failure = next;
            }
        }
        throw failure == null ? new IOException("host " + peer.host() + " has no address") : failure;
    }

    private static List<InetAddress> resolve(Peer peer) throws IOException {
        List<InetAddress> all = Arrays.asList(InetAddress.getAllByName(peer.host()));
        return all.subList(0, Math.min(all.size(), MAX_ADDRESSES));
    }

    private Connection dial(InetSocketAddress address, Peer peer, Lane lane) throws IOException {
        SocketChannel channel = SocketChannel.open();
        unproven.add(channel, context.timings().connect().plus(context.greetingLimit()));
        boolean open = false;
        try {
            Sockets.configure(channel);
            Handshake.Greeted greeted = handshake.call(channel, () -> connect(channel, address), peer, lane);
            Connection connection = new Connection(context, greeted, lane);
            open = true;
            return connection;
        } catch (ClosedChannelException timedOut) {
            throw new IOException(
                    "it accepts connections but does not greet within " + context.greetingLimit(), timedOut);
        } catch (MalformedMessageException stranger) {
            throw new IOException(stranger.getMessage(), stranger);
        } finally {
            unproven.remove(channel);
            if (!open) {
                Sockets.close(channel);
            }
        }
    }

    private void connect(SocketChannel channel, InetSocketAddress address) throws IOException {
        int limitMillis = (int) context.timings().connect().toMillis();
        try {
            channel.socket().connect(address, limitMillis);
        } catch (SocketTimeoutException slow) {
            throw new IOException("no connection within " + limitMillis + " ms", slow);
        }
    }
}
