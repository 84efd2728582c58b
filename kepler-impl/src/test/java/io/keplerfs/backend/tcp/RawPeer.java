package io.keplerfs.backend.tcp;

import io.keplerfs.base.net.ThrowawayIdentity;
import io.keplerfs.base.net.TlsIdentity;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Peer;
import io.keplerfs.values.NodeId;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Greets like a real peer and then leaves every byte to the test. */
final class RawPeer implements AutoCloseable {
    static final TlsIdentity IDENTITY = ThrowawayIdentity.create(new SecureRandom());

    private final NodeId id = new NodeId(UUID.randomUUID());
    private final Handshake handshake = new Handshake(id, () -> Keyring.NONE, () -> IDENTITY, new SecureRandom());
    private final ServerSocketChannel server;
    private final List<SocketChannel> open = new ArrayList<>();

    RawPeer() throws IOException {
        server = ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    }

    Peer peer() throws IOException {
        InetSocketAddress address = (InetSocketAddress) server.getLocalAddress();
        return new Peer(id, address.getHostString(), address.getPort());
    }

    NodeId id() {
        return id;
    }

    /** Accepts a connection without sending a byte. */
    SocketChannel accept() throws IOException {
        SocketChannel channel = server.accept();
        open.add(channel);
        return channel;
    }

    /** Accepts a connection and greets it. */
    SocketChannel welcome() throws IOException {
        SocketChannel channel = accept();
        handshake.welcome(receive(handshake, channel));
        return channel;
    }

    /** Connects to a node without sending a byte. */
    SocketChannel knock(Peer to) throws IOException {
        SocketChannel channel = SocketChannel.open(new InetSocketAddress(to.host(), to.transferPort()));
        open.add(channel);
        return channel;
    }

    /** Connects to a node and greets it. */
    SocketChannel visit(Peer to, Lane lane) throws IOException {
        SocketChannel channel = knock(to);
        handshake.call(channel, () -> {}, to, lane);
        return channel;
    }

    /** Does the steps of a called node, up to the caller's proof. */
    static Handshake.Caller receive(Handshake handshake, ByteChannel channel) throws IOException {
        ByteBuffer opening = opening(channel);
        handshake.screen(channel, opening);
        return handshake.receive(channel, opening);
    }

    static ByteBuffer opening(ByteChannel channel) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(8 << 10);
        while (bytes.limit(Handshake.openingBytes(bytes.duplicate().flip())).hasRemaining()) {
            if (channel.read(bytes) < 0) {
                throw new EOFException();
            }
        }
        return bytes.flip();
    }

    /** Returns whether the other side ends the connection without sending a byte. */
    static boolean endsSilently(SocketChannel channel) {
        try {
            return channel.read(ByteBuffer.allocate(100)) < 0;
        } catch (IOException reset) {
            return true;
        }
    }

    static void readFully(SocketChannel channel, int count) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(count);
        while (bytes.hasRemaining()) {
            if (channel.read(bytes) < 0) {
                throw new IOException("only " + bytes.position() + " of " + count + " bytes came");
            }
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (SocketChannel channel : open) {
            channel.close();
        }
    }
}
